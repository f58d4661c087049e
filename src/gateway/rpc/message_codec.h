// Converts RPC messages between the client's encoding (JSON or protobuf) and the protobuf bytes that the
// service uses, and adds or removes envelopes. An envelope consists of a flag byte, a four-byte big-endian
// length and the message. gRPC and Connect streams use the same envelope format.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/error.h"
#include "gateway/rpc/rpc_method.h"

namespace parley::gateway {

enum class Codec : std::uint8_t { json, proto };

// The message of a request, as the client sent it.
struct RequestMessage {
  std::string bytes;
  Codec codec = Codec::proto;
  bool is_gzip = false;
};

// Converts a request from the client's codec to protobuf bytes. Fails if the JSON is malformed.
[[nodiscard]] base::Result<std::string> to_proto(const RpcMethod& method, Codec codec, std::string message);
// Converts a response from protobuf bytes to the client's codec.
[[nodiscard]] std::string from_proto(const RpcMethod& method, Codec codec, std::string response);

inline constexpr std::size_t kEnvelopeHeaderBytes = 5;
[[nodiscard]] std::string envelope(std::uint8_t flags, std::string_view message);
// Returns the message length from an envelope's header. `envelope` must hold at least the five header bytes.
[[nodiscard]] std::size_t envelope_message_bytes(std::string_view envelope);
inline constexpr char kCompressedFlag = 0x01;
// Extracts the message from a request body that holds exactly one envelope. `has_gzip_header` says whether
// the request's headers announce gzip. If they do, the envelope's flag says whether this message is
// compressed.
[[nodiscard]] base::Result<RequestMessage> open_envelope(std::string body, Codec codec, bool has_gzip_header);

[[nodiscard]] std::string base64(std::string_view bytes);  // Without padding.

}  // namespace parley::gateway
