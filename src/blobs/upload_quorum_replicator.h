// Replicator sends a newly uploaded blob to all nodes, and reports success once a quorum, which is a majority
// of the voters, has synced it (rule 20). It then keeps sending the blob to slower nodes for a short time.
// Passive. Used only on the blob thread.
#pragma once

#include <map>

#include "blobs/environment.h"
#include "blobs/write_queue.h"

namespace parley::blobs {

class Replicator {
 public:
  Replicator(WriteQueue& writes, Environment& env) : writes_(writes), env_(env) {}

  void put(const Blob& blob, Time deadline, PutDone done);
  void on_put_result(base::NodeId from, CorrelationId correlation_id, PutResult put_result);
  // Handles the response to a probe. When a PutRequest stays unanswered for a while, the replicator sends a
  // small probe on the same connection. The peer ignores the probe while it is writing the blob. Once the
  // blob is written, the peer answers the PutRequest. So if the probe gets a response while the PutRequest
  // still has none, the PutRequest or its response was lost. The next step() then sends the blob again.
  void on_probe_response(base::NodeId from, CorrelationId correlation_id) {
    in_flight_[from].erase(correlation_id);
  }
  // Handles a receipt: a peer's confirmation that it has received all blobs sent before request_receipt().
  void on_receipt(base::NodeId from, CorrelationId receipt_id);
  void step();
  [[nodiscard]] bool is_idle() const { return uploads_.empty(); }

 private:
  struct Upload {
    Blob blob;
    Time deadline;
    // The callback that receives the upload's result. It is null once it has been called. The upload can
    // outlast that call, so that slower nodes still receive the blob.
    PutDone done;
    std::map<base::NodeId, PutResult> results;
  };
  struct InFlight {
    std::size_t size_bytes = 0;
    // When to send the next probe, a small request that reveals whether the blob or its response was lost.
    Time next_probe_at;
    CorrelationId receipt_id{};  // The id of the first request for a receipt that followed the blob, if any.
    // Whether the peer has answered the request `receipt_id`. If so, the blob has reached the peer, and only
    // waits to be written to the peer's disk.
    bool is_received = false;
  };

  // Sends pending blobs to the node `to` until a limit on data in flight to that node is reached. Blobs
  // that still lack a quorum go first.
  void send_pending(base::NodeId to);
  void request_receipt(base::NodeId to);
  // Returns the result of the upload, or nullopt if it is not decided yet.
  [[nodiscard]] std::optional<base::Result<void>> quorum_result(const Upload& upload);

  WriteQueue& writes_;
  Environment& env_;
  std::map<CorrelationId, Upload> uploads_;  // Oldest first.
  std::map<base::NodeId, std::map<CorrelationId, InFlight>> in_flight_;
};

}  // namespace parley::blobs
