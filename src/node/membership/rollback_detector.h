// RollbackDetector finds out that a node has lost log entries that it had acknowledged, for example because
// the node's disk was restored from an old copy (a stale disk; see docs/protocol.md, rule 14). Such a node
// must not vote, or it could help to elect a leader that lacks committed entries.
//
// Nodes exchange the position up to which each member's log was durable. Each node writes these positions to
// its own log, so that it still knows them after a restart. If a node's log ends before the position that was
// recorded for that node, the node stops sending and receiving Raft messages. The leader demotes the node to
// a learner as soon as the other voters can continue without it. The node then wipes its data and rejoins as
// a new incarnation.
//
// Each member has two positions: a durable position (raft::DurablePositions) and a committed position
// (raft::CommittedPositions). Messages and the log carry both kinds in one list, so a member can appear in
// that list twice: first with its durable position, and then with its committed position. An older release
// that does not know committed positions keeps only the higher of the two values, which is the durable
// position.
//
// Passive. Used only on the core thread.
#pragma once

#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "node/log/raft_log.h"
#include "node/peer/peer_message.h"
#include "node/util/steady_time.h"
#include "raft/policy/committed_positions.h"
#include "raft/policy/durable_positions.h"

namespace parley::node {

class RollbackDetector {
 public:
  // Queues the positions to be written with the log's next batch. Returns false if the queue is full.
  using Persist = std::function<bool(const std::vector<raft::DurablePosition>& positions)>;

  RollbackDetector(const RaftLog& log, const std::vector<raft::DurablePosition>& persisted, Persist persist);

  // Updates the known positions from the Raft core, and periodically writes them to the log if they
  // have changed. Must be called on each of Raft's ticks.
  void tick(SteadyTime now);

  // Adds the known positions to an outgoing message, if its type carries them. Returns false if this
  // node's log was rolled back, in which case the message must not be sent.
  [[nodiscard]] bool prepare_outgoing(RaftMessage& message);
  // Returns a message with all known positions. The core loop sends this message on each new link to a peer
  // that supports the current peer protocol.
  [[nodiscard]] PeerGossip positions_message() const { return {all_positions()}; }
  void on_message(const PeerGossip& gossip);
  // The result of checking an incoming message before Raft sees it. `may_pass` is false if this node's log
  // was rolled back, or if the message is a vote or pre-vote request from a node whose log was rolled back.
  // In the second case, `rejection` is the response to send.
  struct Verdict {
    bool may_pass = true;
    std::optional<raft::Message> rejection{};
  };
  [[nodiscard]] Verdict on_message(const RaftMessage& message);

  [[nodiscard]] bool is_rolled_back() const { return is_rolled_back_; }
  // Returns the index up to which this node knows that the log of `member` was durable.
  [[nodiscard]] raft::Index durable_index_of(const raft::Member& member) const {
    return durable_.index_of(member);
  }

 private:
  [[nodiscard]] std::vector<raft::DurablePosition> all_positions() const;
  void merge(const std::vector<raft::DurablePosition>& known);
  void check_own_log(const std::vector<raft::DurablePosition>& known);
  [[nodiscard]] bool has_lost(const raft::Member& member, raft::Term current_term, raft::Term last_term,
                              raft::Index last_index) const;
  [[nodiscard]] bool was_lost_before_start(const std::vector<raft::DurablePosition>& known) const;

  const RaftLog& log_;
  const raft::Term term_at_start_;
  const raft::Index last_index_at_start_;
  // The terms in which this process was the leader or acknowledged entries.
  std::set<raft::Term> replication_terms_;
  raft::DurablePositions durable_;
  raft::CommittedPositions committed_;
  std::vector<raft::DurablePosition> persisted_;  // The positions that were last passed to `persist_`.
  Persist persist_;
  SteadyTime next_persist_at_{};
  // Peers that have received the positions in a heartbeat since the last tick.
  std::set<base::NodeId> sent_this_tick_;
  bool is_rolled_back_ = false;
};

}  // namespace parley::node
