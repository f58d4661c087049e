// Metrics renders the node's metrics in the Prometheus text format. docs/reference/metrics.md lists them. The
// counts and durations of the unary calls that reach the service are recorded as the calls finish, whichever
// dialect the calls use. All other values are sampled at each scrape. The object must outlive the service and
// the gateway. Thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/error.h"
#include "node/api/chat_node.h"
#include "service/method.h"
#include "service/service.h"

namespace parley::gateway {

// The gateway's own figures, sampled on the network thread.
struct GatewayStats {
  std::size_t connections = 0;
  std::size_t streams = 0;
  std::uint64_t accepted = 0;
  std::uint64_t bytes_read = 0;
  std::uint64_t bytes_written = 0;
  std::map<unsigned, std::uint64_t> responses_by_status;  // Counts by HTTP status.
  bool is_tls_only = false;
  std::optional<std::int64_t> certificate_expires_unix_s;
  bool is_certificate_refused = false;
  std::string certificate_problem;  // The name of a tls::ProblemKind.
  std::chrono::nanoseconds longest_loop_stall{0};
};

class Metrics {
 public:
  // `is_loopback_only` says whether the client, peer and HTTP ports all listen on loopback addresses.
  explicit Metrics(const std::string& version, bool is_loopback_only = false);
  ~Metrics();
  Metrics(const Metrics&) = delete;
  Metrics& operator=(const Metrics&) = delete;

  // Records a finished unary call. `code` is ok if the call succeeded.
  void record_call(const service::MethodInfo& method, base::Code code, std::chrono::nanoseconds duration);

  [[nodiscard]] std::string render(const node::NodeStatus& status, const service::ServiceLoad& load,
                                   const GatewayStats& http, const service::OperationsMetrics& tasks);

 private:
  struct Families;
  const std::string version_;
  const bool is_loopback_only_;
  const std::chrono::steady_clock::time_point started_at_ = std::chrono::steady_clock::now();
  std::unique_ptr<Families> families_;
};

}  // namespace parley::gateway
