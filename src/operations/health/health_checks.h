// HealthChecks computes the responses of GetHealth and CheckRestart. Thread-safe. The methods block, and wait
// up to about 2 seconds for the other nodes' reports.
#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <string>
#include <vector>

#include "operations/health/node_reports.h"
#include "operations/health/task_monitor.h"
#include "parley/v1/api.pb.h"

namespace parley::operations {

class HealthChecks {
 public:
  // Registers the handler that answers other nodes' requests for this node's health report. ClusterAccess
  // requires all handlers to be set before the background tasks start, so construct this object before then.
  // `ask_for_task_findings` returns a response that holds only the findings about push, webhooks and the
  // file store.
  HealthChecks(ClusterAccess& cluster, TaskMonitor& tasks, LocalNode local,
               std::function<v1::GetHealthResponse()> ask_for_task_findings = {});

  [[nodiscard]] v1::GetHealthResponse get_health();
  [[nodiscard]] v1::CheckRestartResponse check_restart();
  // Makes the next get_health() collect new reports, so that it shows the effect of an operator's command.
  void discard_cached_reports();

 private:
  // The parts of a response that come from other nodes.
  struct PeerReports {
    std::vector<health::NodeObservation> nodes;
    v1::GetHealthResponse tasks;
  };

  // Collects the reports, or reuses those of a collection that ended less than a second ago. Calls to
  // GetHealth therefore cause at most one collection a second, no matter how many admins make them.
  [[nodiscard]] PeerReports recent_reports(const node::NodeStatus& status);

  ClusterAccess& cluster_;
  TaskMonitor& tasks_;
  // The --data option to append to the `parley` commands that findings suggest. Empty if `parley` finds this
  // node's data folder by itself.
  const std::string data_option_;
  NodeReports reports_;
  const std::function<v1::GetHealthResponse()> ask_for_task_findings_;
  std::mutex cache_mutex_;
  PeerReports cached_reports_;
  std::chrono::steady_clock::time_point cache_expires_at_;
};

}  // namespace parley::operations
