// IncomingHooks serves POST /hooks/TOKEN by calling the public method PostToHook.
//
// A post can fail temporarily, for example while the cluster elects a leader. Returning that error to the
// webhook's sender is risky. Many senders never retry, so their message would be lost. Other senders retry
// without a request id, so their message could be posted twice. IncomingHooks therefore retries the post
// itself. It generates one request id and uses that id for every attempt.
//
// Used only on the network thread.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gateway/http/exchange.h"
#include "gateway/net/gateway_limits.h"
#include "gateway/net/worker_pool.h"

namespace parley::gateway {

class IncomingHooks : public std::enable_shared_from_this<IncomingHooks> {
 public:
  // `service` and `node` must stay valid until shut_down() has been called and the workers have stopped.
  IncomingHooks(service::Service& service, const node::ChatNode& node, std::shared_ptr<EventLoop> loop,
                std::shared_ptr<WorkerPool> workers, const GatewayLimits& limits)
      : service_(service),
        node_(node),
        loop_(std::move(loop)),
        workers_(std::move(workers)),
        limits_(limits) {}

  // Handles a request whose path begins with kHooksPrefix.
  void start(const std::shared_ptr<Exchange>& exchange, Request request);

  // Responds to the posts that wait for a leader, and ends all retrying.
  void shut_down();

 private:
  struct Post {
    std::weak_ptr<Exchange> exchange;
    ClientId client;
    std::string request;  // The serialized PostToHookRequest.
    node::Deadline deadline;
    base::Error last_error;        // The response to send if no further attempt is made.
    bool may_have_posted = false;  // True once an attempt has had an unknown outcome.

    void respond(Response response) const;
  };
  using PostPtr = std::shared_ptr<Post>;

  void attempt(const PostPtr& post);
  // `error` is nullopt if the message was posted.
  void on_attempt_finished(const PostPtr& post, std::optional<base::Error> error);
  // Adds the post to `waiting_`, or responds with its last error if it cannot wait.
  void wait_for_leader(const PostPtr& post);
  void retry_waiting_posts();

  service::Service& service_;
  const node::ChatNode& node_;
  const std::shared_ptr<EventLoop> loop_;
  const std::shared_ptr<WorkerPool> workers_;
  const GatewayLimits limits_;
  // The posts that wait for their next attempt, oldest first. A timer is pending while this is not empty.
  std::vector<PostPtr> waiting_;
  std::size_t waiting_bytes_ = 0;
  bool is_shut_down_ = false;
};

}  // namespace parley::gateway
