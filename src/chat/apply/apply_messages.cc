// Applies SendMessage, MarkRead and DeleteMessages.
#include <algorithm>
#include <map>
#include <utility>

#include "chat/apply/command_executor.h"
#include "chat/apply/mention_updates.h"

namespace parley::chat {
namespace {

// Removes the parts of `message` that cannot be rebuilt from the stored result, so that the first response
// and the response to a retry are equal.
void strip_for_response(Message& message, const SendMessage& command) {
  message.details = {};
  message.is_from_bot = false;
  if (command.body.empty()) {
    message.body.clear();
  }
}

}  // namespace

CommandResult CommandExecutor::apply(const SendMessage& command) {
  for (const FileId id : command.files) {
    if (const auto file = find_usable_file(id, command.principal.account); !file) {
      return refuse(file.error());
    }
  }
  if (!command.room.is_none()) {
    return send_to_room(command);
  }
  const AccountId sender = command.principal.account;
  const auto recipient = store_.accounts.find_alive(command.recipient);
  // The name may now belong to a different account than the sender intended (rule 17).
  if (!recipient || (!command.recipient_id.is_none() && command.recipient_id != recipient->id)) {
    return refuse(Verdict::no_such_recipient);
  }
  const AccountPair pair = pair_of(sender, recipient->id);
  auto conversation = store_.conversations.find(pair);
  if (conversation && store_.imports.is_locked(*conversation)) {
    return refuse(Verdict::being_imported);
  }
  const auto thread =
      conversation && !command.thread.is_none() ? find_thread_for(command, *conversation) : std::nullopt;
  if (!thread && !command.thread.is_none()) {
    return refuse(Verdict::no_such_message);
  }
  if (!conversation) {
    conversation = ConversationId(position_.value());
    store_.conversations.insert(*conversation, pair);
  }
  Lane lane = pair.is_self() ? kLaneRead : lane_of_sender(pair, sender);
  // A reply in a thread is normally hidden from the conversation itself. That does not apply if the recipient
  // has deleted the thread's first message, because the recipient could then not open the thread to see the
  // reply.
  if (thread && !command.also_to_room && has_format(StateFormat::v6_cluster_records) &&
      can_see(store_, recipient->id, thread->location)) {
    lane |= kLaneThreadOnly;
  }
  CommandResult result = done(sender);
  result.message = insert_message(command, *conversation, lane, thread);
  emit_event(pair.is_self() ? std::vector{sender} : std::vector{sender, recipient->id}, sender,
             &command.request, MessageSent{result.message});
  strip_for_response(result.message, command);
  return result;
}

CommandResult CommandExecutor::send_to_room(const SendMessage& command) {
  const AccountId sender = command.principal.account;
  const auto room = store_.rooms.find(command.room);
  RoomMemberList members = room ? store_.rooms.member_list(room->id) : RoomMemberList();
  if (!room || find_room_member(members, sender) == nullptr) {
    return refuse(require_membership(store_, command.room, sender).error());
  }
  if (room->is_archived) {
    return refuse(Verdict::room_archived);
  }
  if (store_.imports.is_locked(room->id)) {
    return refuse(Verdict::being_imported);
  }
  const auto thread = command.thread.is_none() ? std::nullopt : find_thread_for(command, room->id);
  if (!thread && !command.thread.is_none()) {
    return refuse(Verdict::no_such_message);
  }
  CommandResult result = done(sender);
  result.message =
      insert_message(command, room->id, thread && !command.also_to_room ? kThreadLane : kRoomLane, thread);
  emit_event({}, sender, &command.request, MessageSent{result.message}, std::move(members));
  strip_for_response(result.message, command);
  result.message.recipient_name.clear();
  return result;
}

Message CommandExecutor::insert_message(const SendMessage& command, ConversationId conversation, Lane lane,
                                        const std::optional<MessageRow>& thread) {
  const AccountId sender = command.principal.account;
  const MessageLocation location{MessageId(position_.value()), conversation, lane};
  MessageRow row{location, sender, wall_unix_ms(), command.request.id, command.body};
  if (!command.files.empty()) {
    // A message without text gets the file names as its body, because quotes and clients without support for
    // files use only the body.
    const std::string names = attach_files(command.files, conversation);
    if (row.body.empty()) {
      row.body = names;
    } else {
      store_.details.insert_caption(location.id);
    }
  }
  Message message = to_message_without_details(store_, row, sender);
  message.details = insert_details(command, location, thread);
  store_.messages.insert(std::move(row));
  return message;
}

SharedDetails CommandExecutor::insert_details(const SendMessage& command, const MessageLocation& location,
                                              const std::optional<MessageRow>& thread) {
  const bool is_in_room = is_room_lane(location.lane);
  Addressees addressees{location, command.principal.account};
  if (is_in_room) {
    addressees.mentions = command.mentions
                              ? resolve_mentions(store_, addressees, *command.mentions, position_)
                              : resolve_mentions_in_body(store_, addressees, command.body);
  }
  // The message is sent without a quote if the quoted message has been erased, is in another conversation, or
  // is hidden from the sender.
  const auto quoted = command.reply_to.is_none() ? std::nullopt : store_.messages.find(command.reply_to);
  const bool is_reply = quoted && quoted->location.conversation == location.conversation &&
                        can_see(store_, addressees.sender, quoted->location);
  if (!is_reply && !thread && addressees.mentions.is_empty() && command.files.empty()) {
    return {};
  }
  store_.details.put({.message = location.id,
                      .reply_to = is_reply ? command.reply_to : MessageId(),
                      .mentioned = addressees.mentions.encode()});
  MessageDetails details{.is_thread_only = is_thread_only(location.lane)};
  if (thread) {
    add_to_thread(*thread, addressees);
    details.thread_id = thread->location.id;
  }
  if (is_in_room) {
    addressees.thread = details.thread_id;
    addressees.quoted = is_reply && has_format(StateFormat::v5_activity) ? quoted->sender : AccountId();
    update_addressees(store_, limits_, addressees.cleared(), addressees, position_);
  }
  if (is_reply || thread) {
    details.reply_to = shared_quote_of(store_, is_reply ? *quoted : *thread);
  }
  if (!command.files.empty()) {
    details.files = store_.files.used_by(holder(location.id));
  }
  set_mentions(details, addressees.mentions);
  return SharedDetails(std::move(details));
}

std::size_t CommandExecutor::erase_message(MessageId id) {
  store_.messages.erase(id);
  return 1 + store_.details.mark_orphaned(id);
}

std::size_t CommandExecutor::erase_details(MessageId id) {
  const std::size_t detail_rows = store_.details.erase(id);
  return detail_rows + store_.files.release_uses(holder(id), now_ms());
}

CommandResult CommandExecutor::apply(const MarkRead& command) {
  const AccountId reader = command.principal.account;
  CommandResult result = done(reader);
  // The newly read messages, grouped by sender, so that each sender can be notified. If the sender has
  // deleted a message or no longer exists, that sender must not be notified, so the message is listed under
  // account id zero instead.
  std::map<AccountId, std::vector<MessageId>> read_by_sender;
  for (const MessageId id : command.message_ids) {
    const auto location = store_.messages.location(id);
    const auto pair = location ? store_.conversations.members(location->conversation) : std::nullopt;
    if (!pair || recipient_in(*pair, location->lane) != reader ||
        (location->lane & kLaneHiddenFromRecipient) != 0) {
      continue;
    }
    result.message_ids.push_back(id);
    if ((location->lane & kLaneRead) == 0) {
      store_.messages.move_to_lane(*location, location->lane | kLaneRead);
      const AccountId sender = sender_in(*pair, location->lane);
      const bool is_visible_to_sender =
          (location->lane & kLaneHiddenFromSender) == 0 && store_.is_alive(sender);
      read_by_sender[is_visible_to_sender ? sender : AccountId()].push_back(id);
    }
  }
  if (result.message_ids.empty()) {
    return refuse(Verdict::no_such_messages);
  }
  if (!read_by_sender.empty()) {
    EventRecord::ReadPayload read;
    for (auto& [sender, ids] : read_by_sender) {
      read.groups.push_back({.sender = sender, .ids = std::move(ids)});
    }
    record_event({.author = reader, .request_id = command.request.id, .payload = std::move(read)});
  }
  return result;
}

CommandResult CommandExecutor::apply(const DeleteMessages& command) {
  const AccountId account = command.principal.account;
  CommandResult result = done(account);
  for (const MessageId id : command.message_ids) {
    const auto location = store_.messages.location(id);
    if (location && delete_from_view(*location, account)) {
      result.message_ids.push_back(id);
    }
  }
  if (result.message_ids.empty()) {
    return refuse(Verdict::no_such_messages);
  }
  record_event({.author = account,
                .request_id = command.request.id,
                .payload = EventRecord::DeletedPayload{result.message_ids}});
  return result;
}

bool CommandExecutor::delete_from_view(const MessageLocation& location, AccountId account) {
  const auto pair = store_.conversations.members(location.conversation);
  if (!pair || !pair->has(account)) {
    return false;
  }
  if (pair->is_self()) {
    erase_message(location.id);
    return true;
  }
  const AccountId peer = pair->peer_of(account);
  const bool is_sender = sender_in(*pair, location.lane) == account;
  const Lane hidden_from_caller = is_sender ? kLaneHiddenFromSender : kLaneHiddenFromRecipient;
  const Lane hidden_from_peer = is_sender ? kLaneHiddenFromRecipient : kLaneHiddenFromSender;
  const bool peer_alive = store_.is_alive(peer);
  // Messages that a deleted account received are hidden from the sender too.
  if ((location.lane & hidden_from_caller) != 0 || (is_sender && !peer_alive)) {
    return false;
  }
  if ((location.lane & hidden_from_peer) != 0 || !peer_alive) {
    erase_message(location.id);
  } else {
    store_.messages.move_to_lane(location, location.lane | hidden_from_caller);
  }
  return true;
}

}  // namespace parley::chat
