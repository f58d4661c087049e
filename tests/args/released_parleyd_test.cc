// Tests that parleyd still parses command lines as its released versions did. parleyd uses the argument
// parser's Syntax::legacy mode for that purpose. The expected results are those of the released program.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "parleyd/command_line.h"

namespace parley::parleyd {
namespace {

struct ReleasedLine {
  std::vector<std::string> words;
  std::string result;  // In the form that result_of() returns.
};

// Returns the settings as "key=text key=text", or "help", "version" or "exit N".
std::string result_of(const std::vector<std::string>& words) {
  const auto settings = read_settings(words);
  if (!settings) {
    const EarlyExit& early_exit = settings.error();
    if (early_exit.exit_code != 0) {
      return "exit " + std::to_string(early_exit.exit_code);
    }
    return early_exit.text.contains("Usage: ") ? "help" : "version";
  }
  std::string result;
  for (const auto& [key, setting] : *settings) {
    result += (result.empty() ? "" : " ") + key + "=" + setting.text;
  }
  return result;
}

void expect_results(const std::vector<ReleasedLine>& lines) {
  for (const ReleasedLine& line : lines) {
    EXPECT_EQ(result_of(line.words), line.result) << ::testing::PrintToString(line.words);
  }
}

TEST(ReleasedParleyd, Values) {
  expect_results({{{}, ""},
                  {{"--id", "3", "--data=a=b"}, "data=a=b id=3"},
                  {{"--data=", "d"}, "data=d"},
                  {{"--data=--id"}, "data=--id"},
                  {{"--data", "-"}, "data=-"},
                  {{"--data", "-1"}, "data=-1"},
                  {{"--data", "---"}, "data=---"},
                  {{"--data", "++"}, "data=++"},
                  {{"--data", "[a, b]"}, "data=[a, b]"},
                  {{"--data", "check-config"}, "data=check-config"},
                  {{"--data", "--id", "3"}, "exit 2"},
                  {{"--data", "-_-"}, "exit 2"},
                  {{"--data", ""}, "exit 2"},
                  {{"--data="}, "exit 2"},
                  {{"--data"}, "exit 2"},
                  {{"--data", "a", "b"}, "exit 2"}});
}

TEST(ReleasedParleyd, RepeatedFlags) {
  expect_results({{{"--data", "a", "--data", "b"}, "data=b"},
                  {{"--data", "--data", "b"}, "data=b"},
                  {{"--data", "a", "--data"}, "exit 2"},
                  {{"--join", "a:1", "--join", "a:1"}, "join=a:1"},
                  {{"--join", "a:1", "--join", "b:1"}, "exit 2"},
                  {{"--join", "--join", "a:1"}, "exit 2"},
                  {{"--insecure", "--insecure=false"}, ""},
                  {{"--insecure=maybe", "--insecure"}, "insecure=true"},
                  {{"--insecure", "--insecure=maybe"}, "exit 2"}});
}

TEST(ReleasedParleyd, BooleanSpellings) {
  for (const std::string value :
       {"", "true", "TRUE", "on", "Yes", "enable", "t", "Y", "+", "1", "42", "2x", "{}"}) {
    expect_results({{{"--insecure=" + value}, "insecure=true"}});
  }
  for (const std::string value : {"false", "False", "off", "no", "DISABLE", "f", "N", "-", "0", "00", "-1"}) {
    expect_results({{{"--insecure=" + value}, ""}});
  }
  expect_results(
      {{{"--insecure=enabled"}, "exit 2"}, {{"--insecure=x"}, "exit 2"}, {{"--insecure", "true"}, "exit 2"}});
}

TEST(ReleasedParleyd, OtherWords) {
  expect_results({{{"check-config", "--id", "2"}, "check-config=true id=2"},
                  {{"--insecure", "check-config", "check-config"}, "check-config=true insecure=true"},
                  {{"--data", "d", "--", "--id", "2"}, "data=d id=2"},
                  {{"--data=d", "--"}, "exit 2"},
                  {{"--", "check-config"}, "exit 2"},
                  {{"--dat", "d"}, "exit 2"},
                  {{"--DATA", "d"}, "exit 2"},
                  {{"--no-insecure"}, "exit 2"},
                  {{"help"}, "exit 2"}});
}

TEST(ReleasedParleyd, HelpAndVersion) {
  expect_results({{{"-h"}, "help"},
                  {{"-help"}, "help"},
                  {{"--help=false"}, "help"},
                  {{"--unknown", "--help"}, "help"},
                  {{"--data", "--help"}, "help"},
                  {{"--help", "--insecure=maybe"}, "exit 2"},
                  {{"--", "--help"}, "exit 2"},
                  {{"--help", "--version"}, "version"},
                  {{"--insecure=maybe", "--version"}, "version"},
                  {{"--version=false", "--id", "2"}, "id=2"},
                  {{"--version=maybe"}, "exit 2"}});
}

}  // namespace
}  // namespace parley::parleyd
