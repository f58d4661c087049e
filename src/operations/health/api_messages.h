// Converts findings, node reports and the status of the tasks into the messages of OperationsService.
#pragma once

#include <cstdint>

#include "health/finding.h"
#include "health/node_report.h"
#include "operations/backups/backup_status.h"
#include "operations/ca_rotation/ca_rotation.h"
#include "operations/public_certificate/settings.h"
#include "parley/v1/api.pb.h"

namespace parley::operations {

[[nodiscard]] v1::Finding to_message(const health::Finding& finding);
[[nodiscard]] v1::NodeHealth to_message(const health::NodeObservation& node, std::int64_t now_unix_s);
[[nodiscard]] v1::BackupStatus to_message(const BackupStatus& status);
[[nodiscard]] v1::PublicCertificateStatus to_message(const PublicCertificateStatus& status);
[[nodiscard]] v1::CaRotation to_message(const RotationStatus& status);

// Returns `text` with every byte that is not part of valid UTF-8 replaced. A client rejects a whole response
// that has such a byte in a string field. Error texts can contain such bytes, because they may include a
// file's path or another server's response.
[[nodiscard]] std::string to_valid_utf8(std::string_view text);

}  // namespace parley::operations
