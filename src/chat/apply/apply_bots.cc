// Applies the commands that manage bots and their tokens, and decides which commands a bot may run.
#include <algorithm>
#include <boost/mp11/algorithm.hpp>
#include <variant>
#include <vector>

#include "chat/apply/command_executor.h"

namespace parley::chat {
namespace {

// The commands that a bot may run. The executor checks this list for every command that has a request id, and
// refuses a bot's command that is not listed. When a new command with a request id is added to Parley, bots
// therefore cannot run it until it is listed here.
using CommandsForBots =
    boost::mp11::mp_list<SendMessage, ChangeMessage, MarkRead, DeleteMessages, SetMemberState,
                         MarkActivityRead, MarkUnread, FollowThread, MarkThreadRead, SaveMessage, CreateFile,
                         NoteChunk, DeleteFile, SetPicture>;

// Whether the admin `actor`, or the operator if `actor` is none, may add a bot to the room. A private room
// without members is excluded because nobody can ever join it again.
bool may_add_bot_to(Store& store, const Room& room, AccountId actor) {
  return !room.is_group() && (!room.by_invitation || room.member_count > 0) &&
         (actor.is_none() || !is_room_hidden_from(store, room.id, actor));
}

}  // namespace

Verdict CommandExecutor::check_bot_may_run(AccountId bot, const Command& command) {
  const bool is_allowed = std::visit(
      []<class T>(const T&) -> bool { return boost::mp11::mp_contains<CommandsForBots, T>::value; }, command);
  if (!is_allowed) {
    return Verdict::not_for_bots;
  }
  const auto* const send = std::get_if<SendMessage>(&command);
  if (send == nullptr || !send->room.is_none() || store_.bots.find(bot)->starts_conversations) {
    return Verdict::done;
  }
  // If the recipient does not exist, this check succeeds, so that applying the SendMessage command reports
  // the unknown recipient.
  const auto recipient = store_.accounts.find_alive(send->recipient);
  return !recipient || store_.conversations.find(pair_of(bot, recipient->id))
             ? Verdict::done
             : Verdict::bot_may_not_start_conversation;
}

bool CommandExecutor::contains_bot(const std::vector<AccountId>& accounts) {
  return std::ranges::any_of(accounts, [this](AccountId account) { return store_.is_bot(account); });
}

std::expected<BotRow, Verdict> CommandExecutor::bot_to_administer(const std::optional<Principal>& principal,
                                                                  AccountId bot) {
  if (!may_administer(principal)) {
    return std::unexpected(Verdict::not_admin);
  }
  const auto row = store_.is_alive(bot) ? store_.bots.find(bot) : std::nullopt;
  if (!row) {
    return std::unexpected(Verdict::no_such_bot);
  }
  return *row;
}

CommandResult CommandExecutor::apply(const CreateBot& command) {
  if (!may_administer(command.principal)) {
    return refuse(Verdict::not_admin);
  }
  if (store_.accounts.find_alive(command.name)) {
    return refuse(Verdict::name_taken);
  }
  if (store_.bots.all_alive().size() >= kMaxBots) {
    return refuse(Verdict::too_many_bots);
  }
  const AccountId bot(position_.value());
  // A bot has no password, so its password version stays zero (none). A LogIn command succeeds only if it
  // carries the account's password version, and a LogIn with the version zero is malformed. No LogIn can thus
  // succeed for a bot.
  store_.accounts.insert(
      {.id = bot, .name = command.name, .alive = true, .created_at_unix_ms = wall_unix_ms()}, "");
  store_.bots.put({bot, command.starts_conversations});
  store_.profiles.put(bot, {.about = command.about});
  append_audit_entry(AuditAction::created_bot, actor_of(command), bot);
  return done(actor_of(command));
}

CommandResult CommandExecutor::apply(const UpdateBot& command) {
  const auto bot = bot_to_administer(command.principal, command.bot);
  if (!bot) {
    return refuse(bot.error());
  }
  const bool changes_permission =
      command.starts_conversations.has_value() && *command.starts_conversations != bot->starts_conversations;
  if (changes_permission) {
    store_.bots.put({command.bot, *command.starts_conversations});
  }
  const bool changes_profile = command.about && *command.about != store_.profiles.find(command.bot).about;
  if (changes_profile) {
    store_.profiles.put(command.bot, {.about = *command.about});
    // A profile event reports the profile of its author, so the author is the bot and not the admin.
    record_event({.author = command.bot, .payload = EventRecord::ProfilePayload{}});
  }
  if (changes_permission || changes_profile) {
    append_audit_entry(AuditAction::updated_bot, actor_of(command), command.bot);
  }
  return done(actor_of(command));
}

CommandResult CommandExecutor::apply(const DeleteBot& command) {
  if (const auto bot = bot_to_administer(command.principal, command.bot); !bot) {
    return refuse(bot.error());
  }
  for (const BotTokenRow& row : store_.bots.tokens_of(command.bot)) {
    store_.bots.erase_token(row.token.id);
  }
  for (const Hook& hook : store_.hooks.all()) {
    if (hook.bot == command.bot) {
      erase_hook(hook);
    }
  }
  delete_account(command.bot, actor_of(command));
  return done(actor_of(command));
}

// An admin can remove a bot from any room, but can add it only to a room that the admin can see. Otherwise
// the admin could read any private room through the bot.
CommandResult CommandExecutor::apply(const SetBotRoom& command) {
  if (const auto bot = bot_to_administer(command.principal, command.bot); !bot) {
    return refuse(bot.error());
  }
  const AccountId actor = actor_of(command);
  const bool is_member = store_.rooms.find_membership(command.room, command.bot).has_value();
  if (is_member != command.remove) {
    return done(actor);
  }
  if (command.remove) {
    remove_members(command.room, {command.bot});
  } else if (const Verdict added = add_bot_to_room(command); added != Verdict::done) {
    return refuse(added);
  }
  append_bot_audit_entry(command.remove ? AuditAction::removed_bot_from_room : AuditAction::added_bot_to_room,
                         actor, command.bot, command.room.value());
  // If the command comes from the operator, who has no account, the bot is recorded as the event's author,
  // as if the bot had joined or left by itself.
  record_event({.author = actor.is_none() ? command.bot : actor,
                .request_id = actor.is_none() ? base::RequestId{} : command.request.id,
                .payload = EventRecord::RoomPayload{
                    command.room, command.remove ? MemberChange::remove : MemberChange::add, {command.bot}}});
  return done(actor);
}

Verdict CommandExecutor::add_bot_to_room(const SetBotRoom& command) {
  const auto room = store_.rooms.find(command.room);
  if (!room || !may_add_bot_to(store_, *room, actor_of(command))) {
    return Verdict::no_such_room;
  }
  if (store_.rooms.count_memberships_of(command.bot) >= kMaxRoomsPerBot) {
    return Verdict::too_many_bot_rooms;
  }
  std::vector<AccountId> accounts = {command.bot};
  return add_members(*room, accounts, {});
}

CommandResult CommandExecutor::apply(const SetBotToken& command) {
  if (const auto bot = bot_to_administer(command.principal, command.bot); !bot) {
    return refuse(bot.error());
  }
  // `command.hash` is the hash of the token's new secret. If a bot token or a session already has that hash,
  // a node has put the same secret into two commands. One secret must never authenticate two callers.
  if (command.hash && (store_.bots.find_token(*command.hash) || store_.sessions.find(*command.hash))) {
    return refuse(Verdict::request_id_reused);
  }
  const AccountId actor = actor_of(command);
  const std::vector<BotTokenRow> tokens = store_.bots.tokens_of(command.bot);
  if (command.token.is_none()) {
    if (tokens.size() >= kMaxTokensPerBot) {
      return refuse(Verdict::too_many_tokens);
    }
    const TokenId id(position_.value());
    store_.bots.put_token({{id, command.label, wall_unix_ms()}, command.bot, *command.hash});
    append_bot_audit_entry(AuditAction::created_token, actor, command.bot, id.value());
    return done(actor);
  }
  const auto before =
      std::ranges::find(tokens, command.token, [](const BotTokenRow& row) { return row.token.id; });
  if (before == tokens.end()) {
    return refuse(Verdict::no_such_token);
  }
  if (command.hash) {
    store_.bots.put_token({{command.token, before->token.label, wall_unix_ms()}, command.bot, *command.hash});
  } else {
    store_.bots.erase_token(command.token);
  }
  emit_sessions_ended(command.bot, {before->hash}, {});  // Ends the watches that use the old secret.
  append_bot_audit_entry(command.hash ? AuditAction::rotated_token : AuditAction::revoked_token, actor,
                         command.bot, command.token.value());
  return done(actor);
}

}  // namespace parley::chat
