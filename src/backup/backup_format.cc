#include "backup/backup_format.h"

#include <fmt/chrono.h>
#include <sodium.h>
#include <zstd.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/byte_reader.h"
#include "base/ensure.h"
#include "base/hex.h"
#include "base/limits.h"
#include "base/text/format_size.h"

namespace parley::backup {
namespace {

using std::string_view_literals::operator""sv;

constexpr auto kHeaderMagic = "\x50\x2a\x4d\x18\x48\0\0\0PARLEYBACKUP"sv;
constexpr auto kTrailerMagic = "\x51\x2a\x4d\x18\x20\0\0\0"sv;
constexpr auto kCountMagic = "\x52\x2a\x4d\x18\x10\0\0\0"sv;
constexpr auto kBlobMagic = "\x53\x2a\x4d\x18"sv;
constexpr std::uint32_t kFormatWithoutBlobs = 1;
constexpr std::uint32_t kFormat = 2;
constexpr std::size_t kCountBytes = 24;
constexpr std::size_t kBlobHeaderBytes = 8;
constexpr std::size_t kHeaderBytes = 80;
constexpr std::size_t kTrailerBytes = 40;
constexpr std::size_t kBufferBytes = 256UL * 1024;
constexpr int kMaxWindowLog = 24;

std::unexpected<std::string> damaged(std::string_view reason) {
  return std::unexpected(fmt::format("the backup is damaged: {}", reason));
}

class Checksum {
 public:
  Checksum() {
    base::ensure(sodium_init() >= 0, "libsodium must initialize");
    crypto_generichash_init(&state_, nullptr, 0, crypto_generichash_BYTES);
  }
  void add(std::string_view bytes) {
    crypto_generichash_update(&state_, reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size());
  }
  [[nodiscard]] std::string trailer() {
    std::array<unsigned char, crypto_generichash_BYTES> sum{};
    crypto_generichash_final(&state_, sum.data(), sum.size());
    return std::string(kTrailerMagic).append(sum.begin(), sum.end());
  }

 private:
  crypto_generichash_state state_{};
};

std::string encode_header(const Contents& contents) {
  std::string header(kHeaderMagic);
  base::append_le(header, contents.blobs == 0 ? kFormatWithoutBlobs : kFormat);
  header.append(contents.cluster_id.bytes.begin(), contents.cluster_id.bytes.end());
  for (const std::uint64_t number : {contents.position.value(), contents.created_unix_ms,
                                     contents.state_bytes, contents.hash_version, contents.hash}) {
    base::append_le(header, number);
  }
  if (contents.blobs > 0) {
    base::append_le(header.append(kCountMagic), contents.blobs);
    base::append_le(header, contents.blob_bytes);
  }
  return header;
}

// header_size() returns the full size of the backup's header, and blob_frame_size() that of a blob's frame.
// The argument holds the bytes that have arrived so far. The size depends on a field near the start. Until
// that field has arrived, the functions return the minimum size, so call them again when more bytes arrive.
std::size_t header_size(std::string_view header) {
  const bool has_count =
      header.size() >= kHeaderBytes && base::read_le<std::uint32_t>(header, kHeaderMagic.size()) == kFormat;
  return kHeaderBytes + (has_count ? kCountBytes : 0);
}
std::size_t blob_frame_size(std::string_view frame) {
  return kBlobHeaderBytes +
         (frame.size() < kBlobHeaderBytes ? 0 : base::read_le<std::uint32_t>(frame, kBlobMagic.size()));
}

std::expected<Contents, std::string> decode_header(std::string_view header) {
  constexpr std::uint64_t kYear10000_ms = 253'402'300'800'000;
  base::ByteReader reader(header.substr(kHeaderMagic.size()));
  if (const auto format = reader.take<std::uint32_t>(); format != kFormat && format != kFormatWithoutBlobs) {
    return std::unexpected(
        fmt::format("the backup has unknown format {}: it comes from a newer release or is damaged", format));
  }
  Contents contents;
  std::ranges::copy(reader.take_bytes(contents.cluster_id.bytes.size()), contents.cluster_id.bytes.begin());
  contents.position = base::Position(reader.take<std::uint64_t>());
  for (std::uint64_t* number :
       {&contents.created_unix_ms, &contents.state_bytes, &contents.hash_version, &contents.hash}) {
    *number = reader.take<std::uint64_t>();
  }
  if (header.size() > kHeaderBytes && reader.take_bytes(kCountMagic.size()) == kCountMagic) {
    contents.blobs = reader.take<std::uint64_t>();
    contents.blob_bytes = reader.take<std::uint64_t>();
  }
  if (contents.created_unix_ms >= kYear10000_ms) {
    return damaged("its creation time is invalid");
  }
  return contents;
}

}  // namespace

std::string describe(const Contents& contents) {
  std::string files = contents.blobs == 0 ? "" : base::format_size(contents.blob_bytes) + " of files, ";
  if (contents.missing_blobs > 0) {
    files += fmt::format("{} of their {} chunks missing, ", contents.missing_blobs, contents.blobs);
  }
  return fmt::format("cluster {}, entry {}, {}made {:%Y-%m-%d %H:%M:%S} UTC, state hash {:016x}",
                     base::to_string(contents.cluster_id), contents.position.value(), files,
                     fmt::gmtime(static_cast<std::time_t>(contents.created_unix_ms / 1'000)), contents.hash);
}

struct Packer::State {
  Checksum checksum;
  std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> zstd{ZSTD_createCCtx(), ZSTD_freeCCtx};
  std::string buffer = std::string(kBufferBytes, '\0');
  std::string header;  // The backup's encoded header, until the first call of pack() emits it.
  std::uint64_t remaining_bytes = 0;
  std::uint64_t remaining_blobs = 0;

  [[nodiscard]] std::string emit(std::string bytes) {
    checksum.add(bytes);
    return remaining_bytes == 0 && remaining_blobs == 0 ? bytes + checksum.trailer() : std::move(bytes);
  }
};

Packer::Packer(const Contents& contents) : state_(std::make_unique<State>()) {
  base::ensure(state_->zstd != nullptr, "Zstandard must be able to allocate a context");
  state_->header = encode_header(contents);
  state_->remaining_bytes = contents.state_bytes;
  state_->remaining_blobs = contents.blobs;
}

Packer::~Packer() = default;

std::string Packer::pack(std::string_view state) {
  base::ensure(!state.empty() && state.size() <= state_->remaining_bytes,
               "state data must be nonempty and must not exceed the declared size");
  state_->remaining_bytes -= state.size();
  const bool is_last = state_->remaining_bytes == 0;
  std::string bytes = std::exchange(state_->header, {});
  ZSTD_inBuffer in{state.data(), state.size(), 0};
  for (std::size_t buffered_bytes = 0; in.pos < in.size || (is_last && buffered_bytes > 0);) {
    ZSTD_outBuffer out{state_->buffer.data(), kBufferBytes, 0};
    buffered_bytes =
        ZSTD_compressStream2(state_->zstd.get(), &out, &in, is_last ? ZSTD_e_end : ZSTD_e_continue);
    base::ensure(ZSTD_isError(buffered_bytes) == 0, "Zstandard compression must not fail");
    bytes.append(state_->buffer, 0, out.pos);
  }
  return state_->emit(std::move(bytes));
}

std::string Packer::pack_blob(std::string_view blob) {
  base::ensure(state_->remaining_bytes == 0 && state_->remaining_blobs > 0,
               "blobs must follow the state and must not exceed the declared count");
  --state_->remaining_blobs;
  std::string bytes(kBlobMagic);
  base::append_le(bytes, static_cast<std::uint32_t>(blob.size()));
  return state_->emit(std::move(bytes.append(blob)));
}

struct Unpacker::State {
  // Each consume method removes the bytes that belong to its part of the backup from the front of `bytes`.
  [[nodiscard]] Status consume_header(std::string_view& bytes);
  [[nodiscard]] Status consume_state(std::string_view& bytes);
  [[nodiscard]] Status consume_blob(std::string_view& bytes);
  void fill(std::string& frame, std::size_t size_bytes, std::string_view& bytes);
  [[nodiscard]] Status send_to_sink(std::string_view bytes);

  Checksum checksum;
  Sink sink;
  std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> zstd{ZSTD_createDCtx(), ZSTD_freeDCtx};
  std::string buffer = std::string(kBufferBytes, '\0');
  std::string header;
  std::optional<Contents> contents;  // Set once the header is complete.
  std::uint64_t delivered_bytes = 0;
  std::optional<std::uint64_t> remaining_blobs;  // Set once the state is complete.
  std::string blob;
  std::string trailer;
};

void Unpacker::State::fill(std::string& frame, std::size_t size_bytes, std::string_view& bytes) {
  const std::string_view part = bytes.substr(0, size_bytes - frame.size());
  bytes.remove_prefix(part.size());
  frame.append(part);
  checksum.add(part);
}

Status Unpacker::State::send_to_sink(std::string_view bytes) {
  return bytes.empty()
             ? Status()
             : sink(bytes, std::exchange(delivered_bytes, delivered_bytes + bytes.size()), *contents);
}

Status Unpacker::State::consume_header(std::string_view& bytes) {
  fill(header, header_size(header), bytes);
  if (!kHeaderMagic.starts_with(std::string_view(header).substr(0, kHeaderMagic.size()))) {
    return std::unexpected("this is not a Parley backup, or its header is damaged");
  }
  if (header.size() == header_size(header)) {
    const auto decoded = decode_header(header);
    if (!decoded) {
      return std::unexpected(decoded.error());
    }
    contents = *decoded;
  }
  return {};
}

Status Unpacker::State::consume_state(std::string_view& bytes) {
  ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
  ZSTD_outBuffer out{buffer.data(), kBufferBytes, 0};
  const std::size_t wanted_bytes = ZSTD_decompressStream(zstd.get(), &out, &in);
  if (ZSTD_isError(wanted_bytes) != 0 || out.pos > contents->state_bytes - delivered_bytes) {
    return damaged("it cannot be decompressed");
  }
  checksum.add(bytes.substr(0, in.pos));
  bytes.remove_prefix(in.pos);
  if (wanted_bytes == 0) {
    if (delivered_bytes + out.pos != contents->state_bytes) {
      return damaged("its state is truncated");
    }
    remaining_blobs = contents->blobs;
  }
  return send_to_sink({buffer.data(), out.pos});
}

Status Unpacker::State::consume_blob(std::string_view& bytes) {
  fill(blob, blob_frame_size(blob), bytes);
  const std::uint64_t remaining_bytes = contents->blob_bytes - (delivered_bytes - contents->state_bytes);
  if (!kBlobMagic.starts_with(blob.substr(0, kBlobMagic.size())) ||
      blob_frame_size(blob) - kBlobHeaderBytes > std::min(base::kChunkBytes, remaining_bytes)) {
    return damaged("its files cannot be unpacked");
  }
  if (blob.size() < blob_frame_size(blob)) {
    return {};
  }
  --*remaining_blobs;
  contents->missing_blobs += blob.size() == kBlobHeaderBytes ? 1U : 0U;
  return send_to_sink(std::string_view(std::exchange(blob, {})).substr(kBlobHeaderBytes));
}

Unpacker::Unpacker(Sink sink) : state_(std::make_unique<State>()) {
  base::ensure(state_->zstd != nullptr, "Zstandard must be able to allocate a context");
  ZSTD_DCtx_setParameter(state_->zstd.get(), ZSTD_d_windowLogMax, kMaxWindowLog);
  state_->sink = std::move(sink);
}

Unpacker::~Unpacker() = default;

Status Unpacker::feed(std::string_view bytes) {
  while (!bytes.empty() && state_->remaining_blobs != 0) {
    const auto next = state_->remaining_blobs ? &State::consume_blob
                      : state_->contents      ? &State::consume_state
                                              : &State::consume_header;
    if (auto consumed = std::invoke(next, state_, bytes); !consumed) {
      return consumed;
    }
  }
  if (state_->trailer.append(bytes).size() > kTrailerBytes) {
    return damaged("it has unexpected data after its end");
  }
  return {};
}

std::expected<Contents, std::string> Unpacker::finish() {
  if (state_->trailer.size() < kTrailerBytes) {
    return damaged(state_->header.empty() ? "it is empty" : "it is truncated");
  }
  if (state_->trailer != state_->checksum.trailer()) {
    return damaged("its checksum does not match");
  }
  return *state_->contents;
}

}  // namespace parley::backup
