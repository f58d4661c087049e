// RandomWorkload applies a random sequence of account and direct-message commands to a ChatHarness. The seed
// determines the sequence. Used only on the test's thread.
#pragma once

#include <cstdint>
#include <random>
#include <vector>

#include "tests/chat/chat_harness.h"

namespace parley::chat::testing {

class RandomWorkload {
 public:
  RandomWorkload(ChatHarness& harness, std::uint64_t seed) : harness_(harness), random_(seed) {}

  // Applies one more log entry. Some entries are refused commands, retries or sweeps.
  void step();
  // The accounts that have been created and not deleted.
  [[nodiscard]] const std::vector<User>& users() const { return users_; }
  [[nodiscard]] std::uint64_t pick(std::uint64_t below) { return random_() % below; }

 private:
  void change_accounts();
  std::vector<MessageId> random_message_ids();

  ChatHarness& harness_;
  std::mt19937_64 random_;
  std::vector<User> users_;
  std::uint64_t counter_ = 0;
};

}  // namespace parley::chat::testing
