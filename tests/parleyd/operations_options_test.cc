// Tests the settings for ACME, the redirect port, outgoing requests, scheduled backups and restoring them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>

#include "parleyd/options.h"
#include "tests/support/test_folder.h"

namespace parley::parleyd {
namespace {

using Arguments = std::vector<std::string>;

// Returns the flags of a node that uses ACME, followed by `more`.
Arguments with_acme(const Arguments& more = {}, const std::string& address = "https://Chat.Example.org/") {
  Arguments arguments = {"--tls", "tls", "--acme", "https://acme.invalid/directory", "--advertise-http",
                         address};
  arguments.insert(arguments.end(), more.begin(), more.end());
  return arguments;
}

Options accepted_options(const Arguments& arguments) {
  const auto options = parse_options(arguments);
  EXPECT_TRUE(options) << options.error().text;
  return options.value_or(Options());
}

TEST(OperationsOptions, EverythingIsOffByDefault) {
  const Options options = accepted_options({"--tls", "tls", "--advertise-http", "https://chat.example.org"});
  EXPECT_FALSE(options.acme || options.redirect || options.backups);
  EXPECT_TRUE(options.outgoing.proxy.empty() && options.outgoing.allowed_networks.empty());
}

TEST(OperationsOptions, AcmeUsesTheAdvertisedHostAndOpensPort80) {
  const Options options = accepted_options(with_acme({"--acme-email", "ann@example.org"}));
  ASSERT_TRUE(options.acme);
  EXPECT_EQ(options.acme->domain, "chat.example.org");
  EXPECT_EQ(options.acme->email, "ann@example.org");
  EXPECT_EQ(options.redirect, (base::Address{"::", 80}));
  EXPECT_TRUE(options.is_redirect_default);
  EXPECT_FALSE(accepted_options(with_acme({"--redirect-http", "*:80"})).is_redirect_default);
  EXPECT_FALSE(accepted_options(with_acme({"--redirect-http", "off"})).redirect);
  const Options turned_off =
      accepted_options(with_acme({"--acme-email", "ann@example.org", "--acme", "off"}));
  EXPECT_FALSE(turned_off.acme || turned_off.redirect);
}

TEST(OperationsOptions, AMistakeIsReportedWithItsSettingAndItsCause) {
  const std::pair<Arguments, const char*> mistakes[] = {
      {{"--acme", "letsencrypt"}, "--acme: requires --tls"},
      {{"--acme", "letsencrypt", "--tls", "tls"}, "--acme: requires --advertise-http"},
      {with_acme({"--acme", "yes"}), "--acme: .*letsencrypt"},
      {with_acme({"--certificate", "a", "--certificate-key", "b"}), "--acme: .*use only one of them"},
      {with_acme({}, "http://chat.example.org"), "--advertise-http: must begin with https://"},
      {with_acme({}, "https://192.0.2.1"), "--advertise-http: .*is not a domain name"},
      {with_acme({"--acme-email", "ann"}), "--acme-email: "},
      {with_acme({"--acme-ca", "/absent/ca.pem"}), "--acme-ca: .*/absent/ca.pem"},
      {with_acme({"--acme-ca", "~/ca.pem"}), "--acme-ca: .*use the full path"},
      {{"--acme-email", "ann@example.org"}, "--acme-email: requires --acme"},
      {{"--redirect-http", "*:80"}, "--redirect-http: requires --tls"},
      {with_acme({"--redirect-http", "*:8080"}), "--redirect-http: .* is also used by --http"},
      {with_acme({"--redirect-http", "localhost"}), "--redirect-http: .*port"},
      {{"--outgoing-allow", "10.0.0.0/8, intranet"}, "--outgoing-allow: intranet is not an IP address"},
      {{"--outgoing-allow", "10.0.0.1", "--outgoing-allow", "10.0.0.2"}, "commas between the networks"},
      {{"--outgoing-proxy", "proxy.invalid:3128"}, "--outgoing-proxy: .*must begin with https:// or http://"},
      {{"--outgoing-proxy", "http://ann:pa/ss@proxy.invalid:3128"}, "--outgoing-proxy: .*percent-encode"},
      {{"--outgoing-ca", "/absent/ca.pem"}, "--outgoing-ca: .*/absent/ca.pem"},
      {{"--push-contact", "ann@localhost"}, "--push-contact: .*public domain"},
      {{"--backup-to", "/backups", "--backup-every", "often"}, "--backup-every: "},
      {{"--backup-to", "s3://bucket/chat"}, "s3-endpoint"},
      {{"--restore-name", "a"}, "--restore-name: requires --restore"},
      {{"--force"}, "--force: requires --recover-alone or --restore"}};
  for (const auto& [arguments, message] : mistakes) {
    const auto options = parse_options(arguments);
    EXPECT_THAT(options ? "" : options.error().text, ::testing::ContainsRegex(message));
  }
}

TEST(OperationsOptions, AProxyMayHaveAPasswordWhichNoMessageShows) {
  EXPECT_EQ(accepted_options({"--outgoing-proxy", " http://ann:hunter2@proxy.invalid:3128 "}).outgoing.proxy,
            "http://ann:hunter2@proxy.invalid:3128");
  const auto refused = parse_options({"--outgoing-proxy", "ftp://ann:hunter2@proxy.invalid"});
  ASSERT_FALSE(refused);
  EXPECT_FALSE(refused.error().text.contains("hunter2"));
}

TEST(OperationsOptions, ThePushContactIsTheFirstUsableAddress) {
  const auto contact_of = [](const Arguments& arguments) {
    const auto contact = accepted_options(arguments).push_contact;
    return contact ? contact->uri() : "none";
  };
  EXPECT_EQ(contact_of(with_acme({"--acme-email", "ann@example.org", "--push-contact", " bob@example.org "})),
            "mailto:bob@example.org");
  EXPECT_EQ(contact_of(with_acme({"--acme-email", "ann@example.org"})), "mailto:ann@example.org");
  EXPECT_THAT(contact_of(with_acme()), ::testing::StartsWith("https://chat.example.org"));
  EXPECT_EQ(contact_of({}), "none");
  EXPECT_EQ(contact_of({"--advertise-http", "https://chat.lan"}), "none");
  EXPECT_EQ(contact_of({"--push-contact", "ann@office.lan"}), "mailto:ann@office.lan")
      << "earlier releases accepted this contact, so the node must still start";
}

TEST(OperationsOptions, TheSettingsFileConfiguresBackups) {
  const test::TestFolder folder;
  const std::string path = folder.path() + "/parleyd.toml";
  std::ofstream(path) << "backup-to = '/backups'\nbackup-every = '6h'\nbackup-keep = 5\n";
  const Options options = accepted_options({"--config", path});
  ASSERT_TRUE(options.backups);
  EXPECT_EQ(options.backups->interval, std::chrono::hours(6));
}

TEST(OperationsOptions, AMissingFileDoesNotPreventARecovery) {
  const Arguments broken = with_acme({"--acme-ca", "/absent", "--outgoing-ca", "/absent", "--backup-to", "/b",
                                      "--backup-key-file", "/absent"});
  for (Arguments mode :
       {Arguments{"--recover-alone"}, {"--set-aside"}, {"--restore", "a.backup", "--force"}}) {
    mode.insert(mode.end(), broken.begin(), broken.end());
    EXPECT_EQ(accepted_options(mode).repository_settings.key_file, "/absent");
  }
}

}  // namespace
}  // namespace parley::parleyd
