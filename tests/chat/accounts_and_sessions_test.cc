// Tests accounts and sessions in the state machine, including scenario J4 of tests/scenarios.md.
#include <gmock/gmock.h>

#include "base/limits.h"
#include "chat/model/errors.h"
#include "tests/chat/chat_harness.h"

namespace parley::chat {
namespace {

using testing::ChatHarness;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using testing::User;

std::vector<std::string> names(const base::Result<Page<Account>>& page) {
  std::vector<std::string> names;
  for (const Account& account : page.value().items) {
    names.push_back(account.name);
  }
  return names;
}

const SessionsEnded* as_sessions_ended(const SharedEvent& event) {
  return std::get_if<SessionsEnded>(&event->payload);
}

TEST(Accounts, CreatedAccountCanBeLookedUp) {
  ChatHarness harness;
  const User ada = harness.create_account("ada");
  EXPECT_EQ(ada.id.value(), harness.position().value());
  const auto account = harness.read().account("ada");
  ASSERT_TRUE(account.has_value());
  EXPECT_EQ(account->id, ada.id);
  EXPECT_EQ(account->created_at_unix_ms, harness.timestamp().wall_unix_ms);
  EXPECT_EQ(harness.read().account("bob").error(), account_not_found());
  const auto credentials = harness.read().credentials("ada");
  EXPECT_EQ(credentials->value().password_hash, "hash of ada");
  EXPECT_EQ(credentials->value().version, PasswordVersion(1));
  EXPECT_FALSE(harness.read().credentials("bob")->has_value());
}

TEST(Accounts, RejectsNameThatIsTaken) {
  ChatHarness harness;
  const User ada = harness.create_account("ada");
  const auto again = harness.apply(CreateAccount{.request = harness.new_request_key(),
                                                 .name = "ada",
                                                 .password_hash = "other",
                                                 .session = harness.new_session()});
  EXPECT_EQ(again.verdict, Verdict::name_taken);
  EXPECT_EQ(to_error(again).code, base::Code::already_exists);
  EXPECT_EQ(to_error(again).outcome, base::Outcome::refused);
  EXPECT_EQ(harness.read().credentials(ada.id)->value().password_hash, "hash of ada");
}

TEST(Accounts, LogOutEndsOnlyTheCallersSession) {
  ChatHarness harness;
  User ada = harness.create_account("ada");
  const SessionHash first = ada.session;
  const auto result = harness.log_in(ada);
  EXPECT_EQ(result.verdict, Verdict::done);
  EXPECT_EQ(result.account, ada.id);
  EXPECT_EQ(result.account_name, "ada");
  EXPECT_EQ(result.session_expires_at_unix_ms, harness.timestamp().wall_unix_ms + base::kSessionLifetime_ms);
  EXPECT_EQ(harness.read().session(ada.session)->value().account_name, "ada");

  harness.events.clear();
  EXPECT_EQ(harness.apply(LogOut{.request = harness.new_request_key(), .principal = ada.principal()}).verdict,
            Verdict::done);
  EXPECT_FALSE(harness.read().session(ada.session)->has_value());
  EXPECT_TRUE(harness.read().session(first)->has_value());
  ASSERT_EQ(harness.events.size(), 1U);
  ASSERT_NE(as_sessions_ended(harness.events[0]), nullptr);
  EXPECT_THAT(as_sessions_ended(harness.events[0])->sessions, ElementsAre(ada.session));
  // Scenario J4 of tests/scenarios.md: the token is refused by the very next command, at whichever node that
  // command arrives.
  EXPECT_EQ(harness.try_send(ada, "ada").verdict, Verdict::session_ended);
}

// A node may propose the same LogIn command again after a change of leader.
TEST(Accounts, RepeatedLogInCommandDoesNotRestoreALoggedOutSession) {
  ChatHarness harness;
  User ada = harness.create_account("ada");
  (void)harness.log_in(ada);
  const std::size_t log_in = harness.position().value();
  (void)harness.apply(LogOut{.request = harness.new_request_key(), .principal = ada.principal()});
  const auto again = harness.apply_again(log_in);
  EXPECT_EQ(again.verdict, Verdict::done);
  EXPECT_EQ(again.position.value(), log_in);
  EXPECT_TRUE(again.is_retry);
  EXPECT_FALSE(harness.read().session(ada.session)->has_value());
}

TEST(Accounts, J4_RejectsCommandsThatVerifiedTheOldPassword) {
  ChatHarness harness;
  User ada = harness.create_account("ada");
  User second_login = ada;
  (void)harness.log_in(second_login);
  const auto change = [&](const User& by, const std::string& hash) {
    return harness.apply(ChangePassword{.request = harness.new_request_key(),
                                        .principal = by.principal(),
                                        .checked_version = PasswordVersion(1),
                                        .new_password_hash = hash});
  };
  EXPECT_EQ(change(ada, "first").verdict, Verdict::done);
  // Only the first of two racing password changes succeeds, and it ends the account's other session. The
  // second change fails in the ended session. It also fails in the surviving session, because it was verified
  // against the old password.
  EXPECT_EQ(change(second_login, "second").verdict, Verdict::session_ended);
  EXPECT_EQ(change(ada, "second").verdict, Verdict::password_rejected);
  EXPECT_EQ(to_error(change(ada, "third")), wrong_name_or_password())
      << "the refusal applies only to this attempt";
  // A login that verified the old password is refused as well.
  EXPECT_EQ(harness.log_in(second_login).verdict, Verdict::password_rejected);
  EXPECT_EQ(harness.read().credentials("ada")->value().password_hash, "first");
  EXPECT_EQ(harness.read().credentials("ada")->value().version, PasswordVersion(2));
  EXPECT_TRUE(harness.read().session(ada.session)->has_value());
}

TEST(Accounts, PasswordChangeEndsOtherSessionsAndTheirWatches) {
  ChatHarness harness;
  User ada = harness.create_account("ada");
  const SessionHash first = ada.session;
  (void)harness.log_in(ada);
  harness.events.clear();
  (void)harness.apply(ChangePassword{.request = harness.new_request_key(),
                                     .principal = ada.principal(),
                                     .checked_version = PasswordVersion(1),
                                     .new_password_hash = "new"});
  EXPECT_FALSE(harness.read().session(first)->has_value());
  EXPECT_TRUE(harness.read().session(ada.session)->has_value());
  ASSERT_EQ(harness.events.size(), 1U);
  EXPECT_EQ(as_sessions_ended(harness.events[0])->kept, ada.session);
}

TEST(Accounts, ExceedingTheSessionLimitEndsTheOldestSession) {
  ChatHarness harness;
  User ada = harness.create_account("ada");
  std::vector<SessionHash> sessions{ada.session};
  for (std::size_t i = 1; i < base::kMaxSessionsPerAccount; ++i) {
    (void)harness.log_in(ada);
    sessions.push_back(ada.session);
  }
  EXPECT_TRUE(harness.read().session(sessions[0])->has_value());
  (void)harness.log_in(ada);
  EXPECT_FALSE(harness.read().session(sessions[0])->has_value());
  EXPECT_TRUE(harness.read().session(sessions[1])->has_value());
  EXPECT_TRUE(harness.read().session(ada.session)->has_value());
  EXPECT_THAT(as_sessions_ended(harness.events.back())->sessions, ElementsAre(sessions[0]));
}

TEST(Accounts, SessionsExpireInClusterTime) {
  ChatHarness harness;
  const User ada = harness.create_account("ada");
  const std::int64_t expires_ms = harness.timestamp().cluster_time_ms + base::kSessionLifetime_ms;
  harness.timestamp().cluster_time_ms = expires_ms - 1;
  harness.timestamp().wall_unix_ms += 10 * base::kSessionLifetime_ms;  // Wall time does not expire sessions.
  EXPECT_EQ(harness.try_send(ada, "ada").verdict, Verdict::done);
  EXPECT_TRUE(harness.read().session(ada.session)->has_value());
  harness.timestamp().cluster_time_ms = expires_ms;
  (void)harness.apply(Tick{});
  EXPECT_FALSE(harness.read().session(ada.session)->has_value());
  EXPECT_EQ(harness.try_send(ada, "ada").verdict, Verdict::session_ended);
  EXPECT_TRUE(harness.machine().has_sweep_work());
  harness.events.clear();
  (void)harness.sweep_all();
  ASSERT_EQ(harness.events.size(), 1U);
  EXPECT_THAT(as_sessions_ended(harness.events[0])->sessions, ElementsAre(ada.session));
}

CommandResult renew(ChatHarness& harness, const User& user) {
  return harness.apply(RenewSession{.principal = user.principal()});
}

// A session that is renewed regularly does not expire. Renewal also protects a session from eviction: at the
// session limit, the session that was least recently opened or renewed ends.
TEST(Accounts, RenewalExtendsASession) {
  ChatHarness harness;
  User ada = harness.create_account("ada");
  const SessionHash unused = ada.session;
  (void)harness.log_in(ada);
  for (int day = 1; day <= 90; day += 10) {
    EXPECT_EQ(renew(harness, ada).verdict, Verdict::done);
    harness.timestamp().cluster_time_ms += 10 * kSessionRenewalInterval_ms;
    (void)harness.sweep_all();
  }
  EXPECT_EQ(harness.try_send(ada, "ada").verdict, Verdict::done);
  EXPECT_FALSE(harness.read().session(unused)->has_value());
  const User used = ada;
  (void)renew(harness, used);
  for (std::size_t i = 0; i + 1 < base::kMaxSessionsPerAccount; ++i) {
    (void)harness.log_in(ada);
  }
  harness.timestamp().cluster_time_ms += kSessionRenewalInterval_ms;
  (void)renew(harness, used);
  (void)harness.log_in(ada);
  EXPECT_TRUE(harness.read().session(used.session)->has_value()) << "a different session was evicted";
}

TEST(Accounts, SessionIsRenewedAtMostOnceADay) {
  ChatHarness harness;
  const User ada = harness.create_account("ada");
  const std::string before = harness.dump_state({"state"});
  harness.timestamp().cluster_time_ms += kSessionRenewalInterval_ms - 1;
  EXPECT_EQ(renew(harness, ada).verdict, Verdict::done);
  EXPECT_EQ(harness.dump_state({"state"}), before) << "a renewal that comes too soon changes nothing";
  EXPECT_FALSE(harness.read().session(ada.session)->value().is_renewable);
  harness.timestamp().cluster_time_ms += 1;
  (void)harness.apply(Tick{});
  EXPECT_TRUE(harness.read().session(ada.session)->value().is_renewable);
  EXPECT_FALSE(harness.read().session(ada.session)->value().was_renewed);
  (void)renew(harness, ada);
  EXPECT_FALSE(harness.read().session(ada.session)->value().is_renewable);
  EXPECT_TRUE(harness.read().session(ada.session)->value().was_renewed);
}

TEST(Accounts, RenewalDoesNotRestoreAnEndedSession) {
  ChatHarness harness;
  User ada = harness.create_account("ada");
  const User first = ada;
  (void)harness.log_in(ada);
  harness.timestamp().cluster_time_ms += kSessionRenewalInterval_ms;
  (void)harness.apply(LogOut{.request = harness.new_request_key(), .principal = first.principal()});
  EXPECT_EQ(renew(harness, first).verdict, Verdict::session_ended) << "logged out";
  const User bob = harness.create_account("bob");
  EXPECT_EQ(renew(harness, {.id = bob.id, .session = ada.session}).verdict, Verdict::session_ended)
      << "another's";
  harness.timestamp().cluster_time_ms += base::kSessionLifetime_ms;
  EXPECT_EQ(renew(harness, ada).verdict, Verdict::session_ended) << "expired, and not swept yet";
  EXPECT_FALSE(harness.read().session(ada.session)->has_value());
}

TEST(Accounts, NextExpiryIsTheEarliestOfStoredResultsAndSessions) {
  ChatHarness harness;
  EXPECT_EQ(harness.machine().next_expiry_cluster_time_ms(), std::nullopt);
  const std::int64_t start_ms = harness.timestamp().cluster_time_ms;
  (void)harness.create_account("ada");
  // The stored result of CreateAccount expires first, and the session later.
  EXPECT_EQ(harness.machine().next_expiry_cluster_time_ms(), start_ms + base::kStoredResultLifetime_ms);
  EXPECT_FALSE(harness.machine().has_sweep_work());
  harness.timestamp().cluster_time_ms = start_ms + base::kStoredResultLifetime_ms;
  (void)harness.apply(Tick{});
  EXPECT_TRUE(harness.machine().has_sweep_work());
  (void)harness.sweep_all();
  EXPECT_EQ(harness.machine().next_expiry_cluster_time_ms(), start_ms + base::kSessionLifetime_ms);
}

TEST(Accounts, ClusterTimeNeverGoesBack) {
  ChatHarness harness;
  const std::int64_t later_ms = harness.timestamp().cluster_time_ms + 1'000;
  harness.timestamp().cluster_time_ms = later_ms;
  (void)harness.apply(Tick{});
  harness.timestamp().cluster_time_ms = later_ms - 500;
  (void)harness.apply(Tick{});
  EXPECT_EQ(harness.machine().last_timestamp().cluster_time_ms, later_ms);
}

TEST(Accounts, ReusedNameBelongsToANewAccount) {
  ChatHarness harness;
  const User old = harness.create_account("ada");
  const User bob = harness.create_account("bob");
  (void)harness.send(bob, old, "to the first");
  EXPECT_EQ(harness.delete_account(old).verdict, Verdict::done);
  EXPECT_EQ(harness.read().account("ada").error().code, base::Code::not_found);
  EXPECT_FALSE(harness.read().session(old.session)->has_value());
  EXPECT_FALSE(harness.read().credentials(old.id)->has_value());
  const User ada = harness.create_account("ada");
  EXPECT_NE(ada.id, old.id);
  EXPECT_THAT(harness.message_ids(ada), IsEmpty());
  EXPECT_EQ(harness.try_send(old, "bob").verdict, Verdict::session_ended);
  User deleted_user = old;
  EXPECT_EQ(harness.log_in(deleted_user).verdict, Verdict::password_rejected);
}

TEST(Accounts, DeletionRequiresTheCurrentPasswordVersion) {
  ChatHarness harness;
  User ada = harness.create_account("ada");
  ada.version = PasswordVersion(2);
  EXPECT_EQ(harness.delete_account(ada).verdict, Verdict::password_rejected);
  EXPECT_TRUE(harness.read().account("ada").has_value());
}

TEST(Accounts, ListsAccountsByGlobInPages) {
  ChatHarness harness;
  for (const char* name : {"anna", "anne", "annette", "bob", "z.1", "z_2"}) {
    (void)harness.create_account(name);
  }
  const AccountId me(2);
  EXPECT_THAT(names(harness.read().accounts(me, "ann?", {})), ElementsAre("anna", "anne"));
  EXPECT_THAT(names(harness.read().accounts(me, "ANN*", {})), ElementsAre("anna", "anne", "annette"));
  EXPECT_THAT(names(harness.read().accounts(me, "", {})).size(), 6U);
  EXPECT_THAT(names(harness.read().accounts(me, "*[!a-y]", {})), ElementsAre("z.1", "z_2"));
  EXPECT_THAT(names(harness.read().accounts(me, "nobody*", {})), IsEmpty());
  const auto first = harness.read().accounts(me, "*n*", {.page_size = 2});
  EXPECT_THAT(names(first), ElementsAre("anna", "anne"));
  (void)harness.create_account("anno");  // An account created between two pages does not disturb the paging.
  const auto second =
      harness.read().accounts(me, "*n*", {.page_size = 2, .page_token = first->next_page_token});
  EXPECT_THAT(names(second), ElementsAre("annette", "anno"));
  EXPECT_EQ(harness.read().accounts(me, "*o*", {.page_token = first->next_page_token}).error(),
            bad_page_token());
  EXPECT_EQ(harness.read().accounts(AccountId(3), "*n*", {.page_token = first->next_page_token}).error(),
            bad_page_token());
  EXPECT_EQ(harness.read().accounts(me, std::string(65, 'a'), {}).error().field, "pattern");
}

TEST(Accounts, LaterAnnouncementReplacesANodesAddresses) {
  ChatHarness harness;
  AnnounceNode node{.node = base::NodeId(3),
                    .incarnation = base::Incarnation(~std::uint64_t{0}),
                    .peer_address = "a:1",
                    .client_address = "a:2",
                    .http_address = "a:3"};
  (void)harness.apply(node);
  node.client_address = "b:2";
  (void)harness.apply(node);
  const auto nodes = harness.read().nodes();
  ASSERT_EQ(nodes->size(), 1U);
  EXPECT_EQ(nodes->front().incarnation, node.incarnation);
  EXPECT_EQ(nodes->front().client_address, "b:2");
}

}  // namespace
}  // namespace parley::chat
