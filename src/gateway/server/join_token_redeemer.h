// JoinTokenRedeemer redeems join tokens on a thread of its own. Tokens are stored as files, and anyone who
// can reach the peer port can make the node look for such a file. The network thread must not do that lookup,
// because it also runs Raft: consensus would be delayed for as long as the disk takes to respond.
//
// Requests are handled one at a time, so two machines cannot both redeem the same token. Thread-safe.
#pragma once

#include <functional>
#include <memory>
#include <stop_token>
#include <string>
#include <thread>

#include "base/threads/bounded_queue.h"
#include "gateway/net/event_loop.h"
#include "tls/certificate_manager.h"

namespace parley::gateway {

class JoinTokenRedeemer {
 public:
  struct Job {
    std::string request;  // The bytes that the joining machine sent (see tls/join_token.h).
    // If a stop is requested before the job starts, the job is dropped without a call of `on_result`. The
    // join token then stays valid for the machine's next attempt.
    std::stop_token cancellation;
    // Called on the network thread, with the response for the machine or the reason for rejecting it.
    std::move_only_function<void(tls::Result<std::string>)> on_result;
  };

  // `loop` must outlive this object.
  JoinTokenRedeemer(EventLoop& loop, std::shared_ptr<const tls::CertificateManager> certificate_manager);
  // Drops the waiting jobs, and waits for the running one.
  ~JoinTokenRedeemer();
  JoinTokenRedeemer(const JoinTokenRedeemer&) = delete;
  JoinTokenRedeemer& operator=(const JoinTokenRedeemer&) = delete;

  // Queues the job without blocking. Returns false if too many jobs are waiting.
  [[nodiscard]] bool try_submit(Job job);

 private:
  void run(const std::stop_token& stop);

  EventLoop& loop_;
  const std::shared_ptr<const tls::CertificateManager> certificate_manager_;
  base::BoundedQueue<Job, base::Consumers::multiple> queue_;
  std::jthread thread_;
};

}  // namespace parley::gateway
