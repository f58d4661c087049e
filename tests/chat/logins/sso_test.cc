// Tests single sign-on in the state machine.
#include "tests/chat/logins/login_steps.h"

namespace parley::chat::testing {
namespace {

struct SingleSignOn : ::testing::Test {
  void SetUp() override { steps.set_provider(); }
  Standing latest_standing() { return harness.read().standing(steps.latest.id).value(); }

  ChatHarness harness;
  LoginSteps steps{harness};
  User ann = harness.create_account("ann");  // The admin.
  User bob = harness.create_account("bob");
};

TEST_F(SingleSignOn, AnIdentityIsFoundByIssuerAndSubjectAndNeverByName) {
  EXPECT_EQ(steps.log_in_with_sso({.subject = "1", .name = "ann"}), Verdict::name_taken);
  EXPECT_EQ(steps.log_in_with_sso({.subject = "1", .name = "cy"}), Verdict::done);
  const User cy = steps.latest;
  EXPECT_FALSE(harness.read().credentials(cy.id).value());
  EXPECT_EQ(steps.log_in_with_sso({.subject = "1", .name = "ann"}), Verdict::done);
  EXPECT_EQ(steps.latest.id, cy.id);
  steps.set_provider(provider_at("https://other.example.org"));
  EXPECT_EQ(steps.log_in_with_sso({.subject = "1", .name = "cy"}), Verdict::name_taken);
}

TEST_F(SingleSignOn, ALoginFailsIfTheProviderChangedAfterTheTokenWasVerified) {
  EXPECT_EQ(steps.verdict_for(bob, SetSsoProvider{}), Verdict::not_admin);
  EXPECT_EQ(steps.verdict_for(ann, SetSsoProvider{.provider = provider_at()}), Verdict::done);
  EXPECT_EQ(steps.log_in_with_sso({.subject = "1", .name = "cy"}), Verdict::login_expired);
}

TEST_F(SingleSignOn, NewAccountsNeedAnInvitationUnlessTheProviderAdmitsThem) {
  steps.run(SetRegistration{.registration = Registration::by_invitation});
  const LinkHash link{{1}};
  steps.run(MakeLink{.hash = link});
  EXPECT_EQ(steps.log_in_with_sso({.subject = "1", .name = "cy"}), Verdict::invitation_needed);
  EXPECT_EQ(steps.log_in_with_sso({.subject = "1", .name = "cy", .link = link}), Verdict::done);
  EXPECT_EQ(steps.log_in_with_sso({.subject = "2", .name = "di", .link = link}), Verdict::no_such_link);
  SsoProvider provider = provider_at();
  provider.admission_rule = "groups=staff";
  steps.set_provider(provider);
  EXPECT_EQ(steps.log_in_with_sso({.subject = "2", .name = "di"}), Verdict::done);
  steps.run(SetRegistration{.registration = Registration::closed});
  EXPECT_EQ(steps.log_in_with_sso({.subject = "3", .name = "ed"}), Verdict::registration_closed);
}

TEST_F(SingleSignOn, AResetLinkClaimsAnAccountButNotPastASecondFactor) {
  EXPECT_EQ(harness.apply(ImportAccount{.key = "U1", .name = "imported"}).verdict, Verdict::done);
  steps.run(MakeLink{.hash = {{1}}, .reset_account = AccountRef{"imported"}});
  EXPECT_EQ(steps.log_in_with_sso({.subject = "1", .name = "other", .link = LinkHash{{1}}}), Verdict::done);
  EXPECT_EQ(steps.latest.name, "imported");
  EXPECT_EQ(steps.log_in_with_sso({.subject = "2", .name = "other", .link = LinkHash{{1}}}),
            Verdict::no_such_link);
  steps.add_factor(bob);
  steps.run(MakeLink{.hash = {{2}}, .reset_account = AccountRef{"bob"}});
  EXPECT_EQ(steps.log_in_with_sso({.subject = "1", .link = LinkHash{{2}}}), Verdict::identity_taken);
  EXPECT_EQ(steps.log_in_with_sso({.subject = "2", .link = LinkHash{{2}}}), Verdict::link_needs_login);
}

TEST_F(SingleSignOn, AResetLinkRemovesTheOldPasswordExceptForTheEmergencyAdmin) {
  steps.run(MakeLink{.hash = {{1}}, .reset_account = AccountRef{"bob"}});
  EXPECT_EQ(steps.log_in_with_sso({.subject = "1", .link = LinkHash{{1}}}), Verdict::done);
  EXPECT_EQ(harness.log_in(bob).verdict, Verdict::password_rejected);
  steps.run(SetLoginPolicy{.emergency_admin = "ann"});
  steps.run(MakeLink{.hash = {{2}}, .reset_account = AccountRef{"ann"}});
  EXPECT_EQ(steps.log_in_with_sso({.subject = "2", .link = LinkHash{{2}}}), Verdict::done);
  EXPECT_EQ(harness.log_in(ann).verdict, Verdict::done);
}

TEST_F(SingleSignOn, LinkingByAnAdminCancelsTheClaimLink) {
  EXPECT_EQ(harness.apply(ImportAccount{.key = "U1", .name = "imported"}).verdict, Verdict::done);
  ASSERT_EQ(steps.run(MakeLink{.hash = {{1}}, .reset_account = AccountRef{"imported"}}).verdict,
            Verdict::done);
  ASSERT_EQ(steps.run(SetSsoIdentity{.target = AccountRef{"imported"}, .subject = "1"}).verdict,
            Verdict::done);
  EXPECT_EQ(steps.log_in_with_sso({.subject = "2", .link = LinkHash{{1}}}), Verdict::no_such_link);
}

TEST_F(SingleSignOn, LinkingNeedsAVerifiedTokenOrAnAdminAndUnlinkingEndsSessions) {
  EXPECT_EQ(steps.verdict_for(bob, SetSsoIdentity{.subject = "1"}), Verdict::login_expired);
  EXPECT_EQ(steps.verdict_for(bob, SetSsoIdentity{.target = AccountRef{"ann"}, .subject = "1"}),
            Verdict::not_admin);
  EXPECT_EQ(
      steps.verdict_for(bob, SetSsoIdentity{.subject = "1", .provider_version = steps.provider_version}),
      Verdict::done);
  EXPECT_EQ(steps.run(SetSsoIdentity{.target = AccountRef{"ann"}, .subject = "1"}).verdict,
            Verdict::identity_taken);
  EXPECT_EQ(steps.log_in_with_sso({.subject = "1"}), Verdict::done);
  EXPECT_EQ(steps.latest.id, bob.id);
  EXPECT_EQ(steps.verdict_for(ann, SetSsoIdentity{.target = AccountRef{"bob"}}), Verdict::done);
  EXPECT_FALSE(steps.is_logged_in(steps.latest));
  EXPECT_TRUE(steps.is_logged_in(bob));
}

TEST_F(SingleSignOn, AdminRightsFollowTheClaimButTheLastAdminStays) {
  steps.run(SetSsoIdentity{.target = AccountRef{"ann"}, .subject = "1"});
  EXPECT_EQ(steps.log_in_with_sso({.subject = "1", .is_admin = false}), Verdict::done);
  EXPECT_EQ(latest_standing(), Standing::admin);
  EXPECT_EQ(steps.log_in_with_sso({.subject = "2", .name = "cy", .is_admin = true}), Verdict::done);
  EXPECT_EQ(latest_standing(), Standing::admin);
  EXPECT_EQ(steps.log_in_with_sso({.subject = "1", .is_admin = false}), Verdict::done);
  EXPECT_EQ(latest_standing(), Standing::member);
  steps.run(SetStanding{.target = {"ann"}, .standing = Standing::disabled});
  EXPECT_EQ(steps.log_in_with_sso({.subject = "1", .is_admin = true}), Verdict::account_disabled);
}

TEST_F(SingleSignOn, OnlyTheEmergencyAdminKeepsAPassword) {
  EXPECT_EQ(steps.run(SetLoginPolicy{.emergency_admin = "bob"}).verdict, Verdict::invalid_emergency_admin);
  EXPECT_EQ(steps.run(SetLoginPolicy{.emergency_admin = "ann"}).verdict, Verdict::done);
  EXPECT_EQ(harness.log_in(bob).verdict, Verdict::passwords_disabled);
  EXPECT_EQ(harness.log_in(ann).verdict, Verdict::done);
  EXPECT_EQ(steps.open(CreateAccount{.name = "cy", .password_hash = "hash"}), Verdict::passwords_disabled);
  EXPECT_EQ(steps.run(SetSsoProvider{}).verdict, Verdict::passwords_disabled);
  steps.run(SetStanding{.target = {"bob"}, .standing = Standing::admin});
  EXPECT_EQ(steps.run(SetStanding{.target = {"ann"}, .standing = Standing::member}).verdict,
            Verdict::is_emergency_admin);
  EXPECT_EQ(harness.delete_account(ann).verdict, Verdict::is_emergency_admin);
  steps.run(SetLoginPolicy{.emergency_admin = ""});
  EXPECT_EQ(harness.log_in(bob).verdict, Verdict::done);
}

TEST_F(SingleSignOn, SessionsAndTheirDeviceLoginsEndAfterTheProvidersHours) {
  EXPECT_EQ(steps.log_in_with_sso({.subject = "1", .name = "cy"}), Verdict::done);
  const User browser = steps.latest;
  EXPECT_EQ(steps.verdict_for(browser, ApproveDeviceLogin{.ticket = {{1}}}), Verdict::done);
  EXPECT_EQ(steps.complete({{1}}), Verdict::done);
  steps.pass_time(24 * kSessionHour_ms - 1);
  EXPECT_TRUE(steps.is_logged_in(browser));
  EXPECT_TRUE(steps.is_logged_in(steps.latest));
  steps.pass_time(1);
  EXPECT_FALSE(steps.is_logged_in(browser));
  EXPECT_FALSE(steps.is_logged_in(steps.latest));
  EXPECT_TRUE(steps.is_logged_in(bob));
}

TEST_F(SingleSignOn, ALinkEndsWithAPasswordResetOrAnUnlinkingWhileTheProviderIsOff) {
  steps.run(SetSsoIdentity{.target = AccountRef{"ann"}, .subject = "1"});
  steps.run(SetSsoIdentity{.target = AccountRef{"bob"}, .subject = "2"});
  ASSERT_EQ(harness.read().login_methods(ann.id)->sso_subject, "1");
  ASSERT_EQ(harness.read().login_methods(bob.id)->sso_subject, "2");
  ASSERT_EQ(steps.run(MakeLink{.hash = {{1}}, .reset_account = AccountRef{"ann"}}).verdict, Verdict::done);
  ASSERT_EQ(steps.run(ResetPassword{.link = {{1}}, .new_password_hash = "hash"}).verdict, Verdict::done);
  ASSERT_EQ(steps.run(SetSsoProvider{}).verdict, Verdict::done);
  ASSERT_EQ(steps.run(SetSsoIdentity{.target = AccountRef{"bob"}}).verdict, Verdict::done);
  steps.set_provider();
  EXPECT_EQ(harness.read().login_methods(ann.id)->sso_subject, "");
  EXPECT_EQ(harness.read().login_methods(bob.id)->sso_subject, "");
}

}  // namespace
}  // namespace parley::chat::testing
