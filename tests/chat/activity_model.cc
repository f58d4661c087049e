#include "tests/chat/activity_model.h"

#include <algorithm>
#include <functional>

namespace parley::chat::testing {
namespace {

MessageId position_before(MessageId id) { return MessageId(id.value() - 1); }

// Returns the kind of activity item that the message creates for the member, if any.
std::optional<ActivityKind> kind_for(const ModelMessage& message, AccountId account,
                                     const ModelMember& member) {
  if (message.sender == account || message.is_retracted) {
    return std::nullopt;
  }
  if (message.mentioned().contains(account)) {
    return ActivityKind::mention;
  }
  if (message.quoted_author == account) {
    return ActivityKind::reply;
  }
  return message.all_since > member.joined_at ? std::optional(ActivityKind::all) : std::nullopt;
}

}  // namespace

std::set<AccountId> ModelMessage::mentioned() const {
  std::set<AccountId> accounts = here.value_or(std::set<AccountId>());
  accounts.insert(named.begin(), named.end());
  return accounts;
}

ModelMember* ActivityModel::member(ConversationId id, AccountId account) {
  auto& members = conversations.at(id).members;
  return members.contains(account) ? &members.at(account) : nullptr;
}

bool ActivityModel::can_see(AccountId account, MessageId id) const {
  const ModelConversation& conversation = conversations.at(messages.at(id).conversation);
  return conversation.members.contains(account) &&
         (!conversation.hides_past || id > conversation.members.at(account).joined_at);
}

bool ActivityModel::can_see_thread(AccountId account, MessageId id) const {
  return can_see(account, id) ||
         std::ranges::any_of(replies(id), [&](MessageId reply) { return can_see(account, reply); });
}

std::vector<MessageId> ActivityModel::replies(MessageId thread) const {
  return replies_for(AccountId(), thread, MessageId());
}

std::vector<MessageId> ActivityModel::replies_for(AccountId account, MessageId thread,
                                                  MessageId position) const {
  std::vector<MessageId> ids;
  for (auto entry = messages.upper_bound(std::max(thread, position)); entry != messages.end(); ++entry) {
    if (entry->second.thread == thread && entry->second.sender != account) {
      ids.push_back(entry->first);
    }
  }
  return ids;
}

void ActivityModel::join(ConversationId id, AccountId account, MessageId now) {
  conversations.at(id).members.try_emplace(account, ModelMember{.joined_at = now, .read_up_to = now});
}

void ActivityModel::set_text(ModelMessage& message, const ModelText& text, MessageId now) {
  const auto among_readers = [&](std::set<AccountId> accounts) {
    std::erase_if(accounts,
                  [&](AccountId one) { return one == message.sender || !can_see(one, message.id); });
    return accounts;
  };
  message.named = among_readers(text.named);
  if (!text.online) {
    message.here.reset();
  } else if (!message.here) {
    // After an edit, @here still means the members who were online when @here was added to the message.
    message.here = among_readers(*text.online);
  }
  const ModelConversation& room = conversations.at(message.conversation);
  if (!text.has_all || (room.kind != ModelConversation::Kind::group && room.owner != message.sender)) {
    message.all_since = MessageId();
  } else if (message.all_since.is_none()) {
    message.all_since = now;
  }
}

void ActivityModel::update_items(const ModelMessage& before, const ModelMessage& after, MessageId now) {
  for (auto& [account, state] : conversations.at(after.conversation).members) {
    const auto old_kind = kind_for(before, account, state);
    const auto kind = kind_for(after, account, state);
    const bool is_newly_addressed_by_all =
        kind == ActivityKind::all && before.all_since.is_none() && !state.message_items.contains(after.id);
    if (!kind || !can_see(account, after.id)) {
      state.message_items.erase(after.id);
    } else if (!old_kind || *kind < *old_kind || is_newly_addressed_by_all) {
      put_item(account, {.order = now, .kind = *kind, .message = after.id});
    } else if (state.message_items.contains(after.id)) {
      state.message_items.at(after.id).kind = *kind;
    }
  }
}

void ActivityModel::put_item(AccountId account, const ModelItem& item) {
  const auto room_of = [&](const ModelItem& one) { return messages.at(one.message).conversation; };
  const auto holder_of = [&](const ModelItem& one) -> std::map<MessageId, ModelItem>& {
    ModelMember& state = *member(room_of(one), account);
    return one.kind == ActivityKind::thread ? state.thread_items : state.message_items;
  };
  const bool is_new = holder_of(item).insert_or_assign(item.message, item).second;
  const std::vector<ModelItem> items = activity(account);
  if (!is_new || items.size() <= limits_.max_activity_items) {
    return;
  }
  std::vector<ModelItem> evictable = items;
  std::erase_if(evictable, [](const ModelItem& one) { return one.is_unread; });
  if (evictable.empty()) {
    evictable = items;
    std::erase_if(evictable, [&](const ModelItem& one) { return room_of(one) != room_of(item); });
    if (evictable.size() <= limits_.unread_items_kept_per_room) {
      return;
    }
  }
  holder_of(evictable.back()).erase(evictable.back().message);
}

void ActivityModel::make_thread_unread(AccountId account, MessageId thread, MessageId reply) {
  const auto& items = member(messages.at(thread).conversation, account)->thread_items;
  if (!items.contains(thread) || !items.at(thread).is_unread) {
    put_item(account, {.order = reply, .kind = ActivityKind::thread, .message = thread});
  }
}

bool ActivityModel::follow_automatically(AccountId account, MessageId thread, MessageId read_up_to) {
  ModelMember* const state = member(messages.at(thread).conversation, account);
  return state != nullptr && !state->unfollowed.contains(thread) &&
         state->followed.try_emplace(thread, read_up_to).second;
}

void ActivityModel::add_reply(const ModelMessage& reply) {
  member(reply.conversation, reply.sender)->unfollowed.erase(reply.thread);
  follow_automatically(reply.sender, reply.thread, reply.id);
  if (replies(reply.thread).size() == 1) {
    follow_automatically(messages.at(reply.thread).sender, reply.thread, position_before(reply.id));
  }
  for (const auto& [account, state] : conversations.at(reply.conversation).members) {
    if (account != reply.sender && state.followed.contains(reply.thread)) {
      make_thread_unread(account, reply.thread, reply.id);
    }
  }
}

bool ActivityModel::send(ModelMessage message, const ModelText& text) {
  if (member(message.conversation, message.sender) == nullptr) {
    return false;
  }
  if (!message.thread.is_none()) {
    if (!can_see_thread(message.sender, message.thread)) {
      return false;
    }
    message.thread = messages.at(message.thread).thread_root();
  }
  ModelMessage& stored = messages[message.id] = message;
  if (conversations.at(message.conversation).kind == ModelConversation::Kind::direct) {
    return true;
  }
  set_text(stored, text, stored.id);
  if (!stored.thread.is_none()) {
    add_reply(stored);
  }
  update_items({}, stored, stored.id);
  for (const AccountId account : stored.mentioned()) {
    if (!stored.thread.is_none() &&
        follow_automatically(account, stored.thread, position_before(stored.id))) {
      make_thread_unread(account, stored.thread, stored.id);
    }
  }
  return true;
}

bool ActivityModel::edit(AccountId caller, MessageId id, const ModelText& text, MessageId now) {
  ModelMessage& message = messages.at(id);
  if (!can_see(caller, id) || message.sender != caller || message.is_retracted) {
    return false;
  }
  if (conversations.at(message.conversation).kind == ModelConversation::Kind::direct) {
    return true;
  }
  const ModelMessage before = message;
  set_text(message, text, now);
  update_items(before, message, now);
  for (const AccountId account : message.mentioned()) {
    if (!message.thread.is_none() && !before.mentioned().contains(account)) {
      follow_automatically(account, message.thread, now);
    }
  }
  return true;
}

bool ActivityModel::retract(AccountId caller, MessageId id) {
  ModelMessage& message = messages.at(id);
  ModelConversation& conversation = conversations.at(message.conversation);
  if (!can_see(caller, id) || (message.sender != caller && conversation.owner != caller) ||
      message.is_retracted) {
    return false;
  }
  message.is_retracted = true;
  set_text(message, {}, MessageId());
  for (auto& [account, state] : conversation.members) {
    state.message_items.erase(id);
  }
  return true;
}

void ActivityModel::mark_activity_read(AccountId caller, const std::vector<MessageId>& ids, MessageId up_to) {
  for (const ModelItem& item : activity(caller)) {
    ModelMember& state = *member(messages.at(item.message).conversation, caller);
    if (item.kind != ActivityKind::thread) {
      if (item.order <= up_to || std::ranges::count(ids, item.message) != 0) {
        state.message_items.at(item.message).is_unread = false;
      }
    } else if (item.is_unread && item.order <= up_to) {
      mark_thread_read(caller, item.message, up_to);
      if (const auto left = replies_for(caller, item.message, state.followed.at(item.message));
          !left.empty()) {
        state.thread_items.at(item.message).order = left.front();
      }
    }
  }
}

bool ActivityModel::mark_unread(AccountId caller, MessageId id) {
  if (!can_see(caller, id)) {
    return false;
  }
  ModelMessage& message = messages.at(id);
  ModelMember& state = *member(message.conversation, caller);
  if (conversations.at(message.conversation).kind == ModelConversation::Kind::direct) {
    message.is_read = message.is_read && message.sender == caller;
  } else if (!message.is_thread_only) {
    state.read_up_to = std::min(state.read_up_to, position_before(id));
  } else {
    state.unfollowed.erase(message.thread);
    MessageId& read_up_to = state.followed.try_emplace(message.thread, id).first->second;
    read_up_to = std::min(read_up_to, position_before(id));
    make_thread_unread(caller, message.thread, id);
  }
  if (state.message_items.contains(id)) {
    state.message_items.at(id).is_unread = true;
  }
  return true;
}

bool ActivityModel::follow(AccountId caller, MessageId id, bool removes, MessageId now) {
  const MessageId thread = messages.at(id).thread_root();
  const ConversationId room = messages.at(id).conversation;
  if (!can_see_thread(caller, thread) || conversations.at(room).kind == ModelConversation::Kind::direct) {
    return false;
  }
  ModelMember& state = *member(room, caller);
  if (removes) {
    state.followed.erase(thread);
    state.thread_items.erase(thread);
    state.unfollowed.insert(thread);
  } else {
    if (state.followed.try_emplace(thread, now).second) {
      put_item(caller, {.order = now, .kind = ActivityKind::thread, .message = thread, .is_unread = false});
    }
    state.unfollowed.erase(thread);
  }
  return true;
}

void ActivityModel::mark_thread_read(AccountId caller, MessageId id, MessageId up_to) {
  const MessageId thread = messages.at(id).thread_root();
  ModelMember* const state = member(messages.at(id).conversation, caller);
  if (state == nullptr || !state->followed.contains(thread)) {
    return;
  }
  MessageId& read_up_to = state->followed.at(thread);
  read_up_to = std::max(read_up_to, up_to);
  if (state->thread_items.contains(thread) && replies_for(caller, thread, read_up_to).empty()) {
    state->thread_items.at(thread).is_unread = false;
  }
}

bool ActivityModel::save(AccountId caller, MessageId id, bool removes) {
  std::vector<MessageId>& ids = saved[caller];
  if (removes) {
    std::erase(ids, id);
    return true;
  }
  const bool is_new = std::ranges::count(ids, id) == 0;
  if (!can_see(caller, id) || (is_new && ids.size() >= limits_.max_saved_messages)) {
    return false;
  }
  if (is_new) {
    ids.insert(ids.begin(), id);
  }
  return true;
}

bool ActivityModel::set_preference(AccountId caller, ConversationId id,
                                   std::optional<NotificationLevel> level, std::optional<bool> is_favorite) {
  ModelMember* const state = member(id, caller);
  if (state == nullptr) {
    return false;
  }
  const ModelMember before = *state;
  state->level = level.value_or(state->level);
  state->is_favorite = is_favorite.value_or(state->is_favorite);
  if (preferences(caller).size() > limits_.max_preferences) {
    *state = before;
    return false;
  }
  return true;
}

std::vector<ModelItem> ActivityModel::activity(AccountId account) const {
  std::vector<ModelItem> items;
  for (const auto& [id, conversation] : conversations) {
    if (!conversation.members.contains(account)) {
      continue;
    }
    const ModelMember& state = conversation.members.at(account);
    for (const auto& [message, item] : state.message_items) {
      items.push_back(item);
    }
    for (const auto& [thread, item] : state.thread_items) {
      items.emplace_back(item).unread_replies =
          static_cast<std::uint32_t>(replies_for(account, thread, state.followed.at(thread)).size());
    }
  }
  std::ranges::sort(items, std::greater());
  return items;
}

ModelCounts ActivityModel::counts(AccountId account, ConversationId id, bool hides_thread_replies) const {
  ModelCounts result;
  for (const auto& [message_id, message] : messages) {
    if (message.conversation != id || !can_see(account, message_id) ||
        (hides_thread_replies && message.is_thread_only)) {
      continue;
    }
    result.last_message = message_id;
    if (message.sender != account && message_id > conversations.at(id).members.at(account).read_up_to) {
      ++result.unread;
      // MarkUnread can move the read position to before the account joined. The room's mention count then
      // includes an @all from that time, although that @all created no activity item for the account.
      result.mentions += kind_for(message, account, ModelMember()) ? 1U : 0U;
    }
  }
  return result;
}

std::vector<ConversationPreference> ActivityModel::preferences(AccountId account) const {
  std::vector<ConversationPreference> result;
  for (const auto& [id, conversation] : conversations) {
    const auto found = conversation.members.find(account);
    if (found != conversation.members.end() &&
        (found->second.is_favorite || found->second.level != NotificationLevel::unspecified)) {
      result.push_back(
          {.conversation = id, .level = found->second.level, .is_favorite = found->second.is_favorite});
    }
  }
  return result;
}

}  // namespace parley::chat::testing
