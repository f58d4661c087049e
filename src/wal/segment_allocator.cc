#include "wal/segment_allocator.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "base/ensure.h"
#include "base/text/parse_decimal.h"

namespace parley::wal {
namespace {

// The length of the zero-padded number in a segment's name. Any 64-bit number fits into this many digits. All
// numbers are therefore equally long, and sorting the names as text sorts them by number.
constexpr std::size_t kDigits = 20;
constexpr std::string_view kSuffixes[] = {".log", ".tail", ".tmp"};  // Indexed by SegmentFileKind.
constexpr std::uint64_t kFirstSizeBytes = 1024 * 1024;
constexpr std::size_t kFillBytes = 1024 * 1024;

// The SplitMix64 mixing function. It derives each segment's salt from the seed and a counter. The salt is a
// random number that enters the checksums of that segment's records.
std::uint64_t splitmix64(std::uint64_t value) {
  value += 0x9e37'79b9'7f4a'7c15;
  value = (value ^ (value >> 30)) * 0xbf58'476d'1ce4'e5b9;
  value = (value ^ (value >> 27)) * 0x94d0'49bb'1331'11eb;
  return value ^ (value >> 31);
}

}  // namespace

std::string segment_file_name(std::uint64_t number, SegmentFileKind kind) {
  return fmt::format("{:020}{}", number, kSuffixes[static_cast<std::size_t>(kind)]);
}

std::optional<SegmentFileName> parse_segment_file_name(std::string_view name) {
  if (name.size() <= kDigits) {
    return std::nullopt;
  }
  const std::uint64_t number = base::parse_decimal<std::uint64_t>(name.substr(0, kDigits)).value_or(0);
  if (number == 0) {
    return std::nullopt;
  }
  const auto* const suffix = std::ranges::find(kSuffixes, name.substr(kDigits));
  if (suffix == std::end(kSuffixes)) {
    return std::nullopt;
  }
  return SegmentFileName{.number = number,
                         .kind = static_cast<SegmentFileKind>(suffix - std::begin(kSuffixes))};
}

SegmentAllocator::SegmentAllocator(FileSystem& files, Settings settings, std::uint64_t next_number)
    : files_(files), settings_(std::move(settings)), next_number_(next_number), version_(settings_.version) {
  if (settings_.in_thread) {
    thread_ = std::thread([this] { run(); });
  }
}

SegmentAllocator::~SegmentAllocator() {
  {
    const std::scoped_lock lock(mutex_);
    is_stopping_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable()) {
    thread_.join();
  }
}

void SegmentAllocator::adopt(Segment segment) {
  const std::scoped_lock lock(mutex_);
  const std::uint64_t number = segment.header.number;
  unused_.emplace(number, std::move(segment));
}

void SegmentAllocator::request_up_to(std::uint64_t number) {
  {
    const std::scoped_lock lock(mutex_);
    requested_number_ = std::max(requested_number_, number);
  }
  changed_.notify_all();
}

DiskResult<void> SegmentAllocator::ensure_created(std::uint64_t number) {
  std::unique_lock lock(mutex_);
  if (settings_.in_thread && !error_) {
    requested_number_ = std::max(requested_number_, number);
    changed_.notify_all();
    changed_.wait(lock, [&] { return error_ || next_number_ > number; });
  }
  if (next_number_ > number) {
    return {};
  }
  // A transient error may have cleared by now, so retry below. Any other disk error is permanent.
  if (error_ && !error_->is_transient()) {
    return std::unexpected(*error_);
  }
  // Create the segments on this thread. The background thread, if there is one, pauses while error_ is set.
  while (next_number_ <= number) {
    const std::uint64_t next = next_number_;
    lock.unlock();
    auto segment = create_segment(next, default_size_bytes(next));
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

DiskResult<Segment> SegmentAllocator::take(std::uint64_t number, std::uint64_t size_bytes) {
  std::unique_lock lock(mutex_);
  base::ensure(next_number_ > number, "a segment must be created before it is taken");
  auto node = unused_.extract(number);
  if (!node.empty() && node.mapped().header.size_bytes >= size_bytes) {
    return std::move(node.mapped());
  }
  lock.unlock();
  auto larger = write_temporary(number, std::max(size_bytes, default_size_bytes(number)));
  if (!larger) {
    if (!node.empty()) {
      lock.lock();
      unused_.insert(std::move(node));
    }
    return larger;
  }
  // The rename replaces the smaller segment. If rename_into_place() fails, it is unknown which of the two
  // files is on the disk. So the smaller segment is not put back into unused_, and the next call creates the
  // segment again.
  replacing_ = number;
  auto replacement = rename_into_place(std::move(*larger));
  if (replacement) {
    replacing_.reset();
  }
  return replacement;
}

void SegmentAllocator::set_version(std::uint32_t version) {
  const std::scoped_lock lock(mutex_);
  version_ = version;
}

void SegmentAllocator::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return is_stopping_ || (!error_ && next_number_ <= requested_number_); });
    if (is_stopping_) {
      return;
    }
    const std::uint64_t next = next_number_;
    lock.unlock();
    auto segment = create_segment(next, default_size_bytes(next));
    lock.lock();
    if (is_stopping_) {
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

std::uint64_t SegmentAllocator::default_size_bytes(std::uint64_t number) const {
  constexpr std::uint64_t kMaxDoublings = 20;
  return std::min(settings_.max_size_bytes, kFirstSizeBytes << std::min(number - 1, kMaxDoublings));
}

DiskResult<Segment> SegmentAllocator::create_segment(std::uint64_t number, std::uint64_t size_bytes) {
  auto segment = write_temporary(number, size_bytes);
  return segment ? rename_into_place(std::move(*segment)) : segment;
}

// Creates a segment under its temporary name, writes its header, and fills the rest with zeros.
DiskResult<Segment> SegmentAllocator::write_temporary(std::uint64_t number, std::uint64_t size_bytes) {
  SegmentHeader header{.number = number,
                       .incarnation = settings_.incarnation,
                       .size_bytes = (size_bytes + 4095) / 4096 * 4096};
  {
    const std::scoped_lock lock(mutex_);
    header.version = version_;
    header.salt = splitmix64(settings_.seed ^ splitmix64(number ^ splitmix64(++salt_counter_)));
  }
  if (auto checked = check_free_space(header.size_bytes); !checked) {
    return std::unexpected(checked.error());
  }
  const std::string temporary =
      settings_.folder + "/" + segment_file_name(number, SegmentFileKind::temporary);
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

DiskResult<Segment> SegmentAllocator::rename_into_place(Segment segment) {
  const std::uint64_t number = segment.header.number;
  const std::string temporary =
      settings_.folder + "/" + segment_file_name(number, SegmentFileKind::temporary);
  auto done = files_.rename(temporary, settings_.folder + "/" + segment_file_name(number));
  if (!done) {
    [[maybe_unused]] const auto removed = files_.remove(temporary);
  } else {
    done = files_.sync_folder(settings_.folder);
  }
  return done ? DiskResult<Segment>(std::move(segment)) : std::unexpected(done.error());
}

// Fails with ENOSPC if a segment of this size would leave too little free space. Without this check, an
// attempt to create the segment could fill the disk, fail, and delete its file. Each retry would fill the
// disk again, and make other writers fail too. If the free space is unknown, the check passes, and the write
// itself may fail.
DiskResult<void> SegmentAllocator::check_free_space(std::uint64_t size_bytes) const {
  const auto space = files_.disk_space(settings_.folder);
  if (space && space->free_bytes < size_bytes + std::min(settings_.min_free_bytes, space->size_bytes / 16)) {
    return std::unexpected(
        DiskError{.operation = "create a segment in", .path = settings_.folder, .errno_value = ENOSPC});
  }
  return {};
}

// Writes the segment's header, and fills the rest of the file with zeros. The file is synced after every
// kFillBytes, because one large sync would delay the batches that the log writes in the meantime.
DiskResult<void> SegmentAllocator::fill(File& file, const SegmentHeader& header) const {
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
        DiskError{.operation = "create a segment in", .path = settings_.folder, .errno_value = ECANCELED});
  }
  return {};
}

bool SegmentAllocator::is_stopping() const {
  const std::scoped_lock lock(mutex_);
  return is_stopping_;
}

}  // namespace parley::wal
