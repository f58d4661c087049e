#include "backup/backup_format.h"

#include <fcntl.h>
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
#include "base/os/atomic_file.h"
#include "base/text/format_size.h"

namespace parley::backup {
namespace {

using std::string_view_literals::operator""sv;

constexpr auto kHeadMark = "\x50\x2a\x4d\x18\x48\0\0\0PARLEYBACKUP"sv;
constexpr auto kTailMark = "\x51\x2a\x4d\x18\x20\0\0\0"sv;
constexpr auto kCountMark = "\x52\x2a\x4d\x18\x10\0\0\0"sv;
constexpr auto kBlobMark = "\x53\x2a\x4d\x18"sv;
constexpr std::uint32_t kFormatWithoutBlobs = 1;
constexpr std::uint32_t kFormat = 2;
constexpr std::size_t kCountBytes = 24;
constexpr std::size_t kBlobHeadBytes = 8;
constexpr std::size_t kHeadBytes = 80;
constexpr std::size_t kTailBytes = 40;
constexpr std::size_t kBufferBytes = 256UL * 1024;
constexpr int kMaxWindowLog = 24;

std::unexpected<std::string> damaged(std::string_view why) {
  return std::unexpected(fmt::format("the backup is damaged: {}", why));
}

class Checksum {
 public:
  Checksum() {
    base::ensure(sodium_init() >= 0, "libsodium can be used");
    crypto_generichash_init(&state_, nullptr, 0, crypto_generichash_BYTES);
  }
  void add(std::string_view bytes) {
    crypto_generichash_update(&state_, reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size());
  }
  [[nodiscard]] std::string tail() {
    std::array<unsigned char, crypto_generichash_BYTES> sum{};
    crypto_generichash_final(&state_, sum.data(), sum.size());
    return std::string(kTailMark).append(sum.begin(), sum.end());
  }

 private:
  crypto_generichash_state state_{};
};

std::string encode_head(const Contents& contents) {
  std::string head(kHeadMark);
  base::append_le(head, contents.blobs == 0 ? kFormatWithoutBlobs : kFormat);
  head.append(contents.cluster_id.bytes.begin(), contents.cluster_id.bytes.end());
  for (const std::uint64_t number : {contents.position.value(), contents.made_unix_ms, contents.state_bytes,
                                     contents.hash_version, contents.hash}) {
    base::append_le(head, number);
  }
  if (contents.blobs > 0) {
    base::append_le(head.append(kCountMark), contents.blobs);
    base::append_le(head, contents.blob_bytes);
  }
  return head;
}

// Each of these two functions returns the total size of a part of the backup, given the bytes of it that have
// arrived so far. The result can grow once the field that determines the size has arrived.
std::size_t size_of_head(std::string_view head) {
  const bool has_count =
      head.size() >= kHeadBytes && base::read_le<std::uint32_t>(head, kHeadMark.size()) == kFormat;
  return kHeadBytes + (has_count ? kCountBytes : 0);
}
std::size_t size_of_blob(std::string_view frame) {
  return kBlobHeadBytes +
         (frame.size() < kBlobHeadBytes ? 0 : base::read_le<std::uint32_t>(frame, kBlobMark.size()));
}

std::expected<Contents, std::string> decode_head(std::string_view head) {
  constexpr std::uint64_t kYear10000_ms = 253'402'300'800'000;
  base::ByteReader reader(head.substr(kHeadMark.size()));
  if (const auto format = reader.take<std::uint32_t>(); format != kFormat && format != kFormatWithoutBlobs) {
    return std::unexpected(
        fmt::format("the backup has format {}: it is of a later release, or damaged", format));
  }
  Contents contents;
  std::ranges::copy(reader.take_bytes(contents.cluster_id.bytes.size()), contents.cluster_id.bytes.begin());
  contents.position = base::Position(reader.take<std::uint64_t>());
  for (std::uint64_t* number :
       {&contents.made_unix_ms, &contents.state_bytes, &contents.hash_version, &contents.hash}) {
    *number = reader.take<std::uint64_t>();
  }
  if (head.size() > kHeadBytes && reader.take_bytes(kCountMark.size()) == kCountMark) {
    contents.blobs = reader.take<std::uint64_t>();
    contents.blob_bytes = reader.take<std::uint64_t>();
  }
  if (contents.made_unix_ms >= kYear10000_ms) {
    return damaged("it has no date");
  }
  return contents;
}

}  // namespace

std::string describe(const Contents& contents) {
  std::string files = contents.blobs == 0 ? "" : base::size_words(contents.blob_bytes) + " of files, ";
  if (contents.lacking_blobs > 0) {
    files += fmt::format("{} of their {} chunks missing, ", contents.lacking_blobs, contents.blobs);
  }
  return fmt::format("cluster {}, entry {}, {}made {:%Y-%m-%d %H:%M:%S} UTC, state hash {:016x}",
                     base::to_string(contents.cluster_id), contents.position.value(), files,
                     fmt::gmtime(static_cast<std::time_t>(contents.made_unix_ms / 1'000)), contents.hash);
}

struct Packer::State {
  Checksum checksum;
  std::unique_ptr<ZSTD_CCtx, decltype(&ZSTD_freeCCtx)> zstd{ZSTD_createCCtx(), ZSTD_freeCCtx};
  std::string buffer = std::string(kBufferBytes, '\0');
  std::string head;  // Emptied by the first call of pack().
  std::uint64_t left_bytes = 0;
  std::uint64_t left_blobs = 0;

  [[nodiscard]] std::string give_out(std::string bytes) {
    checksum.add(bytes);
    return left_bytes == 0 && left_blobs == 0 ? bytes + checksum.tail() : std::move(bytes);
  }
};

Packer::Packer(const Contents& contents) : state_(std::make_unique<State>()) {
  base::ensure(state_->zstd != nullptr, "Zstandard has memory");
  state_->head = encode_head(contents);
  state_->left_bytes = contents.state_bytes;
  state_->left_blobs = contents.blobs;
}

Packer::~Packer() = default;

std::string Packer::pack(std::string_view state) {
  base::ensure(!state.empty() && state.size() <= state_->left_bytes,
               "a state is as large as it was said to be");
  state_->left_bytes -= state.size();
  const bool is_last = state_->left_bytes == 0;
  std::string bytes = std::exchange(state_->head, {});
  ZSTD_inBuffer in{state.data(), state.size(), 0};
  for (std::size_t held_bytes = 0; in.pos < in.size || (is_last && held_bytes > 0);) {
    ZSTD_outBuffer out{state_->buffer.data(), kBufferBytes, 0};
    held_bytes = ZSTD_compressStream2(state_->zstd.get(), &out, &in, is_last ? ZSTD_e_end : ZSTD_e_continue);
    base::ensure(ZSTD_isError(held_bytes) == 0, "Zstandard has memory");
    bytes.append(state_->buffer, 0, out.pos);
  }
  return state_->give_out(std::move(bytes));
}

std::string Packer::pack_blob(std::string_view blob) {
  base::ensure(state_->left_bytes == 0 && state_->left_blobs > 0,
               "as many blobs as were said follow the state");
  --state_->left_blobs;
  std::string bytes(kBlobMark);
  base::append_le(bytes, static_cast<std::uint32_t>(blob.size()));
  return state_->give_out(std::move(bytes.append(blob)));
}

struct Unpacker::State {
  // Each consume method removes the bytes that belong to its part of the backup from the front of `bytes`.
  [[nodiscard]] Done take_head(std::string_view& bytes);
  [[nodiscard]] Done take_state(std::string_view& bytes);
  [[nodiscard]] Done take_blob(std::string_view& bytes);
  void fill(std::string& frame, std::size_t size_bytes, std::string_view& bytes);
  [[nodiscard]] Done give(std::string_view bytes);

  Checksum checksum;
  Sink sink;
  std::unique_ptr<ZSTD_DCtx, decltype(&ZSTD_freeDCtx)> zstd{ZSTD_createDCtx(), ZSTD_freeDCtx};
  std::string buffer = std::string(kBufferBytes, '\0');
  std::string head;
  std::optional<Contents> contents;  // Set once the header is complete.
  std::uint64_t given_bytes = 0;
  std::optional<std::uint64_t> left_blobs;  // Set once the state is complete.
  std::string blob;
  std::string tail;
};

void Unpacker::State::fill(std::string& frame, std::size_t size_bytes, std::string_view& bytes) {
  const std::string_view part = bytes.substr(0, size_bytes - frame.size());
  bytes.remove_prefix(part.size());
  frame.append(part);
  checksum.add(part);
}

Done Unpacker::State::give(std::string_view bytes) {
  return bytes.empty() ? Done()
                       : sink(bytes, std::exchange(given_bytes, given_bytes + bytes.size()), *contents);
}

Done Unpacker::State::take_head(std::string_view& bytes) {
  fill(head, size_of_head(head), bytes);
  if (!kHeadMark.starts_with(std::string_view(head).substr(0, kHeadMark.size()))) {
    return std::unexpected("this is not a backup of Parley, or its beginning is damaged");
  }
  if (head.size() == size_of_head(head)) {
    const auto decoded = decode_head(head);
    if (!decoded) {
      return std::unexpected(decoded.error());
    }
    contents = *decoded;
  }
  return {};
}

Done Unpacker::State::take_state(std::string_view& bytes) {
  ZSTD_inBuffer in{bytes.data(), bytes.size(), 0};
  ZSTD_outBuffer out{buffer.data(), kBufferBytes, 0};
  const std::size_t wanted_bytes = ZSTD_decompressStream(zstd.get(), &out, &in);
  if (ZSTD_isError(wanted_bytes) != 0 || out.pos > contents->state_bytes - given_bytes) {
    return damaged("it cannot be unpacked");
  }
  checksum.add(bytes.substr(0, in.pos));
  bytes.remove_prefix(in.pos);
  if (wanted_bytes == 0) {
    if (given_bytes + out.pos != contents->state_bytes) {
      return damaged("its state is cut short");
    }
    left_blobs = contents->blobs;
  }
  return give({buffer.data(), out.pos});
}

Done Unpacker::State::take_blob(std::string_view& bytes) {
  fill(blob, size_of_blob(blob), bytes);
  const std::uint64_t left_bytes = contents->blob_bytes - (given_bytes - contents->state_bytes);
  if (!kBlobMark.starts_with(blob.substr(0, kBlobMark.size())) ||
      size_of_blob(blob) - kBlobHeadBytes > std::min(base::kChunkBytes, left_bytes)) {
    return damaged("its files cannot be unpacked");
  }
  if (blob.size() < size_of_blob(blob)) {
    return {};
  }
  --*left_blobs;
  contents->lacking_blobs += blob.size() == kBlobHeadBytes ? 1U : 0U;
  return give(std::string_view(std::exchange(blob, {})).substr(kBlobHeadBytes));
}

Unpacker::Unpacker(Sink sink) : state_(std::make_unique<State>()) {
  base::ensure(state_->zstd != nullptr, "Zstandard has memory");
  ZSTD_DCtx_setParameter(state_->zstd.get(), ZSTD_d_windowLogMax, kMaxWindowLog);
  state_->sink = std::move(sink);
}

Unpacker::~Unpacker() = default;

Done Unpacker::take(std::string_view bytes) {
  while (!bytes.empty() && state_->left_blobs != 0) {
    const auto next = state_->left_blobs ? &State::take_blob
                      : state_->contents ? &State::take_state
                                         : &State::take_head;
    if (auto taken = std::invoke(next, state_, bytes); !taken) {
      return taken;
    }
  }
  if (state_->tail.append(bytes).size() > kTailBytes) {
    return damaged("something follows its end");
  }
  return {};
}

std::expected<Contents, std::string> Unpacker::finish() {
  if (state_->tail.size() < kTailBytes) {
    return damaged(state_->head.empty() ? "it is empty" : "it is cut short");
  }
  if (state_->tail != state_->checksum.tail()) {
    return damaged("its checksum is wrong");
  }
  return *state_->contents;
}

std::expected<Contents, std::string> unpack_file(const std::string& path, Unpacker::Sink sink) {
  const base::Descriptor file(path == "-" ? ::dup(STDIN_FILENO) : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  Unpacker unpacker(std::move(sink));
  std::string buffer(kBufferBytes, '\0');
  ssize_t got = -1;
  while (file.number() >= 0 && (got = ::read(file.number(), buffer.data(), buffer.size())) > 0) {
    if (const auto taken = unpacker.take({buffer.data(), static_cast<std::size_t>(got)}); !taken) {
      return std::unexpected(path + ": " + taken.error());
    }
  }
  if (got < 0) {
    return base::file_trouble("read", path);
  }
  const auto contents = unpacker.finish();
  return contents ? contents : std::unexpected(path + ": " + contents.error());
}

}  // namespace parley::backup
