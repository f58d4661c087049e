// LaneMerge merges lanes (see chat/model/lanes.h) into one sequence of message ids, in ascending or
// descending order. It costs at most one index seek for each lane and one for each message taken. Private to
// src/chat.
#pragma once

#include <optional>
#include <queue>
#include <vector>

#include "chat/model/lanes.h"
#include "chat/tables/message_table.h"

namespace parley::chat {

class LaneMerge {
 public:
  // The sequence starts after `from`: it has only lower ids if `newest_first` is set, and otherwise only
  // higher ids.
  LaneMerge(MessageTable& messages, bool newest_first, MessageId from)
      : messages_(messages), newest_first_(newest_first), from_(from) {}

  // Adds those messages in the given lanes whose ids are greater than `only_above`.
  void add(ConversationId conversation, const std::vector<Lane>& lanes, MessageId only_above = {}) {
    for (const Lane lane : lanes) {
      push_successor({newest_first_ ? from_ : std::max(from_, only_above), conversation, lane, only_above});
    }
  }
  // Adds a single message, without the rest of its lane.
  void add(MessageId id) {
    if (newest_first_ ? id < from_ : id > from_) {
      heads_.push({.id = id});
    }
  }
  [[nodiscard]] bool empty() const { return heads_.empty(); }
  [[nodiscard]] MessageId peek() const { return heads_.top().id; }
  MessageId take() {
    const Head head = heads_.top();
    heads_.pop();
    if (!head.conversation.is_none()) {
      push_successor(head);
    }
    return head.id;
  }

 private:
  struct Head {
    MessageId id;
    ConversationId conversation;
    Lane lane = 0;
    MessageId only_above;
  };
  struct HeapOrder {
    bool newest_first;
    bool operator()(const Head& a, const Head& b) const { return newest_first ? a.id < b.id : a.id > b.id; }
  };

  // Finds the next message after `head.id` in the lane `head.lane`, and pushes that message onto the heap if
  // its id is greater than `head.only_above`. "After" means older if `newest_first_` is set.
  void push_successor(Head head) {
    const auto id = newest_first_ ? messages_.last_below(head.conversation, head.lane, head.id)
                                  : messages_.first_above(head.conversation, head.lane, head.id);
    if (id > head.only_above) {
      head.id = *id;
      heads_.push(head);
    }
  }

  MessageTable& messages_;
  bool newest_first_;
  MessageId from_;
  std::priority_queue<Head, std::vector<Head>, HeapOrder> heads_{HeapOrder{newest_first_}};
};

}  // namespace parley::chat
