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

constexpr std::size_t kExamples = 20;
constexpr const char* kNames[] = {"LOST", "DOUBLED", "REORDERED", "DIVERGED", "MISREAD"};

std::string text(const std::vector<SeenMessage>& messages) {
  std::vector<std::string> words;
  for (const SeenMessage& message : messages) {
    words.push_back(fmt::format("{}@{}{}", message.text, message.id, message.is_read ? " read" : ""));
  }
  return fmt::format("[{}]", fmt::join(words, ", "));
}

std::string name_of(const Operation& operation) {
  constexpr const char* kKinds[] = {"send", "mark read", "delete", "read", "count of unread"};
  return fmt::format("person {}'s {} at {}", operation.person, kKinds[operation.what.index()],
                     operation.position);
}

// Checks that no operation has a lower position than any operation that completed before it began. A write
// must have a strictly higher position.
void check_times(const std::vector<Operation>& history, Verdict& verdict) {
  struct Moment {
    std::chrono::steady_clock::time_point at;
    bool is_end = false;  // Ends sort after starts of the same time, so those operations count as concurrent.
    std::size_t operation = 0;
  };
  std::vector<Moment> moments;
  moments.reserve(history.size() * 2);
  for (std::size_t i = 0; i < history.size(); ++i) {
    moments.push_back({.at = history[i].began, .is_end = false, .operation = i});
    moments.push_back({.at = history[i].ended, .is_end = true, .operation = i});
  }
  std::ranges::sort(moments, {}, [](const Moment& moment) { return std::tie(moment.at, moment.is_end); });
  std::uint64_t answered = 0;
  std::vector<std::uint64_t> answered_before(history.size());
  for (const Moment& moment : moments) {
    const Operation& operation = history[moment.operation];
    if (!moment.is_end) {
      answered_before[moment.operation] = answered;
      continue;
    }
    const std::uint64_t before = answered_before[moment.operation];
    if (operation.position < before || (operation.is_write() && operation.position == before)) {
      verdict.add(Flaw::reordered,
                  fmt::format("{}: {} was answered before it began", name_of(operation), before));
    }
    answered = std::max(answered, operation.position);
  }
}

// Executes operations on a ChatModel in log order, and compares the model's results with the recorded
// responses.
class Replay {
 public:
  explicit Replay(Verdict& verdict) : verdict_(verdict) {}

  void run(const Operation& operation) {
    if (operation.is_write() && operation.position == last_write_) {
      verdict_.add(Flaw::doubled, name_of(operation) + ": another write was told the same position");
      return;
    }
    last_write_ = operation.is_write() ? operation.position : last_write_;
    std::visit([&](const auto& what) { check(operation, what); }, operation.what);
  }
  [[nodiscard]] Inboxes inboxes() const { return chat_.inboxes(); }

 private:
  void check(const Operation& operation, const Sent& sent) {
    chat_.send(operation.person, sent, operation.position);
  }
  void check(const Operation& operation, const MarkedRead& marked) {
    compare(operation, chat_.mark_read(operation.person, marked.asked), marked.done);
  }
  void check(const Operation& operation, const Deleted& deleted) {
    compare(operation, chat_.remove(operation.person, deleted.asked), deleted.done);
  }
  void check(const Operation& operation, const ReadConversation& read) {
    const auto expected = chat_.newest(operation.person, read.peer, read.at_most);
    if (expected != read.seen) {
      verdict_.add(Flaw::misread, fmt::format("{}: {}, and there was {}", name_of(operation), text(read.seen),
                                              text(expected)));
    }
  }
  void check(const Operation& operation, const CountedUnread& counted) {
    const std::uint64_t expected = chat_.unread(operation.person);
    if (expected != counted.total) {
      verdict_.add(Flaw::misread,
                   fmt::format("{}: {}, and there were {}", name_of(operation), counted.total, expected));
    }
  }
  void compare(const Operation& operation, const std::vector<std::uint64_t>& expected,
               std::vector<std::uint64_t> done) {
    std::ranges::sort(done);
    if (expected != done) {
      verdict_.add(Flaw::misread,
                   fmt::format("{}: applied to [{}], and had to be to [{}]", name_of(operation),
                               fmt::join(done, ", "), fmt::join(expected, ", ")));
    }
  }

  Verdict& verdict_;
  ChatModel chat_;
  std::uint64_t last_write_ = 0;
};

void check_inbox(const std::string& where, const std::vector<SeenMessage>& expected,
                 const std::vector<SeenMessage>& held, Verdict& verdict) {
  if (expected == held) {
    return;
  }
  const auto before = verdict.flaws;
  std::set<Text> texts;
  for (const SeenMessage& message : held) {
    if (!texts.insert(message.text).second) {
      verdict.add(Flaw::doubled, fmt::format("{} has message {} twice", where, message.text));
    }
  }
  std::set<std::tuple<std::uint64_t, Text, bool>> known;
  for (const SeenMessage& message : expected) {
    known.emplace(message.id, message.text, message.is_read);
    if (!texts.contains(message.text)) {
      verdict.add(Flaw::lost, fmt::format("{} lacks message {} at {}", where, message.text, message.id));
    }
  }
  for (const SeenMessage& message : held) {
    if (!known.contains({message.id, message.text, message.is_read})) {
      verdict.add(Flaw::diverged, fmt::format("{} has {}", where, text({message})));
    }
  }
  if (verdict.flaws == before) {
    verdict.add(Flaw::reordered, where + " is in another order");
  }
}

}  // namespace

void Verdict::add(Flaw flaw, std::string example) {
  ++flaws[static_cast<std::size_t>(flaw)];
  if (examples.size() < kExamples) {
    examples.push_back(fmt::format("{}: {}", kNames[static_cast<std::size_t>(flaw)], std::move(example)));
  }
}

Verdict judge(std::vector<Operation> history, const std::map<int, Inboxes>& nodes) {
  Verdict verdict;
  check_times(history, verdict);
  // Sort each read after the write at the same position, because the read has seen that write.
  std::ranges::sort(history, {}, [](const Operation& operation) {
    return std::pair(operation.position, !operation.is_write());
  });
  Replay replay(verdict);
  for (const Operation& operation : history) {
    replay.run(operation);
  }
  Inboxes expected = replay.inboxes();
  for (auto [node, inboxes] : nodes) {
    for (const auto& [person, unused] : expected) {
      inboxes.try_emplace(person);
    }
    for (const auto& [person, held] : inboxes) {
      check_inbox(fmt::format("node {}'s inbox of person {}", node, person), expected[person], held, verdict);
    }
  }
  return verdict;
}

}  // namespace parley::testing
