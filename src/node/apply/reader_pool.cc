#include "node/apply/reader_pool.h"

#include <fmt/format.h>

#include <utility>

#include "node/requests/read_barrier.h"
#include "node/storage/foreign_state_check.h"
#include "node/util/thread_name.h"

namespace parley::node {
namespace {

constexpr std::size_t kReadsPerSnapshot = 32;
// Several reads share one read snapshot, until the read snapshot is this old. The read in progress then
// finishes, and the remaining reads get a new read snapshot. A single query is short, so a read snapshot
// normally stays open for less than 1 s in total.
constexpr std::chrono::milliseconds kMaxReadSnapshotAge{200};

}  // namespace

ReaderPool::ReaderPool(const LiveStateFile& file, std::size_t threads, std::size_t capacity_reads,
                       const Freshness& freshness, const ApplyProgress& progress, IsInLog is_in_log)
    : file_(file),
      freshness_(freshness),
      progress_(progress),
      is_in_log_(std::move(is_in_log)),
      queue_("reads", capacity_reads) {
  for (std::size_t i = 0; i < threads; ++i) {
    threads_.emplace_back([this] { run(); });
  }
}

ReaderPool::~ReaderPool() { stop(); }

void ReaderPool::submit_all(std::span<PendingRead> reads) {
  for (PendingRead& read : reads.subspan(queue_.try_push_some(reads))) {
    fail(read, base::Code::resource_exhausted, "OVERLOADED",
         "This node is busy: too many reads are queued. Try again.");
  }
}

void ReaderPool::stop() {
  queue_.close();
  threads_.clear();
}

void ReaderPool::set_cluster_id(const base::ClusterId& cluster_id) {
  const std::scoped_lock lock(mutex_);
  cluster_id_ = cluster_id;
}

// Opens the state file, and checks that the state is readable and is not ahead of this node's log. The check
// runs on every call, because an operator may have replaced the file while the state was unusable.
chat::StateResult<std::unique_ptr<chat::Reader>> ReaderPool::open_reader() const {
  auto opened = file_.open_reader();
  if (!opened) {
    return opened;
  }
  if (auto begun = (*opened)->begin(); !begun) {
    return std::unexpected(std::move(begun.error()));
  }
  (*opened)->end();
  const base::Position applied = (*opened)->applied();
  if (!is_in_log_(applied)) {
    return std::unexpected(chat::StateError{
        .what = fmt::format("it has applied entry {}, which is beyond the end of this node's log",
                            applied.value())});
  }
  return opened;
}

bool ReaderPool::is_foreign(const chat::Reader& reader) const {
  const std::scoped_lock lock(mutex_);
  return is_of_another_cluster(reader.applied(), reader.cluster_id(), cluster_id_);
}

std::size_t ReaderPool::serve_batch(chat::Reader& reader, std::vector<PendingRead>& reads,
                                    std::size_t first) {
  const auto asked_at = freshness_.current_as_of();
  // `asked_at` is the last time at which the state was known to be current. Responses report the time since
  // then as the age of their data, so the read snapshot must be at least as new as the state was at
  // `asked_at`. To ensure this, the state's position (`min_position`) is loaded after `asked_at`, and a read
  // snapshot that is behind that position is rejected below.
  const base::Position min_position(progress_.committed.load(std::memory_order_acquire));
  if (auto begun = reader.begin(); !begun) {
    fail(reads[first], base::NodeProblem::state_unreadable,
         "This node's state cannot be read: " + begun.error().what);
    return first + 1;
  }
  if (is_foreign(reader) || reader.applied() < min_position) {
    reader.end();
    return first;
  }
  const auto start = std::chrono::steady_clock::now();
  std::size_t next = first;
  auto now = start;
  while (next < reads.size() && reader.has_snapshot() && now - start < kMaxReadSnapshotAge &&
         reads[next].min_position <= reader.applied()) {
    PendingRead& read = reads[next++];
    if (read.deadline <= now) {
      fail(read, base::Code::deadline_exceeded, "DEADLINE_EXCEEDED", "The read timed out.");
    } else {
      const AsOf as_of{.position = reader.applied(),
                       .age_ms = freshness_.age_ms(asked_at),
                       .cluster_id = reader.cluster_id()};
      read.done(&reader, as_of);
    }
    now = std::chrono::steady_clock::now();
  }
  reader.end();
  return next;
}

void ReaderPool::run() {
  set_thread_name("read");
  std::unique_ptr<chat::Reader> reader;
  std::uint64_t generation = 0;
  while (true) {
    auto batch = queue_.pop_some(kReadsPerSnapshot);
    if (batch.empty()) {
      return;
    }
    if (const std::uint64_t newest = file_.generation(); newest != generation) {
      generation = newest;
      reader.reset();
    }
    std::vector<PendingRead> reads(std::make_move_iterator(batch.begin()),
                                   std::make_move_iterator(batch.end()));
    bool is_freshly_opened = false;
    for (std::size_t next = 0; next < reads.size();) {
      if (!reader) {
        auto opened = open_reader();
        if (!opened) {
          fail(reads[next++], base::NodeProblem::state_unreadable,
               "This node's state cannot be read: " + opened.error().what);
          continue;
        }
        reader = std::move(*opened);
        is_freshly_opened = true;
      }
      const std::size_t served = serve_batch(*reader, reads, next);
      if (served != next) {
        next = served;
      } else if (is_freshly_opened) {
        fail(reads[next++], base::NodeProblem::state_unreadable,
             is_foreign(*reader) ? "This node's state file belongs to another cluster."
                                 : "This node is rebuilding its state and cannot serve this read yet.");
      } else {
        // The SQLite connection sees outdated data, or the data of another cluster. The state file may have
        // been replaced after it was opened, so reopen it.
        reader.reset();
      }
    }
  }
}

}  // namespace parley::node
