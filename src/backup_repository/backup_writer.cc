#include "backup_repository/backup_writer.h"

#include <algorithm>
#include <atomic>
#include <mutex>
#include <span>
#include <utility>
#include <vector>

#include "backup_repository/parallel.h"
#include "backup_repository/repository_lock.h"
#include "base/limits.h"

namespace parley::backup_repository {
namespace {

// What the backup still has to do for a blob.
enum class BlobPlan : std::uint8_t { upload, check, nothing, report_missing };

// What reading an object from the repository has shown.
enum class ObjectState : std::uint8_t { intact, damaged, missing };

struct PlannedBlob {
  ObjectId id;
  base::BlobHash hash;
  std::uint32_t size_bytes = 0;
  BlobPlan plan = BlobPlan::upload;
};

// Divides the space of all possible ids into consecutive ranges of equal size. `ids` is the number of ids to
// be processed. The ranges are split until the average number of those ids per range is at most `max_ids`.
std::vector<IdRange> ranges_that_fit(std::uint64_t ids, std::size_t max_ids) {
  std::vector<IdRange> ranges{IdRange()};
  while (ids > max_ids * ranges.size() && ranges.front().can_split()) {
    for (const IdRange& range : std::exchange(ranges, {})) {
      std::ranges::copy(range.split(), std::back_inserter(ranges));
    }
  }
  return ranges;
}

class BackupWriter {
 public:
  BackupWriter(const Repository& repository, backup::Source& source, const WriteOptions& options,
               RepositoryLock& lock, bool is_full_check)
      : repository_(repository),
        source_(source),
        options_(options),
        lock_(lock),
        is_full_check_(is_full_check),
        spot_check_(options.spot_check),
        manifest_{
            .summary = {.contents = source.contents(), .origin = options.origin, .node = options.node}} {}

  Result<WrittenBackup> write(std::int64_t started_unix_s) {
    manifest_.summary.contents.created_unix_ms = static_cast<std::uint64_t>(started_unix_s) * 1'000;
    const std::string name = make_backup_name(started_unix_s);
    auto done = write_state();
    done = done ? write_blobs() : done;
    done = done ? write_index() : done;
    done = done ? repository_.confirm_descriptor() : done;
    done = done ? finish_full_check() : done;
    done = done ? publish(name) : done;
    if (!done) {
      return std::unexpected(done.error());
    }
    if (!is_allowance_used_up_) {
      // The spot check may read only a limited number of bytes, and stops early only when it has used up that
      // allowance. That did not happen, so the spot check has reached the last blob. The next backup's spot
      // check starts again at the first blob.
      spot_check_ = {.next_key = 0, .unused_bytes = std::min(spot_check_.unused_bytes, base::kChunkBytes)};
    }
    return WrittenBackup{name, manifest_.summary, repaired_objects_, spot_check_,
                         lock_.has_found_abandoned_lock()};
  }

 private:
  Result<void> write_state() {
    const std::uint64_t state_bytes = source_.contents().state_bytes;
    manifest_.state_pieces.resize((state_bytes + kStatePieceBytes - 1) / kStatePieceBytes);
    return for_each_in_parallel(manifest_.state_pieces.size(), [&](std::size_t i) -> Result<void> {
      const std::uint64_t offset_bytes = i * kStatePieceBytes;
      const auto piece =
          source_.read_state(offset_bytes, std::min(kStatePieceBytes, state_bytes - offset_bytes));
      if (!piece) {
        return fail(piece.error());
      }
      manifest_.state_pieces[i] = repository_.codec().id_of(ObjectKind::state_piece, *piece);
      return write_unless_intact(manifest_.state_pieces[i], *piece, Compression::zstd);
    });
  }

  // Writes the blobs in batches, each of which covers one or more ranges of ids. Every batch has to scan the
  // source's whole list of blobs, so fewer batches take less time. A batch therefore covers as many ranges as
  // are expected to fit in memory.
  Result<void> write_blobs() {
    const std::uint64_t blobs = std::max<std::uint64_t>(source_.contents().blobs, 1);
    const std::vector<IdRange> ranges = ranges_that_fit(blobs, options_.max_ids_in_memory);
    const std::size_t batch_size =
        std::max<std::size_t>(options_.max_ids_in_memory * ranges.size() / blobs, 1);
    Result<void> done;
    for (std::size_t first = 0; done && first < ranges.size(); first += batch_size) {
      done = write_batch(std::span(ranges).subspan(first, std::min(batch_size, ranges.size() - first)));
    }
    return done;
  }

  Result<void> write_batch(std::span<const IdRange> ranges) {
    auto blobs = plan_blobs(ranges);
    if (!blobs) {
      return std::unexpected(blobs.error());
    }
    plan_spot_check(*blobs);
    auto done =
        for_each_in_parallel(blobs->size(), [&](std::size_t i) { return carry_out_plan((*blobs)[i]); });
    for (const PlannedBlob& blob : *blobs) {
      if (blob.plan == BlobPlan::report_missing) {
        ++manifest_.summary.contents.missing_blobs;
      } else {
        done = done ? add_to_index(blob.id) : done;
      }
    }
    return done;
  }

  // Returns the source's blobs in the ranges, sorted by id. A blob is marked for upload if the repository
  // lacks it. It is marked for a check if its object has the wrong size, or if this backup makes a full
  // check.
  Result<std::vector<PlannedBlob>> plan_blobs(std::span<const IdRange> ranges) {
    std::vector<PlannedBlob> blobs;
    const auto visited = source_.visit_blobs([&](const base::ReferencedBlob& blob) {
      if (const ObjectId id = repository_.codec().id_from_hash(ObjectKind::blob, blob.hash);
          std::ranges::any_of(ranges, [&id](const IdRange& range) { return range.contains(id); })) {
        blobs.push_back({id, blob.hash, blob.size_bytes});
      }
      return !repository_.stop().stop_requested();
    });
    if (!visited || repository_.stop().stop_requested()) {
      return visited ? interrupted() : fail(visited.error());
    }
    std::ranges::sort(blobs, {}, &PlannedBlob::id);
    const auto note_stored = [&](const ListedObject& object) {
      const auto id = parse_object_name(object.name);
      const auto blob = id ? std::ranges::lower_bound(blobs, *id, {}, &PlannedBlob::id) : blobs.end();
      if (blob != blobs.end() && blob->id == id) {
        const bool has_right_size =
            object.size_bytes == blob->size_bytes + repository_.codec().overhead_bytes();
        blob->plan = has_right_size && !is_full_check_ ? BlobPlan::nothing : BlobPlan::check;
      }
      return keep_lock_alive();
    };
    for (const IdRange& range : ranges) {
      if (const auto listed = repository_.store().list(range.name_prefix(), note_stored, repository_.stop());
          !listed) {
        return std::unexpected(listed.error());
      }
    }
    return blobs;
  }

  void plan_spot_check(std::vector<PlannedBlob>& blobs) {
    constexpr std::uint64_t kBackupsPerRound = 256;
    std::uint64_t stored_bytes = 0;
    for (const PlannedBlob& blob : blobs) {
      stored_bytes += blob.plan == BlobPlan::nothing ? blob.size_bytes : 0;
    }
    spot_check_.unused_bytes += (stored_bytes + kBackupsPerRound - 1) / kBackupsPerRound;
    for (PlannedBlob& blob : blobs) {
      if (is_allowance_used_up_ || blob.plan != BlobPlan::nothing ||
          blob.id.sort_key() < options_.spot_check.next_key) {
        continue;
      }
      if (blob.size_bytes > spot_check_.unused_bytes) {
        is_allowance_used_up_ = true;
        spot_check_.next_key = blob.id.sort_key();
      } else {
        spot_check_.unused_bytes -= blob.size_bytes;
        blob.plan = BlobPlan::check;
      }
    }
  }

  Result<void> carry_out_plan(PlannedBlob& blob) {
    if (blob.plan == BlobPlan::nothing) {
      return {};
    }
    const auto state = blob.plan == BlobPlan::check ? check_object(blob.id) : ObjectState::missing;
    if (!state || *state == ObjectState::intact) {
      return state ? Result<void>() : std::unexpected(state.error());
    }
    const auto contents = source_.read_blob(blob.hash, repository_.stop());
    if (!contents) {
      return fail(contents.error());
    }
    if (contents->empty()) {
      blob.plan = BlobPlan::report_missing;
      unrepaired_objects_ += *state == ObjectState::damaged ? 1U : 0U;
      return {};
    }
    repaired_objects_ += *state == ObjectState::damaged ? 1U : 0U;
    // The backup does not compress blobs, because most uploaded files already have a compressed format.
    // Without compression, plan_blobs() can also predict each object's size, and so detect a truncated object
    // when it lists the repository's objects.
    return write_object(blob.id, *contents, Compression::none);
  }

  // A backup lists its blob ids in a series of indexes. The ids are hashes, so about one id in 1,024 has
  // zeros in the ten bits that are tested below. Each such id ends the current index. The boundaries between
  // the indexes thus depend only on the ids, so a new blob normally changes just one index, and consecutive
  // backups share the other indexes.
  Result<void> add_to_index(const ObjectId& id) {
    constexpr std::size_t kMaxIndexEntries = 16'384;
    open_index_.push_back(id);
    const bool ends_index = id.bytes[19] == 0 && id.bytes[18] % 4 == 0;
    return ends_index || open_index_.size() == kMaxIndexEntries ? write_index() : Result<void>();
  }

  Result<void> write_index() {
    if (open_index_.empty()) {
      return {};
    }
    const std::string contents = encode_index(open_index_);
    const ObjectId id = repository_.codec().id_of(ObjectKind::index, contents);
    manifest_.indexes.push_back({id, open_index_.front().sort_key(), open_index_.back().sort_key()});
    open_index_.clear();
    return write_unless_intact(id, contents, Compression::none);
  }

  // Requests a full check, because one damaged object suggests that there are more. The request must be made
  // before the object is repaired. Otherwise a backup that fails after the repair would leave no trace of the
  // damage.
  Result<void> on_damage_found() {
    if (is_full_check_ || has_requested_full_check_) {
      return {};
    }
    // Several threads may get here at the same time, which does no harm.
    return repository_.request_full_check().transform([this] { has_requested_full_check_ = true; });
  }

  // After a full check, clears the request for it, but only if no damaged object remains. If the request were
  // cleared while damage remains, the next backup would do no full check. That backup would compare only the
  // size of most objects, and would trust a damaged object that has the right size.
  Result<void> finish_full_check() const {
    return is_full_check_ && unrepaired_objects_ == 0 ? repository_.clear_full_check_request(options_.origin)
                                                      : Result<void>();
  }

  // Writes the manifest, and then checks that this backup's repository lock still exists. Garbage collection
  // can run during a backup only after it has deleted that lock as abandoned. So if the lock still exists, no
  // garbage collection has run during the backup. Every later garbage collection will see the manifest, and
  // keep the backup's objects.
  Result<void> publish(const std::string& name) {
    manifest_.summary.added_bytes = added_bytes_;
    if (auto confirmed = lock_.confirm(); !confirmed) {
      return confirmed;
    }
    auto done = repository_.write_manifest(name, manifest_);
    done = done ? lock_.confirm() : done;
    if (!done) {
      repository_.clean_up(manifest_object_name(name));
    }
    return done;
  }

  Result<ObjectState> check_object(const ObjectId& id) {
    if (const auto alive = keep_lock_alive(); !alive) {
      return std::unexpected(alive.error());
    }
    const auto stored = repository_.read_object(id);
    if (stored) {
      return ObjectState::intact;
    }
    if (!stored.error().is_data_loss()) {
      return std::unexpected(stored.error());
    }
    if (stored.error().kind != ErrorKind::damaged) {
      return ObjectState::missing;
    }
    return on_damage_found().transform([] { return ObjectState::damaged; });
  }

  Result<void> write_unless_intact(const ObjectId& id, std::string_view contents, Compression compression) {
    const auto state = check_object(id);
    if (!state || *state == ObjectState::intact) {
      return state ? Result<void>() : std::unexpected(state.error());
    }
    repaired_objects_ += *state == ObjectState::damaged ? 1U : 0U;
    return write_object(id, contents, compression);
  }

  Result<void> write_object(const ObjectId& id, std::string_view contents, Compression compression) {
    const auto size_bytes = repository_.write_object(id, contents, compression);
    if (!size_bytes) {
      return std::unexpected(size_bytes.error());
    }
    added_bytes_ += *size_bytes;
    return keep_lock_alive();
  }

  Result<void> keep_lock_alive() {
    const std::scoped_lock guard(lock_mutex_);
    return lock_.keep_alive();
  }

  const Repository& repository_;
  backup::Source& source_;
  const WriteOptions& options_;
  std::mutex lock_mutex_;  // Guards `lock_` while several threads transfer objects.
  RepositoryLock& lock_;
  const bool is_full_check_;
  SpotCheckProgress spot_check_;
  bool is_allowance_used_up_ = false;
  Manifest manifest_;
  std::vector<ObjectId> open_index_;  // The entries of the index that is written next.
  std::atomic<bool> has_requested_full_check_{false};
  std::atomic<std::uint64_t> added_bytes_{0};
  std::atomic<std::uint64_t> repaired_objects_{0};
  std::atomic<std::uint64_t> unrepaired_objects_{0};  // Damaged objects whose blob the source cannot supply.
};

}  // namespace

Result<WrittenBackup> write_backup(const Repository& repository, backup::Source& source,
                                   const WriteOptions& options) {
  const std::int64_t started_unix_s = options.started_unix_s ? *options.started_unix_s : options.now_unix_s();
  const auto lock = RepositoryLock::acquire(repository, LockKind::write,
                                            {source.contents().cluster_id, options.now_unix_s});
  if (!lock) {
    return std::unexpected(lock.error());
  }
  const auto is_full_check = repository.is_full_check_requested(options.origin);
  if (!is_full_check) {
    return std::unexpected(is_full_check.error());
  }
  return BackupWriter(repository, source, options, **lock, *is_full_check).write(started_unix_s);
}

}  // namespace parley::backup_repository
