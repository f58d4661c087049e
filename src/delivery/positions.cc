// Encodes and decodes Positions. The encoding consists of a version byte and then the struct's fields in
// order. Each list begins with its length in 32 bits. All other numbers have 64 bits, and all are
// little-endian.
#include "delivery/positions.h"

#include <algorithm>

#include "base/byte_reader.h"
#include "base/ensure.h"
#include "base/little_endian.h"
#include "chat/model/cluster_record.h"

namespace parley::delivery {
namespace {

constexpr std::uint8_t kEncodingVersion = 1;
constexpr std::size_t kFixedPart_bytes = 1 + 3 * 8 + 2 * 4;
static_assert(kFixedPart_bytes + 2 * 8 * Positions::kMaxLagging + 3 * 8 * Positions::kMaxSetAside <=
              chat::kMaxRecordValueBytes);

// No position or time is this high. The decoder rejects such numbers, because calculations with them could
// overflow.
constexpr std::uint64_t kNumberLimit = 1ULL << 62U;

void append_time(std::string& out, std::int64_t unix_ms) {
  base::append_le(out, static_cast<std::uint64_t>(std::max<std::int64_t>(unix_ms, 0)));
}

}  // namespace

std::string encode(const Positions& positions) {
  base::ensure(positions.lagging.size() <= Positions::kMaxLagging &&
                   positions.set_aside.size() <= Positions::kMaxSetAside,
               "the delivery positions must fit into a cluster record");
  std::string out;
  base::append_le(out, kEncodingVersion);
  base::append_le(out, positions.shared.value());
  base::append_le(out, static_cast<std::uint32_t>(positions.lagging.size()));
  for (const Positions::Lagging& lagging : positions.lagging) {
    base::append_le(out, lagging.receiver.value());
    base::append_le(out, lagging.position.value());
  }
  base::append_le(out, static_cast<std::uint32_t>(positions.set_aside.size()));
  for (const Positions::SetAside& call : positions.set_aside) {
    base::append_le(out, call.receiver.value());
    base::append_le(out, call.message.value());
    append_time(out, call.sent_at_unix_ms);
  }
  base::append_le(out, positions.expired);
  append_time(out, positions.last_expired_unix_ms);
  return out;
}

std::optional<Positions> decode_positions(std::string_view bytes) {
  Positions positions;
  if (bytes.empty()) {
    return positions;
  }
  base::ByteReader in(bytes);
  bool is_valid = in.take<std::uint8_t>() == kEncodingVersion;
  const auto take_number = [&] {
    const auto number = in.take<std::uint64_t>();
    is_valid = is_valid && number < kNumberLimit;
    return number;
  };
  const auto take_length = [&](std::size_t limit) -> std::size_t {
    const std::size_t length = in.take<std::uint32_t>();
    is_valid = is_valid && length <= limit;
    return is_valid ? length : 0;
  };
  positions.shared = base::Position(take_number());
  positions.lagging.resize(take_length(Positions::kMaxLagging));
  for (Positions::Lagging& lagging : positions.lagging) {
    lagging.receiver = chat::ReceiverId(take_number());
    lagging.position = base::Position(take_number());
  }
  positions.set_aside.resize(take_length(Positions::kMaxSetAside));
  for (Positions::SetAside& call : positions.set_aside) {
    call.receiver = chat::ReceiverId(take_number());
    call.message = chat::MessageId(take_number());
    call.sent_at_unix_ms = static_cast<std::int64_t>(take_number());
  }
  positions.expired = take_number();
  positions.last_expired_unix_ms = static_cast<std::int64_t>(take_number());
  if (!is_valid || !in.is_done()) {
    return std::nullopt;
  }
  return positions;
}

}  // namespace parley::delivery
