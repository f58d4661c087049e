// StateDestination is a Destination that writes to a real state machine, in place of a cluster. With faults
// turned on, it imitates changes of leader and crashes of the importer.
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <numeric>
#include <random>

#include "importer/destination/destination.h"
#include "tests/chat/chat_harness.h"

namespace parley::importer {

class StateDestination final : public Destination {
 public:
  explicit StateDestination(chat::testing::ChatHarness& harness) : harness_(harness) {}

  Result<std::vector<ExistingAccount>> accounts() override {
    std::vector<ExistingAccount> found;
    const auto page = harness_.read().accounts({}, "", {.page_size = 500});
    for (const chat::Account& account : page.value().items) {
      found.push_back({account.id, account.name});
    }
    return found;
  }
  Result<std::vector<chat::ImportedItem>> look_up(const chat::ImportScope& scope,
                                                  const std::vector<std::string>& keys) override {
    return harness_.read().imported_items(scope, keys).value();
  }
  Result<std::optional<chat::ImportTarget>> find_target(const chat::ConversationSelector& selector) override {
    return harness_.read().import_target(selector).value();
  }

  Result<std::vector<chat::CommandResult>> propose(std::span<const chat::Command> commands) override {
    if (before_proposal && !before_proposal(commands.front())) {
      return std::unexpected("interrupted");
    }
    std::vector<std::size_t> order(commands.size());
    std::iota(order.begin(), order.end(), 0);
    if (happens(2)) {
      std::swap(order[pick(order.size())], order[pick(order.size())]);
    }
    const bool crashes = may_crash && happens(6);
    std::vector<chat::CommandResult> results(commands.size());
    for (const std::size_t index : order) {
      if (!crashes || !happens(4)) {
        results[index] = harness_.apply(commands[index]);
      }
      if (happens(3)) {
        delayed_.push_back(commands[index]);
      }
    }
    if (happens(4)) {
      apply_delayed_commands();
    }
    return crashes ? Result<decltype(results)>(std::unexpected("interrupted")) : results;
  }

  // If `faults` is set, some proposals are delayed until the caller reads their results. A later proposal can
  // then be applied before a delayed proposal.
  std::future<ProposalResults> start_proposal(std::span<const chat::Command> commands) override {
    if (!happens(3)) {
      return Destination::start_proposal(commands);
    }
    return std::async(std::launch::deferred,
                      [this, copy = std::vector(commands.begin(), commands.end())] { return propose(copy); });
  }

  Status write_chunk(chat::FileId file, std::uint64_t offset_bytes, std::string_view bytes) override {
    for (const bool is_stored : {false, true}) {
      const chat::ImportChunk chunk{
          file, chat::chunk_at(offset_bytes), static_cast<std::uint32_t>(bytes.size()), {{1}}, is_stored};
      EXPECT_EQ(harness_.apply(chunk).verdict, chat::Verdict::done);
    }
    contents[file] += bytes;
    return {};
  }

  // Applies copies of earlier commands, as a new leader does when a node forwards them again.
  void apply_delayed_commands() {
    for (const chat::Command& command : std::exchange(delayed_, {})) {
      harness_.apply(command);
    }
  }

  std::optional<std::mt19937> faults;
  bool may_crash = true;  // If false, the faults only reorder and repeat commands.
  // Receives the first command of each proposal. If it returns false, the proposal fails without any effect.
  std::function<bool(const chat::Command&)> before_proposal;
  std::map<chat::FileId, std::string> contents;

 private:
  std::size_t pick(std::size_t count) { return (*faults)() % count; }
  bool happens(std::size_t one_in) { return faults && pick(one_in) == 0; }

  chat::testing::ChatHarness& harness_;
  std::vector<chat::Command> delayed_;
};

}  // namespace parley::importer
