// Tests how the CLI handles a signal that arrives while a call is pending. If the call is a write, the CLI
// reports the outcome as unknown. If the call is a read, the CLI just terminates. This file also tests a
// stdout that is blocked or cannot be written.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <unistd.h>

#include <atomic>
#include <csignal>
#include <filesystem>
#include <regex>
#include <string>

#include "tests/cli/cli_runner.h"
#include "tests/cli/json_checks.h"
#include "tests/cli/logged_in_user.h"
#include "tests/client/scripted_server.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

// Holds each request without responding until the client cancels it.
class UnresponsiveHandler {
 public:
  grpc::Status hold(grpc::ServerContext& context) {
    has_request_ = true;
    EXPECT_TRUE(wait_until([&] { return context.IsCancelled(); })) << "it was not given up";
    return grpc::Status::CANCELLED;
  }
  [[nodiscard]] bool has_request() const { return has_request_; }

 private:
  std::atomic<bool> has_request_ = false;
};

Script unresponsive_script(UnresponsiveHandler& handler, std::string& request_id) {
  Script script;
  script.send_message = [&](grpc::ServerContext& context, const v1::SendMessageRequest& request,
                            v1::SendMessageResponse&) {
    request_id = request.request_id();
    return handler.hold(context);
  };
  script.list_messages = [&](grpc::ServerContext& context, const v1::ListMessagesRequest&,
                             v1::ListMessagesResponse&) { return handler.hold(context); };
  return script;
}

class CliInterruption : public ::testing::Test {
 protected:
  [[nodiscard]] CliResult interrupt(const std::vector<std::string>& arguments, int signal) {
    return ann_.cli().run_signalled(arguments, signal, [this] { return handler_.has_request(); });
  }

  UnresponsiveHandler handler_;
  std::string request_id_;
  LoggedInUser ann_{unresponsive_script(handler_, request_id_)};
};

TEST_F(CliInterruption, InterruptedWriteReportsUnknownOutcomeAndRequestId) {
  const auto result = interrupt({"send", "bob", "once", "--timeout", "100"}, SIGINT);
  EXPECT_EQ(result.exit_code, 4) << result.err;
  EXPECT_THAT(result.out, IsEmpty());
  ASSERT_THAT(request_id_, Not(IsEmpty()));
  EXPECT_THAT(result.err,
              AllOf(HasSubstr("outcome unknown"), HasSubstr("interrupted"),
                    HasSubstr("--request-id " + request_id_ + " (the write is never applied twice)")));
}

TEST_F(CliInterruption, SigtermDuringWriteReportsUnknownOutcomeInJson) {
  const auto result = interrupt({"send", "bob", "once", "--timeout", "100", "--json"}, SIGTERM);
  EXPECT_EQ(result.exit_code, 4) << result.err;
  EXPECT_THAT(result.err, AllOf(HasSubstr("OUTCOME_UNKNOWN"), HasSubstr("interrupted"),
                                HasSubstr(R"("requestId":")" + request_id_ + "\"")));
}

// If Ctrl-C interrupts a read, the CLI must end by SIGINT and not with an exit code. A shell leaves a loop
// only if the running command was terminated by the signal.
TEST_F(CliInterruption, InterruptedReadTerminatesByTheSignal) {
  const auto result = interrupt({"inbox", "--timeout", "100"}, SIGINT);
  EXPECT_EQ(result.signal, SIGINT) << result.exit_code << result.err;
  EXPECT_THAT(result.err, HasSubstr("interrupted"));
}

// nohup starts its command with SIGHUP ignored, and a shell ignores SIGINT for background jobs. The CLI must
// not install a handler for a signal that is already ignored when the CLI starts.
TEST_F(CliInterruption, IgnoredSignalStaysIgnored) {
  ann_.cli().set_wrapper({"/bin/sh", "-c", R"(trap '' HUP; exec "$@")", "sh"});
  const auto result = interrupt({"inbox", "--timeout", "2"}, SIGHUP);
  EXPECT_EQ(result.signal, 0) << result.err;
  EXPECT_EQ(result.exit_code, 3) << result.err;
  EXPECT_THAT(result.err, Not(HasSubstr("interrupted")));
}

// Returns true if the FIFO exists and is so full that a write to it blocks.
bool is_fifo_full(const std::filesystem::path& path) {
  pollfd fifo{.fd = ::open(path.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC), .events = POLLOUT, .revents = 0};
  if (fifo.fd < 0) {
    return false;
  }
  const bool is_full = ::poll(&fifo, 1, 0) == 0;
  ::close(fifo.fd);
  return is_full;
}

// The CLI's stdout is a FIFO that nobody reads, as if a pager had stopped. After a signal, a command that
// changes the chat keeps running to report its outcome. `inbox` changes nothing and so has no outcome to
// report. One signal must therefore terminate the process, even while it is blocked on its output.
TEST_F(CliInterruption, SignalTerminatesProcessBlockedOnOutput) {
  Script script;
  script.list_messages = [](grpc::ServerContext&, const v1::ListMessagesRequest&,
                            v1::ListMessagesResponse& response) {
    for (int i = 0; i < 20; ++i) {
      response.add_messages()->set_body(std::string(16'000, 'x'));
    }
    response.set_next_page_token("more");
    return grpc::Status::OK;
  };
  LoggedInUser ben(script);
  ben.cli().set_wrapper(
      {"/bin/sh", "-c", R"(mkfifo "$XDG_CONFIG_HOME/f"; exec 3<>"$XDG_CONFIG_HOME/f"; exec "$@" >&3)", "sh"});
  const std::filesystem::path fifo = ben.cli().config_home() / "f";
  const auto result = ben.cli().run_signalled({"inbox"}, SIGTERM, [&fifo] { return is_fifo_full(fifo); });
  EXPECT_EQ(result.signal, SIGTERM) << result.exit_code << result.err;
}

TEST(CliOutput, ReportsUnwritableStdout) {
  Script script;
  script.list_messages = [](grpc::ServerContext&, const v1::ListMessagesRequest&,
                            v1::ListMessagesResponse& response) {
    response.add_messages()->set_body("a note");
    return grpc::Status::OK;
  };
  script.send_message = [](grpc::ServerContext&, const v1::SendMessageRequest&,
                           v1::SendMessageResponse& response) {
    response.mutable_message()->set_id(12);
    return grpc::Status::OK;
  };
  LoggedInUser ann(script);
  for (const std::string unwritable : {"/dev/full", "&-"}) {
    ann.cli().set_wrapper({"/bin/sh", "-c", R"("$@" >)" + unwritable, "sh"});
    const auto list = ann.run({"inbox"});
    EXPECT_EQ(list.exit_code, 2) << list.err;
    EXPECT_THAT(list.err, HasSubstr("cannot write to standard output"));
    const auto sent = ann.run({"send", "bob", "once"});
    EXPECT_EQ(sent.exit_code, 0) << "a script that retries would send a duplicate: " << sent.err;
    EXPECT_THAT(sent.err, HasSubstr("the command succeeded, but cannot write to standard output"));
  }
}

}  // namespace
}  // namespace parley::testing
