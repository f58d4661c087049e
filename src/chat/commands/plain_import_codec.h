// Encodes and decodes a plain ImportMessage, which has only text and no `details`, directly in protobuf's
// wire format. Most imported messages are plain. The general codec (chat/commands/command_codec.cc) gives
// the same results, but is slower because it uses reflection. Private to src/chat. Thread-safe.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "chat/commands/import_commands.h"

namespace parley::chat {

[[nodiscard]] inline bool is_plain(const ImportMessage& message) { return !message.details; }

// Returns the serialized parley.internal.v1.Command. `message` must be plain.
[[nodiscard]] std::string encode_plain_import(const ImportMessage& message);

// Decodes the form that encode_plain_import() produces. If the result is nullopt, `bytes` may still be a
// valid command, so the caller must then try the general codec.
[[nodiscard]] std::optional<ImportMessage> decode_plain_import(std::string_view bytes);

}  // namespace parley::chat
