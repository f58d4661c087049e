#include "node/replica_applier_ports.h"

#include <utility>

namespace parley::node {

void ReplicaApplierPorts::deliver_results(WriteResults results) { parts_.inbox.post(std::move(results)); }

void ReplicaApplierPorts::send_forward_reply(const RemoteWriter& writer, chat::CommandResult result) {
  // If the reply is lost, the origin resends the write.
  [[maybe_unused]] const bool sent = parts_.transport.send(
      writer.origin.id, ForwardReply{.forward_id = writer.forward_id, .answer = std::move(result)});
}

void ReplicaApplierPorts::return_writes(std::vector<PendingWritePtr> writes,
                                        std::vector<RemoteWriter> remote) {
  parts_.inbox.post(ReturnedWrites{std::move(writes), std::move(remote)});
}

void ReplicaApplierPorts::flush_forward_replies() { parts_.transport.flush(); }

void ReplicaApplierPorts::publish(base::Position applied, std::vector<chat::SharedEvent> events) {
  parts_.hub.publish(applied, std::move(events));
}

void ReplicaApplierPorts::skip_to(base::Position applied) { parts_.hub.skip_to(applied); }

void ReplicaApplierPorts::submit_read(PendingRead read) { parts_.readers.submit(std::move(read)); }

void ReplicaApplierPorts::submit_reads(std::vector<PendingRead> batch) { parts_.readers.submit_all(batch); }

void ReplicaApplierPorts::report_apply_health(const ApplyHealth& health) {
  parts_.inbox.post(ApplyHealthChanged{health});
}

void ReplicaApplierPorts::on_state_copied(const StateCopied& copy) {
  copy.id == kBackupCopyId ? parts_.backups.on_copied(copy) : parts_.inbox.post(copy);
}

std::optional<std::string> ReplicaApplierPorts::check_free_space(std::uint64_t more_bytes) const {
  return parts_.space_monitor.check_free_space(more_bytes);
}

void ReplicaApplierPorts::on_blobs_changed(base::Position position) {
  parts_.blobs.on_blobs_changed(position);
}

void ReplicaApplierPorts::on_state_hashed(const chat::RecomputedHash& state) {
  parts_.inbox.post(StateHashComputed{state});
}

std::expected<std::vector<raft::Entry>, std::string> ReplicaApplierPorts::read_log(base::Position first) {
  // This size gives at most a few thousand entries, which take a fraction of a second to apply. It is small
  // because a shutdown must wait until the entries of the current read have been applied.
  constexpr std::size_t kRead_bytes = 256UL * 1024;
  auto entries = parts_.log.read(first, kRead_bytes);
  if (!entries) {
    return std::unexpected(entries.error().describe());
  }
  return std::move(*entries);
}

base::ClusterId ReplicaApplierPorts::cluster_id() const { return parts_.board.cluster_id(); }

}  // namespace parley::node
