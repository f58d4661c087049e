// Applies ChangeMessage, which edits or retracts a message, adds or removes a reaction, or pins or unpins a
// message.
#include <algorithm>
#include <set>

#include "base/limits.h"
#include "chat/apply/command_executor.h"

namespace parley::chat {
namespace {

constexpr const char* kRetractedBody = "(message deleted)";  // Clients may rely on a non-empty body.

}  // namespace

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
  ChangeResult changed;
  std::string emoji;
  switch (command.change) {
    case MessageChange::edit:
    case MessageChange::retract:
      changed = edit_or_retract(command, *message, details);
      break;
    case MessageChange::react:
    case MessageChange::unreact:
      changed = change_reaction(command);
      emoji = command.text;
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
  return true;
}

CommandExecutor::ChangeResult CommandExecutor::change_reaction(const ChangeMessage& command) {
  const bool is_adding = command.change == MessageChange::react;
  const auto reactions = store_.details.reactions(command.message);
  std::set<std::string_view> emojis = {command.text};
  for (const ReactionRow& reaction : reactions) {
    if (reaction.account == command.principal.account && reaction.emoji == command.text) {
      if (!is_adding) {
        store_.details.erase_reaction(command.message, reaction.position);
      }
      return !is_adding;
    }
    emojis.insert(reaction.emoji);
  }
  if (!is_adding) {
    return false;
  }
  if (reactions.size() >= base::kMaxReactions || emojis.size() > base::kMaxEmojis) {
    return std::unexpected(Verdict::too_many_reactions);
  }
  store_.details.insert_reaction(command.message, {position_, command.principal.account, command.text});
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

// A user cannot unpin a message that they do not see, so such pins do not count towards base::kMaxPins.
Verdict CommandExecutor::check_pin_limits(AccountId account, ConversationId conversation) {
  std::vector<MessageId> pins = store_.details.pinned_in(conversation);
  const std::size_t total = pins.size();
  if (has_format(StateFormat::fourth) && total >= base::kMaxPins) {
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
