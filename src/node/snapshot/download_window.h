// DownloadWindow tracks the pieces of one snapshot from their request until they are written to disk. It
// decides which piece to request next, and puts pieces that arrive out of order back in order.
//
// The *window* is the number of requests that may be unanswered at a time. A link with a long round trip
// needs a large window to be busy. On a slow link, however, a large window would queue Raft's messages behind
// many seconds of pieces. The window therefore grows while pieces arrive about as promptly as the fastest one
// did, and shrinks when they take longer, because the extra time is spent in a queue.
//
// Passive. Used only by the SnapshotReceiver.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "base/payload.h"
#include "node/util/steady_time.h"

namespace parley::node {

class DownloadWindow {
 public:
  static constexpr std::size_t kMinPieces = 4;
  // Limits the window, and also the pieces that are requested but not yet written. It thus bounds the memory
  // of a transfer on both nodes. The sender's queue for a peer must be able to hold this many pieces.
  static constexpr std::size_t kMaxPieces = 128;

  // The receiver learns the snapshot's size from the first piece, so it creates this object only when that
  // piece arrives. The new object counts the first piece as in flight, so that the receiver can pass it to
  // on_piece() like any other piece.
  explicit DownloadWindow(std::uint64_t size_bytes);

  // Returns the offset of the piece to request now, or nullopt if no request may be sent.
  [[nodiscard]] std::optional<std::uint64_t> next_request() const;
  // Records a request for the offset that next_request() returned.
  void on_requested(std::uint64_t offset_bytes, SteadyTime now);
  // Keeps a piece until its turn to be written. Returns false, and ignores the piece, if it is a duplicate,
  // was never requested, or has the wrong size.
  bool on_piece(std::uint64_t offset_bytes, base::Payload data, SteadyTime now);
  // Treats all unanswered requests as lost, so that next_request() returns them again.
  void on_timeout();

  struct Piece {
    std::uint64_t offset_bytes = 0;
    base::Payload data;
  };
  // Returns the piece to write next, or nullopt if that piece has not arrived.
  [[nodiscard]] std::optional<Piece> next_write() const;
  // Records that the write of the piece from next_write() is queued.
  void on_write_queued();
  void on_written(std::uint64_t end_bytes);

  [[nodiscard]] std::uint64_t size_bytes() const { return size_bytes_; }
  [[nodiscard]] bool is_complete() const { return written_bytes_ == size_bytes_; }

 private:
  struct Slot {
    bool is_in_flight = true;
    // Used to measure the round trip. It is unset for the first piece, which was requested before this object
    // existed. It is also unset once the request has timed out, because the piece could then be the response
    // to either the first request or a repeated one.
    std::optional<SteadyTime> requested_at;
    base::Payload data;  // Empty until the piece arrives.
  };

  void adapt_to(SteadyTime::duration round_trip);

  std::uint64_t size_bytes_;
  std::uint64_t queued_bytes_ = 0;  // The writes up to this offset are queued or done.
  std::uint64_t written_bytes_ = 0;
  std::deque<Slot> slots_;     // One for each requested piece from `queued_bytes_` on.
  std::size_t in_flight_ = 1;  // The number of slots that have `is_in_flight` set.
  double window_pieces_ = kMinPieces;
  std::optional<SteadyTime::duration> shortest_round_trip_;
};

}  // namespace parley::node
