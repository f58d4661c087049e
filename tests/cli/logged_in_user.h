// LoggedInUser starts a ScriptedServer and logs the CLI in to it as the account "ann". A test can then run
// commands as that user.
#pragma once

#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <string>
#include <utility>
#include <vector>

#include "tests/cli/cli_runner.h"
#include "tests/client/scripted_server.h"

namespace parley::testing {

inline constexpr const char* kScriptedToken = "token-of-ann";

// Returns `script` with a LogIn handler that accepts any name with the password "correct horse".
[[nodiscard]] inline Script with_log_in(Script script) {
  script.log_in = [](grpc::ServerContext&, const v1::LogInRequest& request, v1::LogInResponse& response) {
    if (request.password() != "correct horse") {
      return refused_status(grpc::StatusCode::UNAUTHENTICATED, "wrong name or password");
    }
    response.mutable_account()->set_name(request.name());
    response.mutable_account()->set_id(41);
    response.set_token(kScriptedToken);
    response.set_position(5);
    return grpc::Status::OK;
  };
  return script;
}

class LoggedInUser {
 public:
  explicit LoggedInUser(Script script)
      : server_(count_log_ins(with_log_in(std::move(script)))), cli_(to_string(server_.address())) {
    const auto result = cli_.run({"login", "ann", "--password-stdin"}, "correct horse\n");
    EXPECT_EQ(result.exit_code, 0) << result.err;
  }
  [[nodiscard]] CliResult run(const std::vector<std::string>& arguments,
                              const std::string& input = {}) const {
    return cli_.run(arguments, input);
  }
  [[nodiscard]] CliRunner& cli() { return cli_; }
  [[nodiscard]] std::filesystem::path profile() const {
    return cli_.config_home() / "parley" / "default.toml";
  }
  // Returns how many LogIn calls the server has received, including the constructor's.
  [[nodiscard]] int log_in_calls() const { return log_in_calls_; }

 private:
  [[nodiscard]] Script count_log_ins(Script script) {
    script.log_in = [this, handler = script.log_in](grpc::ServerContext& context,
                                                    const v1::LogInRequest& request,
                                                    v1::LogInResponse& response) {
      ++log_in_calls_;
      return handler(context, request, response);
    };
    return script;
  }

  mutable std::atomic<int> log_in_calls_ = 0;  // The server's threads change it even in a const object.
  ScriptedServer server_;
  CliRunner cli_;
};

}  // namespace parley::testing
