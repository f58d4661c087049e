// ChatModel is a minimal in-memory reference model of direct messages. The history checker feeds it
// operations in log order, and it returns the result that each operation should have had. Not thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <unordered_map>
#include <utility>
#include <vector>

#include "tests/soak/support/history.h"

namespace parley::testing {

class ChatModel {
 public:
  void send(UserNumber sender, const Sent& message, std::uint64_t position);
  // Marks as read those of `ids` that `reader` has received and not deleted, and returns their ids. The
  // result includes messages that were already read.
  std::vector<std::uint64_t> mark_read(UserNumber reader, const std::vector<std::uint64_t>& ids);
  // Deletes the messages for `user` only. Returns those of `ids` that `user` could see before this call.
  std::vector<std::uint64_t> remove(UserNumber user, const std::vector<std::uint64_t>& ids);

  [[nodiscard]] std::vector<SeenMessage> newest(UserNumber user, UserNumber peer, std::size_t limit) const;
  [[nodiscard]] std::uint64_t unread(UserNumber user) const;
  // Returns the inbox of every user who has received a message.
  [[nodiscard]] Inboxes inboxes() const;

 private:
  struct Message {
    SeenMessage seen;
    UserNumber sender = 0;
    UserNumber recipient = 0;
    bool is_hidden_from_sender = false;
    bool is_hidden_from_recipient = false;

    [[nodiscard]] bool is_visible_to(UserNumber user) const {
      return user == recipient ? !is_hidden_from_recipient : user == sender && !is_hidden_from_sender;
    }
  };

  [[nodiscard]] Message* find(std::uint64_t id);

  std::vector<Message> messages_;  // Sorted by id, because ids are log positions.
  // Maps each pair of users to indexes into `messages_`.
  std::map<std::pair<UserNumber, UserNumber>, std::vector<std::size_t>> conversations_;
  std::unordered_map<UserNumber, std::uint64_t> unread_;  // Never iterated, so its order does not matter.
};

}  // namespace parley::testing
