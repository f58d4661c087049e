// Runs the golden scripts in testdata/*.txt. Each script is a scenario of commands with their exact expected
// output. scripted_cluster.cc documents the commands. A block of a script looks like this:
//
//   # a comment
//   propose 1 hello
//   output 1
//   ----
//   n1 output:
//     ...
//
// A blank line ends the expected output. Set PARLEY_REWRITE=1 to regenerate the expected output, and review
// the diff before you commit it.
#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "scripted_cluster.h"

namespace parley::raft::testing {
namespace {

std::filesystem::path testdata() { return std::filesystem::path(PARLEY_RAFT_TESTDATA); }

std::vector<std::string> scenario_names() {
  std::vector<std::string> found;
  for (const auto& file : std::filesystem::directory_iterator(testdata())) {
    if (file.path().extension() == ".txt") {
      found.push_back(file.path().stem().string());
    }
  }
  std::ranges::sort(found);
  return found;
}

std::vector<std::string> lines_of(const std::filesystem::path& path) {
  std::ifstream in(path);
  std::vector<std::string> lines;
  for (std::string line; std::getline(in, line);) {
    lines.push_back(line);
  }
  return lines;
}

// Runs the script and returns its text, with each expected output replaced by the actual output.
std::string replay(const std::vector<std::string>& lines) {
  ScriptedCluster cluster;
  std::string actual;
  std::vector<std::string> commands;
  bool in_expected_output = false;
  for (const std::string& line : lines) {
    if (in_expected_output) {
      if (!line.empty()) {
        continue;
      }
      in_expected_output = false;
    }
    actual += line + "\n";
    if (line == "----") {
      std::string printed;
      for (const std::string& command : commands) {
        printed += cluster.run(command);
      }
      actual += printed.empty() ? "ok\n" : printed;
      commands.clear();
      in_expected_output = true;
    } else if (!line.empty() && line.front() != '#') {
      commands.push_back(line);
    }
  }
  EXPECT_TRUE(commands.empty()) << "commands without ----";
  return actual;
}

std::string joined(const std::vector<std::string>& lines) {
  std::string text;
  for (const std::string& line : lines) {
    text += line + "\n";
  }
  return text;
}

class Script : public ::testing::TestWithParam<std::string> {};

TEST_P(Script, MatchesExpectedOutput) {
  const std::filesystem::path path = testdata() / (GetParam() + ".txt");
  const std::vector<std::string> lines = lines_of(path);
  // replay() ends every line with a newline, as joined() does, so the two texts can be compared directly.
  const std::string actual = replay(lines);
  EXPECT_EQ(actual.find("BROKEN"), std::string::npos) << actual;
  if (std::getenv("PARLEY_REWRITE") != nullptr) {  // NOLINT(concurrency-mt-unsafe): one thread
    std::ofstream(path) << actual;
    return;
  }
  EXPECT_EQ(joined(lines), actual);
}

INSTANTIATE_TEST_SUITE_P(All, Script, ::testing::ValuesIn(scenario_names()),
                         [](const auto& scenario) { return scenario.param; });

TEST(ScriptedCluster, QuietCommandStillReportsAViolation) {
  ScriptedCluster cluster;
  for (const char* line :
       {"cluster voters=1", "campaign 1", "stabilize quiet=1", "crash 1", "restart 1 lose=1",
        "set-log 1 terms=2",  // Replaces the committed entry 2.
        "campaign 1"}) {
    ASSERT_EQ(cluster.run(line), "") << line;
  }
  EXPECT_EQ(cluster.run("stabilize quiet=1"), "BROKEN: two entries were committed at one index\n");
}

}  // namespace
}  // namespace parley::raft::testing
