// The steps that the handlers of LoginService share (docs/login-design.md). A function that takes a callback
// either runs it or fails the call. The functions may be called on any thread. Internal to src/service.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "identity/error.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/call.h"
#include "service/logins/sealing.h"
#include "service/request_validation.h"

namespace parley::service {

inline constexpr chat::StateFormat kLoginFormat = chat::StateFormat::v9_logins_and_erasure;
inline constexpr std::size_t kMaxLoginLabelChars = 64;

// Runs `then` with the login key. `then` runs on a worker thread, and must not keep the LoginApi.
void with_login_key(const CallBasePtr& call, std::move_only_function<void(const LoginKey&, LoginApi&)> then);

// These functions encrypt and decrypt the progress of a login (login.proto), which the client keeps.
[[nodiscard]] std::string seal_for_client(const LoginKey& key, SealPurpose purpose,
                                          const google::protobuf::Message& message);
[[nodiscard]] bool unseal_from_client(const LoginKey& key, SealPurpose purpose, std::string_view text,
                                      google::protobuf::Message& message);
// Whether a login or enrollment that started at this wall time may still continue.
[[nodiscard]] bool is_within_login_window(const CallBase& call, std::int64_t started_at_unix_ms);
// Whether a retry of a call that succeeded at this wall time may still get the same response, which can
// contain secrets such as a session token. The limit is two minutes. That is long enough for a client to
// retry, but someone who obtains the request later cannot replay it to get those secrets.
[[nodiscard]] bool is_within_retry_window(const CallBase& call, std::int64_t succeeded_at_unix_ms);

// Returns the login time of the caller's session, whether that login used single sign-on, and when the
// session expires. A session from a device login has the login time of the session that approved it. Fails if
// the caller is a bot or the session has ended.
[[nodiscard]] base::Result<chat::SessionLogin> find_callers_login(const CallBase& call, chat::Reader& reader);
// Like find_callers_login(), but also requires a recent login. The state machine checks that again. This
// early check keeps users from going through a setup that would be refused at its end.
[[nodiscard]] base::Result<chat::SessionLogin> find_recent_login(const CallBase& call, chat::Reader& reader);

// Returns the hash of `ticket`, under which a login that waits for its second factor is stored. Fails with
// LOGIN_EXPIRED if `ticket` was not issued by this cluster.
[[nodiscard]] base::Result<chat::TicketHash> parse_ticket(const CallBase& call, const std::string& ticket);
// Derives a session token from a ticket that parse_ticket() has accepted, and from `proof`: the request's
// code, passkey signature or enrollment, if any. The same ticket and proof always yield the same token. A
// retry repeats both, and so gets the same token, even if the first attempt has used up the ticket.
[[nodiscard]] chat::NewToken derive_token(const CallBase& call, const std::string& ticket,
                                          std::string_view proof);
void fill_session(const chat::NewToken& token, const chat::CommandResult& result, v1::NewSession& out);
// Returns the token's session if an earlier attempt opened it within the last two minutes.
[[nodiscard]] base::Result<std::optional<v1::NewSession>> find_opened_session(const CallBase& call,
                                                                              chat::Reader& reader,
                                                                              const chat::NewToken& token);

// If `code` from an authenticator app is correct now, returns the number of the 30-second period for which
// the app generated it.
[[nodiscard]] std::optional<std::uint32_t> match_current_totp(std::string_view secret, std::string_view code);
[[nodiscard]] base::Error passkey_rejected(const identity::Error& cause);
void add_passkey_ids(const chat::LoginMethods& methods, google::protobuf::RepeatedPtrField<std::string>& out);

// Ends a call whose ticket no longer exists. If an earlier attempt of the same request used the ticket within
// the last two minutes, responds with the session that it opened. Otherwise fails with LOGIN_EXPIRED.
void respond_to_used_ticket(const auto& call, chat::Reader& reader, const chat::NewToken& token) {
  const auto session = find_opened_session(*call, reader, token);
  if (session && *session) {
    *call->response().mutable_session() = **session;
    call->succeed();
  } else {
    call->fail(session ? chat::error_of(chat::Verdict::login_expired) : session.error());
  }
}

// Proposes the command, and responds with the session that it opens.
void propose_completion(const auto& call, const chat::CompleteLogin& command, const chat::NewToken& token) {
  propose(call, with_content_digest(command), [call, token](const chat::CommandResult& result) {
    if (result.verdict == chat::Verdict::done) {
      fill_session(token, result, *call->response().mutable_session());
      call->succeed();
    } else if (result.verdict == chat::Verdict::login_expired) {
      read_unauthenticated(call, false, [call, token](chat::Reader& reader, const node::AsOf&) {
        respond_to_used_ticket(call, reader, token);
      });
    } else {
      call->fail(chat::to_error(result));
    }
  });
}

}  // namespace parley::service
