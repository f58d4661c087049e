// The limits that the state machine uses in addition to those in base/limits.h. They are part of the state
// format: changing a value would change the meaning of existing logs. Only tests open a state with other
// FormatLimits.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/limits.h"

namespace parley::chat {

// Using a session extends its lifetime, but at most once in this interval of cluster time.
inline constexpr std::int64_t kSessionRenewalInterval_ms = 24LL * 3600 * 1000;

// The login rate limit (docs/people.md). A failed login counts for kFailedLoginLifetime_ms, and further
// attempts are refused while one of the limits below is reached. A "network" is an IPv4 address or an IPv6
// /64 prefix. Only the first limit applies to a known address of the account, so that an attacker at another
// address cannot lock the owner out.
inline constexpr std::int64_t kFailedLoginLifetime_ms = 15LL * 60 * 1000;
inline constexpr std::size_t kMaxFailedLoginsPerNetworkAndName = 10;
inline constexpr std::size_t kMaxFailedLoginsPerNetwork = 50;
// Once an account name has this many failed logins, each network is allowed only one failed login for it.
inline constexpr std::size_t kFailedLoginsBeforeStrictLimit = 20;
inline constexpr std::size_t kMaxFailedLoginsPerName = 100;
inline constexpr std::size_t kMaxKnownAddresses = 10;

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

// The following limits apply from state format 5 on.

inline constexpr std::size_t kMaxHereMentions = 300;  // The most members that one @here mentions.
// The most accounts that a thread's summary or a join notice lists.
inline constexpr std::size_t kMaxAccountsInSummary = 5;
inline constexpr std::size_t kMaxUnreadRepliesCounted = 100;
// The most items that one MarkActivityRead marks. The limit applies separately to `message_ids` and to
// `up_to`.
inline constexpr std::size_t kMaxItemsMarkedAtOnce = 200;
// The smallest and the largest number of accounts in a group, not counting the account that opens it.
inline constexpr std::size_t kMinGroupPeers = 2;
inline constexpr std::size_t kMaxGroupPeers = 8;
inline constexpr std::size_t kMaxDefaultRooms = 20;
inline constexpr std::size_t kMaxInvitationRooms = 20;
inline constexpr std::size_t kMaxFormerNames = 20;  // Per room.
inline constexpr std::size_t kMaxJoinsPerPage = 200;

struct FormatLimits {
  std::int64_t max_results = base::kMaxStoredResults;
  std::size_t max_results_forgotten_at_once = 64;  // How many results beyond max_results one command deletes.
  std::size_t max_rows_per_command = base::kMaxRowsPerCommand;
  std::size_t max_peers_notified_at_once = 400;  // How many accounts one AccountDeleted event is sent to.
  std::int64_t max_events = 100'000;             // The number of rows in table `event`.
  std::int64_t max_events_bytes = 64LL * 1024 * 1024;  // The total size of those rows' details.
  std::size_t max_events_dropped_at_once = 400;
  // How far back a watch can resume. This bounds the cost of a replay, which scans messages by id.
  std::uint64_t max_replay_positions = 1'000'000;
  std::int64_t max_audit_entries = 100'000;  // For each category of the audit log.
  // Beyond this number of items, each new item of an account replaces one of its older items.
  std::size_t max_activity_items = 2'000;
  // When an account exceeds max_activity_items, this many of its newest unread items in each room are never
  // erased to make space.
  std::size_t unread_items_kept_per_room = 200;
  // In a room with more members than this, Sweeps create and remove the activity items for @all.
  std::size_t max_members_notified_at_once = 300;
  // The item budget: how many activity items the commands of all clients may change in each second of cluster
  // time. Further changes are deferred, and Sweep commands apply them.
  std::size_t item_budget_per_second = 3'000;
  // A change of at most this many items does not count against the item budget, so that ordinary mentions
  // take effect at once even when the budget is used up.
  std::size_t max_items_outside_budget = 5;
  std::size_t max_followers = 400;       // Per thread.
  std::size_t max_saved_messages = 500;  // Per account.
  std::size_t max_preferences = 2'000;   // Per account.
};

}  // namespace parley::chat
