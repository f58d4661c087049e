#include "chat/query/delivery_rules.h"

#include <algorithm>

#include "chat/tables/visibility_and_views.h"

namespace parley::chat {
namespace {

// How directly a message addresses an account, from least to most direct. (ActivityKind lists its values in
// the opposite order.) An edit gives the account a new activity item only if the edit raises this value.
enum class Directness : std::uint8_t { none, everybody, quoted, mentioned };

Directness directness_for(AccountId account, const StoredMentions& mentions, AccountId quoted) {
  const auto is_in = [account](const std::vector<AccountId>& accounts) {
    return std::ranges::find(accounts, account) != accounts.end();
  };
  if (is_in(mentions.named) || (mentions.here && is_in(*mentions.here))) {
    return Directness::mentioned;
  }
  if (account == quoted) {
    return Directness::quoted;
  }
  return mentions.all ? Directness::everybody : Directness::none;
}

// Whether the message mentions or quotes the member in a way that may notify the member. Muting a room
// silences @all, but not a mention by name, @here or a quote.
bool is_addressed_audibly(const MessageFacts& message, const RoomMembership& membership) {
  return directness_for(membership.account, message.mentions, message.quoted) >=
         (membership.is_muted ? Directness::quoted : Directness::everybody);
}

// The conditions that all notifications in a room share. `cause` is the position of the send or the edit.
bool may_notify_member(const MessageFacts& message, const DeliveryRules::Member& member, Position cause) {
  const RoomMembership& membership = member.membership;
  return !message.is_retracted && message.sender != membership.account &&
         member.level != NotificationLevel::nothing && membership.joined_at < cause &&
         message.location.id > membership.visible_after;
}

// Returns a list that holds only the message with this id, or an empty list if there is no such message.
std::vector<DeliveryQueries::Send> send_with_id(Store& store, MessageId id) {
  return store.delivery.sends(Position(id.value() - 1), Position(id.value()), 1);
}

}  // namespace

std::vector<MessageFacts> load_facts(Store& store, std::span<const DeliveryQueries::Send> sends) {
  std::vector<MessageFacts> messages;
  if (sends.empty()) {
    return messages;
  }
  messages.reserve(sends.size());
  for (const DeliveryQueries::Send& send : sends) {
    messages.push_back({.location = send.location,
                        .sender = send.sender,
                        .sent_at_unix_ms = send.sent_at_unix_ms,
                        .is_imported = send.is_imported});
  }
  // Returns nullptr for an erased message. The queries below can still return the id of such a message,
  // because its rows in other tables remain until a Sweep erases them.
  const auto find_message = [&](MessageId id) -> MessageFacts* {
    const auto found = std::ranges::lower_bound(messages, Position(id.value()), {}, &MessageFacts::position);
    return found != messages.end() && found->location.id == id ? &*found : nullptr;
  };
  const Position after(sends.front().location.id.value() - 1);
  const MessageId last = sends.back().location.id;
  const std::vector<MessageDetailRow> rows =
      store.details.between(MessageId(after.value()), last, kNoRowLimit);
  for (const MessageDetailRow& row : rows) {
    if (MessageFacts* const message = find_message(row.message)) {
      message->edited_at_unix_ms = row.edited_at_unix_ms;
      message->is_retracted = row.is_retracted;
      message->mentions = StoredMentions::decode(row.mentioned);
      if (!row.reply_to.is_none()) {
        const auto quoted = send_with_id(store, row.reply_to);
        message->quoted = quoted.empty() ? AccountId() : quoted.front().sender;
      }
    }
  }
  if (rows.empty()) {
    // The query below, which finds thread replies, is not needed. Every thread reply has a row in the table
    // `detail`, and none of these messages has one.
    return messages;
  }
  for (const DeliveryQueries::ThreadReply& reply :
       store.delivery.thread_replies(after, Position(last.value()))) {
    if (MessageFacts* const message = find_message(reply.message)) {
      message->thread = reply.thread;
    }
  }
  return messages;
}

std::optional<MessageFacts> find_facts(Store& store, MessageId id) {
  if (id.is_none()) {
    return std::nullopt;
  }
  std::vector<MessageFacts> found = load_facts(store, send_with_id(store, id));
  return found.empty() ? std::nullopt : std::optional(std::move(found.front()));
}

NotificationLevel DeliveryRules::level_of(AccountId account, ConversationId conversation) {
  return find_or_look_up(levels_, {conversation, account},
                         [&] { return store_.preferences.find(account, conversation).level; });
}

const std::optional<DeliveryRules::Member>& DeliveryRules::find_member(RoomId room, AccountId account) {
  return find_or_look_up(members_, {room, account}, [&]() -> std::optional<Member> {
    const auto membership = store_.rooms.find_membership(room, account);
    if (!membership) {
      return std::nullopt;
    }
    return Member{*membership, level_of(account, room)};
  });
}

std::optional<MessageId> DeliveryRules::thread_read_position(MessageId thread, const Member& member) {
  if (thread.is_none()) {
    return std::nullopt;
  }
  const RoomMembership& membership = member.membership;
  return find_or_look_up(thread_read_positions_, {thread, membership.account}, [&] {
    const auto row = store_.threads.find_follower(thread, membership.account);
    const bool follows = row && row->is_current_for(membership.joined_at);
    return follows ? std::optional(row->read_up_to) : std::nullopt;
  });
}

bool DeliveryRules::wants_all_messages(const Member& member) {
  if (member.membership.is_muted) {
    return false;
  }
  if (member.level != NotificationLevel::unspecified) {
    return member.level == NotificationLevel::all;
  }
  const auto room = store_.rooms.find(member.membership.room);
  return room && room->is_group();
}

bool DeliveryRules::direct_message_notifies(const MessageFacts& message, AccountId account) {
  if (message.is_retracted || message.sender == account || !can_see(store_, account, message.location)) {
    return false;
  }
  const NotificationLevel level = level_of(account, message.location.conversation);
  if (level == NotificationLevel::mentions) {
    return message.quoted == account || !message.thread.is_none();
  }
  return level != NotificationLevel::nothing;
}

bool DeliveryRules::room_message_notifies(const MessageFacts& message, const Member& member) {
  return may_notify_member(message, member, message.position()) &&
         (is_addressed_audibly(message, member.membership) ||
          (!is_thread_only(message.location.lane) && wants_all_messages(member)) ||
          thread_read_position(message.thread, member).has_value());
}

// Returns whether an edit at a position from `first` to `last` notifies the member. An edit notifies only if
// it added a mention of the member. The state does not store which mentions an edit added, but such an edit
// creates an activity item with the edit's position. So this function looks for that item, or for the
// deferred change that will create the item.
bool DeliveryRules::edit_notifies(const MessageFacts& message, const Member& member, Position first,
                                  Position last) {
  if (!may_notify_member(message, member, last) || !is_addressed_audibly(message, member.membership)) {
    return false;
  }
  const AccountId account = member.membership.account;
  const auto is_in_range = [&](Position position) { return first <= position && position <= last; };
  if (const auto item = store_.activity.find(account, message.location.id, false);
      item && is_in_range(item->order)) {
    return true;
  }
  const auto adds_mention = [&](const DeferredChange& change) {
    return is_in_range(change.position) &&
           directness_for(account, StoredMentions::decode(change.new_mentions), change.new_quoted) >
               directness_for(account, StoredMentions::decode(change.old_mentions), change.old_quoted);
  };
  return !store_.deferred_changes.is_empty() &&
         std::ranges::any_of(store_.delivery.deferred_changes_of(message.location.id), adds_mention);
}

bool DeliveryRules::has_read(const MessageFacts& message, const Member& member) {
  const MessageId id = message.location.id;
  if (!is_thread_only(message.location.lane) && id <= member.membership.read_up_to) {
    return true;
  }
  if (id <= thread_read_position(message.thread, member).value_or(MessageId())) {
    return true;
  }
  const auto item = store_.activity.find(member.membership.account, id, false);
  return item && !item->is_unread;
}

// Returns whether the member has read the activity item that an edit created. Only an edit whose position is
// at least `first` counts. The member's read position cannot answer this question, because the member may
// have read the message before the edit.
bool DeliveryRules::has_read_edit(const MessageFacts& message, const Member& member, Position first) {
  const auto item = store_.activity.find(member.membership.account, message.location.id, false);
  return item && item->order >= first && !item->is_unread;
}

bool DeliveryRules::is_working(const Hook& hook) { return hook.is_enabled && store_.is_active(hook.bot); }

bool DeliveryRules::triggers(const MessageFacts& message, const Hook& hook) {
  const ConversationId conversation = message.location.conversation;
  // Messages from bots trigger no hook, so that two hooks cannot answer each other forever.
  if (message.is_retracted || message.position().value() < hook.id.value() ||
      (!hook.room.is_none() && hook.room != conversation) || store_.is_bot(message.sender)) {
    return false;
  }
  if (!message.is_in_room()) {
    return can_see(store_, hook.bot, message.location);
  }
  const std::vector<AccountId>& named = message.mentions.named;
  if (hook.mentions_only && hook.kind == HookKind::outgoing && message.quoted != hook.bot &&
      std::ranges::find(named, hook.bot) == named.end()) {
    return false;
  }
  const std::optional<Member>& bot = find_member(conversation, hook.bot);
  return bot && bot->membership.joined_at < message.position();
}

}  // namespace parley::chat
