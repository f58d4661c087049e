// Tests the commands that CliContext suggests for use with a new profile.
#include "cli/context/cli_context.h"

#include <gtest/gtest.h>

#include <ctime>
#include <fstream>
#include <string>

#include "tests/support/test_folder.h"
#include "tls/certificate_authority.h"

namespace parley::cli {
namespace {

std::string prefix_for_new_profile(const Settings& settings) {
  return CliContext::open(settings, ProfileUse::none).value().command_prefix_for_new_profile("bench");
}

TEST(CommandPrefixForNewProfile, NamesTheServersAndEnablesTlsIfItIsInUse) {
  EXPECT_EQ(prefix_for_new_profile({}), "parley --profile bench --servers 127.0.0.1:7700");
  EXPECT_EQ(prefix_for_new_profile({.servers = {"[::1]:1"}, .tls = true}),
            "parley --profile bench --servers '[::1]:1' --tls");
}

TEST(CommandPrefixForNewProfile, RepeatsTheCaFileThatTheUserGave) {
  const test::TestFolder folder;
  const std::string ca_file = folder.path() + "/our ca.pem";
  std::ofstream(ca_file)
      << tls::CertificateAuthority::create({}, std::time(nullptr)).value().credential().chain_pem;
  EXPECT_EQ(prefix_for_new_profile({.ca_file = ca_file}),
            "parley --profile bench --servers 127.0.0.1:7700 --authority '" + ca_file + "'");
}

}  // namespace
}  // namespace parley::cli
