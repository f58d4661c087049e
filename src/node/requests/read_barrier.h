// ReadBarrierRequester obtains a read barrier for every linearizable read (ReadIndex, Raft thesis 6.4). Reads
// that arrive in the same loop iteration share one barrier. A barrier that fails or times out is requested
// again until the read's deadline, or until there has been no leader for ReadLimits::no_leader_timeout. A
// stale read reports the age of its data, which is counted from the last successful barrier. To keep that age
// low when there are no linearizable reads, this class periodically requests a barrier anyway, as a *probe*.
//
// Passive. Used only on the core thread.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "node/log/ordered_log.h"
#include "node/requests/pending_requests.h"

namespace parley::node {

struct ReadLimits {
  std::chrono::milliseconds no_leader_timeout{2000};  // After this long without a leader, reads fail at once.
  std::chrono::milliseconds resend_interval{400};     // A barrier with no result by then counts as lost.
  // The age of a stale read is counted from the last successful barrier. If no read needs a barrier for this
  // long, one is requested anyway, so that the age stays low on an idle node.
  std::chrono::milliseconds probe_interval{500};
};

class ReadBarrierRequester {
 public:
  ReadBarrierRequester(OrderedLog& log, ReadLimits limits, SteadyTime now);

  void submit(PendingRead read);
  // Requests one barrier for all queued reads, if a leader is known. Call this in every loop iteration before
  // taking the log's output, so that the output includes the request.
  void flush(SteadyTime now, BootTime boot_now);
  // Returns the reads whose barriers succeeded, and keeps the reads of failed barriers for a retry.
  [[nodiscard]] std::vector<ReadyReads> on_barrier_results(const std::vector<BarrierResult>& results);
  void on_status(const LogStatus& status, SteadyTime now);
  void tick(SteadyTime now, BootTime boot_now);
  // Fails all reads that are still waiting for a barrier.
  void stop();

 private:
  struct BarrierRequest {
    SteadyTime sent_at;
    BootTime sent_at_boot_time;
    std::vector<PendingRead> reads;
  };
  void request_barrier(std::vector<PendingRead> reads, SteadyTime now, BootTime boot_now);
  void requeue_overdue(SteadyTime now);
  void drop_expired(SteadyTime now);

  OrderedLog& log_;
  const ReadLimits limits_;
  std::uint64_t next_barrier_id_ = 1;
  std::map<std::uint64_t, BarrierRequest> in_flight_;  // By barrier id, so oldest first.
  std::vector<PendingRead> queued_;                    // Reads for the next flush().
  std::vector<PendingRead> awaiting_retry_;            // Queued again at the next tick or change of leader.
  bool has_leader_ = false;
  SteadyTime leaderless_since_;
  SteadyTime last_requested_at_;
};

// Completes a read with an error.
void fail(PendingRead& read, base::Code code, std::string reason, std::string message);
void fail(PendingRead& read, base::NodeProblem trouble, std::string message);

}  // namespace parley::node
