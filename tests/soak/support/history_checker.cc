#include "tests/soak/support/history_checker.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "tests/soak/support/chat_model.h"

namespace parley::testing {
namespace {

constexpr std::size_t kMaxExamples = 20;
constexpr const char* kAnomalyNames[] = {"LOST", "DUPLICATED", "REORDERED", "DIVERGED", "MISREAD"};

std::string format_messages(const std::vector<SeenMessage>& messages) {
  std::vector<std::string> words;
  for (const SeenMessage& message : messages) {
    words.push_back(fmt::format("{}@{}{}", message.number, message.id, message.is_read ? " read" : ""));
  }
  return fmt::format("[{}]", fmt::join(words, ", "));
}

std::string name_of(const Operation& operation) {
  constexpr const char* kKinds[] = {"send", "mark read", "delete", "read", "count of unread"};
  return fmt::format("person {}'s {} at {}", operation.user, kKinds[operation.details.index()],
                     operation.position);
}

// Checks that if operation A completed before operation B began, B's position is at least A's. If B is a
// write, its position must be strictly higher.
void check_real_time_order(const std::vector<Operation>& history, CheckResult& result) {
  struct TimelineEvent {
    std::chrono::steady_clock::time_point at;
    // At equal times, an operation's end sorts after another's start, so that the two count as concurrent.
    bool is_end = false;
    std::size_t operation = 0;
  };
  std::vector<TimelineEvent> events;
  events.reserve(history.size() * 2);
  for (std::size_t i = 0; i < history.size(); ++i) {
    events.push_back({.at = history[i].began, .is_end = false, .operation = i});
    events.push_back({.at = history[i].ended, .is_end = true, .operation = i});
  }
  std::ranges::sort(events, {}, [](const TimelineEvent& event) { return std::tie(event.at, event.is_end); });
  std::uint64_t max_completed = 0;
  std::vector<std::uint64_t> completed_before(history.size());
  for (const TimelineEvent& event : events) {
    const Operation& operation = history[event.operation];
    if (!event.is_end) {
      completed_before[event.operation] = max_completed;
      continue;
    }
    const std::uint64_t before = completed_before[event.operation];
    if (operation.position < before || (operation.is_write() && operation.position == before)) {
      result.add(Anomaly::reordered,
                 fmt::format("{}: {} was answered before it began", name_of(operation), before));
    }
    max_completed = std::max(max_completed, operation.position);
  }
}

// Executes operations on a ChatModel in log order, and compares the model's results with the recorded
// responses.
class Replay {
 public:
  explicit Replay(CheckResult& result) : result_(result) {}

  void run(const Operation& operation) {
    if (operation.is_write() && operation.position == last_write_) {
      result_.add(Anomaly::duplicated,
                  name_of(operation) + ": another write was acknowledged with the same position");
      return;
    }
    last_write_ = operation.is_write() ? operation.position : last_write_;
    std::visit([&](const auto& details) { check(operation, details); }, operation.details);
  }
  [[nodiscard]] Inboxes inboxes() const { return chat_.inboxes(); }

 private:
  void check(const Operation& operation, const Sent& sent) {
    chat_.send(operation.user, sent, operation.position);
  }
  void check(const Operation& operation, const MarkedRead& marked) {
    compare(operation, chat_.mark_read(operation.user, marked.requested_ids), marked.applied_ids);
  }
  void check(const Operation& operation, const Deleted& deleted) {
    compare(operation, chat_.remove(operation.user, deleted.requested_ids), deleted.applied_ids);
  }
  void check(const Operation& operation, const ReadConversation& read) {
    const auto expected = chat_.newest(operation.user, read.peer, read.limit);
    if (expected != read.seen) {
      result_.add(Anomaly::misread, fmt::format("{}: {}, and there was {}", name_of(operation),
                                                format_messages(read.seen), format_messages(expected)));
    }
  }
  void check(const Operation& operation, const CountedUnread& counted) {
    const std::uint64_t expected = chat_.unread(operation.user);
    if (expected != counted.total) {
      result_.add(Anomaly::misread,
                  fmt::format("{}: {}, and there were {}", name_of(operation), counted.total, expected));
    }
  }
  void compare(const Operation& operation, const std::vector<std::uint64_t>& expected,
               std::vector<std::uint64_t> done) {
    std::ranges::sort(done);
    if (expected != done) {
      result_.add(Anomaly::misread,
                  fmt::format("{}: applied to [{}], and had to be to [{}]", name_of(operation),
                              fmt::join(done, ", "), fmt::join(expected, ", ")));
    }
  }

  CheckResult& result_;
  ChatModel chat_;
  std::uint64_t last_write_ = 0;
};

void check_inbox(const std::string& where, const std::vector<SeenMessage>& expected,
                 const std::vector<SeenMessage>& actual, CheckResult& result) {
  if (expected == actual) {
    return;
  }
  const auto before = result.anomalies;
  std::set<MessageNumber> numbers;
  for (const SeenMessage& message : actual) {
    if (!numbers.insert(message.number).second) {
      result.add(Anomaly::duplicated, fmt::format("{} has message {} twice", where, message.number));
    }
  }
  std::set<std::tuple<std::uint64_t, MessageNumber, bool>> known;
  for (const SeenMessage& message : expected) {
    known.emplace(message.id, message.number, message.is_read);
    if (!numbers.contains(message.number)) {
      result.add(Anomaly::lost, fmt::format("{} lacks message {} at {}", where, message.number, message.id));
    }
  }
  for (const SeenMessage& message : actual) {
    if (!known.contains({message.id, message.number, message.is_read})) {
      result.add(Anomaly::diverged, fmt::format("{} has {}", where, format_messages({message})));
    }
  }
  if (result.anomalies == before) {
    result.add(Anomaly::reordered, where + " is in another order");
  }
}

}  // namespace

void CheckResult::add(Anomaly anomaly, std::string example) {
  ++anomalies[static_cast<std::size_t>(anomaly)];
  if (examples.size() < kMaxExamples) {
    examples.push_back(
        fmt::format("{}: {}", kAnomalyNames[static_cast<std::size_t>(anomaly)], std::move(example)));
  }
}

CheckResult check_history(std::vector<Operation> history, const std::map<int, Inboxes>& nodes) {
  CheckResult result;
  check_real_time_order(history, result);
  // Sort each read after the write at the same position, because the read has seen that write.
  std::ranges::sort(history, {}, [](const Operation& operation) {
    return std::pair(operation.position, !operation.is_write());
  });
  Replay replay(result);
  for (const Operation& operation : history) {
    replay.run(operation);
  }
  Inboxes expected = replay.inboxes();
  for (auto [node, inboxes] : nodes) {
    for (const auto& [user, unused] : expected) {
      inboxes.try_emplace(user);
    }
    for (const auto& [user, actual] : inboxes) {
      check_inbox(fmt::format("node {}'s inbox of person {}", node, user), expected[user], actual, result);
    }
  }
  return result;
}

}  // namespace parley::testing
