#include "operations/operations.h"

#include <sys/resource.h>

#include <algorithm>
#include <future>
#include <mutex>
#include <utility>
#include <vector>

#include "backup_repository/settings.h"
#include "node/replica.h"
#include "operations/backups/backup_task.h"
#include "operations/ca_rotation/ca_rotation.h"
#include "operations/call_workers.h"
#include "operations/cluster/node_cluster_access.h"
#include "operations/cluster/node_id_reservation.h"
#include "operations/cluster/restore_guard.h"
#include "operations/cluster/task_thread.h"
#include "operations/file_storage.h"
#include "operations/health/api_messages.h"
#include "operations/health/health_checks.h"
#include "operations/integrations.h"
#include "operations/integrations/node_chat_access.h"
#include "operations/logins.h"
#include "operations/public_certificate/public_certificate_task.h"
#include "operations/secrets/secret_records.h"
#include "outbound/concurrent_client.h"
#include "service/operations_api.h"

namespace parley::operations {
namespace {

// Returns how many pushes and calls may be in flight. Each may need a socket, and most of the process's file
// descriptors must remain for clients.
std::size_t max_deliveries_in_flight() {
  const std::size_t wanted = delivery::Limits().max_in_flight;
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) {
    return wanted;
  }
  return std::clamp<std::size_t>(files.rlim_cur / 16, 2, wanted);
}

IntegrationsSettings integrations_settings(
    const OperationsSettings& settings, const std::shared_ptr<tls::CertificateManager>& certificate_manager) {
  // Reread the backup key file for each use, as backups do. The KeyStore and the backups then use the same
  // key, even if the file changes while the node runs.
  auto read_backup_key = [path = settings.backup_key_file] {
    return backup_repository::read_backup_key(path).value_or("");
  };
  return {.keys = {.certificate_manager = certificate_manager,
                   .accepts_plaintext = settings.accepts_plaintext,
                   .read_backup_key = std::move(read_backup_key)},
          .push_contact = settings.push_contact,
          .allowed_networks = settings.outgoing.allowed_networks,
          .limits = {.max_in_flight = max_deliveries_in_flight()}};
}

// Returns the error of `result`, or else the response that `fill` builds from its value.
template <class Response, class Value, class Fill>
base::Result<Response> to_response(const base::Result<Value>& result, const Fill& fill) {
  if (!result) {
    return std::unexpected(result.error());
  }
  Response response;
  fill(response, *result);
  return response;
}

}  // namespace

class Operations::Parts final : public service::OperationsApi {
 public:
  Parts(node::Replica& replica, const std::shared_ptr<tls::CertificateManager>& certificate_manager,
        OperationsSettings settings)
      : cluster_(replica),
        chat_(replica, cluster_),
        concurrent_sender_(settings.outgoing,
                           max_deliveries_in_flight() + PushTestNotificationSender::kMaxRunningTests),
        integrations_(cluster_, chat_, concurrent_sender_,
                      integrations_settings(settings, certificate_manager)),
        logins_(cluster_, integrations_.keys(), settings.outgoing),
        files_(replica.blob_router(), cluster_, settings.file_store, settings.data_folder, settings.outgoing),
        sender_(std::move(settings.outgoing)),
        secrets_(cluster_, certificate_manager),
        makes_backups_(settings.backups.has_value()),
        backups_(std::move(settings.backups), cluster_, sender_,
                 [this, &replica](const std::stop_token& stop) { return open_backup_source(replica, stop); }),
        rotation_(cluster_, {.certificate_manager = certificate_manager,
                             .allows_plaintext = settings.accepts_plaintext,
                             .renew_peer_connections = std::move(settings.renew_peer_connections)}),
        monitor_(cluster_, task_sources()),
        checks_(cluster_, monitor_,
                {.version = std::move(settings.version),
                 .data_folder = std::move(settings.data_folder),
                 .certificate_manager = certificate_manager,
                 .accepts_plaintext = settings.accepts_plaintext,
                 .is_loopback_only = settings.is_loopback_only,
                 .uses_acme = settings.acme.has_value()},
                [this] { return collect_task_findings(); }) {
    if (settings.acme && certificate_manager) {
      certificate_.emplace(*std::move(settings.acme), cluster_, secrets_, restore_guard_,
                           *certificate_manager, sender_);
    }
  }
  ~Parts() override { stop(); }
  Parts(const Parts&) = delete;
  Parts& operator=(const Parts&) = delete;

  void start() {
    cluster_.start();
    integrations_.start();
    files_.start();
    const std::scoped_lock lock(threads_mutex_);
    if (certificate_) {
      threads_.push_back(std::make_unique<TaskThread>("certificate", *certificate_));
    }
    if (makes_backups_) {
      threads_.push_back(std::make_unique<TaskThread>("backups", backups_));
    }
    threads_.push_back(std::make_unique<TaskThread>("ca-rotation", rotation_));
    threads_.push_back(std::make_unique<TaskThread>("task-monitor", monitor_));
  }

  void stop() {
    std::vector<std::unique_ptr<TaskThread>> threads;
    {
      const std::scoped_lock lock(threads_mutex_);
      threads.swap(threads_);
    }
    for (const auto& thread : threads) {
      thread->request_stop();
    }
    integrations_.request_stop();
    files_.request_stop();
    // Tasks and workers may be blocked in calls to `cluster_`. Make those calls fail first, so that the code
    // below does not wait long for the threads to exit.
    cluster_.stop();
    health_workers_.stop();
    operator_workers_.stop();
    logins_.stop();
    integrations_.stop();
    files_.stop();
    // Cancel the outgoing requests, and wait for their callbacks. The callback of a test push (see
    // PushTestNotificationSender) responds to an API call, so that callback must run before the Service is
    // destroyed.
    concurrent_sender_.shut_down();
    threads.clear();
  }

  [[nodiscard]] service::IntegrationsApi& integrations() { return integrations_; }
  [[nodiscard]] service::LoginApi& logins() { return logins_; }

  void get_health(node::Deadline deadline, Reply<v1::GetHealthResponse> reply) override {
    serve_call(health_workers_, deadline, std::move(reply), [this] { return checks_.get_health(); });
  }

  void check_restart(node::Deadline deadline, Reply<v1::CheckRestartResponse> reply) override {
    serve_call(operator_workers_, deadline, std::move(reply), [this] { return checks_.check_restart(); });
  }

  void reserve_node_id(node::Deadline deadline, Reply<v1::ReserveNodeIdResponse> reply) override {
    serve_call(operator_workers_, deadline, std::move(reply), [this] {
      return to_response<v1::ReserveNodeIdResponse>(
          operations::reserve_node_id(cluster_),
          [](auto& out, base::NodeId id) { out.set_node_id(id.value()); });
    });
  }

  void start_ca_rotation(node::Deadline deadline, Reply<v1::StartCaRotationResponse> reply) override {
    serve_call(operator_workers_, deadline, std::move(reply), [this] {
      return to_response<v1::StartCaRotationResponse>(rotation_.start(),
                                                      [this](auto& out, const auto& status) {
                                                        wake_tasks();
                                                        *out.mutable_rotation() = to_message(status);
                                                      });
    });
  }

  void get_ca_rotation(node::Deadline deadline, Reply<v1::GetCaRotationResponse> reply) override {
    serve_call(operator_workers_, deadline, std::move(reply), [this] {
      return to_response<v1::GetCaRotationResponse>(
          rotation_.status(node::ReadMode::linearizable),
          [](auto& out, const auto& status) { *out.mutable_rotation() = to_message(status); });
    });
  }

  void start_backup(node::Deadline deadline, Reply<v1::StartBackupResponse> reply) override {
    serve_call(operator_workers_, deadline, std::move(reply), [this] {
      return to_response<v1::StartBackupResponse>(backups_.request_backup(),
                                                  [this](auto& out, std::uint64_t attempt) {
                                                    wake_tasks();
                                                    out.set_attempt(attempt);
                                                  });
    });
  }

  // This uses a stale read, which needs no majority. An operator needs to find the last backup most urgently
  // when the majority is lost.
  void get_backup_status(node::Deadline deadline, Reply<v1::GetBackupStatusResponse> reply) override {
    serve_call(operator_workers_, deadline, std::move(reply), [this] {
      return to_response<v1::GetBackupStatusResponse>(
          backups_.status(node::ReadMode::stale),
          [](auto& out, const auto& status) { *out.mutable_backups() = to_message(status); });
    });
  }

  void confirm_restore(node::Deadline deadline, Reply<v1::ConfirmRestoreResponse> reply) override {
    serve_call(operator_workers_, deadline, std::move(reply), [this] {
      return to_response<v1::ConfirmRestoreResponse>(end_rehearsal(),
                                                     [this](auto& out, bool was_unconfirmed) {
                                                       wake_tasks();
                                                       checks_.discard_cached_reports();
                                                       out.set_was_unconfirmed(was_unconfirmed);
                                                     });
    });
  }

  [[nodiscard]] service::OperationsMetrics metrics() const override {
    service::OperationsMetrics metrics = monitor_.metrics();
    metrics.delivery = integrations_.metrics();
    metrics.file_store = files_.metrics();
    return metrics;
  }

 private:
  backup::SourceResult open_backup_source(node::Replica& replica, const std::stop_token& stop) {
    if (const auto prepared = integrations_.keys().prepare_for_backup(); !prepared) {
      return std::unexpected(
          backup::SourceError{"cannot prepare the keys for push, webhooks and logins for the backup: " +
                              prepared.error().message});
    }
    return replica.open_backup_source(stop);
  }

  // Ends the rehearsal, and returns whether the cluster was a rehearsal. A restored cluster may be unable to
  // decrypt its stored keys for pushes and webhooks. This function replaces such keys first, so that delivery
  // can start as soon as the rehearsal has ended.
  base::Result<bool> end_rehearsal() {
    if (const auto replaced = integrations_.replace_unreadable_keys(); !replaced) {
      return std::unexpected(replaced.error());
    }
    return restore_guard_.confirm();
  }

  // Returns the findings about delivery and the file store. Both checks wait for responses from other nodes,
  // so the two checks run concurrently.
  v1::GetHealthResponse collect_task_findings() {
    auto file_store = std::async(std::launch::async, [this] { return files_.findings(); });
    v1::GetHealthResponse response = integrations_.findings();
    for (const health::Finding& finding : file_store.get()) {
      *response.add_findings() = to_message(finding);
    }
    return response;
  }

  TaskSources task_sources() {
    return {.public_certificate =
                [this] { return certificate_ ? std::optional(certificate_->status()) : std::nullopt; },
            .backups = [this] { return backups_.status(node::ReadMode::stale); },
            .rotation = [this] { return rotation_.status(node::ReadMode::stale); }};
  }

  // Lets the tasks notice at once what an operator's call has changed. A task with nothing to do just waits
  // again.
  void wake_tasks() {
    integrations_.wake();
    const std::scoped_lock lock(threads_mutex_);
    for (const auto& thread : threads_) {
      thread->wake();
    }
  }

  NodeClusterAccess cluster_;
  NodeChatAccess chat_;
  outbound::ConcurrentClient concurrent_sender_;
  Integrations integrations_;
  Logins logins_;
  FileStorage files_;
  outbound::Client sender_;
  SecretRecords secrets_;
  RestoreGuard restore_guard_{cluster_};
  const bool makes_backups_;
  BackupTask backups_;
  CaRotation rotation_;
  std::optional<PublicCertificateTask> certificate_;
  TaskMonitor monitor_;
  HealthChecks checks_;
  std::mutex threads_mutex_;
  std::vector<std::unique_ptr<TaskThread>> threads_;  // Guarded by threads_mutex_.
  // GetHealth has workers of its own, so that calls from the web app cannot keep the operator's calls
  // waiting.
  CallWorkers health_workers_{"health-calls", 1, 256};
  CallWorkers operator_workers_{"operator-calls", 2, 64};
};

Operations::Operations(node::Replica& replica,
                       const std::shared_ptr<tls::CertificateManager>& certificate_manager,
                       OperationsSettings settings)
    : parts_(std::make_unique<Parts>(replica, certificate_manager, std::move(settings))) {}

Operations::~Operations() = default;

void Operations::start() { parts_->start(); }

void Operations::stop() { parts_->stop(); }

service::OperationsApi& Operations::api() { return *parts_; }

service::IntegrationsApi& Operations::integrations() { return parts_->integrations(); }

service::LoginApi& Operations::logins() { return parts_->logins(); }

}  // namespace parley::operations
