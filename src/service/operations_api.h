// OperationsApi is the interface through which the service layer serves the methods of OperationsService. The
// operations layer implements it. The service checks the caller's permissions before it calls a method.
//
// Thread-safe. Every method returns at once. A method that takes `reply` calls it exactly once, on any
// thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "base/error.h"
#include "node/api/chat_node.h"

namespace parley::v1 {
class CheckRestartResponse;
class ConfirmRestoreResponse;
class GetBackupStatusResponse;
class GetCaRotationResponse;
class GetHealthResponse;
class ReserveNodeIdResponse;
class StartBackupResponse;
class StartCaRotationResponse;
}  // namespace parley::v1

namespace parley::service {

// The counts of pushes and of calls to outgoing hooks. Only the leader delivers, so the gauges, such as
// `queued`, are 0 on a follower.
struct DeliveryMetrics {
  struct Kind {
    // The next four fields are totals since the node started.
    std::uint64_t delivered = 0;
    std::uint64_t failed = 0;
    std::uint64_t skipped = 0;  // Attempts that needed no request, for example because the message was read.
    std::uint64_t expired = 0;  // Messages that were dropped after 24 hours.
    // The next three are current values, and not totals.
    std::uint64_t receivers = 0;
    // The number of failing receivers. A receiver is failing if its notices are waiting after a failed
    // attempt, or if any of its calls is set aside.
    std::uint64_t failing = 0;
    std::uint64_t queued = 0;
  };
  Kind push;
  Kind webhook;
  std::int64_t oldest_queued_s = 0;
};

// The state of the background tasks, as a node exports it at /metrics. A time of 0 means "never".
struct OperationsMetrics {
  struct Backups {
    std::int64_t interval_s = 0;
    std::int64_t last_good_unix_s = 0;
    bool has_last_attempt_failed = false;
  };
  struct PublicCertificate {
    std::int64_t issued_unix_s = 0;
    std::int64_t expires_unix_s = 0;
    bool has_last_attempt_failed = false;
  };
  struct FileStore {
    bool is_relied_on = false;  // Downloads depend on the store.
    bool is_failing = false;    // This node cannot use the store, although the cluster needs it.
    bool is_moving = false;
    double copied_ratio = 0;  // The share of the chunks that the running move has copied.
    std::uint64_t cache_bytes = 0;
  };
  std::optional<Backups> backups;                       // Empty if no backups are scheduled.
  std::optional<PublicCertificate> public_certificate;  // Empty if this node does not use ACME.
  bool is_restore_unconfirmed = false;
  bool is_ca_rotating = false;
  DeliveryMetrics delivery;
  FileStore file_store;
};

class OperationsApi {
 public:
  template <class Response>
  using Reply = std::move_only_function<void(base::Result<Response>)>;

  virtual ~OperationsApi() = default;

  // api.proto describes these methods. A call that is still queued at its deadline is refused.
  virtual void get_health(node::Deadline deadline, Reply<v1::GetHealthResponse> reply) = 0;
  virtual void check_restart(node::Deadline deadline, Reply<v1::CheckRestartResponse> reply) = 0;
  virtual void reserve_node_id(node::Deadline deadline, Reply<v1::ReserveNodeIdResponse> reply) = 0;
  virtual void start_ca_rotation(node::Deadline deadline, Reply<v1::StartCaRotationResponse> reply) = 0;
  virtual void get_ca_rotation(node::Deadline deadline, Reply<v1::GetCaRotationResponse> reply) = 0;
  virtual void start_backup(node::Deadline deadline, Reply<v1::StartBackupResponse> reply) = 0;
  virtual void get_backup_status(node::Deadline deadline, Reply<v1::GetBackupStatusResponse> reply) = 0;
  virtual void confirm_restore(node::Deadline deadline, Reply<v1::ConfirmRestoreResponse> reply) = 0;

  // Returns the metrics about backups, the public certificate, the CA, an unconfirmed restore, deliveries and
  // the file store. They are sampled in the background, so this call does not read the state.
  [[nodiscard]] virtual OperationsMetrics metrics() const = 0;
};

}  // namespace parley::service
