// Every limit of Parley that a client can meet (docs/api.md). Those that apply uses are
// constants of the log's format version: changing one changes what a log means. Owned by: nobody, constants.
// Any thread.
#pragma once

#include <cstddef>
#include <cstdint>

namespace parley::base {

// Accounts
inline constexpr std::size_t kMaxNameBytes = 32;
inline constexpr std::size_t kMinPasswordBytes = 8;
inline constexpr std::size_t kMaxPasswordBytes = 128;
inline constexpr std::size_t kMaxGlobChars = 64;
inline constexpr std::size_t kMaxGlobNamesLookedAt = 10'000;

// Sessions
inline constexpr std::size_t kMaxSessionsPerAccount = 20;
inline constexpr std::int64_t kSessionLifetime_ms = 30LL * 24 * 3600 * 1000;  // of cluster time

// Links that invite, or reset a password
inline constexpr std::size_t kMaxLinks = 200;
inline constexpr std::uint32_t kMaxLinkUses = 1'000;
inline constexpr std::uint32_t kMaxLinkDays = 30;

// Messages
inline constexpr std::size_t kMaxBodyBytes = 16'384;
inline constexpr std::size_t kMaxIdsPerRequest = 1'000;
inline constexpr std::size_t kMaxRowsPerCommand = 500;  // rule 9; a set of ids: its 1,000

inline constexpr std::int64_t kEditTime_ms = 24LL * 3600 * 1000;  // from sent_at
inline constexpr std::size_t kMaxEdits = 20;
inline constexpr std::size_t kMaxReactions = 400;  // to one message
inline constexpr std::size_t kMaxEmojis = 20;      // different ones among them
inline constexpr std::size_t kMaxEmojiBytes = 40;
inline constexpr std::size_t kMaxPins = 50;        // of one conversation
inline constexpr std::size_t kMaxMentions = 50;    // of one message; later ones are text
inline constexpr std::size_t kMaxNamesShown = 20;  // of who reacted, or read

// Rooms and profiles
inline constexpr std::size_t kMaxShownNameChars = 64;
inline constexpr std::size_t kMaxLineChars = 250;  // a topic, a line about oneself, a search
inline constexpr std::size_t kMaxRoomMembers = 10'000;
inline constexpr std::size_t kMaxRoomsPerAccount = 1'000;
inline constexpr std::size_t kMaxMembersPerChange = 200;
inline constexpr std::size_t kMaxUnreadCounted = 1'000;  // in one room

// Files
inline constexpr std::uint64_t kChunkBytes = 262'144;
inline constexpr std::uint64_t kMaxFileBytes = 1ULL << 30U;  // whatever an admin allows
inline constexpr std::uint64_t kMinChargedBytes = 4'096;     // what the smallest takes of a disk
inline constexpr std::size_t kMaxFileNameBytes = 255;        // and of its type
inline constexpr std::size_t kMaxFilesPerMessage = 10;
inline constexpr std::size_t kMaxFileUses = 100;  // each is looked at to tell who may read it
inline constexpr std::int64_t kUploadLifetime_ms =
    24LL * 3600 * 1000;  // of cluster time, from its last chunk
inline constexpr std::int64_t kUnusedFileLifetime_ms = 10LL * 60 * 1000;  // from the end of its last use

// Pages
inline constexpr std::int32_t kDefaultPageSize = 50;
inline constexpr std::int32_t kMaxPageSize = 500;
inline constexpr std::size_t kMaxPageBytes = 1'048'576;

// Requests
inline constexpr std::size_t kMaxRequestBytes = 1'048'576;
inline constexpr std::int64_t kDefaultDeadline_ms = 10'000;
inline constexpr std::int64_t kMaxDeadline_ms = 60'000;
inline constexpr std::int64_t kNoLeaderAnswer_ms =
    2'000;  // with no leader for this long: UNAVAILABLE at once

// Results of writes, kept for retries
inline constexpr std::int64_t kResultLifetime_ms = 24LL * 3600 * 1000;  // of cluster time
inline constexpr std::int64_t kMaxResults = 20'000'000;
inline constexpr std::int64_t kMaxRequestIdAhead_ms = 60'000;

// Watches
inline constexpr std::int64_t kWatchHeartbeat_ms = 2'000;

}  // namespace parley::base
