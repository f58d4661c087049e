// ChatAccess is what delivery needs from the chat's state, beyond the cluster records of ClusterAccess. It is
// an interface so that tests can script the state and the time.
//
// Thread-safe. If a method reads the state, it blocks, and uses this node's state without a read barrier. A
// method that proposes a command returns at once.
#pragma once

#include <variant>
#include <vector>

#include "base/error.h"
#include "chat/commands/command.h"
#include "chat/model/delivery_types.h"
#include "delivery/types.h"
#include "node/api/chat_node.h"

namespace parley::operations {

// What an attempt must send. std::monostate means that nothing is due any more, for example because the
// message has been read.
using Due = std::variant<std::monostate, chat::DuePush, chat::DueCall>;

class ChatAccess {
 public:
  virtual ~ChatAccess() = default;

  [[nodiscard]] virtual delivery::Now now() const = 0;
  [[nodiscard]] virtual bool is_online(chat::AccountId account) const = 0;

  [[nodiscard]] virtual base::Result<chat::ScanResult> scan(const chat::ScanRequest& request) = 0;
  // Reads from the state what each attempt must send. Returns one result for each attempt, in the same order.
  [[nodiscard]] virtual std::vector<base::Result<Due>> find_due(
      const std::vector<delivery::Attempt>& attempts) = 0;
  // Returns the members that an @here from `author` would mention in `conversation`. Returns an empty list if
  // the state cannot be read.
  [[nodiscard]] virtual std::vector<chat::AccountId> online_members(chat::AccountId author,
                                                                    chat::ConversationId conversation) = 0;

  // Proposes the command that posts a hook's reply. `done` runs on any thread, and must not block. Both this
  // method and end_receiver() fill in the command's request key.
  virtual void post_reply(const chat::PostHookMessage& command, node::WriteCallback done) = 0;
  // Proposes the command that deletes a subscription or disables a hook, and does not report the result. Call
  // this method if the receiver's server reports that the URL no longer exists (for example with HTTP status
  // 410), or if a subscription is bound to a replaced VAPID key. If the command is lost, the next delivery
  // attempt for this receiver meets the same problem, which leads to another call of this method.
  virtual void end_receiver(const chat::EndReceiver& command) = 0;
};

}  // namespace parley::operations
