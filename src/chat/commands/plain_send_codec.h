// Encodes and decodes a plain send, which is a SendMessage without files and mentions, directly in protobuf's
// wire format. This shortcut exists for speed: most sends are plain, and every node decodes each send. The
// general codec (chat/commands/command_codec.cc) gives the same results, but allocates memory for each nested
// message and each string. Private to src/chat. Thread-safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "chat/commands/message_commands.h"

namespace parley::chat {

[[nodiscard]] inline bool is_plain(const SendMessage& send) { return send.files.empty() && !send.mentions; }

// Returns the serialized parley.internal.v1.Command. `send` must be plain.
[[nodiscard]] std::string encode_plain_send(const SendMessage& send);

// Decodes the form that encode_plain_send() produces. If the result is nullopt, `bytes` may still be a valid
// command, so the caller must then try the general codec.
[[nodiscard]] std::optional<SendMessage> decode_plain_send(std::string_view bytes);

}  // namespace parley::chat
