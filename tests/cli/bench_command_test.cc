// Tests the failures of `parley bench`: bad arguments, unreachable nodes, and accounts that it cannot create
// or delete.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/cli/cli_runner.h"
#include "tests/cli/json_checks.h"
#include "tests/client/scripted_server.h"

namespace parley::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;

TEST(CliBench, UsageErrorNamesTheBadArgument) {
  const CliRunner runner(to_string(dead_address()));
  for (const auto& [arguments, expected_error] :
       std::vector<std::pair<std::vector<std::string>, std::string>>{
           {{"bench"}, "no command was given"},
           {{"bench", "sned"}, "did you mean send?"},
           {{"bench", "send", "--clients", "0"}, "--clients: \"0\" is not a whole number from 1 to 10000"},
           {{"bench", "send", "--body-bytes", "16385"}, "from 1 to 16384"},
           {{"bench", "send", "--rate", "0"}, "--rate"},
           {{"bench", "send", "--seconds", "-1"}, "--seconds"},
           {{"bench", "send", "--stale"}, "unexpected arguments: --stale"},
           {{"bench", "mix", "--reads", "100"}, "from 1 to 99"},
           {{"bench", "watch", "--clients", "4"}, "unexpected arguments"}}) {
    const CliResult result = runner.run(arguments);
    EXPECT_EQ(result.exit_code, 2) << result.err;
    EXPECT_THAT(result.err, HasSubstr(expected_error));
    EXPECT_THAT(result.out, IsEmpty());
  }
}

TEST(CliBench, HelpWarnsAboutLoadOnTheCluster) {
  const CliRunner runner(to_string(dead_address()));
  for (const std::string kind : {"send", "read", "mix", "watch", "failover"}) {
    const CliResult result = runner.run({"bench", kind, "--help"});
    EXPECT_EQ(result.exit_code, 0);
    EXPECT_THAT(result.out, HasSubstr("puts real load on the cluster"));
    EXPECT_THAT(result.out, HasSubstr("the nodes keep the disk space"));
  }
}

TEST(CliBench, ReportsUnavailableIfNoNodeResponds) {
  const CliRunner runner(to_string(dead_address()));
  const CliResult result = runner.run({"bench", "send"});
  EXPECT_EQ(result.exit_code, 3);
  EXPECT_THAT(result.err, HasSubstr("parley: unavailable: no node answers"));
  const CliResult in_json = runner.run({"bench", "send", "--json"});
  EXPECT_EQ(in_json.exit_code, 3);
  EXPECT_THAT(in_json.out, IsEmpty());
  EXPECT_TRUE(is_json_object(in_json.err)) << in_json.err;
}

TEST(CliBench, ListsAccountsThatItCouldNotDelete) {
  Script script;
  script.create_account = [](grpc::ServerContext&, const v1::CreateAccountRequest&,
                             v1::CreateAccountResponse&) {
    return unknown_status(grpc::StatusCode::UNAVAILABLE, "the leader is lost");
  };
  const ScriptedServer server(std::move(script));
  const CliRunner runner(to_string(server.address()));
  const CliResult result = runner.run({"bench", "send", "--timeout", "0.5"});
  EXPECT_EQ(result.exit_code, 3) << result.err;
  EXPECT_THAT(result.err, HasSubstr("the leader is lost"));
  EXPECT_THAT(result.err, ::testing::ContainsRegex("these accounts could not be deleted: bench-[a-z0-9]+-1 "
                                                   "\\(password [a-z0-9]+\\); to delete each one"));
  const std::string program = "parley --profile bench --servers " + runner.servers();
  EXPECT_THAT(result.err, HasSubstr(program + " login NAME"));
  EXPECT_THAT(result.err, HasSubstr(program + " delete-account"));
  const CliResult in_json = runner.run({"bench", "send", "--timeout", "0.5", "--json"});
  EXPECT_THAT(in_json.err, HasSubstr("ACCOUNTS_LEFT"));
  EXPECT_THAT(lines_of(in_json.err).back(), HasSubstr("the leader is lost"))
      << "stderr explains the exit code";
}

}  // namespace
}  // namespace parley::testing
