#include "gateway/http/idle_stream_reset_filter.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <utility>

namespace parley::gateway {
namespace {

constexpr std::size_t kHeadOfFrameBytes = 9;
constexpr std::size_t kResetBytes = 4;

std::uint32_t big_endian(std::string_view bytes) {
  std::uint32_t number = 0;
  for (const char c : bytes) {
    number = (number << 8U) | static_cast<unsigned char>(c);
  }
  return number;
}

}  // namespace

void EarlyResets::leave_out(std::string_view bytes, const std::function<void(std::string_view)>& take) {
  std::string joined;
  if (!held_.empty()) {
    joined = std::exchange(held_, {});
    bytes = joined.append(bytes);
  }
  std::size_t begin = 0;  // Offset of the first byte that has not been emitted yet.
  std::size_t at = std::min(coming_bytes_, bytes.size());
  coming_bytes_ -= at;
  while (bytes.size() - at >= kHeadOfFrameBytes) {
    const std::string_view head = bytes.substr(at, kHeadOfFrameBytes);
    const std::size_t end = at + kHeadOfFrameBytes + big_endian(head.substr(0, 3));
    const auto type = static_cast<std::uint8_t>(head[3]);
    const std::uint32_t stream = big_endian(head.substr(5)) & 0x7fffffffU;
    if (type == NGHTTP2_RST_STREAM && stream > newest_stream_ && stream % 2 == 1 &&
        end == at + kHeadOfFrameBytes + kResetBytes) {
      if (end > bytes.size()) {
        break;
      }
      take(bytes.substr(begin, at - begin));
      begin = is_enabled_ ? end : at;
    } else if (type == NGHTTP2_HEADERS) {
      newest_stream_ = std::max(newest_stream_, stream);
    }
    at = std::min(end, bytes.size());
    coming_bytes_ = end - at;
  }
  held_ = bytes.substr(at);
  take(bytes.substr(begin, at - begin));
}

}  // namespace parley::gateway
