// WatchCollector is a WatchSink that records what a watch delivers. It fails the test if an event's position
// is repeated, or if the position of an event or heartbeat is out of order. Thread-safe.
#pragma once

#include <gtest/gtest.h>

#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "node/api/chat_node.h"
#include "tests/node/support/test_cluster.h"

namespace parley::node::testing {

// Once it holds `capacity` events, the collector reports that it is full, as the sink of a slow client would.
class WatchCollector final : public WatchSink {
 public:
  explicit WatchCollector(std::size_t capacity = SIZE_MAX) : capacity_(capacity) {}

  [[nodiscard]] bool on_event(const chat::SharedEvent& event) override {
    const std::scoped_lock lock(mutex_);
    EXPECT_TRUE(has_heartbeat_) << "an event arrived before the first heartbeat";
    EXPECT_GT(event->position, position_) << "a position is repeated or out of order";
    position_ = event->position;
    events_.push_back(event);
    return events_.size() < capacity_;
  }
  [[nodiscard]] bool on_heartbeat(base::Position position, const AsOf& as_of, bool writable) override {
    const std::scoped_lock lock(mutex_);
    EXPECT_GE(position, position_);
    position_ = position;
    as_of_position_ = as_of.position;
    age_ms_ = as_of.age_ms;
    is_writable_ = writable;
    has_heartbeat_ = true;
    ++heartbeats_;
    return true;
  }
  [[nodiscard]] bool on_resync(base::Position) override {
    const std::scoped_lock lock(mutex_);
    ++resyncs_;
    return true;
  }
  void on_typing(const TypingNotice&) override {
    const std::scoped_lock lock(mutex_);
    ++typing_notices_;
  }
  void on_end(const base::Error& error) override {
    const std::scoped_lock lock(mutex_);
    EXPECT_FALSE(end_error_) << "the watch ended twice";
    end_error_ = error;
  }

  [[nodiscard]] std::vector<std::string> bodies() const {
    const std::scoped_lock lock(mutex_);
    std::vector<std::string> bodies;
    for (const auto& event : events_) {
      if (const auto* sent = std::get_if<chat::MessageSent>(&event->payload)) {
        bodies.push_back(sent->message.body);
      }
    }
    return bodies;
  }
  [[nodiscard]] std::vector<chat::SharedEvent> events() const {
    const std::scoped_lock lock(mutex_);
    return events_;
  }
  [[nodiscard]] std::size_t count() const {
    const std::scoped_lock lock(mutex_);
    return events_.size();
  }
  [[nodiscard]] base::Position position() const {
    const std::scoped_lock lock(mutex_);
    return position_;
  }
  [[nodiscard]] base::Position as_of_position() const {
    const std::scoped_lock lock(mutex_);
    return as_of_position_;
  }
  [[nodiscard]] int heartbeats() const {
    const std::scoped_lock lock(mutex_);
    return heartbeats_;
  }
  // This accessor and the next return the values from the latest heartbeat.
  [[nodiscard]] std::optional<std::uint32_t> age_ms() const {
    const std::scoped_lock lock(mutex_);
    return age_ms_;
  }
  [[nodiscard]] bool is_writable() const {
    const std::scoped_lock lock(mutex_);
    return is_writable_;
  }
  [[nodiscard]] int typing_notices() const {
    const std::scoped_lock lock(mutex_);
    return typing_notices_;
  }
  [[nodiscard]] int resyncs() const {
    const std::scoped_lock lock(mutex_);
    return resyncs_;
  }
  [[nodiscard]] std::optional<base::Error> end_error() const {
    const std::scoped_lock lock(mutex_);
    return end_error_;
  }

 private:
  const std::size_t capacity_;
  mutable std::mutex mutex_;
  std::vector<chat::SharedEvent> events_;
  base::Position position_;
  base::Position as_of_position_;
  std::optional<std::uint32_t> age_ms_;
  bool is_writable_ = false;
  bool has_heartbeat_ = false;
  int heartbeats_ = 0;
  int resyncs_ = 0;
  int typing_notices_ = 0;
  std::optional<base::Error> end_error_;
};

inline WatchStart make_watch_start(const TestUser& user, std::optional<base::Position> after = std::nullopt) {
  return {.account = user.account, .session = user.session, .after = after, .cluster_id = {}};
}

}  // namespace parley::node::testing
