// The two classes in this file together check that every watch stream receives each message of its account
// exactly once.
//
// Each stream has its own StreamChecker, which rejects a message that is a duplicate, is out of order, or
// belongs to other accounts. Only the messages that pass this check are reported to the DeliveryTracker,
// which all streams share.
//
// DeliveryTracker finds missing deliveries and measures the delivery latency. It identifies a message by its
// log position. An *event* is the arrival of one message at one stream. The checkers ensure that a stream
// reports a message at most once, and only if the message belongs to the stream's account. To know whether
// all expected streams have received a message, the tracker therefore only needs to count the message's
// events, and does not record which streams they came from.
//
// An event can arrive before the sender has received the acknowledgement, which contains the position. The
// tracker keeps such early events until the acknowledgement arrives. It forgets a message once the send has
// been acknowledged and all expected events have arrived.
//
// Both classes are passive and not thread-safe. WatcherPool guards its tracker with a mutex.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "load/histogram.h"

namespace parley::load {

// Checks that the messages on one stream belong to its account and arrive in order, without duplicates.
class StreamChecker {
 public:
  enum class Verdict : std::uint8_t {
    ok,
    repeated,  // The position is not greater than that of an earlier message.
    foreign,   // The account is neither the sender nor the recipient.
  };

  explicit StreamChecker(std::string account) : account_(std::move(account)) {}
  [[nodiscard]] Verdict check(std::uint64_t position, const std::string& sender,
                              const std::string& recipient);

 private:
  std::string account_;
  std::uint64_t last_position_ = 0;
};

class DeliveryTracker {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // Records that the send at `position` was acknowledged, and that `expected_streams` streams should receive
  // it.
  void on_sent(std::uint64_t position, std::size_t expected_streams, Time started, Time acknowledged);
  // Records that one stream received the message at `position`.
  void on_event(std::uint64_t position, Time at);

  [[nodiscard]] std::uint64_t events() const { return events_; }
  // Returns how many events of acknowledged messages have not arrived yet.
  [[nodiscard]] std::uint64_t missing() const;
  // Clears the latency histograms, for example after a warm-up. Messages in flight are still tracked.
  void reset_latencies();

  // from_send() measures the time from the start of a send until the message arrives at a stream, with one
  // sample for each stream. The other two histograms have one sample for each message, and measure the time
  // until the last stream has received it: from_send_to_last() from the start of the send, and
  // from_ack_to_last() from the acknowledgement.
  [[nodiscard]] const Histogram& from_send() const { return from_send_; }
  [[nodiscard]] const Histogram& from_send_to_last() const { return from_send_to_last_; }
  [[nodiscard]] const Histogram& from_ack_to_last() const { return from_ack_to_last_; }

 private:
  struct Message {
    bool is_acknowledged = false;
    std::size_t expected_streams = 0;
    Time started;
    Time acknowledged;
    std::size_t seen = 0;
    Time last_seen;
    std::vector<Time> early_arrivals;  // Arrivals before the send was acknowledged.
  };
  void erase_if_complete(std::uint64_t position);

  std::map<std::uint64_t, Message> in_flight_;
  std::uint64_t events_ = 0;
  Histogram from_send_;
  Histogram from_send_to_last_;
  Histogram from_ack_to_last_;
};

}  // namespace parley::load
