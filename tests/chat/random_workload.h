// RandomWorkload applies a random sequence of commands to a ChatHarness. The seed determines the sequence.
// Used only on the test's thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "tests/chat/chat_harness.h"

namespace parley::chat::testing {

enum class WorkloadScope : std::uint8_t {
  direct_messages,  // Only accounts and direct messages, so the state keeps its first format.
  everything,  // Also rooms, mentions, threads, activity, preferences, groups, default rooms and records.
};

class RandomWorkload {
 public:
  RandomWorkload(ChatHarness& harness, std::uint64_t seed, WorkloadScope scope = WorkloadScope::everything)
      : harness_(harness), random_(seed), scope_(scope) {}

  // Applies one more log entry. Some entries are refused commands, retries or sweeps.
  void step();
  // The accounts that the workload has created and has not tried to delete.
  [[nodiscard]] const std::vector<User>& users() const { return users_; }
  [[nodiscard]] std::uint64_t pick(std::uint64_t below) { return random_() % below; }

 private:
  void change_accounts();
  std::vector<MessageId> random_message_ids();
  void change_team_data(const User& user);
  void change_rooms(const User& user);
  void write_in_room(const User& user);
  void change_personal_data(const User& user);
  void write_record();
  [[nodiscard]] Mentions random_mentions();
  [[nodiscard]] RoomId random_room() { return rooms_[pick(rooms_.size())]; }
  // Picks one of the six newest messages in rooms, so that several commands concern the same message.
  [[nodiscard]] const Message& random_room_message();

  ChatHarness& harness_;
  std::mt19937_64 random_;
  const WorkloadScope scope_;
  std::vector<User> users_;
  std::vector<RoomId> rooms_;
  std::vector<Message> room_messages_;
  std::map<std::string, Position> record_versions_;
  std::optional<LinkHash> invitation_;  // If set, the next account is created with this invitation.
  std::uint64_t counter_ = 0;
};

}  // namespace parley::chat::testing
