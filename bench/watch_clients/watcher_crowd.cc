#include "bench/watch_clients/watcher_crowd.h"

#include <sys/epoll.h>

#include <algorithm>
#include <array>
#include <span>
#include <utility>

namespace parley::bench {
namespace {

// A new watch is opened only while fewer than this many watches are waiting for their first response. Watches
// that resume have no such limit.
constexpr std::size_t kMaxOpeningWatches = 500;
constexpr unsigned kMaxReconnectPause_ms = 300;
constexpr int kPollTimeout_ms = 5;
// connect() becomes slow once half of the ephemeral ports are in use for one pair of addresses. The
// connections therefore come from this many loopback addresses.
constexpr std::size_t kSourceAddresses = 16;

}  // namespace

WatcherCrowd::WatcherCrowd(std::vector<std::uint16_t> ports, std::size_t connections, WatchProtocol protocol)
    : ports_(std::move(ports)),
      protocol_(std::move(protocol)),
      epoll_(::epoll_create1(EPOLL_CLOEXEC)),
      slots_(connections),
      scratch_(64UL * 1024) {}

void WatcherCrowd::add_watcher(const std::string& token, const std::string& destination) {
  watchers_.emplace_back(token, destination, parser_, tally_);
}

void WatcherCrowd::poll() {
  while (opened_ < watchers_.size() && opened_ - tally_.served < kMaxOpeningWatches) {
    open_next_watch();
  }
  // Reconnect at most 64 connections per call, so that the sockets that are ready are not kept waiting.
  std::array<epoll_event, 256> ready{};
  const auto now = std::chrono::steady_clock::now();
  for (std::size_t i = 0; i < ready.size() / 4; ++i) {
    if (!reconnect_times_.empty() && reconnect_times_.begin()->first <= now) {
      connect(reconnect_times_.extract(reconnect_times_.begin()).mapped());
    }
  }
  const int count = ::epoll_wait(epoll_.fd(), ready.data(), ready.size(), kPollTimeout_ms);
  for (const epoll_event& event : std::span(ready).first(static_cast<std::size_t>(std::max(count, 0)))) {
    advance(event.data.u64);
  }
}

void WatcherCrowd::open_next_watch() {
  const std::size_t watcher = opened_++;
  const std::size_t index = watcher % slots_.size();
  if (watcher == index) {
    connect(index);
  } else if (const auto& connection = slots_[index].connection) {
    connection->open_watch(watchers_[watcher]);
    advance(index);
  }
}

void WatcherCrowd::connect(std::size_t index) {
  Slot& slot = slots_[index];
  const in_addr source{htonl(INADDR_LOOPBACK + static_cast<in_addr_t>(index % kSourceAddresses))};
  slot.connection = connect_for_watches(source, ports_[slot.node], protocol_);
  for (std::size_t watcher = index; watcher < opened_; watcher += slots_.size()) {
    slot.connection->open_watch(watchers_[watcher]);
  }
  register_socket(index, EPOLL_CTL_ADD);
}

void WatcherCrowd::advance(std::size_t index) {
  Slot& slot = slots_[index];
  if (slot.connection->advance(scratch_)) {
    if (slot.connection->wants_to_write() != slot.is_polled_for_writing) {
      register_socket(index, EPOLL_CTL_MOD);
    }
    return;
  }
  slot.connection.reset();
  ++failed_connections_;
  for (std::size_t watcher = index; watcher < opened_; watcher += slots_.size()) {
    watchers_[watcher].on_disconnected();
  }
  if (ports_.size() > 1) {
    slot.node = (slot.node + 1 + random_() % (ports_.size() - 1)) % ports_.size();
  }
  const std::chrono::milliseconds pause(random_() % kMaxReconnectPause_ms);
  reconnect_times_.emplace(std::chrono::steady_clock::now() + pause, index);
}

void WatcherCrowd::register_socket(std::size_t index, int operation) {
  Slot& slot = slots_[index];
  slot.is_polled_for_writing = slot.connection->wants_to_write();
  epoll_event event{.events = slot.is_polled_for_writing ? EPOLLIN | EPOLLOUT : EPOLLIN,
                    .data = {.u64 = index}};
  ::epoll_ctl(epoll_.fd(), operation, slot.connection->socket(), &event);
}

}  // namespace parley::bench
