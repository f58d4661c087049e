// The limits that commands and queries use in addition to those in base/limits.h. A limit that a command uses
// is part of the state format: changing its value would change the meaning of existing logs. Only tests open
// a state with non-default FormatLimits.
#pragma once

#include <cstddef>
#include <cstdint>

#include "base/limits.h"
#include "chat/model/integration_types.h"

namespace parley::chat {

// Using a session extends its lifetime, but at most once in this interval of cluster time.
inline constexpr std::int64_t kSessionRenewalInterval_ms = 24LL * 3600 * 1000;

// The login rate limit (docs/people.md). A failed login counts towards the limits below until it is
// kFailedLoginLifetime_ms old. Further attempts are refused while one of those limits is reached. A "network"
// is an IPv4 address or an IPv6 /64 prefix. If a login comes from one of its account's known addresses, only
// kMaxFailedLoginsPerNetworkAndName applies, so that an attacker at another address cannot lock the owner
// out.
inline constexpr std::int64_t kFailedLoginLifetime_ms = 15LL * 60 * 1000;
inline constexpr std::size_t kMaxFailedLoginsPerNetworkAndName = 10;
inline constexpr std::size_t kMaxFailedLoginsPerNetwork = 50;
// Once an account name has this many failed logins, each network is allowed only one failed login for it.
inline constexpr std::size_t kFailedLoginsBeforeStrictLimit = 20;
inline constexpr std::size_t kMaxFailedLoginsPerName = 100;
inline constexpr std::size_t kMaxKnownAddresses = 10;

// The following limits apply from state format 4 on.

// An incomplete upload expires this long after its last new chunk, in cluster time. The time is short because
// such an upload reserves space for the whole file, even if none of it is ever sent.
inline constexpr std::int64_t kStalledUploadLifetime_ms = 15LL * 60 * 1000;
// Other members cannot add a person to a room once the person is in this many rooms. The rest of
// base::kMaxRoomsPerAccount is reserved for rooms that the person joins, or is added to by an admin.
inline constexpr std::size_t kMaxRoomsWhenAdded = 900;
// The most rooms to which one account may add the same person. A room stops counting once that person has
// read, muted or left it. Admins are exempt.
inline constexpr std::size_t kMaxPendingAdditions = 200;
// The most pins in one conversation, including pins on messages that some members cannot see. In contrast,
// base::kMaxPins counts only the pins on messages that the pinning account can see.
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
// The most earlier names that are kept for a renamed room.
inline constexpr std::size_t kMaxFormerNames = 20;
// The most join notices that one page of messages includes. Only queries use this limit.
inline constexpr std::size_t kMaxJoinsPerPage = 200;

struct FormatLimits {
  std::int64_t max_results = base::kMaxStoredResults;
  // While more than max_results results are stored, one command deletes at most this many of the excess.
  std::size_t max_results_forgotten_at_once = 64;
  std::size_t max_rows_per_command = base::kMaxRowsPerCommand;
  // The most accounts that one AccountDeleted event is sent to.
  std::size_t max_peers_notified_at_once = 400;
  std::int64_t max_events = 100'000;  // The most rows that table `event` keeps.
  // The limit on the total size of the stored events' details in table `event`.
  std::int64_t max_events_bytes = 64LL * 1024 * 1024;
  std::size_t max_events_dropped_at_once = 400;
  // How far back a watch can resume. This bounds the cost of a replay, which scans messages by id.
  std::uint64_t max_replay_positions = 1'000'000;
  // The most entries that are kept in each category of the audit log.
  std::int64_t max_audit_entries = 100'000;
  // Once an account has this many activity items, each new item displaces an existing one. The account can
  // exceed the limit if ActivityItems::put_unread() finds no item that it may erase.
  std::size_t max_activity_items = 2'000;
  // When an account exceeds max_activity_items, this many of its newest unread items in each room are never
  // erased to make space.
  std::size_t unread_items_kept_per_room = 200;
  // In a room with more members than this, adding or removing an @all mention is always a deferred change:
  // later Sweep commands create or remove the members' activity items.
  std::size_t max_members_notified_at_once = 300;
  // The item budget: how many activity items the commands of all clients may change in each second of cluster
  // time. The budget applies only to items that are changed by a send, an edit or a retraction. Changes
  // beyond the budget are deferred, and Sweep commands apply them.
  std::size_t item_budget_per_second = 3'000;
  // A change of at most this many items does not count against the item budget, so that ordinary mentions
  // take effect at once even when the budget is used up.
  std::size_t max_items_outside_budget = 5;
  std::size_t max_followers = 400;       // Per thread.
  std::size_t max_saved_messages = 500;  // Per account.
  std::size_t max_preferences = 2'000;  // The most conversations for which one account can store preferences.
  std::size_t max_subscriptions = kMaxSubscriptions;  // The most push subscriptions of the whole chat.
};

}  // namespace parley::chat
