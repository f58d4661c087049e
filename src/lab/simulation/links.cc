#include "lab/simulation/links.h"

#include <algorithm>

#include "base/ensure.h"
#include "raft/random.h"

namespace parley::lab {
namespace {

// Hashes `text` to the same value on every machine. std::hash may differ between standard libraries.
std::uint64_t portable_hash(std::string_view text) {
  std::uint64_t hash = 0;
  for (const char c : text) {
    hash = hash * 131 + static_cast<unsigned char>(c);
  }
  return hash;
}

}  // namespace

std::size_t node_index(Node node) {
  if (const auto* const server = std::get_if<ServerId>(&node)) {
    base::ensure(server->value() >= 1 && server->value() <= kSimulatedServers, "the simulated server exists");
    return server->value() - 1;
  }
  return kSimulatedServers + std::to_underlying(std::get<User>(node));
}

Node node_at(std::size_t index) {
  if (index < kSimulatedServers) {
    return ServerId(static_cast<std::uint32_t>(index + 1));
  }
  return static_cast<User>(index - kSimulatedServers);
}

std::uint64_t derive_seed(std::initializer_list<std::uint64_t> numbers) {
  std::uint64_t seed = 0;
  for (const std::uint64_t number : numbers) {
    seed = raft::Random(seed ^ number).next();
  }
  return seed;
}

bool Links::cut(const std::vector<Node>& side) {
  std::array<bool, kSimulatedNodes> is_inside{};
  for (const Node node : side) {
    is_inside[node_index(node)] = true;
  }
  bool has_changed = false;
  for (std::size_t a = 0; a < kSimulatedNodes; ++a) {
    for (std::size_t b = 0; b < kSimulatedNodes; ++b) {
      if (is_inside[a] != is_inside[b] && !std::exchange(links_[a][b].is_cut, true)) {
        has_changed = true;
      }
    }
  }
  return has_changed;
}

bool Links::heal() {
  bool has_changed = false;
  for (auto& row : links_) {
    for (Link& link : row) {
      if (std::exchange(link.is_cut, false)) {
        has_changed = true;
      }
    }
  }
  return has_changed;
}

std::vector<std::pair<Node, Node>> Links::cut_links() const {
  std::vector<std::pair<Node, Node>> pairs;
  for (std::size_t a = 0; a < kSimulatedNodes; ++a) {
    for (std::size_t b = a + 1; b < kSimulatedNodes; ++b) {
      if (links_[a][b].is_cut) {
        pairs.emplace_back(node_at(a), node_at(b));
      }
    }
  }
  return pairs;
}

Duration Links::reserve_arrival(Node from, Node to, std::string_view type, Duration now) {
  constexpr auto kChoices = static_cast<std::uint64_t>((kMaxLinkDelay - kMinLinkDelay).count() + 1);
  const std::size_t sender = node_index(from);
  const std::size_t receiver = node_index(to);
  const auto offset_ms = static_cast<std::uint64_t>((now - step_began_at_).count());
  const std::uint64_t choice =
      derive_seed({seed_, sender, receiver, portable_hash(type), offset_ms}) % kChoices;
  Duration& last_arrival = links_[sender][receiver].last_arrival;
  last_arrival = std::max(last_arrival, now + kMinLinkDelay + Duration(static_cast<Duration::rep>(choice)));
  return last_arrival;
}

}  // namespace parley::lab
