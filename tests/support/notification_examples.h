// Reads notification_examples.json. Web Push, the CLI and the web app each implement the notification rules,
// and the tests of all three use that file so that the implementations cannot drift apart.
//
// Each example gives a user's settings for a conversation. A test applies those settings, sends one message
// of each of the following kinds in this order, and checks which of them notify the user:
// - "plain": an ordinary message.
// - "mention" and "@all": a mention of the user's name, and of everybody. Only rooms and groups have these.
// - "quote": a message that quotes one of the user's messages.
// - "own thread": a thread-only reply to the user's message. The user follows that thread automatically.
// - "other thread": a thread-only reply to another account's message.
#pragma once

#include <google/protobuf/struct.pb.h>
#include <google/protobuf/util/json_util.h>
#include <gtest/gtest.h>

#include <ostream>
#include <string>
#include <vector>

#include "tests/support/read_file_or_empty.h"
#include "tests/support/test_environment.h"

namespace parley::testing {

struct NotificationExample {
  std::string conversation;  // "room", "group" or "direct".
  std::string level;         // "default", "all", "mentions" or "nothing".
  bool is_muted = false;
  std::vector<std::string> notifying_kinds;

  [[nodiscard]] bool is_direct() const { return conversation == "direct"; }
  [[nodiscard]] bool is_group() const { return conversation == "group"; }

  friend std::ostream& operator<<(std::ostream& out, const NotificationExample& example) {
    return out << (example.is_muted ? "muted " : "") << example.conversation << " at the level "
               << example.level;
  }
};

inline std::vector<NotificationExample> notification_examples() {
  const std::string json = read_file_or_empty(repository_root() / "tests/support/notification_examples.json");
  google::protobuf::ListValue rows;
  EXPECT_TRUE(google::protobuf::util::JsonStringToMessage(json, &rows).ok());
  std::vector<NotificationExample> examples;
  for (const google::protobuf::Value& row : rows.values()) {
    const auto& fields = row.struct_value().fields();
    NotificationExample& example = examples.emplace_back();
    example.conversation = fields.at("conversation").string_value();
    example.level = fields.at("level").string_value();
    example.is_muted = fields.at("muted").bool_value();
    for (const google::protobuf::Value& kind : fields.at("notifies").list_value().values()) {
      example.notifying_kinds.push_back(kind.string_value());
    }
  }
  EXPECT_FALSE(examples.empty());
  return examples;
}

}  // namespace parley::testing
