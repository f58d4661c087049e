// ActivityClient is a simulated client that checks that the commands for activity, threads, preferences,
// groups, default rooms and cluster records take effect exactly once. Not thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/cluster/sequential_client.h"

namespace parley::sim {

class ActivityClient final : public SequentialClient {
 public:
  ActivityClient(SimulatedCluster& cluster, Rng rng) : SequentialClient(cluster, rng, "activity") {}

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

  bool continue_setup() override;
  void change_state() override;
  base::Result<bool> has_expected_state(chat::Reader& reader, const SimulatedNode& node) override;
  void change_mentions();
  void change_thread();
  void change_settings();
  void change_rooms();
  void change_record();
  [[nodiscard]] chat::SendMessage new_message();
  [[nodiscard]] base::Result<View> read_view(chat::Reader& reader) const;

  chat::Principal reader_;
  chat::Principal writer_;
  chat::Principal bystander_;  // The third member of the group.
  chat::RoomId room_;
  chat::RoomId group_;
  bool has_reader_joined_ = false;
  chat::MessageId thread_;
  std::vector<chat::MessageId> mentions_;
  View expected_;  // What a read of the state should return once the command in progress has been applied.
};

}  // namespace parley::sim
