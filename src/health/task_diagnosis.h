// The health checks of the background tasks: the public certificate, backups, a restore and a CA rotation.
// The functions are pure. A field whose name ends in `_unix_s` is 0 if there is no such time.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "health/finding.h"

namespace parley::health {

struct PublicCertificateState {
  std::string domain;
  std::int64_t issued_unix_s = 0;
  std::int64_t expires_unix_s = 0;
  std::int64_t next_attempt_unix_s = 0;
  std::string last_error;        // Why the last attempt failed, or what prevents one. Empty if all is well.
  std::string revocation_error;  // Why a key from before a CA rotation could not be revoked yet.
  bool is_from_staging = false;  // Let's Encrypt's staging server issued the certificate.
  bool is_from_other_server = false;  // The setting `acme` does not name the server that issued it.
};

struct BackupState {
  std::string location;  // This node's backup-to setting. Empty if this node makes no backups.
  std::int64_t interval_s = 0;
  std::int64_t scheduled_since_unix_s = 0;
  std::int64_t last_good_unix_s = 0;
  std::uint32_t last_good_node = 0;
  bool is_last_good_node_removed = false;  // `last_good_node` is no longer a member of the cluster.
  std::string last_good_location;          // The backup-to setting with which the last good backup was made.
  std::uint32_t running_node = 0;          // 0 if no backup is running.
  std::string last_error;                  // Empty if the last attempt succeeded.
  std::string warning;                     // Minor problems that occurred during the last good backup.
  bool is_on_local_disk = false;           // `location` is a folder on a disk of the node's own machine.
};

// A rotation of the cluster's CA that has not finished.
struct RotationState {
  std::int64_t phase_started_unix_s = 0;
  std::vector<std::uint32_t> waiting_for_nodes;
};

struct TaskStates {
  std::optional<PublicCertificateState> public_certificate;  // Empty if ACME is not used.
  std::optional<BackupState> backups;  // Empty if the state of the backups could not be read.
  std::optional<RotationState> rotation;
  bool is_restore_unconfirmed = false;
};

// The value of BackupState::last_error while an unfinished upgrade prevents scheduled backups. No attempt has
// failed in that case. The CLI recognizes this exact text, which other releases also send, so do not
// change it.
inline constexpr const char* kBackupsWaitForUpgrade =
    "scheduled backups begin once every node runs a release that supports them";

// The subject of the findings about the file store. The operations layer and the CLI produce those findings.
inline constexpr const char* kFileStoreSubject = "file-store";

// The subject of the finding that appears while a CA rotation is in progress.
inline constexpr const char* kRotationSubject = "ca-rotation";

// Returns the findings about the tasks. A feature that the operator has not turned on causes no warning.
[[nodiscard]] std::vector<Finding> diagnose_tasks(const TaskStates& tasks, std::int64_t now_unix_s);

// Returns true for the subjects of the findings that diagnose_tasks() and diagnose_delivery() return, and for
// kUncheckedDeliverySubject and kFileStoreSubject.
[[nodiscard]] bool is_task_subject(std::string_view subject);

// Returns true if the current phase of the CA rotation has lasted more than two minutes, which is far longer
// than a phase takes when all nodes are running.
[[nodiscard]] bool is_stuck(const RotationState& rotation, std::int64_t now_unix_s);

}  // namespace parley::health
