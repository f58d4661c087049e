// Tests the command-line parser: free text, the position of options, lists, error messages and help.
#include "args/command_line.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "args/help.h"
#include "args/value_parsers.h"

namespace parley::args {
namespace {

using ::testing::AllOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Defines a subset of the real command line: parley [--json] [--servers A,B] send|users|read.
class CommandLine : public ::testing::Test {
 protected:
  CommandLine() {
    program_.name = "parley";
    program_.options = {{.name = "--json", .value_name = {}, .help = {}, .parse = flag_into(json_)},
                        {.name = "--servers",
                         .value_name = "HOST:PORT,...",
                         .help = {},
                         .parse = list_of(words_into(servers_)),
                         .is_repeatable = true}};
    Command& send = program_.subcommands.emplace_back(Command{.name = "send"});
    send.arguments = {{.name = "NAME", .help = {}, .parse = text_into(name_)},
                      {.name = "TEXT", .arity = Arity::text, .help = {}, .parse = words_into(text_)}};
    send.options = {{.name = "--recipient-id", .value_name = "ID", .help = {}, .parse = count_into(id_)}};
    Command& users = program_.subcommands.emplace_back(Command{.name = "users"});
    users.arguments = {{.name = "PATTERN", .arity = Arity::optional, .help = {}, .parse = text_into(name_)}};
    Command& read = program_.subcommands.emplace_back(Command{.name = "read"});
    read.arguments = {{.name = "ID", .arity = Arity::many, .help = {}, .parse = integers_into(ids_, 1)}};
  }

  ParsedCommandLine parse_words(const std::vector<std::string>& words) {
    json_ = false;
    id_ = 0;
    name_.clear();
    text_.clear();
    ids_.clear();
    servers_.clear();
    return parse_command_line(program_, words);
  }

  Command program_;
  bool json_ = false;
  std::uint64_t id_ = 0;
  std::string name_;
  std::vector<std::string> text_;
  std::vector<std::uint64_t> ids_;
  std::vector<std::string> servers_;
};

TEST_F(CommandLine, FreeTextIsPassedUnchanged) {
  const std::vector<std::vector<std::string>> texts = {{"[milk, bread]"},
                                                       {"[]"},
                                                       {"[[x]]"},
                                                       {"{}"},
                                                       {"%%"},
                                                       {"I", "like", "C", "++"},
                                                       {"++"},
                                                       {"a,b"},
                                                       {"", "x", ""},
                                                       {"\"quoted\""},
                                                       {"'"},
                                                       {"a=b"},
                                                       {"@file"},
                                                       {"100%"},
                                                       {"$HOME"},
                                                       {"\\n"},
                                                       {"-hello there"},
                                                       {"-5"},
                                                       {"-", "milk"},
                                                       {"-_-"},
                                                       {"->"},
                                                       {"-"},
                                                       {"---"},
                                                       {"--- a ---"},
                                                       {"see", "--", "this", "--json"},
                                                       {"use", "--json", "here"},
                                                       {"try", "-x", "once"},
                                                       {"send", "users"},
                                                       {"--json is an option"},
                                                       {"\xff"},
                                                       {" "}};
  for (const auto& text : texts) {
    SCOPED_TRACE(::testing::PrintToString(text));
    std::vector<std::string> words = {"send", "bob"};
    words.insert(words.end(), text.begin(), text.end());
    EXPECT_EQ(parse_words(words).error, "");
    EXPECT_EQ(text_, text);
    EXPECT_FALSE(json_);
    words.insert(words.begin() + 2, "--");
    words.insert(words.end(), {"--json", "-h"});
    EXPECT_EQ(parse_words(words).error, "") << "words after -- are not options";
    EXPECT_EQ(text_, std::vector<std::string>(words.begin() + 3, words.end()));
    EXPECT_FALSE(json_);
  }
}

TEST_F(CommandLine, OptionsMayPrecedeOrFollowFreeText) {
  for (const std::vector<std::string>& words :
       {std::vector<std::string>{"--json", "send", "bob", "hi", "all"},
        {"send", "--json", "bob", "hi", "all"},
        {"send", "bob", "--json", "hi", "all"},
        {"send", "bob", "hi", "all", "--json"},
        {"send", "bob", "hi", "all", "--recipient-id", "7", "--json=true"},
        {"send", "--recipient-id=7", "--json", "--", "bob", "hi", "all"}}) {
    SCOPED_TRACE(::testing::PrintToString(words));
    EXPECT_EQ(parse_words(words).error, "");
    EXPECT_TRUE(json_);
    EXPECT_EQ(name_, "bob");
    EXPECT_THAT(text_, ElementsAre("hi", "all"));
    EXPECT_EQ(id_, words.size() > 5 ? 7U : 0U);
  }
}

TEST_F(CommandLine, HintAboutTextNamesTheCommandsOwnArguments) {
  program_.subcommands.front().arguments.front().name = "ID";
  EXPECT_THAT(parse_words({"send", "7", "hi", "--jsn"}).error, HasSubstr("parley send ID -- TEXT"));
}

// If the first or last word of the message looks like an option that the command does not have, the parser
// rejects it as a likely typo. The error explains how to send such a word literally, after "--".
TEST_F(CommandLine, RejectsLikelyMistypedOption) {
  for (const std::vector<std::string>& words : {std::vector<std::string>{"send", "bob", "-hello"},
                                                {"send", "bob", "hi", "--jsn"},
                                                {"send", "bob", "hi", "--help"},
                                                {"send", "bob", "--nosuch=1", "hi"}}) {
    SCOPED_TRACE(::testing::PrintToString(words));
    const ParsedCommandLine parsed = parse_words(words);
    EXPECT_EQ(parsed.action, ParseAction::error);
    EXPECT_THAT(parsed.error, HasSubstr("parley send NAME -- TEXT"));
  }
  EXPECT_EQ(parse_words({"users", "-n", "2", "3"}).error, "unexpected arguments: -n 3");
  EXPECT_EQ(parse_words({"--jsn", "send", "bob", "hi"}).error,
            "unexpected arguments: --jsn; did you mean --json?");
  EXPECT_THAT(parse_words({"send", "bob", "hi", "--recipient-id"}).error,
              AllOf(HasSubstr("--recipient-id needs a value"), HasSubstr("-- TEXT")));
  EXPECT_EQ(parse_words({"send", "bob", "--"}).error, "TEXT is required");
}

TEST_F(CommandLine, PatternsArePassedUnchanged) {
  for (const char* const pattern : {"[ab]*", "[ab]", "a,b", "{}", "-*", "", "++"}) {
    EXPECT_EQ(parse_words({"users", pattern}).error, "");
    EXPECT_EQ(name_, pattern);
  }
}

TEST_F(CommandLine, ArgumentMayTakeManyWords) {
  EXPECT_EQ(parse_words({"read", "12", "--json", "15,16"}).error, "");
  EXPECT_THAT(ids_, ElementsAre(12, 15, 16));
  EXPECT_EQ(parse_words({"read"}).error, "ID is required");
}

TEST_F(CommandLine, OnlyARepeatableOptionMayBeRepeated) {
  EXPECT_EQ(parse_words({"--servers", "a:1, b:2", "users", "--servers", "c:3"}).error, "");
  EXPECT_THAT(servers_, ElementsAre("a:1", "b:2", "c:3"));
  EXPECT_EQ(parse_words({"send", "--recipient-id=1", "--recipient-id=1", "bob", "hi"}).error,
            "--recipient-id was given more than once");
}

TEST_F(CommandLine, HelpDescribesThePrecedingCommand) {
  const ParsedCommandLine all = parse_words({"--help"});
  EXPECT_EQ(all.action, ParseAction::help);
  EXPECT_THAT(format_help(all.path), HasSubstr("\nSubcommands:\n  send"));
  const ParsedCommandLine send = parse_words({"send", "bob", "--help"});
  EXPECT_EQ(send.action, ParseAction::help);
  EXPECT_THAT(format_help(send.path), HasSubstr("Usage: parley send [OPTIONS] NAME TEXT..."));
  EXPECT_THAT(text_, IsEmpty());
}

}  // namespace
}  // namespace parley::args
