// FakeLog is an OrderedLog without Raft behind it. The test sets its role and term, and inspects the entries
// and read barriers that were requested. Not thread-safe.
#pragma once

#include <optional>
#include <vector>

#include "node/log/ordered_log.h"

namespace parley::node::testing {

// Returns the member with this id. If `incarnation` is 0, a default is derived from the id.
inline raft::Member member(std::uint32_t id, std::uint64_t incarnation = 0) {
  return {base::NodeId(id), base::Incarnation(incarnation == 0 ? 1000 + id : incarnation)};
}

class FakeLog final : public OrderedLog {
 public:
  [[nodiscard]] std::expected<EntryId, ProposeRefusal> propose(base::Payload entry) override {
    if (refusal) {
      return std::unexpected(*refusal);
    }
    if (!current_status.is_leader) {
      return std::unexpected(ProposeRefusal::not_leader);
    }
    current_status.last = current_status.last.next();
    entries.push_back({current_status.last, current_status.term, raft::EntryKind::command, std::move(entry)});
    return EntryId{current_status.last, current_status.term};
  }
  void request_read_barrier(std::uint64_t barrier_id) override { barriers.push_back(barrier_id); }
  void on_applied(base::Position) override {}
  void set_may_lead(bool) override {}
  [[nodiscard]] LogStatus status() const override { return current_status; }

  void lead(std::uint32_t self, std::uint64_t term) {
    current_status.is_leader = true;
    current_status.term = raft::Term(term);
    current_status.leader = member(self);
  }
  void follow(std::optional<raft::Member> leader, std::uint64_t term) {
    current_status.is_leader = false;
    current_status.term = raft::Term(term);
    current_status.leader = leader;
  }

  LogStatus current_status;
  std::optional<ProposeRefusal> refusal;  // If set, every proposal fails with this reason.
  std::vector<raft::Entry> entries;
  std::vector<std::uint64_t> barriers;
};

}  // namespace parley::node::testing
