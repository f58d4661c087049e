#include "node/recovery/new_cluster.h"

#include <sodium.h>

#include <algorithm>

#include "blobs/store.h"
#include "node/storage/snapshot_files.h"

namespace parley::node {
namespace {

constexpr std::uint64_t kNewClusterPositionGap = 1ULL << 32U;

// Moves the state to the new cluster whose id is in `point`. The state's position jumps ahead by 2^32, so
// that the new cluster does not reuse positions that the old cluster may have given out. Stores the new
// position and the state's random seed in `point`.
chat::StateResult<void> rebase_state(const chat::StateOptions& options, raft::CompactionPoint& point) {
  auto state = chat::StateMachine::open(options);
  if (!state) {
    return std::unexpected(state.error());
  }
  point.index = raft::Index((*state)->applied().value() + kNewClusterPositionGap);
  point.founding.state_seed = (*state)->seed();
  auto changed = (*state)->reassign_to_cluster(point.founding.cluster_id, point.index);
  if (changed) {
    changed = (*state)->commit();
  }
  if (!changed) {
    return changed;
  }
  // Reopening the state checkpoints SQLite's WAL into the state file and syncs it.
  state->reset();
  const auto reopened = chat::StateMachine::open(options);
  if (!reopened || (*reopened)->checkpointed() != point.index) {
    return std::unexpected(reopened ? chat::StateError{.what = "the new state was not fully written to disk"}
                                    : reopened.error());
  }
  return {};
}

}  // namespace

chat::StateOptions next_state_options(const DataFolder& folder, const std::string& path) {
  chat::StateOptions options = folder.state_options;
  options.path = path + "/" + next_state_file(folder.state_file);
  return options;
}

std::expected<void, std::string> become_new_cluster(wal::FileSystem& files, DataFolder& folder,
                                                    const std::string& path, base::NodeId id) {
  // The new term must be higher than every term in the old cluster's durable positions. Rollback detection
  // concludes that a node has lost entries if the node's term is earlier than the term in its durable
  // position. With a lower term, that could happen to this node.
  raft::Term term = folder.recovered.log.hard_state.term;
  for (const raft::DurablePosition& durable : folder.recovered.peer_positions) {
    term = std::max(term, durable.term);
  }
  const raft::Configuration alone{.voters = {{id, folder.recovered.incarnation}}};
  raft::CompactionPoint point{
      .term = term.next(),
      .configuration = alone,
      .founding = {.configuration = folder.bootstrap ? folder.bootstrap->configuration : alone},
      .state_file = next_state_file(folder.state_file)};
  randombytes_buf(point.founding.cluster_id.bytes.data(), point.founding.cluster_id.bytes.size());
  if (auto moved = rebase_state(next_state_options(folder, path), point); !moved) {
    return std::unexpected(moved.error().what);
  }
  const auto unclaimed = blobs::Store(files, path).unclaim(folder.cluster_id());
  if (auto synced = unclaimed ? files.sync_folder(path) : unclaimed; !synced) {
    return std::unexpected(synced.error().describe());
  }
  // This batch holds two records: the new term, and the compaction point that names the new cluster and its
  // state file. The log discards an incomplete batch after a crash, so the folder switches to the new cluster
  // atomically.
  const raft::StorageBatch batch{
      .number = 1, .hard_state = raft::HardState{.term = point.term}, .installed = point};
  if (auto stored = folder.log.append(batch); !stored) {
    return std::unexpected(stored.error().describe());
  }
  return {};
}

}  // namespace parley::node
