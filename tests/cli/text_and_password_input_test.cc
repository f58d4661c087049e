// Tests that message texts and passwords from arguments, stdin or a terminal reach the server as the user
// wrote them, apart from their encoding and line endings. This file also tests the password prompt.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <mutex>
#include <string>
#include <vector>

#include "tests/cli/cli_runner.h"
#include "tests/cli/logged_in_user.h"
#include "tests/cli/tmux.h"
#include "tests/client/scripted_server.h"

namespace parley::testing {
namespace {

using std::string_literals::operator""s;
using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

// Records the message bodies and passwords that the server receives.
class TextRecorder {
 public:
  [[nodiscard]] Script script() {
    Script script;
    script.send_message = [this](grpc::ServerContext&, const v1::SendMessageRequest& request,
                                 v1::SendMessageResponse&) { return record(request.body()); };
    script.create_account = [this](grpc::ServerContext&, const v1::CreateAccountRequest& request,
                                   v1::CreateAccountResponse& response) {
      response.set_token(kScriptedToken);
      return record(request.password());
    };
    return script;
  }
  [[nodiscard]] std::vector<std::string> take() {
    const std::scoped_lock lock(mutex_);
    return std::exchange(texts_, {});
  }

 private:
  grpc::Status record(const std::string& text) {
    const std::scoped_lock lock(mutex_);
    texts_.push_back(text);
    return grpc::Status::OK;
  }
  std::mutex mutex_;
  std::vector<std::string> texts_;
};

TEST(CliText, SendsMessageExactlyAsTyped) {
  TextRecorder recorder;
  const LoggedInUser ann(recorder.script());
  for (const std::string text :
       {"[milk, bread]", "[]", "{}", "-hello there", "100% \"sure\" a=b @file", "  two  blanks "}) {
    EXPECT_EQ(ann.run({"send", "bob", text}).exit_code, 0);
    EXPECT_THAT(recorder.take(), ElementsAre(text));
  }
  EXPECT_EQ(ann.run({"send", "bob", "I", "like", "", "C", "++"}).exit_code, 0);
  EXPECT_THAT(recorder.take(), ElementsAre("I like  C ++"));
}

TEST(CliText, NormalizesWindowsEncodingsAndLineEndings) {
  TextRecorder recorder;
  const LoggedInUser ann(recorder.script());
  for (const std::string& file_content :
       {"\xef\xbb\xbf"
        "Dear Bob,\r\nat six.\r\n"s,
        "\xff\xfe"
        "D\0e\0a\0r\0 \0B\0o\0b\0,\0\r\0\n\0a\0t\0 \0s\0i\0x\0.\0\r\0\n\0"s}) {
    EXPECT_EQ(ann.run({"send", "bob", "-"}, file_content).exit_code, 0);
    EXPECT_THAT(recorder.take(), ElementsAre("Dear Bob,\nat six."));
  }
  EXPECT_EQ(ann.run({"send", "bob", "see you\r\nat six\r"}).exit_code, 0);
  EXPECT_THAT(recorder.take(), ElementsAre("see you\nat six"));
  const auto latin = ann.run({"send", "bob", "-"},
                             "Gr\xfc\xdf"
                             "e\n");
  EXPECT_EQ(latin.exit_code, 1);
  EXPECT_EQ(latin.err, "parley: the text is not UTF-8; save it as UTF-8 and send it again\n");
}

TEST(CliText, RejectsBlankMessage) {
  TextRecorder recorder;
  const LoggedInUser ann(recorder.script());
  for (const std::string blank : {"", "   ", "\t\n", "\u00a0\u3000", "\u2003"}) {
    const auto result = ann.run({"send", "bob", blank});
    EXPECT_EQ(result.exit_code, 1);
    EXPECT_EQ(result.err, "parley: the message is empty\n");
  }
  EXPECT_EQ(ann.run({"send", "bob", "-"}, "\r\n").exit_code, 1);
  EXPECT_THAT(recorder.take(), ElementsAre());
}

TEST(CliText, ReportsDirectoryAsUnreadableStdin) {
  LoggedInUser ann({});
  ann.cli().set_wrapper({"/bin/sh", "-c", R"("$@" </tmp)", "sh"});
  const auto result = ann.run({"send", "bob", "-"});
  EXPECT_EQ(result.exit_code, 2);
  EXPECT_EQ(result.err, "parley: cannot read standard input: Is a directory\n");
}

TEST(CliText, StripsBomAndLineEndingFromPassword) {
  TextRecorder recorder;
  const LoggedInUser ann(recorder.script());
  for (const std::string line : {"battery staple\r\n",
                                 "\xef\xbb\xbf"
                                 "battery staple\n",
                                 "battery staple"}) {
    EXPECT_EQ(ann.run({"--profile", "bob", "register", "bob", "--password-stdin"}, line).exit_code, 0);
    EXPECT_THAT(recorder.take(), ElementsAre("battery staple"));
  }
  const std::string longest(128, 'p');
  EXPECT_EQ(
      ann.run({"--profile", "bob", "register", "bob", "--password-stdin"}, "\xef\xbb\xbf" + longest + "\r\n")
          .exit_code,
      0);
  EXPECT_THAT(recorder.take(), ElementsAre(longest));
}

// Older versions of the CLI took a trailing "\r" as part of the password, so an account's password may end in
// "\r". If the input has a trailing "\r", the CLI first tries the password without that character. If the
// server rejects the password, the CLI retries with the "\r" included.
TEST(CliText, RetriesWrongPasswordWithItsCarriageReturn) {
  Script script;
  std::vector<std::string> tried;
  script.change_password = [&tried](grpc::ServerContext&, const v1::ChangePasswordRequest& request,
                                    v1::ChangePasswordResponse&) {
    tried.push_back(request.password());
    return request.password().ends_with('\r')
               ? grpc::Status::OK
               : refused_status(grpc::StatusCode::UNAUTHENTICATED, "wrong name or password");
  };
  const LoggedInUser ann(script);
  EXPECT_EQ(ann.run({"passwd", "--password-stdin"}, "correct horse\r\nbattery staple\r\n").exit_code, 0);
  EXPECT_THAT(tried, ElementsAre("correct horse", "correct horse\r"));
}

TEST(CliText, ValidatesNameBeforePromptingForPassword) {
  for (const char* const command : {"register", "login"}) {
    const auto result = CliRunner("127.0.0.1:1").run({command, "max mustermann"});
    EXPECT_EQ(result.exit_code, 1);
    EXPECT_EQ(result.err,
              "parley: \"max mustermann\" is not a valid name; use 1 to 32 characters from a-z 0-9 . _ -\n");
  }
}

// Runs an interactive shell in a terminal, in which a test logs in as ann.
class PasswordOnATerminal : public ::testing::Test {
 protected:
  void log_in(const std::string& after = "") const {
    terminal_.type(fmt::format("{} login ann{}", program("parley").string(), after));
    terminal_.press("Enter");
  }

  LoggedInUser ann_{{}};
  Tmux terminal_{fmt::format("XDG_CONFIG_HOME={} PS1='$ ' bash --norc --noprofile -i",
                             ann_.cli().config_home().string()),
                 100, 24};
};

TEST_F(PasswordOnATerminal, CanBeInterruptedAfterPartialInput) {
  log_in();
  ASSERT_TRUE(terminal_.wait_for("Password:")) << terminal_.screen();
  terminal_.type("half a");
  terminal_.press("C-d");  // Passes the partial line to the program.
  terminal_.press("C-c");
  ASSERT_TRUE(terminal_.wait_for("no password was given")) << terminal_.screen();
  EXPECT_THAT(terminal_.screen(), Not(HasSubstr("half a")));
}

TEST(CliText, SignalAtPasswordPromptRestoresEcho) {
  LoggedInUser ann({});
  const Tmux terminal(fmt::format("XDG_CONFIG_HOME={} sh -c 'trap : QUIT; {} login ann; cat'",
                                  ann.cli().config_home().string(), program("parley").string()),
                      100, 24);
  ASSERT_TRUE(terminal.wait_for("Password:")) << terminal.screen();
  terminal.press("'C-\\'");
  ASSERT_TRUE(terminal.wait_for("no password was given")) << terminal.screen();
  terminal.type("shown again");
  EXPECT_TRUE(terminal.wait_for("shown again")) << terminal.screen();
}

// While the CLI runs in the background, the shell has set the terminal up for its own line editing, which is
// unsuitable for the password prompt. The CLI must therefore wait until it is in the foreground before it
// prompts.
TEST_F(PasswordOnATerminal, IsPromptedForOnlyInForeground) {
  log_in(" &");
  ASSERT_TRUE(terminal_.wait_until([&](const std::string& screen) {
    terminal_.press("Enter");  // The shell reports a stopped job at its next prompt.
    return screen.contains("Stopped");
  })) << terminal_.screen();
  terminal_.type("fg");
  terminal_.press("Enter");
  ASSERT_TRUE(terminal_.wait_for("Password:")) << terminal_.screen();
  terminal_.type("correct horse");
  terminal_.press("Enter");
  EXPECT_TRUE(terminal_.wait_for("logged in as ann")) << terminal_.screen();
}

// The shell turns echo back on while the CLI is stopped, so the CLI must disable echo again when it resumes.
TEST_F(PasswordOnATerminal, StaysHiddenAfterCtrlZ) {
  log_in();
  ASSERT_TRUE(terminal_.wait_for("Password:")) << terminal_.screen();
  terminal_.press("C-z");
  ASSERT_TRUE(terminal_.wait_for("Stopped")) << terminal_.screen();
  terminal_.type("fg");
  terminal_.press("Enter");
  ASSERT_TRUE(terminal_.wait_until([](const std::string& screen) {
    return screen.find("Password:", screen.find("Stopped")) != std::string::npos;
  })) << terminal_.screen();
  terminal_.type("correct horse");
  terminal_.press("Enter");
  EXPECT_TRUE(terminal_.wait_for("logged in as ann")) << terminal_.screen();
  EXPECT_THAT(terminal_.screen(), AllOf(HasSubstr("Password:"), Not(HasSubstr("correct horse"))));
}

}  // namespace
}  // namespace parley::testing
