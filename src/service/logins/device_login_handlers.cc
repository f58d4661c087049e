// The handlers with which a program without a browser logs in: BeginDeviceLogin, ApproveDeviceLogin and
// FinishDeviceLogin.
#include "base/net/web_address.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/auth/password_verification.h"
#include "service/auth/random_values.h"
#include "service/auth/state_format_gate.h"
#include "service/handlers.h"
#include "service/logins/device_code.h"
#include "service/logins/login_calls.h"

namespace parley::service {

void begin_device_login(const CallPtr<v1::BeginDeviceLoginRequest, v1::BeginDeviceLoginResponse>& call) {
  read_unauthenticated(call, false, [call](chat::Reader&, const node::AsOf&) {
    const auto ticket = new_token(call->node());
    if (fail_if_error(*call, check_format(*call, kLoginFormat), ticket)) {
      return;
    }
    auto& response = call->response();
    response.set_ticket(ticket->text);
    response.set_user_code(device_code_of(ticket->text));
    // Prefer this node's address, because this node is known to be running.
    const node::NodeStatus status = call->node().status();
    for (const node::MemberStatus& member : status.nodes) {
      const auto address = base::parse_web_address(member.http_address);
      if (address && (member.id == status.self || response.url().empty())) {
        response.set_url(base::url_of(*address) + "#/device");
      }
    }
    call->succeed();
  });
}

void approve_device_login(
    const CallPtr<v1::ApproveDeviceLoginRequest, v1::ApproveDeviceLoginResponse>& call) {
  const auto hash = hash_device_code(call->request().user_code());
  if (!hash) {
    auto error = base::refused(base::Code::invalid_argument, "INVALID_VALUE",
                               "This code is mistyped. Enter the 12 characters that the program shows.");
    error.field = "user_code";
    call->fail(std::move(error));
    return;
  }
  write_session_command(call, chat::ApproveDeviceLogin{.origin = call->origin(), .ticket = *hash});
}

void finish_device_login(const CallPtr<v1::FinishDeviceLoginRequest, v1::FinishDeviceLoginResponse>& call) {
  if (fail_if_error(*call, parse_ticket(*call, call->request().ticket()))) {
    return;
  }
  read_unauthenticated(call, false, [call](chat::Reader& reader, const node::AsOf&) {
    const chat::TicketHash hash = *hash_device_code(device_code_of(call->request().ticket()));
    const chat::NewToken token = derive_token(*call, call->request().ticket(), {});
    const auto approval = reader.login_ticket(hash);
    const auto opened = find_opened_session(*call, reader, token);
    if (fail_if_error(*call, approval, opened)) {
      return;
    }
    if (*opened) {
      *call->response().mutable_session() = **opened;
    }
    if (*opened || !*approval) {
      call->succeed();
      return;
    }
    const chat::CompleteLogin command{{.id = new_request_id(call->node())}, call->origin(), hash, token.hash};
    propose_completion(call, command, token);
  });
}

}  // namespace parley::service
