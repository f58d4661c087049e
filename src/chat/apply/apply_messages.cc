// Applies SendMessage, MarkRead and DeleteMessages.
#include <algorithm>
#include <map>
#include <utility>

#include "chat/apply/command_executor.h"
#include "chat/model/account_names.h"
#include "chat/model/byte_encoding.h"

namespace parley::chat {
namespace {

// Removes the parts of `message` that cannot be rebuilt from the stored result, so that the first response
// and the response to a retry are equal.
void make_answer(Message& message, const SendMessage& command) {
  message.details = {};
  if (command.body.empty()) {
    message.body.clear();
  }
}

}  // namespace

CommandResult Turn::apply(const SendMessage& command) {
  for (const FileId id : command.files) {
    if (const auto file = usable_file(id, command.authority.account); !file) {
      return refuse(file.error());
    }
  }
  if (!command.room.is_none()) {
    return send_to_room(command);
  }
  const AccountId sender = command.authority.account;
  const auto recipient = store_.accounts.find_alive(command.recipient);
  // The name may now belong to a different account than the sender intended (rule 17).
  if (!recipient || (!command.recipient_id.is_none() && command.recipient_id != recipient->id)) {
    return refuse(Verdict::no_such_recipient);
  }
  const Pair pair = pair_of(sender, recipient->id);
  auto conversation = store_.conversations.find(pair);
  if (!conversation) {
    conversation = ConversationId(position_.value());
    store_.conversations.insert(*conversation, pair);
  }
  const Lane lane = pair.is_self() ? kLaneRead : lane_from(pair, sender);
  CommandResult result = done(sender);
  result.message = append(command, *conversation, lane, {});
  emit(pair.is_self() ? std::vector{sender} : std::vector{sender, recipient->id}, sender, &command.request,
       MessageSent{result.message});
  make_answer(result.message, command);
  return result;
}

CommandResult Turn::send_to_room(const SendMessage& command) {
  const AccountId sender = command.authority.account;
  const auto room = store_.rooms.find(command.room);
  Listeners members = room ? store_.rooms.listeners(room->id) : Listeners();
  if (!room || find_listener(members, sender) == nullptr) {
    return refuse(seat_in(store_, command.room, sender).error());
  }
  if (room->is_archived) {
    return refuse(Verdict::room_archived);
  }
  CommandResult result = done(sender);
  result.message = append(command, room->id, kLaneOfRoom, mentioned_by(command, members));
  emit({}, sender, &command.request, MessageSent{result.message}, std::move(members));
  make_answer(result.message, command);
  result.message.recipient_name.clear();
  return result;
}

std::vector<AccountId> Turn::mentioned_by(const SendMessage& command, const Listeners& members) {
  std::vector<AccountId> mentioned;
  for (const std::string& typed : mentions_in(command.body)) {
    // Trailing punctuation may belong to the sentence and not to the name, as in "Ask @ann."
    const std::string bare = typed.substr(0, typed.find_last_not_of("._-") + 1);
    if (bare == "all" && owns(store_, *store_.rooms.seat(command.room, command.authority.account))) {
      return {AccountId()};
    }
    const auto account =
        store_.accounts.find_alive(typed).or_else([&] { return store_.accounts.find_alive(bare); });
    if (account && account->id != command.authority.account &&
        find_listener(members, account->id) != nullptr &&
        std::ranges::find(mentioned, account->id) == mentioned.end()) {
      mentioned.push_back(account->id);
    }
  }
  return mentioned;
}

Message Turn::append(const SendMessage& command, ConversationId conversation, Lane lane,
                     const std::vector<AccountId>& mentioned) {
  const AccountId sender = command.authority.account;
  MessageRow row{{MessageId(position_.value()), conversation, lane},
                 sender,
                 wall_unix_ms(),
                 command.request.id,
                 command.body};
  if (!command.files.empty()) {
    // A message without text gets the file names as its body, because search, quotes and clients without
    // support for files use only the body.
    const std::string names = attach(command, conversation);
    row.body += row.body.empty() ? names : "";
  }
  Message message = to_plain_message(store_, row, sender);
  // If the quoted message has been deleted in the meantime, the reply is sent as an ordinary message.
  const auto answered = command.reply_to.is_none() ? std::nullopt : store_.messages.place(command.reply_to);
  const bool is_reply = answered && answered->conversation == conversation && sees(store_, sender, *answered);
  store_.messages.insert(std::move(row));
  if (is_reply || !mentioned.empty() || !command.files.empty()) {
    DetailRow details{.message = message.id, .reply_to = is_reply ? command.reply_to : MessageId()};
    append_ids(details.mentioned, mentioned);
    store_.details.put(details);
    message.details = to_details(store_, details);
  }
  for (const AccountId account : mentioned) {
    store_.rooms.insert_mention(conversation, account, message.id, sender);
  }
  return message;
}

std::size_t Turn::erase_message(MessageId id) {
  store_.messages.erase(id);
  return 1 + store_.details.abandon(id);
}

std::size_t Turn::erase_details(MessageId id) {
  return store_.details.erase(id) + store_.files.release(holder(id), now_ms());
}

CommandResult Turn::apply(const MarkRead& command) {
  const AccountId reader = command.authority.account;
  CommandResult result = done(reader);
  // The newly read messages, grouped by sender. Messages that their sender no longer sees are grouped under
  // none.
  std::map<AccountId, std::vector<MessageId>> read_of;
  for (const MessageId id : command.message_ids) {
    const auto place = store_.messages.place(id);
    const auto pair = place ? store_.conversations.members(place->conversation) : std::nullopt;
    if (!pair || recipient_in(*pair, place->lane) != reader ||
        (place->lane & kLaneHiddenFromRecipient) != 0) {
      continue;
    }
    result.message_ids.push_back(id);
    if ((place->lane & kLaneRead) == 0) {
      store_.messages.move(*place, place->lane | kLaneRead);
      const AccountId sender = sender_in(*pair, place->lane);
      const bool seen = (place->lane & kLaneHiddenFromSender) == 0 && store_.is_alive(sender);
      read_of[seen ? sender : AccountId()].push_back(id);
    }
  }
  if (result.message_ids.empty()) {
    return refuse(Verdict::no_such_messages);
  }
  if (!read_of.empty()) {
    EventRecord::Read read;
    for (auto& [sender, ids] : read_of) {
      read.groups.push_back({.sender = sender, .ids = std::move(ids)});
    }
    record({.author = reader, .request_id = command.request.id, .what = std::move(read)});
  }
  return result;
}

CommandResult Turn::apply(const DeleteMessages& command) {
  const AccountId account = command.authority.account;
  CommandResult result = done(account);
  for (const MessageId id : command.message_ids) {
    const auto place = store_.messages.place(id);
    if (place && delete_from_view(*place, account)) {
      result.message_ids.push_back(id);
    }
  }
  if (result.message_ids.empty()) {
    return refuse(Verdict::no_such_messages);
  }
  record({.author = account,
          .request_id = command.request.id,
          .what = EventRecord::Deleted{result.message_ids}});
  return result;
}

bool Turn::delete_from_view(const MessagePlace& place, AccountId account) {
  const auto pair = store_.conversations.members(place.conversation);
  if (!pair || !pair->has(account)) {
    return false;
  }
  if (pair->is_self()) {
    erase_message(place.id);
    return true;
  }
  const AccountId peer = pair->peer_of(account);
  const bool is_sender = sender_in(*pair, place.lane) == account;
  const Lane hides = is_sender ? kLaneHiddenFromSender : kLaneHiddenFromRecipient;
  const Lane hidden_from_peer = is_sender ? kLaneHiddenFromRecipient : kLaneHiddenFromSender;
  const bool peer_alive = store_.is_alive(peer);
  // Messages that a deleted account received are hidden from the sender too.
  if ((place.lane & hides) != 0 || (is_sender && !peer_alive)) {
    return false;
  }
  if ((place.lane & hidden_from_peer) != 0 || !peer_alive) {
    erase_message(place.id);
  } else {
    store_.messages.move(place, place.lane | hides);
  }
  return true;
}

}  // namespace parley::chat
