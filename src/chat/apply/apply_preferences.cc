// Applies SaveMessage, SetConversationPreference and SetQuietHours.
#include "chat/apply/command_executor.h"

namespace parley::chat {

CommandResult CommandExecutor::apply(const SaveMessage& command) {
  const AccountId account = command.principal.account;
  const auto location = store_.messages.location(command.message);
  const bool is_visible = location && can_see(store_, account, *location);
  if (command.remove) {
    if (!store_.preferences.erase_saved(account, command.message)) {
      return done(account);
    }
  } else if (!is_visible) {
    return refuse(Verdict::no_such_message);
  } else if (store_.preferences.is_saved(account, command.message)) {
    return done(account);
  } else if (store_.preferences.saved_ids(account).size() >= limits_.max_saved_messages) {
    return refuse(Verdict::too_many_saved);
  } else {
    store_.preferences.insert_saved(account, {command.message, position_});
  }
  return done(command,
              PersonalChange{PersonalChangeKind::saved,
                             is_visible ? location->conversation : ConversationId(), command.message});
}

CommandResult CommandExecutor::apply(const SetConversationPreference& command) {
  const AccountId account = command.principal.account;
  if (!is_in_conversation(store_, account, command.conversation)) {
    return refuse(Verdict::no_such_conversation);
  }
  const ConversationPreference before = store_.preferences.find(account, command.conversation);
  const ConversationPreference after{command.conversation, command.level.value_or(before.level),
                                     command.favorite.value_or(before.is_favorite)};
  if (after == before) {
    return done(account);
  }
  if (before == ConversationPreference{command.conversation} &&
      store_.preferences.count(account) >= limits_.max_preferences) {
    return refuse(Verdict::too_many_preferences);
  }
  store_.preferences.put(account, after);
  return done(command, PersonalChange{PersonalChangeKind::preferences, command.conversation});
}

CommandResult CommandExecutor::apply(const SetQuietHours& command) {
  const AccountId account = command.principal.account;
  if (store_.preferences.quiet_hours(account) == command.quiet_hours) {
    return done(account);
  }
  store_.preferences.set_quiet_hours(account, command.quiet_hours);
  return done(command, PersonalChange{PersonalChangeKind::preferences});
}

}  // namespace parley::chat
