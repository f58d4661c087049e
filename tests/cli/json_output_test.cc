// Tests that with --json every command prints its errors as JSON. For the commands that can succeed against
// the scripted server, it also tests that their results are JSON.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/cli/cli_runner.h"
#include "tests/cli/json_checks.h"
#include "tests/cli/logged_in_user.h"
#include "tests/client/scripted_server.h"

namespace parley::testing {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

struct CommandCase {
  std::vector<std::string> arguments;  // The arguments after the command's name.
  std::string input;
  bool needs_login = true;
  bool has_result = true;  // Whether the command can succeed against the scripted server.
  bool calls_a_node = true;
};

// Returns one invocation of each command, by name. For a command whose `has_result` is false, only its errors
// are tested here. Such a command needs real nodes or files to produce a JSON result, or, like `chat`, never
// produces one.
std::map<std::string, CommandCase> all_commands() {
  const std::string password = "correct horse\n";
  return {
      {"register", {{"bob", "--password-stdin"}, password, false}},
      {"login", {{"ann", "--password-stdin"}, password, false}},
      {"logout", {}},
      {"passwd", {{"--password-stdin"}, password + "battery staple\n"}},
      {"delete-account", {{"--password-stdin"}, password}},
      {"users", {}},
      {"send", {{"bob", "hello"}, ""}},
      {"inbox", {}},
      {"history", {{"bob"}, ""}},
      {"read", {{"12"}, ""}},
      {"delete", {{"12"}, ""}},
      {"unread", {}},
      // tests/operating checks the successful results of the commands from here to `delete-file`.
      {"reset-password", {{"code", "--password-stdin"}, password, false, false}},
      {"sessions", {{}, "", true, false}},
      {"admin", {{"links"}, "", true, false}},
      {"show", {{"1"}, "", true, false}},
      {"edit", {{"1", "a"}, "", true, false}},
      {"retract", {{"1"}, "", true, false}},
      {"react", {{"1"}, "", true, false}},
      {"pin", {{"1"}, "", true, false}},
      {"search", {{"a"}, "", true, false}},
      {"rooms", {{}, "", true, false}},
      {"join", {{"a"}, "", true, false}},
      {"leave", {{"a"}, "", true, false}},
      {"room", {{"create", "a"}, "", true, false}},
      {"people", {{}, "", true, false}},
      {"me", {{}, "", true, false}},
      {"files", {{}, "", true, false}},
      {"get", {{"1"}, "", true, false}},
      {"delete-file", {{"1"}, "", true, false}},
      // team_commands_suite.py checks the successful results of the commands from here to `quiet-hours`.
      {"activity", {{}, "", true, false}},
      {"thread", {{"show", "1"}, "", true, false}},
      {"mark-unread", {{"1"}, "", true, false}},
      {"link", {{"1"}, "", true, false}},
      {"save", {{"1"}, "", true, false}},
      {"saved", {{}, "", true, false}},
      {"group", {{"bob", "cy"}, "", true, false}},
      {"favorite", {{"#a"}, "", true, false}},
      {"favorites", {{}, "", true, false}},
      {"notifications", {{}, "", true, false}},
      {"quiet-hours", {{}, "", true, false}},
      {"devices", {{}, "", true, false}},              // push_suite.py checks the successful results.
      {"second-factor", {{"list"}, "", true, false}},  // login_suite.py checks the successful results.
      {"watch", {{"--count", "1"}, ""}},
      {"chat", {{"bob"}, "", true, false, false}},
      {"export", {{""}, "", false, false, false}},
      {"import", {{"--dry-run", ""}, "", false, false, false}},  // import_suite.py checks its report.
      {"cluster", {{"status"}, ""}},
      {"open", {{"--print", "--http", "127.0.0.1:1"}, "", false, false, false}},
      {"setup",
       {{"--config", "/proc/none/parleyd.toml", "--no-acme", "--domain", "not a domain"},
        "",
        false,
        false,
        false}},
      {"demo", {{"--pause", "nan"}, "", false, false, false}},
      {"bench", {{"send", "--seconds", "nan"}, "", false, false, false}},
  };
}

// Returns the command names that --help lists under "Subcommands:".
std::set<std::string> commands_in_help() {
  std::set<std::string> names;
  bool inside = false;
  for (const std::string& line : lines_of(CliRunner("").run({"--help"}).out)) {
    if (line == "Subcommands:") {
      inside = true;
    } else if (!line.starts_with("  ")) {
      inside = false;
    } else if (inside && line[2] != ' ') {
      names.insert(line.substr(2, line.find(' ', 2) - 2));
    }
  }
  return names;
}

std::vector<std::string> in_json(const std::string& name, const CommandCase& command) {
  std::vector<std::string> arguments = {name};
  arguments.insert(arguments.end(), command.arguments.begin(), command.arguments.end());
  arguments.emplace_back("--json");  // Other tests put --json before the command.
  return arguments;
}

template <class Request, class Response>
Handler<Request, Response> ok_handler() {
  return [](grpc::ServerContext&, const Request&, Response& response) {
    if constexpr (requires { response.add_messages(); }) {
      response.add_messages()->set_body("one\ntwo \xe2\x80\xae\x1b[2J");
      response.add_messages()->set_body("\"");
    } else if constexpr (requires { response.add_accounts(); }) {
      response.add_accounts()->set_name("bob");
      response.add_accounts()->set_name("carl");
    }
    return grpc::Status::OK;
  };
}

Script succeeding_script() {
  Script script;
  script.create_account = [](grpc::ServerContext&, const v1::CreateAccountRequest&,
                             v1::CreateAccountResponse& response) {
    response.mutable_account()->set_name("bob");
    response.set_token(kScriptedToken);
    return grpc::Status::OK;
  };
  script.log_out = ok_handler<v1::LogOutRequest, v1::LogOutResponse>();
  script.change_password = ok_handler<v1::ChangePasswordRequest, v1::ChangePasswordResponse>();
  script.delete_account = ok_handler<v1::DeleteAccountRequest, v1::DeleteAccountResponse>();
  script.list_accounts = ok_handler<v1::ListAccountsRequest, v1::ListAccountsResponse>();
  script.send_message = ok_handler<v1::SendMessageRequest, v1::SendMessageResponse>();
  script.list_messages = ok_handler<v1::ListMessagesRequest, v1::ListMessagesResponse>();
  script.mark_read = ok_handler<v1::MarkReadRequest, v1::MarkReadResponse>();
  script.delete_messages = ok_handler<v1::DeleteMessagesRequest, v1::DeleteMessagesResponse>();
  script.get_unread_counts = ok_handler<v1::GetUnreadCountsRequest, v1::GetUnreadCountsResponse>();
  script.get_status = ok_handler<v1::GetStatusRequest, v1::GetStatusResponse>();
  script.watch = [](grpc::ServerContext&, const v1::WatchRequest&,
                    grpc::ServerWriter<v1::WatchResponse>& writer) {
    v1::WatchResponse response;
    response.set_position(3);
    response.mutable_heartbeat();
    writer.Write(response);
    response.set_position(4);
    response.mutable_message()->set_body("good\nmorning");
    writer.Write(response);
    return grpc::Status::OK;
  };
  return script;
}

// Checks that stdout is empty, that stderr has only JSON objects, and that the last object is the error.
void expect_error_in_json(const CliResult& result, int exit_code, const std::string& code) {
  EXPECT_EQ(result.exit_code, exit_code) << result.err;
  EXPECT_THAT(result.out, IsEmpty());
  ASSERT_TRUE(are_json_objects(result.err)) << result.err;
  EXPECT_THAT(lines_of(result.err).back(), AllOf(HasSubstr("{\"code\":\"" + code + "\",\"message\":\""),
                                                 HasSubstr("\"details\":[{\"reason\":\"")));
}

TEST(CliJson, TestTableCoversEveryCommandInHelp) {
  std::set<std::string> covered;
  for (const auto& [name, command] : all_commands()) {
    covered.insert(name);
  }
  EXPECT_EQ(commands_in_help(), covered);
}

TEST(CliJson, ResultsAreOneObjectPerLine) {
  const std::map<std::string, std::size_t> lists = {{"users", 2}, {"inbox", 2}, {"history", 2}, {"watch", 2}};
  for (const auto& [name, command] : all_commands()) {
    if (!command.has_result) {
      continue;
    }
    SCOPED_TRACE(name);
    const LoggedInUser ann(succeeding_script());
    const auto result = ann.run(in_json(name, command), command.input);
    EXPECT_EQ(result.exit_code, 0) << result.err;
    EXPECT_TRUE(are_json_objects(result.out)) << result.out;
    EXPECT_EQ(lines_of(result.out).size(), lists.contains(name) ? lists.at(name) : 1U) << result.out;
    EXPECT_TRUE(result.err.empty() || are_json_objects(result.err)) << result.err;
  }
}

TEST(CliJson, ServerErrorIsOneObject) {
  for (const auto& [name, command] : all_commands()) {
    if (!command.calls_a_node) {
      continue;
    }
    SCOPED_TRACE(name);
    Script script;
    const auto refuse = [](grpc::ServerContext&, const auto&, auto&) {
      return refused_status(grpc::StatusCode::NOT_FOUND, "there is no \"such\"\nthing", 9);
    };
    script.create_account = refuse;
    script.log_out = refuse;
    script.change_password = refuse;
    script.delete_account = refuse;
    script.list_accounts = refuse;
    script.send_message = refuse;
    script.list_messages = refuse;
    script.mark_read = refuse;
    script.delete_messages = refuse;
    script.get_unread_counts = refuse;
    script.get_status = refuse;
    script.watch = refuse;
    const LoggedInUser ann(script);
    const bool is_log_in = name == "login";
    const auto result = ann.run(in_json(name, command), is_log_in ? "wrong horse\n" : command.input);
    // `login` fails because its password is wrong. The other commands with `has_result` get the refusal that
    // is scripted above. The scripted server has no handlers for the rest, so those fail with UNIMPLEMENTED.
    const char* const code = command.has_result ? "NOT_FOUND" : "UNIMPLEMENTED";
    expect_error_in_json(result, 1, is_log_in ? "UNAUTHENTICATED" : code);
  }
}

TEST(CliJson, NotLoggedInOrUnavailableErrorIsOneObject) {
  for (const auto& [name, command] : all_commands()) {
    SCOPED_TRACE(name);
    const CliRunner logged_out("127.0.0.1:1");
    const auto result = logged_out.run(in_json(name, command), command.input);
    if (command.calls_a_node) {
      expect_error_in_json(result, command.needs_login ? 1 : 3,
                           command.needs_login ? "UNAUTHENTICATED" : "UNAVAILABLE");
    } else {
      const bool is_open = name == "open";
      expect_error_in_json(result, is_open ? 3 : 2, is_open ? "UNAVAILABLE" : "INVALID_ARGUMENT");
    }
  }
}

// A usage error is printed as one JSON object, wherever --json appears on the command line. That includes
// errors that are found before the command is known.
TEST(CliJson, UsageErrorIsOneObject) {
  for (const auto& [name, command] : all_commands()) {
    SCOPED_TRACE(name);
    expect_error_in_json(CliRunner("").run({name, "--no-such-option", "--json"}), 2, "INVALID_ARGUMENT");
  }
  for (const std::vector<std::string>& arguments :
       {std::vector<std::string>{"--json"},
        {"--json", "nosuch"},
        {"nosuch", "--json"},
        {"--json", "cluster"},
        {"--json", "no\xffsuch\n"},
        {"--json", "inbox", "--limit", "many"},
        {"inbox", "--limit", "--json"},
        {"--json", "--servers", "http://localhost:7700", "inbox"},
        {"--json", "--profile", "../x", "inbox"},
        {"--json", "login", "ann"},                       // There is no terminal to prompt on.
        {"--json", "login", "ann", "--password-stdin"}})  // stdin is empty.
  {
    SCOPED_TRACE(::testing::PrintToString(arguments));
    expect_error_in_json(CliRunner("").run(arguments), 2, "INVALID_ARGUMENT");
  }
  const auto text = CliRunner("").run({"nosuch", "--", "--json"});
  EXPECT_THAT(text.err, HasSubstr("parley: ")) << "words after -- are not options";
}

TEST(CliJson, DamagedProfileErrorIsOneObject) {
  const LoggedInUser ann({});
  std::ofstream(ann.profile()) << "servers = [\n";
  const auto result = ann.run({"--json", "inbox"});
  expect_error_in_json(result, 1, "FAILED_PRECONDITION");
  EXPECT_THAT(result.err, HasSubstr("default.toml: line "));
}

TEST(CliJson, ErrorWithInvalidUtf8IsStillValidJson) {
  Script script;
  script.list_messages = [](grpc::ServerContext&, const v1::ListMessagesRequest&, v1::ListMessagesResponse&) {
    return grpc::Status(grpc::StatusCode::NOT_FOUND, "there is no \xff\x1b[2J");
  };
  const LoggedInUser ann(script);
  expect_error_in_json(ann.run({"--json", "inbox"}), 1, "NOT_FOUND");
  EXPECT_THAT(ann.run({"inbox"}).err, HasSubstr("parley: there is no \\xff\\x1b[2J"));
}

TEST(CliJson, StalenessAndWatchNoticesAreObjects) {
  const LoggedInUser ann(succeeding_script());
  const auto stale = ann.run({"inbox", "--stale", "--json"});
  EXPECT_TRUE(are_json_objects(stale.err)) << stale.err;
  EXPECT_THAT(stale.err, HasSubstr("{\"asOf\":{"));
  const auto watch = ann.run({"watch", "--count", "1", "--json"});
  EXPECT_TRUE(are_json_objects(watch.err)) << watch.err;
  EXPECT_THAT(watch.err, HasSubstr("{\"watching\":{"));
  const auto as_text = ann.run({"watch", "--count", "1"});
  EXPECT_THAT(as_text.err, AllOf(HasSubstr("parley: watching at "), Not(HasSubstr("{"))));
}

}  // namespace
}  // namespace parley::testing
