#include "operations/file_store/file_mover.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <tuple>

#include "base/text/count_with_noun.h"
#include "operations/cluster/cluster_access.h"

namespace parley::operations {
namespace {

using node::FilePhase;

// Returns the highest possible hash in `bucket`. Storing this hash in FileStorageRecord::copied_through marks
// the whole bucket as copied.
base::BlobHash end_of_bucket(unsigned bucket) {
  base::BlobHash hash;
  hash.bytes.fill(0xff);
  hash.bytes.front() = static_cast<std::uint8_t>(bucket);
  return hash;
}

bool has_copied_all(const node::FileStorageRecord& record) {
  return record.copied_through == end_of_bucket(base::kBucketCount - 1);
}

bool all_report(const MemberReports& reports, const auto& condition) {
  return !reports.empty() && std::ranges::all_of(reports, [&condition](const auto& member) {
    return member.second && condition(*member.second);
  });
}

bool all_ask_for(FilePlace place, const MemberReports& reports) {
  return all_report(reports, [place](const MemberReport& report) { return report.place == place; });
}

base::Error move_error(std::string message) {
  return base::refused(base::Code::failed_precondition, "MOVE_BLOCKED", std::move(message));
}

// Returns the line that is logged when `phase` begins.
const char* announcement_of(FilePhase phase) {
  switch (phase) {
    case FilePhase::on_nodes:
      return "uploads now go only to the nodes";
    case FilePhase::copying_out:
      return "copying the files to the file store";
    case FilePhase::freeing:
      return "the file store has all files, so the nodes delete their copies";
    case FilePhase::in_store:
      return "files are now kept in the file store";
    case FilePhase::copying_back:
      return "copying the files from the file store to the nodes";
    case FilePhase::emptying:
      return "deleting this cluster's objects from the file store";
  }
  std::unreachable();
}

}  // namespace

std::chrono::milliseconds FileMover::run_once(const std::stop_token& stop) {
  const bool is_in_charge = cluster_.is_leader() && cluster_.may_act();
  if (!is_in_charge) {
    guard_.restart_wait();
  }
  const Step next = is_in_charge ? step() : Next::later;
  const bool has_failed = !next && next.error().reason != kRecordChanged && !stop.stop_requested();
  const std::string message = has_failed ? next.error().message : "";
  log_if_new(message);
  const std::scoped_lock lock(mutex_);
  problem_ = message;
  blockers_ = {.has_found_fork = is_in_charge && guard_.has_found_fork(),
               .silent_member = collector_.take_silent_member()};
  return std::chrono::seconds(!next ? 3 : *next == Next::later ? 1 : 0);
}

// Logs the first of a series of failures at once. A later failure is logged only if its message differs from
// the last logged one and a minute has passed. Without that limit, a message that contains a changing figure,
// such as an elapsed time, would be logged on every retry.
void FileMover::log_if_new(const std::string& problem) {
  if (problem.empty()) {
    logged_problem_.clear();
    return;
  }
  const std::chrono::seconds now(cluster_.now_unix_s());
  if (logged_problem_.empty() ||
      (problem != logged_problem_ && std::chrono::abs(now - logged_at_) >= std::chrono::minutes(1))) {
    spdlog::warn("the leader cannot continue to move or delete files, and will retry: {}", problem);
    logged_problem_ = problem;
    logged_at_ = now;
  }
}

std::string FileMover::problem() const {
  const std::scoped_lock lock(mutex_);
  return problem_;
}

DeletionBlockers FileMover::blockers() const {
  const std::scoped_lock lock(mutex_);
  return blockers_;
}

FileMover::Step FileMover::step() {
  const auto view = cluster_.read_view(node::ReadMode::linearizable);
  if (!view) {
    return std::unexpected(view.error());
  }
  if (std::exchange(known_version_, view->version) != view->version) {
    collector_.restart_pass();
    has_finished_survey_ = false;
    guard_.restart_wait();
  }
  if (view->record.phase == FilePhase::on_nodes) {
    guard_.forget_fork();
  } else if (const auto store = open_(view->record)) {
    // maintain() makes claims and checks for foreign claims, to detect a fork. An error from maintain() must
    // not hold up a move, so the error is ignored. For example, a full store may reject a claim, but the
    // files must still be able to move out of that store. Ignoring the error is safe: the guard retries
    // later, and the GarbageCollector makes a claim and checks for foreign claims itself before it deletes
    // anything.
    std::ignore = guard_.maintain(*store, view->position);
  }
  const MemberReports reports = cluster_.ask_members({});
  switch (view->record.phase) {
    case FilePhase::on_nodes:
      if (!view->record.inherited_folders.empty() && all_ask_for(FilePlace::nodes, reports)) {
        return continue_copying_back(*view);
      }
      return all_ask_for(FilePlace::store, reports) ? begin_move_out(*view) : Next::later;
    case FilePhase::copying_out:
      if (all_ask_for(FilePlace::nodes, reports)) {
        return enter_phase(*view, FilePhase::emptying);
      }
      return has_copied_all(view->record) ? enter_phase(*view, FilePhase::freeing) : copy_next_chunks(*view);
    case FilePhase::freeing:
      if (all_ask_for(FilePlace::nodes, reports)) {
        return enter_phase(*view, FilePhase::copying_back);
      }
      // Wait until all nodes have deleted their copies. In the next phase the leader raises the deletion
      // fence, after which a node would have to upload its remaining blobs again before it could delete them.
      return all_report(reports, [](const MemberReport& report) { return report.surplus_blobs == 0U; })
                 ? enter_phase(*view, FilePhase::in_store)
                 : Next::later;
    case FilePhase::in_store:
      return all_ask_for(FilePlace::nodes, reports) ? enter_phase(*view, FilePhase::copying_back)
                                                    : sweep(*view);
    case FilePhase::copying_back:
      if (all_ask_for(FilePlace::store, reports)) {
        return enter_phase(*view, FilePhase::freeing);
      }
      return continue_copying_back(*view);
    case FilePhase::emptying:
      return empty_store(*view);
  }
  return Next::later;
}

FileMover::Step FileMover::enter_phase(View view, FilePhase phase) {
  view.record.phase = phase;
  view.record.copied_through = {};
  if (phase == FilePhase::copying_out) {
    view.record.deletion_fence = view.position;
  } else if (phase == FilePhase::copying_back) {
    ++view.record.moves_back;
  } else if (phase == FilePhase::freeing) {
    view.record.inherited_folders.clear();
  }
  if (const auto written = cluster_.write(view); !written) {
    return std::unexpected(written.error());
  }
  spdlog::info("{}", announcement_of(phase));
  return Next::at_once;
}

// Every member must read back a marker that the leader has just written, which proves that all members use
// the same store.
FileMover::Step FileMover::begin_move_out(const View& view) {
  const std::string marker =
      fmt::format("Parley keeps the contents of files here. Checked at {}, entry {}.\n",
                  cluster_.now_unix_s(), view.position.value());
  const auto store = open_(view.record);
  if (const auto put = store ? store->put_marker(marker) : std::unexpected(store.error()); !put) {
    return std::unexpected(put.error());
  }
  for (const auto& [id, report] : cluster_.ask_members(marker)) {
    if (!report || !report->store_problem.empty()) {
      return std::unexpected(
          move_error(fmt::format("node {} cannot use the store: {}", id.value(),
                                 report ? report->store_problem : report.error().message)));
    }
  }
  return enter_phase(view, FilePhase::copying_out);
}

FileMover::Step FileMover::copy_next_chunks(View view) {
  base::BlobHash& cursor = view.record.copied_through;
  const unsigned bucket = cursor.bytes.front();
  const auto range = cluster_.read_range(cursor == end_of_bucket(bucket) ? bucket + 1 : bucket);
  const auto store = range ? open_(view.record) : std::unexpected(range.error());
  if (!store) {
    return std::unexpected(store.error());
  }
  const auto& chunks = range->referenced.blobs;
  const auto first = std::ranges::upper_bound(chunks, cursor, {}, &base::ReferencedBlob::hash);
  const std::vector<base::ReferencedBlob> batch(
      first, std::ranges::next(first, static_cast<std::ptrdiff_t>(chunks_per_step_), chunks.end()));
  // Chunks of unfinished uploads are copied too, because they may already have been written only to the place
  // that the files are moving away from.
  auto done = cluster_.run_jobs(batch.size(), [&](std::size_t index) {
    const base::ReferencedBlob& chunk = batch[index];
    if (view.record.phase == FilePhase::copying_out) {
      return copy_out(*store, chunk, range->view.position);
    }
    // A cluster that was restored from a backup may have the chunk already, and then needs no download.
    const bool is_present = view.record.phase == FilePhase::on_nodes && cluster_.get_from_nodes(chunk.hash);
    return is_present ? base::Result<void>() : copy_back(*store, chunk.hash);
  });
  cursor =
      batch.size() == chunks_per_step_ ? batch.back().hash : end_of_bucket(range->referenced.next_bucket - 1);
  done = done ? cluster_.write(view) : done;
  return done ? Step(Next::at_once) : std::unexpected(done.error());
}

base::Result<void> FileMover::copy_out(const ChunkStore& store, const base::ReferencedBlob& chunk,
                                       base::Position position) {
  const auto local = cluster_.get_from_nodes(chunk.hash);
  // If this cluster was recovered from another cluster, the chunk may exist only in that cluster's folder in
  // the file store. store.get() also looks in such inherited folders.
  const auto data = local ? local : store.get(chunk.hash);
  if (data) {
    return store.put({chunk.hash, *data}, position);
  }
  if (data.error().code != base::Code::data_loss) {
    return std::unexpected(data.error());
  }
  if (!chunk.is_stored) {
    // Skip the chunk, because its file is still being uploaded. Skipping is safe even if the upload later
    // writes the chunk to the nodes and not to the file store. In that case, a node copies the chunk to the
    // file store before the node deletes its own copy.
    return {};
  }
  if (local.error().code != base::Code::data_loss) {
    return std::unexpected(local.error());
  }
  // The move must not end without this chunk. A last copy may still exist elsewhere, for example in the file
  // store of the cluster from which this cluster was recovered. If the move ended, the operator might delete
  // that copy.
  return std::unexpected(move_error(
      fmt::format("no node has a good copy of file {}; upload it again or delete it, or, if this cluster was "
                  "recovered, set file-store as it was in the original cluster",
                  cluster_.file_with_chunk(chunk.hash).value())));
}

base::Result<void> FileMover::copy_back(const ChunkStore& store, const base::BlobHash& hash) {
  const auto data = store.get(hash);
  if (data) {
    return cluster_.put_on_nodes({hash, *data});
  }
  // Skip a chunk that the store has lost. finish_copying_back() checks whether the nodes lack it too.
  return data.error().code == base::Code::data_loss ? base::Result<void>() : std::unexpected(data.error());
}

FileMover::Step FileMover::continue_copying_back(const View& view) {
  return has_copied_all(view.record) ? finish_copying_back(view) : copy_next_chunks(view);
}

// Ends the phase `copying_back`, or the copying from inherited folders in the phase `on_nodes`, but only once
// every member has every chunk on its disk.
FileMover::Step FileMover::finish_copying_back(View view) {
  const auto reports = cluster_.survey_nodes();
  const auto store = reports ? open_(view.record) : std::unexpected(reports.error());
  if (!store) {
    return std::unexpected(store.error());
  }
  for (const auto& [id, report] : *reports) {
    if (!report || !report->is_finished) {
      return report ? Step(Next::later)
                    : std::unexpected(move_error(fmt::format("node {} does not respond", id.value())));
    }
    if (report->missing > 0) {
      // Try again to copy the missing chunks, because the operator may have restored their objects.
      const std::vector<base::BlobHash>& not_found = report->not_found;
      const auto copied = cluster_.run_jobs(
          not_found.size(), [&](std::size_t index) { return copy_back(*store, not_found[index]); });
      return std::unexpected(
          copied ? move_error(fmt::format("node {} lacks {}, because its disk is full or the chunks are "
                                          "lost; parley cluster verify lists lost files",
                                          id.value(), base::count_with_noun(report->missing, "chunk")))
                 : copied.error());
    }
  }
  // Require a second survey of the nodes' blobs. The first survey may have included scrubber rounds that
  // began during the copying. Such a round has checked only the chunks that had been copied by then.
  if (!std::exchange(has_finished_survey_, true)) {
    return Next::at_once;
  }
  view.record.inherited_folders.clear();
  return enter_phase(view,
                     view.record.phase == FilePhase::on_nodes ? FilePhase::on_nodes : FilePhase::emptying);
}

FileMover::Step FileMover::sweep(View view) {
  const std::int64_t now_unix_s = cluster_.now_unix_s();
  if (!collector_.has_finished_pass()) {
    const auto deleted = collector_.delete_unused_objects(view);
    return deleted ? Step(*deleted ? Next::at_once : Next::later) : std::unexpected(deleted.error());
  }
  if (std::abs(now_unix_s - view.record.swept_unix_s) < kSweepInterval.count()) {
    return Next::later;
  }
  view.record.deletion_fence = view.position;
  view.record.swept_unix_s = now_unix_s;
  const auto written = cluster_.write(view);
  return written ? Step(Next::at_once) : std::unexpected(written.error());
}

FileMover::Step FileMover::empty_store(const View& view) {
  if (collector_.has_finished_pass()) {
    return enter_phase(view, FilePhase::on_nodes);
  }
  const auto deleted = collector_.delete_unused_objects(view);
  return deleted ? Step(*deleted ? Next::at_once : Next::later) : std::unexpected(deleted.error());
}

}  // namespace parley::operations
