#include "sim/checkers/log_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <variant>

#include "base/crc32c.h"
#include "base/ensure.h"
#include "raft/codec.h"

namespace parley::sim {
namespace {

std::uint64_t key(raft::Index index, raft::Term term) {
  base::ensure(index.value() < (1ULL << 32U) && term.value() < (1ULL << 32U),
               "indexes and terms fit in 32 bits");
  return (index.value() << 32U) | term.value();
}

}  // namespace

raft::Term LogChecker::DiskModel::term_at(raft::Index index) const {
  if (index == base) {
    return base_term;
  }
  return index < base || index > last() ? raft::Term() : terms[index.value() - base.value() - 1];
}

void LogChecker::DiskModel::store(const raft::StorageBatch& batch) {
  if (batch.hard_state) {
    hard_state = *batch.hard_state;
  }
  if (batch.installed && batch.installed->index > base) {
    const raft::CompactionPoint& point = *batch.installed;
    if (term_at(point.index) == point.term) {
      terms.erase(terms.begin(),
                  terms.begin() + static_cast<std::ptrdiff_t>(point.index.value() - base.value()));
    } else {
      terms.clear();
    }
    base = point.index;
    base_term = point.term;
  }
  if (!batch.entries.empty()) {
    terms.resize(batch.entries.front().index.value() - base.value() - 1);
    std::ranges::transform(batch.entries, std::back_inserter(terms), &raft::Entry::term);
  }
}

// Returns true if the recovered log `found` has the same term, vote, last index and entry terms as this
// model. Ignores entries that either of the two logs has compacted.
bool LogChecker::DiskModel::matches(const DiskModel& found) const {
  if (hard_state != found.hard_state || last() != found.last()) {
    return false;
  }
  for (raft::Index index = std::max(base, found.base).next(); index <= last(); index = index.next()) {
    if (term_at(index) != found.term_at(index)) {
      return false;
    }
  }
  return true;
}

void LogChecker::on_opened(const raft::Member& member, const raft::RecoveredLog& found, raft::Index applied) {
  DiskModel disk{.hard_state = found.hard_state,
                 .base = found.compaction.index,
                 .base_term = found.compaction.term,
                 .applied = applied};
  for (std::size_t run = 0; run < found.terms.size(); ++run) {
    const raft::Index end = run + 1 < found.terms.size() ? found.terms[run + 1].first : found.last.next();
    disk.terms.insert(disk.terms.end(), end.value() - found.terms[run].first.value(), found.terms[run].term);
  }
  const auto before = current_member_.find(member.id);
  if (before != current_member_.end()) {
    DiskModel expected = disks_[before->second];
    bool is_expected = expected.matches(disk);
    for (const raft::StorageBatch& batch : interrupted_batches_[before->second]) {
      expected.store(batch);
      is_expected = is_expected || expected.matches(disk);
    }
    if (!is_expected) {
      const DiskModel& recorded = disks_[before->second];
      history_.report_violation(
          fmt::format("node {} had stored {} entries and term {}, but restarted with {} entries and term {}",
                      member.id.value(), recorded.last().value(), recorded.hard_state.term.value(),
                      disk.last().value(), disk.hard_state.term.value()));
    }
  }
  current_member_.insert_or_assign(member.id, member);
  interrupted_batches_.erase(member);
  disks_.insert_or_assign(member, std::move(disk));
}

void LogChecker::on_write_interrupted(const raft::Member& member,
                                      std::span<const raft::StorageBatch> batches) {
  interrupted_batches_.insert_or_assign(member, std::vector(batches.begin(), batches.end()));
}

void LogChecker::on_stored(const raft::Member& member, std::span<const raft::StorageBatch> batches) {
  DiskModel& disk = disks_.at(member);
  for (const raft::StorageBatch& batch : batches) {
    if (batch.hard_state && (batch.hard_state->term < disk.hard_state.term)) {
      history_.report_violation(fmt::format("node {} lowered its term from {} to {}", member.id.value(),
                                            disk.hard_state.term.value(), batch.hard_state->term.value()));
    }
    check_entries(member, disk, batch);
    disk.store(batch);
  }
}

void LogChecker::on_batch_submitted(const raft::StorageBatch& batch) {
  for (const raft::Entry& entry : batch.entries) {
    if (const auto configuration = raft::configuration_of(entry); configuration && *configuration) {
      configurations_.insert_or_assign({entry.index, entry.term}, **configuration);
    }
  }
}

std::vector<raft::Configuration> LogChecker::possible_configurations() const {
  return configurations_since(committed());
}

bool LogChecker::were_voters_at_or_after(raft::Index index, const Voters& voters) const {
  return std::ranges::any_of(
      configurations_since(index), [&voters](const raft::Configuration& configuration) {
        return std::ranges::equal(configuration.voters, voters,
                                  [](const raft::Member& member, const auto& voter) {
                                    return member == raft::Member{voter.first, voter.second};
                                  });
      });
}

std::vector<raft::Configuration> LogChecker::configurations_since(raft::Index index) const {
  std::vector<raft::Configuration> all;
  for (const auto& [entry_id, configuration] : configurations_) {
    if (entry_id.first > index) {
      all.push_back(configuration);
    } else if (committed_term_at(entry_id.first) == entry_id.second) {
      all = {configuration};
    }
  }
  return all;
}

void LogChecker::on_commit_repeated(raft::Index commit, raft::Term term) {
  for (std::size_t index = commit.value(); index > 0 && committed_[index - 1].required_term > term; --index) {
    if (committed_[index - 1].term <= term) {
      committed_[index - 1].required_term = term;
    }
  }
}

std::optional<LogChecker::EntryId> LogChecker::newest_committed_before(raft::Term term) const {
  raft::Index index = committed();
  while (!index.is_none() && committed_[index.value() - 1].committed_in >= term) {
    index = raft::Index(index.value() - 1);
  }
  return index.is_none() ? std::nullopt : std::optional(EntryId{index, committed_term_at(index)});
}

bool LogChecker::is_on_majority(const raft::Configuration& configuration, raft::Index index,
                                raft::Term term) const {
  const auto holds_entry = [&](const auto& disk) {
    return disk.second.base > index || disk.second.term_at(index) == term;
  };
  // A voter also counts if it had the entry on a disk that was later wiped or restored from a copy, because a
  // valid acknowledgement may still be in flight when its sender's disk is wiped or restored.
  const auto voter_holds_entry = [&](const raft::Member& voter) {
    const auto disk = disks_.find(voter);
    const auto [first, end] = before_restore_.equal_range(voter);
    return (disk != disks_.end() && holds_entry(*disk)) || std::any_of(first, end, holds_entry);
  };
  const auto has_majority = [&](const std::vector<raft::Member>& voters) {
    return 2 * static_cast<std::size_t>(std::ranges::count_if(voters, voter_holds_entry)) > voters.size();
  };
  return has_majority(configuration.voters) &&
         (configuration.outgoing_voters.empty() || has_majority(configuration.outgoing_voters));
}

bool LogChecker::is_lost(const raft::Member& member) const {
  const auto newest = current_member_.find(member.id);
  return newest == current_member_.end() || newest->second != member || before_restore_.contains(member);
}

bool LogChecker::has_all_committed(const raft::Member& member) const {
  const auto disk = disks_.find(member);
  if (is_lost(member) || disk == disks_.end() || committed_.empty()) {
    return false;
  }
  return disk->second.base > committed() || disk->second.term_at(committed()) == committed_.back().term;
}

// Checks that every (index, term) always has the same content and the same preceding term. By induction this
// proves log matching: two logs that share an (index, term) share everything before it.
void LogChecker::check_entries(const raft::Member& member, const DiskModel& disk,
                               const raft::StorageBatch& batch) {
  if (batch.entries.empty()) {
    return;
  }
  raft::Term previous = disk.term_at(raft::Index(batch.entries.front().index.value() - 1));
  if (batch.installed && batch.installed->index.next() == batch.entries.front().index) {
    previous = batch.installed->term;
  }
  for (const raft::Entry& entry : batch.entries) {
    const Content content{base::crc32c(entry.data.view()), previous};
    const auto [known, is_new] = contents_.try_emplace(key(entry.index, entry.term), content);
    if (known->second.hash != content.hash || known->second.previous_term != content.previous_term) {
      history_.report_violation(fmt::format(
          "node {} stored entry {} of term {}, which differs from another entry with that index and term",
          member.id.value(), entry.index.value(), entry.term.value()));
    }
    const raft::Term committed = committed_term_at(entry.index);
    if (entry.index <= this->committed() && committed != entry.term &&
        disk.term_at(entry.index) == committed) {
      history_.report_violation(
          fmt::format("node {} overwrote committed entry {}", member.id.value(), entry.index.value()));
    }
    previous = entry.term;
  }
}

void LogChecker::on_send(const raft::Message& message) {
  const auto found = disks_.find(message.from);
  if (found == disks_.end()) {
    return;
  }
  const DiskModel& disk = found->second;
  if (std::holds_alternative<raft::VoteRequest>(message.body) ||
      std::holds_alternative<raft::VoteResponse>(message.body)) {
    check_vote(message, disk);
  } else if (const auto* append = std::get_if<raft::AppendResponse>(&message.body);
             append != nullptr && !append->rejected) {
    const raft::Term term = disk.hard_state.term;
    if (term < message.term || (term == message.term && disk.last() < append->match_index)) {
      history_.report_violation(fmt::format(
          "node {} acknowledged entry {} in term {}, but its disk has only {} entries and term {}",
          message.from.id.value(), append->match_index.value(), message.term.value(), disk.last().value(),
          term.value()));
    }
  } else if (const auto* request = std::get_if<raft::AppendRequest>(&message.body)) {
    std::size_t size_bytes = 0;
    for (const raft::Entry& entry : request->entries) {
      size_bytes += entry.data.size_bytes();
    }
    if (request->entries.size() > flow_.max_append_entries ||
        (request->entries.size() > 1 && size_bytes > flow_.max_append_size_bytes)) {
      history_.report_violation(
          fmt::format("node {} sent {} entries ({} bytes) in one message, which exceeds the limit",
                      message.from.id.value(), request->entries.size(), size_bytes));
    }
  }
}

// Checks that a member votes only once in a term, and stores its vote before it sends it. A candidate's
// request for votes implies a vote for itself, so the candidate must store that vote before it sends the
// request. If it did not, it could crash, lose its unsynced entries, and campaign again in the same term. It
// could then count a vote that was granted for the longer log that it had before the crash.
void LogChecker::check_vote(const raft::Message& message, const DiskModel& disk) {
  const auto* response = std::get_if<raft::VoteResponse>(&message.body);
  if (response != nullptr && !response->granted) {
    return;
  }
  const raft::Member& chosen = response != nullptr ? message.to : message.from;
  const raft::HardState& stored_state = disk.hard_state;
  if (stored_state.term < message.term ||
      (stored_state.term == message.term && stored_state.voted_for != chosen)) {
    history_.report_violation(fmt::format("node {} voted for node {} in term {} before storing the vote",
                                          message.from.id.value(), chosen.id.value(), message.term.value()));
  }
  const auto [given, is_new] = votes_.try_emplace({message.from, message.term}, chosen);
  if (given->second != chosen) {
    history_.report_violation(fmt::format("node {} voted for both node {} and node {} in term {}",
                                          message.from.id.value(), given->second.id.value(),
                                          chosen.id.value(), message.term.value()));
  }
}

void LogChecker::on_snapshot_installed(const raft::Member& member, raft::Index position) {
  DiskModel& disk = disks_.at(member);
  disk.applied = std::max(disk.applied, position);
}

void LogChecker::on_apply(const raft::Member& member, const raft::Entry& entry) {
  DiskModel& disk = disks_.at(member);
  if (entry.index != disk.applied.next()) {
    history_.report_violation(fmt::format("node {} applied entry {} out of order, after entry {}",
                                          member.id.value(), entry.index.value(), disk.applied.value()));
  }
  disk.applied = entry.index;
  // While the entry waited in the apply queue, the node may have stored a snapshot that includes the entry.
  const bool is_in_stored_snapshot = entry.index < disk.base;
  if (!is_in_stored_snapshot && disk.term_at(entry.index) != entry.term) {
    history_.report_violation(fmt::format("node {} applied entry {}, which it has not stored",
                                          member.id.value(), entry.index.value()));
  }
  if (committed_term_at(entry.index) != entry.term) {
    history_.report_violation(fmt::format("node {} applied entry {} of term {}, which is not committed",
                                          member.id.value(), entry.index.value(), entry.term.value()));
  } else if (const raft::Term required = committed_[entry.index.value() - 1].required_term;
             disk.hard_state.term < required) {
    history_.report_violation(
        fmt::format("node {} applied entry {}, which was committed in term {}, but has stored only term {}",
                    member.id.value(), entry.index.value(), required.value(), disk.hard_state.term.value()));
  }
  newest_applied_term_ = std::max(newest_applied_term_, entry.term);
}

void LogChecker::on_apply_queued(const raft::Member& member, std::size_t size_bytes,
                                 std::size_t newest_bytes) {
  if (size_bytes > flow_.max_unapplied_bytes + newest_bytes) {
    history_.report_violation(
        fmt::format("{} bytes are waiting to be applied on node {}, which exceeds the limit", size_bytes,
                    member.id.value()));
  }
}

}  // namespace parley::sim
