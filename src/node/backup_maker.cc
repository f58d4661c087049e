#include "node/backup_maker.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "chat/state_inspection.h"
#include "node/thread_name.h"

namespace parley::node {
namespace {

std::unexpected<base::Error> no_backup(const std::string& why) {
  return std::unexpected(
      base::refused(base::Code::unavailable, "NO_BACKUP", "No backup was made: " + why + "."));
}

constexpr const char* kNodeStops = "the node is stopping";

}  // namespace

BackupMaker::BackupMaker(ChatNode& node, wal::FileSystem& files, const std::string& folder,
                         std::string sqlite_vfs, std::function<bool(const std::string&)> copy_state)
    : node_(node),
      files_(files),
      path_(folder + "/" + file_),
      sqlite_vfs_(std::move(sqlite_vfs)),
      copy_state_(std::move(copy_state)) {}

template <class T>
void BackupMaker::tell(std::optional<T>& place, T news) {
  const std::scoped_lock lock(mutex_);
  place = std::move(news);
  told_.notify_one();
}

template <class T>
std::optional<T> BackupMaker::wait_for(std::optional<T>& place, const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  told_.wait(lock, stop, [&place] { return place.has_value(); });
  return std::exchange(place, std::nullopt);
}

void BackupMaker::begin(std::shared_ptr<BackupSink> sink) {
  std::unique_lock lock(mutex_);
  if (is_stopped_ || std::exchange(is_busy_, true)) {
    const auto refusal = no_backup(is_stopped_ ? kNodeStops : "another one is under way");
    lock.unlock();
    sink->on_end(refusal);
    return;
  }
  thread_ = std::jthread([this, sink = std::move(sink)](const std::stop_token& stop) {
    name_this_thread("backup");
    const base::Result<void> end = make(*sink, stop);
    [[maybe_unused]] const auto removed = files_.remove(path_);  // or at the next start
    {
      const std::scoped_lock done(mutex_);
      is_busy_ = false;
    }
    sink->on_end(end);
  });
}

void BackupMaker::on_copied(const StateCopied& copied) { tell(copied_, copied); }

void BackupMaker::stop() {
  std::jthread ending;  // after the lock
  const std::scoped_lock lock(mutex_);
  is_stopped_ = true;
  ending = std::move(thread_);
}

base::Result<void> BackupMaker::make(BackupSink& sink, const std::stop_token& stop) {
  constexpr std::chrono::seconds kBarrierPatience{10};
  node_.read(ReadMode::linearizable, std::chrono::steady_clock::now() + kBarrierPatience,
             [this](const base::Result<chat::Reader*>& reader, const AsOf&) {
               tell(has_passed_barrier_, reader.has_value());
             });
  // Without a majority a backup is wanted most.
  const bool is_stale = !wait_for(has_passed_barrier_, stop).value_or(false);
  if (!copy_state_(file_)) {
    return no_backup("the node is overloaded");
  }
  const auto copied = wait_for(copied_, stop);
  if (!copied || !copied->why.empty()) {
    return no_backup(copied ? copied->why : kNodeStops);
  }
  const auto made_unix_ms = static_cast<std::uint64_t>(node_.server_time_unix_ms());
  const auto found = chat::inspect_state({.path = path_, .vfs = sqlite_vfs_}, stop);
  if (!found || found->cluster_id.is_none()) {
    return no_backup(found ? "this node has no data yet" : found.error().what);
  }
  return pack({.cluster_id = found->cluster_id,
               .position = found->applied,
               .made_unix_ms = made_unix_ms,
               .state_bytes = copied->size_bytes,
               .hash_version = static_cast<std::uint64_t>(found->hash.version),
               .hash = found->hash.value},
              is_stale, sink, stop);
}

base::Result<void> BackupMaker::pack(const backup::Contents& contents, bool is_stale, BackupSink& sink,
                                     const std::stop_token& stop) {
  constexpr std::uint64_t kPieceBytes = 256UL * 1024;
  constexpr std::chrono::milliseconds kLookAgain{2};
  const auto file = files_.open(path_);
  if (!file) {
    return no_backup(file.error().describe());
  }
  backup::Packer packer(contents);
  for (std::uint64_t offset_bytes = 0; offset_bytes < contents.state_bytes;) {
    if (stop.stop_requested()) {
      return no_backup(kNodeStops);
    }
    if (sink.is_behind()) {
      std::this_thread::sleep_for(kLookAgain);
      continue;
    }
    const auto state =
        (*file)->read_at(offset_bytes, std::min(kPieceBytes, contents.state_bytes - offset_bytes));
    if (!state || state->empty()) {
      return no_backup(state ? "the copy of the state is cut short" : state.error().describe());
    }
    offset_bytes += state->size();
    if (!sink.on_piece(packer.pack(*state), contents.position, is_stale)) {
      return no_backup("nobody takes it");
    }
  }
  spdlog::info("a backup is given out: {}", backup::describe(contents));
  return {};
}

}  // namespace parley::node
