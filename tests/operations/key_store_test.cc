// Tests how the keys for push and webhooks are created, sealed and recovered, on an in-memory cluster whose
// nodes have real TLS folders.
#include "operations/integrations/key_store.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <tuple>

#include "operations/ca_rotation/ca_rotation.h"
#include "operations/integrations/restore_copy_of_keys.h"
#include "tests/operations/fake_cluster.h"
#include "tests/support/captured_log.h"
#include "tests/support/test_folder.h"
#include "tls/certificate_files.h"
#include "tls/certificate_manager.h"

namespace parley::operations {
namespace {

class KeyStoreTest : public ::testing::Test {
 public:
  static constexpr const char* kBackupKey = "a passphrase of some length";

  // Returns a certificate manager with a new CA.
  std::shared_ptr<tls::CertificateManager> new_certificate_manager() {
    const std::string folder = root.path() + "/" + std::to_string(++folders);
    EXPECT_TRUE(
        tls::store_ca(folder, [this] { return tls::CertificateAuthority::create({}, fake.now_unix_s()); }));
    return *tls::CertificateManager::open({.node = base::NodeId(1), .folder = folder}, fake.now_unix_s());
  }
  // Returns a new KeyStore, as a node has just after its process starts.
  KeyStore open(const std::shared_ptr<tls::CertificateManager>& certificate_manager,
                const std::string& backup_key = {}, bool accepts_plaintext = false) {
    return {fake.node(1),
            {.certificate_manager = certificate_manager,
             .accepts_plaintext = accepts_plaintext || !certificate_manager,
             .read_backup_key = [backup_key] { return backup_key; }},
            *web_push::Contact::parse("ann@example.org")};
  }
  // Returns the keys' bytes, or the reason of the error.
  static std::string keys_of(KeyStore&& store) {
    const auto keys = store.get(node::ReadMode::stale);
    return keys ? (*keys)->encoded() : keys.error().reason;
  }
  [[nodiscard]] bool has_log_any_plaintext(const std::string& keys) const {
    return std::ranges::any_of(fake.writes(), [&](const auto& record) {
      return record.value.contains("PRIVATE KEY") || record.value.contains(keys.substr(0, 16));
    });
  }

  test::TestFolder root;
  int folders = 0;
  FakeCluster fake{1};
  std::shared_ptr<tls::CertificateManager> original = new_certificate_manager();
};

TEST_F(KeyStoreTest, TheKeysAreCreatedOnFirstUseAndSealed) {
  KeyStore store = open(original, kBackupKey);
  std::ignore = store.run_once({});
  EXPECT_EQ(store.state(), KeyStore::State::absent);
  EXPECT_TRUE(fake.writes().empty());

  const std::string keys = store.get(node::ReadMode::stale).value()->encoded();
  EXPECT_EQ(store.state(), KeyStore::State::sealed);
  EXPECT_FALSE(has_log_any_plaintext(keys));
  EXPECT_EQ(keys_of(open(original)), keys);
  std::ignore = store.run_once({});
  EXPECT_EQ(fake.writes().size(), 2U) << "one record for the keys, and one for the restore copy";
}

TEST_F(KeyStoreTest, OnlyStoredKeysAreReturnedWhateverHappensToTheWrite) {
  fake.fail_next_writes(WriteFault::unknown_lost);
  const auto lost = open(original).get(node::ReadMode::stale);
  ASSERT_FALSE(lost);
  EXPECT_EQ(lost.error().outcome, base::Outcome::refused);

  std::string winner;
  fake.on_write([&](base::NodeId, const Record&) {
    fake.fail_next_writes(WriteFault::unknown_applied);
    winner = keys_of(open(original));
    return WriteFault::none;
  });
  const std::string loser = keys_of(open(original));
  EXPECT_TRUE(winner.contains("PRIVATE KEY"));
  EXPECT_EQ(loser, winner);
  EXPECT_EQ(fake.writes().size(), 1U);
}

TEST_F(KeyStoreTest, UnsealedKeysAreSealedOnceTheLeaderAcceptsOnlyTls) {
  const std::string keys = keys_of(open(nullptr));
  std::ignore = open(original, {}, true).run_once({});
  EXPECT_EQ(open(nullptr).state(), KeyStore::State::unsealed);

  std::ignore = open(original).run_once({});
  EXPECT_EQ(open(original).state(), KeyStore::State::sealed);
  EXPECT_EQ(keys_of(open(original)), keys);
  EXPECT_EQ(keys_of(open(nullptr)), "KEYS_UNREADABLE");
}

TEST_F(KeyStoreTest, TheKeysSurviveACaRotation) {
  const std::string keys = keys_of(open(original));
  CaRotation rotation(fake.node(1), {.certificate_manager = original});
  ASSERT_TRUE(rotation.start());
  for (int round = 0; round < 20; ++round) {
    std::ignore = rotation.run_once({});
    EXPECT_EQ(keys_of(open(original)), keys);
  }
  EXPECT_EQ(rotation.status().value().phase, RotationPhase::finished);
}

TEST_F(KeyStoreTest, ARestoreWithANewCaRecoversTheKeysWithTheBackupKey) {
  const std::string keys = keys_of(open(original));
  std::ignore = open(original, kBackupKey).run_once({});  // The operator sets the backup key later.
  fake.restore();
  const auto replacement = new_certificate_manager();
  EXPECT_EQ(keys_of(open(replacement, "another passphrase, also long")), "KEYS_UNREADABLE");

  KeyStore store = open(replacement, kBackupKey);
  EXPECT_EQ(store.replace_if_unreadable(), false);
  std::ignore = store.run_once({});
  EXPECT_EQ(keys_of(open(replacement)), keys) << "the record is sealed with the new cluster key";
  EXPECT_FALSE(has_log_any_plaintext(keys));
}

TEST_F(KeyStoreTest, ANodeStoresTheRestoreCopyBeforeItsBackupEvenIfTheLeaderLacksTheBackupKey) {
  const std::string keys = keys_of(open(original));
  fake.add_member(2);
  fake.set_leader(2);
  KeyStore follower = open(original, kBackupKey);
  std::ignore = follower.run_once({});
  ASSERT_EQ(fake.record(kRestoreCopyRecord).value, "");

  ASSERT_TRUE(follower.prepare_for_backup());
  EXPECT_EQ(keys_of(open(new_certificate_manager(), kBackupKey)), keys);
}

TEST_F(KeyStoreTest, PreparingForABackupCreatesNoKeysAndSucceedsIfTheLeaderStoresTheCopyFirst) {
  ASSERT_TRUE(open(original, kBackupKey).prepare_for_backup());
  EXPECT_TRUE(fake.writes().empty());

  std::ignore = keys_of(open(original));
  bool has_leader_run = false;
  fake.on_write([&](base::NodeId, const Record&) {
    if (!std::exchange(has_leader_run, true)) {
      std::ignore = open(original, kBackupKey).run_once({});
    }
    return WriteFault::none;
  });
  EXPECT_TRUE(open(original, kBackupKey).prepare_for_backup());
  EXPECT_TRUE(has_leader_run);
}

TEST_F(KeyStoreTest, LostKeysAreReplacedOnlyOnRequestAndNeverDuringACaRotation) {
  const std::string lost = keys_of(open(original, kBackupKey));
  fake.restore();
  EXPECT_EQ(open(original).replace_if_unreadable(), false);
  const auto replacement = new_certificate_manager();
  KeyStore store = open(replacement);
  std::ignore = store.run_once({});
  EXPECT_EQ(store.state(), KeyStore::State::unreadable);
  const parley::testing::CapturedLog log;
  replacement->set_rotation_unfinished(true);
  EXPECT_EQ(store.replace_if_unreadable(), false);
  replacement->set_rotation_unfinished(false);
  EXPECT_EQ(keys_of(open(original)), lost);

  EXPECT_EQ(store.replace_if_unreadable(), true);
  EXPECT_THAT(log.lines(),
              ::testing::ElementsAre(::testing::HasSubstr("cannot be replaced during a CA rotation"),
                                     ::testing::HasSubstr("replaced the keys")));
  EXPECT_EQ(store.state(), KeyStore::State::sealed);
  EXPECT_NE(keys_of(open(replacement)), lost);
  EXPECT_EQ(fake.record(kRestoreCopyRecord).value, "");
}

}  // namespace
}  // namespace parley::operations
