// BenchFixture sets up and removes the temporary accounts that a benchmark uses, and finds the cluster's
// nodes.
//
// Used only on the main thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/net/address.h"
#include "cli/context/cli_context.h"
#include "client/client.h"
#include "load/temporary_accounts.h"

namespace parley::cli {

class BenchFixture {
 public:
  explicit BenchFixture(const CliContext& context);

  [[nodiscard]] std::optional<base::Error> set_up(const client::CallOptions& call);
  // Deletes the accounts and their messages. Returns the accounts that may still exist because their
  // deletion failed, exceeded `timeout` or was interrupted.
  [[nodiscard]] std::vector<load::LeftoverAccount> tear_down(std::chrono::milliseconds timeout);

  // The options for connecting to the servers that the user named. After set_up(), they hold the token of the
  // first benchmark account.
  [[nodiscard]] const client::ClientOptions& client_options() const { return client_options_; }
  [[nodiscard]] std::vector<load::Account> accounts() const { return accounts_.all(); }
  // The advertised client addresses of all nodes of the cluster.
  [[nodiscard]] const std::vector<base::Address>& nodes() const { return nodes_; }

 private:
  client::ClientOptions client_options_;
  client::Client client_;
  load::TemporaryAccounts accounts_;
  std::vector<base::Address> nodes_;
};

}  // namespace parley::cli
