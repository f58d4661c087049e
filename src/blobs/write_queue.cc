#include "blobs/write_queue.h"

#include <algorithm>
#include <cerrno>
#include <iterator>
#include <memory>

#include "base/limits.h"

namespace parley::blobs {
namespace {

// The limit for the total size of the blobs that are waiting or being written. The queue can reach it if this
// node's disk is much slower than the disks of the other nodes.
constexpr std::uint64_t kMaxPendingBytes = 64UL * 1024 * 1024;
// Starting a journal file takes several syncs, which pays off only if at least this many blobs are pending.
constexpr std::size_t kMinPendingForJournal = 4;
constexpr std::size_t kMaxBatchBlobs = 128;
// A journal's checkpoint is due this long after its first append, or at once if the journal accepts no more
// blobs. A failed checkpoint is also retried after this time.
constexpr std::chrono::seconds kCheckpointAfter{5};

std::uint64_t queued_bytes(const Blob& blob) {
  return std::max<std::uint64_t>(base::kMinChargedBytes, blob.data.size_bytes());
}

PutResult put_result_of(const wal::DiskResult<void>& done) {
  if (done) {
    return PutResult::on_disk;
  }
  return done.error().errno_value == ENOSPC || done.error().errno_value == EDQUOT ? PutResult::no_space
                                                                                  : PutResult::failed;
}

}  // namespace

void WriteQueue::run(auto work, auto then) {
  const auto result = std::make_shared<wal::DiskResult<void>>();
  run_job_([result, work = std::move(work)] { *result = work(); },
           [this, result, then = std::move(then)]() mutable {
             has_written_ = true;
             then(*result);
           });
}

void WriteQueue::add(const Blob& blob, Done done) {
  if (pending_bytes_ + queued_bytes(blob) > kMaxPendingBytes) {
    done(PutResult::failed);
  } else {
    add_beyond_limit(blob, std::move(done));
  }
}

void WriteQueue::add_beyond_limit(const Blob& blob, Done done) {
  // Rewriting an intact blob needs no additional space.
  if (!store_.has_free_space(pending_bytes_) && store_.get(blob.hash).empty()) {
    done(PutResult::no_space);
    return;
  }
  ++pending_count_;
  pending_bytes_ += queued_bytes(blob);
  // Only a small blob that is not on the disk yet may be written through a journal. A journal writes the
  // blob's file without syncing it, and such a file must not replace one that is already synced.
  const bool is_new = store_.begin_write(blob.hash);
  waiting_.push_back({blob, std::move(done), is_new && blob.data.size_bytes() <= Journal::kMaxBlobBytes});
}

void WriteQueue::finish(Write& write, const wal::DiskResult<void>& written) {
  --pending_count_;
  pending_bytes_ -= queued_bytes(write.blob);
  store_.end_write(write.blob.hash, written);
  write.done(put_result_of(written));
}

Time WriteQueue::step(Time now) {
  Time next = Time::max();
  for (JournalSlot& slot : journals_) {
    if (std::exchange(slot.has_checkpoint_failed, false)) {
      slot.checkpoint_at = now + kCheckpointAfter;
    }
    if (!slot.is_busy && slot.checkpoint_at && *slot.checkpoint_at <= now) {
      start_checkpoint(slot);
    }
  }
  JournalSlot* const chosen = choose_journal();
  if (chosen != nullptr && !chosen->is_busy) {
    start_append(*chosen, now);
  }
  start_direct_writes(chosen != nullptr);
  for (const JournalSlot& slot : journals_) {
    next = std::min(next, slot.is_busy ? next : slot.checkpoint_at.value_or(next));
  }
  return next;
}

WriteQueue::JournalSlot* WriteQueue::choose_journal() {
  JournalSlot* empty = nullptr;
  for (JournalSlot& slot : journals_) {
    const bool is_available = !slot.is_busy && slot.journal.accepts_blobs();
    if (slot.is_appending || (is_available && !slot.journal.is_empty())) {
      return &slot;
    }
    empty = is_available && empty == nullptr ? &slot : empty;
  }
  return pending_count_ >= kMinPendingForJournal ? empty : nullptr;
}

void WriteQueue::start_append(JournalSlot& slot, Time now) {
  std::list<Write> batch;
  std::vector<Blob> blobs;
  for (auto at = waiting_.begin(); at != waiting_.end() && batch.size() < kMaxBatchBlobs;) {
    if (const auto write = at++; write->may_use_journal) {
      blobs.push_back(write->blob);
      batch.splice(batch.end(), waiting_, write);
    }
  }
  if (batch.empty()) {
    return;
  }
  slot.is_busy = slot.is_appending = true;
  slot.checkpoint_at = slot.checkpoint_at.value_or(now + kCheckpointAfter);
  run([&journal = slot.journal, blobs = std::move(blobs)] { return journal.append(blobs); },
      [this, &slot, batch = std::move(batch)](const wal::DiskResult<void>& appended) mutable {
        on_appended(slot, std::move(batch), appended);
      });
}

void WriteQueue::on_appended(JournalSlot& slot, std::list<Write> batch,
                             const wal::DiskResult<void>& appended) {
  slot.is_busy = slot.is_appending = false;
  if (!slot.journal.accepts_blobs()) {
    slot.checkpoint_at = Time();
  }
  for (Write& write : batch) {
    write.may_use_journal = false;
    if (appended) {
      finish(write, appended);
    }
  }
  if (!appended) {
    waiting_.splice(waiting_.begin(), batch);  // Retry each blob without a journal.
  }
}

void WriteQueue::start_checkpoint(JournalSlot& slot) {
  slot.is_busy = true;
  run([&journal = slot.journal] { return journal.checkpoint(); },
      [this, &slot](const wal::DiskResult<void>& done) {
        slot.is_busy = false;
        slot.checkpoint_at.reset();
        slot.has_checkpoint_failed = !done;
        store_.warn_if_failed(done);
      });
}

void WriteQueue::checkpoint_now() {
  for (JournalSlot& slot : journals_) {
    const auto done = slot.journal.checkpoint();
    slot.checkpoint_at = done ? std::nullopt : std::optional(Time());
    store_.warn_if_failed(done);
  }
}

void WriteQueue::start_direct_writes(bool skips_journal_writes) {
  for (auto at = waiting_.begin(); at != waiting_.end() && busy_buckets_.count() < kMaxDirectWrites;) {
    const unsigned bucket = bucket_of(at->blob.hash);
    if (busy_buckets_.test(bucket) || (skips_journal_writes && at->may_use_journal)) {
      ++at;
      continue;
    }
    busy_buckets_.set(bucket);
    auto work = [&files = store_.files(), blob = at->blob, is_durable = store_.is_bucket_durable(bucket)] {
      return files.write_synced(blob, is_durable);
    };
    run(std::move(work),
        [this, bucket, write = std::move(*at)](const wal::DiskResult<void>& written) mutable {
          busy_buckets_.reset(bucket);
          store_.on_synced_write(bucket, written.has_value());
          finish(write, written);
        });
    at = waiting_.erase(at);
  }
}

}  // namespace parley::blobs
