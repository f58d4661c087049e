#include "gateway/http/idle_stream_reset_filter.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <utility>

namespace parley::gateway {
namespace {

constexpr std::size_t kHttp2FrameHeaderBytes = 9;
constexpr std::size_t kRstStreamPayloadBytes = 4;

std::uint32_t read_big_endian(std::string_view bytes) {
  std::uint32_t number = 0;
  for (const char c : bytes) {
    number = (number << 8U) | static_cast<unsigned char>(c);
  }
  return number;
}

}  // namespace

void IdleStreamResetFilter::filter(std::string_view bytes,
                                   const std::function<void(std::string_view)>& emit) {
  std::string joined;
  if (!partial_frame_.empty()) {
    joined = std::exchange(partial_frame_, {});
    bytes = joined.append(bytes);
  }
  std::size_t begin = 0;  // Offset of the first byte that has not been emitted yet.
  std::size_t offset = std::min(frame_remaining_bytes_, bytes.size());
  frame_remaining_bytes_ -= offset;
  while (bytes.size() - offset >= kHttp2FrameHeaderBytes) {
    const std::string_view head = bytes.substr(offset, kHttp2FrameHeaderBytes);
    const std::size_t end = offset + kHttp2FrameHeaderBytes + read_big_endian(head.substr(0, 3));
    const auto type = static_cast<std::uint8_t>(head[3]);
    const std::uint32_t stream = read_big_endian(head.substr(5)) & 0x7fffffffU;
    if (type == NGHTTP2_RST_STREAM && stream > highest_stream_id_ && stream % 2 == 1 &&
        end == offset + kHttp2FrameHeaderBytes + kRstStreamPayloadBytes) {
      if (end > bytes.size()) {
        break;
      }
      emit(bytes.substr(begin, offset - begin));
      begin = is_enabled_ ? end : offset;
    } else if (type == NGHTTP2_HEADERS) {
      highest_stream_id_ = std::max(highest_stream_id_, stream);
    }
    offset = std::min(end, bytes.size());
    frame_remaining_bytes_ = end - offset;
  }
  partial_frame_ = bytes.substr(offset);
  emit(bytes.substr(begin, offset - begin));
}

}  // namespace parley::gateway
