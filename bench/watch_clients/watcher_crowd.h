// WatcherCrowd runs tens of thousands of watches on the calling thread. Watch i uses connection i modulo the
// number of connections. All connections start at the first node. When a connection fails, its watches resume
// at a random other node after a random pause, as those of a real client would. Not thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "base/os/file_descriptor.h"
#include "bench/watch_clients/watch_connection.h"
#include "bench/watch_clients/watcher.h"

namespace parley::bench {

class WatcherCrowd {
 public:
  // `ports` holds the nodes' HTTP ports on 127.0.0.1.
  WatcherCrowd(std::vector<std::uint16_t> ports, std::size_t connections, WatchProtocol protocol);

  // Adds a watch for the account that `token` belongs to. The watch expects only messages that are addressed
  // to `destination`, a room or a recipient. poll() opens the watch.
  void add_watcher(const std::string& token, const std::string& destination);
  // Opens added watches, reconnects after failures, and handles the sockets that become ready within a few
  // milliseconds.
  void poll();

  [[nodiscard]] bool are_all_served() const { return tally_.served == watchers_.size(); }
  [[nodiscard]] const WatchTally& tally() const { return tally_; }
  void forget_first_message() { tally_.first_message_at = {}; }
  [[nodiscard]] std::uint64_t failed_connections() const { return failed_connections_; }

 private:
  struct Slot {
    std::unique_ptr<WatchConnection> connection;  // Null until first used, and while awaiting a reconnect.
    std::size_t node = 0;                         // An index into `ports_`.
    bool is_polled_for_writing = false;
  };

  void open_next_watch();
  void connect(std::size_t index);
  void advance(std::size_t index);
  // Makes epoll report the events for which the connection waits. `operation` is passed to epoll_ctl().
  void register_socket(std::size_t index, int operation);

  const std::vector<std::uint16_t> ports_;
  const WatchProtocol protocol_;
  const base::FileDescriptor epoll_;
  ResponseParser parser_;
  WatchTally tally_;
  std::deque<Watcher> watchers_;
  std::size_t opened_ = 0;  // The first `opened_` elements of `watchers_` have been opened.
  std::vector<Slot> slots_;
  std::multimap<std::chrono::steady_clock::time_point, std::size_t> reconnect_times_;
  std::uint64_t failed_connections_ = 0;
  std::minstd_rand random_;
  std::vector<char> scratch_;
};

}  // namespace parley::bench
