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
constexpr Duration kEndsWithin{100'000};
constexpr Duration kLongestDeath{500'000};
constexpr std::uint64_t kStartOperations = 60;  // Covers most of the disk operations of a start.

std::string_view name_of(DiskWork work) {
  switch (work) {
    case DiskWork::writes_log:
      return "died_writing_log";
    case DiskWork::compacts_log:
      return "died_compacting_log";
    case DiskWork::commits_state:
      return "died_committing_state";
    case DiskWork::takes_snapshot:
      return "died_taking_snapshot";
    case DiskWork::installs_snapshot:
      return "died_installing_snapshot";
  }
  return "";
}

// Returns a number of disk operations that covers most of `work`. A random crash point is drawn below it.
std::uint64_t operations_of(DiskWork work) {
  switch (work) {
    case DiskWork::writes_log:
    case DiskWork::installs_snapshot:
      return 4;
    case DiskWork::compacts_log:
      return 12;
    case DiskWork::commits_state:
      return 40;
    case DiskWork::takes_snapshot:
      return 60;
  }
  return 1;
}

}  // namespace

ShippedNode::ShippedNode(ShippedWorld world, base::NodeId id, Rng rng)
    : world_(std::move(world)), id_(id), folder_(std::to_string(id.value())), rng_(rng) {
  wipe();
}

ShippedNode::~ShippedNode() = default;

void ShippedNode::wipe() {
  base::ensure(!life_, "a node is wiped while it is dead");
  is_removed_ = false;
  sqlite_disk_.reset();
  state_file_ = node::kFirstStateFile;
  disk_ = std::make_unique<FaultyFileSystem>(rng_.next());
  disk_->lie_about_syncs(world_.plant == ShippedPlant::lying_disk);
  sqlite_disk_ = std::make_unique<SqliteDisk>(*disk_);
  world_.ledger.wiped(id_);
}

ShippedNode::Disk ShippedNode::copy_disk() const {
  Disk disk;
  for (const std::string& path : disk_->files()) {
    disk[path] = disk_->content(path);
  }
  return disk;
}

void ShippedNode::put_back(const raft::Member& whose, const Disk& disk) {
  wipe();
  world_.ledger.put_back(whose);
  for (const auto& [path, content] : disk) {
    disk_->set_content(path, content);
  }
}

std::expected<node::OpenedFolder, std::string> ShippedNode::open() {
  base::ensure(!life_, "a process is started once");
  return node::open_folder(
      *disk_, folder_,
      {.segment_size_bytes = kSegmentBytes, .seed = rng_.next() | 1U, .prepares_in_thread = false},
      {.path = {}, .vfs = sqlite_disk_->vfs(), .checkpoint_wal_size_bytes = kCheckpointBytes},
      {id_, world_.listed});
}

void ShippedNode::was_removed() {
  const raft::Member& self = life_->member();
  world_.story.tell_of(id_, "was removed, and ends");
  const std::vector<raft::Configuration> deciding = world_.ledger.deciding();
  if (std::ranges::all_of(deciding, [&](const auto& members) { return raft::is_member(members, self); })) {
    world_.history.report(fmt::format("node {} ends as if it were removed", id_.value()));
  }
  is_removed_ = true;
  world_.scheduler.after(kEndsWithin, [this] {
    if (is_removed_) {
      die(Death::killed);
    }
  });
}

void ShippedNode::begins_anew() {
  world_.story.tell_of(id_, "begins anew: its log had lost some");
  if (!node::note_new_beginning(*disk_, folder_)) {
    return;  // The node is crashing. It detects the rollback again after its restart.
  }
  world_.ledger.wiped(id_);  // The old log is now lost, whenever and however the process ends.
  world_.scheduler.after(kEndsWithin, [this, life = life_.get()] {
    if (life_.get() == life) {
      die(Death::killed);
      start();
    }
  });
}

void ShippedNode::start() {
  if (is_removed_) {
    return;
  }
  auto folder = open();
  if (!folder) {
    world_.history.report("node " + std::to_string(id_.value()) + " does not start: " + folder.error());
    return;
  }
  const raft::RecoveredLog& log = folder->recovered.log;
  world_.story.tell_of(id_, "starts: term {}, its log ends at {}, its state at {}{}",
                       log.hard_state.term.value(), log.last.value(), folder->applied().value(),
                       folder->state ? "" : " and is unusable");
  world_.ledger.opened({id_, folder->recovered.incarnation}, log, folder->applied());
  state_file_ = folder->state_options.path.substr(folder_.size() + 1);
  ++lives_;
  life_ = std::make_unique<Life>(*this, std::move(*folder));
  life_->begin();
}

void ShippedNode::die_while(DiskWork work, Death how, std::optional<std::uint64_t> operation) {
  if (!doom_) {
    doom_ = Doom{.work = work, .how = how, .operation = operation};
  }
}

void ShippedNode::spare() {
  if (is_doomed()) {
    die(doom_->how);
    start_again();
  } else if (doom_) {
    doom_.reset();
    disk_->clear_faults();
  }
}

void ShippedNode::meet(DiskWork work) {
  if (doom_ && !doom_->has_begun && doom_->work == work) {
    doom_->has_begun = true;
    disk_->inject(doom_->how == Death::killed ? DiskFault::process_ends : DiskFault::power_fails,
                  doom_->operation ? *doom_->operation : rng_.below(operations_of(work)));
  }
}

void ShippedNode::start_again() {
  world_.scheduler.after(rng_.between(Duration(0), kLongestDeath), [this] {
    if (!life_) {
      start();
    }
  });
}

void ShippedNode::start_in_vain(Death how) {
  const bool power_fails = how == Death::power_failed;
  disk_->inject(power_fails ? DiskFault::power_fails : DiskFault::process_ends, rng_.below(kStartOperations));
  auto folder = open();
  disk_->clear_faults();
  disk_->kill();
  folder = std::unexpected("it died");
  if (power_fails) {
    disk_->crash();
  }
}

void ShippedNode::die(Death how) {
  if (!life_) {
    return;
  }
  world_.links.close(id_);
  const bool power_fails = how == Death::power_failed || (is_doomed() && doom_->how == Death::power_failed);
  if (is_doomed()) {
    world_.story.tell_of(id_, "died in the middle of a disk operation");
    world_.history.meets(name_of(doom_->work));
  } else if (life_->is_writing() && rng_.chance(80)) {
    disk_->clear_faults();  // Removes the fault of an armed crash that has not fired.
    disk_->inject(power_fails ? DiskFault::power_fails : DiskFault::fails, rng_.below(4));
    world_.ledger.cut_short(life_->member(), life_->being_written());
    life_->write_in_vain();
  }
  // Invalidate the file handles before destroying the process. Its destructors close files cleanly, which a
  // crashed process could not do.
  doom_.reset();
  disk_->clear_faults();
  disk_->kill();
  world_.cores.ended(life_->member());
  life_.reset();
  if (power_fails) {
    disk_->crash();
  }
}

void ShippedNode::freeze(Duration span) {
  if (life_) {
    life_->freeze(span);
  }
}

void ShippedNode::thaw() {
  if (life_) {
    life_->thaw();
  }
}

void ShippedNode::prepare_stop() {
  if (life_) {
    life_->prepare_stop();
  }
}

void ShippedNode::stall_disk(Duration span) { disk_stalled_until_ = world_.scheduler.now() + span; }

void ShippedNode::write(const chat::Command& command, Duration limit, node::WriteCallback done) {
  if (life_) {
    life_->write(command, limit, std::move(done));
  }
}

void ShippedNode::read(Duration limit, node::ReadCallback done) {
  if (life_) {
    life_->read(node::ReadMode::linearizable, limit, std::move(done));
  }
}

void ShippedNode::change_cluster(const node::ClusterOrder& order, Duration limit, node::OrderCallback done) {
  if (life_) {
    life_->change_cluster(order, limit, std::move(done));
  }
}

void ShippedNode::put_blob(const blobs::Blob& blob, Duration limit, blobs::PutDone done) {
  if (life_) {
    life_->blobs().put(blob, limit, std::move(done));
  }
}

void ShippedNode::survey_blobs(Duration limit, blobs::SurveyDone done) {
  if (life_) {
    life_->blobs().survey(limit, std::move(done));
  }
}

bool ShippedNode::is_ready() const {
  return life_ && !life_->is_frozen() && !is_doomed() && node::why_not_ready(full_status()).empty();
}

bool ShippedNode::holds(const blobs::Blob& blob) const {
  const std::string name = base::to_hex(std::string(blob.hash.bytes.begin(), blob.hash.bytes.end()));
  const std::string path = fmt::format("{}/{}/{}/{}", folder_, blobs::kFolder, name.substr(0, 2), name);
  return disk_->has_file(path) && disk_->content(path) == blob.data.view();
}

node::NodeStatus ShippedNode::full_status() const { return life_->full_status(); }
const node::NodeStatus& ShippedNode::status() const { return life_->status(); }
const raft::Member& ShippedNode::member() const { return life_->member(); }
raft::Index ShippedNode::log_end() const { return life_->loop().core().last_index(); }
raft::Index ShippedNode::compacted() const { return life_->loop().core().compaction().index; }
raft::Index ShippedNode::knows_of(const raft::Member& other) const {
  return life_->loop().memory().knows_of(other);
}

}  // namespace parley::sim
