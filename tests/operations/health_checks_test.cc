// Tests how a node collects health reports and describes its findings, how it samples its tasks for the
// metrics, and how it recognizes a local disk.
#include "operations/health/health_checks.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <atomic>
#include <deque>
#include <filesystem>
#include <fstream>

#include "operations/health/api_messages.h"
#include "operations/health/local_disk.h"
#include "tests/operations/fake_cluster.h"
#include "tests/support/captured_log.h"

namespace parley::operations {
namespace {

class HealthChecksTest : public ::testing::Test {
 protected:
  HealthChecksTest() {
    for (std::uint32_t id = 1; id <= 3; ++id) {
      checks_.emplace_back(cluster_.node(id), monitor_, LocalNode{.version = "9", .data_folder = "/it's"});
    }
  }

  std::optional<v1::Finding> find(std::string_view subject) {
    const v1::GetHealthResponse response = checks_.front().get_health();
    const auto found = std::ranges::find(response.findings(), subject, &v1::Finding::subject);
    return found == response.findings().end() ? std::nullopt : std::optional(*found);
  }

  FakeCluster cluster_{3};
  base::Result<BackupStatus> backups_;
  RotationStatus rotation_;
  TaskMonitor monitor_{cluster_.node(1),
                       {.public_certificate = [] { return std::nullopt; },
                        .backups = [this] { return backups_; },
                        .rotation = [this] { return rotation_; }}};
  std::deque<HealthChecks> checks_;
};

TEST_F(HealthChecksTest, ManyCallsCauseFewPeerRequests) {
  std::atomic<int> requests = 0;
  cluster_.on_ask([&requests](base::NodeId, base::NodeId to, std::string_view) {
    ++requests;
    return to != base::NodeId(3);
  });
  constexpr int kCalls = 200;
  for (int call = 0; call < kCalls; ++call) {
    const v1::GetHealthResponse response = checks_.front().get_health();
    ASSERT_EQ(response.nodes_size(), 3);
    EXPECT_EQ(response.nodes(1).version(), "9");
    EXPECT_FALSE(response.nodes(2).responded());
  }
  EXPECT_LT(requests, kCalls);
}

TEST_F(HealthChecksTest, AdvisesRemovingALostNodeDuringARotation) {
  cluster_.on_ask([](base::NodeId, base::NodeId to, std::string_view) { return to != base::NodeId(3); });
  rotation_ = {.phase = RotationPhase::distributing, .waiting_for = {base::NodeId(3)}};
  const std::string remedy = find("ports").value().remedy();
  EXPECT_TRUE(remedy.contains("parley cluster remove 3")) << remedy;
}

TEST_F(HealthChecksTest, AStuckRotationIsReportedAndNoLongerPreventsARestart) {
  const auto waits_for_rotation = [this] {
    return std::ranges::any_of(checks_.front().check_restart().obstacles(),
                               [](const std::string& obstacle) { return obstacle.contains("rotation"); });
  };
  rotation_ = {.phase = RotationPhase::switching, .waiting_for = {base::NodeId(3)}};
  EXPECT_TRUE(waits_for_rotation());
  cluster_.advance(std::chrono::minutes(5));
  EXPECT_EQ(find("ca-rotation").value().severity(), v1::SEVERITY_WARNING);
  EXPECT_FALSE(waits_for_rotation());
  rotation_.phase = RotationPhase::retiring;
  EXPECT_EQ(find("ca-rotation").value().severity(), v1::SEVERITY_OK);
  rotation_.phase = RotationPhase::finished;
  EXPECT_FALSE(find("ca-rotation"));
}

TEST_F(HealthChecksTest, ALearnerThatIsPromotedDuringTheCheckMayNotRestart) {
  std::atomic<bool> is_promoted = false;
  cluster_.edit_status([&is_promoted](node::NodeStatus& status) {
    status.nodes.front().is_voter = is_promoted;
    status.configuration_changes = is_promoted ? 1 : 0;
  });
  EXPECT_TRUE(checks_.front().check_restart().may_restart());
  cluster_.on_ask([&is_promoted](base::NodeId, base::NodeId, std::string_view) {
    is_promoted = true;
    return true;
  });
  const v1::CheckRestartResponse response = checks_.front().check_restart();
  ASSERT_EQ(response.obstacles_size(), 1);
  EXPECT_EQ(response.obstacles(0), "a change of membership is in progress");
}

TEST_F(HealthChecksTest, ACommandNamesTheDataFolder) {
  backups_ = BackupStatus{.location = "s3://b", .interval_s = 60};
  cluster_.restore();
  EXPECT_EQ(find("restore").value().command(), R"(parley cluster confirm-restore --data '/it'\''s')");
}

TEST_F(HealthChecksTest, NamesTheLocationThatHoldsTheLastBackup) {
  backups_ = BackupStatus{.location = "s3://empty",
                          .interval_s = 60,
                          .last_good_unix_s = cluster_.now_unix_s(),
                          .places = {{.location = "s3://used"}}};
  const std::string description = find("backups").value().description();
  EXPECT_TRUE(description.ends_with("in s3://used")) << description;
}

TEST_F(HealthChecksTest, WarnsIfOnlyARemovedNodeHasTheLastBackup) {
  const auto severity_of_backup = [this](std::uint32_t node, const std::string& location) {
    backups_ = BackupStatus{.location = "s3://b",
                            .interval_s = 60,
                            .last_good_unix_s = cluster_.now_unix_s(),
                            .last_good_node = base::NodeId(node),
                            .places = {{.location = location}}};
    return find("backups").value().severity();
  };
  EXPECT_EQ(severity_of_backup(3, "/var/backups/parley"), v1::SEVERITY_OK);
  EXPECT_EQ(severity_of_backup(4, "s3://b"), v1::SEVERITY_OK);
  EXPECT_EQ(severity_of_backup(4, "/var/backups/parley"), v1::SEVERITY_WARNING);
}

TEST_F(HealthChecksTest, LogsOnceThatTheClusterIsARehearsal) {
  const parley::testing::CapturedLog log;
  monitor_.sample();
  EXPECT_TRUE(log.lines().empty());
  cluster_.restore();
  monitor_.sample();
  monitor_.sample();
  ASSERT_EQ(log.lines().size(), 1);
  EXPECT_TRUE(log.lines().front().contains("parley cluster confirm-restore"));
}

TEST_F(HealthChecksTest, MetricsKeepTheirValuesWhileTheStateIsUnreadable) {
  backups_ = BackupStatus{.location = "s3://b", .interval_s = 60, .last_good_unix_s = 7};
  monitor_.sample();
  backups_ = std::unexpected(base::Error());
  monitor_.sample();
  EXPECT_EQ(monitor_.metrics().backups.value().last_good_unix_s, 7);
}

TEST(HealthMessages, ReplaceInvalidUtf8) {
  EXPECT_EQ(to_message(health::Finding{.description = "é\xff!\xc3"}).description(), "é\uFFFD!\uFFFD");
}

TEST(LocalDisk, IsDecidedByTheInnermostMount) {
  const std::string table = ::testing::TempDir() + "mounts" + std::to_string(::getpid());
  std::ofstream(table) << "/dev/sda1 / ext4 rw 0 0\n"
                          "nas:/b /mnt/our\\040nas nfs4 rw 0 0\n"
                          "/dev/sdb1 /mnt/our\\040nas/usb fuseblk rw 0 0\n";
  EXPECT_TRUE(is_on_local_disk("/var/backups", table));
  EXPECT_FALSE(is_on_local_disk("/mnt/our nas/parley", table));
  EXPECT_TRUE(is_on_local_disk("/mnt/our nas2", table));
  EXPECT_TRUE(is_on_local_disk("/mnt/our nas/usb", table));
  std::filesystem::remove(table);
  EXPECT_FALSE(is_on_local_disk("/var/backups", table));
}

}  // namespace
}  // namespace parley::operations
