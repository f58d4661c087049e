// MessageTable assigns an integer id to each message that the model's Raft cores send, and to each set of
// such messages. The model checker can thus handle a node's whole inbox as one integer. Not thread-safe.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "lab/model_checker/id_table.h"
#include "lab/model_checker/node_ids.h"
#include "raft/message.h"

namespace parley::lab::model_checker {

enum class MessageId : std::uint32_t {};
enum class MessageSetId : std::uint32_t { empty = 0 };

class MessageTable {
 public:
  explicit MessageTable(Symmetry symmetry);

  [[nodiscard]] MessageId intern(const raft::Message& message);
  [[nodiscard]] const raft::Message& operator[](MessageId id) const { return messages_[id].message; }

  [[nodiscard]] MessageSetId intern_set(std::vector<MessageId> messages);
  [[nodiscard]] const std::vector<MessageId>& operator[](MessageSetId id) const { return sets_[id].members; }
  // Returns the union of `set` and `message`.
  [[nodiscard]] MessageSetId with(MessageSetId set, MessageId message);
  [[nodiscard]] bool includes(MessageSetId superset, MessageSetId subset) const;
  // Returns the set's signature, which is a Bloom filter of its messages. If set A includes set B, every bit
  // of B's signature is also set in A's signature.
  [[nodiscard]] std::uint32_t signature(MessageSetId set) const { return sets_[set].signature; }
  [[nodiscard]] bool has_timeout_now(MessageSetId set) const { return sets_[set].has_timeout_now; }

  // These return the same message, or set of messages, with the node ids permuted. `permutation` is an index
  // into the Symmetry (see node_ids.h).
  [[nodiscard]] MessageId image(MessageId id, std::size_t permutation);
  [[nodiscard]] MessageSetId image(MessageSetId id, std::size_t permutation);

 private:
  struct StoredMessage {
    raft::Message message;
    std::uint32_t signature = 0;  // The message's single bit in a set's Bloom filter.
    PerPermutation<std::optional<MessageId>> images{};
  };
  struct StoredSet {
    std::vector<MessageId> members;  // Sorted.
    std::uint32_t signature = 0;
    bool has_timeout_now = false;
    PerPermutation<std::optional<MessageSetId>> images{};
  };

  Symmetry symmetry_;
  Interner<MessageId, std::string> message_ids_;
  IdTable<MessageId, StoredMessage> messages_;
  // The number of distinct messages to each node so far. Each message has one bit in the 32-bit Bloom filter
  // that signature() returns. intern() gives a new message the bit with the number (count % 32), so that the
  // messages to one node are spread evenly over the bits.
  PerNode<std::uint32_t> message_counts_{};
  Interner<MessageSetId, std::vector<MessageId>> set_ids_;
  IdTable<MessageSetId, StoredSet> sets_;
  boost::unordered_flat_map<std::pair<MessageSetId, MessageId>, MessageSetId> unions_;
};

}  // namespace parley::lab::model_checker
