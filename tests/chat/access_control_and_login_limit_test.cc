// Tests the state machine's access control: admins, registration modes, invitation and reset links, the login
// rate limit and the audit log.
#include <gmock/gmock.h>

#include "base/limits.h"
#include "tests/chat/chat_harness.h"

namespace parley::chat {
namespace {

class Access : public ::testing::Test {
 protected:
  static Origin at(int place) { return {"address", "network " + std::to_string(place), "device"}; }

  // Applies the command twice, checks that the repetition changes nothing, and returns the verdict.
  Verdict ask(const Command& command) {
    const CommandResult first = world_.apply(command);
    const std::string rows = world_.dumped({"state"});
    const CommandResult again = world_.apply_again(world_.position().value());
    EXPECT_EQ(again.verdict, first.verdict);
    EXPECT_EQ(world_.dumped({"state"}), rows);
    return first.verdict;
  }
  template <class Act>
  Verdict act(const testing::User& user, auto... fields) {
    return ask(Act{world_.key(), user.authority(), at(0), std::move(fields)...});
  }
  Verdict come(const std::string& name, const std::optional<LinkHash>& link = {}) {
    return ask(CreateAccount{world_.key(), name, "hash", world_.new_session(), at(0), link});
  }
  Verdict log_in(const testing::User& user, int place) {
    return world_.apply(LogIn{world_.key(), user.id, user.version, world_.new_session(), at(place)}).verdict;
  }
  Verdict reset(const LinkHash& link) { return ask(ResetPassword{world_.key(), at(0), link, "new"}); }
  // Tries wrong passwords until the rate limit is reached. Returns how many attempts were allowed before
  // that.
  std::size_t guess(const testing::User& user, int place) {
    std::size_t answered = 0;
    while (
        answered < 1'000 &&
        world_.apply(WrongPassword{world_.key(), {}, at(place), key_of_name(user.name), user.id}).verdict ==
            Verdict::password_changed) {
      ++answered;
    }
    return answered;
  }
  bool is_in(const testing::User& user) { return world_.read().session(user.session)->has_value(); }
  void TearDown() override { EXPECT_EQ(world_.machine().recount_some(100'000), Recount::agrees); }

  testing::World world_{{.max_audit_entries = 30}};
  testing::User ann_ = world_.create("ann");
  testing::User bob_ = world_.create("bob");
  const LinkHash link_ = hash_of_code("abc");
};

TEST_F(Access, FirstCommandThatNeedsANewFormatRaisesItAndACrashRollsItBack) {
  EXPECT_EQ(world_.read().format(), StateFormat::first);
  EXPECT_EQ(world_.read().standing(ann_.id), Standing::admin);
  EXPECT_EQ(log_in(bob_, 0), Verdict::done);
  world_.crash_and_open();
  EXPECT_EQ(world_.read().format(), StateFormat::first);
  EXPECT_EQ(world_.machine().recount_some(3), Recount::under_way);
  world_.replay();
  EXPECT_EQ(world_.read().format(), StateFormat::teams);
  EXPECT_EQ(world_.read().standing(ann_.id), Standing::admin);
  EXPECT_EQ(world_.read().standing(bob_.id), Standing::member);
}

TEST_F(Access, RejectsAdminCommandsFromOrdinaryAccountsOrWithInvalidTargets) {
  EXPECT_EQ(act<SetRegistration>(bob_, Registration::closed), Verdict::not_admin);
  EXPECT_EQ(act<MakeLink>(bob_, link_), Verdict::not_admin);
  EXPECT_EQ(act<RevokeLink>(bob_, LinkId(1)), Verdict::not_admin);
  EXPECT_EQ(act<SetStanding>(bob_, Whom{"bob"}, Standing::admin), Verdict::not_admin);
  EXPECT_EQ(act<EndSessions>(bob_, Whom{"ann"}), Verdict::not_admin);
  EXPECT_EQ(act<EndSessions>(bob_, std::nullopt, id_of(ann_.session)), Verdict::no_such_session);
  EXPECT_EQ(act<SetStanding>(ann_, Whom{"ann"}, Standing::member), Verdict::own_standing);
  EXPECT_EQ(act<MakeLink>(ann_, link_, Whom{"ann"}), Verdict::own_standing);
  EXPECT_EQ(act<SetStanding>(ann_, Whom{"bob", AccountId(99)}, Standing::admin), Verdict::no_such_account);
}

TEST_F(Access, InvitationHasLimitedUsesAndExpires) {
  act<SetRegistration>(ann_, Registration::by_invitation);
  EXPECT_EQ(come("bob"), Verdict::invitation_needed) << "and nothing about the name";
  EXPECT_EQ(ask(CreateAccount{world_.key(), "old", "hash", world_.new_session()}),
            Verdict::invitation_needed);
  act<MakeLink>(ann_, link_, std::nullopt, 2U);
  EXPECT_EQ(reset(link_), Verdict::no_such_link);
  EXPECT_EQ(come("bob", link_), Verdict::name_taken);
  EXPECT_EQ(come("cy", hash_of_code(" ABC\n")), Verdict::done);
  EXPECT_EQ(come("di", link_), Verdict::done);
  EXPECT_EQ(come("ed", link_), Verdict::no_such_link);
  act<MakeLink>(ann_, link_);
  act<SetRegistration>(ann_, Registration::closed);
  EXPECT_EQ(come("ed", link_), Verdict::registration_closed);
  act<SetRegistration>(ann_, Registration::by_invitation);
  world_.stamp().cluster_time_ms += 24LL * 3600 * 1000;
  EXPECT_EQ(come("ed", link_), Verdict::no_such_link);
  world_.sweep_all();
  EXPECT_THAT(world_.dumped(), ::testing::HasSubstr("link\nmember"));
}

TEST_F(Access, ResetLinkWorksOnceEndsAllSessionsAndClearsFailedLogins) {
  act<SetRegistration>(ann_, Registration::by_invitation);
  guess(bob_, 0);
  act<MakeLink>(ann_, link_, Whom{"bob"});
  act<MakeLink>(ann_, hash_of_code("second"), Whom{"bob"});
  EXPECT_EQ(come("cy", link_), Verdict::no_such_link);
  EXPECT_EQ(reset(link_), Verdict::done);
  EXPECT_FALSE(is_in(bob_));
  EXPECT_EQ(reset(link_), Verdict::no_such_link);
  EXPECT_EQ(reset(hash_of_code("second")), Verdict::no_such_link);
  EXPECT_EQ(log_in(bob_, 0), Verdict::password_changed);
  bob_.version = bob_.version.next();
  EXPECT_EQ(log_in(bob_, 0), Verdict::done);
}

TEST_F(Access, DisablingAnAccountEndsItsSessionsLoginsAndLinks) {
  act<SetStanding>(ann_, Whom{"bob"}, Standing::admin);
  EXPECT_EQ(act<MakeLink>(bob_, link_, Whom{"ann"}), Verdict::done);
  act<SetStanding>(ann_, Whom{"bob"}, Standing::disabled);
  EXPECT_FALSE(is_in(bob_));
  EXPECT_EQ(log_in(bob_, 0), Verdict::account_disabled);
  EXPECT_EQ(reset(link_), Verdict::no_such_link);
  act<SetStanding>(ann_, Whom{"bob"}, Standing::member);
  EXPECT_EQ(log_in(bob_, 0), Verdict::done);
}

TEST_F(Access, LimitsFailedLoginsPerNameWhetherOrNotTheAccountExists) {
  EXPECT_EQ(log_in(bob_, 0), Verdict::done);
  std::size_t answered = 0;
  for (int place = 1; place <= 120; ++place) {
    const std::size_t here = guess(bob_, place);
    EXPECT_EQ(guess({.name = "nobody"}, place), here);
    answered += here;
    if (place == 50) {
      EXPECT_EQ(log_in(bob_, 200), Verdict::done) << "from a new place, at the first try";
    }
  }
  EXPECT_EQ(answered, 100U);
  EXPECT_EQ(log_in(bob_, 1), Verdict::too_many_guesses) << "the right one tells nothing";
  EXPECT_EQ(ask(DeleteAccount{world_.key(), bob_.authority(), bob_.version, at(1)}),
            Verdict::too_many_guesses);
  EXPECT_EQ(log_in(bob_, 0), Verdict::done) << "at home";
  EXPECT_EQ(guess(bob_, 0), 10U);
  world_.stamp().cluster_time_ms += kGuessLifetime_ms;
  EXPECT_EQ(world_.machine().next_expiry_cluster_time_ms(), world_.stamp().cluster_time_ms);
  EXPECT_EQ(log_in(bob_, 1), Verdict::done);
  world_.sweep_all();
  EXPECT_THAT(world_.dumped(), ::testing::HasSubstr("guess\nhome"));
}

TEST_F(Access, LimitsFailedLoginsPerNetworkAcrossNames) {
  std::size_t answered = 0;
  for (int name = 0; name < 10; ++name) {
    answered += guess({.name = std::to_string(name)}, 1);
  }
  EXPECT_EQ(answered, 50U);
}

TEST_F(Access, ManyLoginsDoNotEvictAdminActionsFromTheAuditLog) {
  act<SetRegistration>(ann_, Registration::closed);
  for (int again = 0; again < 50; ++again) {
    log_in(bob_, 0);
  }
  const auto first = world_.read().audit_log(false, {.page_size = 30});
  const auto rest = world_.read().audit_log(false, {.page_token = first->next_page_token});
  ASSERT_EQ(rest->items.size(), 1U);
  EXPECT_EQ(rest->items[0].action, Action::closed_registration);
  EXPECT_EQ(rest->items[0].actor_name, "ann");
  world_.log_in(bob_);
  world_.erase_account(bob_);
  EXPECT_THAT(world_.dumped(), ::testing::ContainsRegex("\ndevice\n[a-z]"))
      << "devices go with their sessions";
}

}  // namespace
}  // namespace parley::chat
