// The digest of a request's content, which distinguishes a retry from a different request that reuses the
// request id. The digest is the first 8 bytes of the BLAKE2b-128 hash of a canonical encoding. It does not
// cover passwords, the caller's session or the request id.
#pragma once

#include <cstdint>

#include "chat/commands/command.h"

namespace parley::chat {

// Returns the digest of the command's content, or 0 for a command without a request key.
//
// The canonical encoding is the command's number in command.proto (1 byte), followed by its fields in the
// order of their field numbers. Numbers are little-endian, and strings and lists are preceded by their length
// in 4 bytes. The request key, the principal, the origin, the mentions and all values derived from a password
// are omitted. Some commands omit further fields, such as the encrypted secret of a second factor (see
// chat/commands/request_digest.cc).
[[nodiscard]] std::uint64_t content_digest(const Command& command);

}  // namespace parley::chat
