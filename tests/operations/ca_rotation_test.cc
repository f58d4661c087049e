// Tests CA rotation and secret records on an in-memory cluster whose nodes have real TLS folders.
#include "operations/ca_rotation/ca_rotation.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <ctime>
#include <filesystem>
#include <map>
#include <set>

#include "base/hex.h"
#include "operations/secrets/secret_records.h"
#include "tests/operations/fake_cluster.h"
#include "tests/support/test_folder.h"
#include "tls/certificate_files.h"
#include "tls/certificate_manager.h"
#include "tls/join_token.h"

namespace parley::operations {
namespace {

// A cluster of three nodes that share a CA, and have stored a secret record with the name "key".
class RotatingCluster {
 public:
  RotatingCluster() {
    for (std::uint32_t id = 1; id <= 3; ++id) {
      add_machine(id);
    }
    EXPECT_TRUE(secrets(1).write({.name = "key", .value = "hidden"}));
  }

  [[nodiscard]] std::string folder(std::uint32_t id) const { return root_.path() + "/" + std::to_string(id); }
  void add_machine(std::uint32_t id) {
    EXPECT_TRUE(tls::store_ca(folder(id), [this] { return old_ca; }));
    restart(id);
  }
  // Simulates a restart of the node, by creating its certificate manager and its CaRotation task anew from
  // its TLS folder.
  void restart(std::uint32_t id, bool allows_plaintext = false) {
    certificate_managers[id] =
        *tls::CertificateManager::open({.node = base::NodeId(id), .folder = folder(id)}, fake.now_unix_s());
    tasks[id] = std::make_unique<CaRotation>(
        fake.node(id),
        CaRotationSettings{.certificate_manager = certificate_managers[id],
                           .allows_plaintext = allows_plaintext,
                           .renew_peer_connections = [this] { return are_connections_renewed; }});
  }
  void remove(std::uint32_t id) {
    fake.remove_member(id);
    tasks.erase(id);
  }
  [[nodiscard]] SecretRecords secrets(std::uint32_t id) { return {fake.node(id), certificate_managers[id]}; }
  [[nodiscard]] Secret secret_at(std::uint32_t id, std::string_view name = "key") {
    return *secrets(id).read(name, node::ReadMode::stale);
  }
  [[nodiscard]] RotationRecord record() { return *read_rotation(fake.node(1), node::ReadMode::stale); }

  // Runs the nodes' tasks in turn until the rotation has reached `phase`, for at most 20 rounds. Whenever a
  // node's task has run, the callback `after` is called with that node's id.
  void run(RotationPhase phase = RotationPhase::finished,
           const std::function<void(std::uint32_t)>& after = {}) {
    for (int round = 0; round < 20; ++round) {
      for (const auto& [id, task] : tasks) {
        if (record().phase == phase) {
          return;
        }
        (void)task->run_once({});
        if (after) {
          after(id);
        }
      }
    }
  }

  void expect_members_trust_each_other() {
    for (const auto& [id, task] : tasks) {
      for (const auto& [other, other_task] : tasks) {
        EXPECT_TRUE(certificate_managers[id]->cas().trusts(
            certificate_managers[other]->cas().current().fingerprint()));
      }
      EXPECT_EQ(secret_at(id).value, "hidden");
    }
  }

  void expect_finished() {
    ASSERT_EQ(record().phase, RotationPhase::finished);
    EXPECT_EQ(record().finished_rotations, 1);
    for (const auto& [id, task] : tasks) {
      EXPECT_FALSE(certificate_managers[id]->cas().trusts(old_ca.fingerprint()));
      EXPECT_EQ(tls::load_ca(folder(id))->fingerprint(), record().new_ca);
      EXPECT_EQ(std::distance(std::filesystem::directory_iterator(folder(id)), {}), 2);
    }
    expect_members_trust_each_other();
  }

  FakeCluster fake{3};
  const tls::CertificateAuthority old_ca = *tls::CertificateAuthority::create({}, FakeCluster::kStartTime_s);
  std::map<std::uint32_t, std::shared_ptr<tls::CertificateManager>> certificate_managers;
  std::map<std::uint32_t, std::unique_ptr<CaRotation>> tasks;
  bool are_connections_renewed = true;

 private:
  // A folder in memory is preferred, because the tests sync thousands of files.
  test::TestFolder root_{::access("/dev/shm", W_OK) == 0 ? "/dev/shm" : ""};
};

TEST(CaRotationTest, SendsTheKeyOnlyAtTheStartAndNeverWritesItToTheLog) {
  RotatingCluster cluster;
  cluster.run();
  EXPECT_EQ(cluster.fake.writes().size(), 1) << "an idle task writes nothing";
  const auto token = *tls::create_join_token(cluster.folder(3), std::time(nullptr));
  const auto started = cluster.tasks[2]->start();
  ASSERT_TRUE(started);
  cluster.fake.on_ask([](base::NodeId, base::NodeId, std::string_view) {
    ADD_FAILURE() << "a peer request after the start";
    return true;
  });
  EXPECT_EQ(cluster.tasks[3]->start()->fingerprint_hex, started->fingerprint_hex);
  cluster.run();
  cluster.expect_finished();
  EXPECT_FALSE(cluster.certificate_managers[3]->redeem_join_token(token.secret, std::time(nullptr)));
  for (const Record& written : cluster.fake.writes()) {
    EXPECT_FALSE(written.value.contains("PRIVATE KEY") || written.value.contains("hidden")) << written.name;
  }
}

TEST(CaRotationTest, SurvivesARestartAndALeaderChangeAfterEveryStep) {
  RotatingCluster cluster;
  ASSERT_TRUE(cluster.tasks[1]->start());
  std::uint32_t steps = 0;
  cluster.run(RotationPhase::finished, [&](std::uint32_t id) {
    cluster.restart(id);
    cluster.fake.set_leader(++steps / 2 % 3 + 1);
    cluster.expect_members_trust_each_other();
  });
  cluster.expect_finished();
}

// Every write of a cluster record fails at its first try, and the node that made the write then restarts. The
// test repeats this for each kind of WriteFault.
TEST(CaRotationTest, SurvivesACrashAtEveryWrite) {
  for (const WriteFault fault :
       {WriteFault::refused, WriteFault::unknown_lost, WriteFault::unknown_applied}) {
    RotatingCluster cluster;
    std::set<std::pair<base::NodeId, base::Position>> failed;
    bool has_crashed = false;
    cluster.fake.on_write([&](base::NodeId writer, const Record& record) {
      has_crashed = failed.emplace(writer, record.version).second;
      return has_crashed ? fault : WriteFault::none;
    });
    EXPECT_EQ(cluster.tasks[1]->start().has_value(), fault == WriteFault::unknown_applied);
    ASSERT_TRUE(std::exchange(has_crashed, false));
    cluster.restart(1);
    cluster.expect_members_trust_each_other();
    ASSERT_TRUE(cluster.tasks[1]->start());
    for (int round = 0; round < 60 && cluster.record().phase != RotationPhase::finished; ++round) {
      const auto id = static_cast<std::uint32_t>(round / 3 % 3 + 1);
      (void)cluster.tasks[id]->run_once({});
      if (std::exchange(has_crashed, false)) {
        cluster.restart(id);
        cluster.expect_members_trust_each_other();
      }
    }
    cluster.expect_finished();
  }
}

TEST(CaRotationTest, StartsOnlyIfEveryMemberCanTakePart) {
  RotatingCluster cluster;
  const auto refusal = [&cluster] { return cluster.tasks[1]->start().error().reason; };
  cluster.fake.kill(3);
  EXPECT_EQ(refusal(), "NOT_REACHED");
  cluster.fake.revive(3);
  cluster.fake.set_older_release(3);
  EXPECT_EQ(refusal(), "UPGRADE_UNFINISHED");
  cluster.fake.set_older_release(3, false);
  for (const std::uint32_t insecure : {3U, 1U}) {
    cluster.restart(insecure, true);
    EXPECT_EQ(refusal(), "NO_TLS");
    cluster.restart(insecure);
  }
  std::filesystem::remove_all(cluster.folder(3));
  EXPECT_EQ(refusal(), "CANNOT_ROTATE");
  EXPECT_EQ(cluster.record().phase, RotationPhase::none);
  EXPECT_EQ(std::distance(std::filesystem::directory_iterator(cluster.folder(2)), {}), 2)
      << "no key was sent";
  EXPECT_EQ(CaRotation(cluster.fake.node(1), {}).start().error().reason, "NO_TLS");
}

TEST(CaRotationTest, TwoSimultaneousStartsAgreeOnOneCa) {
  RotatingCluster cluster;
  int requests = 0;
  std::string winner;
  cluster.fake.on_ask([&](base::NodeId from, base::NodeId, std::string_view) {
    // Make node 2 start its own rotation when node 1 has delivered exactly one offer. Node 1's first three
    // requests only check whether each member can accept a new CA, and its fourth delivers the first offer.
    // This hook runs before each request, so node 2 starts before the fifth.
    if (from == base::NodeId(1) && ++requests == 5) {
      winner = cluster.tasks[2]->start()->fingerprint_hex;
    }
    return true;
  });
  const auto started = cluster.tasks[1]->start();
  EXPECT_EQ(started->fingerprint_hex, winner);
  cluster.run();
  cluster.expect_finished();
}

TEST(CaRotationTest, WaitsUntilOldConnectionsAreClosed) {
  RotatingCluster cluster;
  ASSERT_TRUE(cluster.tasks[1]->start());
  cluster.run(RotationPhase::retiring);
  cluster.are_connections_renewed = false;
  cluster.run();
  EXPECT_EQ(cluster.record().phase, RotationPhase::retiring);
  cluster.are_connections_renewed = true;
  cluster.run();
  cluster.expect_finished();
}

TEST(CaRotationTest, WaitsForADeadMemberUntilItReturnsOrIsRemoved) {
  for (const auto phase : {RotationPhase::distributing, RotationPhase::switching, RotationPhase::retiring}) {
    for (const bool is_removed : {false, true}) {
      RotatingCluster cluster;
      const std::string first_ca = cluster.tasks[1]->start()->fingerprint_hex;
      cluster.run(phase);
      cluster.fake.kill(3);
      cluster.run();
      EXPECT_EQ(cluster.record().phase, phase);
      EXPECT_THAT(cluster.tasks[2]->status()->waiting_for, ::testing::ElementsAre(base::NodeId(3)));
      if (is_removed) {
        cluster.remove(3);
      } else {
        cluster.fake.revive(3);
        cluster.restart(3);
      }
      cluster.run();
      cluster.expect_finished();
      // Node 3 has received the key of `first_ca`. If node 3 was removed, the rotation must therefore end
      // with a different CA. If node 3 returned, the rotation must end with `first_ca`.
      EXPECT_EQ(base::to_hex(cluster.record().new_ca) != first_ca, is_removed);
    }
  }
}

// A change of leader can undo a node's removal if the removal is not committed yet. The node is then a member
// again. If the rotation had gone on without that node in the meantime, the node would not trust the CA that
// the others use by then.
TEST(CaRotationTest, WaitsForAMemberUntilItsRemovalIsCommitted) {
  RotatingCluster cluster;
  ASSERT_TRUE(cluster.tasks[1]->start());
  cluster.fake.kill(3);
  cluster.fake.edit_status([](node::NodeStatus& status) {
    status.nodes.pop_back();
    status.is_changing_membership = true;
  });
  cluster.run();
  EXPECT_EQ(cluster.record().phase, RotationPhase::distributing);

  cluster.fake.edit_status({});
  cluster.fake.revive(3);
  cluster.run();
  cluster.expect_finished();
}

// `parley cluster remove --rotate-ca` removes a node and then calls start(). Here both happen after the
// leader has decided to finish an earlier rotation, but before the cluster has stored that decision.
TEST(CaRotationTest, StartAfterARemovalReplacesTheKeyEvenIfAnEarlierRotationIsJustFinishing) {
  RotatingCluster cluster;
  const std::string first_ca = cluster.tasks[1]->start()->fingerprint_hex;
  bool has_removed = false;
  cluster.fake.on_write([&](base::NodeId, const Record& record) {
    if (record.value.starts_with("phase 4") && !std::exchange(has_removed, true)) {
      cluster.remove(3);
      EXPECT_TRUE(cluster.tasks[2]->start());
    }
    return WriteFault::none;
  });
  cluster.run();
  ASSERT_TRUE(has_removed);
  cluster.expect_finished();
  EXPECT_NE(base::to_hex(cluster.record().new_ca), first_ca) << "the removed node has the first key";
}

// As in the test above, the leader has decided to finish an earlier rotation. Here the cluster stores that
// decision while start() is running.
TEST(CaRotationTest, StartBeginsANewRotationIfTheEarlierOneFinishesDuringTheCall) {
  RotatingCluster cluster;
  const std::string first_ca = cluster.tasks[1]->start()->fingerprint_hex;
  cluster.run(RotationPhase::retiring);
  cluster.fake.on_write([](base::NodeId, const Record& record) {
    return record.value.starts_with("phase 4") ? WriteFault::refused : WriteFault::none;
  });
  cluster.run();
  RotationRecord finished = cluster.record();
  finished.phase = RotationPhase::finished;
  cluster.remove(3);

  bool has_finished = false;
  cluster.fake.on_write([&](base::NodeId, const Record&) {
    if (!std::exchange(has_finished, true)) {
      EXPECT_TRUE(write_rotation(cluster.fake.node(1), finished));
    }
    return WriteFault::none;
  });
  const auto started = cluster.tasks[2]->start();
  ASSERT_TRUE(started);
  EXPECT_EQ(started->phase, RotationPhase::distributing);
  EXPECT_NE(started->fingerprint_hex, first_ca);
}

TEST(CaRotationTest, PausesJoinsAfterAnOfferByTheMachinesOwnClock) {
  RotatingCluster cluster;
  const std::int64_t before_s = std::time(nullptr);
  ASSERT_TRUE(cluster.tasks[1]->start());
  EXPECT_TRUE(cluster.certificate_managers[2]->refuses_joins(before_s) ||
              cluster.certificate_managers[2]->refuses_joins(std::time(nullptr)));
}

TEST(CaRotationTest, RefusesJoinsUntilEveryMemberHasFinished) {
  RotatingCluster cluster;
  ASSERT_TRUE(cluster.tasks[1]->start());
  cluster.run(RotationPhase::retiring);
  cluster.fake.kill(3);
  cluster.run();
  cluster.restart(2);
  cluster.run();
  for (const std::uint32_t id : {1U, 2U}) {
    ASSERT_FALSE(cluster.certificate_managers[id]->cas().is_rotating());
    EXPECT_TRUE(cluster.certificate_managers[id]->refuses_joins(std::time(nullptr)));
  }
  cluster.fake.revive(3);
  cluster.run();
  EXPECT_EQ(cluster.tasks[2]->status()->phase, RotationPhase::finished);
  (void)cluster.tasks[3]->run_once({});
  for (const auto& [id, certificate_manager] : cluster.certificate_managers) {
    EXPECT_FALSE(certificate_manager->refuses_joins(std::time(nullptr)));
  }
}

TEST(CaRotationTest, FailingSecondRotationBacksOffAndKeepsFewKeys) {
  RotatingCluster cluster;
  ASSERT_TRUE(cluster.tasks[1]->start());
  cluster.remove(3);
  cluster.fake.on_write([](base::NodeId, const Record& record) {
    return record.value.starts_with("phase 1") && record.value.contains("recipients 1 2\n")
               ? WriteFault::refused
               : WriteFault::none;
  });
  cluster.run();
  for (int attempt = 0; attempt < 20; ++attempt) {
    EXPECT_GE(cluster.tasks[1]->run_once({}), std::chrono::seconds(5));
  }
  EXPECT_EQ(std::distance(std::filesystem::directory_iterator(cluster.folder(2)), {}), 2 + 16);
  cluster.fake.on_write([](base::NodeId, const Record&) { return WriteFault::none; });
  cluster.run();
  cluster.expect_finished();
}

TEST(CaRotationTest, MemberThatJoinedAfterTheStartNeverGetsTheKey) {
  RotatingCluster cluster;
  ASSERT_TRUE(cluster.tasks[1]->start());
  cluster.fake.add_member(4);
  cluster.add_machine(4);
  cluster.run();
  EXPECT_THAT(cluster.tasks[1]->status()->waiting_for, ::testing::ElementsAre(base::NodeId(4)));
  EXPECT_FALSE(cluster.certificate_managers[4]->cas().is_rotating());
  cluster.remove(4);
  cluster.run();
  cluster.expect_finished();
}

TEST(CaRotationTest, RestoredClusterAbandonsTheRotationAndKeepsItsSecrets) {
  for (const auto phase : {RotationPhase::switching, RotationPhase::retiring}) {
    RotatingCluster cluster;
    ASSERT_TRUE(cluster.tasks[1]->start());
    cluster.run(phase);
    cluster.remove(2);
    cluster.remove(3);
    cluster.fake.restore();
    cluster.run();
    EXPECT_EQ(cluster.tasks[1]->status()->phase, RotationPhase::none);
    EXPECT_FALSE(cluster.certificate_managers[1]->refuses_joins(cluster.fake.now_unix_s()));
    ASSERT_TRUE(cluster.tasks[1]->start());
    cluster.run();
    cluster.expect_finished();
  }
}

TEST(SecretRecordsTest, DistinguishesAbsentFromUnreadable) {
  RotatingCluster cluster;
  EXPECT_EQ(cluster.secret_at(2).state, Secret::State::present);
  EXPECT_EQ(cluster.secret_at(2, "other").state, Secret::State::absent);
  const std::string sealed = cluster.fake.record("secret/key").value;
  cluster.fake.put("secret/moved", sealed);
  cluster.fake.put("secret/short", sealed.substr(0, 9));
  cluster.fake.put("secret/key", sealed.substr(0, sealed.size() - 1) + static_cast<char>(sealed.back() ^ 1));
  for (const char* name : {"moved", "short", "key"}) {
    EXPECT_EQ(cluster.secret_at(2, name).state, Secret::State::unreadable) << name;
  }
  EXPECT_EQ(cluster.secrets(2).write({.name = "key", .value = "x"}).error().reason, kRecordChanged);
  EXPECT_TRUE(
      cluster.secrets(2).write({.name = "key", .value = "hidden", .version = cluster.secret_at(2).version}));

  ASSERT_TRUE(cluster.tasks[1]->start());
  cluster.run();
  cluster.expect_finished();
  cluster.fake.add_member(4);
  cluster.add_machine(4);
  EXPECT_EQ(cluster.secret_at(4).state, Secret::State::unreadable) << "node 4 has only the old CA";
}

TEST(SecretRecordsTest, WriteThatOverlapsAWholeRotationStaysReadable) {
  RotatingCluster cluster;
  bool has_rotated = false;
  cluster.fake.on_write([&](base::NodeId, const Record&) {
    if (!std::exchange(has_rotated, true)) {
      EXPECT_TRUE(cluster.tasks[1]->start());
      cluster.run();
    }
    return WriteFault::none;
  });
  const auto version = cluster.secrets(2).write({.name = "slow", .value = "late"});
  cluster.expect_finished();
  EXPECT_EQ(cluster.secret_at(3, "slow").value, "late");
  EXPECT_EQ(cluster.secret_at(3, "slow").version, version);
}

}  // namespace
}  // namespace parley::operations
