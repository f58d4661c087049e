// OverdueCalls fails the unary calls that are still unanswered some time after their deadline.
//
// Normally the component that holds a request enforces its deadline, and knows best whether the request took
// effect. A thread that hangs, for example in a read of the state file, cannot do so (docs/protocol.md, rule
// 16). OverdueCalls is the fallback for that case. It does not cancel the request, so its error says that the
// outcome is unknown.
//
// A timer for each call would slow down every call. One timer therefore checks all calls, and runs only while
// there are calls to check. Used only on the network thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <vector>

#include "gateway/net/event_loop.h"
#include "gateway/rpc/unary_call.h"
#include "node/api/chat_node.h"

namespace parley::gateway {

class OverdueCalls : public std::enable_shared_from_this<OverdueCalls> {
 public:
  // A call is overdue once its deadline has passed by `grace`. The calls must run on `loop`.
  OverdueCalls(EventLoop& loop, std::chrono::milliseconds grace) : loop_(loop), grace_(grace) {}

  // Adds `call` to the calls that the timer checks, without keeping it alive. The caller need not remove a
  // finished call. `deadline` is capped at base::kMaxDeadline_ms from now, which is the API's limit.
  void add(const std::shared_ptr<UnaryCall>& call, node::Deadline deadline);

 private:
  struct Entry {
    std::weak_ptr<UnaryCall> call;
    node::Deadline overdue_at;
  };

  void forget_finished_calls();
  void schedule_check();
  void fail_overdue_calls();

  EventLoop& loop_;
  const std::chrono::milliseconds grace_;
  std::vector<Entry> entries_;
  std::size_t size_after_clean_up_ = 0;  // The size of `entries_` after the last forget_finished_calls().
  bool is_check_scheduled_ = false;
};

}  // namespace parley::gateway
