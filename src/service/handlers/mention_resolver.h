// Finds the mentions in a message before its command is proposed, so that replicas never depend on a Markdown
// parser or on who is online. Internal to src/service.
#pragma once

#include <functional>
#include <optional>
#include <string_view>
#include <vector>

#include "chat/commands/message_commands.h"
#include "service/auth/authorized_writes.h"
#include "service/call.h"

namespace parley::service {

// The text of a new or edited message, whose mentions must be resolved before its command is proposed. `room`
// is set for a new message, and `edited_message` for an edit.
struct MentionTarget {
  std::string_view body;
  chat::RoomId room;
  chat::MessageId edited_message;
  std::optional<chat::Mentions>* mentions = nullptr;  // Receives the result.
};

[[nodiscard]] inline bool may_mention(const chat::SendMessage& message) {
  return !message.room.is_none() && message.body.contains('@');
}

// Returns the accounts that @here mentions in a message of `author`. If the author is not a member of the
// conversation, returns an empty list and no error. The command could be the retry of a write that succeeded
// before the author left, and such a retry must get the first attempt's result (rule 5). So only the state
// machine may refuse the command.
[[nodiscard]] base::Result<std::vector<chat::AccountId>> online_members(const node::ChatNode& node,
                                                                        chat::Reader& reader,
                                                                        chat::AccountId author,
                                                                        chat::ConversationId conversation);

// Adds `message` to `targets` if it can contain a mention.
void add_mention_target(chat::SendMessage& message, std::vector<MentionTarget>& targets);

// Fills in the mentions of `targets`, and then runs `propose`. `propose` may run on any thread. After an
// error, such as a malformed session token, the client's `call` fails and `propose` does not run. `propose`
// must own the commands to which the targets point. If state format 5 is not usable (see is_format_usable()),
// the mentions stay absent, and the state machine applies its older rules.
//
// If one session has several API calls in progress, their `propose` callbacks run in the order in which they
// were passed to this function. This also holds for a call with no targets.
void resolve_mentions(const CallBasePtr& call, std::vector<MentionTarget> targets,
                      std::move_only_function<void()> propose);

}  // namespace parley::service
