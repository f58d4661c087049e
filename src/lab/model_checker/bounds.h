// The bounds that make the model checker's state space finite, and named presets that are known to finish.
// docs/lab/model-checking.md explains what they include and exclude. All functions are thread-safe.
#pragma once

#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>

namespace parley::lab::model_checker {

inline constexpr std::uint32_t kMaxTerms = 8;

// The cluster always has three nodes. Each starts in term 1, with the bootstrap entry in its log.
struct Bounds {
  std::uint32_t terms = 1;  // The number of terms after term 1, in each of which a leader can be elected.
  // The next four fields limit how often each kind of event may happen in the whole run. The no-op entry that
  // each new leader appends does not count as a command.
  std::uint32_t commands = 0;
  std::uint32_t crashes = 0;
  std::uint32_t membership_changes = 0;
  std::uint32_t leadership_transfers = 0;

  std::uint32_t heartbeats = 0;  // The rounds of heartbeats that each leader may send.
  // The most unsynced batches that a node may have at a time. If a new batch would exceed this number, the
  // oldest is synced at once. Zero therefore means that every write is synchronous.
  std::uint32_t pending_writes = 0;
  std::uint32_t entries_per_append = 1;
  std::uint32_t voters = 3;  // The number of initial voters. The other nodes start as learners.
  // If false, no pre-vote messages are exchanged, and a node wins every pre-vote that it starts.
  bool pre_vote = false;
  // If false, a node crashes only while its current term is synced. It can still lose a vote or entries.
  bool crashes_lose_terms = false;

  bool operator==(const Bounds&) const = default;
};

struct BoundRange {
  std::uint32_t min = 0;
  std::uint32_t max = 0;
};
// Returns the values that validate() accepts for a numeric field of Bounds.
[[nodiscard]] BoundRange range_of(std::uint32_t Bounds::* field);

// Returns a message that names the first bound that is out of range, if there is one.
[[nodiscard]] std::expected<void, std::string> validate(const Bounds& bounds);

// Returns the bounds as one line of text.
[[nodiscard]] std::string describe(const Bounds& bounds);

enum class PresetSize : std::uint8_t {
  quick,  // Takes seconds, and runs in the regular tests.
  soak,   // Takes up to a few minutes, and runs in ./dev soak.
};

struct Preset {
  std::string_view name;
  std::string_view summary;
  PresetSize size = PresetSize::quick;
  Bounds bounds;
};

[[nodiscard]] std::span<const Preset> all_presets();
// Returns nullptr if no preset has this name.
[[nodiscard]] const Preset* find_preset(std::string_view name);

}  // namespace parley::lab::model_checker
