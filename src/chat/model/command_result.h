// The result of applying a command. It depends only on the state and the command (rule 3). The state stores a
// small part of the result under the request id, and rebuilds the full result for a retry from that part and
// the repeated request.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/error.h"
#include "chat/model/types.h"

namespace parley::chat {

// Says whether a command succeeded and, if it did not, why it was refused. A refused command changes no data
// of the chat, although it may leave a stored result. The exception is a refused login, which can store a
// login ticket, or record that a password or a code was wrong. to_error() converts a refusal to an API error.
// This enum's numeric values are stored in the state and sent between nodes.
//
// If a verdict leaves no stored result, a retry with the same request id is decided anew.
enum class Verdict : std::uint8_t {
  done = 0,
  name_taken = 1,
  no_such_recipient = 2,
  no_such_messages = 3,  // None of the ids names a message that the caller may act on.
  // The caller's session has ended. This verdict leaves no stored result (rule 4).
  session_ended = 4,
  // The password was wrong, or it has changed since it was verified. This verdict leaves no stored result.
  password_rejected = 5,
  // The request id was already used for different content. This verdict leaves no stored result.
  request_id_reused = 6,
  // The request id is so old that its stored result may have been deleted, so the outcome is unknown. This
  // verdict is final, because such an id is never accepted again.
  request_id_forgotten = 7,
  // The time in the request id is more than 60 s in the future. This verdict leaves no stored result, for the
  // following reason. Request ids sort by their time. When a stored result is deleted, its id and all lower
  // ids count as forgotten. Deleting a result for this id would therefore make the cluster refuse every new
  // id up to that future time.
  request_id_ahead = 8,
  // An earlier attempt of this CreateAccount created `account` at `position`, and opened a session. Each
  // attempt has its own token, so this attempt's token belongs to no session. Before the node gives the
  // caller a session, it must verify the password. If the password is correct, the node opens a session with
  // LogIn. Otherwise the node returns to_error() (rule 5).
  created_by_earlier_attempt = 9,
  // The login rate limit was reached. This verdict does not reveal whether the password was correct, and
  // leaves no stored result.
  too_many_failed_logins = 10,
  // If the command has a request id, each of the following verdicts leaves a stored result, unless its
  // comment says otherwise. to_error() gives their error messages.
  invitation_needed = 11,
  registration_closed = 12,
  no_such_link = 13,
  account_disabled = 14,
  not_admin = 15,
  no_such_account = 16,
  no_such_session = 17,
  targets_own_account = 18,
  too_many_links = 19,
  no_such_room = 20,
  room_name_taken = 21,
  not_in_room = 22,
  not_owner = 23,
  no_such_member = 24,
  room_archived = 25,
  too_many_memberships = 26,
  last_owner = 27,
  no_such_message = 28,
  not_author = 29,
  edit_window_expired = 30,
  too_many_edits = 31,
  too_many_reactions = 32,
  too_many_pins = 33,
  no_such_file = 34,
  file_too_large = 35,
  account_quota_exceeded = 36,
  cluster_quota_exceeded = 37,
  file_incomplete = 38,
  no_such_chunk = 39,
  chunk_differs = 40,
  too_many_uses = 41,
  not_a_picture = 42,
  last_admin = 43,
  too_many_additions = 44,
  too_many_hidden_pins = 45,
  no_such_conversation = 46,
  too_many_followers = 47,
  too_many_saved = 48,
  too_many_preferences = 49,
  room_not_open = 50,
  too_many_default_rooms = 51,
  group_too_small = 52,
  record_changed = 53,
  too_many_records = 54,
  no_such_bot = 55,
  no_such_token = 56,
  no_such_hook = 57,
  not_for_bots = 58,
  command_taken = 59,
  idempotency_key_reused = 60,
  too_many_bots = 61,
  too_many_tokens = 62,
  too_many_hooks = 63,
  too_many_subscriptions = 64,
  bot_not_in_room = 65,
  hook_disabled = 66,
  push_disabled = 67,
  // The account or incoming hook has exceeded its rate limit. This verdict leaves no stored result, so that a
  // later retry with the same request id can succeed.
  rate_limited = 68,
  too_many_bot_rooms = 69,
  bot_added_as_person = 70,  // A ChangeMembers command tried to add a bot, which only SetBotRoom can do.
  bot_may_not_start_conversation = 71,
  being_imported = 72,
  // An import command does not fit the state, because the conversation has changed since the importer read
  // it, or because an earlier command of the import is missing.
  import_conflict = 73,
  // The password was correct, and LogIn has stored a login ticket instead of opening a session.
  second_factor_needed = 74,
  login_expired = 75,
  wrong_code = 76,
  code_already_used = 77,
  too_many_wrong_codes = 78,
  passkey_rejected = 79,
  // This verdict leaves no stored result, so that the same request can succeed after a new login.
  recent_login_needed = 80,
  second_factor_required = 81,
  factor_not_found = 82,
  too_many_passkeys = 83,
  no_password = 84,
  passwords_disabled = 85,
  is_emergency_admin = 86,
  invalid_emergency_admin = 87,
  sso_not_configured = 88,
  identity_taken = 89,
  link_needs_login = 90,
  bot_suffix_needed = 91,
};
inline constexpr Verdict kNewestVerdict = Verdict::bot_suffix_needed;

struct CommandResult {
  Verdict verdict = Verdict::done;
  Position position;      // The entry that decided the result. For a retry, this is the original entry.
  bool is_retry = false;  // Whether the result was rebuilt from a stored result.
  // The account for which the command opened a session, or that ImportAccount created or linked. Most other
  // commands return the account that ran them. Normally none for a refusal.
  AccountId account;
  std::string account_name;
  // When the account was created. Set by every command that opens a session.
  std::int64_t created_at_unix_ms = 0;
  // When the new session expires or, for MakeLink, when the link expires. This wall time is only for display,
  // because cluster time decides the actual expiry.
  std::int64_t session_expires_at_unix_ms = 0;
  Message message;                     // Set for SendMessage, without its MessageDetails and room name.
  std::vector<MessageId> message_ids;  // The messages that MarkRead or DeleteMessages applied to.
  // A time that the cluster accepts in a new request id (see server_time_unix_ms() in store.h). A request id
  // contains its creation time, so a client with a wrong clock builds its next id from this value.
  std::int64_t server_time_unix_ms = 0;
  RoomId room;  // The conversation that OpenGroup or LockForImport found or created.
  // Whether MarkActivityRead or UnlockAfterImport reached its limit of rows, and must be repeated to finish.
  bool has_more = false;
  bool operator==(const CommandResult&) const = default;
};

// Whether a retry with the same request id gets the same verdict, until the id is forgotten. A verdict that
// is not final applies only to this attempt (rule 6).
[[nodiscard]] bool is_final(Verdict verdict);

// Converts a refusal to an API error. The error includes the position if the verdict is final.
[[nodiscard]] base::Error to_error(const CommandResult& result);
// Like to_error(), but without a position. Use this function for a refusal that has no log entry, such as the
// refusal of a read request, or of a write that was never proposed.
[[nodiscard]] base::Error error_of(Verdict verdict);

}  // namespace parley::chat
