#include "sim/node/simulated_node.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/ensure.h"
#include "base/hex.h"
#include "node/api/readiness.h"
#include "raft/membership.h"
#include "sim/node/process_run.h"

namespace parley::sim {
namespace {

constexpr std::uint64_t kSegmentBytes = 16'384;  // Small, so that even a short run has many segments.
constexpr std::uint64_t kCheckpointBytes = 64UL * 1024;
constexpr Duration kExitDelay{100'000};
constexpr Duration kMaxDowntime{500'000};
// crash_during_start() crashes the node at a random one of the first kStartOperations disk operations. These
// operations make up most of a node's start-up.
constexpr std::uint64_t kStartOperations = 60;

std::string_view name_of(DiskWork work) {
  switch (work) {
    case DiskWork::writes_log:
      return "died_writing_log";
    case DiskWork::compacts_log:
      return "died_compacting_log";
    case DiskWork::commits_state:
      return "died_committing_state";
    case DiskWork::receives_snapshot:
      return "died_taking_snapshot";
    case DiskWork::installs_snapshot:
      return "died_installing_snapshot";
  }
  return "";
}

// Returns N, the approximate number of disk operations in `work`. A random crash during `work` happens at one
// of its first N operations.
std::uint64_t typical_operation_count(DiskWork work) {
  switch (work) {
    case DiskWork::writes_log:
    case DiskWork::installs_snapshot:
      return 4;
    case DiskWork::compacts_log:
      return 12;
    case DiskWork::commits_state:
      return 40;
    case DiskWork::receives_snapshot:
      return 60;
  }
  return 1;
}

}  // namespace

SimulatedNode::SimulatedNode(NodeContext context, base::NodeId id, Rng rng)
    : context_(std::move(context)), id_(id), folder_(std::to_string(id.value())), rng_(rng) {
  wipe();
}

SimulatedNode::~SimulatedNode() = default;

void SimulatedNode::wipe() {
  base::ensure(!process_, "a node is wiped only while it is down");
  is_removed_ = false;
  sqlite_disk_.reset();
  state_file_ = node::kInitialStateFile;
  disk_ = std::make_unique<FaultyFileSystem>(rng_.next());
  disk_->lie_about_syncs(context_.planted_bug == PlantedBug::lying_disk);
  sqlite_disk_ = std::make_unique<SqliteDisk>(*disk_);
  context_.log_checker.on_wiped(id_);
}

SimulatedNode::DiskImage SimulatedNode::copy_disk() const {
  DiskImage disk;
  for (const std::string& path : disk_->files()) {
    disk[path] = disk_->content(path);
  }
  return disk;
}

void SimulatedNode::restore_disk(const raft::Member& owner, const DiskImage& disk) {
  wipe();
  context_.log_checker.on_restored(owner);
  for (const auto& [path, content] : disk) {
    disk_->set_content(path, content);
  }
}

std::expected<node::DataFolder, std::string> SimulatedNode::open() {
  base::ensure(!process_, "a running node is not started again");
  return node::open_data_folder(
      *disk_, folder_,
      {.segment_size_bytes = kSegmentBytes, .seed = rng_.next() | 1U, .preallocates_in_thread = false},
      {.path = {}, .vfs = sqlite_disk_->vfs(), .checkpoint_wal_size_bytes = kCheckpointBytes},
      {id_, context_.listed});
}

void SimulatedNode::on_removed() {
  const raft::Member& self = process_->member();
  context_.trace.record_for(id_, "exits because it was removed from the cluster");
  const std::vector<raft::Configuration> configurations = context_.log_checker.possible_configurations();
  if (std::ranges::all_of(configurations,
                          [&](const auto& members) { return raft::is_member(members, self); })) {
    context_.history.report_violation(
        fmt::format("node {} exited as removed, but was not removed from the cluster", id_.value()));
  }
  is_removed_ = true;
  context_.scheduler.after(kExitDelay, [this] {
    if (is_removed_) {
      crash(CrashKind::killed);
    }
  });
}

void SimulatedNode::on_rollback_detected() {
  context_.trace.record_for(id_, "discards its log, because the log had lost entries");
  if (!context_.log_checker.is_lost(process_->member())) {
    context_.history.report_violation(
        fmt::format("node {} discarded its log as rolled back, but the log was intact", id_.value()));
  }
  if (!node::write_wipe_marker(*disk_, folder_)) {
    return;  // The node is crashing. It detects the rollback again after its restart.
  }
  // With the wipe marker on disk, the next start discards the log, however this process ends. So the checker
  // counts the log as lost from now on.
  context_.log_checker.on_wiped(id_);
  context_.scheduler.after(kExitDelay, [this, process = process_.get()] {
    if (process_.get() == process) {
      crash(CrashKind::killed);
      start();
    }
  });
}

void SimulatedNode::start() {
  if (is_removed_) {
    return;
  }
  auto folder = open();
  if (!folder) {
    context_.history.report_violation("node " + std::to_string(id_.value()) +
                                      " failed to start: " + folder.error());
    return;
  }
  const raft::RecoveredLog& log = folder->recovered.log;
  context_.trace.record_for(id_,
                            "starts in term {}; its log ends at entry {} and its state is at position {}{}",
                            log.hard_state.term.value(), log.last.value(), folder->applied().value(),
                            folder->state ? "" : " and is unusable");
  context_.log_checker.on_opened({id_, folder->recovered.incarnation}, log, folder->applied());
  state_file_ = folder->state_options.path.substr(folder_.size() + 1);
  snapshot_position_ = {};
  ++process_runs_;
  process_ = std::make_unique<ProcessRun>(*this, std::move(*folder));
  process_->begin();
}

void SimulatedNode::crash_during(DiskWork work, CrashKind kind, std::optional<std::uint64_t> operation) {
  if (!pending_crash_) {
    pending_crash_ = PendingCrash{.work = work, .kind = kind, .operation = operation};
  }
}

void SimulatedNode::cancel_pending_crash() {
  if (is_crashing()) {
    crash(pending_crash_->kind);
    restart_later();
  } else if (pending_crash_) {
    pending_crash_.reset();
    disk_->clear_faults();
  }
}

void SimulatedNode::begin_disk_work(DiskWork work) {
  if (pending_crash_ && !pending_crash_->has_begun && pending_crash_->work == work) {
    pending_crash_->has_begun = true;
    disk_->inject(
        pending_crash_->kind == CrashKind::killed ? DiskFault::process_ends : DiskFault::power_fails,
        pending_crash_->operation ? *pending_crash_->operation : rng_.below(typical_operation_count(work)));
  }
}

void SimulatedNode::restart_later() {
  context_.scheduler.after(rng_.between(Duration(0), kMaxDowntime), [this] {
    if (!process_) {
      start();
    }
  });
}

void SimulatedNode::crash_during_start(CrashKind kind) {
  const bool power_fails = kind == CrashKind::power_failed;
  disk_->inject(power_fails ? DiskFault::power_fails : DiskFault::process_ends, rng_.below(kStartOperations));
  auto folder = open();
  disk_->clear_faults();
  disk_->kill();
  folder = std::unexpected("the process crashed during start-up");
  if (power_fails) {
    disk_->crash();
  }
}

void SimulatedNode::crash(CrashKind kind) {
  if (!process_) {
    return;
  }
  context_.network.close(id_);
  const bool power_fails =
      kind == CrashKind::power_failed || (is_crashing() && pending_crash_->kind == CrashKind::power_failed);
  if (is_crashing()) {
    context_.trace.record_for(id_, "crashed during a disk operation");
    context_.history.count_event(name_of(pending_crash_->work));
  } else if (process_->is_writing() && rng_.chance(80)) {
    disk_->clear_faults();  // Removes the fault of an armed crash that has not fired.
    disk_->inject(power_fails ? DiskFault::power_fails : DiskFault::fails, rng_.below(4));
    context_.log_checker.on_write_interrupted(process_->member(), process_->being_written());
    process_->write_until_crash();
  }
  // Invalidate the file handles before destroying the process. Its destructors close files cleanly, which a
  // crashed process could not do.
  pending_crash_.reset();
  disk_->clear_faults();
  disk_->kill();
  context_.consensus_checker.on_process_ended(process_->member());
  process_.reset();
  if (power_fails) {
    disk_->crash();
  }
}

void SimulatedNode::freeze(Duration duration) {
  if (process_) {
    process_->freeze(duration);
  }
}

void SimulatedNode::thaw() {
  if (process_) {
    process_->thaw();
  }
}

void SimulatedNode::prepare_stop() {
  if (process_) {
    process_->prepare_stop();
  }
}

void SimulatedNode::stall_disk(Duration duration) {
  disk_stalled_until_ = context_.scheduler.now() + duration;
}

void SimulatedNode::write(const chat::Command& command, Duration timeout, node::WriteCallback done) {
  if (process_) {
    process_->write(command, timeout, std::move(done));
  }
}

void SimulatedNode::read(Duration timeout, node::ReadCallback done) {
  if (process_) {
    process_->read(node::ReadMode::linearizable, timeout, std::move(done));
  }
}

void SimulatedNode::change_cluster(const node::AdminOperation& operation, Duration timeout,
                                   node::AdminCallback done) {
  if (process_) {
    process_->change_cluster(operation, timeout, std::move(done));
  }
}

void SimulatedNode::put_blob(const blobs::Blob& blob, Duration timeout, blobs::PutDone done) {
  if (process_) {
    process_->blobs().put(blob, timeout, std::move(done));
  }
}

void SimulatedNode::survey_blobs(Duration timeout, blobs::SurveyDone done) {
  if (process_) {
    process_->blobs().survey(timeout, std::move(done));
  }
}

bool SimulatedNode::is_ready() const {
  return process_ && !process_->is_frozen() && !is_crashing() && node::why_not_ready(full_status()).empty();
}

bool SimulatedNode::holds(const blobs::Blob& blob) const {
  const std::string name = base::to_hex(std::string(blob.hash.bytes.begin(), blob.hash.bytes.end()));
  const std::string path = fmt::format("{}/{}/{}/{}", folder_, blobs::kFolder, name.substr(0, 2), name);
  return disk_->has_file(path) && disk_->content(path) == blob.data.view();
}

std::optional<base::Position> SimulatedNode::peek_committed_position() const {
  return process_ ? process_->peek_committed_position() : std::nullopt;
}

node::NodeStatus SimulatedNode::full_status() const { return process_->full_status(); }
const node::NodeStatus& SimulatedNode::status() const { return process_->status(); }
const raft::Member& SimulatedNode::member() const { return process_->member(); }
raft::Index SimulatedNode::log_end() const { return process_->loop().core().last_index(); }
raft::Index SimulatedNode::compacted_index() const { return process_->loop().core().compaction().index; }
raft::Index SimulatedNode::known_stored_index(const raft::Member& other) const {
  return process_->loop().rollback_detector().durable_index_of(other);
}

}  // namespace parley::sim
