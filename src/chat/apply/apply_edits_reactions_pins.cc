// Applies ChangeMessage, which edits or retracts a message, adds or removes a reaction, or pins or unpins a
// message.
#include <algorithm>
#include <set>

#include "base/limits.h"
#include "chat/apply/command_executor.h"
#include "chat/apply/mention_updates.h"
#include "chat/model/message_content.h"

namespace parley::chat {

CommandResult CommandExecutor::apply(const ChangeMessage& command) {
  const auto message = store_.messages.find(command.message);
  MessageDetailRow details =
      store_.details.find(command.message).value_or(MessageDetailRow{.message = command.message});
  if (!message || details.is_retracted || !can_see(store_, command.principal.account, message->location)) {
    return refuse(Verdict::no_such_message);
  }
  if (const auto room = store_.rooms.find(message->location.conversation); room && room->is_archived) {
    return refuse(Verdict::room_archived);
  }
  if (store_.imports.is_locked(message->location.conversation)) {
    return refuse(Verdict::being_imported);
  }
  ChangeResult changed;
  std::string emoji;
  switch (command.change) {
    case MessageChange::edit:
    case MessageChange::retract:
      changed = edit_or_retract(command, *message, details);
      break;
    case MessageChange::react:
    case MessageChange::unreact:
      emoji = command.text;
      changed = change_reaction(command, emoji);
      break;
    case MessageChange::pin:
    case MessageChange::unpin:
      changed = change_pin(command, message->location.conversation, details);
      break;
    case MessageChange::delete_file:  // check_well_formed() rejects such a command.
      break;
  }
  if (!changed || !*changed) {
    return changed ? done(command.principal.account) : refuse(changed.error());
  }
  details.version = position_;
  store_.details.put(details);
  return done(command, EventRecord::MessagePayload{command.message, command.change, std::move(emoji)});
}

CommandExecutor::ChangeResult CommandExecutor::edit_or_retract(const ChangeMessage& command,
                                                               const MessageRow& message,
                                                               MessageDetailRow& details) {
  const bool retracts = command.change == MessageChange::retract;
  const auto membership =
      store_.rooms.find_membership(message.location.conversation, command.principal.account);
  const bool is_moderating = retracts && membership && has_owner_rights(store_, *membership);
  if (!is_moderating && message.sender != command.principal.account) {
    return std::unexpected(Verdict::not_author);
  }
  if (!is_moderating && wall_unix_ms() - message.sent_at_unix_ms > base::kEditTime_ms) {
    return std::unexpected(Verdict::edit_window_expired);
  }
  if (retracts) {
    if (membership && has_format(StateFormat::v5_activity)) {
      retract_mentions(message, details);
    }
    erase_details(command.message);
    store_.messages.set_body(command.message, kRetractedBody);
    details = {.message = command.message, .is_retracted = true, .mentioned = details.mentioned};
    return true;
  }
  if (command.text == message.body) {
    return false;
  }
  if (store_.details.earlier_texts(command.message).size() >= base::kMaxEdits) {
    return std::unexpected(Verdict::too_many_edits);
  }
  store_.details.insert_earlier_text(
      command.message, position_,
      {message.body, std::max(message.sent_at_unix_ms, details.edited_at_unix_ms)});
  store_.messages.set_body(command.message, command.text);
  details.edited_at_unix_ms = wall_unix_ms();
  if (membership && command.mentions) {
    edit_mentions(*command.mentions, message, details);
  }
  return true;
}

// Removes the mentions of a retracted message, and the activity items for its mentions and its quote. If the
// message starts a thread, the followers keep their items for the thread, because the replies still exist.
void CommandExecutor::retract_mentions(const MessageRow& message, MessageDetailRow& details) {
  const Addressees before = addressees_of(store_, message, details);
  update_addressees(store_, limits_, before, before.cleared(), position_);
  details.mentioned.clear();
}

void CommandExecutor::edit_mentions(const Mentions& found, const MessageRow& message,
                                    MessageDetailRow& details) {
  const Addressees before = addressees_of(store_, message, details);
  Addressees after = before;
  after.mentions = resolve_mentions(store_, before, found, position_);
  details.mentioned = after.mentions.encode();
  update_addressees(store_, limits_, before, after, position_);
}

CommandExecutor::ChangeResult CommandExecutor::change_reaction(const ChangeMessage& command,
                                                               std::string& emoji) {
  const auto key_of = [this](const std::string& text) {
    return has_format(StateFormat::v5_activity) ? reaction_key(text) : text;
  };
  const std::string key = key_of(command.text);
  const auto reactions = store_.details.reactions(command.message);
  std::set<std::string> keys;
  // The positions of the caller's reactions with this emoji. There can be several, because before format 5 an
  // account could react with different spellings of one emoji.
  std::vector<Position> own;
  for (const ReactionRow& reaction : reactions) {
    const auto [reaction_key_at, is_first] = keys.insert(key_of(reaction.emoji));
    if (*reaction_key_at != key) {
      continue;
    }
    if (is_first) {
      emoji = reaction.emoji;
    }
    if (reaction.account == command.principal.account) {
      own.push_back(reaction.position);
    }
  }
  if (command.change == MessageChange::unreact) {
    for (const Position position : own) {
      store_.details.erase_reaction(command.message, position);
    }
    return !own.empty();
  }
  if (!own.empty()) {
    return false;
  }
  keys.insert(key);
  if (reactions.size() >= base::kMaxReactions || keys.size() > base::kMaxEmojis) {
    return std::unexpected(Verdict::too_many_reactions);
  }
  store_.details.insert_reaction(command.message, {position_, command.principal.account, emoji});
  return true;
}

CommandExecutor::ChangeResult CommandExecutor::change_pin(const ChangeMessage& command,
                                                          ConversationId conversation,
                                                          MessageDetailRow& details) {
  const bool is_adding = command.change == MessageChange::pin;
  if (is_adding != details.pinned_in.is_none()) {
    return false;
  }
  if (is_adding) {
    if (const Verdict verdict = check_pin_limits(command.principal.account, conversation);
        verdict != Verdict::done) {
      return std::unexpected(verdict);
    }
  }
  details.pinned_in = is_adding ? conversation : ConversationId();
  return true;
}

// Checks whether `account` may pin another message in the conversation. From format 4 on, pins on messages
// that the account cannot see do not count towards base::kMaxPins, because the account could not unpin them.
// They still count towards kMaxPinsIncludingHidden.
Verdict CommandExecutor::check_pin_limits(AccountId account, ConversationId conversation) {
  std::vector<MessageId> pins = store_.details.pinned_in(conversation);
  const std::size_t total = pins.size();
  if (has_format(StateFormat::v4_rule_changes) && total >= base::kMaxPins) {
    const auto membership = store_.rooms.find_membership(conversation, account);
    std::erase_if(pins, [&](MessageId id) {
      return membership ? id <= membership->visible_after
                        : !can_see(store_, account, *store_.messages.location(id));
    });
  }
  if (pins.size() >= base::kMaxPins) {
    return Verdict::too_many_pins;
  }
  return total >= kMaxPinsIncludingHidden ? Verdict::too_many_hidden_pins : Verdict::done;
}

}  // namespace parley::chat
