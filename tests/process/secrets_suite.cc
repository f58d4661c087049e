// Checks that no password or token appears, as text or as raw bytes, in any data file or log of a cluster,
// and that other users of the machine cannot access the data folders.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/stat.h>

#include <cerrno>
#include <csignal>
#include <filesystem>
#include <map>
#include <string>
#include <vector>

#include "base/hex.h"
#include "tests/process/api_cases/test_user.h"
#include "tests/process/support/cluster.h"
#include "tests/support/read_file_or_empty.h"

namespace parley::testing {
namespace {

// Decodes unpadded base64url. Returns an empty string if `text` contains a character outside the base64url
// alphabet. The length is not checked, and leftover bits are dropped.
std::string decode_base64url(const std::string& text) {
  static constexpr std::string_view kAlphabet =
      "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";
  std::string bytes;
  unsigned bits = 0;
  unsigned value = 0;
  for (const char c : text) {
    const auto digit = kAlphabet.find(c);
    if (digit == std::string_view::npos) {
      return {};
    }
    value = (value << 6U) | static_cast<unsigned>(digit);
    bits += 6;
    if (bits >= 8) {
      bits -= 8;
      bytes.push_back(static_cast<char>((value >> bits) & 0xffU));
    }
  }
  return bytes;
}

class SecretsSuite : public ::testing::Test {
 protected:
  // Registers a secret to search for, with a description for the failure message.
  void add_secret(const std::string& description, const std::string& secret) {
    secrets_[secret] = description;
  }
  void add_token(const std::string& description, const std::string& token) {
    add_secret(description, token);
    const std::string bytes = decode_base64url(token);
    ASSERT_GE(bytes.size(), 32U);
    add_secret(description + ", as bytes", bytes.substr(0, 32));
    add_secret(description + ", in hexadecimal", base::to_hex(bytes.substr(0, 32)));
  }

  // Returns the data files and logs, of all nodes, that contain `needle`.
  [[nodiscard]] std::vector<std::string> files_with(const std::string& needle) const {
    std::vector<std::string> found;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(cluster_.folder())) {
      if (entry.is_regular_file() && read_file_or_empty(entry.path()).contains(needle)) {
        found.push_back(entry.path().string());
      }
    }
    return found;
  }

  void expect_no_secret() const {
    for (const auto& [secret, description] : secrets_) {
      EXPECT_THAT(files_with(secret), ::testing::IsEmpty()) << description;
    }
    // Check that the search works: it must find a message body.
    EXPECT_THAT(files_with("a body that may be found"), ::testing::Not(::testing::IsEmpty()));
  }

  void expect_private_permissions() const {
    for (const int node : cluster_.ids()) {
      std::vector<std::filesystem::path> paths = {cluster_.data_folder(node)};
      for (const auto& entry : std::filesystem::recursive_directory_iterator(cluster_.data_folder(node))) {
        paths.push_back(entry.path());
      }
      EXPECT_GT(paths.size(), 2U);
      for (const auto& path : paths) {
        struct stat status{};
        if (::lstat(path.c_str(), &status) != 0) {
          EXPECT_EQ(errno, ENOENT) << path;  // The node removed or renamed the file after it was listed.
          continue;
        }
        EXPECT_EQ(status.st_mode & 077U, 0U) << path << fmt::format(" has mode {:o}", status.st_mode & 0777U);
      }
    }
  }

  Cluster cluster_{3};

 private:
  std::map<std::string, std::string> secrets_;
};

TEST_F(SecretsSuite, NoFileOrLogContainsPasswordOrToken) {
  cluster_.wait_for_leader();
  const auto api = grpc_api(cluster_, {});
  const CaseContext context{.api = api.get()};
  TestUser ann(context, "ann");
  ann.set_password("first password of ann 8f3a");
  add_secret("the first password", ann.password());
  ASSERT_TRUE(ann.sign_up().has_value());
  add_token("the token of CreateAccount", ann.token());
  ASSERT_TRUE(ann.log_in().has_value());
  add_token("the token of LogIn", ann.token());

  TestUser stranger(context, "ann");
  stranger.set_password("mistyped password 51c0");
  add_secret("a wrong password", stranger.password());
  EXPECT_FALSE(stranger.log_in().has_value());

  add_secret("the new password", "second password of ann 77be");
  ASSERT_TRUE(ann.change_password("second password of ann 77be").has_value());
  ann.set_password("second password of ann 77be");
  ASSERT_TRUE(ann.send("ann", "a body that may be found").has_value());
  EXPECT_FALSE(ann.send("nobody", "refused").has_value());
  const auto bad_token_client = cluster_.client();
  bad_token_client->set_token("not-a-token-of-this-cluster-4242");
  add_secret("a malformed token", bad_token_client->token());
  EXPECT_FALSE(bad_token_client->list_messages({}).has_value());

  expect_no_secret();  // Check while the nodes are running, and again after they stop.
  expect_private_permissions();
  cluster_.stop_all(SIGTERM);
  expect_no_secret();
  expect_private_permissions();
}

TEST_F(SecretsSuite, DataIsPrivateEvenWithPermissiveUmask) {
  cluster_.wait_for_leader();
  cluster_.stop_all(SIGTERM);
  for (const int node : cluster_.ids()) {
    cluster_.wipe(node);
  }
  const mode_t before = ::umask(0);
  cluster_.start_all();
  cluster_.wait_for_new_cluster();
  expect_private_permissions();
  ::umask(before);
}

}  // namespace
}  // namespace parley::testing
