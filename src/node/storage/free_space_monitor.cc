#include "node/storage/free_space_monitor.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/threads/interruptible_sleep.h"
#include "node/util/thread_name.h"

namespace parley::node {
namespace {

// How often the free space is measured. The interval is short, so that the node is unlikely to use up its
// reserve of free space between two measurements.
constexpr std::chrono::milliseconds kFreeSpacePollInterval{200};
constexpr std::uint64_t kMebibyte = 1024ULL * 1024;

}  // namespace

FreeSpaceMonitor::FreeSpaceMonitor(wal::FileSystem& files, std::string data_folder,
                                   ReusableBytes reusable_bytes, OnChange on_change)
    : files_(files),
      reusable_bytes_(std::move(reusable_bytes)),
      on_change_(std::move(on_change)),
      thread_([this, folder = std::move(data_folder)](const std::stop_token& stop) {
        state_disk_.folder = folder;
        log_disk_.folder = folder + "/log";
        run(stop);
      }) {}

void FreeSpaceMonitor::stop() {
  thread_.request_stop();
  if (thread_.joinable()) {
    thread_.join();
  }
}

void FreeSpaceMonitor::run(const std::stop_token& stop) {
  set_thread_name("free-space");
  while (!stop.stop_requested()) {
    poll();
    base::sleep_unless_stopped(kFreeSpacePollInterval, stop);
  }
}

void FreeSpaceMonitor::poll() {
  const SpaceLevel state_level = poll_state_disk();
  const SpaceLevel log_level = poll_log_disk();
  const SpaceLevel level = std::max(state_level, log_level);
  if (level == reported_level_) {
    return;
  }
  reported_level_ = level;
  const Disk& fuller = log_level > state_level ? log_disk_ : state_disk_;
  // The description is renewed only when the level changes, so it must not present its figure as current.
  on_change_({.level = level,
              .description = fmt::format(
                  "the disk is full: {} MiB were free for {} when this was detected, and the node needs {} "
                  "MiB of free space to recover",
                  fuller.free_bytes / kMebibyte, fuller.folder,
                  (SpaceGauge::bytes_to_recover(fuller.reserve_bytes) + kMebibyte - 1) / kMebibyte)});
}

// Returns false if the measurement failed. The disk then keeps its previous values.
bool FreeSpaceMonitor::record_measurement(Disk& disk, const wal::DiskResult<wal::DiskSpace>& usage) {
  if (usage) {
    disk.free_bytes = usage->free_bytes;
    disk.reserve_bytes = reserve_bytes(*usage);
  }
  return usage.has_value();
}

// Free pages inside the state file count as free space, provided that the disk itself still has enough space
// for SQLite's WAL.
SpaceLevel FreeSpaceMonitor::poll_state_disk() {
  auto usage = files_.disk_space(state_disk_.folder);
  if (!record_measurement(state_disk_, usage)) {
    return state_disk_.gauge.level();
  }
  const std::uint64_t reusable_bytes = reusable_bytes_();
  if (usage->free_bytes >= state_disk_.reserve_bytes / 2 && usage->free_bytes < UINT64_MAX - reusable_bytes) {
    usage->free_bytes += reusable_bytes;
  }
  return state_disk_.gauge.update(*usage);
}

// The log's disk needs only half as much free space in reserve as the state's disk, because compaction soon
// shrinks a log that has grown. Reporting twice the free bytes to the gauge has the same effect as halving
// its thresholds.
SpaceLevel FreeSpaceMonitor::poll_log_disk() {
  auto usage = files_.disk_space(log_disk_.folder);
  if (!record_measurement(log_disk_, usage)) {
    return log_disk_.gauge.level();
  }
  usage->free_bytes = 2 * std::min(usage->free_bytes, UINT64_MAX / 2);
  return log_disk_.gauge.update(*usage);
}

std::optional<std::uint64_t> FreeSpaceMonitor::free_bytes() const {
  const std::uint64_t free_bytes = std::min(state_disk_.free_bytes.load(), log_disk_.free_bytes.load());
  return free_bytes == UINT64_MAX ? std::nullopt : std::optional(free_bytes);
}

std::optional<std::string> FreeSpaceMonitor::check_free_space(std::uint64_t more_bytes) const {
  const std::uint64_t free_bytes = state_disk_.free_bytes;
  const std::uint64_t needed_bytes = state_disk_.reserve_bytes + more_bytes;
  if (free_bytes >= needed_bytes) {
    return std::nullopt;
  }
  return fmt::format("not enough disk space: {} MiB are free, {} MiB are needed", free_bytes / kMebibyte,
                     needed_bytes / kMebibyte + 1);
}

}  // namespace parley::node
