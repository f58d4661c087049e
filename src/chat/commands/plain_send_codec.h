// Encodes and decodes a plain send, which is a SendMessage without files and mentions, directly in protobuf's
// wire format. Almost every entry of the log is such a command, and every node decodes it. The general codec
// (chat/commands/command_codec.cc) gives the same results, but allocates memory for each nested message and
// each string. Private to src/chat. Thread-safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "chat/commands/message_commands.h"

namespace parley::chat {

[[nodiscard]] inline bool is_plain(const SendMessage& send) { return send.files.empty() && !send.mentions; }

// Returns the serialized parley.internal.v1.Command. `send` must be plain.
[[nodiscard]] std::string encode_plain_send(const SendMessage& send);

// Returns nullopt unless `bytes` has the form that encode_plain_send() produces. Other bytes may still be a
// valid command, so the caller must then try the general codec.
[[nodiscard]] std::optional<SendMessage> decode_plain_send(std::string_view bytes);

}  // namespace parley::chat
