#include "operations/operations.h"

#include <mutex>
#include <utility>
#include <vector>

#include "node/replica.h"
#include "operations/backups/backup_task.h"
#include "operations/ca_rotation/ca_rotation.h"
#include "operations/call_workers.h"
#include "operations/cluster/node_cluster_access.h"
#include "operations/cluster/node_id_reservation.h"
#include "operations/cluster/restore_guard.h"
#include "operations/cluster/task_thread.h"
#include "operations/health/api_messages.h"
#include "operations/health/health_checks.h"
#include "operations/public_certificate/public_certificate_task.h"
#include "operations/secrets/secret_records.h"
#include "service/operations_api.h"

namespace parley::operations {
namespace {

// Runs `work`, which returns a response or an error, on one of `workers`.
template <class Response, class Work>
void serve_call(CallWorkers& workers, node::Deadline deadline, service::OperationsApi::Reply<Response> reply,
                Work work) {
  workers.submit(deadline, [reply = std::move(reply), work](std::optional<base::Error> refusal) mutable {
    if (refusal) {
      reply(std::unexpected(*std::move(refusal)));
    } else {
      reply(work());
    }
  });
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
  Parts(node::Replica& replica, const std::shared_ptr<tls::Keyring>& keyring, OperationsSettings settings)
      : cluster_(replica),
        sender_(std::move(settings.outgoing)),
        secrets_(cluster_, keyring),
        makes_backups_(settings.backups.has_value()),
        backups_(std::move(settings.backups), cluster_, sender_,
                 [&replica](const std::stop_token& stop) { return replica.open_backup_source(stop); }),
        rotation_(cluster_, {.keyring = keyring,
                             .allows_plaintext = settings.accepts_plaintext,
                             .renew_peer_connections = std::move(settings.renew_peer_connections)}),
        monitor_(cluster_, task_sources()),
        checks_(cluster_, monitor_,
                {.version = std::move(settings.version),
                 .data_folder = std::move(settings.data_folder),
                 .keyring = keyring,
                 .accepts_plaintext = settings.accepts_plaintext,
                 .uses_acme = settings.acme.has_value()}) {
    if (settings.acme && keyring) {
      certificate_.emplace(*std::move(settings.acme), cluster_, secrets_, restore_guard_, *keyring, sender_);
    }
  }
  ~Parts() override { stop(); }
  Parts(const Parts&) = delete;
  Parts& operator=(const Parts&) = delete;

  void start() {
    cluster_.start();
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
    // Ends the calls in which tasks and workers are blocked, so that the joins below are brief.
    cluster_.stop();
    health_workers_.stop();
    operator_workers_.stop();
    threads.clear();
  }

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
      return to_response<v1::ConfirmRestoreResponse>(restore_guard_.confirm(),
                                                     [this](auto& out, bool was_unconfirmed) {
                                                       wake_tasks();
                                                       out.set_was_unconfirmed(was_unconfirmed);
                                                     });
    });
  }

  [[nodiscard]] service::OperationsMetrics metrics() const override { return monitor_.metrics(); }

 private:
  TaskSources task_sources() {
    return {.public_certificate =
                [this] { return certificate_ ? std::optional(certificate_->status()) : std::nullopt; },
            .backups = [this] { return backups_.status(node::ReadMode::stale); },
            .rotation = [this] { return rotation_.status(node::ReadMode::stale); }};
  }

  // Lets the tasks notice at once what an operator's call has changed. A task with nothing to do just waits
  // again.
  void wake_tasks() {
    const std::scoped_lock lock(threads_mutex_);
    for (const auto& thread : threads_) {
      thread->wake();
    }
  }

  NodeClusterAccess cluster_;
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

Operations::Operations(node::Replica& replica, const std::shared_ptr<tls::Keyring>& keyring,
                       OperationsSettings settings)
    : parts_(std::make_unique<Parts>(replica, keyring, std::move(settings))) {}

Operations::~Operations() = default;

void Operations::start() { parts_->start(); }

void Operations::stop() { parts_->stop(); }

service::OperationsApi& Operations::api() { return *parts_; }

}  // namespace parley::operations
