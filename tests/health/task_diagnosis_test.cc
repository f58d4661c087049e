// Tests the findings about the public certificate, backups, a restore and a CA rotation.
#include "health/task_diagnosis.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>

namespace parley::health {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::StartsWith;

constexpr std::int64_t kNow = 1'800'000'000;
constexpr std::int64_t kHour = 3'600;
constexpr std::int64_t kDay = 24 * kHour;

// Returns one line for each finding, in the form "LEVEL SUBJECT: DESCRIPTION".
std::string lines_for(const TaskStates& tasks) {
  std::string lines;
  for (const Finding& finding : diagnose_tasks(tasks, kNow)) {
    EXPECT_EQ(finding.remedy.empty(), finding.health == Health::ok) << finding.description;
    EXPECT_TRUE(is_task_subject(finding.subject)) << finding.subject;
    lines += std::array{"ok ", "warning ", "wrong "}.at(static_cast<std::size_t>(finding.health)) +
             finding.subject + ": " + finding.description + "\n";
  }
  return lines;
}

std::string certificate_lines(std::int64_t lifetime_s, std::int64_t left_s, const std::string& error = {}) {
  return lines_for({.public_certificate = {{.domain = "chat.example",
                                            .issued_unix_s = kNow + left_s - lifetime_s,
                                            .expires_unix_s = kNow + left_s,
                                            .last_error = error}}});
}

PublicCertificateState new_certificate() {
  return {.domain = "chat.example", .issued_unix_s = kNow, .expires_unix_s = kNow + 90 * kDay};
}

BackupState daily_backup(std::int64_t age_s) {
  return {.location = "s3://b/p",
          .interval_s = kDay,
          .last_good_unix_s = kNow - age_s,
          .last_good_node = 2,
          .last_good_location = "s3://b/p"};
}

TEST(TaskDiagnosis, FeaturesThatAreOffCauseNoWarning) {
  EXPECT_EQ(lines_for({.backups = BackupState(), .is_restore_unconfirmed = true}),
            "ok backups: none are scheduled; the backup-to setting turns them on\n");
}

TEST(TaskDiagnosis, SaysWhyThereIsNoCertificate) {
  EXPECT_THAT(lines_for({.public_certificate = {{.domain = "chat.example"}}}), StartsWith("warning acme"));
  EXPECT_THAT(lines_for({.public_certificate = {{.domain = "chat.example", .last_error = "no DNS record"}}}),
              AllOf(StartsWith("wrong acme: chat.example has no public"), HasSubstr("no DNS record")));
}

TEST(TaskDiagnosis, JudgesExpiryByTheCertificatesLifetime) {
  EXPECT_THAT(certificate_lines(90 * kDay, 29 * kDay), AllOf(StartsWith("ok"), HasSubstr("in 29 days")));
  EXPECT_THAT(certificate_lines(6 * kDay, 3 * kDay), StartsWith("ok"));
  EXPECT_THAT(certificate_lines(90 * kDay, 29 * kDay, "refused"),
              AllOf(StartsWith("warning"), HasSubstr("refused")));
  EXPECT_THAT(certificate_lines(90 * kDay, 15 * kDay), StartsWith("warning"));
  EXPECT_THAT(certificate_lines(90 * kDay, 5 * kDay), StartsWith("wrong"));
  EXPECT_THAT(certificate_lines(90 * kDay, -3 * kHour), AllOf(StartsWith("wrong"), HasSubstr("3 hours ago")));
}

TEST(TaskDiagnosis, WarnsOfACertificateFromStagingOrFromAnotherServer) {
  PublicCertificateState certificate = new_certificate();
  certificate.is_from_staging = true;
  EXPECT_THAT(lines_for({.public_certificate = certificate}),
              AllOf(StartsWith("warning acme"), HasSubstr("staging server")));
  certificate = new_certificate();
  certificate.is_from_other_server = true;
  EXPECT_THAT(lines_for({.public_certificate = certificate}),
              AllOf(StartsWith("warning acme"), HasSubstr("not from the server")));
}

TEST(TaskDiagnosis, ReportsAFailedRevocationApartFromTheCertificate) {
  PublicCertificateState certificate = new_certificate();
  certificate.revocation_error = "Could not revoke";
  EXPECT_THAT(lines_for({.public_certificate = certificate}),
              AllOf(StartsWith("ok acme"), HasSubstr("\nwarning acme"), HasSubstr("Could not revoke")));
}

TEST(TaskDiagnosis, ReportsTheAgeOfTheLastGoodBackup) {
  EXPECT_EQ(lines_for({.backups = daily_backup(30 * kHour)}),
            "ok backups: the last good backup is 30 hours old, in s3://b/p\n");
  BackupState backups = daily_backup(3 * kDay);
  EXPECT_THAT(lines_for({.backups = backups}),
              StartsWith("wrong backups: the last good backup is 3 days old"));
  backups.running_node = 3;
  EXPECT_THAT(lines_for({.backups = backups}),
              AllOf(StartsWith("warning"), HasSubstr("node 3 is making one")));
}

TEST(TaskDiagnosis, AFailedBackupIsAnErrorOnlyWithoutARecentGoodOne) {
  BackupState backups = daily_backup(kDay);
  backups.last_error = "access denied";
  EXPECT_THAT(lines_for({.backups = backups}), AllOf(StartsWith("warning"), HasSubstr("access denied")));
  backups.last_good_unix_s = 0;
  EXPECT_THAT(lines_for({.backups = backups}), StartsWith("wrong"));
  backups.last_error.clear();
  backups.scheduled_since_unix_s = kNow - 5;
  EXPECT_THAT(lines_for({.backups = backups}), StartsWith("ok backups: there is no good backup"));
}

TEST(TaskDiagnosis, BackupsThatWaitForAnUpgradeAreNotReportedAsAFailedAttempt) {
  BackupState backups = daily_backup(kDay);
  backups.last_good_unix_s = 0;
  // Earlier releases send exactly this text. The literal makes the test fail if kBackupsWaitForUpgrade
  // changes.
  backups.last_error = "scheduled backups begin once every node runs a release that supports them";
  EXPECT_THAT(lines_for({.backups = backups}),
              AllOf(StartsWith("wrong"), HasSubstr(backups.last_error), ::testing::Not(HasSubstr("failed"))));
}

TEST(TaskDiagnosis, WarnsOfBackupsOnALocalDisk) {
  BackupState backups = daily_backup(kHour);
  backups.location = backups.last_good_location = "/var/backups/parley";
  backups.is_on_local_disk = true;
  EXPECT_THAT(
      lines_for({.backups = backups}),
      HasSubstr("in /var/backups/parley on node 2\nwarning backups: /var/backups/parley is on a local"));
}

TEST(TaskDiagnosis, WarnsIfTheLastBackupIsNotAtThisNodesLocation) {
  BackupState backups = daily_backup(3 * kHour);
  backups.location = "s3://b/p/";
  EXPECT_EQ(lines_for({.backups = backups}),
            "ok backups: the last good backup is 3 hours old, in s3://b/p\n");
  backups.last_good_location = "/srv/backups";
  EXPECT_THAT(lines_for({.backups = backups}),
              AllOf(HasSubstr("3 hours old, in /srv/backups on node 2\nwarning backups: "),
                    HasSubstr("this node's backup-to is s3://b/p/")));
  backups.location.clear();
  EXPECT_EQ(lines_for({.backups = backups}),
            "ok backups: none are scheduled on this node; the last good backup is 3 hours old, in "
            "/srv/backups on node 2\n");
}

TEST(TaskDiagnosis, ARehearsalReplacesTheFindingsOfThePausedTasks) {
  const auto findings =
      diagnose_tasks({.backups = daily_backup(9 * kDay), .is_restore_unconfirmed = true}, kNow);
  ASSERT_EQ(findings.size(), 1U);
  EXPECT_EQ(findings.front().health, Health::warning);
  EXPECT_EQ(findings.front().command, "parley cluster confirm-restore");
}

TEST(TaskDiagnosis, NamesTheNodesForWhichARotationIsStuck) {
  EXPECT_THAT(lines_for({.rotation = {{kNow - 5, {3}}}}),
              AllOf(StartsWith("ok ca-rotation"), HasSubstr("waiting for node 3")));
  EXPECT_THAT(lines_for({.rotation = {{kNow - 600, {2, 3}}}}),
              AllOf(StartsWith("warning ca-rotation"), HasSubstr("nodes 2, 3 for 10 minutes")));
}

}  // namespace
}  // namespace parley::health
