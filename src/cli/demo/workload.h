// Workload simulates the demo's two users, ann and bob. They send messages to each other at a steady rate
// through the client library, and each receives the other's messages through a watch. Every write is
// recorded, and at the end the record is checked against every node.
//
// The sends and watches run on internal threads. The methods may be called on any thread; open() and verify()
// block.
#pragma once

#include <array>
#include <chrono>
#include <condition_variable>
#include <expected>
#include <functional>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <thread>
#include <vector>

#include "base/net/address.h"
#include "cli/demo/ack_times.h"
#include "cli/demo/write_history.h"
#include "client/client.h"
#include "client/watch.h"

namespace parley::demo {

// The password of both accounts. The demo displays it, so that a person can log in to the web app.
inline constexpr const char* kPassword = "parley demo";

struct WorkloadOptions {
  std::vector<base::Address> servers;
  double rate_per_s = 100;  // Messages per second of both users together.
};

class Workload {
 public:
  // Waits until the cluster accepts writes, and creates the two accounts or logs in to them. No message is
  // sent before start().
  [[nodiscard]] static std::expected<std::unique_ptr<Workload>, std::string> open(
      WorkloadOptions options, const std::stop_token& stop);
  ~Workload();  // Cancels the calls that are in progress.
  Workload(const Workload&) = delete;
  Workload& operator=(const Workload&) = delete;

  [[nodiscard]] const std::string& token() const { return users_[0].token; }
  void start();

  struct Stats {
    WriteCounts counts;
    std::vector<std::uint32_t> columns;
    std::size_t acks_last_second = 0;  // Writes acknowledged during the last second.
    std::string last_message;          // The newest message that a watch delivered.
  };
  [[nodiscard]] Stats stats(Time now, std::size_t columns) const;
  [[nodiscard]] std::chrono::milliseconds longest_gap(Time from, Time to) const;

  // Stops sending, and waits until the outcome of every write is known. Then checks that the messages stored
  // at each of `nodes` match those outcomes. Fails if a node's messages cannot be listed.
  [[nodiscard]] std::expected<Verdict, std::string> verify(const std::vector<base::Address>& nodes,
                                                           const std::stop_token& stop);

 private:
  struct User {
    std::string name;
    std::uint64_t id = 0;
    std::string token;
    std::unique_ptr<client::Client> client;
  };
  class Receiver;

  explicit Workload(WorkloadOptions options);
  [[nodiscard]] std::expected<void, std::string> register_or_log_in(User& user, const std::stop_token& stop);
  [[nodiscard]] const User& user(Speaker speaker) const { return users_[static_cast<std::size_t>(speaker)]; }
  [[nodiscard]] client::ClientOptions client_options() const;
  void run_sender(Speaker speaker, const std::stop_token& stop);
  [[nodiscard]] bool wait_for_send_slot(const std::stop_token& stop);
  void send_message(Speaker speaker, const std::stop_token& stop);
  [[nodiscard]] std::expected<std::vector<StoredMessage>, std::string> list_messages_at(
      const base::Address& node, const std::stop_token& stop) const;

  const WorkloadOptions options_;
  std::array<User, 2> users_;
  std::uint64_t first_position_ = 0;  // All messages of this run have higher positions.
  mutable std::mutex mutex_;
  std::condition_variable_any timer_;
  WriteHistory history_;  // mutex_ guards this field and the next three.
  AckTimes ack_times_;
  Time next_slot_{};
  std::string last_message_;
  std::stop_source cancel_calls_;  // Cancels the calls that are in progress.
  std::vector<std::unique_ptr<Receiver>> receivers_;
  std::vector<std::jthread> sender_threads_;  // Declared last, because the threads use all other fields.
};

}  // namespace parley::demo
