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

CommandResult Turn::apply(const ChangeMessage& command) {
  const auto message = store_.messages.find(command.message);
  DetailRow details = store_.details.find(command.message).value_or(DetailRow{.message = command.message});
  if (!message || details.is_retracted || !sees(store_, command.authority.account, message->place)) {
    return refuse(Verdict::no_such_message);
  }
  if (const auto room = store_.rooms.find(message->place.conversation); room && room->is_archived) {
    return refuse(Verdict::room_archived);
  }
  Changed changed;
  std::string emoji;
  switch (command.change) {
    case MessageChange::edit:
    case MessageChange::retract:
      changed = rewrite(command, *message, details);
      break;
    case MessageChange::react:
    case MessageChange::unreact:
      changed = react(command);
      emoji = command.text;
      break;
    case MessageChange::pin:
    case MessageChange::unpin:
      changed = pin(command, message->place.conversation, details);
      break;
    case MessageChange::delete_file:  // check_well_formed() rejects such a command.
      break;
  }
  if (!changed || !*changed) {
    return changed ? done(command.authority.account) : refuse(changed.error());
  }
  details.version = position_;
  store_.details.put(details);
  return done(command, EventRecord::OfMessage{command.message, command.change, std::move(emoji)});
}

Turn::Changed Turn::rewrite(const ChangeMessage& command, const MessageRow& message, DetailRow& details) {
  const bool retracts = command.change == MessageChange::retract;
  const auto seat = store_.rooms.seat(message.place.conversation, command.authority.account);
  const bool moderates = retracts && seat && owns(store_, *seat);
  if (!moderates && message.sender != command.authority.account) {
    return std::unexpected(Verdict::not_author);
  }
  if (!moderates && wall_unix_ms() - message.sent_at_unix_ms > base::kEditTime_ms) {
    return std::unexpected(Verdict::too_late);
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

Turn::Changed Turn::react(const ChangeMessage& command) {
  const bool is_wanted = command.change == MessageChange::react;
  const auto reactions = store_.details.reactions(command.message);
  std::set<std::string_view> emojis = {command.text};
  for (const ReactionRow& one : reactions) {
    if (one.account == command.authority.account && one.emoji == command.text) {
      if (!is_wanted) {
        store_.details.erase_reaction(command.message, one.position);
      }
      return !is_wanted;
    }
    emojis.insert(one.emoji);
  }
  if (!is_wanted) {
    return false;
  }
  if (reactions.size() >= base::kMaxReactions || emojis.size() > base::kMaxEmojis) {
    return std::unexpected(Verdict::too_many_reactions);
  }
  store_.details.insert_reaction(command.message, {position_, command.authority.account, command.text});
  return true;
}

Turn::Changed Turn::pin(const ChangeMessage& command, ConversationId conversation, DetailRow& details) {
  const bool is_wanted = command.change == MessageChange::pin;
  if (is_wanted != details.pinned_in.is_none()) {
    return false;
  }
  if (is_wanted) {
    if (const Verdict verdict = check_pin_limits(command.authority.account, conversation);
        verdict != Verdict::done) {
      return std::unexpected(verdict);
    }
  }
  details.pinned_in = is_wanted ? conversation : ConversationId();
  return true;
}

// A user cannot unpin a message that they do not see, so such pins do not count towards base::kMaxPins.
Verdict Turn::check_pin_limits(AccountId account, ConversationId conversation) {
  std::vector<MessageId> pins = store_.details.pinned_in(conversation);
  const std::size_t total = pins.size();
  if (has_format(StateFormat::fourth) && total >= base::kMaxPins) {
    const auto seat = store_.rooms.seat(conversation, account);
    std::erase_if(pins, [&](MessageId id) {
      return seat ? id <= seat->reads_after : !sees(store_, account, *store_.messages.place(id));
    });
  }
  if (pins.size() >= base::kMaxPins) {
    return Verdict::too_many_pins;
  }
  return total >= kMaxPinsIncludingHidden ? Verdict::too_many_hidden_pins : Verdict::done;
}

}  // namespace parley::chat
