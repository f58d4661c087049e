// Tests sending, listing, marking and deleting direct messages in the state machine. See docs/api.md, and
// scenarios J15 and J21 in tests/scenarios.md.
#include <gmock/gmock.h>

#include "base/limits.h"
#include "chat/model/errors.h"
#include "tests/chat/chat_harness.h"

namespace parley::chat {
namespace {

using testing::ChatHarness;
using testing::conversation_with;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using testing::User;

std::vector<std::pair<std::string, std::uint32_t>> unread(ChatHarness& harness, const User& user) {
  std::vector<std::pair<std::string, std::uint32_t>> counts;
  const auto page = harness.read().unread_counts(user.id, {});
  std::uint64_t total = 0;
  for (const UnreadCount& row : page.value().page.items) {
    counts.emplace_back(row.peer_name, row.unread_count);
    total += row.unread_count;
  }
  EXPECT_EQ(page->total, total);
  return counts;
}

struct Messages : ::testing::Test {
  ChatHarness harness;
  User ada = harness.create_account("ada");
  User bob = harness.create_account("bob");
  User eve = harness.create_account("eve");
};

TEST_F(Messages, SentMessagesAppearInInboxAndConversation) {
  const auto sent = harness.try_send(ada, "bob", "hi bob");
  EXPECT_EQ(sent.verdict, Verdict::done);
  EXPECT_EQ(sent.message.id.value(), harness.position().value());
  EXPECT_EQ(sent.position, harness.position());
  EXPECT_EQ(sent.message.sender_name, "ada");
  EXPECT_EQ(sent.message.recipient_name, "bob");
  EXPECT_EQ(sent.message.sent_at_unix_ms, harness.timestamp().wall_unix_ms);
  EXPECT_FALSE(sent.message.read);
  const MessageId answer = harness.send(bob, ada, "hi ada");

  EXPECT_THAT(harness.message_ids(bob), ElementsAre(sent.message.id));
  EXPECT_THAT(harness.message_ids(ada), ElementsAre(answer));
  EXPECT_THAT(harness.message_ids(ada, conversation_with("bob")), ElementsAre(sent.message.id, answer));
  EXPECT_THAT(harness.message_ids(ada, {.conversation = sent.message.conversation}),
              ElementsAre(sent.message.id, answer));
  EXPECT_THAT(harness.message_ids(bob, conversation_with("ada")), ElementsAre(sent.message.id, answer));
  EXPECT_THAT(harness.message_ids(bob, {.peer = "ada", .newest_first = true}),
              ElementsAre(answer, sent.message.id));
  const auto seen_by_bob = harness.messages(bob, conversation_with("ada"));
  EXPECT_EQ(seen_by_bob[0].body, "hi bob");
  EXPECT_EQ(seen_by_bob[0].request_id, "") << "shown to its author only";
  EXPECT_EQ(harness.messages(ada, conversation_with("bob"))[0].request_id, sent.message.request_id);
}

TEST_F(Messages, RejectsUnknownRecipient) {
  const auto result = harness.try_send(ada, "nobody");
  EXPECT_EQ(result.verdict, Verdict::no_such_recipient);
  const auto error = to_error(result);
  EXPECT_EQ(error.code, base::Code::not_found);
  EXPECT_EQ(error.message, "Recipient does not exist.");
  EXPECT_EQ(error.position, harness.position());
  EXPECT_EQ(error.outcome, base::Outcome::refused);
}

TEST_F(Messages, OnlyParticipantsCanAccessAConversation) {
  const auto sent = harness.try_send(ada, "bob");
  EXPECT_EQ(harness.read().messages(eve.id, {.conversation = sent.message.conversation}).error(),
            conversation_not_found());
  EXPECT_EQ(harness.read().messages(eve.id, {.conversation = ConversationId(999)}).error(),
            conversation_not_found());
  EXPECT_EQ(harness.mark_read(eve, {sent.message.id}).verdict, Verdict::no_such_messages);
  EXPECT_EQ(harness.delete_messages(eve, {sent.message.id}).verdict, Verdict::no_such_messages);
  EXPECT_EQ(to_error(harness.mark_read(ada, {sent.message.id})).code, base::Code::not_found)
      << "only the recipient can mark a message as read";
  EXPECT_FALSE(harness.messages(ada, conversation_with("bob"))[0].read);
  EXPECT_EQ(harness.read().messages(eve.id, conversation_with("nobody")).error(), account_not_found("peer"));
  EXPECT_THAT(harness.message_ids(eve, conversation_with("ada")), IsEmpty());
  EXPECT_EQ(
      harness.read().messages(ada.id, {.peer = "bob", .conversation = sent.message.conversation}).error(),
      both_peer_and_conversation());
}

TEST_F(Messages, ReadMarkIsVisibleToSenderAndRecipient) {
  const MessageId one = harness.send(ada, bob);
  const MessageId two = harness.send(ada, bob);
  const MessageId other = harness.send(bob, ada);
  EXPECT_EQ(unread(harness, bob), (std::vector<std::pair<std::string, std::uint32_t>>{{"ada", 2}}));
  const auto marked = harness.mark_read(bob, {two, other, MessageId(12345), one});
  EXPECT_EQ(marked.verdict, Verdict::done);
  EXPECT_THAT(marked.message_ids, ElementsAre(two, one)) << "in the order of the request";
  EXPECT_TRUE(harness.messages(ada, conversation_with("bob"))[0].read);
  EXPECT_THAT(unread(harness, bob), IsEmpty());
  EXPECT_THAT(harness.message_ids(bob, {.unread_only = true}), IsEmpty());
  EXPECT_THAT(harness.message_ids(ada, {.unread_only = true}), ElementsAre(other));
  EXPECT_THAT(harness.mark_read(bob, {one}).message_ids, ElementsAre(one))
      << "repeating the command succeeds and changes nothing";
}

TEST_F(Messages, MessageToSelfIsAlreadyRead) {
  const MessageId note = harness.send(ada, ada, "note");
  EXPECT_THAT(harness.message_ids(ada), ElementsAre(note));
  EXPECT_THAT(harness.message_ids(ada, conversation_with("ada")), ElementsAre(note));
  EXPECT_TRUE(harness.messages(ada)[0].read);
  EXPECT_THAT(unread(harness, ada), IsEmpty());
  EXPECT_THAT(harness.mark_read(ada, {note}).message_ids, ElementsAre(note));
  EXPECT_EQ(harness.read().conversations(ada.id, {})->items.size(), 1U);
  EXPECT_EQ(harness.delete_messages(ada, {note}).verdict, Verdict::done);
  EXPECT_THAT(harness.message_ids(ada), IsEmpty());
  EXPECT_THAT(harness.read().conversations(ada.id, {})->items, IsEmpty());
}

TEST_F(Messages, DeletionHidesAMessageOnlyFromTheCaller) {
  const MessageId one = harness.send(ada, bob);
  const MessageId two = harness.send(ada, bob);
  EXPECT_THAT(harness.delete_messages(bob, {one}).message_ids, ElementsAre(one));
  EXPECT_THAT(harness.message_ids(bob), ElementsAre(two));
  EXPECT_THAT(harness.message_ids(ada, conversation_with("bob")), ElementsAre(one, two));
  EXPECT_EQ(unread(harness, bob), (std::vector<std::pair<std::string, std::uint32_t>>{{"ada", 1}}));
  EXPECT_EQ(harness.mark_read(bob, {one}).verdict, Verdict::no_such_messages);
  EXPECT_EQ(harness.delete_messages(bob, {one}).verdict, Verdict::no_such_messages);
  EXPECT_THAT(harness.delete_messages(ada, {one, two}).message_ids, ElementsAre(one, two));
  EXPECT_THAT(harness.message_ids(ada, conversation_with("bob")), IsEmpty());
  EXPECT_THAT(harness.message_ids(bob), ElementsAre(two))
      << "the recipient still has what the sender deleted";
  EXPECT_EQ(harness.mark_read(bob, {two}).verdict, Verdict::done);
  EXPECT_THAT(harness.delete_messages(bob, {two}).message_ids, ElementsAre(two));
  EXPECT_EQ(harness.dump_state().find("hello"), std::string::npos)
      << "the row is removed when its last viewer deletes it";
}

TEST_F(Messages, PagingContinuesWhileMessagesAreSentAndDeleted) {
  std::vector<MessageId> sent;
  for (int i = 0; i < 7; ++i) {
    sent.push_back(harness.send(i % 2 == 0 ? ada : eve, bob));
  }
  MessageQuery query{.page = {.page_size = 3}};
  auto page = harness.read().messages(bob.id, query);
  ASSERT_EQ(page->items.size(), 3U);
  EXPECT_EQ(page->items[2].id, sent[2]);
  (void)harness.delete_messages(bob, {sent[2], sent[3]});
  const MessageId late = harness.send(ada, bob);
  query.page.page_token = page->next_page_token;
  page = harness.read().messages(bob.id, query);
  EXPECT_EQ(page->items[0].id, sent[4]);
  EXPECT_EQ(page->items[2].id, sent[6]);
  query.page.page_token = page->next_page_token;
  page = harness.read().messages(bob.id, query);
  ASSERT_EQ(page->items.size(), 1U);
  EXPECT_EQ(page->items[0].id, late);
  EXPECT_EQ(page->next_page_token, "");
}

TEST_F(Messages, PageTokensAreBoundToAccountQueryAndCluster) {
  (void)harness.send(ada, bob);
  (void)harness.send(ada, bob);
  (void)harness.send(bob, ada);
  (void)harness.send(bob, ada);
  const auto token = harness.read().messages(bob.id, {.page = {.page_size = 1}})->next_page_token;
  ASSERT_NE(token, "");
  const PageRequest page{.page_size = 1, .page_token = token};
  EXPECT_TRUE(harness.read().messages(bob.id, {.page = page}).has_value());
  EXPECT_EQ(harness.read().messages(ada.id, {.page = page}).error(), bad_page_token());
  EXPECT_EQ(harness.read().messages(bob.id, {.unread_only = true, .page = page}).error(), bad_page_token());
  EXPECT_EQ(harness.read().messages(bob.id, {.newest_first = true, .page = page}).error(), bad_page_token());
  EXPECT_EQ(harness.read().messages(bob.id, {.peer = "ada", .page = page}).error(), bad_page_token());
  EXPECT_EQ(harness.read().conversations(bob.id, page).error(), bad_page_token());
  EXPECT_EQ(harness.read().messages(bob.id, {.page = {.page_token = "garbage"}}).error(), bad_page_token());
  EXPECT_EQ(harness.read().messages(bob.id, {.page = {.page_token = std::string(4'000, 'A')}}).error(),
            bad_page_token());
  // Scenario J15 of tests/scenarios.md: another cluster refuses the page token, even if its state was
  // bootstrapped with the same random bytes and has applied the same commands.
  StateOptions options{.path = harness.path() + ".other"};
  const auto other = StateMachine::open(options);
  ASSERT_TRUE((*other)->apply_bootstrap(Position(1), base::ClusterId{{9}}, std::string(32, 's')).has_value());
  for (std::size_t i = 2; i <= harness.position().value(); ++i) {
    const auto& entry = harness.log()[i - 1];
    ASSERT_TRUE((*other)->apply(Position(i), entry.timestamp, entry.command).has_value());
  }
  ASSERT_TRUE((*other)->commit().has_value());
  const auto reader = Reader::open(options);
  ASSERT_TRUE((*reader)->begin().has_value());
  EXPECT_EQ((*reader)->messages(bob.id, {.page = page}).error(), bad_page_token());
}

TEST_F(Messages, PageEndsAtOneMebibyte) {
  const std::string body(base::kMaxBodyBytes, 'x');
  for (int i = 0; i < 70; ++i) {
    (void)harness.send(ada, bob, body);
  }
  const auto page = harness.read().messages(bob.id, {.page = {.page_size = 500}});
  std::size_t size_bytes = 0;
  for (const Message& message : page->items) {
    size_bytes += message.body.size();
  }
  EXPECT_LE(size_bytes, base::kMaxPageBytes + base::kMaxBodyBytes);
  EXPECT_GT(page->items.size(), 60U);
  EXPECT_NE(page->next_page_token, "");
  const auto rest =
      harness.read().messages(bob.id, {.page = {.page_size = 500, .page_token = page->next_page_token}});
  EXPECT_EQ(page->items.size() + rest->items.size(), 70U);
}

TEST_F(Messages, ListsConversationsNewestFirst) {
  (void)harness.send(ada, bob, "one");
  (void)harness.send(eve, ada, "two");
  (void)harness.send(ada, ada, "three");
  const auto first = harness.read().conversations(ada.id, {.page_size = 2});
  ASSERT_EQ(first->items.size(), 2U);
  EXPECT_EQ(first->items[0].peer_name, "ada");
  EXPECT_EQ(first->items[0].last_message.body, "three");
  EXPECT_EQ(first->items[1].peer_name, "eve");
  EXPECT_EQ(first->items[1].unread_count, 1U);
  // Between the two pages, a new message arrives in a conversation that has not been listed yet. The
  // conversation keeps its place in the order, but shows the new message.
  (void)harness.send(bob, ada, "four");
  const auto second =
      harness.read().conversations(ada.id, {.page_size = 2, .page_token = first->next_page_token});
  ASSERT_EQ(second->items.size(), 1U);
  EXPECT_EQ(second->items[0].peer_name, "bob");
  EXPECT_EQ(second->items[0].last_message.body, "four");
  EXPECT_EQ(second->next_page_token, "");
}

TEST_F(Messages, ListsUnreadCountsInPages) {
  (void)harness.send(bob, ada);
  (void)harness.send(eve, ada);
  (void)harness.send(eve, ada);
  const auto first = harness.read().unread_counts(ada.id, {.page_size = 1});
  ASSERT_EQ(first->page.items.size(), 1U);
  EXPECT_EQ(first->total, 3U);
  const auto second =
      harness.read().unread_counts(ada.id, {.page_size = 1, .page_token = first->page.next_page_token});
  ASSERT_EQ(second->page.items.size(), 1U);
  EXPECT_NE(first->page.items[0].peer_name, second->page.items[0].peer_name);
  EXPECT_EQ(second->page.next_page_token, "");
}

TEST_F(Messages, MessagesToADeletedAccountAreHiddenBeforeTheSweep) {
  const MessageId to_bob = harness.send(ada, bob, "to bob");
  const MessageId from_bob = harness.send(bob, ada, "from bob");
  const auto conversation = harness.messages(ada, conversation_with("bob"))[0].conversation;
  (void)harness.delete_account(bob);
  // The loop checks the same views twice: before the sweep and after it.
  EXPECT_TRUE(harness.machine().has_sweep_work());
  for (int i = 0; i < 2; ++i) {
    EXPECT_THAT(harness.message_ids(ada), ElementsAre(from_bob));
    EXPECT_THAT(harness.message_ids(ada, {.conversation = conversation}), ElementsAre(from_bob));
    const auto conversations = harness.read().conversations(ada.id, {});
    ASSERT_EQ(conversations->items.size(), 1U);
    EXPECT_TRUE(conversations->items[0].is_peer_deleted);
    EXPECT_EQ(conversations->items[0].peer_name, "bob");
    EXPECT_EQ(conversations->items[0].last_message.body, "from bob");
    EXPECT_EQ(unread(harness, ada), (std::vector<std::pair<std::string, std::uint32_t>>{{"bob", 1}}));
    EXPECT_EQ(harness.delete_messages(ada, {to_bob}).verdict, Verdict::no_such_messages);
    (void)harness.sweep_all();
  }
  EXPECT_EQ(harness.dump_state().find("to bob"), std::string::npos);
  EXPECT_EQ(harness.try_send(ada, "bob").verdict, Verdict::no_such_recipient);
  EXPECT_EQ(harness.mark_read(ada, {from_bob}).verdict, Verdict::done);
  EXPECT_EQ(harness.delete_messages(ada, {from_bob}).verdict, Verdict::done);
  EXPECT_EQ(harness.dump_state().find("from bob"), std::string::npos);
}

TEST_F(Messages, J21_RejectsReplyToAnAccountWhoseNameWasReused) {
  const auto sent = harness.try_send(bob, "ada");
  (void)harness.delete_account(bob);
  const User other = harness.create_account("bob");
  const auto reply = harness.apply(SendMessage{.request = harness.new_request_key(),
                                               .principal = ada.principal(),
                                               .recipient = "bob",
                                               .recipient_id = bob.id,
                                               .body = "for the first bob"});
  EXPECT_EQ(reply.verdict, Verdict::no_such_recipient);
  EXPECT_EQ(to_error(reply).message, "Recipient does not exist.");
  EXPECT_THAT(harness.message_ids(other), IsEmpty());
  EXPECT_EQ(harness.messages(ada)[0].sender, sent.message.sender);
  const auto to_new_account = harness.apply(SendMessage{.request = harness.new_request_key(),
                                                        .principal = ada.principal(),
                                                        .recipient = "bob",
                                                        .recipient_id = other.id,
                                                        .body = "for the second"});
  EXPECT_EQ(to_new_account.verdict, Verdict::done);
  EXPECT_NE(to_new_account.message.conversation, sent.message.conversation);
}

TEST_F(Messages, RejectsPageTokenForAPeerWhoseNameWasReused) {
  (void)harness.send(bob, ada);
  (void)harness.send(bob, ada);
  const auto token =
      harness.read().messages(ada.id, {.peer = "bob", .page = {.page_size = 1}})->next_page_token;
  (void)harness.delete_account(bob);
  (void)harness.create_account("bob");
  EXPECT_EQ(harness.read().messages(ada.id, {.peer = "bob", .page = {.page_token = token}}).error(),
            bad_page_token());
}

}  // namespace
}  // namespace parley::chat
