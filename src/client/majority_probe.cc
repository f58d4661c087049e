#include "client/majority_probe.h"

#include <grpcpp/client_context.h>
#include <grpcpp/support/async_unary_call.h>

#include <algorithm>
#include <random>
#include <utility>

namespace parley::client {
namespace {

using std::chrono::milliseconds;

// The delay before the first probe, measured from the time at which the watched node's data was last known to
// be up to date. A normal election is shorter than this period, and so does not move a watch to another node.
constexpr milliseconds kGracePeriod{3'000};
// A watch tries to leave even a writable node once the node's data is this old. For example, a node with a
// stalled disk still forwards writes to the leader, but sends no events for them. The watch moves only to a
// node whose data is younger than kGracePeriod, so it does not keep switching between nodes that are all
// slow.
constexpr milliseconds kFarBehindAge{6'000};
constexpr milliseconds kProbeTimeout{1'500};
// One round of probes tries all servers except the watched one. If there is only one server, a round tries
// that server. The pause between two rounds starts at kFirstProbePause, and doubles up to kMaxProbePause. As
// long as no probed server is writable and up to date, the watch stays at its current node.
constexpr milliseconds kFirstProbePause{500};
constexpr milliseconds kMaxProbePause{4'000};

// Returns the age of the node's data, which says how far the data may be out of date. Returns the maximum
// duration if the node has not confirmed its state with a majority since it started.
milliseconds age_of(const v1::AsOf& as_of) {
  return as_of.has_age_ms() ? milliseconds(as_of.age_ms()) : milliseconds::max();
}

}  // namespace

struct MajorityProbe::Call {
  std::size_t server;
  grpc::ClientContext context;
  v1::GetStatusResponse response;
  grpc::Status status;
  std::unique_ptr<grpc::ClientAsyncResponseReader<v1::GetStatusResponse>> reader;
};

MajorityProbe::MajorityProbe(Client::Impl& client, std::size_t watched_server, grpc::CompletionQueue& queue)
    : client_(client),
      watched_server_(watched_server),
      server_count_(client.options().servers.size()),
      queue_(queue),
      probed_server_(std::random_device{}() % server_count_) {}
MajorityProbe::~MajorityProbe() = default;

std::optional<std::size_t> MajorityProbe::on_heartbeat(const v1::Heartbeat& heartbeat, Time now) {
  const bool is_behind = heartbeat.as_of().has_age_ms() && age_of(heartbeat.as_of()) >= kFarBehindAge;
  if (heartbeat.writable() && !is_behind) {
    is_probing_ = false;
    has_watched_server_passed_ = false;
    due_ = Time::max();
    return std::nullopt;
  }
  if (is_probing_) {
    return has_watched_server_passed_ ? std::optional(watched_server_) : std::nullopt;
  }
  is_probing_ = true;
  failed_probes_ = 0;
  cluster_id_ = heartbeat.as_of().cluster_id();
  // The watched node may recover soon, so wait before probing another node. The wait is kGracePeriod minus
  // the current age of the watched node's data. Later heartbeats do not extend the wait, even if they show
  // fresh data, because the watch should also leave a node that is up to date but remains unwritable.
  due_ = now + kGracePeriod - std::min(kGracePeriod, age_of(heartbeat.as_of()));
  return std::nullopt;
}

void MajorityProbe::send_probe() {
  due_ = Time::max();
  if (call_) {
    return;  // An earlier probe is still in flight. Its response schedules the next one.
  }
  do {
    probed_server_ = (probed_server_ + 1) % server_count_;
  } while (probed_server_ == watched_server_ && server_count_ > 1);
  call_ = std::make_unique<Call>(probed_server_);
  call_->context.set_deadline(to_grpc_deadline(std::chrono::steady_clock::now() + kProbeTimeout));
  client_.authorize(call_->context);
  call_->reader = client_.connection(probed_server_)
                      .cluster()
                      ->PrepareAsyncGetStatus(&call_->context, v1::GetStatusRequest(), &queue_);
  call_->reader->StartCall();
  call_->reader->Finish(&call_->response, &call_->status, this);
}

std::optional<std::size_t> MajorityProbe::on_response(Time now) {
  const std::unique_ptr<Call> call = std::move(call_);
  if (!is_probing_) {
    return std::nullopt;
  }
  const v1::GetStatusResponse& node_status = call->response;
  // Also check the age of the node's data, because a node that was cut off a moment ago still reports that it
  // is writable.
  if (call->status.ok() && node_status.writable() && age_of(node_status.as_of()) < kGracePeriod &&
      node_status.cluster_id() == cluster_id_) {
    // If the probed server is the watched one, it may simply have recovered, so let its next heartbeat
    // decide.
    has_watched_server_passed_ = call->server == watched_server_;
    return has_watched_server_passed_ ? std::nullopt : std::optional(call->server);
  }
  ++failed_probes_;
  const std::size_t round_size = std::max<std::size_t>(server_count_ - 1, 1);
  const auto doublings = static_cast<int>(std::min<std::size_t>(failed_probes_ / round_size, 4)) - 1;
  due_ = failed_probes_ % round_size == 0
             ? now + std::min(kFirstProbePause * (1 << doublings), kMaxProbePause)
             : now;
  return std::nullopt;
}

void MajorityProbe::cancel() {
  if (call_) {
    call_->context.TryCancel();
  }
}

}  // namespace parley::client
