#include "lab/model_checker/message_table.h"

#include <algorithm>
#include <variant>

#include "base/ensure.h"
#include "raft/diagnostics/describe.h"

namespace parley::lab::model_checker {

MessageTable::MessageTable(Symmetry symmetry) : symmetry_(std::move(symmetry)) {
  base::ensure(intern_set({}) == MessageSetId::empty, "the first set must be the empty one");
}

MessageId MessageTable::intern(const raft::Message& message) {
  const auto [id, is_new] = message_ids_.intern(raft::describe(message));
  if (is_new) {
    messages_.add({.message = message, .signature = 1U << (message_counts_[index_of(message.to)]++ % 32)});
  }
  base::ensure(messages_[id].message == message, "different messages must have different descriptions");
  return id;
}

MessageSetId MessageTable::intern_set(std::vector<MessageId> messages) {
  std::ranges::sort(messages);
  messages.erase(std::ranges::unique(messages).begin(), messages.end());
  const auto [id, is_new] = set_ids_.intern(messages);
  if (!is_new) {
    return id;
  }
  StoredSet set{.members = std::move(messages)};
  for (const MessageId member : set.members) {
    set.signature |= messages_[member].signature;
    set.has_timeout_now |= std::holds_alternative<raft::TimeoutNow>((*this)[member].body);
  }
  return sets_.add(std::move(set));
}

MessageSetId MessageTable::with(MessageSetId set, MessageId message) {
  if (std::ranges::binary_search(sets_[set].members, message)) {
    return set;
  }
  const auto [found, is_new] = unions_.try_emplace({set, message});
  if (is_new) {
    std::vector<MessageId> members = sets_[set].members;
    members.push_back(message);
    found->second = intern_set(std::move(members));
  }
  return found->second;
}

bool MessageTable::includes(MessageSetId superset, MessageSetId subset) const {
  return superset == subset || std::ranges::includes(sets_[superset].members, sets_[subset].members);
}

MessageId MessageTable::image(MessageId id, std::size_t permutation) {
  std::optional<MessageId>& known = messages_[id].images[permutation];
  if (!known) {
    known = intern(permuted(messages_[id].message, symmetry_[permutation]));
  }
  return *known;
}

MessageSetId MessageTable::image(MessageSetId id, std::size_t permutation) {
  if (permutation == 0) {
    return id;
  }
  std::optional<MessageSetId>& known = sets_[id].images[permutation];
  if (!known) {
    std::vector<MessageId> members = sets_[id].members;
    for (MessageId& member : members) {
      member = image(member, permutation);
    }
    known = intern_set(std::move(members));
  }
  return *known;
}

}  // namespace parley::lab::model_checker
