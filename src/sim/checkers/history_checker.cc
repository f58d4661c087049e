#include "sim/checkers/history_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <functional>
#include <utility>

#include "base/crc32c.h"

namespace parley::sim {

void History::report(std::string what) {
  if (!violation_) {
    story_.tell("VIOLATION: {}", what);
    violation_ = std::move(what);
  }
}

void History::applies(base::NodeId node, const raft::Entry& entry) {
  const Applied now{.term = entry.term, .content = base::crc32c(entry.data.view())};
  hash_ = (hash_ ^ (entry.index.value() << 8U) ^ node.value() ^ now.content) * 0x9e3779b97f4a7c15ULL;
  const auto [first, is_new] = entries_.try_emplace(entry.index, now);
  if (first->second.term != now.term || first->second.content != now.content) {
    report(fmt::format("node {} applies another entry {} than those before it", node.value(),
                       entry.index.value()));
  }
}

void History::publishes(base::NodeId node, const std::vector<chat::SharedEvent>& events) {
  for (auto first = events.begin(); first != events.end();) {
    const base::Position position = (*first)->position;
    const auto next = std::find_if(first, events.end(), [position](const chat::SharedEvent& event) {
      return event->position != position;
    });
    const std::vector<chat::SharedEvent> here(first, next);
    const auto [known, is_new] = events_.try_emplace(position, here);
    if (!is_new &&
        !std::ranges::equal(known->second, here, [](const auto& a, const auto& b) { return *a == *b; })) {
      report(fmt::format("node {} tells other events of {} than those before it", node.value(),
                         position.value()));
    }
    first = next;
  }
}

void History::commits(base::NodeId node, base::Position applied, const chat::StateHash& hash) {
  story_.tell_of(node, "has committed its state up to {}: {:016x}", applied.value(), hash.value);
  const auto [known, is_new] = states_.try_emplace(applied, hash);
  states_compared_ += is_new ? 0 : 1;
  if (known->second != hash) {
    report(
        fmt::format("node {} has another state at {} than those before it", node.value(), applied.value()));
  }
}

void History::sent(base::Position begun, const std::string& body, base::Position position) {
  const auto [at, is_new] = taken_.try_emplace(position, body);
  if (!is_new) {
    report(fmt::format("\"{}\" and \"{}\" were both told to be at {}", at->second, body, position.value()));
  }
  if (position <= begun) {
    report(fmt::format("\"{}\" is at {}, and {} was answered before it was sent", body, position.value(),
                       begun.value()));
  }
  acknowledged_.emplace(body, position);
  answered_ = std::max(answered_, position);
}

void History::has_read(base::Position begun, base::Position applied) {
  if (applied < begun) {
    report(fmt::format("a read saw {}, and {} was answered before it began", applied.value(), begun.value()));
  }
  answered_ = std::max(answered_, applied);
}

}  // namespace parley::sim
