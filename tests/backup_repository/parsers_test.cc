// Tests the parsers of settings and key files, the retention rules, and that the stored format stays the
// same.
#include <gmock/gmock.h>

#include "backup_repository/format/manifest.h"
#include "backup_repository/format/object_codec.h"
#include "backup_repository/retention.h"
#include "backup_repository/store/folder_store.h"
#include "backup_repository/store/s3_address.h"
#include "backup_repository/store/s3_credentials.h"
#include "tests/backup_repository/fake_source.h"
#include "tests/support/test_environment.h"

namespace parley::backup_repository {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST(KeyFile, SameTextGivesTheSameSecretWhicheverEditorSavedIt) {
  const std::string secret = "0123456789abcdef";
  std::string utf16 = "\xff\xfe";
  for (const char c : secret + "\r\n") {
    utf16 += {c, '\0'};
  }
  for (const std::string& saved : {secret, secret + "\n", "\xef\xbb\xbf " + secret + " \r\n\r\n", utf16}) {
    EXPECT_EQ(secret_from_key_file(saved), secret);
  }
  const std::string binary = "\x80\r\n" + secret + "\n";
  EXPECT_EQ(secret_from_key_file(binary), binary);
  EXPECT_THAT(outcome_of(secret_from_key_file("short            \n")), HasSubstr("at least 16"));
}

TEST(S3CredentialsFile, AcceptsTheUsualForms) {
  for (const char* text :
       {"aws_access_key_id = ID\naws_secret_access_key = se/cr+et=",
        ("\xef\xbb\xbf[other]\r\naws_access_key_id=x\r\n[default]\r\n# a comment\r\nregion = eu\r\n"
         "aws_access_key_id=ID\r\naws_secret_access_key=se/cr+et=\r\n"),
        "[backup]\naccess_key = ID\nsecret_key = se/cr+et=\n",
        "export AWS_ACCESS_KEY_ID=\"ID\"\nexport AWS_SECRET_ACCESS_KEY='se/cr+et='\n",
        "Access key ID,Secret access key\r\nID,se/cr+et=\r\n",
        "Access key ID,Secret access key\nID,se/cr+et=,", "Access key ID,Secret access key,\nID,se/cr+et=",
        "Access key ID,Secret access key,Console login link\nID,se/cr+et=,", "ID:se/cr+et=\n",
        " ID \nse/cr+et=\n\n"}) {
    EXPECT_TRUE(parse_s3_credentials(text) == (S3Credentials{"ID", "se/cr+et=", ""})) << text;
  }
  for (const char* text : {"", "ID", "aws_access_key_id = ID", "ID:two words",
                           "[a]\naccess_key=1\nsecret_key=2\n[b]\naccess_key=3\nsecret_key=4"}) {
    EXPECT_FALSE(parse_s3_credentials(text)) << text;
  }
}

TEST(S3CredentialsFile, AcceptsTheCsvOfAnAwsUserWithoutAPassword) {
  const auto credentials = parse_s3_credentials(
      "User name,Password,Access key ID,Secret access key,Console login link\r\n"
      "backup,,ID,se/cr+et=,https://signin.example.org/console\r\n");
  EXPECT_TRUE(credentials == (S3Credentials{"ID", "se/cr+et=", ""}));
}

// With a field missing, the secret would be taken for the id, and the link for the secret.
TEST(S3CredentialsFile, RefusesACsvRowWithFewerFieldsThanItsHeader) {
  EXPECT_FALSE(
      parse_s3_credentials("User name,Password,Access key ID,Secret access key,Console login link\n"
                           "backup,ID,se/cr+et=,https://signin.example.org/console\n"));
}

TEST(S3CredentialsFile, AcceptsTheJsonOfTheAwsCommandLine) {
  for (const char* text :
       {"{\r\n  \"AccessKey\": {\r\n    \"UserName\": \"a,b\",\r\n    \"AccessKeyId\": \"ID\",\r\n"
        "    \"SecretAccessKey\": \"se/cr+et=\",\r\n    \"CreateDate\": \"2027-01-15T08:00:00Z\"\r\n  "
        "}\r\n}\r\n",
        R"({"AccessKey":{"AccessKeyId":"ID","SecretAccessKey":"se/cr+et=","SessionToken":null}})",
        "\"AccessKeyId\": \"ID\",\n\"SecretAccessKey\": \"se/cr+et=\",\n"}) {
    EXPECT_TRUE(parse_s3_credentials(text) == (S3Credentials{"ID", "se/cr+et=", ""})) << text;
  }
  EXPECT_FALSE(parse_s3_credentials("{\n\"AccessKey\": {\n\"SecretAccessKey\": \"secret\"\n}\n}"));
  EXPECT_FALSE(parse_s3_credentials(R"({"UserName":"backup"})"));
}

TEST(S3Address, TakesTheRegionFromTheEndpoint) {
  for (const char* endpoint :
       {"https://s3.dualstack.eu-west-1.amazonaws.com", "https://s3-eu-west-1.amazonaws.com",
        "https://s3.eu-west-1.example.org:9000"}) {
    EXPECT_EQ(parse_s3_region("", endpoint), "eu-west-1") << endpoint;
    EXPECT_EQ(parse_s3_region("other-1", endpoint), "other-1") << endpoint;
  }
  for (const char* endpoint : {"https://s3.amazonaws.com", "https://s3-external-1.amazonaws.com",
                               "https://s3-accelerate.amazonaws.com", "https://s3-my-firm.example.org",
                               "https://s3.my-firm.org:9000", "http://[::1]:8333"}) {
    EXPECT_EQ(parse_s3_region("", endpoint), "us-east-1") << endpoint;
  }
}

TEST(S3Address, AcceptsWhatPeopleType) {
  EXPECT_EQ(parse_s3_location(" S3://my-bucket//chat/a b/ ")->prefix, "chat/a b/");
  EXPECT_EQ(parse_s3_location("s3://my-bucket/")->prefix, "");
  for (const char* text : {"s3://", "s3:bucket", "s3://host:9000/bucket", "s3://b/../c", "s3:https://host/b",
                           "s3://id:secret@bucket", "s3://b/a\nb"}) {
    EXPECT_FALSE(parse_s3_location(text)) << text;
  }
  EXPECT_EQ(parse_s3_endpoint(" S3.Example.org:443/ "), "https://s3.example.org");
  EXPECT_EQ(parse_s3_endpoint("http://[::1]:8333"), "http://[::1]:8333");
  for (const char* text : {"", "ftp://host", "https://host/bucket", "https://id:secret@host", "host?a"}) {
    EXPECT_FALSE(parse_s3_endpoint(text)) << text;
  }
  EXPECT_EQ(parse_s3_region("", "https://s3.eu-west-1.amazonaws.com"), "eu-west-1");
  EXPECT_EQ(parse_s3_region("", "https://s3.my-firm.org"), "us-east-1");
  EXPECT_FALSE(parse_s3_region("eu:1", ""));
}

TEST(Retention, ParsesCountsInEitherOrder) {
  const RetentionPolicy expected{.recent = 0, .daily = 7, .weekly = 4, .monthly = 0};
  EXPECT_TRUE(parse_retention_policy("daily=7,weekly=4") == expected);
  EXPECT_TRUE(parse_retention_policy(" 7 Daily, 4 weekly ") == expected);
  EXPECT_EQ(parse_retention_policy("14")->recent, 14U);
  for (const char* text : {"", "0", "-1", "daily", "daily=7,daily=8", "dayly=7", "daily=1001", "7 4", "7d"}) {
    EXPECT_FALSE(parse_retention_policy(text)) << text;
  }
}

TEST(Retention, CountsOnlyPeriodsThatHaveABackupAndBeginsWeeksOnMonday) {
  constexpr std::int64_t kMonday_s = 1'799'625'600;  // 2027-01-11 00:00:00 UTC
  constexpr std::int64_t kDay_s = 86'400;
  const std::vector<std::int64_t> times = {kMonday_s + kDay_s, kMonday_s, kMonday_s - 1, kMonday_s - 2,
                                           kMonday_s - (400 * kDay_s)};
  const auto kept = [&times](const char* policy) {
    return select_kept(*parse_retention_policy(policy), times);
  };
  EXPECT_THAT(kept("recent=2"), ElementsAre(true, true, false, false, false));
  EXPECT_THAT(kept("daily=4"), ElementsAre(true, true, true, false, true));
  EXPECT_THAT(kept("weekly=2"), ElementsAre(true, false, true, false, false));
  EXPECT_THAT(kept("monthly=2"), ElementsAre(true, false, false, false, true));
}

TEST(ManifestFormat, SurvivesARoundTripAndRejectsEveryTruncation) {
  const Manifest manifest{.summary = {.contents = {{{1}}, base::Position(2), 3, 4, 5, 6, 7, 8, 9},
                                      .origin = {{10}},
                                      .added_bytes = 11},
                          .state_pieces = {{{12}}},
                          .indexes = {{{{13}}, 14, 15}}};
  const std::string bytes = encode_manifest(manifest);
  EXPECT_TRUE(decode_manifest(bytes) == manifest);
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_FALSE(decode_manifest(bytes.substr(0, size))) << size;
  }
}

// A real node wrote this repository. Never regenerate it: it stands for the backups that operators already
// have.
TEST(RepositoryFormat, Format1StaysReadable) {
  const RepositoryAccess access{
      std::make_shared<FolderStore>(parley::testing::repository_root() / "tests/backup_repository/format-1"),
      "correct horse battery staple"};
  const auto chat = restore_fake_chat(access);
  ASSERT_EQ(outcome_of(chat), "success");
  EXPECT_TRUE(chat->state.starts_with("SQLite format 3"));
  EXPECT_THAT(chat->blobs, ElementsAre("kept for ever\n"));
  const auto repository = Repository::open(access, {});
  EXPECT_EQ(repository->read_object(repository->codec().id_of(ObjectKind::blob, "kept for ever\n")),
            "kept for ever\n");
}

TEST(DescriptorFormat, NewerFormatIsNotMistakenForDamage) {
  std::string bytes = "PARLEYREPO\x02" + std::string(20, '\0');
  std::string checksum(16, '\0');
  crypto_generichash(reinterpret_cast<unsigned char*>(checksum.data()), checksum.size(),
                     reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), nullptr, 0);
  EXPECT_EQ(decode_descriptor(bytes + checksum).error().kind, ErrorKind::newer_format);
}

}  // namespace
}  // namespace parley::backup_repository
