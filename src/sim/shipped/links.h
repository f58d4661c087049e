// Links: the connections between shipped nodes in virtual time, with what node/transport.h promises and no
// more: order within a connection, nothing twice, silence where a network is cut. Owned by: the run. One
// thread.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "node/transport.h"
#include "sim/random.h"
#include "sim/scheduler.h"

namespace parley::sim {

// Where a node listens for others, for as long as it exists.
[[nodiscard]] std::string peer_address_of(base::NodeId id);

class Links {
 public:
  Links(Scheduler& scheduler, Rng rng) : scheduler_(scheduler), rng_(rng) {}

  // A process begins. `handler` is called until close().
  void open(node::Hello hello, node::PeerHandler& handler);
  // It ends: all its connections close.
  void close(base::NodeId id);
  void set_hello(const node::Hello& hello);
  void set_peers(base::NodeId of, const std::vector<node::PeerAddresses>& peers);
  // It neither dials nor answers; what it has open stays so.
  void freeze(base::NodeId id, bool is_frozen);

  [[nodiscard]] bool send(base::NodeId from, base::NodeId to, node::PeerMessage message);
  void flush(base::NodeId from);

  // One direction. What is under way arrives after the mending, or never, if keepalive runs out before.
  void cut(base::NodeId from, base::NodeId to);
  // One direction: everything takes up to `delay_max` longer, and so many of a hundred packets are lost,
  // which a connection mends by sending them again, with all that follows waiting.
  void spoil(base::NodeId from, base::NodeId to, Duration delay_max, std::uint64_t loss_percent) {
    quality_.insert_or_assign({from, to}, Quality{.delay_max = delay_max, .loss_percent = loss_percent});
  }
  // One direction: no more than so many messages at once; the others are refused, as when a queue is full.
  void narrow(base::NodeId from, base::NodeId to, std::size_t most_unsent) {
    quality_[{from, to}].most_unsent = most_unsent;
  }
  // One direction: so many of a hundred times what the cores say is heard late, and some of that twice.
  void echo(base::NodeId from, base::NodeId to, std::uint64_t percent) {
    quality_[{from, to}].echo_percent = percent;
  }
  // What is under way between the two is lost, and both connect again at once, if they can.
  void reset(base::NodeId one, base::NodeId other);
  // When a process ends, so much later some see it than others.
  void set_news_spread(Duration spread) { news_spread_ = spread; }
  void mend_all();

  // Whether both directions have been connected and free of faults, with neither node frozen, since `since`.
  [[nodiscard]] bool is_undisturbed_since(base::NodeId one, base::NodeId other, Time since) const;

 private:
  using Pair = std::pair<base::NodeId, base::NodeId>;  // from, to
  using Messages = std::vector<node::PeerMessage>;
  struct End {
    node::Hello hello;
    node::PeerHandler* handler = nullptr;
    std::uint64_t life = 0;
    bool is_frozen = false;
    Time thawed_at{0};
    std::map<base::NodeId, bool> peers{};  // that it dials; does it know their ids?
  };
  struct Link {
    bool is_up = false;
    std::uint64_t connection = 0;  // what was sent on an earlier one does not arrive
    node::Speaker from;
    node::Speaker to;
    Time last_arrival{0};
    Time repaired_at{0};  // when it last connected, or when its last fault ended
    Messages unsent;
    std::deque<Messages> held;  // by a cut
  };

  struct Quality {
    Duration delay_max{0};
    std::uint64_t loss_percent = 0;
    std::size_t most_unsent = 10'000;
    std::uint64_t echo_percent = 0;
  };

  [[nodiscard]] Quality quality_of(const Pair& pair) const {
    const auto found = quality_.find(pair);
    return found == quality_.end() ? Quality() : found->second;
  }
  [[nodiscard]] Duration hop(const Pair& pair);
  void dial(const Pair& pair, Duration wait);
  [[nodiscard]] bool connect(const Pair& pair);
  void arrive(const Pair& pair, std::uint64_t connection, Messages messages);
  void release(const Pair& pair);
  void bring_late(const Pair& pair, Messages& messages);
  void lose(const Pair& pair, node::LinkLoss why);
  [[nodiscard]] bool is_cut(const Pair& pair) const {
    return cuts_.contains(pair) || cuts_.contains({pair.second, pair.first});
  }

  Scheduler& scheduler_;
  Rng rng_;
  std::map<base::NodeId, End> ends_;  // of processes that run
  std::map<Pair, Link> links_;
  std::map<Pair, std::uint64_t> cuts_;
  std::map<Pair, Quality> quality_;  // of those that are worse than usual
  Duration news_spread_{0};
  std::uint64_t lives_ = 0;
  std::uint64_t cuts_made_ = 0;
};

}  // namespace parley::sim
