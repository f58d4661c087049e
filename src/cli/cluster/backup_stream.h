// Receives a backup from the node on this machine, for `parley cluster backup` and `parley cluster export`.
//
// Used only on the main thread.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "backup/backup_format.h"
#include "cli/context/cli_context.h"
#include "client/admin_client.h"

namespace parley::cli {

struct ReceivedBackup {
  backup::Contents contents;
  bool is_stale = false;  // Whether the node could not confirm with a majority that its data is current.
};

struct BackupStreamOptions {
  bool require_majority = false;  // Whether to fail with STALE_BACKUP instead of receiving a stale backup.
  // If set, this function is called with the backup's bytes before they are unpacked. An error that it
  // returns is reported as a usage error.
  std::function<backup::Status(std::string_view bytes)> on_bytes;
  backup::Unpacker::Sink on_unpacked;
};

// Streams a backup and verifies it. The stream is cancelled if `progress` catches a signal, such as Ctrl-C.
[[nodiscard]] base::Result<ReceivedBackup> receive_backup(CliContext& context, client::AdminClient& admin,
                                                          Progress& progress,
                                                          const BackupStreamOptions& options);

// Returns a sink that discards the unpacked bytes, updates the progress line and aborts on an interrupt.
// `activity` is the label of that line, such as "checking", and must outlive the sink.
[[nodiscard]] backup::Unpacker::Sink progress_sink(Progress& progress, std::string_view activity);

[[nodiscard]] base::Error bad_backup(const std::string& message);

// Warns that the node could not confirm that its data is current. `output` names what the command has
// written: "backup" or "export".
void warn_of_stale_data(const CliContext& context, std::string_view output);

}  // namespace parley::cli
