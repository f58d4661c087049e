// TemporaryAccounts creates the accounts that a load test needs, with random passwords, and deletes them
// afterwards. The client must outlive this object. Not thread-safe.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "client/client.h"

namespace parley::load {

struct Account {
  std::string name;
  std::string token;
};

// An account that could not be deleted, with the password that is needed to delete it by hand.
struct LeftoverAccount {
  std::string name;
  std::string password;
};

class TemporaryAccounts {
 public:
  // Account names consist of `prefix`, a random tag and a counter, such as "bench-x7k2-1".
  TemporaryAccounts(client::Client& client, const std::string& prefix);

  // Creates `count` accounts. Stops at the first error and returns it.
  [[nodiscard]] std::optional<base::Error> create(std::size_t count, const client::CallOptions& call);
  [[nodiscard]] std::vector<Account> all() const;
  [[nodiscard]] std::size_t count() const { return entries_.size(); }

  // Deletes all accounts that this object created, and returns those that may still exist. `call.timeout` (by
  // default 10 seconds) applies to all deletions together. Each account is deleted with its own session
  // token, so this method overwrites the token of the client that was passed to the constructor.
  [[nodiscard]] std::vector<LeftoverAccount> remove(client::CallOptions call);

 private:
  struct Entry {
    Account account;  // Its token is empty if the outcome of CreateAccount is unknown.
    std::string password;
    std::string request_id;  // The id with which to retry CreateAccount if its outcome is unknown.
  };
  // Deletes one account. Returns false if the account may still exist.
  [[nodiscard]] bool remove(Entry& entry, const client::CallOptions& call);

  client::Client& client_;
  const std::string prefix_;  // Includes the random tag.
  std::vector<Entry> entries_;
};

}  // namespace parley::load
