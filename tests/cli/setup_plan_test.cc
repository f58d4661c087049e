// Tests the parts of `parley setup` that have no side effects. tests/operating/setup_suite.py runs the
// command.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <cctype>

#include "cli/setup/backup_key_check.h"
#include "cli/setup/chat_address.h"
#include "cli/setup/plan.h"
#include "cli/setup/summary.h"

namespace parley::cli::setup {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::Field;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Key;
using ::testing::Not;
using ::testing::Pair;

TEST(ChatAddress, AcceptsDomainsAsPeopleTypeThem) {
  for (const auto& [typed, url] : std::vector<std::pair<std::string, std::string>>{
           {"chat.example.org", "https://chat.example.org/"},
           {" HTTPS://Chat.Example.ORG/ \r\n", "https://chat.example.org/"},
           {"http://chat.example.org:80//", "https://chat.example.org/"},
           {"chat.example.org.:443", "https://chat.example.org/"},
           {"https://chat.example.org:8443/#/rooms", "https://chat.example.org:8443/"},
           {"Chat.BÜCHER.de", "https://chat.xn--bcher-kva.de/"},
           {"mu\u0308nchen.de", "https://xn--mnchen-3ya.de/"},
           {"straße.de", "https://xn--strae-oqa.de/"},
           {"例え。テスト", "https://xn--r8jz45g.xn--zckzah/"},
           {"XN--bcher-kva.de", "https://xn--bcher-kva.de/"},
           {"192.0.2.1:8443", "https://192.0.2.1:8443/"},
           {"2001:DB8::1", "https://[2001:db8::1]/"},
           {"https://[2001:db8::1]:8443", "https://[2001:db8::1]:8443/"}}) {
    const auto address = parse_chat_address(typed);
    EXPECT_EQ(address ? base::url_of(*address) : address.error(), url) << typed;
  }
}

TEST(ChatAddress, NamesWhatIsWrong) {
  for (const auto& [typed, cause] :
       std::vector<std::pair<std::string, std::string>>{{"", "missing"},
                                                        {"https://", "missing"},
                                                        {"ftp://example.org", "ftp://"},
                                                        {"https:/example.org", "mistyped https://"},
                                                        {"example.org/chat", "path /chat"},
                                                        {"ann@example.org", "e-mail"},
                                                        {"a.org,b.org", "comma"},
                                                        {"chat example.org", "space"},
                                                        {"*.example.org", "wildcard"},
                                                        {"0.0.0.0", "wildcard"},
                                                        {"my_chat.example.org", "character _"},
                                                        {"chat..org", "empty part"},
                                                        {"-chat.org", "hyphen"},
                                                        {"192.0.2.300", "not an IP address"},
                                                        {"example.org:70000", "port"},
                                                        {"example.org:80", "port 80"},
                                                        {std::string(64, 'a') + ".org", "63"},
                                                        {"b\xfc"
                                                         "cher.de",
                                                         "UTF-8"}}) {
    const auto address = parse_chat_address(typed);
    EXPECT_THAT(address ? base::url_of(*address) : address.error(), HasSubstr(cause)) << typed;
  }
}

TEST(NodeSettings, EditsKeepTheOperatorsLinesAndLineEndings) {
  const std::string before =
      "\xef\xbb\xbf# mine\r\ndata = '/srv/#1'  # big disk\r\n#id = 1\r\n\"join\" = "
      "\"\"\"\r\na:1\"\"\"\r\npriority = 5";
  const std::string after = edit_node_settings(
      before, {{"data", "/a \"b\"\\"}, {"id", "7"}, {"join", std::nullopt}, {"tls", "/t"}});
  EXPECT_EQ(after,
            "\xef\xbb\xbf# mine\r\ndata = \"/a \\\"b\\\"\\\\\" # big disk\r\n#id = 1\r\nid = 7\r\n"
            "#\"join\" = \"\"\"\r\n#a:1\"\"\"\r\npriority = 5\r\ntls = \"/t\"\r\n");
  EXPECT_EQ(parse_node_settings(after),
            (SettingValues{{"data", "/a \"b\"\\"}, {"id", "7"}, {"priority", "5"}, {"tls", "/t"}}));
}

TEST(NodeSettings, DoesNotMistakeALineOfAStringForAnExample) {
  const std::string before = "join = '''\n#id = 1\n'''\n";
  EXPECT_EQ(edit_node_settings(before, {{"id", "7"}}), before + "id = 7\n");
}

JoinLine sample_join_line() {
  return {.inviter = {"192.0.2.1", 7701},
          .token = {std::string(16, 'f'), std::string(16, '\xe9')},
          .node = base::NodeId(70'000),
          .expires_unix_s = 4'000'000'000,
          .http_port = 443,
          .cluster_tag = cluster_tag_of("ours")};
}

TEST(JoinLineText, SurvivesWrappingAndQuoting) {
  const std::string code = encode_join_argument(sample_join_line());
  std::string capitals = code;
  std::ranges::transform(code, capitals.begin(), [](unsigned char c) { return std::toupper(c); });
  for (const std::string& pasted :
       {code, capitals, "“" + code + "”", "$ sudo parley setup --join '" + code + "'\r\nroot@a:~#",
        code.substr(0, 3) + " \\\n> " + code.substr(3, 60) + "\u00a0\n" + code.substr(63)}) {
    EXPECT_EQ(parse_join_line(pasted), sample_join_line()) << pasted;
  }
}

TEST(JoinLineText, DetectsEveryTruncationAndEveryWrongDigit) {
  const std::string code = encode_join_argument(sample_join_line());
  for (std::size_t at = std::string("join1x").size(); at < code.size(); ++at) {
    const auto truncated = parse_join_line(code.substr(0, at));
    ASSERT_FALSE(truncated) << at;
    EXPECT_THAT(truncated.error(), HasSubstr("cut off"));
    std::string mistyped = code;
    mistyped[at] = code[at] == '0' ? '1' : '0';
    EXPECT_FALSE(parse_join_line(mistyped)) << at;
  }
  EXPECT_THAT(parse_join_line(std::string(64, 'a')).error(), HasSubstr("join-tls"));
}

TEST(SharedSettingsText, KeepsAnyBytesAndRejectsATruncatedPayload) {
  const SharedSettings shared{.values = {{"acme", "a b\nc"}},
                              .files = {{"s3-ca", std::string("\0\xff\n", 3)}}};
  const std::string bytes = encode_shared_settings(shared);
  EXPECT_EQ(decode_shared_settings(bytes), shared);
  EXPECT_EQ(decode_shared_settings(bytes.substr(0, bytes.size() - 1)), std::nullopt);
}

template <class Map>
::testing::Matcher<const Map&> includes_all(const Map& entries) {
  return ::testing::Truly([entries](const Map& all) { return std::ranges::includes(all, entries); });
}

class SetupPlan : public ::testing::Test {
 protected:
  Plan plan() const {
    const auto made = make_plan(request_, machine_);
    EXPECT_TRUE(made) << made.error().message;
    return made.value_or(Plan());
  }
  std::string refusal_message() const {
    const auto made = make_plan(request_, machine_);
    return made ? "" : made.error().message;
  }
  // Returns the refusal or the warning about the backup key, or an empty string if there is neither.
  std::string backup_key_verdict() const {
    Plan made = plan();
    if (const auto checked = check_backup_key(request_, machine_, made); !checked) {
      return "refused: " + checked.error().message;
    }
    return made.warnings.empty() ? "" : made.warnings.back().text;
  }
  // Changes the machine as carrying out the plan would.
  void carry_out() {
    machine_.settings = plan().settings;
    machine_.has_data = machine_.ca_covers_domain = true;
    machine_.ca_fingerprint = std::string(32, 'f');
  }
  void ask_to_join() {
    request_ = {.join = sample_join_line(),
                .shared = {.values = {{"advertise-http", "https://chat.example.org"},
                                      {"backup-to", "s3://b/p"},
                                      {"join", "192.0.2.1:7701,192.0.2.7:7701"}},
                           .files = {{"backup-key-file", "secret"}}}};
  }

  Request request_{.chat = *parse_chat_address("chat.example.org")};
  Machine machine_{.paths = {.settings_folder = "/etc/p", .data = "/d", .tls = "/t", .default_backups = "/b"},
                   .uses_systemd = true,
                   .addresses = {"192.0.2.7", "10.0.0.7"},
                   .domain_addresses = {"192.0.2.7"}};
};

TEST_F(SetupPlan, BareMachineGetsAcmeBackupsAndItsAddress) {
  EXPECT_EQ(plan().data_step, DataStep::create);
  EXPECT_TRUE(plan().needs_ca);
  EXPECT_THAT(plan().warnings, IsEmpty());
  EXPECT_EQ(plan().settings, (SettingValues{{"acme", "letsencrypt"},
                                            {"advertise-client", "192.0.2.7:7700"},
                                            {"advertise-http", "https://chat.example.org"},
                                            {"advertise-peer", "192.0.2.7:7701"},
                                            {"backup-to", "/b"},
                                            {"client", "*:7700"},
                                            {"data", "/d"},
                                            {"http", "*:443"},
                                            {"peer", "*:7701"},
                                            {"tls", "/t"}}));
}

TEST_F(SetupPlan, NamesThatLetsEncryptCannotCheckGetThePrivateCa) {
  for (const char* name :
       {"localhost", "chat", "192.0.2.7", "::1", "a.local", "a.lan", "a.internal", "a.org:8443"}) {
    request_.chat = *parse_chat_address(name);
    EXPECT_THAT(plan().settings, Not(Contains(Key("acme")))) << name;
    EXPECT_NE(plan().why_private_ca, "") << name;
  }
  request_ = {.chat = *parse_chat_address("a.internal"), .settings = {{"acme", "letsencrypt"}}};
  EXPECT_THAT(refusal_message(), HasSubstr(".internal"));
  request_.settings["acme"] = "https://ca.internal/directory";
  EXPECT_THAT(plan().settings, Contains(Key("acme")));
}

TEST_F(SetupPlan, WarnsIfLinksLeadToAnotherPortThanTheNodeListensOn) {
  request_.http_port = 8443;
  EXPECT_THAT(plan().warnings, ElementsAre(Field(&Warning::text, HasSubstr("add :8443 to the domain"))));
  request_.http_port = 443;
  EXPECT_THAT(plan().warnings, IsEmpty());
}

TEST_F(SetupPlan, WarnsIfTheDomainLeadsElsewhere) {
  machine_.domain_addresses = {};
  EXPECT_THAT(plan().warnings, ElementsAre(Field(&Warning::text, HasSubstr("no DNS record"))));
  machine_.domain_addresses = {"198.51.100.1"};
  EXPECT_THAT(plan().warnings, ElementsAre(Field(&Warning::text, HasSubstr("leads to 198.51.100.1"))));
}

TEST_F(SetupPlan, KeepsTheOperatorsSettings) {
  machine_.settings = {
      {"peer", "10.0.0.7:9001"}, {"certificate", "/c"}, {"backup-to", "/nas"}, {"priority", "5"}};
  EXPECT_THAT(plan().settings, includes_all(machine_.settings));
  EXPECT_THAT(plan().settings, Not(Contains(Key(::testing::AnyOf("acme", "advertise-peer")))));
}

TEST_F(SetupPlan, SecondRunChangesOnlyWhatFlagsName) {
  request_.new_backup_key = "first";
  carry_out();
  request_.new_backup_key = "second";
  machine_.settings.erase("acme");
  machine_.addresses = {"192.0.2.8"};
  EXPECT_TRUE(plan().changes_nothing());
  request_ = {.address = "192.0.2.8"};
  EXPECT_EQ(plan().changes,
            (SettingChanges{{"advertise-client", "192.0.2.8:7700"}, {"advertise-peer", "192.0.2.8:7701"}}));
}

TEST_F(SetupPlan, EncryptingABucketLaterNeedsANewLocation) {
  request_.settings["backup-to"] = "s3://b/p";
  carry_out();
  request_.new_backup_key = "a key of enough length";
  EXPECT_THAT(backup_key_verdict(),
              ::testing::MatchesRegex("refused: encryption needs a location without earlier "
                                      "backups.*--backup-to with a new prefix.*--backup-key-file FILE"));
  request_.settings["backup-to"] = "s3://b/encrypted";
  EXPECT_EQ(backup_key_verdict(), "");
  EXPECT_TRUE(plan().creates_backup_key);
}

// The folder does not exist, as if it were on a share that is not mounted.
TEST_F(SetupPlan, EncryptingAFolderLaterIsRefusedEvenIfNoBackupsAreVisible) {
  carry_out();
  request_.new_backup_key = "a key of enough length";
  EXPECT_THAT(backup_key_verdict(), ::testing::MatchesRegex("refused: .*--backup-to with a new folder.*"));
}

TEST_F(SetupPlan, RestoreWithAnotherKeyWarnsIfTheBucketStays) {
  request_.settings["backup-to"] = "s3://b/p";
  carry_out();
  request_.starts_over = true;
  request_.files = {{"backup-key-file", "a key of enough length"}};
  request_.restore = {.location = "/chat.backup"};
  EXPECT_THAT(backup_key_verdict(), ::testing::StartsWith("new backups may fail"));
  request_.restore = {.location = "s3://b/p"};
  EXPECT_EQ(backup_key_verdict(), "") << "the restore itself checks the key against this location";
  request_.restore = {.location = "/chat.backup"};
  request_.settings["backup-to"] = "s3://b/encrypted";
  EXPECT_EQ(backup_key_verdict(), "");
}

TEST_F(SetupPlan, ShortBackupKeyIsRefusedOnlyIfBackupsAreOn) {
  request_.files = {{"backup-key-file", "short"}};
  request_.backup_key_source = "short.key";
  EXPECT_THAT(backup_key_verdict(), ::testing::StartsWith("refused: short.key: "));
  request_.settings["backup-to"] = std::nullopt;
  EXPECT_EQ(backup_key_verdict(), "");
}

TEST_F(SetupPlan, AnotherDomainNeedsStartOver) {
  carry_out();
  request_ = {.chat = *parse_chat_address("chat.lan")};
  EXPECT_THAT(refusal_message(), HasSubstr("--start-over"));
  request_.starts_over = true;
  EXPECT_TRUE(plan().sets_data_aside && plan().sets_ca_aside && plan().needs_ca);
  EXPECT_EQ(plan().changes, (SettingChanges{{"acme", std::nullopt}, {"advertise-http", "https://chat.lan"}}));
}

TEST_F(SetupPlan, ANameOutsideTheCasDomainNeedsAnotherCertificate) {
  carry_out();
  request_ = {.chat = *parse_chat_address("team.chat.example.org")};
  EXPECT_THAT(refusal_message(), Not(HasSubstr("`acme`")));
  request_ = {.chat = *parse_chat_address("talk.example.org")};
  machine_.ca_covers_domain = false;
  EXPECT_THAT(refusal_message(), HasSubstr("`acme` or `certificate`"));
}

TEST_F(SetupPlan, StartingOverAtTheSameAddressLeavesAcmeOff) {
  request_.settings["acme"] = std::nullopt;
  carry_out();
  request_.settings.clear();
  request_.starts_over = true;
  EXPECT_THAT(plan().settings, Not(Contains(Key("acme"))));
  request_.restore = {.location = "s3://b/p"};
  EXPECT_THAT(plan().settings, Not(Contains(Key("acme"))));
  EXPECT_THAT(plan().why_private_ca, HasSubstr("--acme letsencrypt"));
  request_.chat = *parse_chat_address("talk.example.org");
  EXPECT_THAT(plan().settings, Contains(Pair("acme", "letsencrypt")));
}

TEST_F(SetupPlan, WarnsOfAnAddressThatTheMachineDoesNotHave) {
  for (const char* address : {"192.0.2.7", "127.0.0.1", "node1.example.org"}) {
    request_.address = address;
    EXPECT_THAT(plan().warnings, IsEmpty()) << address;
  }
  request_.address = "192.0.2.77";
  EXPECT_THAT(plan().warnings, ElementsAre(Field(&Warning::reason, "FOREIGN_ADDRESS")));
}

TEST_F(SetupPlan, WarnsOfTheStagingServer) {
  for (const char* acme : {"LetsEncrypt-Staging", "https://acme-staging-v02.api.letsencrypt.org/directory"}) {
    request_.settings["acme"] = acme;
    EXPECT_THAT(plan().warnings, ElementsAre(Field(&Warning::reason, "ACME_STAGING"))) << acme;
  }
}

TEST_F(SetupPlan, NeverStartsASecondChatOnAMachineThatLostItsData) {
  machine_.recorded_members = 1;
  EXPECT_THAT(refusal_message(), HasSubstr("disk is mounted"));
  machine_.recorded_members = 3;
  EXPECT_THAT(refusal_message(), HasSubstr("parley cluster invite"));
  EXPECT_THAT(refusal_message(), HasSubstr("run `parleyd --config"));
}

TEST_F(SetupPlan, MemberThatLostItsDataIsAdvisedToRejoinWithItsOwnId) {
  machine_.recorded_members = 3;
  EXPECT_THAT(refusal_message(), HasSubstr("`parley cluster invite --id ID`"));
  machine_.settings["advertise-http"] = "https://chat.example.org";
  EXPECT_THAT(refusal_message(), HasSubstr("`parley cluster invite --id 1`"));
  machine_.settings["id"] = "2";
  EXPECT_THAT(refusal_message(), HasSubstr("To let its node rejoin, run `parley cluster invite --id 2`"));
}

TEST_F(SetupPlan, RefusalSaysWhetherStartingOverBeginsAnEmptyChat) {
  machine_.has_data = machine_.was_removed = true;
  EXPECT_THAT(refusal_message(), AllOf(HasSubstr("parley cluster invite"), HasSubstr("a new, empty chat"),
                                       Not(HasSubstr("parley cluster remove"))));
  request_.restore = {.location = "/chat.backup"};
  EXPECT_THAT(refusal_message(), AllOf(HasSubstr("--start-over"), Not(HasSubstr("empty chat"))));
  ask_to_join();
  EXPECT_THAT(refusal_message(), AllOf(HasSubstr("--start-over"), Not(HasSubstr("empty chat"))));
}

TEST_F(SetupPlan, WarnsIfTheFileStoresS3SettingsChange) {
  request_.settings = {{"backup-to", "s3://b/p"}, {"s3-endpoint", "https://old.example.org"}};
  request_.files = {{"s3-credentials-file", "old"}};
  carry_out();
  machine_.files = request_.files;
  request_.settings["s3-endpoint"] = "https://new.example.org";
  request_.files["s3-credentials-file"] = "new";
  EXPECT_THAT(plan().warnings, IsEmpty()) << "there is no file store";
  machine_.settings["file-store"] = "s3://b/files";
  EXPECT_THAT(plan().warnings,
              ElementsAre(Field(
                  &Warning::text,
                  HasSubstr("`s3-endpoint` (previously https://old.example.org), `s3-credentials-file`"))));
  request_.settings = {{"backup-to", "s3://other/p"}, {"s3-endpoint", "https://old.example.org"}};
  request_.files = machine_.files;
  EXPECT_THAT(plan().warnings, IsEmpty()) << "only the location of the backups changes";
}

TEST_F(SetupPlan, ContinuesWithTheDataOfAnInterruptedRun) {
  const SettingValues settings = plan().settings;
  carry_out();
  machine_.settings = {};
  EXPECT_EQ(plan().data_step, DataStep::adopt);
  EXPECT_FALSE(plan().needs_ca);
  EXPECT_EQ(plan().settings, settings);
}

TEST_F(SetupPlan, RefusesAFolderThatSystemdHides) {
  request_.settings["backup-to"] = "/var/tmp/backups";
  EXPECT_THAT(refusal_message(), HasSubstr("/var/tmp/backups"));
}

TEST_F(SetupPlan, JoinTakesTheClustersSettingsAndFiles) {
  ask_to_join();
  EXPECT_THAT(plan().settings, includes_all(SettingValues{{"id", "70000"},
                                                          {"join", "192.0.2.1:7701"},
                                                          {"backup-to", "s3://b/p"},
                                                          {"backup-key-file", "/etc/p/backup.key"}}));
  EXPECT_THAT(plan().settings, Not(Contains(Key("acme"))));
  EXPECT_THAT(plan().files, ElementsAre(Pair("/etc/p/backup.key", "secret")));
  carry_out();
  EXPECT_TRUE(plan().changes_nothing());
}

TEST_F(SetupPlan, JoinLeavesOutThePeerAddressInTheMachinesOwnSettings) {
  ask_to_join();
  request_.shared.values["join"] = "192.0.2.1:7701,10.0.0.7:7201";
  for (const SettingValues& settings :
       {SettingValues{{"peer", "10.0.0.7:7201"}},
        SettingValues{{"peer", "*:7701"}, {"advertise-peer", "10.0.0.7:7201"}}}) {
    machine_.settings = settings;
    EXPECT_THAT(plan().settings, Contains(Pair("join", "192.0.2.1:7701")));
  }
}

TEST_F(SetupPlan, JoinNeverSetsAMembersDataAside) {
  carry_out();
  ask_to_join();
  request_.starts_over = true;
  machine_.cluster_id = "ours";
  EXPECT_THAT(refusal_message(), HasSubstr("already node 1 of that cluster"));
  machine_.cluster_id = "the original of a restored cluster";
  EXPECT_TRUE(plan().sets_data_aside);
  EXPECT_FALSE(plan().sets_ca_aside);
}

TEST_F(SetupPlan, RestoreContinuesAtItsSourceAndHappensOnce) {
  request_.restore = {.location = "s3://b/p"};
  machine_.settings = {{"join", "192.0.2.2:7701"}};
  EXPECT_THAT(plan().changes,
              includes_all(SettingChanges{{"backup-to", "s3://b/p"}, {"join", std::nullopt}}));
  carry_out();
  EXPECT_THAT(refusal_message(), HasSubstr("holds a chat already"));
  machine_.restored_from = request_.restore->source();
  EXPECT_TRUE(plan().changes_nothing());
}

TEST(SetupSummary, SaysThatABucketWasNotTested) {
  const auto names_the_check =
      Contains(AllOf(HasSubstr("not tested"), HasSubstr("parley cluster backups now")));
  EXPECT_THAT(format_summary({.backup_location = "s3://typo/chat"}, SIZE_MAX), names_the_check);
  EXPECT_THAT(format_summary({.backup_location = "/b"}, SIZE_MAX), Not(names_the_check));
}

}  // namespace
}  // namespace parley::cli::setup
