#include "cli/cluster/backup_stream.h"

#include <fmt/format.h>

#include <algorithm>

namespace parley::cli {

base::Result<ReceivedBackup> receive_backup(CliContext& context, client::AdminClient& admin,
                                            Progress& progress, const BackupStreamOptions& options) {
  backup::Unpacker unpacker(options.on_unpacked);
  bool is_stale = false;
  const auto on_piece = [&](const v1::BackupResponse& piece) -> base::Result<void> {
    is_stale = piece.stale();
    if (is_stale && options.require_majority) {
      return std::unexpected(base::refused(base::Code::unavailable, "STALE_BACKUP",
                                           "this node cannot reach a majority, so no backup was made"));
    }
    if (const auto taken = options.on_bytes ? options.on_bytes(piece.data()) : backup::Status(); !taken) {
      return std::unexpected(usage_error(taken.error()));
    }
    const auto checked = unpacker.feed(piece.data());
    return checked ? base::Result<void>() : std::unexpected(bad_backup(checked.error()));
  };
  const auto received =
      admin.back_up({.timeout = context.timeout(), .stop = context.call_options(progress).stop}, on_piece);
  if (!received) {
    return std::unexpected(received.error());
  }
  const auto contents = unpacker.finish();
  if (!contents) {
    return std::unexpected(bad_backup(contents.error()));
  }
  return ReceivedBackup{*contents, is_stale};
}

backup::Unpacker::Sink progress_sink(Progress& progress, std::string_view activity) {
  return [&progress, activity](std::string_view, std::uint64_t offset_bytes,
                               const backup::Contents& contents) {
    const std::uint64_t size_bytes = std::max<std::uint64_t>(1, contents.state_bytes + contents.blob_bytes);
    progress.set_text(
        fmt::format("{}: {}% of {} MiB", activity, 100 * offset_bytes / size_bytes, size_bytes >> 20U));
    return progress.interrupt_handler().stop_token().stop_requested() ? std::unexpected("interrupted")
                                                                      : backup::Status();
  };
}

base::Error bad_backup(const std::string& message) {
  return base::refused(base::Code::data_loss, "BAD_BACKUP", message);
}

void warn_of_stale_data(const CliContext& context, std::string_view output) {
  print_warning("STALE_BACKUP",
                fmt::format("this node cannot reach a majority, so the {} may lack the newest messages and "
                            "files; --require-majority makes this an error",
                            output),
                context.json());
}

}  // namespace parley::cli
