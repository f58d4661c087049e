// Parley: an operation is a SendMessage or SendMessages, from the client's account to random ones.
// Owned by: main, its thread alone.
#pragma once

#include <cstddef>
#include <expected>
#include <string>
#include <vector>

#include "peers/target.h"

namespace parley::bench {

struct Account {
  std::string name;
  std::string token;
};

// New ones, at all servers at once: a password is made to cost time.
[[nodiscard]] std::expected<std::vector<Account>, std::string> register_accounts(
    const std::vector<std::string>& servers, std::size_t count);

[[nodiscard]] MadeTarget make_parley_target(const TargetFlags& flags, const std::vector<Account>& accounts);

}  // namespace parley::bench
