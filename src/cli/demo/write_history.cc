#include "cli/demo/write_history.h"

#include <fmt/format.h>

#include <utility>

#include "base/ensure.h"
#include "base/text/parse_decimal.h"

namespace parley::demo {
namespace {

constexpr std::size_t kMaxViolations = 10;

// The kinds of violation, as bit flags. Each write has a set of these flags, so that the same violation of
// that write is reported only once, even if several nodes show the violation.
enum Violation : std::uint8_t { lost = 1, duplicated = 2, resurrected = 4, misordered = 8 };

void add_violation(Verdict& verdict, std::string description) {
  if (verdict.violations.size() < kMaxViolations) {
    verdict.violations.push_back(std::move(description));
  }
}

void flag_violation(std::uint8_t& violation_flags, Violation violation, Verdict& verdict,
                    std::string description) {
  if ((violation_flags & violation) == 0) {
    violation_flags = static_cast<std::uint8_t>(violation_flags | violation);
    add_violation(verdict, std::move(description));
  }
}

}  // namespace

std::size_t WriteHistory::begin(Speaker sender) {
  writes_.push_back({.sender = sender, .highest_id_at_start = highest_id_});
  ++counts_.sent;
  ++counts_.pending;
  return writes_.size() - 1;
}

void WriteHistory::on_acknowledged(std::size_t number, std::uint64_t message_id) {
  Write& write = writes_.at(number);
  base::ensure(write.state == State::pending, "a write is completed only once");
  write.state = State::acknowledged;
  write.id = message_id;
  highest_id_ = std::max(highest_id_, message_id);
  --counts_.pending;
  ++counts_.acknowledged;
  counts_.resolved += write.was_unknown ? 1 : 0;
}

void WriteHistory::on_refused(std::size_t number) {
  Write& write = writes_.at(number);
  base::ensure(write.state == State::pending, "a write is completed only once");
  write.state = State::refused;
  --counts_.pending;
  ++counts_.refused;
  counts_.resolved += write.was_unknown ? 1 : 0;
}

void WriteHistory::on_unknown(std::size_t number) { writes_.at(number).was_unknown = true; }

void WriteHistory::on_delivered(Speaker receiver, std::size_t number) {
  if (number < writes_.size() && writes_[number].sender == other(receiver)) {
    ++writes_[number].deliveries;
    ++counts_.delivered;
  }
}

bool WriteHistory::all_acknowledged_are_delivered() const {
  for (const Write& write : writes_) {
    if (write.state == State::acknowledged && write.deliveries == 0) {
      return !delivery_is_checked_;
    }
  }
  return true;
}

void WriteHistory::check_node(std::size_t node, const std::vector<StoredMessage>& stored,
                              std::vector<std::uint8_t>& violation_flags, Verdict& verdict) const {
  std::vector<std::size_t> copies(writes_.size(), 0);
  std::vector<std::uint64_t> ids(writes_.size(), 0);
  for (const StoredMessage& message : stored) {
    // Count only the messages whose number and sender match one of the demo's writes. Any other message was
    // sent by a person who is logged in as one of the demo's two users, for example in the web app.
    if (message.number < writes_.size() && writes_[message.number].sender == message.sender) {
      ++copies[message.number];
      ids[message.number] = message.id;
    }
  }
  for (std::size_t number = 0; number < writes_.size(); ++number) {
    const Write& write = writes_[number];
    std::uint8_t& flags = violation_flags[number];
    if (write.state == State::acknowledged && copies[number] == 0) {
      flag_violation(flags, lost, verdict,
                     fmt::format("lost: #{} was acknowledged as message {}, and node {} does not have it",
                                 number, write.id, node));
    }
    if (copies[number] > 1) {
      flag_violation(flags, duplicated, verdict,
                     fmt::format("duplicated: #{} is stored {} times", number, copies[number]));
    }
    if (write.state == State::acknowledged && copies[number] == 1 && ids[number] != write.id) {
      flag_violation(flags, lost, verdict,
                     fmt::format("lost: #{} was acknowledged as message {}, but is stored as message {}",
                                 number, write.id, ids[number]));
    }
    if (write.state == State::refused && copies[number] > 0) {
      flag_violation(flags, resurrected, verdict,
                     fmt::format("refused but stored: #{} is message {}", number, ids[number]));
    }
    if (copies[number] > 0 && ids[number] <= write.highest_id_at_start) {
      flag_violation(
          flags, misordered, verdict,
          fmt::format("out of order: #{} is message {}, but was sent after {} had been acknowledged", number,
                      ids[number], write.highest_id_at_start));
    }
  }
}

void WriteHistory::check_delivery(std::vector<std::uint8_t>& violation_flags, Verdict& verdict) const {
  for (std::size_t number = 0; number < writes_.size(); ++number) {
    const Write& write = writes_[number];
    if (write.deliveries > 1) {
      flag_violation(violation_flags[number], duplicated, verdict,
                     fmt::format("duplicated: #{} was delivered {} times", number, write.deliveries));
    }
    if (delivery_is_checked_ && write.state == State::acknowledged && write.deliveries == 0) {
      flag_violation(
          violation_flags[number], lost, verdict,
          fmt::format("lost: #{}, message {}, was never delivered to its recipient", number, write.id));
    }
  }
}

Verdict WriteHistory::check(const std::vector<std::vector<StoredMessage>>& stored) const {
  Verdict verdict{.counts = counts_};
  std::vector<std::uint8_t> violation_flags(writes_.size(), 0);
  for (std::size_t node = 0; node < stored.size(); ++node) {
    check_node(node + 1, stored[node], violation_flags, verdict);
  }
  check_delivery(violation_flags, verdict);
  for (const std::uint8_t flags : violation_flags) {
    verdict.lost += (flags & lost) != 0 ? 1 : 0;
    verdict.duplicated += (flags & duplicated) != 0 ? 1 : 0;
    verdict.resurrected += (flags & resurrected) != 0 ? 1 : 0;
    verdict.misordered += (flags & misordered) != 0 ? 1 : 0;
  }
  return verdict;
}

std::string tag_with_number(const std::string& text, std::size_t number) {
  return fmt::format("{} #{}", text, number);
}

std::optional<std::size_t> parse_number_tag(const std::string& body) {
  const auto at = body.rfind(" #");
  if (at == std::string::npos) {
    return std::nullopt;
  }
  return base::parse_decimal<std::size_t>(body.substr(at + 2));
}

}  // namespace parley::demo
