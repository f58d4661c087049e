// The limits that apply uses beyond base/limits.h. Constants of the format: changing one changes what a log
// means, so nothing but a test opens a state with others. Owned by: nobody, constants. Any thread.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/limits.h"

namespace parley::chat {

// Use extends a session, but not more often. Of cluster time.
inline constexpr std::int64_t kSessionRenewal_ms = 24LL * 3600 * 1000;

// Wrong passwords that count at one time (docs/people.md). Where an account is at home, only the first limit
// holds, so that nobody elsewhere can lock its owner out.
inline constexpr std::int64_t kGuessLifetime_ms = 15LL * 60 * 1000;
inline constexpr std::size_t kGuessesOfNetworkAtName = 10;
inline constexpr std::size_t kGuessesOfNetwork = 50;
inline constexpr std::size_t kGuessesUntilSiege = 20;  // at a name; from then on each network has one
inline constexpr std::size_t kGuessesAtName = 100;
inline constexpr std::size_t kHomesOfAccount = 10;

// The following limits apply from state format 4 on.

// An incomplete upload reserves space without using a disk, so the reservation ends this long after the last
// new chunk. Measured in cluster time.
inline constexpr std::int64_t kStalledUploadLifetime_ms = 15LL * 60 * 1000;
// Other members can add a person to only this many rooms in total. The rest of base::kMaxRoomsPerAccount is
// reserved for the person's own choices and for admins.
inline constexpr std::size_t kMaxRoomsWhenAdded = 900;
// The number of rooms that one member can add a person to before the person has read or muted them.
inline constexpr std::size_t kMaxPendingAdditions = 200;
// base::kMaxPins counts the pins that the caller sees. This limit bounds all pins of one conversation.
inline constexpr std::size_t kMaxPinsIncludingHidden = 250;

struct FormatLimits {
  std::int64_t max_results = base::kMaxResults;
  std::size_t forget_at_once = 64;  // results beyond max_results, with each new one
  std::size_t max_rows_per_command = base::kMaxRowsPerCommand;
  std::size_t max_peers_told_at_once = 400;            // that an account is gone
  std::int64_t max_events = 100'000;                   // rows of table event
  std::int64_t max_events_bytes = 64LL * 1024 * 1024;  // of their details
  std::size_t max_events_dropped_at_once = 400;
  std::uint64_t max_replay_positions = 1'000'000;  // a replay scans messages by id
  std::int64_t max_audit_entries = 100'000;        // of each shelf
};

}  // namespace parley::chat
