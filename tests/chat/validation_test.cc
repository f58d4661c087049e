// Tests the checks of the chat layer that need no state: names and limits, globs, session tokens, and the
// mapping of verdicts to errors.
#include <gmock/gmock.h>
#include <rapidcheck.h>

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "chat/model/account_names.h"
#include "chat/model/command_result.h"
#include "chat/model/errors.h"
#include "chat/model/glob.h"
#include "chat/model/request_validation.h"
#include "chat/model/session_token.h"
#include "chat/query/page_token.h"

namespace parley::chat {
namespace {

using ::testing::ElementsAre;

TEST(Names, AreLowercasedAndValidated) {
  EXPECT_EQ(*check_name("Ada.Love_lace-1"), "ada.love_lace-1");
  EXPECT_EQ(*check_name(std::string(32, 'A')), std::string(32, 'a'));
  for (const std::string& name : {std::string(), std::string(33, 'a'), std::string("a b"), std::string("a\n"),
                                  std::string("\xc3\xa4"), std::string("a\0", 2), std::string("a/b")}) {
    const auto error = check_name(name, "recipient").error();
    EXPECT_EQ(error.code, base::Code::invalid_argument);
    EXPECT_EQ(error.field, "recipient");
    EXPECT_FALSE(error.limit.empty());
  }
}

TEST(Limits, ErrorsNameTheFieldAndTheLimit) {
  EXPECT_TRUE(check_password(std::string(8, 'x')).has_value());
  EXPECT_TRUE(check_password(std::string(128, 'x')).has_value());
  EXPECT_EQ(check_password(std::string(7, 'x')).error().limit, "8 to 128 bytes");
  EXPECT_EQ(check_password(std::string(129, 'x'), "new_password").error().field, "new_password");
  EXPECT_TRUE(check_body(std::string(base::kMaxBodyBytes, 'x')).has_value());
  EXPECT_EQ(check_body("").error().limit, "1 to 16384 bytes");
  EXPECT_EQ(check_body(std::string(base::kMaxBodyBytes + 1, 'x')).error().limit, "1 to 16384 bytes");
  EXPECT_EQ(check_request_id("nonsense").error().field, "request_id");
  EXPECT_EQ(*check_page_size(0), 50);
  EXPECT_EQ(*check_page_size(7), 7);
  EXPECT_EQ(*check_page_size(100'000), 500);
  EXPECT_EQ(check_page_size(-1).error().field, "page_size");
  std::vector<std::uint64_t> ids(1'001, 1);
  EXPECT_EQ(check_message_ids(ids).error().limit, "1 to 1000 ids");
  EXPECT_EQ(check_message_ids({}).error().limit, "1 to 1000 ids");
  ids.resize(1'000);
  EXPECT_THAT(*check_message_ids(ids), ElementsAre(MessageId(1))) << "duplicates are removed";
  ids[5] = 0;
  EXPECT_FALSE(check_message_ids(ids).has_value());
}

TEST(Limits, ErrorMessagesExplainWhatIsWrongWithTheText) {
  EXPECT_EQ(check_body("").error().message, "the message is empty");
  EXPECT_EQ(check_body("\xc3(").error().message, "the text is not UTF-8; save it as UTF-8 and send it again");
  EXPECT_EQ(check_password("short", "new_password").error().message,
            "the new password must be 8 to 128 bytes long, not 5");
  EXPECT_EQ(check_name("max mustermann").error().message,
            "\"max mustermann\" is not a name; a name has 1 to 32 characters from a-z 0-9 . _ -");
  EXPECT_EQ(check_name("", "recipient").error().message,
            "the recipient is empty; a name has 1 to 32 characters from a-z 0-9 . _ -");
  EXPECT_LT(check_name(std::string(100'000, 'a')).error().message.size(), 100U)
      << "the error does not repeat the long name";
}

TEST(Limits, RejectsInvalidUtf8) {
  for (const char* good : {"plain", "\xc3\xa4", "\xe2\x82\xac", "\xf0\x9f\x98\x80", "a\tb\n"}) {
    EXPECT_TRUE(check_body(good).has_value()) << good;
  }
  for (const char* bad :
       {"\xff", "\xc3", "\xc0\xaf", "\xed\xa0\x80", "\xf4\x90\x80\x80", "a\x80", "\xe2\x82"}) {
    EXPECT_EQ(check_body(bad).error().reason, "INVALID_UTF8");
  }
  EXPECT_TRUE(is_utf8(std::string_view("a\0b", 3)));
}

TEST(Globs, SupportWildcardsAndCharacterClasses) {
  const auto matches = [](std::string_view pattern, std::string_view name) {
    return Glob::parse(pattern).value().matches(name);
  };
  EXPECT_TRUE(matches("", "anything"));
  EXPECT_TRUE(matches("*", "a"));
  EXPECT_TRUE(matches("A*A", "ada"));
  EXPECT_FALSE(matches("a*a", "a"));
  EXPECT_TRUE(matches("?da", "ada"));
  EXPECT_FALSE(matches("?da", "da"));
  EXPECT_TRUE(matches("[a-c]x", "bx"));
  EXPECT_FALSE(matches("[a-c]x", "dx"));
  EXPECT_TRUE(matches("[!a-c]x", "dx"));
  EXPECT_TRUE(matches("[^a-c]x", "dx"));
  EXPECT_TRUE(matches("[-a]x", "-x"));
  EXPECT_TRUE(matches("[a-]x", "-x"));
  EXPECT_FALSE(matches("[]]x", "ax"));
  EXPECT_FALSE(matches("\xc3\xa4", "a"));
  EXPECT_EQ(Glob::parse("ab?c")->prefix(), "ab");
  EXPECT_EQ(Glob::parse("*ab")->prefix(), "");
  EXPECT_EQ(Glob::parse("ab")->prefix(), "ab");
  EXPECT_FALSE(Glob::parse("[a").has_value());
  EXPECT_FALSE(Glob::parse("[z-a]").has_value());
  EXPECT_TRUE(Glob::parse(std::string(64, '*')).has_value());
  EXPECT_EQ(check_glob(std::string(65, '*')).error().limit, "64 characters");
  std::string umlauts;
  for (int i = 0; i < 64; ++i) {
    umlauts += "\xc3\xa4";
  }
  EXPECT_TRUE(Glob::parse(umlauts).has_value()) << "64 characters, not bytes";
}

bool reference_match(std::string_view pattern, std::string_view name) {
  if (pattern.empty()) {
    return name.empty();
  }
  if (pattern[0] == '*') {
    return reference_match(pattern.substr(1), name) ||
           (!name.empty() && reference_match(pattern, name.substr(1)));
  }
  return !name.empty() && (pattern[0] == '?' || pattern[0] == name[0]) &&
         reference_match(pattern.substr(1), name.substr(1));
}

TEST(Globs, AgreeWithAReferenceImplementation) {
  EXPECT_TRUE(rc::check([] {
    const auto pattern = *rc::gen::resize(
        10, rc::gen::nonEmpty(rc::gen::container<std::string>(rc::gen::element('a', 'b', '*', '?'))));
    const auto name = *rc::gen::resize(10, rc::gen::container<std::string>(rc::gen::element('a', 'b')));
    const auto glob = Glob::parse(pattern);
    RC_ASSERT(glob.has_value());
    RC_ASSERT(glob->matches(name) == reference_match(pattern, name));
    RC_ASSERT(!glob->matches(name) || name.starts_with(glob->prefix()));
  }));
}

TEST(Tokens, OnlyUnmodifiedTokensOfThisClusterAreAccepted) {
  const TokenKey key = derive_token_key("seed of one cluster");
  const TokenKey other = derive_token_key("seed of another");
  std::array<std::uint8_t, 32> random{};
  random.fill(42);
  const NewToken token = make_token(key, random);
  EXPECT_EQ(token.text.size(), 54U);
  EXPECT_EQ(check_token(key, token.text), token.hash);
  EXPECT_FALSE(check_token(other, token.text).has_value());
  for (std::size_t i = 0; i < token.text.size(); ++i) {
    std::string wrong = token.text;
    wrong[i] = wrong[i] == 'A' ? 'B' : 'A';
    EXPECT_FALSE(check_token(key, wrong).has_value()) << i;
    EXPECT_FALSE(check_token(key, token.text.substr(0, i)).has_value()) << i;
  }
  EXPECT_FALSE(check_token(key, token.text + "A").has_value());
  EXPECT_FALSE(check_token(key, token.text + "=").has_value());
  EXPECT_FALSE(check_token(key, std::string(1'000'000, 'A')).has_value());
  random.fill(43);
  EXPECT_NE(make_token(key, random).hash, token.hash);
}

// The test replaces a "_" in each token with a non-ASCII byte. libsodium 1.0.18 decodes such a byte as "_",
// so without Parley's own check, the changed token would be accepted.
TEST(Tokens, AByteOutsideAsciiIsNotADigit) {
  const auto with_high_byte = [](std::string token) { return token.replace(token.find('_'), 1, "\xc3"); };
  const TokenKey key = derive_token_key("seed");
  std::array<std::uint8_t, 32> random{};
  random.fill(0xff);
  const std::string session_token = make_token(key, random).text;
  EXPECT_TRUE(check_token(key, session_token).has_value());
  EXPECT_FALSE(check_token(key, with_high_byte(session_token)).has_value());

  const std::string page_token = make_id_page_token({}, UINT64_MAX);
  EXPECT_EQ(decode_id_page_token({}, page_token), UINT64_MAX);
  EXPECT_FALSE(decode_id_page_token({}, with_high_byte(page_token)).has_value());
}

TEST(Errors, EveryRefusalHasAReasonAndAMessage) {
  for (auto number = std::to_underlying(kNewestVerdict); number > 0; --number) {
    const base::Error error = error_of(static_cast<Verdict>(number));
    EXPECT_FALSE(error.reason.empty() || error.message.empty()) << int{number};
  }
}

TEST(Errors, RefusalVerdictsMapToErrors) {
  for (const Verdict verdict :
       {Verdict::name_taken, Verdict::no_such_recipient, Verdict::no_such_messages, Verdict::session_ended,
        Verdict::password_rejected, Verdict::request_id_reused, Verdict::request_id_forgotten,
        Verdict::request_id_ahead, Verdict::created_by_earlier_attempt}) {
    CommandResult result;
    result.verdict = verdict;
    result.position = base::Position(8);
    const auto error = to_error(result);
    EXPECT_FALSE(error.reason.empty());
    EXPECT_FALSE(error.message.empty());
    EXPECT_EQ(error.is_final(), is_final(verdict));
    EXPECT_EQ(error.outcome == base::Outcome::unknown, verdict == Verdict::request_id_forgotten);
  }
  EXPECT_DEATH((void)to_error(CommandResult()), "done");
}

}  // namespace
}  // namespace parley::chat
