// Value types for bots, hooks, push subscriptions and rate limits (docs/state-machine.md, Bots, hooks and
// push). The limits and the enumerators' numbers are part of state format 7, so they must not change.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "chat/model/access_types.h"
#include "chat/model/types.h"

namespace parley::chat {

// Identifies a bot's token. It is the position of the entry that created the token.
using TokenId = base::StrongId<struct TokenIdTag>;
// Identifies a hook or a push subscription. It is the position of the entry that created it, so a hook and a
// subscription never have the same id.
using ReceiverId = base::StrongId<struct ReceiverIdTag>;
using HookId = ReceiverId;
using SubscriptionId = ReceiverId;

// Every bot's name ends with this suffix, so that even a client that knows nothing about bots shows that a
// message is not from a person. A person may choose such a name too, so the suffix does not prove that an
// account is a bot.
inline constexpr std::string_view kBotSuffix = "-bot";

inline constexpr std::size_t kMaxBots = 100;  // Deleted bots do not count.
inline constexpr std::size_t kMaxRoomsPerBot = 100;
inline constexpr std::size_t kMaxTokensPerBot = 10;
inline constexpr std::size_t kMaxTokenLabelChars = 64;
inline constexpr std::size_t kMaxHooks = 200;
inline constexpr std::size_t kMaxCommandNameBytes = 32;
inline constexpr std::size_t kMaxSubscriptions = 20'000;
inline constexpr std::size_t kMaxUrlBytes = 2'048;  // For a hook's URL and a subscription's endpoint.
inline constexpr std::size_t kMaxAppUrlBytes = 256;
inline constexpr std::size_t kMaxIdempotencyKeyBytes = 255;
inline constexpr std::uint32_t kMaxRateLimit = 1'000'000;  // For both fields of RateLimit.
// How long a hook's idempotency key prevents a second message, in cluster time.
inline constexpr std::int64_t kIdempotencyKeyLifetime_ms = 24LL * 3600 * 1000;

enum class HookKind : std::uint8_t {
  incoming = 1,  // Other software posts into a room through the hook's secret URL.
  outgoing = 2,  // The cluster calls the hook's URL for each message from a person.
  command = 3,   // Like `outgoing`, but only for messages that begin with a slash and the command's name.
};

// Limits how fast one account or incoming hook may send.
struct RateLimit {
  std::uint32_t per_minute = 0;  // The sustained rate. 0 means that there is no limit.
  // The number of sends and message changes that are allowed at once after an idle period. A message change
  // is an edit, or adding or removing a reaction or a pin. Retractions do not count. At least 1 if there is a
  // limit.
  std::uint32_t burst = 0;
  bool operator==(const RateLimit&) const = default;
};

// The default values apply until an admin changes them.
struct IntegrationSettings {
  bool is_push_enabled = true;
  RateLimit bots{600, 2'000};  // For each bot and each incoming hook.
  RateLimit people;
  bool operator==(const IntegrationSettings&) const = default;
};

// A bot's token, without its secret.
struct BotToken {
  TokenId id;
  std::string label;
  std::int64_t issued_at_unix_ms = 0;  // When the token was created or last rotated.
  bool operator==(const BotToken&) const = default;
};

struct BotRoom {
  RoomId id;
  std::string name;  // Empty if the room is private and the viewer is neither a member nor the operator.
  bool operator==(const BotRoom&) const = default;
};

// A bot as an admin sees it.
struct Bot {
  AccountId id;
  std::string name;
  std::string about;
  // Whether the bot may send a direct message to an account with which it has no conversation yet.
  bool starts_conversations = false;
  bool is_disabled = false;
  std::vector<BotRoom> rooms;    // The rooms of which the bot is a member, in id order.
  std::vector<BotToken> tokens;  // Oldest first.
  bool operator==(const Bot&) const = default;
};

// The fields are the columns of the SQL table `hook`, in the same order.
struct Hook {
  HookId id;
  Position version;  // The position of the last change to the hook.
  HookKind kind{};
  AccountId bot;  // The author of the hook's messages.
  // An incoming hook posts into this room. The other kinds work only in this room or, if it is none, in all
  // rooms and direct conversations of the bot.
  RoomId room;
  std::string command;  // A slash command's name, without the slash. Empty for the other kinds.
  std::string description;
  std::string url;  // Empty for an incoming hook.
  // Whether an outgoing hook is called only for direct messages and for messages that quote the bot or
  // mention it by name.
  bool mentions_only = false;
  bool is_enabled = true;
  // For an incoming hook, the hash_link_code() of the token in its URL. For the other kinds, a random salt. A
  // node derives the hook's signing secret from this salt and the cluster's root key, which is not in the
  // table `hook`.
  LinkHash secret;
  bool operator==(const Hook&) const = default;
};

struct HookView {
  Hook hook;
  std::string bot_name;
  // Empty if the hook has no room, or if the room is private and the viewer is neither a member nor the
  // operator.
  std::string room_name;
  bool operator==(const HookView&) const = default;
};

// Says where a browser's pushes go, and how to build them.
struct PushTarget {
  std::string endpoint;     // The subscription's URL at the browser's push service.
  std::string public_key;   // The browser's P-256 key, as raw bytes.
  std::string auth_secret;  // The browser's authentication secret (RFC 8291), as raw bytes.
  std::string server_key;   // The cluster's public VAPID key when the browser subscribed, in base64url.
  std::string app_url;      // The address of the web app, which a tap on a notification opens.
  std::string time_zone;    // The device's IANA time zone. May be empty.
  bool hides_text = false;  // Whether pushes omit the message's text, author and room.
  bool operator==(const PushTarget&) const = default;
};

// One session's registration for Web Push. The fields, including those of `target`, are the columns of the
// SQL table `subscription`, in the same order.
struct PushSubscription {
  SubscriptionId id;
  Position version;  // The position of the last change to the subscription.
  AccountId account;
  SessionHash session;
  PushTarget target;
  bool operator==(const PushSubscription&) const = default;
};

struct PushDevice {
  PushSubscription subscription;
  std::string device;  // The program with which the session was opened. Empty if it is unknown.
  bool operator==(const PushDevice&) const = default;
};

// Whether `name` has 1 to 32 characters from a-z, 0-9, "_" and "-", and begins with a letter.
[[nodiscard]] bool is_valid_command_name(std::string_view name);

// Returns the first 8 bytes of the key's BLAKE2b hash. The result is never 0, which stands for "no key".
[[nodiscard]] std::uint64_t hash_idempotency_key(std::string_view key);

// If the message `body` runs the slash command `name`, returns the rest of the body without surrounding white
// space. Such a body starts with a slash and the name, followed by white space or by nothing. The name is not
// case-sensitive.
[[nodiscard]] std::optional<std::string_view> command_arguments(std::string_view body, std::string_view name);

}  // namespace parley::chat
