// Assertion macros for the base::Result of an API call.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "base/error.h"

namespace parley::testing {

// Succeeds if `result` holds a value. Otherwise the failure describes the error.
template <class T>
[[nodiscard]] ::testing::AssertionResult result_holds_value(const base::Result<T>& result) {
  if (result.has_value()) {
    return ::testing::AssertionSuccess();
  }
  return ::testing::AssertionFailure()
         << base::to_string(result.error().code) << ": " << result.error().message;
}

}  // namespace parley::testing

// Unless `result` holds a value, reports its error and returns from the current function.
#define PARLEY_ASSERT_OK(result) ASSERT_TRUE(::parley::testing::result_holds_value(result))

// Expects that the call failed with `expected_code`, the outcome "refused", and a non-empty reason.
#define PARLEY_EXPECT_REFUSED(result, expected_code)                                                       \
  do {                                                                                                     \
    const auto& refused_result = (result);                                                                 \
    EXPECT_FALSE(refused_result.has_value());                                                              \
    if (!refused_result.has_value()) {                                                                     \
      EXPECT_EQ(base::to_string(refused_result.error().code), base::to_string(base::Code::expected_code)); \
      EXPECT_EQ(refused_result.error().outcome, base::Outcome::refused);                                   \
      EXPECT_NE(refused_result.error().reason, "");                                                        \
    }                                                                                                      \
  } while (false)
