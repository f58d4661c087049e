#include "operations/backups/backup_record.h"

#include <algorithm>
#include <concepts>
#include <type_traits>

#include "base/byte_reader.h"

namespace parley::operations {
namespace {

// These two functions list the stored fields in order, for both encoding and decoding.
void visit_place_fields(auto& recorded, auto&& visit) {
  auto& place = recorded.place;
  visit(recorded.repository_id, place.node, place.location, place.backups, place.newest_name,
        place.newest_unix_s);
}

void visit_record_fields(auto& record, auto&& visit) {
  visit(record.cluster_id, record.origin, record.predecessors, record.since_unix_s, record.lease.holder,
        record.lease.token, record.lease.renewed_unix_s, record.served_unix_s, record.finished_attempts,
        record.requested_attempt, record.requested_at, record.failures, record.failed_unix_s,
        record.failed_nodes, record.last_error, record.places, record.last_good_written_bytes, record.warning,
        record.spot_check.next_key, record.spot_check.unused_bytes);
}

// Integers are little-endian. A string or a list begins with its length.
struct BackupRecordEncoder {
  std::string bytes;

  void operator()(const auto&... fields) { (put(fields), ...); }
  template <std::integral T>
  void put(T number) {
    base::append_le(bytes, static_cast<std::make_unsigned_t<T>>(number));
  }
  void put(base::NodeId id) { put(id.value()); }
  void put(const base::ClusterId& id) { bytes.append(id.bytes.begin(), id.bytes.end()); }
  void put(const RecordedPlace& place) { visit_place_fields(place, *this); }
  void put(const std::string& text) {
    put(static_cast<std::uint32_t>(text.size()));
    bytes += text;
  }
  template <class T>
  void put(const std::vector<T>& list) {
    put(static_cast<std::uint32_t>(list.size()));
    for (const T& item : list) {
      put(item);
    }
  }
};

struct BackupRecordDecoder {
  base::ByteReader reader;

  void operator()(auto&... fields) { (take(fields), ...); }
  template <std::integral T>
  void take(T& number) {
    number = static_cast<T>(reader.take<std::make_unsigned_t<T>>());
  }
  void take(base::NodeId& id) { id = base::NodeId(reader.take<std::uint32_t>()); }
  void take(base::ClusterId& id) { std::ranges::copy(reader.take_bytes(id.bytes.size()), id.bytes.begin()); }
  void take(RecordedPlace& place) { visit_place_fields(place, *this); }
  void take(std::string& text) { text = reader.take_bytes(reader.take<std::uint32_t>()); }
  template <class T>
  void take(std::vector<T>& list) {
    for (auto left = reader.take<std::uint32_t>(); left > 0 && !reader.failed(); --left) {
      take(list.emplace_back());
    }
  }
};

}  // namespace

std::string encode_backup_record(const BackupRecord& record) {
  BackupRecordEncoder encoder;
  visit_record_fields(record, encoder);
  return std::move(encoder.bytes);
}

BackupRecord decode_backup_record(std::string_view value) {
  BackupRecordDecoder decoder{base::ByteReader(value)};
  BackupRecord record;
  visit_record_fields(record, decoder);
  return decoder.reader.failed() ? BackupRecord() : record;
}

}  // namespace parley::operations
