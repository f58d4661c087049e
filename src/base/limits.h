// Limits that a client can run into (docs/api.md). The limits that the state machine uses are part of the
// log's format: changing one of them changes the result of applying an existing log.
#pragma once

#include <cstddef>
#include <cstdint>

namespace parley::base {

// Accounts
inline constexpr std::size_t kMaxNameBytes = 32;
inline constexpr std::size_t kMinPasswordBytes = 8;
inline constexpr std::size_t kMaxPasswordBytes = 128;
inline constexpr std::size_t kMaxGlobChars = 64;
inline constexpr std::size_t kMaxGlobNamesScanned = 10'000;

// Sessions
inline constexpr std::size_t kMaxSessionsPerAccount = 20;
// Counted from the session's creation or last renewal, in cluster time.
inline constexpr std::int64_t kSessionLifetime_ms = 30LL * 24 * 3600 * 1000;

// Invitation links and password reset links
inline constexpr std::size_t kMaxLinks = 200;
inline constexpr std::uint32_t kMaxLinkUses = 1'000;
inline constexpr std::uint32_t kMaxLinkDays = 30;

// Messages
inline constexpr std::size_t kMaxBodyBytes = 16'384;
inline constexpr std::size_t kMaxIdsPerRequest = 1'000;
// The approximate number of rows that one command may change. Some commands have other limits
// (docs/protocol.md, rule 9). For example, a command that lists message ids may change up to
// kMaxIdsPerRequest messages.
inline constexpr std::size_t kMaxRowsPerCommand = 500;

// For how long the author of a message can edit or retract it, counted from the message's sent_at.
inline constexpr std::int64_t kEditTime_ms = 24LL * 3600 * 1000;
inline constexpr std::size_t kMaxEdits = 20;
inline constexpr std::size_t kMaxReactions = 400;  // Per message.
inline constexpr std::size_t kMaxEmojis = 20;      // Distinct emojis among one message's reactions.
inline constexpr std::size_t kMaxEmojiBytes = 40;
inline constexpr std::size_t kMaxPins = 50;      // Per conversation. See also chat::kMaxPinsIncludingHidden.
inline constexpr std::size_t kMaxMentions = 50;  // Per message. Further mentions are treated as plain text.
// The most names shown in a list of the users who reacted to a message, or who read it.
inline constexpr std::size_t kMaxNamesShown = 20;

// Rooms and profiles
inline constexpr std::size_t kMaxDisplayNameChars = 64;
// For a room topic, a profile's "about" text, a hook's description and a search query.
inline constexpr std::size_t kMaxLineChars = 250;
inline constexpr std::size_t kMaxRoomMembers = 10'000;
inline constexpr std::size_t kMaxRoomsPerAccount = 1'000;
inline constexpr std::size_t kMaxMembersPerChange = 200;
inline constexpr std::size_t kMaxUnreadCounted = 1'000;  // Unread and mention counts stop at this number.

// Files
inline constexpr std::uint64_t kChunkBytes = 262'144;
inline constexpr std::uint64_t kMaxFileBytes = 1ULL << 30U;  // An admin cannot set a higher limit than this.
// The storage limits count every file as at least this size, because even a tiny file occupies this much
// space on disk.
inline constexpr std::uint64_t kMinChargedBytes = 4'096;
inline constexpr std::size_t kMaxFileNameBytes = 255;  // Also limits the file's media type.
inline constexpr std::size_t kMaxFilesPerMessage = 10;
// The most messages, accounts and rooms that may use one file. The number is limited because an access check
// examines each use.
inline constexpr std::size_t kMaxFileUses = 100;
// How long a complete upload that has not been used yet is kept after its last chunk, in cluster time. An
// incomplete upload expires sooner (see chat::kStalledUploadLifetime_ms).
inline constexpr std::int64_t kUploadLifetime_ms = 24LL * 3600 * 1000;
// How long a file is kept after its last use has ended.
inline constexpr std::int64_t kUnusedFileLifetime_ms = 10LL * 60 * 1000;

// Pagination
inline constexpr std::int32_t kDefaultPageSize = 50;
inline constexpr std::int32_t kMaxPageSize = 500;
inline constexpr std::size_t kMaxPageBytes = 1'048'576;

// Requests
inline constexpr std::size_t kMaxRequestBytes = 1'048'576;
inline constexpr std::int64_t kDefaultDeadline_ms = 10'000;
inline constexpr std::int64_t kMaxDeadline_ms = 60'000;
// Once a node has had no leader for this long, it no longer waits for one: each write or linearizable read
// fails immediately with UNAVAILABLE.
inline constexpr std::int64_t kNoLeaderTimeout_ms = 2'000;

// Stored results of writes, which are kept to answer retries
inline constexpr std::int64_t kStoredResultLifetime_ms = 24LL * 3600 * 1000;  // Measured in cluster time.
inline constexpr std::int64_t kMaxStoredResults = 20'000'000;
// How far a request id's time may be in the future.
inline constexpr std::int64_t kMaxRequestIdAhead_ms = 60'000;

// Watches
inline constexpr std::int64_t kWatchHeartbeat_ms = 2'000;

}  // namespace parley::base
