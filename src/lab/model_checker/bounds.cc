#include "lab/model_checker/bounds.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/ensure.h"

namespace parley::lab::model_checker {
namespace {

struct NumericBound {
  std::string_view name;
  std::uint32_t Bounds::* field = nullptr;
  std::uint32_t min = 0;
  std::uint32_t max = 0;
};

// The allowed range of each numeric bound. The maximums ensure that every term and index fits in a byte,
// which is how the model checker stores them. They also keep every log too short to fill the core's window of
// appends in flight, so the model checker can ignore that window. In practice, a search usually runs out of
// memory at much smaller values.
constexpr std::array kNumericBounds{
    NumericBound{"terms", &Bounds::terms, 1, kMaxTerms},
    NumericBound{"commands", &Bounds::commands, 0, 8},
    NumericBound{"crashes", &Bounds::crashes, 0, 8},
    NumericBound{"membership-changes", &Bounds::membership_changes, 0, 4},
    NumericBound{"leadership-transfers", &Bounds::leadership_transfers, 0, 4},
    NumericBound{"heartbeats", &Bounds::heartbeats, 0, 8},
    NumericBound{"pending-writes", &Bounds::pending_writes, 0, 8},
    NumericBound{"entries-per-append", &Bounds::entries_per_append, 1, 32},
    NumericBound{"voters", &Bounds::voters, 1, 3},
};

constexpr std::array kPresets{
    Preset{"elections",
           "four elections, enough for Figure 8 of the Raft paper",
           PresetSize::quick,
           {.terms = 4}},
    Preset{"replication", "a command and a change of leader", PresetSize::quick, {.terms = 2, .commands = 1}},
    Preset{"batching",
           "appends that carry several entries",
           PresetSize::quick,
           {.terms = 2, .commands = 1, .pending_writes = 1, .entries_per_append = 3}},
    Preset{"crashes",
           "a crash that loses an unsynced term, vote or entry",
           PresetSize::quick,
           {.terms = 2, .crashes = 1, .pending_writes = 1, .crashes_lose_terms = true}},
    Preset{"slow-disks",
           "two unsynced batches on each node, and a crash",
           PresetSize::quick,
           {.terms = 2, .crashes = 1, .pending_writes = 2}},
    Preset{"membership",
           "the removal of one or two voters",
           PresetSize::quick,
           {.terms = 2, .membership_changes = 1}},
    Preset{"learners",
           "any change of voters, starting from two voters and a learner",
           PresetSize::quick,
           {.terms = 2, .membership_changes = 1, .voters = 2}},
    Preset{"transfer",
           "heartbeats and a leadership transfer",
           PresetSize::quick,
           {.terms = 2, .leadership_transfers = 1, .heartbeats = 1}},
    Preset{"pre-vote",
           "one election with pre-vote messages and a crash",
           PresetSize::quick,
           {.crashes = 1, .pending_writes = 1, .pre_vote = true, .crashes_lose_terms = true}},
    Preset{"pre-vote-two-voters",
           "two elections with pre-vote messages",
           PresetSize::quick,
           {.terms = 2, .voters = 2, .pre_vote = true}},
    Preset{"five-elections", "five elections", PresetSize::soak, {.terms = 5}},
    Preset{
        "long-replication", "a command and three elections", PresetSize::soak, {.terms = 3, .commands = 1}},
    Preset{"long-slow-disks",
           "three elections, two unsynced batches on each node, and a crash",
           PresetSize::soak,
           {.terms = 3, .crashes = 1, .pending_writes = 2}},
    Preset{"two-crashes",
           "two crashes that each lose up to two batches",
           PresetSize::soak,
           {.terms = 2, .crashes = 2, .pending_writes = 2, .crashes_lose_terms = true}},
    Preset{"batching-and-crash",
           "a command, appends of several entries, and a crash that loses a batch",
           PresetSize::soak,
           {.terms = 2, .commands = 1, .crashes = 1, .pending_writes = 1, .entries_per_append = 8}},
    Preset{"membership-and-crash",
           "the removal of voters, and a crash",
           PresetSize::soak,
           {.terms = 2, .crashes = 1, .membership_changes = 1}},
    Preset{"long-learners",
           "a change of voters and three elections",
           PresetSize::soak,
           {.terms = 3, .membership_changes = 1, .voters = 2}},
    Preset{"combined",
           "a command, a crash and a change of voters in one run",
           PresetSize::soak,
           {.terms = 2,
            .commands = 1,
            .crashes = 1,
            .membership_changes = 1,
            .entries_per_append = 3,
            .voters = 2}},
};

}  // namespace

BoundRange range_of(std::uint32_t Bounds::* field) {
  const auto* const bound = std::ranges::find(kNumericBounds, field, &NumericBound::field);
  base::ensure(bound != kNumericBounds.end(), "every numeric bound must have a range");
  return {.min = bound->min, .max = bound->max};
}

std::expected<void, std::string> validate(const Bounds& bounds) {
  for (const NumericBound& bound : kNumericBounds) {
    const std::uint32_t value = bounds.*bound.field;
    if (value < bound.min || value > bound.max) {
      return std::unexpected(
          fmt::format("{} must be between {} and {}, not {}", bound.name, bound.min, bound.max, value));
    }
  }
  return {};
}

std::string describe(const Bounds& bounds) {
  std::string text;
  for (const NumericBound& bound : kNumericBounds) {
    const std::uint32_t value = bounds.*bound.field;
    if (value != 0) {
      text += fmt::format("{}{}={}", text.empty() ? "" : " ", bound.name, value);
    }
  }
  if (bounds.pre_vote) {
    text += " pre-vote";
  }
  if (bounds.crashes_lose_terms) {
    text += " crashes-lose-terms";
  }
  return text;
}

std::span<const Preset> all_presets() { return kPresets; }

const Preset* find_preset(std::string_view name) {
  const auto* preset = std::ranges::find(kPresets, name, &Preset::name);
  return preset == kPresets.end() ? nullptr : preset;
}

}  // namespace parley::lab::model_checker
