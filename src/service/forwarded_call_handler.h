// ForwardedCallHandler serves the API calls that other nodes forward to this node. A node forwards a call if
// its own state is unusable (rule 16), or if the call is an admin operation. Forwarded calls run like local
// calls, but are never forwarded again. The Service owns the handler, and the node holds only a weak pointer
// to it. Thread-safe. Internal to src/service.
#pragma once

#include <memory>
#include <string_view>
#include <utility>

#include "node/api/chat_node.h"
#include "service/service.h"

namespace parley::service {

class ForwardedCallHandler : public node::ApiHandler {
 public:
  explicit ForwardedCallHandler(std::shared_ptr<Service::State> state) : state_(std::move(state)) {}
  void on_call(node::ApiCall call, node::Deadline deadline, node::ApiCallback done) override;

 private:
  std::shared_ptr<Service::State> state_;
};

// Checks the load limits and runs the method's handler. Defined in service.cc, where Service::call() also
// uses it.
void dispatch_call(const std::shared_ptr<Service::State>& state, MethodId method, std::string_view request,
                   CallContext context, ReplyCallback done);

}  // namespace parley::service
