#include "base/text/shell_quoting.h"

#include <gtest/gtest.h>

namespace parley::base {
namespace {

TEST(ShellQuoting, QuotesEmptyTextAndTextThatAShellWouldExpand) {
  EXPECT_EQ(quote_for_shell(""), "''");
  EXPECT_EQ(quote_for_shell("#ops $HOME *"), "'#ops $HOME *'");
}

TEST(ShellQuoting, EscapesSingleQuotesOutsideTheQuotes) {
  EXPECT_EQ(quote_for_shell("Ann's"), R"('Ann'\''s')");
}

TEST(ShellQuoting, OmitsTheQuotesOnlyForPlainText) {
  EXPECT_EQ(quote_for_shell_if_needed("/etc/parley/ca.pem"), "/etc/parley/ca.pem");
  EXPECT_EQ(quote_for_shell_if_needed("a:1,b:2"), "a:1,b:2");
  EXPECT_EQ(quote_for_shell_if_needed("My Files/ca.pem"), "'My Files/ca.pem'");
  EXPECT_EQ(quote_for_shell_if_needed(""), "''");
}

}  // namespace
}  // namespace parley::base
