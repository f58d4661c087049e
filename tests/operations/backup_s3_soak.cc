// Simulates a week of scheduled backups against a real S3 server. tests/operating/soak/s3_soak.py starts the
// server, and passes the settings in the environment.
#include <cstdlib>

#include "outbound/client.h"
#include "tests/operations/backup_cluster.h"

namespace parley::operations {
namespace {

TEST(BackupS3Soak, AWeekOfSchedulesKeepsTheRightBackups) {
  const auto settings = parse_backup_settings([](std::string_view key) {
    const char* const value = std::getenv(("PARLEY_" + std::string(key)).c_str());
    return std::string(value == nullptr ? "" : value);
  });
  ASSERT_TRUE(settings && *settings) << "run this program through ./dev soak s3";
  outbound::Client client;
  BackupCluster(client, **settings).expect_right_backups_after_a_week();
}

}  // namespace
}  // namespace parley::operations
