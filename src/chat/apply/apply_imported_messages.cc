// Applies ImportMessage. Unlike a send, it produces no event, no activity item and no thread follower.
#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "chat/apply/command_executor.h"

namespace parley::chat {
namespace {

// Returns the negative position that lies `distance` below zero.
//
// A reaction or an earlier text (an entry in a message's edit history) is normally stored under the position
// of the command that added it. But one ImportMessage command can add many reactions and earlier texts, and
// each of them needs its own position. The import therefore gives them negative positions. SQLite stores a
// Position as a signed number, so these positions sort before those of all later changes, and cannot collide
// with them.
Position position_before_log(std::uint64_t distance) { return Position(0 - distance); }

// Returns the message with this import key, provided that it still exists and is in the command's
// conversation.
std::optional<MessageLocation> find_referenced_message(Store& store, const ImportMessage& command,
                                                       const std::string& key) {
  const auto known =
      key.empty() ? std::nullopt : store.imports.find_key({ImportKeyKind::message, command.scope}, key);
  const auto row = known ? store.messages.find(MessageId(known->id)) : std::nullopt;
  return row && row->location.conversation == command.conversation ? std::optional(row->location)
                                                                   : std::nullopt;
}

Lane lane_of_imported(Store& store, const ImportMessage& command, bool is_only_in_thread) {
  if (store.rooms.find(command.conversation)) {
    return is_only_in_thread ? kThreadLane : kRoomLane;
  }
  const AccountPair pair = *store.conversations.members(command.conversation);
  Lane lane = lane_of_sender(pair, command.sender) | kLaneRead | (is_only_in_thread ? kLaneThreadOnly : 0);
  if (command.details && !pair.is_self() && pair.has(command.details->hidden_from)) {
    lane |= command.details->hidden_from == command.sender ? kLaneHiddenFromSender : kLaneHiddenFromRecipient;
  }
  return lane;
}

void insert_imported_details(Store& store, const ImportMessage& command, const MessageLocation& location) {
  const ImportedDetails& details = *command.details;
  const bool has_mentions = is_room_lane(location.lane) && !details.mentioned.empty();
  store.details.put(
      {.message = location.id,
       .reply_to = find_referenced_message(store, command, details.quoted_key).value_or(MessageLocation()).id,
       .edited_at_unix_ms = static_cast<std::int64_t>(details.edited_at_unix_ms),
       .is_retracted = details.is_retracted,
       .pinned_in = details.is_pinned ? location.conversation : ConversationId(),
       .mentioned = has_mentions ? StoredMentions{.named = details.mentioned}.encode() : ""});
  std::uint64_t distance = base::kMaxReactions;
  for (const ImportedReaction& reaction : details.reactions) {
    for (const AccountId account : reaction.accounts) {
      if (!store.erasures.are_messages_erased(account)) {
        store.details.insert_reaction(location.id,
                                      {position_before_log(distance--), account, reaction.emoji});
      }
    }
  }
  // The positions of earlier texts must be unique across all messages, so each message has its own range.
  distance = location.id.value() * base::kMaxEdits;
  for (const ImportedText& text : details.earlier_texts) {
    store.details.insert_earlier_text(location.id, position_before_log(distance--),
                                      {text.body, static_cast<std::int64_t>(text.written_at_unix_ms)});
  }
}

}  // namespace

CommandResult CommandExecutor::apply(const ImportMessage& command) {
  const ImportScope scope{ImportKeyKind::message, command.scope};
  if (store_.imports.has_key(scope, command.key)) {
    return done({});
  }
  if (const Verdict verdict = check_imported_message(command); verdict != Verdict::done) {
    return refuse(verdict);
  }
  const MessageId id(position_.value());
  const std::optional<ImportedDetails>& details = command.details;
  auto thread = details ? find_referenced_message(store_, command, details->thread_key) : std::nullopt;
  if (thread && !store_.threads.thread_of(thread->id).is_none()) {
    thread.reset();  // Threads cannot be nested.
  }
  MessageRow row{.location = {id, command.conversation,
                              lane_of_imported(store_, command, thread && !details->also_to_room)},
                 .sender = command.sender,
                 .sent_at_unix_ms = static_cast<std::int64_t>(command.sent_at_unix_ms),
                 .body = command.body};
  if (details) {
    insert_imported_details(store_, command, row.location);
  }
  // Queries read a thread's summary only if its first message has a details row.
  if (thread && store_.threads.add_reply(thread->id, id, command.sender) &&
      !store_.details.find(thread->id)) {
    store_.details.put({.message = thread->id});
  }
  if (details && !details->files.empty()) {
    const std::string names = attach_files(details->files, command.conversation);
    row.body = row.body.empty() ? names : row.body;
    // Find out whether the message has a caption. If a message was sent with files but no caption, a Parley
    // export gives the list of file names as its text. So the message has a caption only if its original
    // text, from before any edits, differs from that list.
    if ((details->earlier_texts.empty() ? row.body : details->earlier_texts.front().body) != names) {
      store_.details.insert_caption(id);
    }
  }
  store_.messages.insert(std::move(row));
  store_.imports.insert_key(scope, command.key, {id.value(), command.fingerprint});
  return done({});
}

Verdict CommandExecutor::check_imported_message(const ImportMessage& command) {
  if (!store_.imports.is_locked(command.conversation) ||
      (!command.previous_key.empty() &&
       !store_.imports.has_key({ImportKeyKind::message, command.scope}, command.previous_key))) {
    return Verdict::import_conflict;
  }
  const auto exists = [this](AccountId account) { return store_.accounts.find(account).has_value(); };
  if (!exists(command.sender) || store_.erasures.are_messages_erased(command.sender)) {
    return Verdict::no_such_account;
  }
  if (!store_.rooms.find(command.conversation)) {
    const auto pair = store_.conversations.members(command.conversation);
    if (!pair || !pair->has(command.sender) || !store_.is_alive(pair->peer_of(command.sender))) {
      return Verdict::no_such_recipient;
    }
  }
  if (!command.details) {
    return Verdict::done;
  }
  const ImportedDetails& details = *command.details;
  for (const FileId id : details.files) {
    if (const auto file = find_usable_file(id, command.sender); !file) {
      return file.error();
    }
  }
  for (const ImportedReaction& reaction : details.reactions) {
    if (!std::ranges::all_of(reaction.accounts, exists)) {
      return Verdict::no_such_account;
    }
  }
  const bool has_too_many_pins =
      details.is_pinned && store_.details.pinned_in(command.conversation).size() >= base::kMaxPins;
  return has_too_many_pins ? Verdict::too_many_pins : Verdict::done;
}

}  // namespace parley::chat
