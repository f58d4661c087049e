// ActivityClient is a simulated client that checks that the commands for activity, threads, preferences,
// groups, default rooms and cluster records take effect exactly once.
//
// It runs one command at a time with accounts of its own, so it always knows what their state must be. Now
// and then it sends an earlier command again, as a client would after a lost response. Such a retry must
// return the first result, and must not undo the commands that followed. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/cluster/simulated_cluster.h"

namespace parley::sim {

class ActivityClient {
 public:
  ActivityClient(SimulatedCluster& cluster, Rng rng) : cluster_(cluster), rng_(rng) {}

  void start();
  // Lets the client finish its current operation, and then compare the state for the last time.
  void stop() { is_stopping_ = true; }
  [[nodiscard]] bool is_idle() const { return !is_running_; }

 private:
  // The state that the commands change, as the account `reader_` sees it.
  struct View {
    std::set<chat::MessageId> unread_mentions;
    std::uint32_t replies = 0;
    std::uint32_t unread_replies = 0;
    bool follows = false;
    bool has_saved = false;
    bool is_favorite = false;
    bool is_in_group = false;
    bool is_default_room = false;
    std::optional<chat::QuietHours> quiet_hours;
    std::string chat_name;
    std::optional<chat::ClusterRecord> record;
    bool operator==(const View&) const = default;
  };
  struct CompletedWrite {
    chat::Command command;
    chat::CommandResult result;
  };
  using OnResult = std::function<void(const chat::CommandResult&)>;

  void begin_later();
  void begin();
  // Sends the next command of the setup. Returns false if the setup is complete.
  [[nodiscard]] bool continue_setup();
  void create_account(chat::Principal& principal, const std::string& name);
  void change_mentions();
  void change_thread();
  void change_settings();
  void change_rooms();
  void change_record();
  [[nodiscard]] chat::SendMessage new_message();
  // Runs a new command, which must succeed. `on_done` may be empty.
  void write(const chat::Command& command, OnResult on_done = {});
  void repeat_earlier_write();
  void send_until_answered(const chat::Command& command, const OnResult& on_result);
  void compare_state();
  [[nodiscard]] base::Result<View> read_view(chat::Reader& reader) const;
  // Starts a new attempt, after which the responses to earlier ones are ignored. Calls `retry` after `delay`,
  // unless another attempt has started by then.
  void retry_after(Duration delay, std::function<void()> retry);
  [[nodiscard]] chat::RequestKey new_request();

  SimulatedCluster& cluster_;
  Rng rng_;
  chat::Principal reader_;
  chat::Principal writer_;
  chat::Principal bystander_;  // The third member of the group.
  chat::RoomId room_;
  chat::RoomId group_;
  bool has_reader_joined_ = false;
  chat::MessageId thread_;
  std::vector<chat::MessageId> mentions_;
  View expected_;  // What a read of the state should return once the command in progress has been applied.
  std::vector<CompletedWrite> completed_;
  std::uint64_t attempt_ = 0;
  bool is_running_ = false;
  bool is_stopping_ = false;
};

}  // namespace parley::sim
