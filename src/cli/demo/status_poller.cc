#include "cli/demo/status_poller.h"

#include <utility>

#include "base/threads/interruptible_sleep.h"
#include "client/client.h"

namespace parley::demo {
namespace {

constexpr std::chrono::milliseconds kStatusInterval{200};
constexpr std::chrono::milliseconds kStatusTimeout{400};

NodeStatus to_node_status(const v1::GetStatusResponse& response) {
  Members members{.term = response.term(), .is_voter = {}};
  for (const v1::Node& node : response.nodes()) {
    members.is_voter[static_cast<int>(node.id())] = node.suffrage() == v1::SUFFRAGE_VOTER;
  }
  return {.role = response.role() == v1::ROLE_LEADER      ? Role::leader
                  : response.role() == v1::ROLE_CANDIDATE ? Role::candidate
                                                          : Role::follower,
          .term = response.term(),
          .commit_index = response.commit_index(),
          .applied_index = response.applied_index(),
          .writable = response.writable(),
          .members = std::move(members)};
}

}  // namespace

int leader_of(const Statuses& statuses) {
  int leader = 0;
  std::uint64_t term = 0;
  for (std::size_t node = 0; node < statuses.size(); ++node) {
    const auto& status = statuses[node];
    if (status && status->role == Role::leader && status->term > term) {
      term = status->term;
      leader = static_cast<int>(node) + 1;
    }
  }
  return leader;
}

Members members_of(const Statuses& statuses) {
  const int leader = leader_of(statuses);
  return leader == 0 ? Members{} : statuses[static_cast<std::size_t>(leader - 1)]->members;
}

StatusPoller::StatusPoller(const std::vector<base::Address>& nodes, std::string token)
    : token_(std::move(token)) {
  for (const base::Address& node : nodes) {
    add(node);
  }
}

void StatusPoller::add(const base::Address& node) {
  const std::size_t at = threads_.size();
  {
    const std::scoped_lock lock(mutex_);
    latest_.emplace_back();
  }
  threads_.emplace_back([this, at, node](const std::stop_token& stop) { poll_node(at, node, stop); });
}

StatusPoller::~StatusPoller() {
  for (std::jthread& thread : threads_) {
    thread.request_stop();
  }
  threads_.clear();
}

Statuses StatusPoller::latest() const {
  const std::scoped_lock lock(mutex_);
  return latest_;
}

void StatusPoller::poll_node(std::size_t node, const base::Address& address, const std::stop_token& stop) {
  client::ClientOptions options;
  options.servers = {address};
  options.token = token_;
  options.connect_timeout = kStatusTimeout;
  client::Client client(std::move(options));
  while (!stop.stop_requested()) {
    const auto response = client.get_status({}, {.timeout = kStatusTimeout, .stop = stop});
    {
      const std::scoped_lock lock(mutex_);
      latest_[node] = response ? std::optional(to_node_status(*response)) : std::nullopt;
    }
    // Sleep until the clock reaches the next multiple of the interval. All threads then poll their nodes at
    // the same moment, so the nodes' log positions are comparable.
    const Time now = std::chrono::steady_clock::now();
    base::sleep_unless_stopped(kStatusInterval - now.time_since_epoch() % kStatusInterval, stop);
  }
}

}  // namespace parley::demo
