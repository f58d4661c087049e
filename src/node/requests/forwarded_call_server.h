// ForwardedCallServer runs on the leader. It receives the API calls that other nodes forward, and passes them
// to the service layer. It has its own thread, which keeps that work off the core thread. The number and
// total size of unanswered calls are limited.
//
// The core thread calls serve(), and any thread may call set_handler(). The server must outlive the service,
// because replies arrive on the service's threads.
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <thread>

#include "base/threads/bounded_queue.h"
#include "node/api/chat_node.h"
#include "node/peer/peer_message.h"
#include "node/requests/pending_requests.h"

namespace parley::node {

class ForwardedCallServer {
 public:
  using Reply = std::function<void(const raft::Member& origin, CallReply reply)>;

  // `reply` may be called on any thread.
  ForwardedCallServer(std::size_t max_calls, std::size_t max_size_bytes, Reply reply);
  ~ForwardedCallServer() { stop(); }
  ForwardedCallServer(const ForwardedCallServer&) = delete;
  ForwardedCallServer& operator=(const ForwardedCallServer&) = delete;

  void set_handler(std::weak_ptr<ApiHandler> handler);
  // Queues the call. Returns false, and leaves `forward` unchanged, if the calls in progress have reached the
  // limit on their number or size.
  [[nodiscard]] bool serve(const raft::Member& origin, ForwardCall& forward);
  // Passes the calls that are still queued to the handler, and then stops the thread. Does not wait for the
  // handler to answer them.
  void stop();

 private:
  struct Job {
    raft::Member origin;
    ForwardCall forward;
    Deadline deadline;
    Permit permit;
    Permit byte_permit;
  };
  void run();
  void dispatch(Job job);

  const Reply reply_;
  const std::shared_ptr<Permits> call_permits_;
  const std::shared_ptr<Permits> byte_permits_;
  base::BoundedQueue<Job> queue_;
  std::mutex mutex_;
  std::weak_ptr<ApiHandler> handler_;  // Guarded by mutex_.
  std::jthread thread_;
};

// Builds the reply to a forwarded call. An error that is caused by this node's condition, such as a shutdown,
// becomes a CallFailure, so that the forwarding node can retry the call if that is safe.
[[nodiscard]] CallReply make_reply(std::uint64_t forward_id, base::Result<std::string> result);

}  // namespace parley::node
