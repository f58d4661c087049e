// The handlers with which users manage their own second factors: GetLoginMethods, BeginEnrollment,
// AddSecondFactor, RemoveSecondFactor and CreateRecoveryCodes.
#include <algorithm>

#include "chat/model/text_normalization.h"
#include "identity/passkeys.h"
#include "identity/recovery_codes.h"
#include "identity/totp.h"
#include "parley/internal/v1/login.pb.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/auth/bearer_token.h"
#include "service/auth/random_values.h"
#include "service/auth/state_format_gate.h"
#include "service/handlers.h"
#include "service/logins/login_calls.h"

namespace parley::service {
namespace {

using AddFactorCall = CallPtr<v1::AddSecondFactorRequest, v1::AddSecondFactorResponse>;
using internal::v1::Enrollment;

static_assert(identity::kRecoveryCodeCount == chat::kRecoveryCodes);
static_assert(identity::kMaxPublicKeyBytes <= chat::kMaxLoginKeyBytes);

// Derives recovery codes from `seed`, appends them to `codes`, and returns their concatenated hashes.
std::string add_recovery_codes(const std::string& seed,
                               google::protobuf::RepeatedPtrField<std::string>& codes) {
  std::string hashes;
  for (const std::string& code : identity::derive_recovery_codes(seed)) {
    hashes += *identity::recovery_code_hash(code);
    *codes.Add() = code;
  }
  return hashes;
}

// Returns the account of the pending login with this ticket. If `ticket` is empty, returns the caller's
// account, provided that the caller has logged in recently.
base::Result<chat::AccountId> find_enrolling_account(const CallBase& call, chat::Reader& reader,
                                                     const std::string& ticket) {
  if (ticket.empty()) {
    const auto login = find_recent_login(call, reader);
    if (!login) {
      return std::unexpected(login.error());
    }
    return login->account;
  }
  const auto stored = reader.login_ticket(parse_ticket(call, ticket).value_or(chat::TicketHash()));
  if (!stored) {
    return std::unexpected(stored.error());
  }
  if (!*stored) {
    return std::unexpected(chat::error_of(chat::Verdict::login_expired));
  }
  return (*stored)->account;
}

// Builds the second factor that the request adds, and verifies the registration of a passkey. The code of an
// authenticator app is not checked here, but in propose_factor_if_current(). A retry of a successful request
// may arrive after the code has expired, and that function lets such a retry succeed.
base::Result<chat::SecondFactor> validate_new_factor(const v1::AddSecondFactorRequest& request,
                                                     const Enrollment& enrollment, const LoginKey& key) {
  const auto label = chat::check_line(request.label(), "label", kMaxLoginLabelChars);
  if (!label) {
    return std::unexpected(label.error());
  }
  if (!request.has_passkey()) {
    return chat::SecondFactor{.kind = chat::FactorKind::totp,
                              .label = *label,
                              .key = seal(key, SealPurpose::totp_secret, enrollment.totp_secret())};
  }
  const v1::PasskeyRegistration& created = request.passkey();
  const auto party = identity::relying_party_of(created.origin());
  if (!party) {
    return std::unexpected(passkey_rejected(party.error()));
  }
  // Check the normalized origin, which can be longer than the given one.
  if (const auto valid = check_field(party->origin.size() <= chat::kMaxLoginTextBytes, "passkey.origin",
                                     "at most 1,024 bytes");
      !valid) {
    return std::unexpected(valid.error());
  }
  const auto passkey = identity::verify_registration(
      *party, enrollment.passkey_challenge(), created.client_data_json(), created.attestation_object());
  if (!passkey) {
    return std::unexpected(passkey_rejected(passkey.error()));
  }
  return chat::SecondFactor{.kind = chat::FactorKind::passkey,
                            .label = *label,
                            .key = passkey->public_key,
                            .credential_id = passkey->credential_id,
                            .web_origin = party->origin,
                            .counter = passkey->sign_count};
}

// Returns the token of the session that a request with a ticket opens.
chat::NewToken new_session_token(const AddFactorCall& call) {
  return derive_token(*call, call->request().ticket(), call->request().enrollment());
}

// Returns a command that holds the request's ticket or session, and no factor yet. Checks only that this
// cluster has issued the ticket or token, not that it is still valid.
base::Result<chat::AddSecondFactor> command_with_credentials(const AddFactorCall& call) {
  if (call->request().ticket().empty()) {
    const auto session = session_from_token(call->node(), call->authorization());
    if (!session) {
      return std::unexpected(session.error());
    }
    return chat::AddSecondFactor{.principal = chat::Principal{chat::AccountId(), *session},
                                 .origin = call->origin()};
  }
  const auto ticket = parse_ticket(*call, call->request().ticket());
  if (!ticket) {
    return std::unexpected(ticket.error());
  }
  return chat::AddSecondFactor{
      .origin = call->origin(), .ticket = *ticket, .session = new_session_token(call).hash};
}

void respond_with_added_factor(const AddFactorCall& call, const chat::CommandResult& result) {
  if (!call->request().ticket().empty()) {
    fill_session(new_session_token(call), result, *call->response().mutable_session());
  }
  call->response().set_position(result.position.value());
  call->succeed();
}

// Fails the call with `refusal`. However, if an earlier attempt added the factor in the last two minutes, the
// call succeeds instead (rule 5). The recovery codes are in the response, which the client may not have
// received. Refusing such a retry would leave the user with a second factor but without its recovery codes.
void refuse_unless_already_added(const AddFactorCall& call, const chat::AddSecondFactor& command,
                                 const base::Error& refusal) {
  read_unauthenticated(call, false, [call, command, refusal](chat::Reader& reader, const node::AsOf&) {
    const auto stored = reader.stored_result(with_content_digest(command));
    if (!stored || !*stored || (*stored)->verdict != chat::Verdict::done) {
      call->fail(stored ? refusal : stored.error());
      return;
    }
    const chat::CommandResult& result = **stored;
    const auto methods = reader.login_methods(result.account);
    if (fail_if_error(*call, methods)) {
      return;
    }
    const auto added =
        std::ranges::find(methods->factors, chat::FactorId(result.position.value()), &chat::StoredFactor::id);
    if (added != methods->factors.end() && is_within_retry_window(*call, added->created_at_unix_ms)) {
      respond_with_added_factor(call, result);
    } else {
      call->fail(refusal);
    }
  });
}

// Checks that the login, the enrollment and, for an authenticator app, its code are valid now, and proposes
// the command. `account` is the result of find_enrolling_account().
void propose_factor_if_current(const AddFactorCall& call, chat::AddSecondFactor command,
                               const base::Result<chat::AccountId>& account, const Enrollment& enrollment) {
  if (!account || account->value() != enrollment.account() ||
      !is_within_login_window(*call, command.request.id.unix_ms())) {
    refuse_unless_already_added(call, command,
                                account ? chat::error_of(chat::Verdict::login_expired) : account.error());
    return;
  }
  if (command.factor.kind == chat::FactorKind::totp) {
    const auto step = match_current_totp(enrollment.totp_secret(), call->request().code());
    if (!step) {
      // The usual message suggests a recovery code, which cannot confirm a new app.
      base::Error error = chat::error_of(chat::Verdict::wrong_code);
      error.message =
          "The code is wrong or has expired. Enter the current code of the new entry in your authenticator "
          "app. If that fails too, check the clock of the app's device.";
      refuse_unless_already_added(call, command, error);
      return;
    }
    command.factor.counter = *step;
  }
  const auto respond = [call](const chat::CommandResult& result) { respond_with_added_factor(call, result); };
  if (command.ticket) {
    write_command(call, with_content_digest(std::move(command)), respond);
  } else {
    write_session_command(call, enrollment.request_id(), std::move(command), respond);
  }
}

// Decrypts the request's enrollment, and completes `command` with the new factor and its recovery codes.
void finish_enrollment(const AddFactorCall& call, chat::AddSecondFactor command,
                       const base::Result<chat::AccountId>& account, const LoginKey& key) {
  Enrollment enrollment;
  const bool is_authentic =
      unseal_from_client(key, SealPurpose::enrollment, call->request().enrollment(), enrollment);
  const auto id = base::parse_request_id(enrollment.request_id());
  const auto factor = is_authentic && id ? validate_new_factor(call->request(), enrollment, key)
                                         : std::unexpected(chat::error_of(chat::Verdict::login_expired));
  if (!factor) {
    call->fail(account ? factor.error() : account.error());
    return;
  }
  command.request.id = *id;
  command.factor = *factor;
  if (!enrollment.recovery_seed().empty()) {
    command.recovery_hashes =
        add_recovery_codes(enrollment.recovery_seed(), *call->response().mutable_recovery_codes());
  }
  propose_factor_if_current(call, std::move(command), account, enrollment);
}

}  // namespace

void get_login_methods(const CallPtr<v1::GetLoginMethodsRequest, v1::GetLoginMethodsResponse>& call) {
  read_as_session(call, false,
                  [call](chat::Reader& reader, const chat::SessionInfo& caller, const node::AsOf& as_of) {
                    const auto login = find_callers_login(*call, reader);
                    const auto methods = reader.login_methods(caller.account);
                    const auto settings = reader.login_settings();
                    if (fail_if_error(*call, login, methods, settings)) {
                      return;
                    }
                    auto& response = call->response();
                    response.set_has_password(methods->has_password);
                    response.set_sso_linked(!methods->sso_subject.empty());
                    response.set_recovery_codes_left(methods->recovery_codes_left);
                    response.set_must_add_factor(settings->policy.requires_second_factor &&
                                                 methods->factors.empty() && !login->is_from_sso);
                    for (const chat::StoredFactor& row : methods->factors) {
                      v1::SecondFactor& out = *response.add_factors();
                      out.set_id(row.id.value());
                      out.set_passkey(row.factor.kind == chat::FactorKind::passkey);
                      out.set_label(row.factor.label);
                      set_time(*out.mutable_created_at(), row.created_at_unix_ms);
                    }
                    call->succeed(as_of);
                  });
}

void begin_enrollment(const CallPtr<v1::BeginEnrollmentRequest, v1::BeginEnrollmentResponse>& call) {
  read_unauthenticated(call, false, [call](chat::Reader& reader, const node::AsOf&) {
    const auto account = find_enrolling_account(*call, reader, call->request().ticket());
    const auto methods = reader.login_methods(account.value_or(chat::AccountId()));
    const auto chat_info = reader.chat_info();
    if (fail_if_error(*call, account, methods, chat_info, check_format(*call, kLoginFormat))) {
      return;
    }
    if (!methods->has_password) {
      call->fail(chat::error_of(chat::Verdict::no_password));
      return;
    }
    if (!call->request().ticket().empty() && !methods->factors.empty()) {
      call->fail(chat::error_of(chat::Verdict::login_expired));
      return;
    }
    Enrollment enrollment;
    enrollment.set_request_id(base::to_string(new_request_id(call->node())));
    enrollment.set_account(account->value());
    enrollment.set_totp_secret(identity::new_totp_secret());
    enrollment.set_passkey_challenge(new_login_secret());
    enrollment.set_recovery_seed(methods->factors.empty() ? new_login_secret() : "");

    auto& response = call->response();
    response.set_totp_secret(identity::totp_secret_text(enrollment.totp_secret()));
    response.set_totp_uri(identity::totp_uri(enrollment.totp_secret(),
                                             chat_info->name.empty() ? "Parley" : chat_info->name,
                                             methods->account.name));
    response.set_passkey_challenge(enrollment.passkey_challenge());
    // When a device creates a passkey, it overwrites any passkey that it holds for the same host and user id.
    // Two chats on one host can use the same account id, so the user id also contains the account's creation
    // time.
    response.set_passkey_user_id(std::to_string(account->value()) + "-" +
                                 std::to_string(methods->account.created_at_unix_ms));
    add_passkey_ids(*methods, *response.mutable_passkey_ids());
    with_login_key(call, [call, enrollment](const LoginKey& key, LoginApi&) {
      call->response().set_enrollment(seal_for_client(key, SealPurpose::enrollment, enrollment));
      call->succeed();
    });
  });
}

void add_second_factor(const AddFactorCall& call) {
  read_unauthenticated(call, false, [call](chat::Reader& reader, const node::AsOf&) {
    const auto command = command_with_credentials(call);
    if (fail_if_error(*call, command, check_format(*call, kLoginFormat))) {
      return;
    }
    const auto account = find_enrolling_account(*call, reader, call->request().ticket());
    with_login_key(call, [call, command, account](const LoginKey& key, LoginApi&) {
      finish_enrollment(call, *command, account, key);
    });
  });
}

void remove_second_factor(
    const CallPtr<v1::RemoveSecondFactorRequest, v1::RemoveSecondFactorResponse>& call) {
  const std::uint64_t id = call->request().factor_id();
  if (!fail_if_error(*call, check_required_id("factor_id", id))) {
    write_session_command(call,
                          chat::RemoveSecondFactors{.origin = call->origin(), .factor = chat::FactorId(id)});
  }
}

void create_recovery_codes(
    const CallPtr<v1::CreateRecoveryCodesRequest, v1::CreateRecoveryCodesResponse>& call) {
  const std::string hashes =
      add_recovery_codes(new_login_secret(), *call->response().mutable_recovery_codes());
  write_session_command(call, {}, chat::SetRecoveryCodes{.origin = call->origin(), .recovery_hashes = hashes},
                        respond_with_position(call));
}

}  // namespace parley::service
