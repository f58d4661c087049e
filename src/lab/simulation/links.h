// Links holds the state of the connections between the simulated nodes: which are cut, and how long a message
// takes on each. Not thread-safe.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <string_view>
#include <utility>
#include <vector>

#include "lab/simulation/schedule.h"

namespace parley::lab {

inline constexpr std::size_t kSimulatedNodes = kSimulatedServers + 2;
inline constexpr Duration kMinLinkDelay{1};
inline constexpr Duration kMaxLinkDelay{5};

// Numbers the nodes from 0: first the servers, then Alice and Bob.
[[nodiscard]] std::size_t node_index(Node node);
[[nodiscard]] Node node_at(std::size_t index);

// Derives a seed from several numbers, in the same way on every machine.
[[nodiscard]] std::uint64_t derive_seed(std::initializer_list<std::uint64_t> numbers);

class Links {
 public:
  explicit Links(std::uint64_t seed) : seed_(seed) {}

  // cut() cuts the links between the nodes in `side` and all other nodes, and heal() restores all links. Both
  // return true if they changed at least one link.
  bool cut(const std::vector<Node>& side);
  bool heal();

  [[nodiscard]] bool is_cut(Node a, Node b) const { return links_[node_index(a)][node_index(b)].is_cut; }
  [[nodiscard]] std::vector<std::pair<Node, Node>> cut_links() const;

  // Records that a step of the schedule begins. A message's pseudo-random delay is derived from the seed, the
  // sender, the receiver, the message's type and the time since the step began. It is not drawn from a random
  // sequence, where it would depend on how many messages came before. So if a step is removed from a
  // schedule, a message that is still sent at the same time within another step keeps its pseudo-random
  // delay. The minimisation of counterexamples relies on this.
  void begin_step(Duration now) { step_began_at_ = now; }

  // Returns the time at which a message that is sent now arrives. As on a TCP connection, a message never
  // overtakes an earlier one on the same link.
  [[nodiscard]] Duration reserve_arrival(Node from, Node to, std::string_view type, Duration now);

 private:
  struct Link {
    bool is_cut = false;
    Duration last_arrival{};
  };

  std::uint64_t seed_;
  Duration step_began_at_{};
  std::array<std::array<Link, kSimulatedNodes>, kSimulatedNodes> links_{};
};

}  // namespace parley::lab
