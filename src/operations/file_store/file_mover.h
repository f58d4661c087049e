// FileMover is the task with which the leader moves the contents of files to the file store and back, and
// runs the store's GarbageCollector (docs/protocol.md, rule 24). A move begins when the settings of all
// members ask for it.
//
// Each run does one step. The phase and the progress of copying are stored in the file storage record by
// compare-and-set. A step may be repeated, and may still be running on a former leader, without harm.
// problem() and blockers() are thread-safe.
#pragma once

#include <chrono>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "operations/cluster/task.h"
#include "operations/file_store/chunk_store.h"
#include "operations/file_store/file_cluster.h"
#include "operations/file_store/fork_guard.h"
#include "operations/file_store/garbage_collector.h"

namespace parley::operations {

class FileMover final : public Task {
 public:
  // The time between two sweeps of the file store. In a sweep, the leader deletes the objects of deleted
  // files.
  static constexpr std::chrono::seconds kSweepInterval = std::chrono::hours(1);

  // A move stores its progress after each batch of at most `chunks_per_step` chunks, which bounds the copying
  // that must be repeated after a crash.
  FileMover(FileCluster& cluster, OpenStore open, std::size_t chunks_per_step = 128)
      : cluster_(cluster), open_(std::move(open)), chunks_per_step_(chunks_per_step), guard_(cluster) {}

  [[nodiscard]] std::chrono::milliseconds run_once(const std::stop_token& stop) override;
  // Returns why the last step failed, or empty text.
  [[nodiscard]] std::string problem() const;
  [[nodiscard]] DeletionBlockers blockers() const;

 private:
  enum class Next : std::uint8_t { at_once, later };
  using Step = base::Result<Next>;
  using View = node::FileStorageView;

  [[nodiscard]] Step step();
  [[nodiscard]] Step enter_phase(View view, node::FilePhase phase);
  [[nodiscard]] Step begin_move_out(const View& view);
  // Copies the next batch of chunks to the store or back to the nodes, depending on the phase. The batch
  // begins with the first chunk whose hash is greater than `view.record.copied_through`.
  [[nodiscard]] Step copy_next_chunks(View view);
  [[nodiscard]] base::Result<void> copy_out(const ChunkStore& store, const base::ReferencedBlob& chunk,
                                            base::Position position);
  [[nodiscard]] base::Result<void> copy_back(const ChunkStore& store, const base::BlobHash& hash);
  [[nodiscard]] Step continue_copying_back(const View& view);
  [[nodiscard]] Step finish_copying_back(View view);
  [[nodiscard]] Step sweep(View view);
  [[nodiscard]] Step empty_store(const View& view);
  // `problem` is the reason why the last step failed, or empty if it succeeded.
  void log_if_new(const std::string& problem);

  FileCluster& cluster_;
  const OpenStore open_;
  const std::size_t chunks_per_step_;
  ForkGuard guard_;
  GarbageCollector collector_{cluster_, open_, guard_};
  // The version that the file storage record had in the last step. If a step finds a new version, it:
  // - resets `has_finished_survey_`;
  // - makes `collector_` start again at the first bucket;
  // - restarts the delay that ForkGuard requires before objects may be deleted.
  base::Position known_version_;
  bool has_finished_survey_ = false;
  std::string logged_problem_;
  std::chrono::seconds logged_at_{};  // Since the Unix epoch.
  mutable std::mutex mutex_;          // Guards the fields below.
  std::string problem_;
  DeletionBlockers blockers_;
};

}  // namespace parley::operations
