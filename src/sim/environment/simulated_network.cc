#include "sim/environment/simulated_network.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <iterator>
#include <utility>
#include <variant>

#include "base/ensure.h"

namespace parley::sim {
namespace {

constexpr Duration kLatencyMin{50};
constexpr Duration kLatencyMax{1'500};
constexpr Duration kDialMax{20'000};
constexpr Duration kBackoffMin{50'000};
constexpr Duration kBackoffMax{300'000};
constexpr Duration kKeepaliveMin{2'000'000};
constexpr Duration kKeepaliveMax{3'500'000};
constexpr Duration kResentAfterMin{200'000};  // Linux's minimum retransmission timeout.
constexpr Duration kResentAfterMax{800'000};
constexpr Duration kShortDelayMax{30'000};
constexpr Duration kLongDelayMax{2'000'000};
constexpr std::string_view kHost = "node";

base::NodeId node_at(std::string_view address) {
  std::uint32_t id = 0;
  base::ensure(address.starts_with(kHost), "every address belongs to a simulated node");
  address.remove_prefix(kHost.size());
  std::from_chars(address.data(), address.data() + address.size(), id);
  return base::NodeId(id);
}

node::PeerIdentity identity_of(const node::Hello& hello) {
  return {.member = hello.self, .process_run_id = hello.process_run_id};
}

}  // namespace

std::string peer_address_of(base::NodeId id) { return fmt::format("{}{}:7701", kHost, id.value()); }

void SimulatedNetwork::open(node::Hello hello, node::PeerHandler& handler) {
  const base::NodeId id = hello.self.id;
  endpoints_.insert_or_assign(
      id, Endpoint{.hello = std::move(hello), .handler = &handler, .generation = ++generations_});
}

void SimulatedNetwork::set_peers(base::NodeId id, const std::vector<node::PeerAddresses>& peers) {
  Endpoint& endpoint = endpoints_.at(id);
  const auto before = std::exchange(endpoint.peers, {});
  for (const node::PeerAddresses& peer : peers) {
    for (const std::string& address : peer.addresses) {
      const base::NodeId at = node_at(address);
      if (at != id && (peer.id.is_none() || peer.id == at)) {
        endpoint.peers[at] = endpoint.peers[at] || !peer.id.is_none();
      }
    }
  }
  for (const auto& [peer, is_known] : endpoint.peers) {
    if (!before.contains(peer)) {
      dial({id, peer}, rng_.between(Duration(0), kDialMax));
    }
  }
  for (const auto& [peer, is_known] : before) {
    const auto link = links_.find({id, peer});
    if (!endpoint.peers.contains(peer) && link != links_.end() && link->second.is_up) {
      disconnect({id, peer}, node::LinkLoss::closed_locally);
    }
  }
}

void SimulatedNetwork::close(base::NodeId id) {
  endpoints_.erase(id);
  for (auto& [pair, link] : links_) {
    if (pair.first == id) {
      link.is_up = false;  // Messages that were already flushed may still arrive.
      link.unsent.clear();
    } else if (pair.second == id && link.is_up) {
      disconnect(pair, node::LinkLoss::closed);
    }
  }
}

void SimulatedNetwork::set_hello(const node::Hello& hello) {
  const base::NodeId id = hello.self.id;
  endpoints_.at(id).hello = hello;
  for (const auto& [pair, link] : links_) {
    if (pair.first != id || !link.is_up) {
      continue;
    }
    scheduler_.after(rng_.between(kLatencyMin, kLatencyMax),
                     [this, pair, connection = link.connection, hello] {
                       const auto endpoint = endpoints_.find(pair.second);
                       if (endpoint == endpoints_.end() || endpoint->second.handler->on_hello(hello)) {
                         return;
                       }
                       const Link& refused = links_.at(pair);
                       if (refused.is_up && refused.connection == connection) {
                         disconnect(pair, node::LinkLoss::closed);
                       }
                     });
  }
}

void SimulatedNetwork::dial(const Pair& pair, Duration wait) {
  const auto endpoint = endpoints_.find(pair.first);
  if (endpoint == endpoints_.end()) {
    return;
  }
  scheduler_.after(wait, [this, pair, generation = endpoint->second.generation] {
    const auto from = endpoints_.find(pair.first);
    if (from == endpoints_.end() || from->second.generation != generation ||
        !from->second.peers.contains(pair.second) || links_[pair].is_up) {
      return;
    }
    if (!connect(pair)) {
      dial(pair, rng_.between(kBackoffMin, kBackoffMax));
    }
  });
}

bool SimulatedNetwork::connect(const Pair& pair) {
  Endpoint& from = endpoints_.at(pair.first);
  const auto to = endpoints_.find(pair.second);
  if (to == endpoints_.end() || from.is_frozen || to->second.is_frozen || is_cut(pair)) {
    return false;
  }
  if (const auto admitted = to->second.handler->on_hello(from.hello); !admitted) {
    from.handler->on_refused(from.peers.at(pair.second) ? pair.second : base::NodeId(), admitted.error());
    return false;
  }
  if (!from.handler->on_hello(to->second.hello)) {
    return false;
  }
  Link& link = links_[pair];
  link = {.is_up = true,
          .connection = link.connection + 1,
          .from = identity_of(from.hello),
          .to = identity_of(to->second.hello),
          .last_arrival = scheduler_.now(),
          .repaired_at = scheduler_.now()};
  from.handler->on_link_up(link.to);
  return true;
}

// Closes the link. Its sender is notified after a short delay, and then dials again.
void SimulatedNetwork::disconnect(const Pair& pair, node::LinkLoss reason) {
  Link& link = links_.at(pair);
  link.is_up = false;
  ++link.connection;
  link.unsent.clear();
  link.held.clear();
  const auto endpoint = endpoints_.find(pair.first);
  if (endpoint == endpoints_.end()) {
    return;
  }
  scheduler_.after(rng_.between(kLatencyMin, kLatencyMax + close_notice_spread_),
                   [this, pair, peer = link.to.member, generation = endpoint->second.generation, reason] {
                     const auto from = endpoints_.find(pair.first);
                     if (from != endpoints_.end() && from->second.generation == generation) {
                       from->second.handler->on_link_down(peer, reason);
                       dial(pair, rng_.between(Duration(0), kDialMax));
                     }
                   });
}

bool SimulatedNetwork::send(base::NodeId from, base::NodeId to, node::PeerMessage message) {
  const auto link = links_.find({from, to});
  if (link == links_.end() || !link->second.is_up ||
      link->second.unsent.size() >= quality_of({from, to}).max_unsent) {
    return false;
  }
  link->second.unsent.push_back(std::move(message));
  return true;
}

Duration SimulatedNetwork::draw_latency(const Pair& pair) {
  const Quality quality = quality_of(pair);
  const Duration slower = rng_.between(kLatencyMin, kLatencyMax + quality.delay_max);
  return rng_.chance(quality.loss_percent) ? slower + rng_.between(kResentAfterMin, kResentAfterMax) : slower;
}

void SimulatedNetwork::flush(base::NodeId from) {
  for (auto at = links_.lower_bound({from, base::NodeId()}); at != links_.end() && at->first.first == from;
       ++at) {
    const Pair pair = at->first;
    Link& link = at->second;
    if (link.unsent.empty()) {
      continue;
    }
    link.last_arrival = std::max(link.last_arrival, scheduler_.now() + draw_latency(pair));
    scheduler_.at(link.last_arrival, [this, pair, connection = link.connection,
                                      messages = std::exchange(link.unsent, {})]() mutable {
      deliver(pair, connection, std::move(messages));
    });
  }
}

void SimulatedNetwork::deliver(const Pair& pair, std::uint64_t connection, Messages messages) {
  Link& link = links_.at(pair);
  const auto to = endpoints_.find(pair.second);
  if (connection != link.connection || to == endpoints_.end() || identity_of(to->second.hello) != link.to) {
    return;
  }
  if (cuts_.contains(pair) || !link.held.empty()) {
    link.held.push_back(std::move(messages));
    return;
  }
  if (rng_.chance(quality_of(pair).late_percent)) {
    delay_raft_messages(pair, messages);
  }
  if (quality_of(pair).late_percent > 0) {
    disturb_snapshot_messages(pair, messages);
  }
  to->second.handler->on_messages(link.from, std::move(messages));
}

// Delivers a batch's Raft messages late, either in place of the timely delivery or as duplicates. Only Raft
// and snapshot transfers tolerate this. The rest of the node relies on a connection to deliver its messages
// in order and at most once.
void SimulatedNetwork::delay_raft_messages(const Pair& pair, Messages& messages) {
  const auto is_raft = [](const node::PeerMessage& message) {
    return std::holds_alternative<node::RaftMessage>(message);
  };
  Messages late;
  std::ranges::copy_if(messages, std::back_inserter(late), is_raft);
  if (rng_.coin()) {
    std::erase_if(messages, is_raft);
  }
  deliver_late(pair, std::move(late));
}

void SimulatedNetwork::disturb_snapshot_messages(const Pair& pair, Messages& messages) {
  Messages timely;
  for (node::PeerMessage& message : messages) {
    const bool is_piece = std::holds_alternative<node::SnapshotPiece>(message);
    if (!(is_piece || std::holds_alternative<node::SnapshotRequest>(message)) ||
        !rng_.chance(quality_of(pair).late_percent)) {
      timely.push_back(std::move(message));
      continue;
    }
    disturbed_pieces_ += is_piece ? 1 : 0;
    if (rng_.chance(25)) {
      continue;  // The message is lost.
    }
    if (rng_.coin()) {
      timely.push_back(message);
    }
    deliver_late(pair, {std::move(message)});
  }
  messages = std::move(timely);
}

void SimulatedNetwork::deliver_late(const Pair& pair, Messages late) {
  const Link& link = links_.at(pair);
  scheduler_.after(rng_.between(Duration(0), rng_.chance(20) ? kLongDelayMax : kShortDelayMax),
                   [this, pair, from = link.from, to = link.to, late = std::move(late)]() mutable {
                     const auto endpoint = endpoints_.find(pair.second);
                     if (endpoint != endpoints_.end() && identity_of(endpoint->second.hello) == to) {
                       endpoint->second.handler->on_messages(from, std::move(late));
                     }
                   });
}

void SimulatedNetwork::cut(base::NodeId from, base::NodeId to) {
  const std::uint64_t number = ++cuts_made_;
  const Pair pair{from, to};
  cuts_.insert_or_assign(pair, number);
  scheduler_.after(rng_.between(kKeepaliveMin, kKeepaliveMax), [this, pair, number] {
    const auto present = cuts_.find(pair);
    if (present == cuts_.end() || present->second != number) {
      return;
    }
    for (const Pair& dead : {pair, Pair{pair.second, pair.first}}) {
      const auto link = links_.find(dead);
      if (link != links_.end() && link->second.is_up) {
        disconnect(dead, node::LinkLoss::timed_out);
      }
    }
  });
}

// Simulates a connection reset between two nodes, in both directions. If a node can reconnect at once to the
// same process, its messages in flight are lost but its PeerHandler is not notified, as node/peer/transport.h
// specifies. Otherwise the link is closed.
void SimulatedNetwork::reset(base::NodeId one, base::NodeId other) {
  for (const Pair& pair : {Pair{one, other}, Pair{other, one}}) {
    const auto link = links_.find(pair);
    if (link == links_.end() || !link->second.is_up) {
      continue;
    }
    const auto to = endpoints_.find(pair.second);
    if (to == endpoints_.end() || to->second.is_frozen || is_cut(pair)) {
      disconnect(pair, node::LinkLoss::closed);
      continue;
    }
    ++link->second.connection;
    link->second.unsent.clear();
    link->second.held.clear();
  }
}

void SimulatedNetwork::freeze(base::NodeId id, bool is_frozen) {
  Endpoint& endpoint = endpoints_.at(id);
  endpoint.is_frozen = is_frozen;
  endpoint.thawed_at = scheduler_.now();
}

bool SimulatedNetwork::is_undisturbed_since(base::NodeId one, base::NodeId other, Time since) const {
  return std::ranges::all_of(std::array{Pair{one, other}, Pair{other, one}}, [&](const Pair& pair) {
    const auto link = links_.find(pair);
    const auto endpoint = endpoints_.find(pair.first);
    return link != links_.end() && link->second.is_up && link->second.repaired_at < since &&
           endpoint != endpoints_.end() && !endpoint->second.is_frozen &&
           endpoint->second.thawed_at < since && !cuts_.contains(pair) && !quality_.contains(pair);
  });
}

void SimulatedNetwork::heal_all() {
  for (auto& [pair, link] : links_) {
    if (cuts_.contains(pair) || quality_.contains(pair)) {
      link.repaired_at = scheduler_.now();
    }
    if (!link.held.empty()) {
      scheduler_.after(Duration(0), [this, pair] { deliver_held(pair); });
    }
  }
  cuts_.clear();
  quality_.clear();
}

// Delivers the messages that were held back while the two nodes were cut off from each other, ahead of any
// that are still in flight.
void SimulatedNetwork::deliver_held(const Pair& pair) {
  Link& link = links_.at(pair);
  for (Messages& messages : std::exchange(link.held, {})) {
    deliver(pair, link.connection, std::move(messages));
  }
}

}  // namespace parley::sim
