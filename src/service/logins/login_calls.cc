#include "service/logins/login_calls.h"

#include <algorithm>
#include <chrono>

#include "base/base64.h"
#include "identity/totp.h"
#include "service/auth/bearer_token.h"

namespace parley::service {

void with_login_key(const CallBasePtr& call, std::move_only_function<void(const LoginKey&, LoginApi&)> then) {
  // A call can still be running after the Service has stopped, when the LoginApi may no longer exist.
  if (call->service().stopping) {
    call->fail(shutting_down());
    return;
  }
  LoginApi* const api = call->service().options.logins;
  if (api == nullptr) {
    call->fail(base::refused(base::Code::unimplemented, "NO_OPERATIONS",
                             "This node was started without the operations service."));
    return;
  }
  api->get_key(call->deadline(),
               [call, api, then = std::move(then)](const base::Result<LoginKey>& key) mutable {
                 if (!fail_if_error(*call, key)) {
                   then(*key, *api);
                 }
               });
}

std::string seal_for_client(const LoginKey& key, SealPurpose purpose,
                            const google::protobuf::Message& message) {
  return base::to_base64(seal(key, purpose, message.SerializeAsString()), base::Base64Variant::url_unpadded);
}

bool unseal_from_client(const LoginKey& key, SealPurpose purpose, std::string_view text,
                        google::protobuf::Message& message) {
  constexpr std::size_t kMaxSealedTextBytes = 8'192;
  if (text.size() > kMaxSealedTextBytes) {
    return false;
  }
  const auto plaintext =
      unseal(key, purpose, base::from_base64(text, base::Base64Variant::url_unpadded).value_or(""));
  return plaintext && message.ParseFromString(*plaintext);
}

bool is_within_login_window(const CallBase& call, std::int64_t started_at_unix_ms) {
  return call.node().server_time_unix_ms() - started_at_unix_ms < chat::kLoginWindow_ms;
}

bool is_within_retry_window(const CallBase& call, std::int64_t succeeded_at_unix_ms) {
  constexpr std::int64_t kRetryWindow_ms = 120'000;
  return call.node().server_time_unix_ms() - succeeded_at_unix_ms <= kRetryWindow_ms;
}

base::Result<chat::SessionLogin> find_callers_login(const CallBase& call, chat::Reader& reader) {
  const auto session = session_from_token(call.node(), call.authorization());
  if (!session) {
    return std::unexpected(session.error());
  }
  const auto login = reader.session_login(*session);
  const auto caller = reader.session(*session);
  if (auto error = first_error(login, caller)) {
    return std::unexpected(*std::move(error));
  }
  if (!*login) {
    return std::unexpected(
        chat::error_of(*caller ? chat::Verdict::not_for_bots : chat::Verdict::session_ended));
  }
  return **login;
}

base::Result<chat::SessionLogin> find_recent_login(const CallBase& call, chat::Reader& reader) {
  auto login = find_callers_login(call, reader);
  if (login && !is_within_login_window(call, login->logged_in_at_unix_ms)) {
    return std::unexpected(chat::error_of(chat::Verdict::recent_login_needed));
  }
  return login;
}

base::Result<chat::TicketHash> parse_ticket(const CallBase& call, const std::string& ticket) {
  const auto key = call.node().token_key();
  if (!key) {
    return std::unexpected(not_bootstrapped());
  }
  const auto hash = chat::check_token(*key, ticket);
  if (!hash) {
    return std::unexpected(chat::error_of(chat::Verdict::login_expired));
  }
  return chat::TicketHash{hash->bytes};
}

chat::NewToken derive_token(const CallBase& call, const std::string& ticket, std::string_view proof) {
  return chat::make_token(call.node().token_key().value_or(chat::TokenKey()),
                          sha256_of("Parley session " + ticket + std::string(proof)));
}

void fill_session(const chat::NewToken& token, const chat::CommandResult& result, v1::NewSession& out) {
  convert(chat::Account{result.account, result.account_name, result.created_at_unix_ms},
          *out.mutable_account());
  out.set_token(token.text);
  set_time(*out.mutable_expires_at(), result.session_expires_at_unix_ms);
  out.set_position(result.position.value());
}

base::Result<std::optional<v1::NewSession>> find_opened_session(const CallBase& call, chat::Reader& reader,
                                                                const chat::NewToken& token) {
  const auto login = reader.session_login(token.hash);
  if (!login) {
    return std::unexpected(login.error());
  }
  if (!*login) {
    return std::nullopt;
  }
  const auto methods = reader.login_methods((*login)->account);
  const auto sessions = reader.sessions((*login)->account);
  if (auto error = first_error(methods, sessions)) {
    return std::unexpected(*std::move(error));
  }
  const auto view = std::ranges::find(*sessions, chat::session_id_of(token.hash), &chat::SessionView::id);
  if (view == sessions->end() || !is_within_retry_window(call, view->created_at_unix_ms)) {
    return std::nullopt;
  }
  v1::NewSession session;
  fill_session(token,
               {.position = (*login)->position,
                .account = methods->account.id,
                .account_name = methods->account.name,
                .created_at_unix_ms = methods->account.created_at_unix_ms,
                .session_expires_at_unix_ms = (*login)->expires_at_unix_ms},
               session);
  return session;
}

std::optional<std::uint32_t> match_current_totp(std::string_view secret, std::string_view code) {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  const auto step = identity::match_totp(secret, code, now / std::chrono::milliseconds(1));
  return step ? std::optional(static_cast<std::uint32_t>(*step)) : std::nullopt;
}

base::Error passkey_rejected(const identity::Error& cause) {
  base::Error error = chat::error_of(chat::Verdict::passkey_rejected);
  error.message = cause.message;
  return error;
}

void add_passkey_ids(const chat::LoginMethods& methods,
                     google::protobuf::RepeatedPtrField<std::string>& out) {
  for (const chat::StoredFactor& row : methods.factors) {
    if (row.factor.kind == chat::FactorKind::passkey) {
      *out.Add() = row.factor.credential_id;
    }
  }
}

}  // namespace parley::service
