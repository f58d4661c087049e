#include "load/leader_poller.h"

#include <algorithm>
#include <utility>

namespace parley::load {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds kPause{50};
constexpr milliseconds kAnswerPatience{300};

// Shortens the timeouts, so that the poller quickly moves on from a node that hangs.
client::ClientOptions impatient(client::ClientOptions options) {
  options.attempt_timeout = kAnswerPatience;
  options.connect_timeout = kAnswerPatience;
  return options;
}

}  // namespace

std::optional<Leadership> ask_who_leads(client::Client& client, const client::CallOptions& call) {
  const auto asked = std::chrono::steady_clock::now();
  const auto status = client.get_status({}, call);
  if (!status) {
    return std::nullopt;
  }
  Leadership seen{.term = status->term(),
                  .node = status->leader_id(),
                  .address = {},
                  .applied = status->applied_index(),
                  .asked = asked};
  const auto leader = std::ranges::find(status->nodes(), seen.node, &v1::Node::id);
  if (leader != status->nodes().end()) {
    seen.address = leader->client_addr();
  }
  return seen;
}

LeaderWatch::LeaderWatch(client::ClientOptions options)
    : client_(impatient(std::move(options))), thread_([this](const std::stop_token& stop) { run(stop); }) {}

std::optional<Leadership> LeaderWatch::latest() const {
  const std::scoped_lock lock(mutex_);
  return latest_;
}

std::optional<Leadership> LeaderWatch::latest_after(std::chrono::steady_clock::time_point moment,
                                                    milliseconds patience) const {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, patience, [&] { return latest_ && latest_->asked >= moment; });
  return latest_;
}

void LeaderWatch::run(const std::stop_token& stop) {
  std::mutex own;
  std::condition_variable_any nobody;
  while (!stop.stop_requested()) {
    const auto seen = ask_who_leads(client_, {.stop = stop});
    if (seen && seen->node != 0) {
      const std::scoped_lock lock(mutex_);
      if (!latest_ || seen->term >= latest_->term) {
        latest_ = seen;
        changed_.notify_all();
      }
    }
    std::unique_lock lock(own);
    nobody.wait_for(lock, stop, kPause, [] { return false; });
  }
}

}  // namespace parley::load
