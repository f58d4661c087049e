// MajorityProbe finds a better server for a watch whose node is cut off from the majority or far behind. Such
// a node keeps sending heartbeats, so the stream never fails and the watch would stay there forever. While
// the heartbeats show that the node is not writable or is far behind, MajorityProbe asks the other servers
// for their status, one at a time, until it finds a server that is writable and up to date.
//
// If the client has only one server, MajorityProbe asks that server, because it may be a load balancer. If
// the response is good but the next heartbeat is still bad, the two came from different nodes, and the watch
// should open a new stream at the same address. This works only if the balancer routes each call separately,
// because the probe and the streams share one connection.
//
// Each stream of a Watch has one probe, which shares the stream's completion queue. Used only on the watch's
// thread. Internal to src/client.
#pragma once

#include <grpcpp/completion_queue.h>

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>

#include "client/client_impl.h"
#include "parley/v1/api.pb.h"

namespace parley::client {

class MajorityProbe {
 public:
  using Time = std::chrono::steady_clock::time_point;

  MajorityProbe(Client::Impl& client, std::size_t watched_server, grpc::CompletionQueue& queue);
  ~MajorityProbe();  // The probe's request must no longer be pending in the queue.
  MajorityProbe(const MajorityProbe&) = delete;
  MajorityProbe& operator=(const MajorityProbe&) = delete;

  // Starts or stops probing, depending on a heartbeat from the watched node. Returns the watched server if
  // the watch should open a new stream there.
  [[nodiscard]] std::optional<std::size_t> on_heartbeat(const v1::Heartbeat& heartbeat, Time now);
  // Returns when to call send_probe(), or Time::max() if no probe is due.
  [[nodiscard]] Time due() const { return due_; }
  // Requests the next server's status. The response arrives on the queue, with this object as its tag.
  void send_probe();
  // Handles the response to send_probe(). Returns the probed server if the watch should move there.
  [[nodiscard]] std::optional<std::size_t> on_response(Time now);
  void cancel();

 private:
  struct Call;

  Client::Impl& client_;
  const std::size_t watched_server_;
  const std::size_t server_count_;
  grpc::CompletionQueue& queue_;
  bool is_probing_ = false;
  bool has_watched_server_passed_ = false;  // A probe has found the watched server writable and up to date.
  std::string cluster_id_;
  Time due_ = Time::max();
  // The index of the server that was probed last. The servers are probed in order, and the watch moves to the
  // first server that turns out to be writable and up to date. The initial value is random, so that the
  // watches of a cut-off node do not all move to the same server.
  std::size_t probed_server_;
  std::size_t failed_probes_ = 0;  // Unsuccessful probes since probing started.
  std::unique_ptr<Call> call_;
};

}  // namespace parley::client
