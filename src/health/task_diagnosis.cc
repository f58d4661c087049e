#include "health/task_diagnosis.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "health/delivery_diagnosis.h"
#include "health/list_nodes.h"

namespace parley::health {
namespace {

constexpr const char* kAcme = "acme";
constexpr const char* kBackups = "backups";
constexpr const char* kRestore = "restore";

constexpr std::int64_t kMinute_s = 60;
constexpr std::int64_t kHour_s = 60 * kMinute_s;
constexpr std::int64_t kDay_s = 24 * kHour_s;
constexpr std::int64_t kStuckAfter_s = 2 * kMinute_s;
// Backups are overdue once the last good one is older than twice the backup interval plus this time. The
// extra time is added because a backup takes a while to make. packaging/monitoring/alerts.yml uses the same
// value.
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

std::string remedy_for_pending_order(const PublicCertificateState& certificate, std::int64_t now_unix_s) {
  return (certificate.last_error.empty() ? "wait a minute for the first order to finish; otherwise " : "") +
         remedy_for_acme(certificate, now_unix_s);
}

// Returns the finding on the public certificate. It reports a problem if the last attempt failed, or if the
// certificate is missing, has expired, has not been renewed in time, or comes from the staging server or a
// server that the settings do not name. Certificates last from days to months, so the thresholds for a
// warning are fractions of the lifetime. Renewal begins when a third of the lifetime is left, unless the ACME
// server recommends another time.
Finding check_public_certificate(const PublicCertificateState& certificate, std::int64_t now_unix_s) {
  const std::string& domain = certificate.domain;
  const bool has_failed = !certificate.last_error.empty();
  const std::string cause = has_failed ? ": " + certificate.last_error : "";
  const std::string remedy = remedy_for_acme(certificate, now_unix_s);
  if (certificate.expires_unix_s == 0) {
    return {kAcme, has_failed ? Health::wrong : Health::warning,
            fmt::format("{} has no public certificate yet, so browsers show a warning{}", domain, cause),
            remedy_for_pending_order(certificate, now_unix_s)};
  }
  const std::int64_t left_s = certificate.expires_unix_s - now_unix_s;
  const std::int64_t lifetime_s = certificate.expires_unix_s - certificate.issued_unix_s;
  if (left_s <= 0) {
    return {kAcme, Health::wrong,
            fmt::format("the certificate for {} expired {} ago{}", domain, describe_duration(-left_s), cause),
            remedy};
  }
  if (certificate.is_from_staging) {
    return {kAcme, Health::warning,
            fmt::format("the certificate for {} is from Let's Encrypt's staging server, so browsers show a "
                        "warning{}",
                        domain, cause),
            certificate.is_from_other_server ? remedy_for_pending_order(certificate, now_unix_s)
                                             : "set acme to letsencrypt on every node, and restart them"};
  }
  const std::string expiry =
      fmt::format("the certificate for {} expires in {}", domain, describe_duration(left_s));
  if (has_failed || left_s < lifetime_s / 5) {
    return {kAcme, left_s < lifetime_s / 10 ? Health::wrong : Health::warning,
            expiry + " and has not been renewed" + cause, remedy};
  }
  if (certificate.is_from_other_server) {
    return {kAcme, Health::warning, expiry + " and is not from the server that the acme setting names",
            remedy_for_pending_order(certificate, now_unix_s)};
  }
  return {kAcme, Health::ok, expiry + " and renews automatically"};
}

void add_certificate_findings(const PublicCertificateState& certificate, std::int64_t now_unix_s,
                              std::vector<Finding>& findings) {
  findings.push_back(check_public_certificate(certificate, now_unix_s));
  if (!certificate.revocation_error.empty()) {
    findings.push_back(
        {kAcme, Health::warning,
         "the ACME server still trusts a key from before the CA rotation: " + certificate.revocation_error,
         "correct that cause; the leader tries again by itself"});
  }
}

// Returns true if there is a good backup, and it was made with another backup-to setting than this node's.
bool is_last_backup_elsewhere(const BackupState& backups) {
  const auto without_final_slashes = [](std::string_view location) {
    return location.substr(0, location.find_last_not_of('/') + 1);
  };
  return backups.last_good_unix_s != 0 &&
         without_final_slashes(backups.last_good_location) != without_final_slashes(backups.location);
}

// Returns true if the last good backup is on a local disk, and so exists only on the machine that made it. If
// that backup was made with a different backup-to setting, this node cannot examine the location. It then
// assumes that any folder is on a local disk.
bool is_last_backup_on_one_machine(const BackupState& backups) {
  return is_last_backup_elsewhere(backups) ? backups.last_good_location.starts_with('/')
                                           : backups.is_on_local_disk;
}

std::string describe_last_backup(const BackupState& backups, std::int64_t now_unix_s) {
  const bool names_node = is_last_backup_on_one_machine(backups);
  return fmt::format("the last good backup is {} old, in {}{}",
                     describe_duration(now_unix_s - backups.last_good_unix_s), backups.last_good_location,
                     names_node ? fmt::format(" on node {}", backups.last_good_node) : "");
}

Finding check_backup_age(const BackupState& backups, std::int64_t now_unix_s) {
  const bool has_backup = backups.last_good_unix_s != 0;
  std::string description = has_backup ? describe_last_backup(backups, now_unix_s)
                                       : "there is no good backup in " + backups.location + " yet";
  if (backups.running_node != 0) {
    description += fmt::format("; node {} is making one now", backups.running_node);
  }
  const std::int64_t since_unix_s = has_backup ? backups.last_good_unix_s : backups.scheduled_since_unix_s;
  const bool is_overdue =
      since_unix_s != 0 && now_unix_s - since_unix_s > 2 * backups.interval_s + kBackupGrace_s;
  constexpr const char* kBackUpNow = "parley cluster backups now";
  const Health health_if_blocked = is_overdue || !has_backup ? Health::wrong : Health::warning;
  if (backups.last_error == kBackupsWaitForUpgrade) {
    return {kBackups, health_if_blocked, description + "; " + backups.last_error,
            "upgrade the remaining nodes, then run parley cluster backups now", kBackUpNow};
  }
  if (!backups.last_error.empty()) {
    return {kBackups, health_if_blocked, description + "; the last attempt failed: " + backups.last_error,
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
  if (has_backup && backups.is_last_good_node_removed && is_last_backup_on_one_machine(backups)) {
    return {kBackups, Health::warning,
            fmt::format("{}; node {} is no longer a member, so that backup may be lost", description,
                        backups.last_good_node),
            "run parley cluster backups now to make a backup on a current member", kBackUpNow};
  }
  return {kBackups, Health::ok, description};
}

void add_backup_findings(const BackupState& backups, std::int64_t now_unix_s,
                         std::vector<Finding>& findings) {
  if (backups.location.empty()) {
    findings.push_back(
        {kBackups, Health::ok,
         backups.last_good_unix_s == 0
             ? "none are scheduled; the backup-to setting turns them on"
             : "none are scheduled on this node; " + describe_last_backup(backups, now_unix_s)});
    return;
  }
  findings.push_back(check_backup_age(backups, now_unix_s));
  if (is_last_backup_elsewhere(backups)) {
    findings.push_back(
        {kBackups, Health::warning,
         fmt::format("this node's backup-to is {}, but node {} wrote the last good backup to {}",
                     backups.location, backups.last_good_node, backups.last_good_location),
         "give every node the same backup-to setting, restart the nodes that you changed, then run parley "
         "cluster backups now"});
  }
  if (!backups.warning.empty()) {
    findings.push_back(
        {kBackups, Health::warning, "the last good backup reported a problem", backups.warning});
  }
  if (backups.is_on_local_disk) {
    findings.push_back(
        {kBackups, Health::warning,
         backups.location + " is on a local disk, so each backup would be lost with the machine that made it",
         "change the backup-to setting to an s3:// bucket or a network folder, unless another program copies "
         "the folder elsewhere"});
  }
}

Finding check_rotation(const RotationState& rotation, std::int64_t now_unix_s) {
  const auto& nodes = rotation.waiting_for_nodes;
  const std::string awaited = nodes.empty() ? "the leader" : list_nodes(nodes);
  if (!is_stuck(rotation, now_unix_s)) {
    return {kRotationSubject, Health::ok,
            "a rotation of the cluster's CA is in progress, and is waiting for " + awaited};
  }
  return {kRotationSubject, Health::warning,
          fmt::format("the rotation of the cluster's CA has waited for {} for {}, so the old CA may still "
                      "be accepted, and no machine can join",
                      awaited, describe_duration(now_unix_s - rotation.phase_started_unix_s)),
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
                        "this cluster was restored or recovered and counts as a rehearsal, so it makes no "
                        "backups, orders no certificates and refuses single sign-on",
                        "if it replaces the original cluster, run parley cluster confirm-restore",
                        "parley cluster confirm-restore"});
  } else {
    if (tasks.public_certificate) {
      add_certificate_findings(*tasks.public_certificate, now_unix_s, findings);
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
  return std::ranges::count(std::to_array<std::string_view>({kAcme, kBackups, kRestore, kRotationSubject,
                                                             kPushSubject, kWebhooksSubject,
                                                             kUncheckedDeliverySubject, kFileStoreSubject}),
                            subject) > 0;
}

bool is_stuck(const RotationState& rotation, std::int64_t now_unix_s) {
  return now_unix_s - rotation.phase_started_unix_s > kStuckAfter_s;
}

}  // namespace parley::health
