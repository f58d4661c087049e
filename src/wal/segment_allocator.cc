#include "wal/segment_allocator.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <utility>

#include "base/ensure.h"

namespace parley::wal {
namespace {

constexpr std::size_t kDigits = 20;  // Fits any 64-bit number, so that names sort numerically.
constexpr std::string_view kSuffixes[] = {".log", ".tail", ".tmp"};  // Indexed by SegmentFileKind.
constexpr std::uint64_t kFirstSizeBytes = 1024 * 1024;
constexpr std::size_t kFillBytes = 1024 * 1024;

// The SplitMix64 mixing function. It derives the segment salts from the seed and a counter.
std::uint64_t spread(std::uint64_t value) {
  value += 0x9e37'79b9'7f4a'7c15;
  value = (value ^ (value >> 30)) * 0xbf58'476d'1ce4'e5b9;
  value = (value ^ (value >> 27)) * 0x94d0'49bb'1331'11eb;
  return value ^ (value >> 31);
}

}  // namespace

std::string segment_file_name(std::uint64_t number, SegmentName kind) {
  return fmt::format("{:020}{}", number, kSuffixes[static_cast<std::size_t>(kind)]);
}

std::optional<SegmentFileName> parse_segment_file_name(std::string_view name) {
  if (name.size() <= kDigits) return std::nullopt;
  std::uint64_t number = 0;
  const std::string digits(name.substr(0, kDigits));
  const char* const digits_end = digits.data() + digits.size();
  const auto [end, error] = std::from_chars(digits.data(), digits_end, number);
  if (error != std::errc() || end != digits_end || number == 0) return std::nullopt;
  const auto* const suffix = std::ranges::find(kSuffixes, name.substr(kDigits));
  if (suffix == std::end(kSuffixes)) return std::nullopt;
  return SegmentFileName{.number = number, .kind = static_cast<SegmentName>(suffix - std::begin(kSuffixes))};
}

SegmentMaker::SegmentMaker(FileSystem& files, Settings settings, std::uint64_t next_number)
    : files_(files), settings_(std::move(settings)), next_number_(next_number), version_(settings_.version) {
  if (settings_.in_thread) thread_ = std::thread([this] { run(); });
}

SegmentMaker::~SegmentMaker() {
  {
    const std::scoped_lock lock(mutex_);
    stops_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
}

void SegmentMaker::adopt(Segment segment) {
  const std::scoped_lock lock(mutex_);
  const std::uint64_t number = segment.header.number;
  unused_.emplace(number, std::move(segment));
}

void SegmentMaker::want(std::uint64_t number) {
  {
    const std::scoped_lock lock(mutex_);
    wanted_number_ = std::max(wanted_number_, number);
  }
  changed_.notify_all();
}

DiskResult<void> SegmentMaker::ready(std::uint64_t number) {
  std::unique_lock lock(mutex_);
  if (settings_.in_thread && !error_) {
    wanted_number_ = std::max(wanted_number_, number);
    changed_.notify_all();
    changed_.wait(lock, [&] { return error_ || next_number_ > number; });
  }
  if (next_number_ > number) {
    return {};
  }
  // A transient error may have cleared by now, so retry below. Any other disk error is permanent.
  if (error_ && !error_->may_pass()) {
    return std::unexpected(*error_);
  }
  // Create the segments on this thread. The background thread, if there is one, pauses while error_ is set.
  while (next_number_ <= number) {
    const std::uint64_t next = next_number_;
    lock.unlock();
    auto segment = make(next, usual_size_bytes(next));
    lock.lock();
    if (!segment) {
      return std::unexpected(segment.error());
    }
    unused_.emplace(next, std::move(*segment));
    next_number_ = next + 1;
  }
  error_.reset();
  changed_.notify_all();
  return {};
}

DiskResult<Segment> SegmentMaker::take(std::uint64_t number, std::uint64_t size_bytes) {
  std::unique_lock lock(mutex_);
  base::ensure(next_number_ > number, "a segment is made before it is taken");
  auto node = unused_.extract(number);
  if (!node.empty() && node.mapped().header.size_bytes >= size_bytes) {
    return std::move(node.mapped());
  }
  lock.unlock();
  auto larger = write(number, std::max(size_bytes, usual_size_bytes(number)));
  if (!larger) {
    if (!node.empty()) {
      lock.lock();
      unused_.insert(std::move(node));
    }
    return larger;
  }
  // The rename replaces the smaller segment. After an error it is unknown which of the two files is on the
  // disk, so the smaller one is not put back into unused_, and the next call creates a new one.
  return put_in_place(std::move(*larger));
}

void SegmentMaker::use_version(std::uint32_t version) {
  const std::scoped_lock lock(mutex_);
  version_ = version;
}

void SegmentMaker::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return stops_ || (!error_ && next_number_ <= wanted_number_); });
    if (stops_) {
      return;
    }
    const std::uint64_t next = next_number_;
    lock.unlock();
    auto segment = make(next, usual_size_bytes(next));
    lock.lock();
    if (stops_) {
      return;
    }
    if (segment) {
      unused_.emplace(next, std::move(*segment));
      next_number_ = next + 1;
    } else {
      error_ = segment.error();
    }
    changed_.notify_all();
  }
}

std::uint64_t SegmentMaker::usual_size_bytes(std::uint64_t number) const {
  constexpr std::uint64_t kMostDoublings = 20;
  return std::min(settings_.largest_size_bytes, kFirstSizeBytes << std::min(number - 1, kMostDoublings));
}

DiskResult<Segment> SegmentMaker::make(std::uint64_t number, std::uint64_t size_bytes) {
  auto segment = write(number, size_bytes);
  return segment ? put_in_place(std::move(*segment)) : segment;
}

// Creates and fills a segment under its temporary name.
DiskResult<Segment> SegmentMaker::write(std::uint64_t number, std::uint64_t size_bytes) {
  SegmentHeader header{.number = number,
                       .incarnation = settings_.incarnation,
                       .size_bytes = (size_bytes + 4095) / 4096 * 4096};
  {
    const std::scoped_lock lock(mutex_);
    header.version = version_;
    header.salt = spread(settings_.seed ^ spread(number ^ spread(++salts_made_)));
  }
  if (auto found = find_room(header.size_bytes); !found) {
    return std::unexpected(found.error());
  }
  const std::string temporary = settings_.folder + "/" + segment_file_name(number, SegmentName::temporary);
  auto file = files_.create(temporary);
  if (!file && file.error().errno_value == EEXIST && files_.remove(temporary)) {
    file = files_.create(temporary);  // An earlier attempt had left its temporary file behind.
  }
  if (!file) {
    return std::unexpected(file.error());
  }
  if (auto filled = fill(**file, header); !filled) {
    // Free the space. If the removal fails too, the next attempt or the next recovery removes the file.
    [[maybe_unused]] const auto removed = files_.remove(temporary);
    return std::unexpected(filled.error());
  }
  return Segment{.header = header, .file = std::move(*file)};
}

DiskResult<Segment> SegmentMaker::put_in_place(Segment segment) {
  const std::uint64_t number = segment.header.number;
  const std::string temporary = settings_.folder + "/" + segment_file_name(number, SegmentName::temporary);
  auto done = files_.rename(temporary, settings_.folder + "/" + segment_file_name(number));
  if (!done) {
    [[maybe_unused]] const auto removed = files_.remove(temporary);
  } else {
    done = files_.sync_folder(settings_.folder);
  }
  return done ? DiskResult<Segment>(std::move(segment)) : std::unexpected(done.error());
}

// Fails with ENOSPC if a segment of this size would leave too little free space. Without this check, repeated
// attempts would fill the disk again and again, and other writers would fail too. If the free space is
// unknown, the check passes, and the write itself may fail.
DiskResult<void> SegmentMaker::find_room(std::uint64_t size_bytes) const {
  const auto room = files_.room(settings_.folder);
  if (room && room->free_bytes < size_bytes + std::min(settings_.left_free_bytes, room->size_bytes / 16)) {
    return std::unexpected(
        DiskError{.operation = "make a segment in", .path = settings_.folder, .errno_value = ENOSPC});
  }
  return {};
}

// Writes the header and the zeros. Each part is synced separately, because one large sync would delay the
// batches that the log writes in the meantime.
DiskResult<void> SegmentMaker::fill(File& file, const SegmentHeader& header) const {
  std::string part = encode(header);
  for (std::uint64_t at = 0; at < header.size_bytes && !is_stopping();) {
    part.resize(std::min<std::uint64_t>(kFillBytes, header.size_bytes - at), '\0');
    if (auto written = file.write_at(at, part); !written) {
      return written;
    }
    if (auto synced = file.sync_data(); !synced) {
      return synced;
    }
    at += part.size();
    part.assign(part.size(), '\0');
  }
  if (is_stopping()) {
    return std::unexpected(
        DiskError{.operation = "make a segment", .path = settings_.folder, .errno_value = ECANCELED});
  }
  return {};
}

bool SegmentMaker::is_stopping() const {
  const std::scoped_lock lock(mutex_);
  return stops_;
}

}  // namespace parley::wal
