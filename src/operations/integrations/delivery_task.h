// DeliveryTask sends the pushes and webhook calls while this node is the leader (docs/delivery.md). It feeds
// the results of scans to a delivery::Dispatcher, starts the attempts that are due, and saves the delivery
// positions in a cluster record, from which the next leader resumes. A rehearsal neither sends nor saves.
//
// Only the task's thread may use it.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "delivery/types.h"
#include "operations/cluster/task.h"
#include "operations/integrations/push_and_hook_sender.h"

namespace parley::operations {

inline constexpr std::string_view kDeliveryPositionsRecord = "delivery/positions";

class DeliveryTask final : public Task {
 public:
  DeliveryTask(DeliveryContext context, const delivery::Limits& limits);
  ~DeliveryTask() override;
  DeliveryTask(const DeliveryTask&) = delete;
  DeliveryTask& operator=(const DeliveryTask&) = delete;

  [[nodiscard]] std::chrono::milliseconds run_once(const std::stop_token& stop) override;

 private:
  // The work of one Raft term in which this node leads.
  struct Term;

  // Returns null if the saved positions cannot be read.
  [[nodiscard]] std::unique_ptr<Term> begin_term(const node::NodeStatus& status);
  // Does the work that is due, and returns how long to wait for the next round.
  [[nodiscard]] std::chrono::milliseconds run_round(Term& term, const node::NodeStatus& status);
  void report_outcomes(Term& term) const;
  // Runs the live scan and one catch-up scan, if they are due. Returns true if another scan may be due
  // at once.
  [[nodiscard]] bool run_scans(Term& term, const node::NodeStatus& status);
  // Runs a scan and passes its result to the dispatcher. Returns nullopt if the scan failed.
  [[nodiscard]] std::optional<chat::ScanResult> scan(Term& term, const chat::ScanRequest& request);
  [[nodiscard]] base::Result<void> save(Term& term, const delivery::Positions& positions);
  void log_failure(std::string_view action, const base::Error& error);

  const DeliveryContext context_;
  const delivery::Limits limits_;
  std::unique_ptr<Term> term_;  // Null unless this node is delivering.
  std::string last_warning_;
};

}  // namespace parley::operations
