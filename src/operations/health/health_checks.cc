#include "operations/health/health_checks.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <future>
#include <utility>

#include "base/text/shell_quoting.h"
#include "health/diagnosis.h"
#include "health/restart_check.h"
#include "operations/health/api_messages.h"
#include "operations/health/local_disk.h"

namespace parley::operations {
namespace {

// Returns " --data FOLDER", quoted for a shell, or an empty string for the folder that `parley` finds by
// itself.
std::string data_option_for(const std::string& data_folder) {
  std::error_code error;
  const std::string folder = std::filesystem::absolute(data_folder, error).lexically_normal().string();
  if (error || folder == "/var/lib/parley") {
    return {};
  }
  return " --data " + base::quote_for_shell(folder);
}

health::TaskStates to_task_states(const TaskSample& sample, const node::NodeStatus& status) {
  health::TaskStates states{.rotation = sample.rotation,
                            .is_restore_unconfirmed = sample.is_restore_unconfirmed};
  if (const auto& certificate = sample.public_certificate) {
    states.public_certificate = {.domain = certificate->domain,
                                 .issued_unix_s = certificate->issued_unix_s.value_or(0),
                                 .expires_unix_s = certificate->expires_unix_s.value_or(0),
                                 .next_attempt_unix_s = certificate->next_attempt_unix_s.value_or(0),
                                 .last_error = certificate->last_error,
                                 .revocation_error = certificate->revocation_error,
                                 .is_from_staging = certificate->is_from_staging,
                                 .is_from_other_server = certificate->is_from_other_server};
  }
  if (const auto& backups = sample.backups) {
    states.backups = {
        .location = backups->location,
        .interval_s = static_cast<std::int64_t>(backups->interval_s),
        .scheduled_since_unix_s = backups->scheduled_since_unix_s,
        .last_good_unix_s = backups->last_good_unix_s,
        .last_good_node = backups->last_good_node.value(),
        .is_last_good_node_removed =
            std::ranges::count(status.nodes, backups->last_good_node, &node::MemberStatus::id) == 0,
        .last_good_location = backups->places.empty() ? "" : backups->places.front().location,
        .running_node = backups->running_node.value(),
        .last_error = backups->last_error,
        .warning = backups->warning,
        .is_on_local_disk = backups->location.starts_with('/') && is_on_local_disk(backups->location)};
  }
  return states;
}

}  // namespace

HealthChecks::HealthChecks(ClusterAccess& cluster, TaskMonitor& tasks, LocalNode local,
                           std::function<v1::GetHealthResponse()> ask_for_task_findings)
    : cluster_(cluster),
      tasks_(tasks),
      data_option_(data_option_for(local.data_folder)),
      reports_(cluster, std::move(local)),
      ask_for_task_findings_(std::move(ask_for_task_findings)) {}

HealthChecks::PeerReports HealthChecks::recent_reports(const node::NodeStatus& status) {
  const std::scoped_lock lock(cache_mutex_);
  if (std::chrono::steady_clock::now() >= cache_expires_at_) {
    auto tasks = std::async(std::launch::async, [this] {
      return ask_for_task_findings_ ? ask_for_task_findings_() : v1::GetHealthResponse();
    });
    cached_reports_ = {.nodes = reports_.collect(status), .tasks = tasks.get()};
    cache_expires_at_ = std::chrono::steady_clock::now() + std::chrono::seconds(1);
  }
  return cached_reports_;
}

void HealthChecks::discard_cached_reports() {
  const std::scoped_lock lock(cache_mutex_);
  cache_expires_at_ = {};
}

v1::GetHealthResponse HealthChecks::get_health() {
  const node::NodeStatus status = cluster_.status();
  v1::GetHealthResponse response;
  if (status.cluster_id.is_none()) {
    *response.add_findings() = to_message(health::diagnose_non_member(status.trouble));
    response.mutable_checked_at()->set_seconds(cluster_.now_unix_s());
    return response;
  }
  const PeerReports reports = recent_reports(status);
  const TaskSample sample = tasks_.sample();
  const std::int64_t now_unix_s = cluster_.now_unix_s();
  const std::string self = fmt::format("node {}", status.self.value());
  std::vector<health::Finding> findings = health::diagnose(
      reports.nodes, status.writable, {.node = self, .machine = self}, sample.rotation.has_value());
  std::ranges::move(health::diagnose_tasks(to_task_states(sample, status), now_unix_s),
                    std::back_inserter(findings));
  for (const health::Finding& finding : findings) {
    *response.add_findings() = to_message(finding);
  }
  response.mutable_findings()->MergeFrom(reports.tasks.findings());
  for (v1::Finding& finding : *response.mutable_findings()) {
    if (finding.command().starts_with("parley ")) {
      finding.mutable_command()->append(to_valid_utf8(data_option_));
    }
  }
  for (const health::NodeObservation& node : reports.nodes) {
    *response.add_nodes() = to_message(node, now_unix_s);
  }
  if (sample.backups) {
    *response.mutable_backups() = to_message(*sample.backups);
  }
  if (sample.public_certificate) {
    *response.mutable_public_certificate() = to_message(*sample.public_certificate);
  }
  response.set_restore_unconfirmed(sample.is_restore_unconfirmed);
  response.mutable_checked_at()->set_seconds(now_unix_s);
  return response;
}

// This collects fresh reports instead of using recent_reports(), because a cached report could describe a
// peer that has stopped since.
v1::CheckRestartResponse HealthChecks::check_restart() {
  const node::NodeStatus status = cluster_.status();
  health::RestartVerdict verdict;
  if (!status.cluster_id.is_none()) {
    const TaskSample sample = tasks_.sample();
    // A CA rotation that is making progress forbids a restart, but a stuck one does not. Restarting the node
    // may unblock the rotation, which continues after the restart.
    const bool is_ca_rotating = sample.rotation && !health::is_stuck(*sample.rotation, cluster_.now_unix_s());
    auto nodes = reports_.collect(status);
    // Collecting the reports can take seconds, in which the membership may change.
    const bool has_membership_changed =
        cluster_.status().configuration_changes != status.configuration_changes;
    verdict = health::check_restart(
        {.self = status.self.value(),
         .is_leader = status.is_leader,
         .commit_index = status.commit_index,
         .nodes = std::move(nodes),
         .is_changing_membership = status.is_changing_membership || has_membership_changed,
         .is_sending_snapshot = status.is_sending_snapshot,
         .is_making_backup = sample.backups && sample.backups->running_node == status.self,
         .is_ca_rotating = is_ca_rotating});
  }
  v1::CheckRestartResponse response;
  response.set_may_restart(verdict.obstacles.empty());
  for (const std::string& obstacle : verdict.obstacles) {
    response.add_obstacles(to_valid_utf8(obstacle));
  }
  response.set_interrupts_chat(verdict.interrupts_chat);
  return response;
}

}  // namespace parley::operations
