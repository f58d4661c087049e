// How messages of calls are written: as JSON or protobuf, bare or in an envelope, which is the same in
// Connect's streams and in gRPC: a flag byte, the length in four, the message. Private to gateway. Owned by:
// nobody. Any thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"
#include "gateway/callee.h"

namespace parley::gateway {

enum class Codec : std::uint8_t { json, proto };

// The message of a request, as the client sent it.
struct RequestMessage {
  std::string bytes;
  Codec codec = Codec::proto;
  bool is_gzip = false;
};

// What the client sent, as the protobuf bytes that the service takes.
[[nodiscard]] base::Result<std::string> to_proto(const Callee& callee, Codec codec, std::string message);
// What was answered, in the client's codec.
[[nodiscard]] std::string from_proto(const Callee& callee, Codec codec, std::string response);

inline constexpr std::size_t kEnvelopeBytes = 5;
[[nodiscard]] std::string envelope(std::uint8_t flags, std::string_view message);
// The length that an envelope tells, which is there as far as its fifth byte.
[[nodiscard]] std::size_t told_bytes(std::string_view envelope);
inline constexpr char kCompressedFlag = 0x01;
// Returns the one message of a request. `has_gzip_header` says whether the request's headers announce gzip;
// the envelope's flag then says whether this message uses it.
[[nodiscard]] base::Result<RequestMessage> open_envelope(std::string body, Codec codec, bool has_gzip_header);

[[nodiscard]] std::string base64(std::string_view bytes);  // without padding

}  // namespace parley::gateway
