#include "sim/checkers/history_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "base/crc32c.h"

namespace parley::sim {

void HistoryChecker::report_violation(std::string description) {
  if (!violation_) {
    trace_.record("VIOLATION: {}", description);
    violation_ = std::move(description);
  }
}

void HistoryChecker::on_apply(base::NodeId node, const raft::Entry& entry) {
  const Applied now{.term = entry.term, .content = base::crc32c(entry.data.view())};
  hash_ = (hash_ ^ (entry.index.value() << 8U) ^ node.value() ^ now.content) * 0x9e3779b97f4a7c15ULL;
  const auto [first, is_new] = entries_.try_emplace(entry.index, now);
  if (first->second.term != now.term || first->second.content != now.content) {
    report_violation(
        fmt::format("node {} applied a different entry at position {} than was applied there earlier",
                    node.value(), entry.index.value()));
  }
}

void HistoryChecker::on_publish(base::NodeId node, const std::vector<chat::SharedEvent>& events) {
  for (auto first = events.begin(); first != events.end();) {
    const base::Position position = (*first)->position;
    const auto next = std::find_if(first, events.end(), [position](const chat::SharedEvent& event) {
      return event->position != position;
    });
    const std::vector<chat::SharedEvent> at_position(first, next);
    const auto [known, is_new] = events_.try_emplace(position, at_position);
    if (!is_new && !std::ranges::equal(known->second, at_position,
                                       [](const auto& a, const auto& b) { return *a == *b; })) {
      report_violation(
          fmt::format("node {} published different events for position {} than were published earlier",
                      node.value(), position.value()));
    }
    first = next;
  }
}

void HistoryChecker::on_state_committed(base::NodeId node, base::Position applied,
                                        const chat::StateHash& hash) {
  trace_.record_for(node, "committed its state at position {} with hash {:016x}", applied.value(),
                    hash.value);
  const auto [known, is_new] = states_.try_emplace(applied, hash);
  states_compared_ += is_new ? 0 : 1;
  if (known->second != hash) {
    report_violation(
        fmt::format("node {} has a different state at position {} than was committed there earlier",
                    node.value(), applied.value()));
  }
}

void HistoryChecker::on_message_acknowledged(base::Position observed_at_start, const std::string& body,
                                             base::Position position) {
  const auto [at, is_new] = bodies_.try_emplace(position, body);
  if (!is_new) {
    report_violation(fmt::format("messages \"{}\" and \"{}\" were both acknowledged at position {}",
                                 at->second, body, position.value()));
  }
  if (position <= observed_at_start) {
    report_violation(fmt::format(
        "message \"{}\" is at position {}, but position {} had been observed before the message was sent",
        body, position.value(), observed_at_start.value()));
  }
  acknowledged_.emplace(body, position);
  highest_observed_ = std::max(highest_observed_, position);
}

void HistoryChecker::on_read(base::Position observed_at_start, base::Position applied) {
  if (applied < observed_at_start) {
    report_violation(
        fmt::format("stale read: it saw position {}, but position {} had been observed before the read began",
                    applied.value(), observed_at_start.value()));
  }
  highest_observed_ = std::max(highest_observed_, applied);
}

}  // namespace parley::sim
