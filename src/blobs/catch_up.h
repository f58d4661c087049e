// CatchUp decides whether this node is too far behind with blobs to report ready (docs/protocol.md, rule 22).
// A catch-up has two phases:
//
// 1. This node runs a scrubber round, in which it tries to fetch the blobs that it lacks.
// 2. This node asks its peers to run a round too, so that they fetch any blobs that only this node has. The
//    peers must do so before this node reports ready, because an operator who sees all nodes ready may wipe
//    this node next. This phase is skipped if the state lists no blob that the nodes must keep on their
//    disks, as in a chat without files.
//
// Blobs that no node has, or for which the disk has no space, do not keep a catch-up from ending. Used only
// on the blob thread.
#pragma once

#include <cstdint>

#include "blobs/scrubber.h"

namespace parley::blobs {

class CatchUp {
 public:
  explicit CatchUp(Scrubber& scrubber) : scrubber_(scrubber) {}

  // Starts a catch-up. If one is already running, it starts over.
  void begin();
  // Advances the catch-up. Returns true when phase 2 begins (see the top of this file). The caller must then
  // ask the peers to run a scrubber round, so that they fetch any blobs that only this node has.
  [[nodiscard]] bool step();
  void on_peers_answered();

  [[nodiscard]] bool is_behind() const;
  // `round` is a scrubber round that this node runs at a peer's request. If is_behind() is true, this method
  // keeps it true until `round` has finished, and returns true. Otherwise the method returns false.
  //
  // A peer that is catching up may hold the only copy of a blob, so the two nodes must not both report ready
  // before the round ends (rule 22). A result of true means that this node stays unready, so the peer need
  // not wait for the round.
  [[nodiscard]] bool stay_behind_until(RoundNumber round);

 private:
  enum class Phase : std::uint8_t { none, own_round, peer_rounds };

  Scrubber& scrubber_;
  Phase phase_ = Phase::none;
  RoundNumber required_round_;
  unsigned repeats_left_ = 0;
};

}  // namespace parley::blobs
