#include "health/task_diagnosis.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace parley::health {
namespace {

constexpr const char* kAcme = "acme";
constexpr const char* kBackups = "backups";
constexpr const char* kRestore = "restore";
constexpr const char* kRotation = "ca-rotation";

constexpr std::int64_t kMinute_s = 60;
constexpr std::int64_t kHour_s = 60 * kMinute_s;
constexpr std::int64_t kDay_s = 24 * kHour_s;
constexpr std::int64_t kStuckAfter_s = 2 * kMinute_s;
// Backups are overdue once the last good one is older than two intervals plus this time, which allows for
// making a backup. packaging/monitoring/alerts.yml uses the same value.
constexpr std::int64_t kBackupGrace_s = 10 * kMinute_s;

// Returns text such as "1 second", "90 minutes" or "3 days".
std::string describe_duration(std::int64_t seconds) {
  for (const auto& [unit_s, name] : {std::pair(kDay_s, "days"), {kHour_s, "hours"}, {kMinute_s, "minutes"}}) {
    if (seconds >= 2 * unit_s) {
      return fmt::format("{} {}", seconds / unit_s, name);
    }
  }
  return seconds == 1 ? "1 second" : fmt::format("{} seconds", std::max<std::int64_t>(seconds, 0));
}

std::string remedy_for_acme(const PublicCertificateState& certificate, std::int64_t now_unix_s) {
  const std::int64_t wait_s = certificate.next_attempt_unix_s - now_unix_s;
  return fmt::format(
      "{}; the leader tries again {}",
      certificate.last_error.empty()
          ? "check that a majority of the nodes runs, and that every node has the same acme setting"
          : "correct that cause",
      wait_s > 0 ? "in " + describe_duration(wait_s) : "soon");
}

// Certificates last from days to months, so the thresholds are fractions of the lifetime. Renewal begins when
// a third is left.
Finding check_public_certificate(const PublicCertificateState& certificate, std::int64_t now_unix_s) {
  const std::string& domain = certificate.domain;
  const bool has_failed = !certificate.last_error.empty();
  const std::string cause = has_failed ? ": " + certificate.last_error : "";
  const std::string remedy = remedy_for_acme(certificate, now_unix_s);
  if (certificate.expires_unix_s == 0) {
    return {kAcme, has_failed ? Health::wrong : Health::warning,
            fmt::format("{} has no public certificate yet, so browsers show a warning{}", domain, cause),
            has_failed ? remedy : "wait a minute for the first order to finish; otherwise " + remedy};
  }
  const std::int64_t left_s = certificate.expires_unix_s - now_unix_s;
  const std::int64_t lifetime_s = certificate.expires_unix_s - certificate.issued_unix_s;
  if (left_s <= 0) {
    return {kAcme, Health::wrong,
            fmt::format("the certificate for {} expired {} ago{}", domain, describe_duration(-left_s), cause),
            remedy};
  }
  const std::string expiry =
      fmt::format("the certificate for {} expires in {}", domain, describe_duration(left_s));
  if (has_failed || left_s < lifetime_s / 5) {
    return {kAcme, left_s < lifetime_s / 10 ? Health::wrong : Health::warning,
            expiry + " and has not been renewed" + cause, remedy};
  }
  return {kAcme, Health::ok, expiry + " and renews automatically"};
}

Finding check_backup_age(const BackupState& backups, std::int64_t now_unix_s) {
  const bool has_backup = backups.last_good_unix_s != 0;
  const std::string machine =
      backups.is_on_local_disk ? fmt::format(" on node {}", backups.last_good_node) : "";
  std::string description = has_backup ? fmt::format("the last good backup is {} old, in {}{}",
                                                     describe_duration(now_unix_s - backups.last_good_unix_s),
                                                     backups.location, machine)
                                       : "there is no good backup in " + backups.location + " yet";
  if (backups.running_node != 0) {
    description += fmt::format("; node {} is making one now", backups.running_node);
  }
  const std::int64_t since_unix_s = has_backup ? backups.last_good_unix_s : backups.scheduled_since_unix_s;
  const bool is_overdue =
      since_unix_s != 0 && now_unix_s - since_unix_s > 2 * backups.interval_s + kBackupGrace_s;
  constexpr const char* kBackUpNow = "parley cluster backups now";
  if (!backups.last_error.empty()) {
    return {kBackups, is_overdue || !has_backup ? Health::wrong : Health::warning,
            description + "; the last attempt failed: " + backups.last_error,
            "correct that cause, then run parley cluster backups now", kBackUpNow};
  }
  if (is_overdue && backups.running_node != 0) {
    return {kBackups, Health::warning, description,
            "wait for it to finish; if backups always take this long, raise the backup-every setting"};
  }
  if (is_overdue) {
    return {kBackups, Health::wrong, description + "; at least two scheduled backups were missed",
            "check that a majority of the nodes runs, then run parley cluster backups now", kBackUpNow};
  }
  return {kBackups, Health::ok, description};
}

void add_backup_findings(const BackupState& backups, std::int64_t now_unix_s,
                         std::vector<Finding>& findings) {
  if (backups.location.empty()) {
    findings.push_back({kBackups, Health::ok, "none are scheduled; the backup-to setting turns them on"});
    return;
  }
  findings.push_back(check_backup_age(backups, now_unix_s));
  if (!backups.warning.empty()) {
    findings.push_back(
        {kBackups, Health::warning, "the last good backup reported a problem", backups.warning});
  }
  if (backups.is_on_local_disk) {
    findings.push_back(
        {kBackups, Health::warning,
         backups.location + " is on a local disk, so each backup would be lost with the machine that made it",
         "set backup-to to an s3:// bucket or a network folder, unless another program copies the folder "
         "elsewhere"});
  }
}

Finding check_rotation(const RotationState& rotation, std::int64_t now_unix_s) {
  if (!is_stuck(rotation, now_unix_s)) {
    return {kRotation, Health::ok, "a rotation of the cluster's CA is in progress"};
  }
  const auto& nodes = rotation.waiting_for_nodes;
  return {kRotation, Health::warning,
          fmt::format("the rotation of the cluster's CA has waited for {} for {}, so the old CA may still "
                      "be accepted, and no machine can join",
                      nodes.empty()
                          ? "the leader"
                          : fmt::format("node{} {}", nodes.size() == 1 ? "" : "s", fmt::join(nodes, ", ")),
                      describe_duration(now_unix_s - rotation.phase_started_unix_s)),
          "start each node that is stopped, and check the log of each that runs; remove a lost node with "
          "parley cluster remove; the rotation then continues by itself"};
}

}  // namespace

std::vector<Finding> diagnose_tasks(const TaskStates& tasks, std::int64_t now_unix_s) {
  std::vector<Finding> findings;
  // A rehearsal makes no backups and renews no certificate. So report the rehearsal itself, instead of an old
  // backup or an expiring certificate.
  const bool has_paused_task =
      tasks.public_certificate || (tasks.backups && !tasks.backups->location.empty());
  if (tasks.is_restore_unconfirmed && has_paused_task) {
    findings.push_back({kRestore, Health::warning,
                        "this cluster was restored from a backup and counts as a rehearsal, so it makes no "
                        "backups and orders no certificates",
                        "if it replaces the original cluster, run parley cluster confirm-restore",
                        "parley cluster confirm-restore"});
  } else {
    if (tasks.public_certificate) {
      findings.push_back(check_public_certificate(*tasks.public_certificate, now_unix_s));
    }
    if (tasks.backups) {
      add_backup_findings(*tasks.backups, now_unix_s, findings);
    }
  }
  if (tasks.rotation) {
    findings.push_back(check_rotation(*tasks.rotation, now_unix_s));
  }
  return findings;
}

bool is_task_subject(std::string_view subject) {
  return std::ranges::any_of(std::array{kAcme, kBackups, kRestore, kRotation},
                             [subject](const char* known) { return subject == known; });
}

bool is_stuck(const RotationState& rotation, std::int64_t now_unix_s) {
  return now_unix_s - rotation.phase_started_unix_s > kStuckAfter_s;
}

}  // namespace parley::health
