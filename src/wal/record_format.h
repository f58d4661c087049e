// Encodes and decodes the log's on-disk format (see docs/log-format.md): segment headers, records and
// batches. Nothing in this file does any I/O.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "raft/types.h"
#include "wal/log.h"

namespace parley::wal {

// New segments get version 1 until the log is first compacted, and version 2 from then on. Their records are
// the same. The higher version only keeps older programs from opening a compacted log.
inline constexpr std::uint32_t kFormatVersion = 2;
inline constexpr std::uint32_t kFirstVersion = 1;
inline constexpr std::size_t kSegmentHeaderBytes = 64;
inline constexpr std::size_t kRecordHeaderBytes = 32;
inline constexpr std::size_t kAlignment = 8;

struct SegmentHeader {
  std::uint32_t version = kFirstVersion;
  std::uint64_t salt = 0;
  std::uint64_t number = 0;
  raft::Incarnation incarnation;
  std::uint64_t size_bytes = 0;  // The size of the whole file.
  bool operator==(const SegmentHeader&) const = default;
};

struct HeaderError {
  std::string what;
  std::optional<std::uint32_t> newer_version;  // Set if the header is intact but has a newer format version.
};

[[nodiscard]] std::string encode(const SegmentHeader& header);
// `bytes` are the first kSegmentHeaderBytes of a file, or the whole file if it is shorter.
[[nodiscard]] std::expected<SegmentHeader, HeaderError> decode_segment_header(std::string_view bytes);

enum class RecordType : std::uint8_t {
  segment_start = 1,
  hard_state = 2,
  entry = 3,
  compaction = 4,
  peer_positions = 5,
  seal = 6,
};

// A record whose checksums have been verified. `body` points into the buffer that the record was read from.
struct RecordView {
  RecordType type = RecordType::seal;
  bool is_last_of_batch = false;
  std::uint8_t entry_kind = 0;  // A raft::EntryKind; only set for entries.
  std::uint32_t ordinal = 0;    // The record's index within its batch, from 0.
  std::uint32_t batch_crc = 0;
  std::uint64_t batch_number = 0;
  std::uint64_t offset_bytes = 0;  // Relative to the buffer that the record was read from.
  std::uint64_t end_bytes = 0;     // Where the next record begins.
  std::string_view body;
};

struct BatchView {
  std::uint64_t number = 0;
  std::uint64_t end_bytes = 0;
  std::vector<RecordView> records;  // Never empty.
};

// Parses the record that starts at `offset_bytes` in the buffer `bytes`. Returns nullopt if no intact record
// is there. `buffer_offset_bytes` is the offset of that buffer within the segment. It is needed because a
// record's checksums depend on the record's offset in the segment.
[[nodiscard]] std::optional<RecordView> read_record(std::string_view bytes, std::uint64_t offset_bytes,
                                                    std::uint64_t salt,
                                                    std::uint64_t buffer_offset_bytes = 0);

// Parses the batch at `offset_bytes`. Returns nullopt if any of its records is damaged or missing, or if
// `expected_number` is given and the batch has another number.
[[nodiscard]] std::optional<BatchView> read_batch(std::string_view segment, std::uint64_t offset_bytes,
                                                  std::uint64_t salt,
                                                  std::optional<std::uint64_t> expected_number);

// Searches the segment from `offset_bytes` on, and returns true if it finds an intact record header whose
// batch number is at least `smallest_number`. Recovery uses this to tell damage from a torn tail. Each batch
// is synced before the next one is written, so a batch that has a successor cannot be torn.
[[nodiscard]] bool has_record_from_batch(std::string_view segment, std::uint64_t offset_bytes,
                                         std::uint64_t salt, std::uint64_t smallest_number);

[[nodiscard]] bool is_all_zero(std::string_view bytes);

// The first record of every segment. It repeats everything that must survive when older segments are deleted.
struct SegmentStart {
  raft::Index last;  // The last entry of the log before this segment.
  raft::Term last_term;
  raft::HardState hard_state;
  raft::CompactionPoint compaction;
  std::vector<PeerPosition> peer_positions;
  bool operator==(const SegmentStart&) const = default;
};

struct Compaction {
  // If true, as after a snapshot install, the log's existing entries are all dropped, and the log continues
  // after `point`. Otherwise the entries after `point` remain.
  bool resets_log = false;
  raft::CompactionPoint point;
  bool operator==(const Compaction&) const = default;
};

// The result of decoding a record's body. The body has already passed its checksum, so an error always means
// damage and never a torn tail.
template <class T>
using Decoded = std::expected<T, std::string>;
[[nodiscard]] Decoded<SegmentStart> decode_segment_start(std::string_view body);
[[nodiscard]] Decoded<raft::HardState> decode_hard_state(std::string_view body);
[[nodiscard]] Decoded<raft::Entry> decode_entry(const RecordView& record);
[[nodiscard]] Decoded<Compaction> decode_compaction(std::string_view body);
[[nodiscard]] Decoded<std::vector<PeerPosition>> decode_peer_positions(std::string_view body);

[[nodiscard]] std::string encode(const SegmentStart& start);
[[nodiscard]] std::string encode(const Compaction& compaction);
[[nodiscard]] std::string encode(const raft::HardState& hard_state);
[[nodiscard]] std::string encode(const std::vector<PeerPosition>& peers);

// Collects the records of one batch. finish() then fills in their flags, numbers and checksums.
class BatchBuilder {
 public:
  void clear();
  // Inserts a segment start record before the records that were already added.
  void prepend_segment_start(const SegmentStart& start);
  // Both overloads return the record's offset within the batch. A later prepend_segment_start() shifts it.
  std::size_t add(RecordType type, std::string_view body);
  std::size_t add(const raft::Entry& entry);

  [[nodiscard]] bool empty() const { return bytes_.empty(); }
  [[nodiscard]] std::size_t size_bytes() const { return bytes_.size(); }
  // Fills in the batch number `number` and the checksums of all records. Returns the bytes to write at
  // `offset_bytes` of a segment. `salt` comes from that segment's header, and is an input to the checksums.
  // The batch must not be empty.
  [[nodiscard]] std::string_view finish(std::uint64_t salt, std::uint64_t offset_bytes, std::uint64_t number);

 private:
  std::string bytes_;
};

}  // namespace parley::wal
