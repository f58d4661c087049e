// The handlers of LogIn, LogOut, ChangePassword, ListSessions and EndSessions.
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "base/hex.h"
#include "base/little_endian.h"
#include "base/text/trim_and_split.h"
#include "chat/model/errors.h"
#include "chat/model/request_validation.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/auth/bearer_token.h"
#include "service/auth/new_password.h"
#include "service/auth/password_verification.h"
#include "service/auth/state_format_gate.h"
#include "service/encoding/api_conversion.h"
#include "service/handlers.h"
#include "service/logins/second_factor_verification.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

std::optional<chat::SessionId> parse_session_id(std::string_view text) {
  const auto bytes = base::from_hex(base::trimmed(text));
  if (!bytes || bytes->size() != sizeof(std::uint64_t)) {
    return std::nullopt;
  }
  return chat::SessionId(base::read_le<std::uint64_t>(*bytes, 0));
}

void respond_with_sessions(const CallPtr<v1::ListSessionsRequest, v1::ListSessionsResponse>& call,
                           chat::Reader& reader, const std::string& name, const node::AsOf& as_of) {
  const auto account = reader.account(name);
  const auto sessions = reader.sessions(account ? account->id : chat::AccountId());
  if (fail_if_error(*call, account, sessions)) {
    return;
  }
  const auto own_session = session_from_token(call->node(), call->authorization());
  for (const chat::SessionView& session : *sessions) {
    v1::Session& out = *call->response().add_sessions();
    out.set_id(format_session_id(session.id));
    out.set_device(session.device);
    out.set_address(session.address);
    set_time(*out.mutable_created_at(), session.created_at_unix_ms);
    set_time(*out.mutable_used_at(), session.renewed_at_unix_ms);
    out.set_current(own_session && chat::session_id_of(*own_session) == session.id);
  }
  call->succeed(as_of);
}

void respond_to_login(const CallPtr<v1::LogInRequest, v1::LogInResponse>& call,
                      const OpenedSession& session) {
  if (session.is_pending()) {
    if (call->request().supports_second_factor()) {
      respond_with_pending_login(call, session.token);
    } else {
      call->fail(chat::to_error(session.result));
    }
    return;
  }
  auto& response = call->response();
  const auto& result = session.result;
  convert(chat::Account{result.account, result.account_name, result.created_at_unix_ms},
          *response.mutable_account());
  response.set_token(session.token);
  set_time(*response.mutable_expires_at(), result.session_expires_at_unix_ms);
  response.set_position(result.position.value());
  call->succeed();
}

}  // namespace

void log_in(const CallPtr<v1::LogInRequest, v1::LogInResponse>& call) {
  auto name = chat::check_name(call->request().name());
  const auto password = chat::check_password(call->request().password());
  if (fail_if_error(*call, name, password)) {
    return;
  }
  auto find_credentials = [name = *name](chat::Reader& reader) {
    return reader.credentials(std::string_view(name));
  };
  open_session(call, chat::login_name_key(*name), std::move(find_credentials), call->request().password(),
               chat::wrong_name_or_password(),
               [call](const OpenedSession& session) { respond_to_login(call, session); });
}

void log_out(const CallPtr<v1::LogOutRequest, v1::LogOutResponse>& call) {
  const auto request_id = parse_or_generate_request_id(*call, call->request().request_id());
  if (fail_if_error(*call, request_id)) {
    return;
  }
  write_as_session(
      call,
      [call, id = *request_id](const chat::Principal& principal) {
        return with_content_digest(chat::LogOut{{.id = id}, principal, origin_if_supported(*call)});
      },
      respond_with_position(call));
}

void change_password(const CallPtr<v1::ChangePasswordRequest, v1::ChangePasswordResponse>& call) {
  const auto password = chat::check_password(call->request().password());
  const auto new_password = check_new_password(call->request().new_password(), "new_password");
  const auto request_id = parse_or_generate_request_id(*call, call->request().request_id());
  if (fail_if_error(*call, password, new_password, request_id)) {
    return;
  }
  PasswordWrite write;
  write.password = call->request().password();
  write.make_command = [id = *request_id](const chat::Principal& principal,
                                          chat::PasswordVersion verified_version, const auto& origin) {
    return with_content_digest(chat::ChangePassword{{.id = id}, principal, verified_version, {}, origin});
  };
  write.prepare = [call](chat::Command command, std::move_only_function<void(chat::Command)> then) {
    hash_password(call, call->request().new_password(),
                  [command = std::move(command), then = std::move(then)](std::string hash) mutable {
                    // The command's request key holds a digest of the request's content. That digest does not
                    // cover passwords, so setting `new_password_hash` here does not make the digest invalid.
                    std::get<chat::ChangePassword>(command).new_password_hash = std::move(hash);
                    then(std::move(command));
                  });
  };
  write.on_success = respond_with_position(call);
  write_with_password(call, std::move(write));
}

void list_sessions(const CallPtr<v1::ListSessionsRequest, v1::ListSessionsResponse>& call) {
  const std::string& requested_name = call->request().name();
  const auto name =
      requested_name.empty() && !call->is_operator() ? requested_name : chat::check_name(requested_name);
  if (fail_if_error(*call, name)) {
    return;
  }
  if (call->is_operator()) {
    read_as_admin(call, [call, name](chat::Reader& reader, const node::AsOf& as_of) {
      respond_with_sessions(call, reader, *name, as_of);
    });
    return;
  }
  read_as_session(
      call, false,
      [call, name](chat::Reader& reader, const chat::SessionInfo& caller, const node::AsOf& as_of) {
        const std::string& target_name = name->empty() ? caller.account_name : *name;
        if (target_name == caller.account_name ||
            !fail_if_error(*call, check_admin(reader, caller.account))) {
          respond_with_sessions(call, reader, target_name, as_of);
        }
      });
}

void end_sessions(const CallPtr<v1::EndSessionsRequest, v1::EndSessionsResponse>& call) {
  const auto& request = call->request();
  const bool is_own = request.name().empty() && request.account_id() == 0 && !call->is_operator();
  const auto target =
      is_own ? chat::AccountRef() : check_account_reference(request.name(), request.account_id());
  const auto session = parse_session_id(request.session_id());
  const auto request_id = parse_or_generate_request_id(*call, request.request_id());
  if (fail_if_error(
          *call, target,
          check_field(session || request.session_id().empty(), "session_id", "16 hexadecimal digits"),
          request_id)) {
    return;
  }
  write_as_admin(
      call,
      [=](const auto& principal) {
        return with_content_digest(chat::EndSessions{{.id = *request_id},
                                                     principal,
                                                     call->origin(),
                                                     is_own ? std::nullopt : std::optional(*target),
                                                     session});
      },
      respond_with_position(call));
}

}  // namespace parley::service
