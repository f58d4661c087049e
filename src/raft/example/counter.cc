// A complete example of the Raft library: a counter that is replicated on three nodes in one process. The
// network loses one message in five, and a leader crashes and later restarts. Every addition still takes
// effect exactly once, and every node serves a linearizable read of the sum.
#include <fmt/core.h>

#include <array>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "raft/codec.h"
#include "raft/core.h"
#include "raft/random.h"

namespace raft = parley::raft;

namespace {

// Stands in for the data that a real node writes to disk and syncs.
struct Disk {
  raft::HardState hard_state;
  std::vector<raft::Entry> entries;  // Starts at index 1, because this example never compacts the log.

  void store(const raft::StorageBatch& batch) {
    if (batch.hard_state) {
      hard_state = *batch.hard_state;
    }
    if (!batch.entries.empty()) {
      entries.resize(batch.entries.front().index.value() - 1);
    }
    entries.insert(entries.end(), batch.entries.begin(), batch.entries.end());
  }
  [[nodiscard]] raft::RecoveredLog recover() const {
    raft::RecoveredLog log{.hard_state = hard_state, .last = raft::Index(entries.size()), .entries = entries};
    for (const raft::Entry& entry : entries) {
      const bool is_new = log.terms.empty() || log.terms.back().term != entry.term;
      if (is_new) {
        log.terms.push_back({entry.index, entry.term});
      }
      if (auto configuration = raft::configuration_of(entry); configuration && *configuration) {
        log.configurations.push_back({entry.index, **configuration});
      }
    }
    return log;
  }
};

// The replicated state machine. A command is the text "REQUEST_NUMBER AMOUNT". A client that does not know
// the outcome of a command proposes it again, so commands with an already applied request number are ignored.
struct Counter {
  std::uint64_t sum = 0;
  std::uint64_t last_request = 0;
  raft::Index applied;

  void apply(const raft::Entry& entry) {
    applied = entry.index;
    if (entry.kind != raft::EntryKind::command) {
      return;
    }
    const std::string command(entry.data.view());
    const std::uint64_t request = std::stoull(command);
    if (request <= last_request) {
      return;
    }
    last_request = request;
    sum += std::stoull(command.substr(command.find(' ')));
  }
};

struct Node {
  Disk disk;
  Counter counter;
  std::optional<raft::Core> core;  // Empty while the node is down.
  std::optional<raft::Index> read_index;
};

struct Cluster {
  raft::BootstrapRecord bootstrap_record;
  raft::Random random{2026};
  std::array<Node, 3> nodes;
  std::vector<raft::Message> network;

  Cluster() {
    for (std::uint32_t id = 1; id <= nodes.size(); ++id) {
      bootstrap_record.configuration.voters.push_back({raft::NodeId(id), raft::Incarnation(1)});
    }
    for (std::size_t i = 0; i < nodes.size(); ++i) {
      start(i);
    }
  }

  void start(std::size_t i) {
    nodes[i].counter = {};  // The counter is rebuilt from the log.
    nodes[i].core.emplace(
        raft::Config{.self = bootstrap_record.configuration.voters[i], .seed = random.next()},
        nodes[i].disk.recover(), raft::Index());
    if (nodes[i].disk.entries.empty()) {
      nodes[i].core->bootstrap(bootstrap_record);
    }
  }

  // Delivers the pending messages, ticks every running node, and carries out each node's Output.
  void tick() {
    for (const raft::Message& message : std::exchange(network, {})) {
      Node& to = nodes[message.to.id.value() - 1];
      if (to.core && random.below(5) != 0) {
        to.core->step(message);
      }
    }
    for (Node& node : nodes) {
      if (!node.core) {
        continue;
      }
      node.core->tick();
      const raft::Output output = node.core->take_output();
      network.insert(network.end(), output.messages.begin(), output.messages.end());
      if (output.store) {
        node.disk.store(*output.store);
        node.core->persisted(output.store->number);
      }
      for (const raft::Entry& entry : output.committed) {
        node.counter.apply(entry);
      }
      node.core->applied(node.counter.applied);
      for (const raft::ReadReady& read : output.reads) {
        node.read_index = read.index;
      }
    }
  }

  std::size_t wait_for_leader() {
    for (;; tick()) {
      for (std::size_t i = 0; i < nodes.size(); ++i) {
        if (nodes[i].core && nodes[i].core->lease_holds()) {
          return i;
        }
      }
    }
  }

  // Returns once the leader has applied the addition. Proposes it again every 20 ticks, because the entry may
  // have been lost with a crashed leader.
  void add(std::uint64_t request, std::uint64_t amount) {
    for (int ticks = 0;; ++ticks, tick()) {
      Node& leader = nodes[wait_for_leader()];
      if (leader.counter.last_request >= request) {
        return;
      }
      const raft::Payload command(fmt::format("{} {}", request, amount));
      // If rejected, retry on the next tick.
      if (ticks % 20 == 0 && !leader.core->propose(command)) {
        ticks = -1;
      }
    }
  }

  // A linearizable read: the result includes every addition that completed before the call.
  std::uint64_t read(Node& node) {
    for (node.read_index.reset(); !node.read_index; tick()) {
      node.core->read(1);
    }
    while (node.counter.applied < *node.read_index) {
      tick();
    }
    return node.counter.sum;
  }
};

}  // namespace

int main() {
  Cluster cluster;
  std::size_t dead = 0;
  for (std::uint64_t request = 1; request <= 100; ++request) {
    if (request == 40) {
      cluster.nodes[dead = cluster.wait_for_leader()].core.reset();
    }
    if (request == 70) {
      cluster.start(dead);
    }
    cluster.add(request, request);
  }
  for (Node& node : cluster.nodes) {
    const std::uint64_t sum = cluster.read(node);
    fmt::print("{}\n", sum);
    if (sum != 100 * 101 / 2) {
      return 1;
    }
  }
  return 0;
}
