#include "node/core/bootstrap_driver.h"

#include "raft/codec.h"

namespace parley::node {

BootstrapDriver::BootstrapDriver(RaftLog& log, CorePorts& ports, const CoreLoopOptions& options,
                                 std::optional<raft::BootstrapRecord> record, SteadyTime now)
    : log_(log),
      ports_(ports),
      options_(options),
      started_at_(now),
      bootstrapper_(log.core().config().self, options.cluster_list, record, options.former_members),
      record_(std::move(record)) {}

void BootstrapDriver::on_offer(BootstrapOffer offer) {
  if (log_.core().last_index().is_none() && bootstrapper_.accepts_offer(offer.record)) {
    record_ = std::move(offer.record);
    log_.bootstrap(*record_);
  }
}

bool BootstrapDriver::on_append(const raft::AppendRequest& append) {
  if (record_ || append.entries.empty() || append.entries.front().kind != raft::EntryKind::founding) {
    return true;
  }
  auto decoded = raft::decode_bootstrap_record(append.entries.front().data.view());
  // Unlike in a BootstrapOffer, the record in entry 1 need not list this node. The leader replicates only to
  // members, so the AppendRequest itself proves that this incarnation belongs to the leader's cluster.
  if (!decoded || !bootstrapper_.may_join()) {
    return false;
  }
  record_ = std::move(*decoded);
  return true;
}

void BootstrapDriver::on_snapshot(const raft::BootstrapRecord& record) {
  if (!record_) {
    record_ = record;
  }
}

void BootstrapDriver::tick(SteadyTime now) {
  maybe_create_record(now);
  for (const raft::Member& peer : bootstrapper_.take_offers()) {
    // Offer the bootstrap record to the peer, and retry at the next tick if it cannot be sent. An offer that
    // is sent but lost needs no retry here, because the peer's next Hello triggers another.
    if (!ports_.send(peer.id, BootstrapOffer{*record_})) {
      bootstrapper_.requeue_offer(peer);
    }
  }
}

void BootstrapDriver::maybe_create_record(SteadyTime now) {
  const bool is_alone = options_.cluster_list.size() == 1;
  if (record_ || options_.must_join || (is_alone && now - started_at_ < options_.solo_bootstrap_delay)) {
    return;
  }
  if (auto record = bootstrapper_.try_bootstrap(ports_.make_bootstrap_secrets())) {
    record_ = std::move(*record);
    log_.bootstrap(*record_);
  }
}

bool BootstrapDriver::try_finish() {
  if (is_bootstrapped() || !record_ || log_.core().stored_index().is_none() || !log_.is_install_stored()) {
    return false;
  }
  bootstrapper_.on_stored(*record_);
  return true;
}

}  // namespace parley::node
