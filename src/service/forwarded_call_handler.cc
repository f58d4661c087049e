#include "service/forwarded_call_handler.h"

#include <optional>
#include <string>

namespace parley::service {

void ForwardedCallHandler::on_call(node::ApiCall call, node::Deadline deadline, node::ApiCallback done) {
  const std::string_view path = call.method;
  const auto slash = path.find('/');
  const auto method = slash == std::string_view::npos
                          ? std::nullopt
                          : find_method(path.substr(0, slash), path.substr(slash + 1));
  if (!method || info(*method).kind != MethodKind::unary || info(*method).is_node_local) {
    done(std::unexpected(
        base::refused(base::Code::unimplemented, "UNKNOWN_METHOD",
                      "The leader does not support " + call.method + " as a forwarded call.")));
    return;
  }
  // A forwarded admin operation is treated as coming from the operator. Peers are trusted, and a peer
  // forwards such an operation only if it arrived on that peer's admin socket, which only the operator can
  // use.
  dispatch_call(state_, *method, call.request.view(),
                {.authorization = std::move(call.authorization),
                 .deadline = deadline,
                 .is_forwarded = true,
                 .is_operator = info(*method).is_admin_operation || call.is_operator,
                 .address = std::move(call.address),
                 .user_agent = std::move(call.user_agent)},
                std::move(done));
}

}  // namespace parley::service
