// Encodes PeerMessages into frames (parley.internal.v1.PeerFrame) and decodes them. One frame holds many
// messages.
#pragma once

#include <cstddef>
#include <expected>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "node/peer/peer_message.h"

namespace parley::node {

// The sender starts a new frame when the next message would make the current frame exceed this size. A
// message that is larger than this gets a frame of its own.
inline constexpr std::size_t kFrameTarget_bytes = 1024UL * 1024;
// A receiver rejects a frame that exceeds this size. Any single message fits within this limit, including an
// append of max_append_size_bytes and a command of kMaxRequestBytes.
inline constexpr std::size_t kMaxFrame_bytes = 8UL * 1024 * 1024;

// Estimates how many bytes `message` adds to a frame, for sizing frames and limiting queues. The estimate
// counts bulk data, such as log entries and blobs, in full, but leaves out some small fields.
[[nodiscard]] std::size_t estimated_size_bytes(const PeerMessage& message);

[[nodiscard]] std::string encode_frame(std::span<const PeerMessage> messages);

// Decodes and validates untrusted bytes. If any message is invalid, the whole frame is rejected, and the
// error describes the problem.
[[nodiscard]] std::expected<std::vector<PeerMessage>, std::string> decode_frame(std::string_view frame);

}  // namespace parley::node
