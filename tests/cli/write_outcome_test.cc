// Tests what the CLI prints about a write whose reply was lost (scenario J22 in tests/scenarios.md). While it
// retries, it reports the outcome as unknown. Afterwards it reports the final outcome.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <mutex>
#include <string>
#include <vector>

#include "tests/cli/cli_runner.h"
#include "tests/cli/json_checks.h"
#include "tests/cli/logged_in_user.h"
#include "tests/cli/tmux.h"
#include "tests/client/scripted_server.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using ::testing::AllOf;
using ::testing::Each;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;

constexpr const char* kRetryNotice = "outcome unknown, retrying";

enum class FinalOutcome : std::uint8_t { done, refused_in_the_log, stays_unknown };

// Scripts the attempts of one write. The first attempt fails as if its reply was lost. The second waits until
// the CLI has printed its retry notice, and is then refused for overload, which leaves the first attempt's
// outcome unknown. Later attempts succeed, are refused by the state machine, or are refused for overload too,
// as `final_outcome` says.
class LostReply {
 public:
  explicit LostReply(FinalOutcome final_outcome) : final_outcome_(final_outcome) {}

  grpc::Status handle_attempt(const std::string& request_id) {
    const std::size_t attempt = record_attempt(request_id);
    if (attempt == 1) {
      return {grpc::StatusCode::UNAVAILABLE, "the reply was lost"};
    }
    EXPECT_TRUE(wait_until([this] { return has_seen_notice_.load(); })) << "the CLI did not notify the user";
    if (attempt == 2 || final_outcome_ == FinalOutcome::stays_unknown) {
      return refused_status(grpc::StatusCode::RESOURCE_EXHAUSTED, "too much to do");
    }
    return final_outcome_ == FinalOutcome::done
               ? grpc::Status::OK
               : refused_status(grpc::StatusCode::NOT_FOUND, "there is no such thing", 9);
  }
  // Unblocks the retries once stderr (`err`) contains the retry notice `wanted`.
  void on_stderr(const std::string& err, const std::string& wanted) {
    if (err.contains(wanted)) {
      has_seen_notice_ = true;
    }
  }
  [[nodiscard]] std::vector<std::string> ids() const {
    const std::scoped_lock lock(mutex_);
    return ids_;
  }

 private:
  std::size_t record_attempt(const std::string& request_id) {
    const std::scoped_lock lock(mutex_);
    ids_.push_back(request_id);
    return ids_.size();
  }
  const FinalOutcome final_outcome_;
  std::atomic<bool> has_seen_notice_ = false;
  mutable std::mutex mutex_;
  std::vector<std::string> ids_;
};

template <class Request, class Response>
Handler<Request, Response> lost_reply_handler(LostReply& reply) {
  return [&reply](grpc::ServerContext&, const Request& request, Response&) {
    return reply.handle_attempt(request.request_id());
  };
}

Script lost_reply_script(LostReply& reply) {
  Script script;
  script.create_account = lost_reply_handler<v1::CreateAccountRequest, v1::CreateAccountResponse>(reply);
  script.log_out = lost_reply_handler<v1::LogOutRequest, v1::LogOutResponse>(reply);
  script.change_password = lost_reply_handler<v1::ChangePasswordRequest, v1::ChangePasswordResponse>(reply);
  script.delete_account = lost_reply_handler<v1::DeleteAccountRequest, v1::DeleteAccountResponse>(reply);
  script.send_message = lost_reply_handler<v1::SendMessageRequest, v1::SendMessageResponse>(reply);
  script.mark_read = lost_reply_handler<v1::MarkReadRequest, v1::MarkReadResponse>(reply);
  script.delete_messages = lost_reply_handler<v1::DeleteMessagesRequest, v1::DeleteMessagesResponse>(reply);
  return script;
}

struct Write {
  std::vector<std::string> arguments;
  std::string input;
};

// Returns the write commands under test. `login` has no request id, so it has its own test.
std::vector<Write> all_writes() {
  return {{{"register", "bob", "--password-stdin"}, "correct horse\n"},
          {{"passwd", "--password-stdin"}, "correct horse\nbattery staple\n"},
          {{"delete-account", "--password-stdin"}, "correct horse\n"},
          {{"send", "bob", "once"}, ""},
          {{"read", "12"}, ""},
          {{"delete", "12"}, ""},
          {{"logout"}, ""}};
}

std::size_t count_occurrences(const std::string& text, const std::string& pattern) {
  std::size_t found = 0;
  for (std::size_t at = text.find(pattern); at != std::string::npos;
       at = text.find(pattern, at + pattern.size())) {
    ++found;
  }
  return found;
}

CliResult run_write(const Write& write, LostReply& reply, const std::string& timeout_s,
                    const std::vector<std::string>& more = {}) {
  LoggedInUser ann(lost_reply_script(reply));
  std::vector<std::string> arguments = {"--timeout", timeout_s};
  arguments.insert(arguments.end(), more.begin(), more.end());
  arguments.insert(arguments.end(), write.arguments.begin(), write.arguments.end());
  const std::string wanted = more.empty() ? kRetryNotice : R"({"retry":{)";
  return ann.cli().run_watched(arguments, write.input,
                               [&](const std::string& err) { reply.on_stderr(err, wanted); });
}

TEST(CliOutcome, J22_SuccessfulRetryIsReportedAsDone) {
  for (const Write& write : all_writes()) {
    SCOPED_TRACE(write.arguments.front());
    LostReply reply(FinalOutcome::done);
    const auto result = run_write(write, reply, "60");
    EXPECT_EQ(result.exit_code, 0) << result.err;
    EXPECT_THAT(result.out, Not(IsEmpty()));
    EXPECT_EQ(count_occurrences(result.err, kRetryNotice), 1U) << result.err;
    EXPECT_THAT(lines_of(result.err), SizeIs(1)) << "no other error is reported";
    EXPECT_THAT(result.err, AllOf(HasSubstr("the reply was lost"), Not(HasSubstr("failed"))));
    EXPECT_THAT(reply.ids(), AllOf(SizeIs(3), Each(reply.ids().front())));
  }
}

TEST(CliOutcome, J22_RetryRefusedInTheLogIsReportedAsRefused) {
  for (const Write& write : all_writes()) {
    SCOPED_TRACE(write.arguments.front());
    LostReply reply(FinalOutcome::refused_in_the_log);
    const auto result = run_write(write, reply, "60");
    EXPECT_EQ(result.exit_code, 1) << result.err;
    EXPECT_THAT(result.out, IsEmpty());
    const auto err_lines = lines_of(result.err);
    ASSERT_THAT(err_lines, SizeIs(2)) << result.err;
    EXPECT_THAT(err_lines[0], HasSubstr(kRetryNotice));
    EXPECT_EQ(err_lines[1], "parley: there is no such thing");
    EXPECT_THAT(reply.ids(), AllOf(SizeIs(3), Each(reply.ids().front())));
  }
}

// The reply to the first attempt is lost, and all retries are refused for overload. Those refusals do not
// show whether the first attempt took effect, so the CLI must report an unknown outcome and not a refusal.
TEST(CliOutcome, J22_OverloadUntilTimeoutIsReportedAsUnknown) {
  const std::vector<Write> writes = all_writes();
  for (const Write& write : {writes.front(), writes[3], writes.back()}) {
    SCOPED_TRACE(write.arguments.front());
    LostReply reply(FinalOutcome::stays_unknown);
    const auto result = run_write(write, reply, "6");
    EXPECT_EQ(result.exit_code, 4) << result.err;
    EXPECT_THAT(result.out, IsEmpty());
    const auto err_lines = lines_of(result.err);
    ASSERT_THAT(err_lines, SizeIs(3)) << result.err;
    EXPECT_THAT(err_lines[0], HasSubstr(kRetryNotice));
    EXPECT_THAT(err_lines[1],
                HasSubstr("outcome unknown: the write may have been applied, or may still be applied"));
    ASSERT_THAT(reply.ids(), AllOf(Not(IsEmpty()), Each(reply.ids().front())));
    EXPECT_THAT(err_lines[2], HasSubstr("--request-id " + reply.ids().front()));
    EXPECT_THAT(result.err, AllOf(Not(HasSubstr("failed")), Not(HasSubstr("refused"))));
  }
}

// If a write with a request id has an unknown outcome, the CLI suggests retrying with --request-id. Every
// such write must accept that option. This test checks the commands in all_writes().
TEST(CliOutcome, J22_EveryWriteAcceptsRequestIdOption) {
  const std::string id = "01890a5d-ac96-774c-bcce-b302099a8057";
  for (Write write : all_writes()) {
    SCOPED_TRACE(write.arguments.front());
    LostReply reply(FinalOutcome::done);
    write.arguments.insert(write.arguments.end(), {"--request-id", id});
    EXPECT_EQ(run_write(write, reply, "60").exit_code, 0);
    EXPECT_THAT(reply.ids(), AllOf(SizeIs(3), Each(id)));
  }
}

// A retry with --request-id that reaches no node must not exit with 3, which means "no effect". The first
// attempt may have posted the message, and exit code 3 would lead a script to send it again under a new
// request id.
TEST(CliOutcome, RetryThatCannotLookUpTheRoomLeavesTheOutcomeUnknown) {
  const std::string id = "01890a5d-ac96-774c-bcce-b302099a8057";
  LoggedInUser ann({});
  ann.cli().set_servers(to_string(dead_address()));
  const std::vector<std::string> send = {"send", "#general", "once", "--timeout", "0.5"};
  EXPECT_EQ(ann.run(send).exit_code, 3);

  std::vector<std::string> retry = send;
  retry.insert(retry.end(), {"--request-id", id});
  const auto as_text = ann.run(retry);
  EXPECT_EQ(as_text.exit_code, 4) << as_text.err;
  EXPECT_THAT(as_text.err, HasSubstr("run the same command with --request-id " + id));

  retry.emplace_back("--json");
  const auto as_json = ann.run(retry);
  EXPECT_EQ(as_json.exit_code, 4) << as_json.err;
  ASSERT_THAT(lines_of(as_json.err), Not(IsEmpty()));
  EXPECT_THAT(lines_of(as_json.err).back(),
              AllOf(HasSubstr("OUTCOME_UNKNOWN"), HasSubstr(R"("requestId":")" + id)));
}

// A --request-id that is appended after "--" becomes part of the text, so the message would be sent twice.
TEST(CliOutcome, RetryAdviceSaysWhereTheOptionGoesIfTheCommandHasADoubleDash) {
  const std::string id = "01890a5d-ac96-774c-bcce-b302099a8057";
  LoggedInUser ann({});
  ann.cli().set_servers(to_string(dead_address()));
  const auto advice_for = [&](const std::vector<std::string>& text) {
    std::vector<std::string> retry = {"send", "#general", "--timeout", "0.1", "--request-id", id};
    retry.insert(retry.end(), text.begin(), text.end());
    const auto result = ann.run(retry);
    EXPECT_EQ(result.exit_code, 4) << result.err;
    return result.err;
  };
  EXPECT_THAT(advice_for({"--", "once"}), HasSubstr("put that option before --"));
  EXPECT_THAT(advice_for({"once", "--", "only"}), HasSubstr("put that option before --"));
  EXPECT_THAT(advice_for({"once"}), Not(HasSubstr("put that option before --")));
}

// The first attempt may have deleted the very thing that the retry cannot find.
TEST(CliOutcome, RetryThatIsRefusedBeforeItsWriteWarnsThatTheFirstAttemptMayHaveWorked) {
  constexpr const char* kWarning = "an earlier attempt with this request id may have taken effect";
  const std::string id = "01890a5d-ac96-774c-bcce-b302099a8057";
  LoggedInUser ann({});  // This node refuses every call, including the lookup of the room.
  const auto first = ann.run({"send", "#general", "once"});
  EXPECT_EQ(first.exit_code, 1) << first.err;
  EXPECT_THAT(first.err, Not(HasSubstr(kWarning)));

  const auto retry = ann.run({"send", "#general", "once", "--request-id", id});
  EXPECT_EQ(retry.exit_code, 1) << retry.err;
  EXPECT_THAT(retry.err, HasSubstr(kWarning));

  const auto as_json = ann.run({"send", "#general", "once", "--request-id", id, "--json"});
  EXPECT_THAT(lines_of(as_json.err), SizeIs(1)) << as_json.err;

  LostReply reply(FinalOutcome::refused_in_the_log);
  const auto refused_write = run_write({{"send", "bob", "once", "--request-id", id}, ""}, reply, "60");
  EXPECT_EQ(refused_write.exit_code, 1) << refused_write.err;
  EXPECT_THAT(refused_write.err, Not(HasSubstr(kWarning)));
}

TEST(CliOutcome, J22_RetryNoticeAndOutcomeAreJsonObjects) {
  LostReply done(FinalOutcome::done);
  const Write send{{"send", "bob", "once"}, ""};
  auto result = run_write(send, done, "60", {"--json"});
  EXPECT_EQ(result.exit_code, 0) << result.err;
  EXPECT_TRUE(is_json_object(result.out)) << result.out;
  auto err_lines = lines_of(result.err);
  ASSERT_THAT(err_lines, SizeIs(1)) << result.err;
  EXPECT_TRUE(is_json_object(err_lines[0])) << err_lines[0];
  EXPECT_THAT(err_lines[0], AllOf(HasSubstr(R"("retry":{"server":)"), HasSubstr("OUTCOME_UNKNOWN")));

  LostReply stays_unknown(FinalOutcome::stays_unknown);
  result = run_write(send, stays_unknown, "6", {"--json"});
  EXPECT_EQ(result.exit_code, 4) << result.err;
  EXPECT_THAT(result.out, IsEmpty());
  err_lines = lines_of(result.err);
  ASSERT_THAT(err_lines, SizeIs(2)) << result.err;
  EXPECT_TRUE(is_json_object(err_lines[0])) << err_lines[0];
  EXPECT_TRUE(is_json_object(err_lines[1])) << err_lines[1];
  ASSERT_THAT(stays_unknown.ids(), Not(IsEmpty()));
  EXPECT_THAT(err_lines[1], AllOf(HasSubstr("OUTCOME_UNKNOWN"), Not(HasSubstr("OUTCOME_REFUSED")),
                                  HasSubstr("\"requestId\":\"" + stays_unknown.ids().front() + "\"")));
}

TEST(CliOutcome, J22_LoginIsRetriedAndReportedAsSafeToRepeat) {
  std::atomic<int> attempts = 0;
  std::atomic<bool> loses_every_reply = false;
  Script script;
  script.log_in = [&](grpc::ServerContext&, const v1::LogInRequest&, v1::LogInResponse& response) {
    response.set_token("t");
    return loses_every_reply || ++attempts == 1
               ? grpc::Status(grpc::StatusCode::UNAVAILABLE, "the reply was lost")
               : grpc::Status::OK;
  };
  const ScriptedServer server(script);
  const CliRunner cli(to_string(server.address()));
  auto result = cli.run({"login", "ann", "--password-stdin", "--timeout", "60"}, "correct horse\n");
  EXPECT_EQ(result.exit_code, 0) << result.err;
  EXPECT_EQ(count_occurrences(result.err, kRetryNotice), 1U) << result.err;
  loses_every_reply = true;
  result = cli.run({"login", "ann", "--password-stdin", "--timeout", "5"}, "correct horse\n");
  EXPECT_EQ(result.exit_code, 4) << result.err;
  EXPECT_THAT(result.err, HasSubstr("it is safe to run the same command again"));
}

// On a terminal, the result replaces the progress line.
TEST(CliOutcome, ProgressLineIsErasedWhenCommandEnds) {
  std::atomic<bool> may_respond = false;
  Script script;
  script.send_message = [&](grpc::ServerContext&, const v1::SendMessageRequest&,
                            v1::SendMessageResponse& response) {
    EXPECT_TRUE(wait_until([&] { return may_respond.load(); }));
    response.mutable_message()->set_id(77);
    response.mutable_message()->set_recipient("bob");
    return grpc::Status::OK;
  };
  LoggedInUser ann(script);
  // Print an empty line first. The top line scrolls away when tmux appends its "Pane is dead" notice, and it
  // must not be a line that the test checks.
  const Tmux terminal(fmt::format("echo; XDG_CONFIG_HOME={} {} send bob hello; echo left with $?",
                                  ann.cli().config_home().string(), program("parley").string()),
                      100, 24);
  EXPECT_TRUE(terminal.wait_for("sending ... ")) << terminal.screen();
  may_respond = true;
  ASSERT_TRUE(terminal.wait_for("left with 0")) << terminal.screen();
  EXPECT_THAT("\n" + terminal.screen(), AllOf(HasSubstr("\nsent [77] to bob\n"), Not(HasSubstr("sending"))));
}

}  // namespace
}  // namespace parley::testing
