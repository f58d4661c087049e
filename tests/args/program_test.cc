// Tests a small program without subcommands. The tests cover options that take a list of values, the rules
// between options, the help and the exit codes.
#include "args/program.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "args/value_parsers.h"

namespace parley::args {
namespace {

using ::testing::ElementsAre;

class SmallProgram : public ::testing::Test {
 protected:
  static constexpr int kRunResult = 7;

  struct Outcome {
    int exit_code = 0;
    std::string out;
    std::string err;
  };

  SmallProgram() {
    program_ = {.name = "tool",
                .help = "Measures.",
                .options = {{.name = "--name",
                             .value_name = "NAME",
                             .help = "A name",
                             .parse = text_into(name_),
                             .is_required = true},
                            {.name = "--clients",
                             .value_name = "N...",
                             .help = "Counts",
                             .parse = integers_into(clients_, 1),
                             .arity = Arity::many},
                            {.name = "--kill",
                             .help = "Kill",
                             .parse = flag_into(kill_),
                             .excludes = "--clients",
                             .group = "Fault options"},
                            {.name = "--freeze",
                             .help = "Freeze",
                             .parse = flag_into(freeze_),
                             .needs = "--kill",
                             .group = "Fault options"}},
                .version = "1.2"};
  }

  Outcome run(std::vector<std::string> words) {
    words.insert(words.begin(), "./tool");
    std::vector<char*> argv;
    for (std::string& word : words) {
      argv.push_back(word.data());
    }
    ::testing::internal::CaptureStdout();
    ::testing::internal::CaptureStderr();
    const int exit_code = run_program(program_, static_cast<int>(argv.size()), argv.data(),
                                      [](const ParsedCommandLine&) { return kRunResult; });
    return {exit_code, ::testing::internal::GetCapturedStdout(), ::testing::internal::GetCapturedStderr()};
  }

  Command program_;
  std::string name_;
  std::vector<int> clients_;
  bool kill_ = false;
  bool freeze_ = false;
};

TEST_F(SmallProgram, ListExtendsToTheNextOption) {
  const Outcome outcome = run({"--clients", "1", "16,32", "64", "--name", "x"});
  EXPECT_EQ(outcome.exit_code, kRunResult);
  EXPECT_EQ(outcome.out + outcome.err, "");
  EXPECT_THAT(clients_, ElementsAre(1, 16, 32, 64));
  EXPECT_EQ(name_, "x");
}

TEST_F(SmallProgram, LastValueOfAFlagCounts) {
  EXPECT_EQ(run({"--name=x", "--kill", "--freeze", "--freeze=no"}).exit_code, kRunResult);
  EXPECT_TRUE(kill_);
  EXPECT_FALSE(freeze_);
}

TEST_F(SmallProgram, UsageErrorNamesItsCause) {
  const std::vector<std::pair<std::vector<std::string>, std::string>> cases = {
      {{}, "--name is required"},
      {{"--nmae=x"}, "unexpected arguments: --nmae=x; did you mean --name?"},
      {{"--name=x", "--clients"}, "--clients needs a value"},
      {{"--name=x", "--freeze"}, "--freeze requires --kill"},
      {{"--name=x", "--clients=1", "--kill"}, "--kill cannot be combined with --clients"},
      {{"--name=x", "--kill=enable"}, "--kill takes no value"}};
  for (const auto& [words, error] : cases) {
    const Outcome outcome = run(words);
    EXPECT_EQ(outcome.exit_code, kUsageExitCode) << error;
    EXPECT_EQ(outcome.out, "");
    EXPECT_EQ(outcome.err, "tool: " + error + "\nsee tool --help\n");
  }
}

TEST_F(SmallProgram, HelpHasASectionForEachGroup) {
  const Outcome outcome = run({"--help"});
  EXPECT_EQ(outcome.exit_code, 0);
  EXPECT_EQ(outcome.out, R"(Measures.
Usage: tool [OPTIONS]

Options:
  -h, --help                Show this help and exit
  --version                 Show the version and exit
  --name NAME               A name
  --clients N...            Counts

Fault options:
  --kill                    Kill
  --freeze                  Freeze
)");
}

TEST_F(SmallProgram, VersionOptionExistsOnlyWithAVersion) {
  EXPECT_EQ(run({"--version"}).out, "tool 1.2\n");
  program_.version.clear();
  EXPECT_EQ(run({"--version"}).exit_code, kUsageExitCode);
  EXPECT_THAT(run({"--help"}).out, ::testing::Not(::testing::HasSubstr("--version")));
}

}  // namespace
}  // namespace parley::args
