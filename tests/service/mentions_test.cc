// Tests of find_mentions(). The web app's tests read the same file of examples.
#include "service/markdown/mentions.h"

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>
#include <gtest/gtest.h>

#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include "base/limits.h"
#include "tests/support/test_environment.h"

namespace parley::service {
namespace {

TEST(MentionsTest, TheSharedExamplesMentionTheListedNames) {
  std::ostringstream json;
  json << std::ifstream(parley::testing::repository_root() / "tests/service/mention_examples.json").rdbuf();
  google::protobuf::ListValue examples;
  ASSERT_TRUE(google::protobuf::util::JsonStringToMessage(json.str(), &examples).ok());
  ASSERT_GT(examples.values_size(), 50);
  for (const google::protobuf::Value& example : examples.values()) {
    const auto& fields = example.struct_value().fields();
    std::vector<std::string> expected;
    for (const google::protobuf::Value& name : fields.at("mentions").list_value().values()) {
      expected.push_back(name.string_value());
    }
    const std::string& text = fields.at("text").string_value();
    EXPECT_EQ(find_mentions(text), expected) << text;
  }
}

TEST(MentionsTest, RepeatedNamesDoNotCountTowardsTheLimit) {
  std::string body;
  for (std::size_t index = 0; index < 2 * base::kMaxMentions; ++index) {
    body += "@ann @user" + std::to_string(index) + " ";
  }
  const std::vector<std::string> names = find_mentions(body);
  ASSERT_EQ(names.size(), base::kMaxMentions + 2);
  EXPECT_EQ(names.back(), "user" + std::to_string(base::kMaxMentions));
}

}  // namespace
}  // namespace parley::service
