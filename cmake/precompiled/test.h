// The default precompiled header for tests. A test target uses it if none of the more specific headers in
// this folder fits.
#pragma once

#include "standard.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#ifdef __clang__
namespace parley_precompiled {

inline void instantiate_test(const std::string& text, const std::vector<std::string>& texts) {
  EXPECT_EQ(text, text);
  EXPECT_EQ(text.size(), 1U);
  EXPECT_EQ(text.size(), texts.size());
  EXPECT_THAT(text, ::testing::HasSubstr("text"));
  EXPECT_THAT(text, ::testing::Not(::testing::HasSubstr(text)));
  EXPECT_THAT(text, ::testing::StartsWith("text"));
  EXPECT_THAT(texts, ::testing::ElementsAre("text"));
  EXPECT_THAT(texts, ::testing::IsEmpty());
}

}  // namespace parley_precompiled
#endif
