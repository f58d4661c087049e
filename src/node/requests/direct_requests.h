// DirectRequests lets a member send a request to a named handler on another member, and wait for the response
// (docs/architecture.md, Background tasks). The handlers run on this object's own threads, so a slow handler
// delays neither consensus nor clients. A request is handled at most once, and is never resent. Thread-safe.
#pragma once

#include <chrono>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "node/api/direct_channel.h"
#include "node/util/steady_time.h"

namespace parley::node {

class DirectRequests final : private DirectReceiver {
 public:
  using Handler = std::function<base::Result<std::string>(base::NodeId from, const std::string& request)>;

  // A node refuses to send a request while this many of its requests are waiting for their responses.
  static constexpr std::size_t kMaxWaitingRequests = 32;

  // If `channel` is null, the node can reach only itself. Otherwise the channel must outlive this object.
  DirectRequests(base::NodeId self, DirectChannel* channel);
  ~DirectRequests() override;
  DirectRequests(const DirectRequests&) = delete;
  DirectRequests& operator=(const DirectRequests&) = delete;

  void set_handler(std::string topic, Handler handler);
  // Starts the handler threads. Requests that arrive before start() are queued, so they do not fail just
  // because set_handler() has not been called yet. Call start() and stop() from the same thread.
  void start();
  // Fails all waiting and later calls of ask(), and waits for the running handlers.
  void stop();

  // Sends `body` to the handler for `topic` on node `to`. Blocks until the response arrives, the link goes
  // down, or `timeout` has passed. After an error with an unknown outcome, the handler may have run.
  [[nodiscard]] base::Result<std::string> ask(base::NodeId to, std::string_view topic, std::string body,
                                              std::chrono::milliseconds timeout);

 private:
  struct Outgoing {
    base::NodeId to;
    std::optional<base::Result<std::string>> result;
  };
  struct Incoming {
    base::NodeId from;
    std::uint64_t id = 0;
    DirectRequest request;
    SteadyTime deadline;
  };

  void on_message(base::NodeId from, DirectMessage message) override;
  void on_link_down(base::NodeId peer) override;
  [[nodiscard]] base::Result<void> send(base::NodeId to, DirectMessage message);
  void serve();
  [[nodiscard]] base::Result<std::string> run_handler(const Incoming& incoming);

  const base::NodeId self_;
  DirectChannel* const channel_;
  std::vector<std::jthread> threads_;

  std::mutex mutex_;  // Guards the members below.
  std::condition_variable has_result_;
  std::condition_variable has_incoming_;
  bool is_stopped_ = false;
  std::uint64_t next_id_;
  std::map<std::string, Handler> handlers_;
  std::map<std::uint64_t, Outgoing> outgoing_;
  std::deque<Incoming> incoming_;
};

}  // namespace parley::node
