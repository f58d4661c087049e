// Tests the "did you mean" suggestions for mistyped commands and flags.
#include "base/text/closest_name.h"

#include <gtest/gtest.h>

namespace parley::base {
namespace {

TEST(ClosestName, SuggestsNameOnlyForLikelyTypos) {
  const std::vector<std::string_view> names = {"inbox", "send", "--client", "--json"};
  for (const auto& [typed, meant] :
       {std::pair("inbxo", "inbox"), std::pair("sned", "send"), std::pair("sendd", "send"),
        std::pair("-client", "--client"), std::pair("--jsn", "--json"), std::pair("INBOX", "inbox")}) {
    EXPECT_EQ(closest_name(typed, names), meant);
  }
  for (const char* const typed : {"", "x", "bend it", "--port", "list", "seeds"}) {
    EXPECT_EQ(closest_name(typed, names), std::nullopt) << typed;
  }
  EXPECT_EQ(closest_name("send", {}), std::nullopt);
}

}  // namespace
}  // namespace parley::base
