#include "chat/model/command_result.h"

#include <algorithm>
#include <array>
#include "base/ensure.h"
#include "chat/model/errors.h"

namespace parley::chat {
namespace {

using base::Code;
using base::Error;

constexpr std::uint32_t kRateLimitedRetry_ms = 1'000;

Error request_id_window_error(bool is_forgotten) {
  if (is_forgotten) {
    return base::outcome_unknown(Code::failed_precondition, "REQUEST_ID_FORGOTTEN",
                                 "This request is too old, so its outcome is no longer known. Check whether "
                                 "it took effect before you send it again with a new request_id.");
  }
  Error error = base::refused(Code::failed_precondition, "REQUEST_ID_AHEAD",
                              "This request_id is more than 60 s ahead of the cluster's time. Correct your "
                              "clock, or generate the id from server_time.");
  error.limit = "60 s";
  return error;
}

struct VerdictError {
  Verdict verdict;
  Code code;
  const char* reason;
  const char* field;
  const char* message;
};
constexpr auto kVerdictErrors = std::to_array<VerdictError>({
    {Verdict::name_taken, Code::already_exists, "NAME_TAKEN", "name", "This name is taken."},
    {Verdict::no_such_messages, Code::not_found, "MESSAGES_NOT_FOUND", "message_ids",
     "You have none of these messages."},
    {Verdict::too_many_failed_logins, Code::resource_exhausted, "TOO_MANY_GUESSES", "password",
     "Too many wrong passwords. Wait up to 15 minutes, and then try again."},
    {Verdict::invitation_needed, Code::permission_denied, "INVITATION_NEEDED", "invitation",
     "New accounts need an invitation. Ask an admin for a link."},
    {Verdict::registration_closed, Code::permission_denied, "REGISTRATION_CLOSED", "",
     "Registration is closed. New accounts cannot be created until an admin reopens it."},
    {Verdict::no_such_link, Code::not_found, "LINK_NOT_FOUND", "",
     "This link is used up, expired, revoked or incomplete. Ask an admin for a new one."},
    {Verdict::account_disabled, Code::permission_denied, "ACCOUNT_DISABLED", "",
     "This account is disabled. An admin can enable it again."},
    {Verdict::not_admin, Code::permission_denied, "NOT_ADMIN", "", "Only an admin may do this."},
    {Verdict::no_such_session, Code::not_found, "SESSION_NOT_FOUND", "session_id",
     "There is no such session; it may have ended."},
    {Verdict::targets_own_account, Code::failed_precondition, "OWN_STANDING", "name",
     "You cannot do this to your own account. Ask another admin."},
    {Verdict::too_many_links, Code::failed_precondition, "TOO_MANY_LINKS", "",
     "The limit of 200 active links has been reached. Revoke a link first."},
    {Verdict::no_such_room, Code::not_found, "ROOM_NOT_FOUND", "room_id",
     "Room does not exist, or is not visible to this account. Only members can see a private room, and a bot "
     "sees only the rooms that it is in."},
    {Verdict::room_name_taken, Code::already_exists, "ROOM_NAME_TAKEN", "name",
     "A room with this name already exists."},
    {Verdict::not_in_room, Code::permission_denied, "NOT_IN_ROOM", "",
     "You are not in this room. Join it first."},
    {Verdict::not_owner, Code::permission_denied, "NOT_OWNER", "", "Only an owner of the room may do this."},
    {Verdict::no_such_member, Code::not_found, "MEMBER_NOT_FOUND", "account_ids",
     "One of these people is not in this room."},
    {Verdict::room_archived, Code::failed_precondition, "ROOM_ARCHIVED", "",
     "This room is archived. An owner can unarchive it."},
    {Verdict::too_many_memberships, Code::failed_precondition, "TOO_MANY_MEMBERS", "",
     "A room can have at most 10,000 members, and a person can be in at most 1,000 rooms."},
    {Verdict::last_owner, Code::failed_precondition, "LAST_OWNER", "",
     "A room needs an owner. Make another member an owner first."},
    {Verdict::no_such_message, Code::not_found, "MESSAGE_NOT_FOUND", "message_id",
     "This message was not found. It may have been deleted."},
    {Verdict::not_author, Code::permission_denied, "NOT_AUTHOR", "",
     "Only the author can change this message."},
    {Verdict::edit_window_expired, Code::failed_precondition, "TOO_LATE", "",
     "A message can only be changed within 24 hours of being sent."},
    {Verdict::too_many_edits, Code::failed_precondition, "TOO_MANY_EDITS", "",
     "A message can be edited at most 20 times."},
    {Verdict::too_many_reactions, Code::failed_precondition, "TOO_MANY_REACTIONS", "",
     "A message can have at most 400 reactions, with at most 20 different emoji."},
    {Verdict::too_many_pins, Code::failed_precondition, "TOO_MANY_PINS", "",
     "This conversation has reached its limit of 50 pins. Unpin a message first."},
    {Verdict::no_such_file, Code::not_found, "FILE_NOT_FOUND", "file_id",
     "This file was not found. It may have been deleted."},
    {Verdict::file_too_large, Code::failed_precondition, "FILE_TOO_LARGE", "size_bytes",
     "This file is larger than this chat allows."},
    {Verdict::account_quota_exceeded, Code::failed_precondition, "ACCOUNT_FULL", "",
     "This file would exceed your storage limit. Delete some files, or ask an admin to raise the limit."},
    {Verdict::cluster_quota_exceeded, Code::failed_precondition, "CLUSTER_FULL", "",
     "This file would exceed the chat's storage limit. Ask an admin to raise the limit."},
    {Verdict::file_incomplete, Code::failed_precondition, "FILE_INCOMPLETE", "file_id",
     "This file has not been uploaded completely."},
    {Verdict::no_such_chunk, Code::invalid_argument, "INVALID_CHUNK", "data",
     "A chunk must start at a multiple of 262,144 bytes and have that size, unless it ends the file. A "
     "preview must be sent as one chunk."},
    {Verdict::chunk_differs, Code::failed_precondition, "CHUNK_DIFFERS", "data",
     "Different data was already uploaded for this part of the file. Start a new upload."},
    {Verdict::too_many_uses, Code::failed_precondition, "TOO_MANY_USES", "file_id",
     "A file can be sent at most 100 times. Upload it again."},
    {Verdict::not_a_picture, Code::invalid_argument, "NOT_A_PICTURE", "file_id",
     "A picture must be a PNG, JPEG, GIF, WebP or AVIF file of up to 262 KB."},
    {Verdict::last_admin, Code::failed_precondition, "LAST_ADMIN", "",
     "This account is the chat's only admin. Make another account an admin first."},
    {Verdict::too_many_additions, Code::failed_precondition, "TOO_MANY_ADDITIONS", "account_ids",
     "One of these people is already in 900 rooms, or has not yet read 200 rooms that you added them to. "
     "Ask them to read or leave some rooms, or ask an admin to add them."},
    {Verdict::too_many_hidden_pins, Code::failed_precondition, "TOO_MANY_PINS", "",
     "This conversation has reached its limit of 250 pins, most of them on messages that you cannot see. Ask "
     "a member who can see those messages to unpin some."},
    {Verdict::too_many_followers, Code::failed_precondition, "TOO_MANY_FOLLOWERS", "",
     "This thread has reached its limit of 400 followers. You can still read it and reply."},
    {Verdict::too_many_saved, Code::failed_precondition, "TOO_MANY_SAVED", "",
     "You have saved 500 messages, which is the limit. Remove a saved message first."},
    {Verdict::too_many_preferences, Code::failed_precondition, "TOO_MANY_PREFERENCES", "",
     "You have preferences for 2,000 conversations, which is the limit. Reset some to the defaults first."},
    {Verdict::room_not_open, Code::failed_precondition, "ROOM_NOT_OPEN", "room_id",
     "A private room cannot be a default room. Make the room public first."},
    {Verdict::too_many_default_rooms, Code::failed_precondition, "TOO_MANY_DEFAULT_ROOMS", "",
     "The chat has reached its limit of 20 default rooms. Remove a default room first."},
    {Verdict::group_too_small, Code::invalid_argument, "INVALID_ACCOUNT_IDS", "account_ids",
     "A group needs at least two people besides you. To write to one person, send a direct message."},
    {Verdict::record_changed, Code::aborted, "RECORD_CHANGED", "",
     "Another node changed the same cluster record at the same time. Try again."},
    {Verdict::too_many_records, Code::resource_exhausted, "TOO_MANY_RECORDS", "",
     "The cluster has reached its limit of 1,024 records for background work."},
    {Verdict::no_such_bot, Code::not_found, "BOT_NOT_FOUND", "bot_id",
     "This bot was not found. It may have been deleted."},
    {Verdict::no_such_token, Code::not_found, "TOKEN_NOT_FOUND", "token_id",
     "This bot has no such token. It may have been revoked."},
    {Verdict::no_such_hook, Code::not_found, "HOOK_NOT_FOUND", "",
     "This hook was not found. It may have been deleted, or its token may have been replaced."},
    {Verdict::not_for_bots, Code::permission_denied, "NOT_FOR_BOTS", "",
     "This is possible only for a person, not for a bot. An admin can change or delete a bot in the web app, "
     "or with parley admin bot."},
    {Verdict::command_taken, Code::already_exists, "COMMAND_TAKEN", "command",
     "A slash command with this name already exists. Choose another name, or delete that command first."},
    {Verdict::idempotency_key_reused, Code::invalid_argument, "IDEMPOTENCY_KEY_REUSED", "idempotency_key",
     "This idempotency key was used for a different message within the last 24 hours. Use a new key for each "
     "message."},
    {Verdict::too_many_bots, Code::failed_precondition, "TOO_MANY_BOTS", "",
     "The chat has reached its limit of 100 bots. Delete a bot first."},
    {Verdict::too_many_tokens, Code::failed_precondition, "TOO_MANY_TOKENS", "",
     "This bot has reached its limit of 10 tokens. Revoke a token first."},
    {Verdict::too_many_hooks, Code::failed_precondition, "TOO_MANY_HOOKS", "",
     "The chat has reached its limit of 200 hooks. Delete a hook first."},
    {Verdict::too_many_subscriptions, Code::failed_precondition, "TOO_MANY_SUBSCRIPTIONS", "",
     "The chat has reached its limit of 20,000 devices that receive push notifications. Log out on a device "
     "that you no longer use."},
    {Verdict::bot_not_in_room, Code::failed_precondition, "BOT_NOT_IN_ROOM", "",
     "The hook's bot is not a member of the hook's room. An admin must add the bot to the room first."},
    {Verdict::hook_disabled, Code::failed_precondition, "HOOK_DISABLED", "",
     "This hook or its bot is disabled. An admin can enable it again."},
    {Verdict::push_disabled, Code::failed_precondition, "PUSH_DISABLED", "",
     "Push notifications are turned off for this chat. An admin can turn them on again."},
    {Verdict::rate_limited, Code::resource_exhausted, "RATE_LIMITED", "",
     "This account or hook is sending faster than the chat's rate limit allows. Wait a moment and try again, "
     "or ask an admin to raise the limit."},
    {Verdict::too_many_bot_rooms, Code::failed_precondition, "TOO_MANY_MEMBERS", "",
     "A bot can be in at most 100 rooms. Remove this bot from a room first, or create another bot."},
    {Verdict::bot_added_as_person, Code::permission_denied, "NOT_FOR_BOTS", "account_ids",
     "One of these accounts is a bot. An admin can add a bot to a room in the web app, or with parley admin "
     "bot add-room."},
    {Verdict::bot_may_not_start_conversation, Code::permission_denied, "NOT_FOR_BOTS", "recipient",
     "This bot may not start direct conversations. The recipient must write to the bot first, or an admin "
     "must allow the bot to start conversations."},
    {Verdict::being_imported, Code::failed_precondition, "BEING_IMPORTED", "",
     "This conversation is read-only while its history is being imported. Try again when the import has "
     "finished."},
    {Verdict::import_conflict, Code::aborted, "IMPORT_CONFLICT", "",
     "A conversation changed while it was being imported. Check that no other import is running."},
    {Verdict::second_factor_needed, Code::failed_precondition, "SECOND_FACTOR_NEEDED", "",
     "This account needs a second factor to log in. Use the web app or a current version of the client."},
    {Verdict::login_expired, Code::failed_precondition, "LOGIN_EXPIRED", "",
     "This login has expired or was already used. Start again."},
    {Verdict::wrong_code, Code::invalid_argument, "WRONG_CODE", "code",
     "The code is wrong, has expired, or is a recovery code that was already used. Enter the current code "
     "from your authenticator app, or an unused recovery code. If the app's codes keep failing, check the "
     "clock of its device."},
    {Verdict::code_already_used, Code::invalid_argument, "CODE_ALREADY_USED", "code",
     "This code was already used, and each code works only once. Wait until your authenticator app shows a "
     "new code, and then enter that code."},
    {Verdict::too_many_wrong_codes, Code::failed_precondition, "TOO_MANY_WRONG_CODES", "code",
     "Too many wrong codes. Use a passkey or a recovery code, or wait. The wait starts at one minute, and "
     "doubles with each further wrong code."},
    {Verdict::passkey_rejected, Code::invalid_argument, "PASSKEY_REJECTED", "passkey",
     "This passkey cannot be used for this account."},
    {Verdict::recent_login_needed, Code::failed_precondition, "RECENT_LOGIN_NEEDED", "",
     "To protect your account, this needs a login from the last 15 minutes. Log in again, and then repeat "
     "it."},
    {Verdict::second_factor_required, Code::failed_precondition, "SECOND_FACTOR_REQUIRED", "",
     "This chat requires a second factor. Add another one before you remove this one."},
    {Verdict::factor_not_found, Code::not_found, "FACTOR_NOT_FOUND", "factor_id",
     "This second factor does not exist. It may have been removed, or you may not have set one up yet."},
    {Verdict::too_many_passkeys, Code::failed_precondition, "TOO_MANY_PASSKEYS", "",
     "An account can have at most 10 passkeys. Remove one first."},
    {Verdict::no_password, Code::failed_precondition, "NO_PASSWORD", "",
     "Your account has no password, because it uses single sign-on. Manage your password and second factors "
     "at the provider, and ask an admin for other changes."},
    {Verdict::passwords_disabled, Code::permission_denied, "PASSWORDS_DISABLED", "",
     "Passwords are turned off in this chat, so everyone needs single sign-on to log in."},
    {Verdict::is_emergency_admin, Code::failed_precondition, "IS_EMERGENCY_ADMIN", "",
     "This account is the emergency admin. Choose another emergency admin first."},
    {Verdict::invalid_emergency_admin, Code::failed_precondition, "INVALID_EMERGENCY_ADMIN",
     "emergency_admin", "The emergency admin must be an admin who has a password."},
    {Verdict::sso_not_configured, Code::failed_precondition, "SSO_NOT_CONFIGURED", "",
     "Single sign-on is not set up in this chat."},
    {Verdict::identity_taken, Code::already_exists, "IDENTITY_TAKEN", "",
     "This identity at the provider is already linked to another account."},
    {Verdict::link_needs_login, Code::failed_precondition, "LINK_NEEDS_LOGIN", "",
     "This account has a second factor. Log in with a password, and then link single sign-on in Settings."},
    {Verdict::bot_suffix_needed, Code::invalid_argument, "INVALID_NAME", "new_name",
     "A bot's name must end in -bot."},
});
// Nodes and the importer reject a verdict above kNewestVerdict as unknown when they receive it.
static_assert(std::ranges::max(kVerdictErrors, {}, &VerdictError::verdict).verdict <= kNewestVerdict,
              "set kNewestVerdict in command_result.h to the last Verdict");

}  // namespace

Error error_of(Verdict verdict) {
  switch (verdict) {
    case Verdict::no_such_account:
      return account_not_found();
    case Verdict::no_such_recipient:
      return recipient_not_found();
    case Verdict::no_such_conversation:
      return conversation_not_found();
    case Verdict::session_ended:
      return session_ended();
    case Verdict::password_rejected:
      return wrong_name_or_password();
    case Verdict::request_id_reused:
    // `created_by_earlier_attempt` means that a CreateAccount has repeated the request id that created an
    // account. If the password is correct, the service layer handles the request as a login. So the verdict
    // is an error only if the password differs. Report that error as a reused id, so that the client learns
    // nothing about the earlier request.
    case Verdict::created_by_earlier_attempt:
      return request_id_reused();
    case Verdict::request_id_forgotten:
      return request_id_window_error(true);
    case Verdict::request_id_ahead:
      return request_id_window_error(false);
    default:
      break;
  }
  const auto* const entry = std::ranges::find(kVerdictErrors, verdict, &VerdictError::verdict);
  base::ensure(entry != kVerdictErrors.end(), "every verdict except `done` must have an error message");
  Error error = base::refused(entry->code, entry->reason, entry->message);
  error.field = entry->field;
  if (verdict == Verdict::rate_limited) {
    error.retry_after_ms = kRateLimitedRetry_ms;
  }
  return error;
}

bool is_final(Verdict verdict) {
  switch (verdict) {
    case Verdict::session_ended:
    case Verdict::password_rejected:
    case Verdict::request_id_reused:
    case Verdict::request_id_ahead:
    case Verdict::created_by_earlier_attempt:
    case Verdict::too_many_failed_logins:
    case Verdict::rate_limited:
    case Verdict::recent_login_needed:
      return false;
    default:
      return true;
  }
}

Error to_error(const CommandResult& result) {
  Error error = error_of(result.verdict);
  if (is_final(result.verdict)) {
    error.position = result.position;
  }
  if (result.verdict == Verdict::request_id_forgotten || result.verdict == Verdict::request_id_ahead) {
    error.field = "request_id";
    error.server_time_unix_ms = result.server_time_unix_ms;
  }
  return error;
}

}  // namespace parley::chat
