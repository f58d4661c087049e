// Tests the command-line parser: free text, the position of options, lists, error messages and help.
#include "cli/args/command_line.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "cli/args/value_parsers.h"

namespace parley::cli {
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
    program_.options = {{.name = "--json", .value = {}, .about = {}, .take = flag_into(json_)},
                        {.name = "--servers",
                         .value = "HOST:PORT,...",
                         .about = {},
                         .take = addresses_into(servers_),
                         .is_list = true}};
    Command& send = program_.commands.emplace_back(Command{.name = "send"});
    send.arguments = {{.name = "NAME", .about = {}, .take = text_into(name_)},
                      {.name = "TEXT", .arity = Arity::text, .about = {}, .take = words_into(text_)}};
    send.options = {{.name = "--recipient-id", .value = "ID", .about = {}, .take = count_into(id_)}};
    Command& users = program_.commands.emplace_back(Command{.name = "users"});
    users.arguments = {{.name = "PATTERN", .arity = Arity::optional, .about = {}, .take = text_into(name_)}};
    Command& read = program_.commands.emplace_back(Command{.name = "read"});
    read.arguments = {{.name = "ID", .arity = Arity::many, .about = {}, .take = ids_into(ids_)}};
  }

  Parsed parse_words(const std::vector<std::string>& words) {
    json_ = false;
    id_ = 0;
    name_.clear();
    text_.clear();
    ids_.clear();
    servers_.clear();
    return parse(program_, words);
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
    EXPECT_EQ(parse_words(words).mistake, "");
    EXPECT_EQ(text_, text);
    EXPECT_FALSE(json_);
    words.insert(words.begin() + 2, "--");
    words.insert(words.end(), {"--json", "-h"});
    EXPECT_EQ(parse_words(words).mistake, "") << "after -- nothing is an option";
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
    EXPECT_EQ(parse_words(words).mistake, "");
    EXPECT_TRUE(json_);
    EXPECT_EQ(name_, "bob");
    EXPECT_THAT(text_, ElementsAre("hi", "all"));
    EXPECT_EQ(id_, words.size() > 5 ? 7U : 0U);
  }
}

// Such a word must not be sent as text. The error explains how to send it literally, after "--".
TEST_F(CommandLine, RejectsLikelyMistypedOption) {
  for (const std::vector<std::string>& words : {std::vector<std::string>{"send", "bob", "-hello"},
                                                {"send", "bob", "hi", "--jsn"},
                                                {"send", "bob", "hi", "--help"},
                                                {"send", "bob", "--nosuch=1", "hi"}}) {
    SCOPED_TRACE(::testing::PrintToString(words));
    const Parsed parsed = parse_words(words);
    EXPECT_EQ(parsed.wish, Wish::mistake);
    EXPECT_THAT(parsed.mistake, HasSubstr("parley send NAME -- TEXT"));
  }
  EXPECT_EQ(parse_words({"users", "-n", "2", "3"}).mistake, "not expected: -n 3");
  EXPECT_EQ(parse_words({"--jsn", "send", "bob", "hi"}).mistake, "not expected: --jsn; did you mean --json?");
  EXPECT_THAT(parse_words({"send", "bob", "hi", "--recipient-id"}).mistake,
              AllOf(HasSubstr("--recipient-id needs a value"), HasSubstr("-- TEXT")));
  EXPECT_EQ(parse_words({"send", "bob", "--"}).mistake, "TEXT is required; - reads it from standard input");
}

TEST_F(CommandLine, PatternsArePassedUnchanged) {
  for (const char* const pattern : {"[ab]*", "[ab]", "a,b", "{}", "-*", "", "++"}) {
    EXPECT_EQ(parse_words({"users", pattern}).mistake, "");
    EXPECT_EQ(name_, pattern);
  }
}

TEST_F(CommandLine, AcceptsIdsWithBracketsAndCommas) {
  EXPECT_EQ(parse_words({"read", "[12]", "15,", "16, 17", "18"}).mistake, "");
  EXPECT_THAT(ids_, ElementsAre(12, 15, 16, 17, 18));
  EXPECT_THAT(parse_words({"read", "[]"}).mistake, HasSubstr("\"[]\" is not a whole number"));
  EXPECT_THAT(parse_words({"read", "1", ""}).mistake, HasSubstr("\"\" is not a whole number"));
}

TEST_F(CommandLine, ServerListMayContainSpaces) {
  EXPECT_EQ(parse_words({"--servers", "a:1, b:2", "users", "--servers", " [::1]:3 "}).mistake, "");
  EXPECT_THAT(servers_, ElementsAre("a:1", "b:2", "[::1]:3"));
  EXPECT_THAT(parse_words({"--servers", "a b:1", "users"}).mistake,
              HasSubstr("there is a space in \"a b:1\""));
  EXPECT_THAT(parse_words({"--servers", " ", "users"}).mistake, HasSubstr("an address is missing"));
}

TEST_F(CommandLine, HelpDescribesThePrecedingCommand) {
  const Parsed all = parse_words({"--help"});
  EXPECT_EQ(all.wish, Wish::help);
  EXPECT_THAT(help_of(all.path), HasSubstr("\nSubcommands:\n  send"));
  const Parsed send = parse_words({"send", "bob", "--help"});
  EXPECT_EQ(send.wish, Wish::help);
  EXPECT_THAT(help_of(send.path), HasSubstr("Usage: parley send [OPTIONS] NAME TEXT..."));
  EXPECT_THAT(text_, IsEmpty());
}

}  // namespace
}  // namespace parley::cli
