// Reader's queries about bots, hooks, push subscriptions and rate limits.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "chat/query/reader_state.h"

namespace parley::chat {
namespace {

// Returns an empty string if the room does not exist or is hidden from `viewer`. If `viewer` is none, the
// caller is the operator, from whom no room is hidden.
std::string room_name_shown_to(Store& store, RoomId id, AccountId viewer) {
  const auto room = store.rooms.find(id);
  return room && (viewer.is_none() || !is_room_hidden_from(store, id, viewer)) ? room->name : std::string();
}

Bot describe_bot(Store& store, const BotRow& row, AccountId viewer) {
  Bot bot{.id = row.account,
          .name = store.name_of(row.account),
          .about = store.profiles.find(row.account).about,
          .starts_conversations = row.starts_conversations,
          .is_disabled = !store.is_active(row.account)};
  for (const RoomMembership& membership : store.rooms.memberships_of(row.account, {}, kMaxRoomsPerBot)) {
    bot.rooms.push_back({membership.room, room_name_shown_to(store, membership.room, viewer)});
  }
  for (const BotTokenRow& token : store.bots.tokens_of(row.account)) {
    bot.tokens.push_back(token.token);
  }
  return bot;
}

HookView describe_hook(Store& store, const Hook& hook, AccountId viewer) {
  return {hook, store.name_of(hook.bot), room_name_shown_to(store, hook.room, viewer)};
}

bool is_slash_command_in(Store& store, const Hook& hook, ConversationId conversation) {
  return hook.kind == HookKind::command && hook.is_enabled &&
         (hook.room.is_none() || hook.room == conversation) && store.is_active(hook.bot) &&
         is_in_conversation(store, hook.bot, conversation);
}

}  // namespace

base::Result<bool> Reader::is_bot(AccountId account) {
  return state_->query([&]() -> base::Result<bool> { return state_->store.is_bot(account); });
}

base::Result<std::vector<Bot>> Reader::bots(AccountId viewer) {
  return state_->query([&]() -> base::Result<std::vector<Bot>> {
    std::vector<Bot> found;
    for (const BotRow& row : state_->store.bots.all_alive()) {
      found.push_back(describe_bot(state_->store, row, viewer));
    }
    return found;
  });
}

base::Result<std::vector<HookView>> Reader::hooks(AccountId viewer) {
  return state_->query([&]() -> base::Result<std::vector<HookView>> {
    std::vector<HookView> found;
    for (const Hook& hook : state_->store.hooks.all()) {
      found.push_back(describe_hook(state_->store, hook, viewer));
    }
    return found;
  });
}

base::Result<std::optional<Hook>> Reader::incoming_hook(const LinkHash& secret) {
  using Answer = base::Result<std::optional<Hook>>;
  return state_->query([&]() -> Answer { return state_->store.hooks.find_incoming(secret); });
}

base::Result<std::vector<HookView>> Reader::slash_commands(AccountId caller, ConversationId conversation) {
  return state_->query([&]() -> base::Result<std::vector<HookView>> {
    Store& store = state_->store;
    if (!is_in_conversation(store, caller, conversation)) {
      return std::unexpected(conversation_not_found());
    }
    std::vector<HookView> found;
    for (Hook& hook : store.hooks.all()) {
      if (is_slash_command_in(store, hook, conversation)) {
        hook.url.clear();
        hook.secret = {};
        found.push_back(describe_hook(store, hook, caller));
      }
    }
    std::ranges::sort(found, {},
                      [](const HookView& view) -> const std::string& { return view.hook.command; });
    return found;
  });
}

base::Result<std::vector<PushDevice>> Reader::push_devices(AccountId account) {
  return state_->query([&]() -> base::Result<std::vector<PushDevice>> {
    Store& store = state_->store;
    std::vector<PushDevice> found;
    for (const PushSubscription& subscription : store.subscriptions.of_account(account)) {
      // An expired session keeps its rows until a Sweep deletes them.
      if (const auto session = store.sessions.find(subscription.session);
          session && session->expires_ms > state_->now_ms()) {
        found.push_back({subscription, store.access.device(session->hash).value_or(DeviceRow{}).name});
      }
    }
    return found;
  });
}

base::Result<IntegrationSettings> Reader::integration_settings() {
  return state_->query(
      [&]() -> base::Result<IntegrationSettings> { return state_->store.integration_settings.get(); });
}

}  // namespace parley::chat
