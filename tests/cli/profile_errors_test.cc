// Tests commands whose profile file cannot be written or read. The CLI should detect an unwritable profile
// before it calls a node. If saving fails only afterwards, it must still report that the call took effect.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <string>
#include <vector>

#include "tests/cli/cli_runner.h"
#include "tests/cli/json_checks.h"
#include "tests/cli/logged_in_user.h"
#include "tests/client/scripted_server.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

constexpr const char* kPasswordLine = "correct horse\n";

// Logs ann in to a scripted server, and gives access to her profile file. The server accepts the four writes
// that change a profile: CreateAccount, LogIn, LogOut and DeleteAccount.
class ProfileFixture {
 public:
  ProfileFixture() : server_(script()), cli_(to_string(server_.address())) {
    const auto result = cli_.run({"login", "ann", "--password-stdin"}, kPasswordLine);
    EXPECT_EQ(result.exit_code, 0) << result.err;
    writes_ = 0;
  }
  [[nodiscard]] CliRunner& cli() { return cli_; }
  [[nodiscard]] std::filesystem::path file() const { return folder() / "default.toml"; }
  [[nodiscard]] std::string text() const {
    std::ifstream in(file());
    return {std::istreambuf_iterator<char>(in), {}};
  }
  [[nodiscard]] std::vector<std::string> files() const {
    std::vector<std::string> names;
    for (const auto& entry : std::filesystem::directory_iterator(folder())) {
      names.push_back(entry.path().filename());
    }
    return names;
  }
  [[nodiscard]] int writes() const { return writes_; }
  // Makes the server replace the profile file with a folder during each write, so that saving it fails.
  void break_profile_on_write() { breaks_profile_ = true; }
  // Makes the server hold each write without responding until the client cancels it.
  void stop_responding() { is_unresponsive_ = true; }

 private:
  [[nodiscard]] std::filesystem::path folder() const { return cli_.config_home() / "parley"; }

  grpc::Status write(grpc::ServerContext& context) {
    ++writes_;
    if (is_unresponsive_) {
      EXPECT_TRUE(wait_until([&] { return context.IsCancelled(); })) << "it was not given up";
      return grpc::Status::CANCELLED;
    }
    if (breaks_profile_) {
      std::filesystem::remove_all(file());
      std::filesystem::create_directories(file());
    }
    return grpc::Status::OK;
  }
  template <class Request, class Response>
  Handler<Request, Response> ok_handler() {
    return [this](grpc::ServerContext& context, const Request& request, Response& response) {
      if constexpr (requires { response.set_token(kScriptedToken); }) {
        response.mutable_account()->set_name(request.name());
        response.mutable_account()->set_id(41);
        response.set_token(kScriptedToken);
      }
      return write(context);
    };
  }
  Script script() {
    Script script;
    script.create_account = ok_handler<v1::CreateAccountRequest, v1::CreateAccountResponse>();
    script.log_in = ok_handler<v1::LogInRequest, v1::LogInResponse>();
    script.log_out = ok_handler<v1::LogOutRequest, v1::LogOutResponse>();
    script.delete_account = ok_handler<v1::DeleteAccountRequest, v1::DeleteAccountResponse>();
    return script;
  }

  std::atomic<int> writes_ = 0;
  std::atomic<bool> breaks_profile_ = false;
  std::atomic<bool> is_unresponsive_ = false;
  ScriptedServer server_;
  CliRunner cli_;
};

struct ProfileChange {
  std::vector<std::string> arguments;
  std::string input;
  std::string success_text;  // Printed on stdout when the write succeeds.
  int exit_code_if_unsaved;  // The exit code if the write succeeds but the profile cannot be saved.
};

std::vector<ProfileChange> all_profile_changes() {
  return {{{"register", "bob", "--password-stdin"}, kPasswordLine, "registered bob", 2},
          {{"login", "bob", "--password-stdin"}, kPasswordLine, "logged in as bob", 2},
          {{"logout"}, "", "logged out", 0},
          {{"delete-account", "--password-stdin"}, kPasswordLine, "account deleted", 0}};
}

// Returns a wrapper command that simulates a full disk by limiting the size of files to zero.
std::vector<std::string> full_disk() {
  return {"/bin/sh", "-c", R"(ulimit -f 0; trap '' XFSZ; exec "$@")", "sh"};
}

TEST(CliProfile, FullDiskIsDetectedBeforeCallingNode) {
  for (const ProfileChange& change : all_profile_changes()) {
    SCOPED_TRACE(change.arguments.front());
    ProfileFixture ann;
    const std::string before = ann.text();
    EXPECT_THAT(before, HasSubstr(kScriptedToken));
    ann.cli().set_wrapper(full_disk());
    const auto result = ann.cli().run(change.arguments, change.input);
    EXPECT_EQ(result.exit_code, 1) << result.err;
    EXPECT_THAT(result.out, IsEmpty());
    EXPECT_THAT(result.err, AllOf(HasSubstr("parley: cannot write " + ann.file().string() + ": "),
                                  Not(HasSubstr("the command succeeded"))));
    auto in_json = change.arguments;
    in_json.emplace_back("--json");
    EXPECT_THAT(ann.cli().run(in_json, change.input).err,
                AllOf(HasSubstr(R"("reason":"PROFILE")"), HasSubstr("OUTCOME_REFUSED")));
    EXPECT_EQ(ann.writes(), 0);
    EXPECT_THAT(ann.files(), ElementsAre("default.toml"));
    EXPECT_EQ(ann.text(), before);
    ann.cli().set_wrapper({});
    EXPECT_EQ(ann.cli().run(change.arguments, change.input).exit_code, 0) << "there is free space now";
    EXPECT_THAT(ann.files(), ElementsAre("default.toml"));
  }
}

TEST(CliProfile, ErrorSaysHowToChooseAnotherFolderIfHomeCannotBeCreated) {
  ProfileFixture ann;
  ann.cli().set_wrapper({"/usr/bin/env", "-u", "XDG_CONFIG_HOME", "HOME=/dev/null"});
  const auto result = ann.cli().run({"login", "ann", "--password-stdin"}, kPasswordLine);
  EXPECT_THAT(result.err, AllOf(HasSubstr("cannot create /dev/null/.config"), HasSubstr("XDG_CONFIG_HOME")));
  EXPECT_EQ(ann.writes(), 0);
}

TEST(CliProfile, CompletedWriteIsReportedAsDoneEvenIfProfileCannotBeSaved) {
  for (const ProfileChange& change : all_profile_changes()) {
    SCOPED_TRACE(change.arguments.front());
    ProfileFixture ann;
    ann.break_profile_on_write();
    const auto result = ann.cli().run(change.arguments, change.input);
    EXPECT_EQ(result.exit_code, change.exit_code_if_unsaved) << result.err;
    EXPECT_THAT(result.out, HasSubstr(change.success_text));
    EXPECT_THAT(result.err, AllOf(HasSubstr("parley: the command succeeded, but the session "),
                                  HasSubstr("cannot write " + ann.file().string() + ": ")));
    EXPECT_EQ(ann.writes(), 1);
    EXPECT_THAT(ann.files(), ElementsAre("default.toml"));
  }
}

TEST(CliProfile, JsonDoesNotReportRefusalIfProfileCannotBeSaved) {
  for (const ProfileChange& change : all_profile_changes()) {
    SCOPED_TRACE(change.arguments.front());
    ProfileFixture ann;
    ann.break_profile_on_write();
    auto in_json = change.arguments;
    in_json.emplace_back("--json");
    const auto result = ann.cli().run(in_json, change.input);
    EXPECT_EQ(result.exit_code, change.exit_code_if_unsaved) << result.err;
    EXPECT_TRUE(is_json_object(result.out)) << result.out;
    EXPECT_TRUE(is_json_object(result.err)) << result.err;
    EXPECT_THAT(result.err,
                AllOf(HasSubstr(R"("message":"the command succeeded, but the session )"),
                      HasSubstr(R"("details":[{"reason":"PROFILE"}])"), Not(HasSubstr("OUTCOME"))));
  }
}

TEST(CliProfile, InterruptLeavesNoTemporaryFile) {
  for (const ProfileChange& change : all_profile_changes()) {
    SCOPED_TRACE(change.arguments.front());
    ProfileFixture ann;
    const std::string before = ann.text();
    ann.stop_responding();
    auto with_long_timeout = change.arguments;
    with_long_timeout.insert(with_long_timeout.end(), {"--timeout", "100"});
    std::vector<std::string> files;
    const auto result = ann.cli().run_signalled(
        with_long_timeout, SIGTERM,
        [&] {
          if (ann.writes() == 0) {
            return false;
          }
          files = ann.files();
          return true;
        },
        change.input);
    EXPECT_EQ(result.exit_code, 4) << result.err;
    EXPECT_EQ(files.size(), 2U) << "the space was reserved beforehand";
    EXPECT_THAT(ann.files(), ElementsAre("default.toml"));
    EXPECT_EQ(ann.text(), before);
  }
}

TEST(CliProfile, UncreatableConfigFolderIsProfileError) {
  ProfileFixture ann;
  ann.cli().set_wrapper({"/usr/bin/env", "XDG_CONFIG_HOME=/proc"});
  for (const char* const command : {"register", "login"}) {
    SCOPED_TRACE(command);
    const auto result = ann.cli().run({command, "bob", "--password-stdin", "--json"}, kPasswordLine);
    EXPECT_EQ(result.exit_code, 1) << result.err;
    EXPECT_THAT(result.out, IsEmpty());
    EXPECT_THAT(result.err, AllOf(HasSubstr(R"("reason":"PROFILE")"), HasSubstr("/proc/parley")));
  }
  EXPECT_EQ(ann.writes(), 0);
}

TEST(CliProfile, InvalidProfileIsNotReportedAsLoggedOut) {
  ProfileFixture ann;
  std::ofstream(ann.file()) << "account = 'ann'\ntoken = 5\n";
  const auto number = ann.cli().run({"inbox"});
  EXPECT_EQ(number.exit_code, 1) << number.err;
  EXPECT_EQ(number.err,
            "parley: " + ann.file().string() +
                ": line 2: token must be a string; fix the file, or remove it and log in again\n");
  std::filesystem::remove(ann.file());
  std::filesystem::create_directories(ann.file());
  const auto folder = ann.cli().run({"inbox", "--json"});
  EXPECT_EQ(folder.exit_code, 1) << folder.err;
  EXPECT_THAT(folder.err,
              AllOf(HasSubstr(R"("reason":"PROFILE")"), HasSubstr("default.toml is a folder; move it away")));
}

}  // namespace
}  // namespace parley::testing
