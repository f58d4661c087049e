// The API test cases for direct messages.
#include <memory>

#include "tests/process/api_cases/api_cases.h"
#include "tests/process/api_cases/result_assertions.h"

namespace parley::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// Three users, and the values that a case carries from one step to the next.
struct ThreeUsers {
  ThreeUsers(const CaseContext& context, const std::string& prefix, const std::string& name)
      : ann(context, prefix + name + ".ann"),
        bob(context, prefix + name + ".bob"),
        eve(context, prefix + name + ".eve") {}
  TestUser ann;
  TestUser bob;
  TestUser eve;
  std::vector<std::uint64_t> ids;
  v1::Message message;
  std::string page_token;
};
using ThreeUsersPtr = std::shared_ptr<ThreeUsers>;

Step sign_up(const ThreeUsersPtr& users) {
  return {"create", [users] {
            PARLEY_ASSERT_OK(users->ann.sign_up());
            PARLEY_ASSERT_OK(users->bob.sign_up());
            PARLEY_ASSERT_OK(users->eve.sign_up());
          }};
}

// Sends a message and appends its id to the case's `ids`.
void send(ThreeUsers& users, TestUser& from, const TestUser& to, const std::string& body) {
  const auto sent = from.send(to.name(), body);
  PARLEY_ASSERT_OK(sent);
  users.ids.push_back(sent->id());
}

void expect_bodies(TestUser& user, const MessageQuery& page,
                   const ::testing::Matcher<std::vector<std::string>>& matcher) {
  const auto bodies = user.bodies(page);
  PARLEY_ASSERT_OK(bodies);
  EXPECT_THAT(*bodies, matcher);
}

Case send_one(const CaseContext& context, const std::string& prefix) {
  auto users = std::make_shared<ThreeUsers>(context, prefix, "send");
  return {"Send",
          {sign_up(users),
           {"unknown recipient",
            [users, prefix] {
              const auto sent = users->ann.send(prefix + "send.nobody", "hello?");
              PARLEY_EXPECT_REFUSED(sent, not_found);
              EXPECT_EQ(sent ? "" : sent.error().message, "Recipient does not exist.");
            }},
           {"send",
            [users] {
              const auto sent = users->ann.send(users->bob.name(), "Grüße \xf0\x9f\x91\x8b\nsecond line");
              PARLEY_ASSERT_OK(sent);
              users->message = *sent;
              EXPECT_EQ(sent->sender(), users->ann.name());
              EXPECT_EQ(sent->recipient(), users->bob.name());
              EXPECT_EQ(sent->recipient_id(), users->bob.id());
              EXPECT_FALSE(sent->read());
              EXPECT_NE(sent->request_id(), "");
            }},
           {"the recipient has it, without the author's request_id",
            [users] {
              const auto inbox = users->bob.list_messages({});
              PARLEY_ASSERT_OK(inbox);
              ASSERT_EQ(inbox->messages_size(), 1);
              EXPECT_EQ(inbox->messages(0).id(), users->message.id());
              EXPECT_EQ(inbox->messages(0).body(), users->message.body());
              EXPECT_EQ(inbox->messages(0).request_id(), "");
            }},
           {"the author has it in the conversation, not in the inbox",
            [users] {
              expect_bodies(users->ann, {}, IsEmpty());
              expect_bodies(users->ann, {.peer = users->bob.name()}, ElementsAre(users->message.body()));
            }},
           {"nobody else has it", [users] { expect_bodies(users->eve, {}, IsEmpty()); }},
           {"to oneself: born read", [users] {
              const auto sent = users->ann.send(users->ann.name(), "note");
              PARLEY_ASSERT_OK(sent);
              EXPECT_TRUE(sent->read());
              const auto unread = users->ann.unread_counts();
              PARLEY_ASSERT_OK(unread);
              EXPECT_EQ(unread->total(), 0U);
            }}}};
}

Case list_messages(const CaseContext& context, const std::string& prefix) {
  auto users = std::make_shared<ThreeUsers>(context, prefix, "msgs");
  return {"List",
          {sign_up(users),
           {"talk",
            [users] {
              send(*users, users->ann, users->bob, "1 ann");
              send(*users, users->eve, users->bob, "2 eve");
              send(*users, users->bob, users->ann, "3 bob");
              send(*users, users->ann, users->bob, "4 ann");
            }},
           {"the inbox, in order",
            [users] { expect_bodies(users->bob, {}, ElementsAre("1 ann", "2 eve", "4 ann")); }},
           {"newest first",
            [users] {
              expect_bodies(users->bob, {.newest_first = true}, ElementsAre("4 ann", "2 eve", "1 ann"));
            }},
           {"one conversation",
            [users] {
              const auto expected = ElementsAre("1 ann", "3 bob", "4 ann");
              expect_bodies(users->bob, {.peer = users->ann.name()}, expected);
              expect_bodies(users->ann, {.peer = users->bob.name()}, expected);
            }},
           {"read one", [users] { PARLEY_ASSERT_OK(users->bob.mark_read({users->ids[0]})); }},
           {"unread only",
            [users] {
              expect_bodies(users->bob, {.unread_only = true}, ElementsAre("2 eve", "4 ann"));
              expect_bodies(users->bob, {.peer = users->ann.name(), .unread_only = true},
                            ElementsAre("4 ann"));
            }},
           {"conversations, newest first", [users] {
              const auto response = users->bob.conversations();
              PARLEY_ASSERT_OK(response);
              ASSERT_EQ(response->conversations_size(), 2);
              EXPECT_EQ(response->conversations(0).peer(), users->ann.name());
              EXPECT_EQ(response->conversations(0).last_message().body(), "4 ann");
              EXPECT_EQ(response->conversations(0).unread_count(), 1U);
              EXPECT_EQ(response->conversations(1).peer(), users->eve.name());
            }}}};
}

Case pages(const CaseContext& context, const std::string& prefix) {
  auto users = std::make_shared<ThreeUsers>(context, prefix, "pages");
  return {"PagesWhileMessagesComeAndGo",
          {sign_up(users),
           {"talk",
            [users] {
              for (const char* const body : {"1", "2", "3", "4", "5"}) {
                send(*users, users->ann, users->bob, body);
              }
            }},
           {"first page",
            [users] {
              const auto page = users->bob.list_messages({.size = 2});
              PARLEY_ASSERT_OK(page);
              ASSERT_EQ(page->messages_size(), 2);
              EXPECT_EQ(page->messages(1).body(), "2");
              users->page_token = page->next_page_token();
              EXPECT_NE(users->page_token, "");
            }},
           {"messages come and go",
            [users] {
              PARLEY_ASSERT_OK(users->bob.delete_messages({users->ids[0], users->ids[3]}));
              send(*users, users->ann, users->bob, "6");
            }},
           {"the next page goes on where the first ended",
            [users] {
              const auto page = users->bob.list_messages({.size = 2, .token = users->page_token});
              PARLEY_ASSERT_OK(page);
              ASSERT_EQ(page->messages_size(), 2);
              EXPECT_EQ(page->messages(0).body(), "3");
              EXPECT_EQ(page->messages(1).body(), "5");
              users->page_token = page->next_page_token();
            }},
           {"and the last one has what came",
            [users] {
              const auto page = users->bob.list_messages({.size = 2, .token = users->page_token});
              PARLEY_ASSERT_OK(page);
              ASSERT_EQ(page->messages_size(), 1);
              EXPECT_EQ(page->messages(0).body(), "6");
              EXPECT_EQ(page->next_page_token(), "");
            }},
           {"a token of another's list is refused", [users] {
              PARLEY_EXPECT_REFUSED(users->ann.list_messages({.size = 2, .token = users->page_token}),
                                    invalid_argument);
            }}}};
}

Case unread_counts(const CaseContext& context, const std::string& prefix) {
  auto users = std::make_shared<ThreeUsers>(context, prefix, "counts");
  const auto expect = [users](std::uint64_t total, std::uint32_t from_ann) {
    return [users, total, from_ann] {
      const auto unread = users->bob.unread_counts();
      PARLEY_ASSERT_OK(unread);
      EXPECT_EQ(unread->total(), total);
      std::uint32_t actual_from_ann = 0;
      for (const v1::UnreadCount& count : unread->counts()) {
        actual_from_ann += count.peer() == users->ann.name() ? count.unread_count() : 0;
      }
      EXPECT_EQ(actual_from_ann, from_ann);
    };
  };
  return {"UnreadCounts",
          {sign_up(users),
           {"none", expect(0, 0)},
           {"talk",
            [users] {
              send(*users, users->ann, users->bob, "1");
              send(*users, users->ann, users->bob, "2");
              send(*users, users->eve, users->bob, "3");
              send(*users, users->bob, users->ann, "own ones do not count");
            }},
           {"three", expect(3, 2)},
           {"read one", [users] { PARLEY_ASSERT_OK(users->bob.mark_read({users->ids[0]})); }},
           {"two", expect(2, 1)},
           {"delete one", [users] { PARLEY_ASSERT_OK(users->bob.delete_messages({users->ids[1]})); }},
           {"one", expect(1, 0)}}};
}

Case mark_read(const CaseContext& context, const std::string& prefix) {
  auto users = std::make_shared<ThreeUsers>(context, prefix, "read");
  return {"MarkRead",
          {sign_up(users),
           {"talk",
            [users] {
              send(*users, users->ann, users->bob, "1");
              send(*users, users->ann, users->bob, "2");
              send(*users, users->ann, users->eve, "not bob's");
            }},
           {"only the recipient can",
            [users] {
              PARLEY_EXPECT_REFUSED(users->ann.mark_read({users->ids[0]}), not_found);
              PARLEY_EXPECT_REFUSED(users->eve.mark_read({users->ids[0]}), not_found);
            }},
           {"a set applies to what it may",
            [users] {
              const auto response = users->bob.mark_read({users->ids[0], users->ids[2], 1});
              PARLEY_ASSERT_OK(response);
              EXPECT_THAT(response->message_ids(), ElementsAre(users->ids[0]));
            }},
           {"the author sees it",
            [users] {
              const auto list = users->ann.list_messages({.peer = users->bob.name()});
              PARLEY_ASSERT_OK(list);
              ASSERT_EQ(list->messages_size(), 2);
              EXPECT_TRUE(list->messages(0).read());
              EXPECT_FALSE(list->messages(1).read());
            }},
           {"none at all",
            [users] { PARLEY_EXPECT_REFUSED(users->bob.mark_read({users->ids[2]}), not_found); }}}};
}

Case remove(const CaseContext& context, const std::string& prefix) {
  auto users = std::make_shared<ThreeUsers>(context, prefix, "del");
  return {"Delete",
          {sign_up(users),
           {"talk",
            [users] {
              send(*users, users->ann, users->bob, "1");
              send(*users, users->ann, users->bob, "2");
            }},
           {"a stranger cannot",
            [users] { PARLEY_EXPECT_REFUSED(users->eve.delete_messages({users->ids[0]}), not_found); }},
           {"the recipient deletes one",
            [users] {
              const auto response = users->bob.delete_messages({users->ids[0]});
              PARLEY_ASSERT_OK(response);
              EXPECT_THAT(response->message_ids(), ElementsAre(users->ids[0]));
            }},
           {"from the own view alone",
            [users] {
              expect_bodies(users->bob, {}, ElementsAre("2"));
              expect_bodies(users->bob, {.peer = users->ann.name()}, ElementsAre("2"));
              expect_bodies(users->ann, {.peer = users->bob.name()}, ElementsAre("1", "2"));
            }},
           {"again: there is none",
            [users] { PARLEY_EXPECT_REFUSED(users->bob.delete_messages({users->ids[0]}), not_found); }},
           {"the author deletes both",
            [users] { PARLEY_ASSERT_OK(users->ann.delete_messages({users->ids[0], users->ids[1]})); }},
           {"the recipient keeps the rest", [users] {
              expect_bodies(users->ann, {.peer = users->bob.name()}, IsEmpty());
              expect_bodies(users->bob, {}, ElementsAre("2"));
            }}}};
}

}  // namespace

std::vector<Case> message_cases(const CaseContext& context, const std::string& prefix) {
  return {send_one(context, prefix),      list_messages(context, prefix), pages(context, prefix),
          unread_counts(context, prefix), mark_read(context, prefix),     remove(context, prefix)};
}

}  // namespace parley::testing
