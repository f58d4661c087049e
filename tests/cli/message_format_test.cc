// Tests the lines that `parley watch` and `parley chat` print for events.
#include "cli/terminal/message_format.h"

#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>

namespace parley::cli {
namespace {

// `fields` is a WatchResponse in protobuf's text format.
std::string line_for(const std::string& fields) {
  v1::WatchResponse event;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(fields, &event));
  return format_event(event);
}

TEST(FormatEvent, DoesNotClaimThatAUserDeletedTheirOwnAccount) {
  EXPECT_EQ(line_for("account_gone { name: 'erased-7' }"), "the account erased-7 was deleted");
}

TEST(FormatEvent, NamesTheOperatorOnlyForADeletedFile) {
  EXPECT_EQ(line_for("message_changed { message { id: 5 } change: MESSAGE_CHANGE_RETRACTED }"),
            "[5] was erased");
  EXPECT_EQ(line_for("message_changed { message { id: 5 } change: MESSAGE_CHANGE_RETRACTED actor: 'bob' }"),
            "bob deleted [5]");
  EXPECT_EQ(line_for("message_changed { message { id: 5 } change: MESSAGE_CHANGE_FILE_DELETED }"),
            "the operator deleted a file from [5]");
}

TEST(FormatEvent, NamesTheActorOfARoomChangeOnlyIfThereIsOne) {
  const std::string room = "room_changed { room { name: 'ops' member_count: 3 } ";
  EXPECT_EQ(line_for(room + "change: MEMBER_CHANGE_REMOVE account_ids: 4 actor: 'bob' }"),
            "1 account left #ops (changed by bob); the room has 3 members");
  EXPECT_EQ(line_for(room + "change: MEMBER_CHANGE_ADD account_ids: [4, 5] }"),
            "2 accounts joined #ops; the room has 3 members");
  EXPECT_EQ(line_for(room + "actor: 'bob' }"), "bob updated the room #ops");
  EXPECT_EQ(line_for(room + "}"), "Parley updated the room #ops");
}

}  // namespace
}  // namespace parley::cli
