// WriteHistory records every write of the demo's two users with its outcome, and checks the messages that the
// nodes hold against that record. It uses no network, clock or thread.
//
// Not thread-safe. Workload guards its instance with a mutex.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace parley::demo {

enum class Speaker : std::uint8_t { ann = 0, bob = 1 };
[[nodiscard]] constexpr Speaker other(Speaker speaker) {
  return speaker == Speaker::ann ? Speaker::bob : Speaker::ann;
}

// Running totals of the writes.
struct WriteCounts {
  std::size_t sent = 0;
  std::size_t acknowledged = 0;
  std::size_t refused = 0;
  std::size_t resolved = 0;  // Writes whose outcome was unknown at first, and which a retry settled.
  std::size_t pending = 0;   // Writes that are in progress or whose outcome is still unknown.
  // Messages that the recipient's watch delivered, even if the sender got no acknowledgement.
  std::size_t delivered = 0;
};

// A stored message whose text ends in a number tag (see tag_with_number()). A person may have typed the tag,
// so the message need not be one of the demo's writes.
struct StoredMessage {
  Speaker sender = Speaker::ann;
  std::size_t number = 0;
  std::uint64_t id = 0;
};

// The result of the final check. Each counter is a number of writes.
struct Verdict {
  WriteCounts counts;
  // Acknowledged, but missing at a node, stored under a different id, or never delivered to the recipient.
  std::size_t lost = 0;
  std::size_t duplicated = 0;   // Stored or delivered more than once.
  std::size_t resurrected = 0;  // Refused, but stored nevertheless.
  std::size_t misordered = 0;  // Started after another write was acknowledged, but ordered before that write.
  std::vector<std::string> violations;  // Descriptions of the first few violations.

  [[nodiscard]] bool is_clean() const {
    return lost == 0 && duplicated == 0 && resurrected == 0 && misordered == 0;
  }
};

class WriteHistory {
 public:
  // Records a new write and returns its number, which the caller puts into the body with tag_with_number().
  [[nodiscard]] std::size_t begin(Speaker sender);
  void on_acknowledged(std::size_t number, std::uint64_t message_id);
  void on_refused(std::size_t number);
  void on_unknown(std::size_t number);
  // Records that the watch of `receiver` delivered the message.
  void on_delivered(Speaker receiver, std::size_t number);
  // Call when a watch may have skipped events. An undelivered message then no longer counts as lost.
  void disable_delivery_check() { delivery_is_checked_ = false; }

  [[nodiscard]] const WriteCounts& counts() const { return counts_; }
  [[nodiscard]] bool all_acknowledged_are_delivered() const;

  // Compares the recorded writes with the messages that the nodes store. `stored` has one list per node, with
  // all messages of this run that the node returned.
  [[nodiscard]] Verdict check(const std::vector<std::vector<StoredMessage>>& stored) const;

 private:
  enum class State : std::uint8_t { pending, acknowledged, refused };
  struct Write {
    Speaker sender = Speaker::ann;
    State state = State::pending;
    bool was_unknown = false;
    std::uint64_t id = 0;  // The message id. Zero until the write is acknowledged.
    // The highest message id that had been acknowledged when this write began.
    std::uint64_t highest_id_at_start = 0;
    std::size_t deliveries = 0;
  };
  void check_node(std::size_t node, const std::vector<StoredMessage>& stored,
                  std::vector<std::uint8_t>& violation_flags, Verdict& verdict) const;
  void check_delivery(std::vector<std::uint8_t>& violation_flags, Verdict& verdict) const;

  std::vector<Write> writes_;  // Indexed by the write's number.
  WriteCounts counts_;
  std::uint64_t highest_id_ = 0;
  bool delivery_is_checked_ = true;
};

// Appends a write's number to a text, as in "text #17".
[[nodiscard]] std::string tag_with_number(const std::string& text, std::size_t number);
// Returns the number that tag_with_number() appended, or nullopt if the body has none.
[[nodiscard]] std::optional<std::size_t> parse_number_tag(const std::string& body);

}  // namespace parley::demo
