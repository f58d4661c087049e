// Tests the schedule of backups on a fake cluster: which node makes them, when, and what happens after
// failures. It also tests the parsing of the backup settings.
#include <fstream>

#include "operations/backups/backup_record.h"
#include "operations/cluster/restore_guard.h"
#include "tests/backup_repository/fake_s3.h"
#include "tests/operations/backup_cluster.h"
#include "tests/support/test_folder.h"
#include "tests/support/wait_until.h"

namespace parley::operations {
namespace {

using backup_repository::FakeS3;
using std::chrono::hours;
using std::chrono::minutes;
using std::chrono::seconds;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;

class BackupTaskTest : public ::testing::Test {
 public:
  BackupTaskTest() {
    std::ofstream(folder.path() + "/credentials") << "id:secret";
    nodes.settings.repository = {.location = "s3://bucket",
                                 .s3_endpoint = FakeS3::kEndpoint,
                                 .s3_credentials_file = folder.path() + "/credentials"};
  }
  [[nodiscard]] BackupRecord record() const {
    return decode_backup_record(cluster.record(kBackupRecordName).value);
  }
  [[nodiscard]] std::vector<std::uint32_t> makers() const {
    std::vector<std::uint32_t> ids;
    for (const auto& [id, time] : nodes.attempts) {
      ids.push_back(id);
    }
    return ids;
  }

  const test::TestFolder folder;
  FakeS3 s3;
  BackupCluster nodes{s3, {}};
  FakeCluster& cluster = nodes.cluster;
};

TEST_F(BackupTaskTest, AWeekOfSchedulesKeepsTheRightBackups) { nodes.expect_right_backups_after_a_week(); }

TEST_F(BackupTaskTest, AYearOfDailyBackupsKeepsDaysWeeksAndMonths) {
  nodes.start_all();
  for (int day = 0; day < 365; ++day) {
    nodes.chat = {"state " + std::to_string(day), backup_repository::numbered_blobs(day / 10, 2)};
    nodes.run_for(hours(24), hours(8));
  }
  EXPECT_EQ(nodes.attempts.size(), 365U);
  EXPECT_THAT(nodes.kept(), ElementsAre("2028-01-14", "2028-01-13", "2028-01-12", "2028-01-11", "2028-01-10",
                                        "2028-01-09", "2028-01-08", "2028-01-02", "2027-12-31", "2027-12-26",
                                        "2027-11-30", "2027-10-31", "2027-09-30", "2027-08-31"));
  EXPECT_EQ(nodes.status().places.at(0).backups, 14U);
  nodes.expect_intact_without_garbage();
}

TEST_F(BackupTaskTest, OneFollowerMakesTheBackupAndTheClusterThenStaysQuiet) {
  nodes.start_all();
  nodes.run_for(minutes(2));
  EXPECT_THAT(nodes.attempts, ElementsAre(Pair(2, 0)));
  EXPECT_EQ(cluster.writes().size(), 2U);
  const BackupStatus status = nodes.status(3);
  EXPECT_EQ(status.last_good_name, nodes.repository().backup_names()->front());
  EXPECT_EQ(status.last_good_node, base::NodeId(2));
  EXPECT_EQ(status.next_unix_s, FakeCluster::kStartTime_s + 86'400);
}

TEST_F(BackupTaskTest, NodeWithoutSettingsDoesNothing) {
  BackupTask task(std::nullopt, cluster.node(1), s3, nullptr);
  std::ignore = task.run_once({});
  EXPECT_EQ(task.request_backup().error().reason, "NO_BACKUP_LOCATION");
  EXPECT_EQ(task.status()->location, "");
  EXPECT_THAT(cluster.writes(), IsEmpty());
}

TEST_F(BackupTaskTest, UnhealthyNodesMakeNoBackup) {
  cluster.edit_status([](node::NodeStatus& status) {
    status.trouble = status.self == base::NodeId(2) ? "disk full" : "";
    status.blob_state = status.self == base::NodeId(3) ? node::BlobState::catching_up : status.blob_state;
  });
  nodes.start_all();
  nodes.run_for(minutes(1));
  EXPECT_THAT(makers(), ElementsAre(1));
}

TEST_F(BackupTaskTest, FailuresBackOffAndEveryNodeGetsATurn) {
  nodes.on_attempt = [](std::uint32_t, const std::stop_token&) { return "no space"; };
  nodes.start_all();
  nodes.run_for(hours(4), seconds(10));
  const std::vector<std::uint32_t> order = makers();
  EXPECT_THAT(std::vector(order.begin(), order.begin() + 6), ElementsAre(2, 3, 1, 2, 3, 1));
  ASSERT_EQ(nodes.attempts.size(), 10U);
  EXPECT_GE(nodes.attempts[1].second, 30);
  EXPECT_NEAR(static_cast<double>(nodes.attempts[9].second - nodes.attempts[8].second), 3'600, 60);
  EXPECT_EQ(nodes.status().last_error, "node 2: no space");
  nodes.on_attempt = nullptr;
  nodes.run_for(hours(1), seconds(10));
  EXPECT_EQ(nodes.status().last_error, "");
  EXPECT_EQ(nodes.kept().size(), 1U);
}

TEST_F(BackupTaskTest, AnotherNodeTakesOverOnlyAfterTheLeaseOfADeadNodeExpires) {
  nodes.on_attempt = [this](std::uint32_t id, const std::stop_token&) {
    if (id == 2) {
      cluster.kill(2);
    }
    return id == 2 ? "killed" : "";
  };
  nodes.start_all();
  nodes.run_for(seconds(kBackupLease_s - 1));
  EXPECT_EQ(nodes.status().running_node, base::NodeId(2));
  nodes.run_for(seconds(5));
  EXPECT_TRUE(nodes.status().running_node.is_none());
  EXPECT_THAT(nodes.status().last_error, HasSubstr("node 2: the node stopped"));
  nodes.run_for(minutes(1));
  // Node 2 can now report its old, failed attempt. Its lease has expired, so the report must be ignored.
  cluster.revive(2);
  nodes.run_for(minutes(1));
  EXPECT_THAT(makers(), ElementsAre(2, 3));
  EXPECT_EQ(nodes.status().last_error, "");
}

TEST_F(BackupTaskTest, LongBackupRenewsItsLeaseAndStopsOnceItIsLost) {
  nodes.start(1);
  nodes.start(2, std::chrono::milliseconds(1));
  nodes.on_attempt = [this](std::uint32_t, const std::stop_token& stop) {
    for (int step = 0; step < 10; ++step) {
      cluster.advance(seconds(30));
      EXPECT_TRUE(parley::testing::wait_until(
          [this] { return record().lease.renewed_unix_s == cluster.now_unix_s(); }));
      std::ignore = nodes.tasks[1]->run_once({});
    }
    EXPECT_FALSE(stop.stop_requested());
    BackupRecord taken_over = record();
    taken_over.lease = {base::NodeId(3), 7, cluster.now_unix_s()};
    cluster.put(std::string(kBackupRecordName), encode_backup_record(taken_over));
    EXPECT_TRUE(parley::testing::wait_until([&stop] { return stop.stop_requested(); }));
    return "";
  };
  std::ignore = nodes.tasks[2]->run_once({});
  EXPECT_THAT(makers(), ElementsAre(2));
  EXPECT_THAT(nodes.kept(), IsEmpty());
  EXPECT_EQ(record().lease.token, 7U);
}

TEST_F(BackupTaskTest, EveryFaultOfEveryRecordWriteStillGivesExactlyOneBackup) {
  for (const WriteFault fault :
       {WriteFault::refused, WriteFault::unknown_lost, WriteFault::unknown_applied}) {
    for (const int faulty_write : {0, 1}) {
      s3.objects.clear();
      BackupCluster trial(s3, nodes.settings);
      int writes = 0;
      trial.cluster.on_write(
          [&](base::NodeId, const Record&) { return writes++ == faulty_write ? fault : WriteFault::none; });
      trial.start_all();
      trial.run_for(minutes(2));
      EXPECT_EQ(trial.kept().size(), 1U);
      EXPECT_EQ(trial.status().finished_attempts, 1U);
    }
  }
}

TEST_F(BackupTaskTest, RequestedBackupRunsOnTheCalledNodeAndKeepsTheSchedule) {
  nodes.start_all();
  nodes.run_for(hours(1), minutes(1));
  EXPECT_EQ(nodes.tasks[3]->request_backup(), 2U);
  nodes.on_attempt = [this](std::uint32_t id, const std::stop_token&) {
    if (id == 3) {
      EXPECT_EQ(nodes.tasks[1]->request_backup(), 3U);
    }
    return "";
  };
  nodes.run_for(seconds(3));
  EXPECT_THAT(makers(), ElementsAre(2, 3, 1));
  EXPECT_EQ(nodes.status().next_unix_s, FakeCluster::kStartTime_s + 86'400);
}

TEST_F(BackupTaskTest, RestoredClusterIsSilentUntilConfirmedAndThenContinuesTheBackups) {
  nodes.settings.keep = {.recent = 2, .daily = 0, .weekly = 0, .monthly = 0};
  std::string backed_up_record;
  nodes.on_attempt = [&](std::uint32_t, const std::stop_token&) {
    backed_up_record = cluster.record(kBackupRecordName).value;
    return "";
  };
  nodes.start_all();
  nodes.run_for(hours(36), hours(1));
  cluster.put(std::string(kBackupRecordName), backed_up_record);
  cluster.restore();
  nodes.start_all();
  s3.requests = 0;
  nodes.run_for(hours(72), hours(1));
  EXPECT_EQ(nodes.tasks[1]->request_backup().error().reason, "RESTORE_UNCONFIRMED");
  EXPECT_EQ(s3.requests, 0U);
  ASSERT_EQ(RestoreGuard(cluster.node(1)).confirm(), true);
  nodes.run_for(seconds(1));
  EXPECT_THAT(nodes.kept(), ElementsAre("2027-01-19", "2027-01-16", "2027-01-15"));
  EXPECT_TRUE(backup_repository::restore_fake_chat(nodes.access()) == nodes.chat);
  // After 30 days, the policy also applies to the backups of the original cluster.
  nodes.run_for(hours(33 * 24), hours(1));
  EXPECT_THAT(nodes.kept(), ElementsAre("2027-02-20", "2027-02-19"));
}

TEST_F(BackupTaskTest, LaggingNodeAcceptsARequestRightAfterTheRestoreWasConfirmed) {
  cluster.restore();
  nodes.start_all();
  cluster.freeze_stale_reads(2);
  ASSERT_EQ(RestoreGuard(cluster.node(2)).confirm(), true);
  EXPECT_TRUE(nodes.tasks[2]->request_backup());
}

TEST_F(BackupTaskTest, WithAFolderOnEachMachineOneNodeKeepsTheBackupsAndTheStatusNamesAllFolders) {
  for (const std::uint32_t id : {1U, 2U, 3U}) {
    nodes.settings.repository.location = folder.path() + "/" + std::to_string(id);
    nodes.start(id);
  }
  nodes.run_for(hours(48), hours(1));
  cluster.kill(2);
  nodes.run_for(hours(12), hours(1));
  cluster.revive(2);
  nodes.run_for(hours(24), hours(1));
  EXPECT_THAT(makers(), ElementsAre(2, 2, 1, 1));
  const std::vector<BackupPlace> places = nodes.status(3).places;
  ASSERT_EQ(places.size(), 2U);
  EXPECT_EQ(places[1].location, folder.path() + "/2");
  EXPECT_EQ(places[1].backups, 2U);
}

TEST_F(BackupTaskTest, NewLocationOrAClockThatWasAheadMakesABackupDue) {
  nodes.start_all();
  nodes.run_for(seconds(5));
  nodes.settings.repository.location = "s3://bucket/new";
  nodes.start_all();
  nodes.run_for(minutes(1));
  EXPECT_EQ(nodes.attempts.size(), 2U);
  cluster.set_time(FakeCluster::kStartTime_s - (400 * 86'400));
  nodes.run_for(minutes(1));
  EXPECT_EQ(nodes.attempts.size(), 3U);
}

TEST_F(BackupTaskTest, WaitsForTheUpgradeOfAllNodes) {
  cluster.set_older_release(3);
  nodes.start(2);
  nodes.run_for(seconds(5));
  EXPECT_THAT(nodes.status(2).last_error, HasSubstr("once every node runs"));
  cluster.set_older_release(3, false);
  nodes.run_for(seconds(5));
  EXPECT_EQ(nodes.status(2).last_error, "");
  EXPECT_THAT(makers(), ElementsAre(2));
}

TEST_F(BackupTaskTest, StopsReportingTheUpgradeOnceAnotherNodeHasMadeTheBackup) {
  cluster.set_older_release(3);
  nodes.start(1);
  nodes.start(2);
  nodes.run_for(minutes(5));
  ASSERT_THAT(nodes.status(1).last_error, HasSubstr("once every node runs"));
  ASSERT_THAT(nodes.status(2).last_error, HasSubstr("once every node runs"));
  cluster.set_older_release(3, false);
  nodes.run_for(seconds(5));
  ASSERT_EQ(makers().size(), 1U);
  EXPECT_EQ(nodes.status(1).last_error, "");
  EXPECT_EQ(nodes.status(2).last_error, "");
}

// Parses `texts` as backup settings. Returns the backup interval in seconds, "off" if backups are disabled,
// or "SETTING: MESSAGE" on an error.
std::string parse_backup_setting_texts(std::map<std::string, std::string> texts) {
  const auto parsed =
      parse_backup_settings([&texts](std::string_view key) { return texts[std::string(key)]; });
  if (!parsed) {
    return parsed.error().key + ": " + parsed.error().message;
  }
  return *parsed ? std::to_string((*parsed)->interval.count()) : "off";
}

TEST(BackupSettingsTest, ParsesIntervalsAsPeopleTypeThem) {
  const auto parse = [](const char* text) {
    return parse_backup_setting_texts({{"backup-to", "/backups"}, {"backup-every", text}});
  };
  EXPECT_EQ(parse(""), "86400");
  EXPECT_EQ(parse("1h30m"), "5400");
  EXPECT_EQ(parse(" 2 Days "), "172800");
  EXPECT_EQ(parse("hourly"), "3600");
  for (const char* text : {"6", "0s", "-1h", "1.5h", "1 month", "5ms", "366d", "99999999999w", "?"}) {
    EXPECT_THAT(parse(text), HasSubstr("backup-every: expected")) << text;
  }
}

TEST(BackupSettingsTest, NamesTheSettingThatIsWrong) {
  EXPECT_EQ(parse_backup_setting_texts({}), "off");
  EXPECT_EQ(parse_backup_setting_texts({{"backup-to", "off"}, {"backup-every", "1h"}}), "off");
  EXPECT_THAT(parse_backup_setting_texts({{"backup-every", "1h"}}), HasSubstr("requires backup-to"));
  EXPECT_THAT(parse_backup_setting_texts({{"backup-to", "~/backups"}}), HasSubstr("full path"));
  EXPECT_THAT(parse_backup_setting_texts({{"backup-to", "https://host/b"}}),
              HasSubstr("belongs in s3-endpoint"));
  EXPECT_THAT(parse_backup_setting_texts({{"backup-to", "s3://bucket"}}),
              HasSubstr("s3-endpoint: must be set"));
  EXPECT_THAT(parse_backup_setting_texts({{"backup-to", "/b"}, {"backup-key-file", "/no/key"}}),
              HasSubstr("backup-key-file: cannot read /no/key"));
}

}  // namespace
}  // namespace parley::operations
