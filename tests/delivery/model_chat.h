// ModelChat stands in for the replicated state in the tests of the dispatcher. It keeps messages, receivers
// and read positions in memory, and answers scans as chat::Reader does. Used only on the test's thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/ids.h"
#include "chat/model/delivery_types.h"

namespace parley::delivery::testing {

struct ModelMessage {
  chat::ConversationId conversation;
  chat::MessageId topic;
  // The message is due to every receiver of these accounts that exists when the message is sent.
  std::vector<chat::AccountId> accounts;
  std::int64_t sent_at_unix_ms = 0;
};

class ModelChat {
 public:
  [[nodiscard]] base::Position applied() const { return applied_; }
  [[nodiscard]] const std::map<chat::ReceiverId, chat::Receiver>& receivers() const { return receivers_; }
  [[nodiscard]] const std::map<base::Position, ModelMessage>& messages() const { return messages_; }

  // Each of the next five functions appends one entry to the log.
  //
  // In add_receiver(), `origin` identifies the server to which the receiver's pushes or calls go. If `origin`
  // is empty, the receiver shares its server with no other receiver. A test must not give one account both a
  // push subscription and a hook. The real chat has no such account: hooks belong to bots, and bots cannot
  // subscribe to pushes.
  chat::ReceiverId add_receiver(chat::ReceiverKind kind, chat::AccountId account,
                                const std::string& origin = {});
  void change_receiver(chat::ReceiverId id);
  void remove_receiver(chat::ReceiverId id);
  base::Position send(ModelMessage message);
  void append_other_entry() { applied_ = applied_.next(); }

  // Marks all messages of the conversation so far as read by the account.
  void read(chat::AccountId account, chat::ConversationId conversation);
  [[nodiscard]] bool has_read(chat::AccountId account, chat::ConversationId conversation,
                              base::Position message) const;

  // Answers a scan as chat::Reader does, except that it ignores ScanLimits::max_pairs.
  [[nodiscard]] chat::ScanResult scan(const chat::ScanRequest& request) const;

 private:
  base::Position applied_;
  base::Position receivers_version_;
  std::map<chat::ReceiverId, chat::Receiver> receivers_;
  std::map<base::Position, ModelMessage> messages_;
  std::map<std::pair<chat::AccountId, chat::ConversationId>, base::Position> read_up_to_;
};

}  // namespace parley::delivery::testing
