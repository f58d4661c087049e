// The Target for Parley. A write is a SendMessage or SendMessages call from the client's account to random
// accounts. A read lists the newest messages between the client's account and the account that follows it in
// the list of registered accounts.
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

// Registers `count` new accounts. Uses all servers in parallel, because password hashing is slow by design.
[[nodiscard]] std::expected<std::vector<Account>, std::string> register_accounts(
    const std::vector<std::string>& servers, std::size_t count);

[[nodiscard]] TargetOrError make_parley_target(const TargetOptions& options,
                                               const std::vector<Account>& accounts);

}  // namespace parley::bench
