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

// The password of both accounts. The demo displays it, so that the viewer can log in to the web app.
inline constexpr const char* kPassword = "parley demo";

struct TalkOptions {
  std::vector<base::Address> servers;
  double rate_per_s = 100;  // Messages per second of both users together.
};

class Talk {
 public:
  // Waits until the cluster accepts writes, and creates the two accounts or logs in to them. No message is
  // sent before start().
  [[nodiscard]] static std::expected<std::unique_ptr<Talk>, std::string> open(TalkOptions options,
                                                                              const std::stop_token& stop);
  ~Talk();  // Cancels the calls that are in progress.
  Talk(const Talk&) = delete;
  Talk& operator=(const Talk&) = delete;

  [[nodiscard]] const std::string& token() const { return people_[0].token; }
  void start();

  struct Picture {
    Counts counts;
    std::vector<std::uint32_t> columns;
    std::size_t last_second = 0;  // Writes acknowledged during the last second.
    std::string last_words;       // The newest message that a watch delivered.
  };
  [[nodiscard]] Picture picture(Time now, std::size_t columns) const;
  [[nodiscard]] std::chrono::milliseconds longest_silence(Time from, Time to) const;

  // Stops sending, waits until the outcome of every write is known, and checks the messages of each of
  // `nodes` against the record. Fails if a node's messages cannot be listed.
  [[nodiscard]] std::expected<Verdict, std::string> count(const std::vector<base::Address>& nodes,
                                                          const std::stop_token& stop);

 private:
  struct Person {
    std::string name;
    std::uint64_t id = 0;
    std::string token;
    std::unique_ptr<client::Client> client;
  };
  class Ear;

  explicit Talk(TalkOptions options);
  [[nodiscard]] std::expected<void, std::string> introduce(Person& person, const std::stop_token& stop);
  [[nodiscard]] const Person& person(Speaker speaker) const {
    return people_[static_cast<std::size_t>(speaker)];
  }
  [[nodiscard]] client::ClientOptions client_options() const;
  void speak(Speaker speaker, const std::stop_token& stop);
  [[nodiscard]] bool wait_for_turn(const std::stop_token& stop);
  void write(Speaker speaker, const std::stop_token& stop);
  [[nodiscard]] std::expected<std::vector<Found>, std::string> list_at(const base::Address& node,
                                                                       const std::stop_token& stop) const;

  const TalkOptions options_;
  std::array<Person, 2> people_;
  std::uint64_t first_position_ = 0;  // All messages of this run have higher positions.
  mutable std::mutex mutex_;
  std::condition_variable_any turn_;
  Record record_;  // mutex_ guards this field and the next three.
  AckTimes times_;
  Time next_turn_{};
  std::string last_words_;
  std::stop_source hard_stop_;  // Cancels the calls that are in progress.
  std::vector<std::unique_ptr<Ear>> ears_;
  std::vector<std::jthread> lanes_;  // Declared last, because the threads use all other fields.
};

}  // namespace parley::demo
