// Tests ChatTranscript, which turns messages and events into the lines that `parley chat` prints.
#include "cli/chat/chat_transcript.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace parley::cli {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Optional;

v1::Message message(std::uint64_t id, std::uint64_t sender, std::uint64_t recipient,
                    const std::string& body) {
  v1::Message message;
  message.set_id(id);
  message.set_sender_id(sender);
  message.set_sender(sender == 2 ? "bob" : sender == 3 ? "eve" : "ann");
  message.set_recipient_id(recipient);
  message.set_body(body);
  return message;
}

ChatTranscript transcript_of_ann_and_bob() {
  return ChatTranscript({.own_id = 1, .peer_id = 2, .peer = "bob"});
}

TEST(ChatTranscript, ShowsEachMessageOnlyOnce) {
  ChatTranscript transcript = transcript_of_ann_and_bob();
  EXPECT_THAT(transcript.line_for_message(message(7, 2, 1, "hi")), Optional(HasSubstr("bob: hi")));
  v1::WatchResponse event;
  event.set_position(7);
  *event.mutable_message() = message(7, 2, 1, "hi");
  EXPECT_EQ(transcript.line_for_event(event), std::nullopt);
  EXPECT_THAT(transcript.line_for_message(message(8, 1, 2, "yes?")), Optional(HasSubstr("you: yes?")));
}

TEST(ChatTranscript, MarksMessagesFromBots) {
  ChatTranscript transcript = transcript_of_ann_and_bob();
  v1::Message from_bot = message(7, 2, 1, "hi");
  from_bot.mutable_details()->set_from_bot(true);
  EXPECT_THAT(transcript.line_for_message(from_bot), Optional(HasSubstr("bob (bot): hi")));
}

TEST(ChatTranscript, CollectsIdsOfShownUnreadMessages) {
  ChatTranscript transcript = transcript_of_ann_and_bob();
  v1::Message old = message(5, 2, 1, "old");
  old.set_read(true);
  for (const auto& one : {old, message(6, 1, 2, "own"), message(7, 2, 1, "new")}) {
    EXPECT_TRUE(transcript.line_for_message(one).has_value());
  }
  EXPECT_THAT(transcript.take_unread(), ElementsAre(7));
  EXPECT_THAT(transcript.take_unread(), IsEmpty());
}

TEST(ChatTranscript, OnlyAnnouncesMessagesOfOtherConversations) {
  ChatTranscript transcript = transcript_of_ann_and_bob();
  EXPECT_THAT(transcript.line_for_message(message(7, 3, 1, "psst")), Optional(HasSubstr("eve wrote to you")));
  EXPECT_EQ(transcript.line_for_message(message(8, 1, 3, "what?")), std::nullopt);
  EXPECT_THAT(transcript.take_unread(), IsEmpty());
}

TEST(ChatTranscript, ReportsErasureOnlyOfDisplayedMessages) {
  ChatTranscript transcript = transcript_of_ann_and_bob();
  for (const auto& one : {message(5, 2, 1, "a"), message(6, 1, 2, "b"), message(7, 3, 1, "announced only")}) {
    EXPECT_TRUE(transcript.line_for_message(one).has_value());
  }
  const auto erasure_of = [](std::initializer_list<std::uint64_t> ids) {
    v1::WatchResponse event;
    event.mutable_deleted()->set_conversation_id(3);
    event.mutable_deleted()->mutable_message_ids()->Add(ids.begin(), ids.end());
    return event;
  };
  EXPECT_EQ(transcript.line_for_event(erasure_of({4, 7})), std::nullopt);
  EXPECT_EQ(transcript.line_for_event(erasure_of({4, 5, 6})), "-- 2 messages shown earlier were erased");
  EXPECT_EQ(transcript.line_for_event(erasure_of({6})), "-- a message shown earlier was erased");

  v1::WatchResponse deleted_for_this_account = erasure_of({5});
  deleted_for_this_account.mutable_deleted()->clear_conversation_id();
  EXPECT_EQ(transcript.line_for_event(deleted_for_this_account), std::nullopt);
}

TEST(ChatTranscript, ReportsDeletionOnlyOfThePeersAccountId) {
  ChatTranscript transcript = transcript_of_ann_and_bob();
  v1::WatchResponse gone;
  gone.mutable_account_gone()->set_account_id(9);
  EXPECT_EQ(transcript.line_for_event(gone), std::nullopt);
  gone.mutable_account_gone()->set_account_id(2);
  EXPECT_THAT(transcript.line_for_event(gone), Optional(HasSubstr("the account bob was deleted")));
}

}  // namespace
}  // namespace parley::cli
