#include "load/leader_poller.h"

#include <algorithm>
#include <utility>

#include "base/threads/interruptible_sleep.h"

namespace parley::load {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kPollInterval{50};
constexpr milliseconds kPollTimeout{300};

// Shortens the timeouts, so that the poller quickly moves on from a node that hangs.
client::ClientOptions with_short_timeouts(client::ClientOptions options) {
  options.attempt_timeout = kPollTimeout;
  options.connect_timeout = kPollTimeout;
  return options;
}

}  // namespace

std::optional<LeaderInfo> query_leader(client::Client& client, const client::CallOptions& call) {
  const auto requested_at = std::chrono::steady_clock::now();
  const auto status = client.get_status({}, call);
  if (!status) {
    return std::nullopt;
  }
  LeaderInfo info{.term = status->term(),
                  .node = status->leader_id(),
                  .address = {},
                  .applied = status->applied_index(),
                  .requested_at = requested_at};
  const auto leader = std::ranges::find(status->nodes(), info.node, &v1::Node::id);
  if (leader != status->nodes().end()) {
    info.address = leader->client_addr();
  }
  return info;
}

LeaderPoller::LeaderPoller(client::ClientOptions options)
    : client_(with_short_timeouts(std::move(options))),
      thread_([this](const std::stop_token& stop) { run(stop); }) {}

std::optional<LeaderInfo> LeaderPoller::latest() const {
  const std::scoped_lock lock(mutex_);
  return latest_;
}

std::optional<LeaderInfo> LeaderPoller::latest_after(std::chrono::steady_clock::time_point moment,
                                                     milliseconds timeout) const {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, timeout, [&] { return latest_ && latest_->requested_at >= moment; });
  return latest_;
}

void LeaderPoller::run(const std::stop_token& stop) {
  while (!stop.stop_requested()) {
    const auto info = query_leader(client_, {.stop = stop});
    if (info && info->node != 0) {
      const std::scoped_lock lock(mutex_);
      if (!latest_ || info->term >= latest_->term) {
        latest_ = info;
        changed_.notify_all();
      }
    }
    base::sleep_unless_stopped(kPollInterval, stop);
  }
}

}  // namespace parley::load
