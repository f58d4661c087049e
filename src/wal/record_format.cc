#include "wal/record_format.h"

#include <algorithm>
#include <cstring>
#include <limits>

#include "base/byte_reader.h"
#include "base/crc32c.h"
#include "base/ensure.h"
#include "base/little_endian.h"
#include "raft/codec.h"

namespace parley::wal {
namespace {

using base::append_le;
using base::read_le;

constexpr std::string_view kMagic("ParleyWL");
static_assert(kMagic.size() == 8);
constexpr std::size_t kSegmentCrcOffset = 12;

// The offsets of the fields in a record header.
constexpr std::size_t kHeaderCrcOffset = 0;
constexpr std::size_t kBodyCrcOffset = 4;
constexpr std::size_t kBodySizeOffset = 8;
constexpr std::size_t kBatchCrcOffset = 12;
constexpr std::size_t kBatchNumberOffset = 16;
constexpr std::size_t kTypeOffset = 24;
constexpr std::size_t kFlagsOffset = 25;
constexpr std::size_t kEntryKindOffset = 26;
constexpr std::size_t kZeroOffset = 27;
constexpr std::size_t kOrdinalOffset = 28;

// Marks the last record of a batch. It is the only flag in a record's header.
constexpr std::uint8_t kLastOfBatch = 1;
// The only flag in the body of a compaction record: Compaction::resets_log.
constexpr std::uint8_t kResetsLog = 1;
// An encoded compaction point has a field for the length of the state file's name. This bit is set in that
// field if the compaction point includes a bootstrap record. Older releases then see an impossible length,
// and reject the compaction point instead of misreading it.
constexpr std::uint32_t kHasBootstrapRecord = 1U << 31U;
constexpr std::size_t kMaxStateFileNameBytes = 255;
constexpr std::size_t kMaxPeers = 1024;

constexpr std::uint64_t padded(std::uint64_t size_bytes) {
  return (size_bytes + kAlignment - 1) / kAlignment * kAlignment;
}

template <std::unsigned_integral T>
void write_le(std::string& out, std::size_t at, T value) {
  std::memcpy(out.data() + at, &value, sizeof(T));
}

// The initial value of a record's header and body checksums. It depends on the segment's salt and the
// record's offset, so a record is valid only at the location where it was written.
std::uint32_t location_crc(std::uint64_t salt, std::uint64_t offset_bytes) {
  char location[16];
  std::memcpy(location, &salt, sizeof(salt));
  std::memcpy(location + sizeof(salt), &offset_bytes, sizeof(offset_bytes));
  return base::crc32c(std::string_view(location, sizeof(location)));
}

bool is_known_type(std::uint8_t type) {
  return type >= static_cast<std::uint8_t>(RecordType::segment_start) &&
         type <= static_cast<std::uint8_t>(RecordType::seal);
}

bool is_intact_header(std::string_view segment, std::uint64_t offset_bytes, std::uint32_t location) {
  const std::string_view header = segment.substr(offset_bytes, kRecordHeaderBytes);
  const auto type = read_le<std::uint8_t>(header, kTypeOffset);
  return is_known_type(type) && (read_le<std::uint8_t>(header, kFlagsOffset) & ~kLastOfBatch) == 0 &&
         read_le<std::uint8_t>(header, kZeroOffset) == 0 &&
         base::crc32c(header.substr(kBodyCrcOffset), location) ==
             read_le<std::uint32_t>(header, kHeaderCrcOffset);
}

// Adds one record header to the batch checksum. That checksum ties the records of a batch together. Without
// it, parts of two torn writes at the same offset could combine into a batch that looks valid.
std::uint32_t extend_batch_crc(std::uint32_t crc, std::string_view header) {
  crc = base::crc32c(header.substr(kBodyCrcOffset, kBatchCrcOffset - kBodyCrcOffset), crc);
  return base::crc32c(header.substr(kTypeOffset), crc);
}

std::unexpected<std::string> invalid(std::string reason) { return std::unexpected(std::move(reason)); }

void append_hard_state(std::string& out, const raft::HardState& hard_state) {
  const raft::Member vote = hard_state.voted_for.value_or(raft::Member{});
  append_le(out, hard_state.term.value());
  append_le(out, vote.incarnation.value());
  append_le(out, vote.id.value());
  append_le(out, std::uint32_t{0});
}

Decoded<raft::HardState> read_hard_state(base::ByteReader& reader) {
  raft::HardState hard_state{.term = raft::Term(reader.take<std::uint64_t>())};
  const raft::Incarnation incarnation(reader.take<std::uint64_t>());
  const raft::NodeId id(reader.take<std::uint32_t>());
  const auto zero = reader.take<std::uint32_t>();
  if (reader.failed() || zero != 0 || id.is_none() != incarnation.is_none()) {
    return invalid("invalid term and vote");
  }
  if (!id.is_none()) {
    hard_state.voted_for = raft::Member{.id = id, .incarnation = incarnation};
  }
  return hard_state;
}

void append_compaction(std::string& out, const raft::CompactionPoint& point) {
  base::ensure(point.state_file.size() <= kMaxStateFileNameBytes,
               "a state file name must not exceed the format's limit");
  const std::string configuration = raft::encode(point.configuration);
  const bool has_bootstrap_record = !point.index.is_none();
  const std::string bootstrap_record = has_bootstrap_record ? raft::encode(point.founding) : std::string();
  append_le(out, point.index.value());
  append_le(out, point.term.value());
  append_le(out, static_cast<std::uint32_t>(configuration.size()));
  append_le(out, static_cast<std::uint32_t>(point.state_file.size()) |
                     (has_bootstrap_record ? kHasBootstrapRecord : 0U));
  if (has_bootstrap_record) {
    append_le(out, static_cast<std::uint32_t>(bootstrap_record.size()));
    append_le(out, std::uint32_t{0});
  }
  out += configuration;
  out += point.state_file;
  out += bootstrap_record;
}

Decoded<raft::CompactionPoint> read_compaction(base::ByteReader& reader) {
  raft::CompactionPoint point;
  point.index = raft::Index(reader.take<std::uint64_t>());
  point.term = raft::Term(reader.take<std::uint64_t>());
  const auto configuration_bytes = reader.take<std::uint32_t>();
  const auto name_and_flag = reader.take<std::uint32_t>();
  const std::uint32_t name_bytes = name_and_flag & ~kHasBootstrapRecord;
  const bool has_bootstrap_record = (name_and_flag & kHasBootstrapRecord) != 0;
  const auto bootstrap_record_bytes = has_bootstrap_record ? reader.take<std::uint32_t>() : 0;
  const auto zero = has_bootstrap_record ? reader.take<std::uint32_t>() : 0;
  const std::string_view configuration = reader.take_bytes(configuration_bytes);
  const std::string_view name = reader.take_bytes(name_bytes);
  const std::string_view bootstrap_record = reader.take_bytes(bootstrap_record_bytes);
  if (reader.failed() || zero != 0 || name_bytes > kMaxStateFileNameBytes ||
      name.find_first_of(std::string_view("/\0", 2)) != std::string_view::npos ||
      point.index.is_none() != point.term.is_none()) {
    return invalid("invalid compaction point");
  }
  auto decoded = raft::decode_configuration(configuration);
  if (!decoded) {
    return invalid("invalid compaction point: " + decoded.error());
  }
  point.configuration = std::move(*decoded);
  point.state_file = name;
  if (has_bootstrap_record) {
    auto decoded_bootstrap = raft::decode_bootstrap_record(bootstrap_record);
    if (!decoded_bootstrap) {
      return invalid("invalid compaction point: " + decoded_bootstrap.error());
    }
    point.founding = std::move(*decoded_bootstrap);
  }
  return point;
}

void append_peers(std::string& out, const std::vector<PeerPosition>& peers) {
  base::ensure(peers.size() <= kMaxPeers, "the number of peer positions must not exceed the format's limit");
  append_le(out, static_cast<std::uint32_t>(peers.size()));
  append_le(out, std::uint32_t{0});
  for (const PeerPosition& peer : peers) {
    append_le(out, peer.member.id.value());
    append_le(out, std::uint32_t{0});
    append_le(out, peer.member.incarnation.value());
    append_le(out, peer.term.value());
    append_le(out, peer.index.value());
  }
}

Decoded<std::vector<PeerPosition>> read_peers(base::ByteReader& reader) {
  const auto count = reader.take<std::uint32_t>();
  bool is_valid = reader.take<std::uint32_t>() == 0 && count <= kMaxPeers;
  std::vector<PeerPosition> peers;
  for (std::uint32_t i = 0; i < count && is_valid; ++i) {
    PeerPosition peer;
    peer.member.id = raft::NodeId(reader.take<std::uint32_t>());
    const auto zero = reader.take<std::uint32_t>();
    peer.member.incarnation = raft::Incarnation(reader.take<std::uint64_t>());
    peer.term = raft::Term(reader.take<std::uint64_t>());
    peer.index = raft::Index(reader.take<std::uint64_t>());
    is_valid = !reader.failed() && zero == 0;
    peers.push_back(peer);
  }
  if (!is_valid || reader.failed()) {
    return invalid("invalid peer positions");
  }
  return peers;
}

}  // namespace

std::string encode(const SegmentHeader& header) {
  std::string out(kMagic);
  append_le(out, header.version);
  append_le(out, std::uint32_t{0});  // Placeholder for the checksum.
  append_le(out, header.salt);
  append_le(out, header.number);
  append_le(out, header.incarnation.value());
  append_le(out, header.size_bytes);
  out.resize(kSegmentHeaderBytes, '\0');
  write_le(out, kSegmentCrcOffset, base::crc32c(out));
  return out;
}

std::expected<SegmentHeader, HeaderError> decode_segment_header(std::string_view bytes) {
  if (bytes.size() < kSegmentHeaderBytes) {
    return std::unexpected(HeaderError{.what = "the file is shorter than a segment header"});
  }
  std::string without_crc(bytes.substr(0, kSegmentHeaderBytes));
  write_le(without_crc, kSegmentCrcOffset, std::uint32_t{0});
  if (!bytes.starts_with(kMagic) ||
      base::crc32c(without_crc) != read_le<std::uint32_t>(bytes, kSegmentCrcOffset)) {
    return std::unexpected(HeaderError{.what = "the segment header is damaged"});
  }
  base::ByteReader reader(bytes.substr(kMagic.size(), kSegmentHeaderBytes - kMagic.size()));
  SegmentHeader header;
  header.version = reader.take<std::uint32_t>();
  if (header.version > kFormatVersion) {
    return std::unexpected(
        HeaderError{.what = "the segment uses a newer format", .newer_version = header.version});
  }
  static_cast<void>(reader.take<std::uint32_t>());  // Skips the checksum.
  header.salt = reader.take<std::uint64_t>();
  header.number = reader.take<std::uint64_t>();
  header.incarnation = raft::Incarnation(reader.take<std::uint64_t>());
  header.size_bytes = reader.take<std::uint64_t>();
  if (header.version == 0 || header.incarnation.is_none() || header.size_bytes < kSegmentHeaderBytes ||
      !is_all_zero(reader.take_bytes(reader.left_bytes()))) {
    return std::unexpected(HeaderError{.what = "invalid segment header"});
  }
  return header;
}

std::optional<RecordView> read_record(std::string_view bytes, std::uint64_t offset_bytes, std::uint64_t salt,
                                      std::uint64_t buffer_offset_bytes) {
  if (offset_bytes > bytes.size() || bytes.size() - offset_bytes < kRecordHeaderBytes) {
    return std::nullopt;
  }
  const std::uint32_t location = location_crc(salt, buffer_offset_bytes + offset_bytes);
  if (!is_intact_header(bytes, offset_bytes, location)) {
    return std::nullopt;
  }
  const std::string_view header = bytes.substr(offset_bytes, kRecordHeaderBytes);
  const auto body_bytes = read_le<std::uint32_t>(header, kBodySizeOffset);
  const std::uint64_t body_at = offset_bytes + kRecordHeaderBytes;
  if (bytes.size() - body_at < padded(body_bytes)) {
    return std::nullopt;
  }
  const std::string_view padded_body = bytes.substr(body_at, padded(body_bytes));
  if (base::crc32c(padded_body, location) != read_le<std::uint32_t>(header, kBodyCrcOffset)) {
    return std::nullopt;
  }
  return RecordView{.type = static_cast<RecordType>(read_le<std::uint8_t>(header, kTypeOffset)),
                    .is_last_of_batch = (read_le<std::uint8_t>(header, kFlagsOffset) & kLastOfBatch) != 0,
                    .entry_kind = read_le<std::uint8_t>(header, kEntryKindOffset),
                    .ordinal = read_le<std::uint32_t>(header, kOrdinalOffset),
                    .batch_crc = read_le<std::uint32_t>(header, kBatchCrcOffset),
                    .batch_number = read_le<std::uint64_t>(header, kBatchNumberOffset),
                    .offset_bytes = offset_bytes,
                    .end_bytes = body_at + padded_body.size(),
                    .body = padded_body.substr(0, body_bytes)};
}

std::optional<BatchView> read_batch(std::string_view segment, std::uint64_t offset_bytes, std::uint64_t salt,
                                    std::optional<std::uint64_t> expected_number) {
  BatchView batch{.end_bytes = offset_bytes};
  std::uint32_t batch_crc = 0;
  while (batch.records.empty() || !batch.records.back().is_last_of_batch) {
    const auto record = read_record(segment, batch.end_bytes, salt);
    if (!record) {
      return std::nullopt;
    }
    if (batch.records.empty()) {
      batch.number = record->batch_number;
    }
    if (record->batch_number != expected_number.value_or(batch.number) ||
        record->ordinal != batch.records.size() ||
        (!batch.records.empty() && record->batch_crc != batch.records.front().batch_crc)) {
      return std::nullopt;
    }
    batch_crc = extend_batch_crc(batch_crc, segment.substr(record->offset_bytes, kRecordHeaderBytes));
    batch.end_bytes = record->end_bytes;
    batch.records.push_back(*record);
  }
  if (batch_crc != batch.records.front().batch_crc) {
    return std::nullopt;
  }
  return batch;
}

bool has_record_from_batch(std::string_view segment, std::uint64_t offset_bytes, std::uint64_t salt,
                           std::uint64_t smallest_number) {
  for (std::uint64_t at = padded(offset_bytes);
       at <= segment.size() && segment.size() - at >= kRecordHeaderBytes; at += kAlignment) {
    // Do the cheap tests before computing the checksum, because most of the searched bytes are zeros.
    if (read_le<std::uint64_t>(segment, at + kBatchNumberOffset) >= smallest_number &&
        is_known_type(read_le<std::uint8_t>(segment, at + kTypeOffset)) &&
        is_intact_header(segment, at, location_crc(salt, at))) {
      return true;
    }
  }
  return false;
}

bool is_all_zero(std::string_view bytes) {
  return bytes.empty() ||
         (bytes.front() == '\0' && std::memcmp(bytes.data(), bytes.data() + 1, bytes.size() - 1) == 0);
}

std::string encode(const SegmentStart& start) {
  std::string out;
  append_le(out, start.last.value());
  append_le(out, start.last_term.value());
  append_hard_state(out, start.hard_state);
  append_compaction(out, start.compaction);
  append_peers(out, start.peer_positions);
  return out;
}

Decoded<SegmentStart> decode_segment_start(std::string_view body) {
  base::ByteReader reader(body);
  SegmentStart start;
  start.last = raft::Index(reader.take<std::uint64_t>());
  start.last_term = raft::Term(reader.take<std::uint64_t>());
  auto hard_state = read_hard_state(reader);
  if (!hard_state) {
    return std::unexpected(hard_state.error());
  }
  auto compaction = read_compaction(reader);
  if (!compaction) {
    return std::unexpected(compaction.error());
  }
  auto peers = read_peers(reader);
  if (!peers) {
    return std::unexpected(peers.error());
  }
  start.hard_state = *hard_state;
  start.compaction = std::move(*compaction);
  start.peer_positions = std::move(*peers);
  if (!reader.is_done() || start.last.is_none() != start.last_term.is_none() ||
      start.last < start.compaction.index || start.last_term < start.compaction.term) {
    return invalid("invalid segment start record");
  }
  return start;
}

std::string encode(const raft::HardState& hard_state) {
  std::string out;
  append_hard_state(out, hard_state);
  return out;
}

Decoded<raft::HardState> decode_hard_state(std::string_view body) {
  base::ByteReader reader(body);
  auto hard_state = read_hard_state(reader);
  if (hard_state && !reader.is_done()) {
    return invalid("unexpected bytes after the term and vote");
  }
  return hard_state;
}

Decoded<raft::Entry> decode_entry(const RecordView& record) {
  base::ByteReader reader(record.body);
  raft::Entry entry{.index = raft::Index(reader.take<std::uint64_t>()),
                    .term = raft::Term(reader.take<std::uint64_t>()),
                    .kind = static_cast<raft::EntryKind>(record.entry_kind)};
  if (reader.failed() || entry.index.is_none() || entry.term.is_none() ||
      record.entry_kind < static_cast<std::uint8_t>(raft::EntryKind::founding) ||
      record.entry_kind > static_cast<std::uint8_t>(raft::EntryKind::command)) {
    return invalid("invalid entry record");
  }
  entry.data = raft::Payload(std::string(reader.take_bytes(reader.left_bytes())));
  return entry;
}

std::string encode(const Compaction& compaction) {
  std::string out;
  append_le(out, std::uint64_t{compaction.resets_log ? kResetsLog : std::uint8_t{0}});
  append_compaction(out, compaction.point);
  return out;
}

Decoded<Compaction> decode_compaction(std::string_view body) {
  base::ByteReader reader(body);
  const auto flags = reader.take<std::uint64_t>();
  auto point = read_compaction(reader);
  if (!point) {
    return std::unexpected(point.error());
  }
  if (!reader.is_done() || (flags & ~std::uint64_t{kResetsLog}) != 0 || point->index.is_none()) {
    return invalid("invalid compaction record");
  }
  return Compaction{.resets_log = (flags & kResetsLog) != 0, .point = std::move(*point)};
}

std::string encode(const std::vector<PeerPosition>& peers) {
  std::string out;
  append_peers(out, peers);
  return out;
}

Decoded<std::vector<PeerPosition>> decode_peer_positions(std::string_view body) {
  base::ByteReader reader(body);
  auto peers = read_peers(reader);
  if (peers && !reader.is_done()) {
    return invalid("unexpected bytes after the peer positions");
  }
  return peers;
}

namespace {

// Appends a record whose body is `head` followed by `rest`. BatchBuilder::finish() fills in these fields of
// the record's header later: the checksums, the flags, the batch number, and the record's ordinal within the
// batch.
void append_record(std::string& out, RecordType type, std::uint8_t entry_kind, std::string_view head,
                   std::string_view rest) {
  const std::size_t body_bytes = head.size() + rest.size();
  base::ensure(body_bytes <= std::numeric_limits<std::uint32_t>::max() - kAlignment,
               "a record must be smaller than 4 GiB");
  const std::size_t at = out.size();
  out.resize(at + kRecordHeaderBytes, '\0');
  write_le(out, at + kBodySizeOffset, static_cast<std::uint32_t>(body_bytes));
  write_le(out, at + kTypeOffset, static_cast<std::uint8_t>(type));
  write_le(out, at + kEntryKindOffset, entry_kind);
  out += head;
  out += rest;
  out.resize(at + kRecordHeaderBytes + padded(body_bytes), '\0');
}

}  // namespace

void BatchBuilder::clear() {
  constexpr std::size_t kMaxRetainedCapacityBytes = 4 * 1024 * 1024;
  if (bytes_.capacity() > kMaxRetainedCapacityBytes) {
    bytes_ = std::string();
  }
  bytes_.clear();
}

void BatchBuilder::prepend_segment_start(const SegmentStart& start) {
  std::string record;
  append_record(record, RecordType::segment_start, 0, encode(start), {});
  bytes_.insert(0, record);
}

std::size_t BatchBuilder::add(RecordType type, std::string_view body) {
  const std::size_t at = bytes_.size();
  append_record(bytes_, type, 0, body, {});
  return at;
}

std::size_t BatchBuilder::add(const raft::Entry& entry) {
  char head[16];
  const std::uint64_t index = entry.index.value();
  const std::uint64_t term = entry.term.value();
  std::memcpy(head, &index, sizeof(index));
  std::memcpy(head + sizeof(index), &term, sizeof(term));
  const std::size_t at = bytes_.size();
  append_record(bytes_, RecordType::entry, static_cast<std::uint8_t>(entry.kind),
                std::string_view(head, sizeof(head)), entry.data.view());
  return at;
}

std::string_view BatchBuilder::finish(std::uint64_t salt, std::uint64_t offset_bytes, std::uint64_t number) {
  base::ensure(!bytes_.empty(), "a batch must contain at least one record");
  const auto size_of_record = [this](std::size_t at) {
    return kRecordHeaderBytes + padded(read_le<std::uint32_t>(bytes_, at + kBodySizeOffset));
  };
  std::uint32_t batch_crc = 0;
  std::uint32_t ordinal = 0;
  for (std::size_t at = 0; at < bytes_.size(); at += size_of_record(at)) {
    const std::size_t size = size_of_record(at);
    const std::string_view body =
        std::string_view(bytes_).substr(at + kRecordHeaderBytes, size - kRecordHeaderBytes);
    write_le(bytes_, at + kBodyCrcOffset, base::crc32c(body, location_crc(salt, offset_bytes + at)));
    write_le(bytes_, at + kBatchNumberOffset, number);
    write_le(bytes_, at + kFlagsOffset, at + size == bytes_.size() ? kLastOfBatch : std::uint8_t{0});
    write_le(bytes_, at + kOrdinalOffset, ordinal++);
    batch_crc = extend_batch_crc(batch_crc, std::string_view(bytes_).substr(at, kRecordHeaderBytes));
  }
  for (std::size_t at = 0; at < bytes_.size(); at += size_of_record(at)) {
    write_le(bytes_, at + kBatchCrcOffset, batch_crc);
    const std::string_view checked =
        std::string_view(bytes_).substr(at + kBodyCrcOffset, kRecordHeaderBytes - kBodyCrcOffset);
    write_le(bytes_, at + kHeaderCrcOffset, base::crc32c(checked, location_crc(salt, offset_bytes + at)));
  }
  return bytes_;
}

}  // namespace parley::wal
