#include "gateway/http/gzip.h"

#define ZLIB_CONST  // Makes zlib's input pointer const.
#include <zlib.h>

#include <algorithm>
#include <memory>

#include "base/ensure.h"

namespace parley::gateway {

std::expected<std::string, GunzipError> gunzip(std::string_view compressed, std::size_t max_bytes) {
  constexpr int kGzipWindowBits = 16 + MAX_WBITS;  // Adding 16 selects the gzip header and trailer.
  constexpr std::size_t kFirstBufferBytes = 4'096;
  z_stream stream{};
  base::ensure(inflateInit2(&stream, kGzipWindowBits) == Z_OK, "zlib could not allocate its state");
  const std::unique_ptr<z_stream, int (*)(z_stream*)> end_stream(&stream, inflateEnd);
  stream.next_in = reinterpret_cast<const Bytef*>(compressed.data());
  stream.avail_in = static_cast<uInt>(compressed.size());
  std::string inflated;
  std::size_t used_bytes = 0;
  while (true) {
    if (used_bytes == inflated.size()) {
      // Grow the buffer, to at most one byte more than the limit. If that extra byte is filled, the data
      // exceeds the limit.
      inflated.resize(std::min(std::max(kFirstBufferBytes, 2 * used_bytes), max_bytes + 1));
    }
    stream.next_out = reinterpret_cast<Bytef*>(inflated.data() + used_bytes);
    stream.avail_out = static_cast<uInt>(inflated.size() - used_bytes);
    const int status = inflate(&stream, Z_NO_FLUSH);
    used_bytes = inflated.size() - stream.avail_out;
    if (used_bytes > max_bytes) {
      return std::unexpected(GunzipError::too_large);
    }
    if (status == Z_STREAM_END && stream.avail_in == 0) {
      inflated.resize(used_bytes);
      return inflated;
    }
    // Gzip data may consist of several members, one after the other.
    if ((status == Z_STREAM_END ? inflateReset(&stream) : status) != Z_OK) {
      return std::unexpected(GunzipError::corrupt);
    }
  }
}

}  // namespace parley::gateway
