#include "service/logins/second_factor_verification.h"

#include <algorithm>
#include <utility>

#include "base/net/web_address.h"
#include "identity/passkeys.h"
#include "identity/recovery_codes.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/random_values.h"
#include "service/handlers.h"
#include "service/logins/login_calls.h"

namespace parley::service {
namespace {

using CompleteLoginCall = CallPtr<v1::CompleteLoginRequest, v1::CompleteLoginResponse>;

// Derives the passkey challenge from the single-use ticket, so that a signature is valid for only one login.
std::string passkey_challenge_of(const std::string& ticket) {
  const auto hash = sha256_of("Parley passkey challenge " + ticket);
  return {hash.begin(), hash.end()};
}

base::Result<chat::LoginMethods> methods_for_ticket(chat::Reader& reader, const chat::TicketHash& hash) {
  const auto ticket = reader.login_ticket(hash);
  if (!ticket) {
    return std::unexpected(ticket.error());
  }
  if (!*ticket) {
    return std::unexpected(chat::error_of(chat::Verdict::login_expired));
  }
  return reader.login_methods((*ticket)->account);
}

const chat::StoredFactor* find_totp(const chat::LoginMethods& methods) {
  const auto found = std::ranges::find(methods.factors, chat::FactorKind::totp,
                                       [](const chat::StoredFactor& row) { return row.factor.kind; });
  return found == methods.factors.end() ? nullptr : &*found;
}

// Returns true if `passkey` may be used on `origin`. A passkey works on the origin on which it was created.
// It also works if `origin` differs only in its port, and a node's web address has that port. This is needed
// because the nodes of a cluster on one machine differ only in their ports.
bool is_origin_of_passkey(chat::Reader& reader, const chat::SecondFactor& passkey,
                          const std::string& origin) {
  if (origin == passkey.web_origin) {
    return true;
  }
  const auto created_on = base::parse_web_address(passkey.web_origin);
  const auto nodes = reader.nodes();
  return created_on && nodes && std::ranges::any_of(*nodes, [&](const chat::NodeAddresses& node) {
           const auto address = base::parse_web_address(node.http_address);
           return address && origin == base::origin_of(created_on->scheme,
                                                       {created_on->host_port.host, address->host_port.port});
         });
}

// Verifies the request's passkey, and enters the passkey's id and signature count into `command`.
base::Result<void> verify_passkey(chat::Reader& reader, const v1::CompleteLoginRequest& request,
                                  const chat::LoginMethods& methods, chat::CompleteLogin& command) {
  const v1::PasskeyAssertion& assertion = request.passkey();
  const auto party = identity::relying_party_of(assertion.origin());
  if (!party) {
    return std::unexpected(passkey_rejected(party.error()));
  }
  const auto stored = std::ranges::find_if(methods.factors, [&](const chat::StoredFactor& row) {
    return row.factor.kind == chat::FactorKind::passkey &&
           row.factor.credential_id == assertion.credential_id();
  });
  if (stored == methods.factors.end() || !is_origin_of_passkey(reader, stored->factor, party->origin)) {
    return std::unexpected(chat::error_of(chat::Verdict::passkey_rejected));
  }
  const auto count = identity::verify_assertion(
      *party, passkey_challenge_of(request.ticket()), stored->factor.key,
      {assertion.client_data_json(), assertion.authenticator_data(), assertion.signature()});
  if (!count) {
    return std::unexpected(passkey_rejected(count.error()));
  }
  command.factor = stored->id;
  command.counter = *count;
  return {};
}

void complete_with_totp(const CompleteLoginCall& call, const chat::StoredFactor& app,
                        chat::CompleteLogin command, const chat::NewToken& token) {
  with_login_key(
      call, [call, app, command = std::move(command), token](const LoginKey& key, LoginApi&) mutable {
        const auto secret = unseal(key, SealPurpose::totp_secret, app.factor.key);
        if (!secret) {
          call->fail(base::refused(
              base::Code::failed_precondition, "KEYS_UNREADABLE",
              "Your authenticator app no longer works, because this chat was restored without its keys. Use "
              "a recovery code or a passkey, or ask an admin to reset your second factors."));
          return;
        }
        if (const auto step = match_current_totp(*secret, call->request().code())) {
          command.factor = app.id;
          command.counter = *step;
        }
        propose_completion(call, command, token);
      });
}

void verify_second_factor(const CompleteLoginCall& call, chat::Reader& reader,
                          const chat::TicketHash& ticket) {
  const v1::CompleteLoginRequest& request = call->request();
  const chat::NewToken token =
      derive_token(*call, request.ticket(), request.code() + request.passkey().signature());
  if (const auto stored = reader.login_ticket(ticket); stored && !*stored) {
    respond_to_used_ticket(call, reader, token);
    return;
  }
  const auto methods = methods_for_ticket(reader, ticket);
  if (fail_if_error(*call, methods)) {
    return;
  }
  chat::CompleteLogin command{{.id = new_request_id(call->node())}, call->origin(), ticket, token.hash};
  if (request.has_passkey()) {
    if (!fail_if_error(*call, verify_passkey(reader, request, *methods, command))) {
      propose_completion(call, command, token);
    }
  } else if (auto hash = identity::recovery_code_hash(request.code())) {
    command.recovery_hash = *std::move(hash);
    propose_completion(call, command, token);
  } else if (const chat::StoredFactor* const app = find_totp(*methods)) {
    complete_with_totp(call, *app, std::move(command), token);
  } else {
    call->fail(chat::error_of(chat::Verdict::wrong_code));
  }
}

}  // namespace

void respond_with_pending_login(const CallPtr<v1::LogInRequest, v1::LogInResponse>& call,
                                const std::string& ticket) {
  read_unauthenticated(call, false, [call, ticket](chat::Reader& reader, const node::AsOf&) {
    const auto methods = methods_for_ticket(reader, parse_ticket(*call, ticket).value_or(chat::TicketHash()));
    if (fail_if_error(*call, methods)) {
      return;
    }
    v1::PendingLogin& pending = *call->response().mutable_pending();
    pending.set_ticket(ticket);
    pending.set_has_totp(find_totp(*methods) != nullptr);
    add_passkey_ids(*methods, *pending.mutable_passkey_ids());
    pending.set_passkey_challenge(passkey_challenge_of(ticket));
    call->succeed();
  });
}

void complete_login(const CompleteLoginCall& call) {
  const v1::CompleteLoginRequest& request = call->request();
  const auto ticket = parse_ticket(*call, request.ticket());
  if (fail_if_error(*call, ticket,
                    check_field(request.has_passkey() == request.code().empty(), "code",
                                "set unless the request has a passkey"))) {
    return;
  }
  read_unauthenticated(call, false, [call, ticket = *ticket](chat::Reader& reader, const node::AsOf&) {
    verify_second_factor(call, reader, ticket);
  });
}

}  // namespace parley::service
