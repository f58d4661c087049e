#include "node/storage/free_space_monitor.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "node/util/thread_name.h"

namespace parley::node {
namespace {

// A fast disk writes a few hundred MiB per second, so it cannot use up the reserve between two polls.
constexpr std::chrono::milliseconds kLookEvery{200};
constexpr std::uint64_t kMebibyte = 1024ULL * 1024;

}  // namespace

SpaceWatch::SpaceWatch(wal::FileSystem& files, std::string data_folder, Reusable reusable_bytes, Seen seen)
    : files_(files),
      reusable_bytes_(std::move(reusable_bytes)),
      seen_(std::move(seen)),
      thread_([this, folder = std::move(data_folder)](const std::stop_token& stop) {
        state_.folder = folder;
        log_.folder = folder + "/log";
        run(stop);
      }) {}

void SpaceWatch::stop() {
  thread_.request_stop();
  if (thread_.joinable()) {
    thread_.join();
  }
}

void SpaceWatch::run(const std::stop_token& stop) {
  name_this_thread("room");
  std::unique_lock lock(mutex_);
  while (!stop.stop_requested()) {
    look();
    stopped_.wait_for(lock, stop, kLookEvery, [] { return false; });
  }
}

void SpaceWatch::look() {
  const Space of_state = look_at_state();
  const Space of_log = look_at_log();
  const Space room = std::max(of_state, of_log);
  if (room == told_) {
    return;
  }
  told_ = room;
  const Disk& fuller = of_log > of_state ? log_ : state_;
  seen_({.room = room,
         .what = fmt::format("the disk is full: {} MiB are free for {}, and {} MiB are kept for what must be "
                             "written",
                             fuller.free_bytes / kMebibyte, fuller.folder,
                             std::max<std::uint64_t>(1, fuller.reserve_bytes / kMebibyte))});
}

// Returns false if the measurement failed. The disk then keeps its previous values.
bool SpaceWatch::note(Disk& disk, const wal::DiskResult<wal::DiskRoom>& room) {
  if (room) {
    disk.free_bytes = room->free_bytes;
    disk.reserve_bytes = reserve_bytes(*room);
  }
  return room.has_value();
}

// Free pages inside the state file count as free space, provided that the disk itself still has enough space
// for SQLite's WAL.
Space SpaceWatch::look_at_state() {
  auto room = files_.room(state_.folder);
  if (!note(state_, room)) {
    return state_.gauge.last();
  }
  const std::uint64_t reusable_bytes = reusable_bytes_();
  if (room->free_bytes >= state_.reserve_bytes / 2 && room->free_bytes < UINT64_MAX - reusable_bytes) {
    room->free_bytes += reusable_bytes;
  }
  return state_.gauge.look(*room);
}

// The log's disk needs only half of the usual reserve, because compaction soon frees any excess. Doubling the
// free bytes has that effect.
Space SpaceWatch::look_at_log() {
  auto room = files_.room(log_.folder);
  if (!note(log_, room)) {
    return log_.gauge.last();
  }
  room->free_bytes = 2 * std::min(room->free_bytes, UINT64_MAX / 2);
  return log_.gauge.look(*room);
}

std::optional<std::uint64_t> SpaceWatch::free_bytes() const {
  const std::uint64_t free_bytes = std::min(state_.free_bytes.load(), log_.free_bytes.load());
  return free_bytes == UINT64_MAX ? std::nullopt : std::optional(free_bytes);
}

std::optional<std::string> SpaceWatch::why_not(std::uint64_t more_bytes) const {
  const std::uint64_t free_bytes = state_.free_bytes;
  const std::uint64_t needed_bytes = state_.reserve_bytes + more_bytes;
  if (free_bytes >= needed_bytes) {
    return std::nullopt;
  }
  return fmt::format("there is no room: {} MiB are free, {} MiB are needed", free_bytes / kMebibyte,
                     needed_bytes / kMebibyte + 1);
}

}  // namespace parley::node
