// DeliveryTracker checks that every watch stream receives each of its messages exactly once, and measures the
// delivery latency. It identifies a message by its position. Streams may receive a message before its sender
// learns that position. A message is forgotten once its send has been acknowledged and all its streams
// have received it.
//
// Counting the events of each message is enough, because each stream's StreamChecker first filters out
// duplicates and events that are meant for other accounts.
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

  // Latencies from the start of a send to its arrival at each stream, from the start of a send to its arrival
  // at the last stream, and from its acknowledgement to its arrival at the last stream.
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
