// FailoverState records the failed attempts of one call. It decides whether and when to try the next server,
// and which error to report if the call gives up. WriteOutcomeTracker, not this class, decides the outcome of
// a write.
//
// Passive and not thread-safe. Internal to src/client and src/load.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <set>

#include "client/attempt_error.h"
#include "client/foreign_servers.h"

namespace parley::client {

class FailoverState {
 public:
  using Time = std::chrono::steady_clock::time_point;

  struct Limits {
    Time deadline;
    // If every server refuses connections or is foreign (see client/foreign_servers.h), and that lasts for
    // this long, the cluster counts as unreachable. If unset, the cluster never counts as unreachable.
    std::optional<std::chrono::milliseconds> unreachable_timeout;
  };

  FailoverState(std::size_t server_count, Limits limits)
      : server_count_(server_count), limits_(limits), foreign_servers_(server_count) {}

  // Records that a new attempt goes to `server`.
  void begin_attempt(std::size_t server);
  // The server of the latest attempt, which the next attempt should avoid.
  [[nodiscard]] std::optional<std::size_t> last_server() const { return last_server_; }
  [[nodiscard]] int attempt_count() const { return attempt_count_; }
  [[nodiscard]] Time deadline() const { return limits_.deadline; }
  // The time by which an attempt must be connected, so that enough time is left for a response.
  [[nodiscard]] Time connect_deadline() const { return limits_.deadline - min_attempt_time_; }

  // Records that the latest attempt failed, and returns the failure that the call should act on. That is
  // `failure` itself, unless all servers have now proved to be foreign (see client/foreign_servers.h). In
  // that case it is ForeignServers::final_error(), which ends the call. `connection_refused` is true if
  // connecting failed with ConnectResult::refused, as opposed to timing out.
  [[nodiscard]] AttemptError record_failure(AttemptError failure, bool connection_refused, Time now);
  // No further attempt starts unless more than `min_time` remains until the deadline.
  void set_min_attempt_time(std::chrono::milliseconds min_time) { min_attempt_time_ = min_time; }

  [[nodiscard]] bool is_cluster_unreachable(Time now) const;
  // Returns when to start the next attempt, or nullopt if there is no time for another. `retry_after` is the
  // minimum delay that the server asked for.
  [[nodiscard]] std::optional<Time> next_attempt_time(Time now, std::chrono::milliseconds retry_after) const;

  // Returns the most useful error to show when the call gives up with `error`. If the latest attempt could
  // not connect or reached a foreign server, an earlier error that explains more, such as "no leader", may be
  // returned instead. The result always keeps the outcome of `error`.
  [[nodiscard]] base::Error error_to_report(base::Error error) const;
  [[nodiscard]] const ForeignServers& foreign_servers() const { return foreign_servers_; }

 private:
  // How the latest attempt failed. For `no_connection` and `foreign_server`, error_to_report() may return an
  // earlier error that explains more.
  enum class FailureKind : std::uint8_t { informative, no_connection, foreign_server };

  void record_presence(bool may_be_present, Time now);

  std::size_t server_count_;
  Limits limits_;
  std::chrono::milliseconds min_attempt_time_{0};
  std::optional<std::size_t> last_server_;
  FailureKind last_failure_ = FailureKind::informative;
  int attempt_count_ = 0;
  int node_error_count_ = 0;  // The number of errors returned by nodes of the caller's cluster.
  ForeignServers foreign_servers_;
  // The latest error that did not come from a foreign server, such as a peer port or a node of another
  // cluster (see client/foreign_servers.h).
  std::optional<base::Error> latest_error_;
  // The latest UNAVAILABLE error that came in a node's response, as opposed to one that reports a failed
  // connection.
  std::optional<base::Error> unavailable_error_;
  // The servers at which no node of the caller's cluster seems to run: they refused the connection, or are
  // foreign. Any other kind of failure clears the set. `all_absent_at_` is the time at which the set came to
  // include every server.
  std::set<std::size_t> absent_;
  std::optional<Time> all_absent_at_;
};

}  // namespace parley::client
