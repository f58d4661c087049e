// Tests the state machine's access control: admins, registration modes, invitation and reset links, the login
// rate limit and the audit log.
#include <gmock/gmock.h>

#include "base/limits.h"
#include "tests/chat/chat_harness.h"

namespace parley::chat {
namespace {

class AccessControl : public ::testing::Test {
 protected:
  static Origin origin_in(int network) { return {"address", "network " + std::to_string(network), "device"}; }

  // Applies the command twice, checks that the repetition changes nothing, and returns the verdict.
  Verdict apply_twice(const Command& command) {
    const CommandResult first = harness_.apply(command);
    const std::string rows = harness_.dump_state({"state"});
    const CommandResult again = harness_.apply_again(harness_.position().value());
    EXPECT_EQ(again.verdict, first.verdict);
    EXPECT_EQ(harness_.dump_state({"state"}), rows);
    return first.verdict;
  }
  template <class Act>
  Verdict apply_twice_as(const testing::User& user, auto... fields) {
    return apply_twice(Act{harness_.new_request_key(), user.principal(), origin_in(0), std::move(fields)...});
  }
  Verdict register_account(const std::string& name, const std::optional<LinkHash>& link = {}) {
    return apply_twice(
        CreateAccount{harness_.new_request_key(), name, "hash", harness_.new_session(), origin_in(0), link});
  }
  Verdict log_in(const testing::User& user, int network) {
    return harness_
        .apply(LogIn{harness_.new_request_key(), user.id, user.version, harness_.new_session(),
                     origin_in(network)})
        .verdict;
  }
  Verdict reset_password(const LinkHash& link) {
    return apply_twice(ResetPassword{harness_.new_request_key(), origin_in(0), link, "new"});
  }
  // Tries wrong passwords from the address origin_in(network) until the rate limit is reached. Returns how
  // many attempts the limit allowed, up to 1,000.
  std::size_t fail_logins_until_limited(const testing::User& user, int network) {
    std::size_t allowed = 0;
    while (
        allowed < 1'000 &&
        harness_
                .apply(WrongPassword{
                    harness_.new_request_key(), {}, origin_in(network), login_name_key(user.name), user.id})
                .verdict == Verdict::password_rejected) {
      ++allowed;
    }
    return allowed;
  }
  bool has_valid_session(const testing::User& user) {
    return harness_.read().session(user.session)->has_value();
  }
  void TearDown() override { EXPECT_EQ(harness_.machine().rehash_some(100'000), RehashStatus::agrees); }

  testing::ChatHarness harness_{{.max_audit_entries = 30}};
  testing::User ann_ = harness_.create_account("ann");
  testing::User bob_ = harness_.create_account("bob");
  const LinkHash link_ = hash_link_code("abc");
};

TEST_F(AccessControl, FirstCommandThatNeedsANewFormatRaisesItAndACrashRollsItBack) {
  EXPECT_EQ(harness_.read().format(), StateFormat::v1);
  EXPECT_EQ(harness_.read().standing(ann_.id), Standing::admin);
  EXPECT_EQ(log_in(bob_, 0), Verdict::done);
  harness_.crash_and_reopen();
  EXPECT_EQ(harness_.read().format(), StateFormat::v1);
  EXPECT_EQ(harness_.machine().rehash_some(3), RehashStatus::in_progress);
  harness_.replay();
  EXPECT_EQ(harness_.read().format(), StateFormat::v2_rooms);
  EXPECT_EQ(harness_.read().standing(ann_.id), Standing::admin);
  EXPECT_EQ(harness_.read().standing(bob_.id), Standing::member);
}

TEST_F(AccessControl, RejectsAdminCommandsFromOrdinaryAccountsOrWithInvalidTargets) {
  EXPECT_EQ(apply_twice_as<SetRegistration>(bob_, Registration::closed), Verdict::not_admin);
  EXPECT_EQ(apply_twice_as<MakeLink>(bob_, link_), Verdict::not_admin);
  EXPECT_EQ(apply_twice_as<RevokeLink>(bob_, LinkId(1)), Verdict::not_admin);
  EXPECT_EQ(apply_twice_as<SetStanding>(bob_, AccountRef{"bob"}, Standing::admin), Verdict::not_admin);
  EXPECT_EQ(apply_twice_as<EndSessions>(bob_, AccountRef{"ann"}), Verdict::not_admin);
  EXPECT_EQ(apply_twice_as<EndSessions>(bob_, std::nullopt, session_id_of(ann_.session)),
            Verdict::no_such_session);
  EXPECT_EQ(apply_twice_as<SetStanding>(ann_, AccountRef{"ann"}, Standing::member),
            Verdict::targets_own_account);
  EXPECT_EQ(apply_twice_as<MakeLink>(ann_, link_, AccountRef{"ann"}), Verdict::targets_own_account);
  EXPECT_EQ(apply_twice_as<SetStanding>(ann_, AccountRef{"bob", AccountId(99)}, Standing::admin),
            Verdict::no_such_account);
}

TEST_F(AccessControl, InvitationHasLimitedUsesAndExpires) {
  apply_twice_as<SetRegistration>(ann_, Registration::by_invitation);
  EXPECT_EQ(register_account("bob"), Verdict::invitation_needed)
      << "the verdict must not reveal whether the name is taken";
  EXPECT_EQ(apply_twice(CreateAccount{harness_.new_request_key(), "old", "hash", harness_.new_session()}),
            Verdict::invitation_needed);
  apply_twice_as<MakeLink>(ann_, link_, std::nullopt, 2U);
  EXPECT_EQ(reset_password(link_), Verdict::no_such_link);
  EXPECT_EQ(register_account("bob", link_), Verdict::name_taken);
  EXPECT_EQ(register_account("cy", hash_link_code(" ABC\n")), Verdict::done);
  EXPECT_EQ(register_account("di", link_), Verdict::done);
  EXPECT_EQ(register_account("ed", link_), Verdict::no_such_link);
  apply_twice_as<MakeLink>(ann_, link_);
  apply_twice_as<SetRegistration>(ann_, Registration::closed);
  EXPECT_EQ(register_account("ed", link_), Verdict::registration_closed);
  apply_twice_as<SetRegistration>(ann_, Registration::by_invitation);
  harness_.timestamp().cluster_time_ms += 24LL * 3600 * 1000;
  EXPECT_EQ(register_account("ed", link_), Verdict::no_such_link);
  harness_.sweep_all();
  EXPECT_THAT(harness_.dump_state(), ::testing::HasSubstr("link\nmember"));
}

TEST_F(AccessControl, ResetLinkWorksOnceEndsAllSessionsAndClearsFailedLogins) {
  apply_twice_as<SetRegistration>(ann_, Registration::by_invitation);
  fail_logins_until_limited(bob_, 0);
  apply_twice_as<MakeLink>(ann_, link_, AccountRef{"bob"});
  apply_twice_as<MakeLink>(ann_, hash_link_code("second"), AccountRef{"bob"});
  EXPECT_EQ(register_account("cy", link_), Verdict::no_such_link);
  EXPECT_EQ(reset_password(link_), Verdict::done);
  EXPECT_FALSE(has_valid_session(bob_));
  EXPECT_EQ(reset_password(link_), Verdict::no_such_link);
  EXPECT_EQ(reset_password(hash_link_code("second")), Verdict::no_such_link);
  EXPECT_EQ(log_in(bob_, 0), Verdict::password_rejected);
  bob_.version = bob_.version.next();
  EXPECT_EQ(log_in(bob_, 0), Verdict::done);
}

TEST_F(AccessControl, DisablingAnAccountEndsItsSessionsLoginsAndLinks) {
  apply_twice_as<SetStanding>(ann_, AccountRef{"bob"}, Standing::admin);
  EXPECT_EQ(apply_twice_as<MakeLink>(bob_, link_, AccountRef{"ann"}), Verdict::done);
  apply_twice_as<SetStanding>(ann_, AccountRef{"bob"}, Standing::disabled);
  EXPECT_FALSE(has_valid_session(bob_));
  EXPECT_EQ(log_in(bob_, 0), Verdict::account_disabled);
  EXPECT_EQ(reset_password(link_), Verdict::no_such_link);
  apply_twice_as<SetStanding>(ann_, AccountRef{"bob"}, Standing::member);
  EXPECT_EQ(log_in(bob_, 0), Verdict::done);
}

TEST_F(AccessControl, LimitsFailedLoginsPerNameWhetherOrNotTheAccountExists) {
  EXPECT_EQ(log_in(bob_, 0), Verdict::done);
  std::size_t allowed = 0;
  for (int network = 1; network <= 120; ++network) {
    const std::size_t allowed_for_bob = fail_logins_until_limited(bob_, network);
    EXPECT_EQ(fail_logins_until_limited({.name = "nobody"}, network), allowed_for_bob);
    allowed += allowed_for_bob;
    if (network == 50) {
      EXPECT_EQ(log_in(bob_, 200), Verdict::done) << "a first attempt from a new address succeeds";
    }
  }
  EXPECT_EQ(allowed, 100U);
  EXPECT_EQ(log_in(bob_, 1), Verdict::too_many_failed_logins)
      << "the verdict must not reveal that the password is correct";
  EXPECT_EQ(
      apply_twice(DeleteAccount{harness_.new_request_key(), bob_.principal(), bob_.version, origin_in(1)}),
      Verdict::too_many_failed_logins);
  EXPECT_EQ(log_in(bob_, 0), Verdict::done) << "a login from a known address succeeds";
  EXPECT_EQ(fail_logins_until_limited(bob_, 0), 10U);
  harness_.timestamp().cluster_time_ms += kFailedLoginLifetime_ms;
  EXPECT_EQ(harness_.machine().next_expiry_cluster_time_ms(), harness_.timestamp().cluster_time_ms);
  EXPECT_EQ(log_in(bob_, 1), Verdict::done);
  harness_.sweep_all();
  EXPECT_THAT(harness_.dump_state(), ::testing::HasSubstr("guess\nhome"));
}

TEST_F(AccessControl, LimitsFailedLoginsPerNetworkAcrossNames) {
  std::size_t allowed = 0;
  for (int name = 0; name < 10; ++name) {
    allowed += fail_logins_until_limited({.name = std::to_string(name)}, 1);
  }
  EXPECT_EQ(allowed, 50U);
}

TEST_F(AccessControl, ManyLoginsDoNotEvictAdminActionsFromTheAuditLog) {
  apply_twice_as<SetRegistration>(ann_, Registration::closed);
  for (int again = 0; again < 50; ++again) {
    log_in(bob_, 0);
  }
  const auto first = harness_.read().audit_log(false, {.page_size = 30});
  const auto rest = harness_.read().audit_log(false, {.page_token = first->next_page_token});
  ASSERT_EQ(rest->items.size(), 1U);
  EXPECT_EQ(rest->items[0].action, AuditAction::closed_registration);
  EXPECT_EQ(rest->items[0].actor_name, "ann");
  harness_.log_in(bob_);
  harness_.delete_account(bob_);
  EXPECT_THAT(harness_.dump_state(), ::testing::ContainsRegex("\ndevice\n[a-z]"))
      << "device rows are deleted with their sessions";
}

}  // namespace
}  // namespace parley::chat
