// Tests input that the CLI rejects before it calls a node. The error must name the rule that was broken and
// set the right exit code, and the CLI must send nothing and print nothing else.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <fstream>
#include <string>
#include <vector>

#include "tests/cli/cli_runner.h"
#include "tests/cli/logged_in_user.h"
#include "tests/client/scripted_server.h"

namespace parley::testing {
namespace {

using std::string_literals::operator""s;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::SizeIs;

constexpr const char* kGoodPassword = "correct horse\n";

// Counts the calls to every method that the test cases below could reach, except LogIn, which LoggedInUser
// counts.
class CountingServer {
 public:
  [[nodiscard]] Script script() {
    Script script;
    const auto count = [this](grpc::ServerContext&, const auto&, auto&) {
      ++calls_;
      return grpc::Status::OK;
    };
    script.create_account = count;
    script.change_password = count;
    script.delete_account = count;
    script.get_account = count;
    script.list_accounts = count;
    script.send_message = count;
    script.list_messages = count;
    script.mark_read = count;
    script.delete_messages = count;
    script.watch = count;
    return script;
  }
  [[nodiscard]] int calls() const { return calls_; }

 private:
  std::atomic<int> calls_ = 0;
};

struct BadInput {
  std::vector<std::string> arguments;
  std::string input;
  std::string expected_text;  // Text that the error message must contain.
  int exit_code = 1;
};

void expect_all_refused(const std::vector<BadInput>& cases) {
  CountingServer server;
  const LoggedInUser ann(server.script());
  const int earlier_log_ins = ann.log_in_calls();
  for (const BadInput& bad : cases) {
    SCOPED_TRACE(::testing::PrintToString(bad.arguments));
    const auto result = ann.run(bad.arguments, bad.input);
    EXPECT_EQ(result.exit_code, bad.exit_code) << result.out << result.err;
    EXPECT_THAT(result.out, IsEmpty());
    EXPECT_THAT(result.err, AllOf(HasSubstr("parley: "), HasSubstr(bad.expected_text),
                                  Not(HasSubstr("protobuf")), Not(HasSubstr("\xff"))));
    EXPECT_THAT(lines_of(result.err), SizeIs(bad.exit_code == 2 ? 2 : 1)) << result.err;
  }
  EXPECT_EQ(server.calls(), 0) << "nothing was sent";
  EXPECT_EQ(ann.log_in_calls(), earlier_log_ins) << "no login was sent";
  EXPECT_EQ(ann.run({"read", "1"}).exit_code, 0) << "the session is still there";
  EXPECT_EQ(server.calls(), 1) << "valid input is sent";
}

TEST(CliInput, RejectsInvalidUtf8AndNamesTheFieldsRule) {
  const std::string name = "1 to 32 characters from a-z 0-9 . _ -";
  const std::string password = "save it as UTF-8";
  expect_all_refused({
      {{"register", "b\xff", "--password-stdin"}, kGoodPassword, name},
      {{"register", "\xc0\xaf", "--password-stdin"}, kGoodPassword, name},
      {{"register", "bob", "--password-stdin"}, "correct \xff horse\n", password},
      {{"login", "b\xff", "--password-stdin"}, kGoodPassword, name},
      {{"login", "bob", "--password-stdin"}, "correct \xff horse\n", password},
      {{"passwd", "--password-stdin"}, "correct horse\nbattery \xff\n", password},
      {{"register", "bob", "--password-stdin"}, "c\0o\0r\0r\0e\0c\0t\0\r\0\n\0"s, password},
      {{"passwd", "--password-stdin"}, "correct \xff\nbattery staple\n", password},
      {{"delete-account", "--password-stdin"}, "correct \xff\n", password},
      {{"send", "b\xff", "hello"}, "", name},
      {{"send", "bob", "hello \xff"}, "", "save it as UTF-8"},
      {{"send", "bob", "-"}, "half a letter: \xc3", "save it as UTF-8"},
      {{"send", "bob", "-"}, "\x1b$B$3$s\x1b(B", "save it as UTF-8"},
      {{"send", "bob", "-"}, "\x1f\x04@\x04", "save it as UTF-8"},
      {{"send", "bob", "\xff\xfesee you"}, "", "save it as UTF-8"},
      {{"history", "b\xff"}, "", name},
      {{"users", "b\xff*"}, "", "64 characters"},
  });
}

TEST(CliInput, RejectsInvalidPasswords) {
  const std::string limit = "8 to 128 bytes";
  const std::string too_long(1'000'000, 'p');
  expect_all_refused({
      {{"register", "bob", "--password-stdin"}, "\n", limit},
      {{"login", "bob", "--password-stdin"}, "\n", limit},
      {{"passwd", "--password-stdin"}, "\nbattery staple\n", limit},
      {{"passwd", "--password-stdin"}, "correct horse\n\n", limit},
      {{"delete-account", "--password-stdin"}, "\n", limit},
      {{"register", "bob", "--password-stdin"}, std::string(129, 'p') + "\n", limit},
      {{"login", "bob", "--password-stdin"}, too_long, limit},
      {{"register", "bob", "--password-stdin"}, "correct horse\x1b[D\n", "hard to type again"},
      {{"register", "bob", "--password-stdin"}, "correct horse\u200b\n", "hard to type again"},
      {{"passwd", "--password-stdin"}, "correct horse\nbattery\rstaple\n", "hard to type again"},
  });
}

TEST(CliInput, RejectsOversizedBodies) {
  std::string umlauts;
  while (umlauts.size() < 40'000) {
    umlauts += "\u00fc";
  }
  // The CLI stops reading stdin at the limit, possibly in the middle of a character. It must then report the
  // length, not invalid UTF-8.
  expect_all_refused({
      {{"send", "bob", "-"}, umlauts, "it must be 1 to 16384 bytes long"},
      {{"send", "bob", "-"}, "a" + umlauts, "it must be 1 to 16384 bytes long"},
      {{"send", "bob", umlauts}, "", "it must be 1 to 16384 bytes long"},
  });
}

TEST(CliInput, RejectsMalformedAndOutOfRangeNumbers) {
  const std::string ids = "is not a whole number of at least 1";
  expect_all_refused({
      {{"read", "x"}, "", ids, 2},
      {{"read", "010"}, "", ids, 2},
      {{"read", "0x10"}, "", ids, 2},
      {{"read", "0"}, "", ids, 2},
      {{"read", "1", "9223372036854775808"}, "", "9223372036854775808 is too large", 2},
      {{"delete", "99999999999999999999999"}, "", "is too large", 2},
      {{"inbox", "--limit", "1e3"}, "", ids, 2},
      {{"inbox", "--limit", "\uff13"}, "", ids, 2},
      {{"inbox", "--limit", "-1"}, "", ids, 2},
      {{"inbox", "--limit", "0"}, "", ids, 2},
      {{"users", "--limit", "1.5"}, "", ids, 2},
      {{"watch", "--after", "-1"}, "", "is not a whole number of at least 0", 2},
      {{"watch", "--count", "0"}, "", ids, 2},
      {{"send", "bob", "hello", "--recipient-id", "0"}, "", ids, 2},
      {{"--timeout", "nan", "inbox"}, "", "not a number from 0.001 to 86400", 2},
      {{"--timeout", "inf", "inbox"}, "", "not a number from 0.001 to 86400", 2},
      {{"--timeout", "0,5", "inbox"}, "", "not a number from 0.001 to 86400", 2},
      {{"demo", "--rate", "nan"}, "", "not a number from 1 to 2000", 2},
      {{"inbox", "--limit"}, "", "--limit needs a value", 2},
      {{"inbox", "--limit", "1", "--limit", "2"}, "", "--limit was given more than once", 2},
  });
}

TEST(CliInput, RejectsMalformedAddresses) {
  expect_all_refused({
      {{"--servers", "http://127.0.0.1:7700", "inbox"}, "", "omit \"http://\" and write", 2},
      {{"--servers", "http://127.0.0.1/chat", "inbox"}, "", "a URL with a path", 2},
      {{"--servers", "127.0.0.1:7700,grpc://127.0.0.1:7710", "inbox"}, "", "omit \"grpc://\"", 2},
      {{"open", "--http", "ftp://127.0.0.1:8080/"}, "", "the scheme must be http:// or https://", 2},
      {{"--servers", "127.0.0.1:7700\xff", "inbox"}, "", "a number from 1 to 65535", 2},
      {{"--servers", "127.0.0.1:0", "inbox"}, "", "a number from 1 to 65535", 2},
      {{"--servers", "127.0.0.1", "inbox"}, "", "HOST:PORT", 2},
  });
}

// A command name or a negative number within a message's text is just text. An option before the text takes
// only one word as its value.
TEST(CliInput, OptionTakesOneWordAndTextTakesTheRest) {
  std::string body;
  Script script;
  script.send_message = [&body](grpc::ServerContext&, const v1::SendMessageRequest& request,
                                v1::SendMessageResponse&) {
    body = request.body();
    return grpc::Status::OK;
  };
  LoggedInUser ann(script);
  const std::string servers = ann.cli().servers();
  EXPECT_EQ(ann.run({"send", "bob", "read", "inbox", "-5"}).exit_code, 0);
  EXPECT_EQ(body, "read inbox -5");
  ann.cli().set_servers("");
  const auto result = ann.run({"send", "--servers", servers, "bob", "hi"});
  EXPECT_EQ(result.exit_code, 0) << result.err;
  EXPECT_EQ(body, "hi");
}

// gRPC aborts the process if a header value contains illegal characters, so the CLI checks the saved token.
TEST(CliInput, InvalidSavedTokenIsReportedAndFixedByLogin) {
  const std::vector<std::string> tokens = {R"(a\nb)", R"(a\u0007b)", "\u00fcber", "with a space",
                                           std::string(20'000, 'x')};
  for (const std::string& token : tokens) {
    SCOPED_TRACE(token.substr(0, 20));
    CountingServer server;
    const LoggedInUser ann(server.script());
    std::ofstream(ann.profile()) << "account = \"ann\"\naccount_id = 41\ntoken = \"" << token << "\"\n";
    const auto result = ann.run({"send", "bob", "hi"});
    EXPECT_EQ(result.exit_code, 1) << result.err;
    EXPECT_THAT(result.out, IsEmpty());
    EXPECT_THAT(result.err,
                AllOf(HasSubstr("default.toml is not valid; log in again"), HasSubstr(" login NAME")));
    EXPECT_THAT(lines_of(result.err), SizeIs(1)) << result.err;
    EXPECT_EQ(server.calls(), 0);
    EXPECT_EQ(ann.run({"login", "ann", "--password-stdin"}, kGoodPassword).exit_code, 0);
    EXPECT_EQ(ann.run({"send", "bob", "hi"}).exit_code, 0);
  }
}

// protobuf logs an error when it parses a string with invalid UTF-8. That line must not reach the terminal.
TEST(CliInput, LibraryLogOutputIsSuppressed) {
  Script script;
  script.list_messages = [](grpc::ServerContext&, const v1::ListMessagesRequest&,
                            v1::ListMessagesResponse& response) {
    response.add_messages()->set_body("no text \xff");
    return grpc::Status::OK;
  };
  const LoggedInUser ann(script);
  const auto result = ann.run({"inbox", "--timeout", "2"});
  EXPECT_NE(result.exit_code, 0);
  EXPECT_THAT(result.out, IsEmpty());
  EXPECT_THAT(lines_of(result.err), SizeIs(1)) << result.err;
  EXPECT_THAT(result.err, AllOf(HasSubstr("parley: "), Not(HasSubstr("libprotobuf"))));
}

}  // namespace
}  // namespace parley::testing
