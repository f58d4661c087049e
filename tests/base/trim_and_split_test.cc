// Tests splitting a comma-separated list.
#include "base/text/trim_and_split.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace parley::base {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

TEST(SplitList, TrimsWhitespaceAroundItems) {
  EXPECT_THAT(split_list("a:1,b:2"), ElementsAre("a:1", "b:2"));
  EXPECT_THAT(split_list(" a:1,  b:2\t,\n  c:3\r\n"), ElementsAre("a:1", "b:2", "c:3"));
  EXPECT_THAT(split_list("a:1,\u00a0b:2"), ElementsAre("a:1", "b:2"));
  EXPECT_THAT(split_list("a b:1"), ElementsAre("a b:1"));
}

TEST(SplitList, SkipsEmptyItems) {
  EXPECT_THAT(split_list("a:1,"), ElementsAre("a:1"));
  EXPECT_THAT(split_list("a:1, ,b:2"), ElementsAre("a:1", "b:2"));
  EXPECT_THAT(split_list(""), IsEmpty());
  EXPECT_THAT(split_list(" , "), IsEmpty());
}

}  // namespace
}  // namespace parley::base
