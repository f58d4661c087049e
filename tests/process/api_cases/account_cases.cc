// The API test cases for accounts and sessions.
#include <algorithm>
#include <cctype>
#include <memory>

#include "tests/process/api_cases/api_cases.h"
#include "tests/process/api_cases/result_assertions.h"

namespace parley::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

struct TwoUsers {
  TwoUsers(const CaseContext& context, const std::string& prefix, const std::string& name)
      : ann(context, prefix + name + ".ann"), bob(context, prefix + name + ".bob") {}
  TestUser ann;
  TestUser bob;
};

std::string to_upper(std::string text) {
  std::ranges::transform(text, text.begin(),
                         [](unsigned char c) { return static_cast<char>(std::toupper(c)); });
  return text;
}

Case create(const CaseContext& context, const std::string& prefix) {
  auto users = std::make_shared<TwoUsers>(context, prefix, "create");
  auto same = std::make_shared<TestUser>(context, users->ann.name());
  auto folded = std::make_shared<TestUser>(context, to_upper(users->bob.name()));
  return {"Create",
          {{"create", [users] { PARLEY_ASSERT_OK(users->ann.sign_up()); }},
           {"taken name", [same] { PARLEY_EXPECT_REFUSED(same->sign_up(), already_exists); }},
           {"upper case is folded",
            [users, folded] {
              const auto response = folded->sign_up();
              PARLEY_ASSERT_OK(response);
              EXPECT_EQ(response->account().name(), users->bob.name());
            }},
           {"taken name in another case",
            [users] { PARLEY_EXPECT_REFUSED(users->bob.sign_up(), already_exists); }},
           {"the first is still there", [users] {
              const auto found = users->ann.look_up(users->ann.name());
              PARLEY_ASSERT_OK(found);
              EXPECT_EQ(found->id(), users->ann.id());
            }}}};
}

Case log_in(const CaseContext& context, const std::string& prefix) {
  auto users = std::make_shared<TwoUsers>(context, prefix, "login");
  auto again = std::make_shared<TestUser>(context, users->ann.name());
  auto wrong = std::make_shared<TestUser>(context, users->ann.name());
  wrong->set_password("wrong horse");
  auto nobody = std::make_shared<TestUser>(context, prefix + "login.nobody");
  auto error_message = std::make_shared<std::string>();
  return {"LogIn",
          {{"create", [users] { PARLEY_ASSERT_OK(users->ann.sign_up()); }},
           {"log in",
            [users, again] {
              PARLEY_ASSERT_OK(again->log_in());
              EXPECT_EQ(again->id(), users->ann.id());
              EXPECT_NE(again->token(), users->ann.token());
            }},
           {"wrong password",
            [wrong, error_message] {
              const auto response = wrong->log_in();
              PARLEY_EXPECT_REFUSED(response, unauthenticated);
              *error_message = response ? "" : response.error().message;
            }},
           {"unknown name: the very same answer",
            [nobody, error_message] {
              const auto response = nobody->log_in();
              PARLEY_EXPECT_REFUSED(response, unauthenticated);
              EXPECT_EQ(response ? "-" : response.error().message, *error_message);
            }},
           {"both sessions are good",
            [users, again] {
              PARLEY_ASSERT_OK(users->ann.unread_counts());
              PARLEY_ASSERT_OK(again->unread_counts());
            }},
           {"log out of one", [again] { PARLEY_ASSERT_OK(again->log_out()); }},
           {"it is refused, the other is good", [users, again] {
              PARLEY_EXPECT_REFUSED(again->unread_counts(), unauthenticated);
              PARLEY_EXPECT_REFUSED(again->send(users->ann.name(), "after"), unauthenticated);
              PARLEY_ASSERT_OK(users->ann.unread_counts());
            }}}};
}

Case password(const CaseContext& context, const std::string& prefix) {
  auto users = std::make_shared<TwoUsers>(context, prefix, "passwd");
  auto other = std::make_shared<TestUser>(context, users->ann.name());
  return {
      "ChangePassword",
      {{"create", [users] { PARLEY_ASSERT_OK(users->ann.sign_up()); }},
       {"another session", [other] { PARLEY_ASSERT_OK(other->log_in()); }},
       {"with a wrong password",
        [users] {
          users->ann.set_password("wrong horse");
          PARLEY_EXPECT_REFUSED(users->ann.change_password("battery staple"), unauthenticated);
          users->ann.set_password("correct horse");
        }},
       {"change", [users] { PARLEY_ASSERT_OK(users->ann.change_password("battery staple")); }},
       {"other sessions have ended, this one goes on",
        [users, other] {
          PARLEY_EXPECT_REFUSED(other->unread_counts(), unauthenticated);
          PARLEY_ASSERT_OK(users->ann.unread_counts());
        }},
       {"the old password is refused", [other] { PARLEY_EXPECT_REFUSED(other->log_in(), unauthenticated); }},
       {"the new one is good", [other] {
          other->set_password("battery staple");
          PARLEY_ASSERT_OK(other->log_in());
        }}}};
}

Case look_up(const CaseContext& context, const std::string& prefix) {
  auto users = std::make_shared<TwoUsers>(context, prefix, "lookup");
  return {"LookUp",
          {{"create",
            [users] {
              PARLEY_ASSERT_OK(users->ann.sign_up());
              PARLEY_ASSERT_OK(users->bob.sign_up());
            }},
           {"found",
            [users] {
              const auto found = users->ann.look_up(to_upper(users->bob.name()));
              PARLEY_ASSERT_OK(found);
              EXPECT_EQ(found->name(), users->bob.name());
              EXPECT_EQ(found->id(), users->bob.id());
            }},
           {"nobody there", [users, prefix] {
              PARLEY_EXPECT_REFUSED(users->ann.look_up(prefix + "lookup.nobody"), not_found);
            }}}};
}

Case list_accounts(const CaseContext& context, const std::string& prefix) {
  auto accounts = std::make_shared<std::vector<TestUser>>();
  for (const std::string name : {"a1", "a2", "b1", "b2", "b3"}) {
    accounts->emplace_back(context, prefix + "list." + name);
  }
  const std::string begin = prefix + "list.";
  const auto expect = [accounts, begin](const std::string& glob, std::int32_t page_size,
                                        const auto& matcher) {
    return [accounts, begin, glob, page_size, matcher] {
      const auto names = accounts->front().list_account_names(begin + glob, page_size);
      PARLEY_ASSERT_OK(names);
      EXPECT_THAT(*names, matcher);
    };
  };
  return {
      "ListByGlob",
      {{"create",
        [accounts] {
          for (TestUser& user : *accounts) {
            PARLEY_ASSERT_OK(user.sign_up());
          }
        }},
       {"no match", expect("z*", 0, IsEmpty())},
       {"some", expect("a?", 0, ElementsAre(begin + "a1", begin + "a2"))},
       {"some, by a class", expect("[ab]2", 0, ElementsAre(begin + "a2", begin + "b2"))},
       {"all, in pages of two",
        expect("*", 2, ElementsAre(begin + "a1", begin + "a2", begin + "b1", begin + "b2", begin + "b3"))},
       {"everybody", [accounts] {
          const auto names = accounts->front().list_account_names("*");
          PARLEY_ASSERT_OK(names);
          for (const TestUser& user : *accounts) {
            EXPECT_THAT(*names, ::testing::Contains(user.name()));
          }
        }}}};
}

// Tests the deletion of an account. Its second-to-last step is scenario J21 of tests/scenarios.md.
Case delete_account(const CaseContext& context, const std::string& prefix) {
  auto users = std::make_shared<TwoUsers>(context, prefix, "gone");
  auto again = std::make_shared<TestUser>(context, users->bob.name());
  return {"DeleteAccount",
          {{"create and talk",
            [users] {
              PARLEY_ASSERT_OK(users->ann.sign_up());
              PARLEY_ASSERT_OK(users->bob.sign_up());
              PARLEY_ASSERT_OK(users->ann.send(users->bob.name(), "to bob"));
              PARLEY_ASSERT_OK(users->bob.send(users->ann.name(), "from bob"));
            }},
           {"with a wrong password",
            [users] {
              users->bob.set_password("wrong horse");
              PARLEY_EXPECT_REFUSED(users->bob.delete_account(), unauthenticated);
              users->bob.set_password("correct horse");
            }},
           {"delete", [users] { PARLEY_ASSERT_OK(users->bob.delete_account()); }},
           {"gone from the lists",
            [users] {
              PARLEY_EXPECT_REFUSED(users->ann.look_up(users->bob.name()), not_found);
              const auto names = users->ann.list_account_names(users->bob.name());
              PARLEY_ASSERT_OK(names);
              EXPECT_THAT(*names, IsEmpty());
            }},
           {"its sessions have ended, it cannot log in",
            [users] {
              PARLEY_EXPECT_REFUSED(users->bob.unread_counts(), unauthenticated);
              PARLEY_EXPECT_REFUSED(users->bob.log_in(), unauthenticated);
            }},
           {"what it received is hidden from both, what it sent stays",
            [users] {
              const auto conversations = users->ann.conversations();
              PARLEY_ASSERT_OK(conversations);
              ASSERT_EQ(conversations->conversations_size(), 1);
              EXPECT_TRUE(conversations->conversations(0).peer_gone());
              EXPECT_EQ(conversations->conversations(0).last_message().body(), "from bob");
              const auto inbox = users->ann.bodies({});
              PARLEY_ASSERT_OK(inbox);
              EXPECT_THAT(*inbox, ElementsAre("from bob"));
            }},
           {"sending to it is refused",
            [users] {
              const auto sent = users->ann.send(users->bob.name(), "too late");
              PARLEY_EXPECT_REFUSED(sent, not_found);
              EXPECT_EQ(sent ? "" : sent.error().message, "Recipient does not exist.");
            }},
           {"its name again is another account and inherits nothing",
            [users, again] {
              PARLEY_ASSERT_OK(again->sign_up());
              EXPECT_NE(again->id(), users->bob.id());
              const auto inbox = again->bodies({});
              PARLEY_ASSERT_OK(inbox);
              EXPECT_THAT(*inbox, IsEmpty());
              const auto history = again->bodies({.peer = users->ann.name()});
              PARLEY_ASSERT_OK(history);
              EXPECT_THAT(*history, IsEmpty());
            }},
           {"a reply to the old account is not delivered to the new one",
            [users] {
              PARLEY_EXPECT_REFUSED(users->ann.send(users->bob.name(), "a reply", users->bob.id()),
                                    not_found);
            }},
           {"the new account has its own conversation", [users, again] {
              PARLEY_ASSERT_OK(users->ann.send(users->bob.name(), "welcome", again->id()));
              const auto inbox = again->bodies({});
              PARLEY_ASSERT_OK(inbox);
              EXPECT_THAT(*inbox, ElementsAre("welcome"));
            }}}};
}

}  // namespace

std::vector<Case> account_cases(const CaseContext& context, const std::string& prefix) {
  return {create(context, prefix),  log_in(context, prefix),        password(context, prefix),
          look_up(context, prefix), list_accounts(context, prefix), delete_account(context, prefix)};
}

std::vector<Case> all_cases(const CaseContext& context, const std::string& prefix) {
  std::vector<Case> cases = account_cases(context, prefix);
  std::ranges::move(message_cases(context, prefix), std::back_inserter(cases));
  cases.push_back(team_case(context, prefix));
  std::ranges::move(activity_cases(context, prefix), std::back_inserter(cases));
  return cases;
}

}  // namespace parley::testing
