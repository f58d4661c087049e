// The `cluster export` command: writes the whole chat to a folder in an open format. The data comes from a
// backup. Either the operator specifies an existing backup, or the command obtains a new backup from the
// local node.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <memory>
#include <optional>
#include <span>

#include "backup/interruptible_unpack.h"
#include "base/hex.h"
#include "base/text/format_size.h"
#include "base/text/terminal_escaping.h"
#include "cli/args/value_parsers.h"
#include "cli/cluster/backup_stream.h"
#include "cli/commands/program.h"
#include "cli/context/admin_socket.h"
#include "exporter/chat_export.h"

namespace parley::cli {
namespace {

struct ClusterExportArgs {
  std::string folder;
  std::string data;
  std::string backup_file;
  bool require_majority = false;
};

struct FinishedExport {
  ReceivedBackup source;
  exporter::ExportSummary summary;
};

// Returns why the arguments cannot work, or an empty string.
std::string check_cluster_export_args(const ClusterExportArgs& args) {
  if (!args.backup_file.empty() && (!args.data.empty() || args.require_majority)) {
    return "--from-backup needs no node, so it cannot be combined with --data or --require-majority";
  }
  if (args.folder == "-" || args.folder.ends_with(".zip")) {
    return "an export is a folder, not a single file; name a new folder, and pack it afterwards if you wish";
  }
  if (args.backup_file == "-" && ::isatty(STDIN_FILENO) == 1) {
    return "--from-backup - reads a backup from a pipe, but standard input is a terminal";
  }
  if (std::error_code ignored; std::filesystem::is_directory(args.backup_file, ignored)) {
    return args.backup_file +
           " is a folder, but --from-backup needs a file from `parley cluster backup`; to export a scheduled "
           "backup, restore it first and export from the restored node";
  }
  return {};
}

base::Error export_failed(const std::string& cause) {
  return usage_error("the export failed, and its unfinished files were deleted: " + cause);
}

// Unpacks the backup into `chat_export`. `admin` is null if the backup is a file.
base::Result<ReceivedBackup> unpack_for_export(CliContext& context, const ClusterExportArgs& args,
                                               client::AdminClient* admin, Progress& progress,
                                               exporter::ChatExport& chat_export) {
  exporter::Status stored;
  const backup::Unpacker::Sink show_progress = progress_sink(progress, "copying the data");
  const auto sink = [&](std::string_view bytes, std::uint64_t offset_bytes, const backup::Contents& header) {
    stored = chat_export.add_backup_piece(bytes, offset_bytes, header);
    return stored ? show_progress(bytes, offset_bytes, header) : stored;
  };
  base::Result<ReceivedBackup> received;
  if (admin != nullptr) {
    received = receive_backup(context, *admin, progress,
                              {.require_majority = args.require_majority, .on_unpacked = sink});
  } else if (const auto contents = backup::unpack_file_until_stopped(
                 args.backup_file, sink, progress.interrupt_handler().stop_token())) {
    received = ReceivedBackup{*contents};
  } else {
    received = std::unexpected(bad_backup(contents.error()));
  }
  // If the sink failed, for example on a full disk, `received` wrongly says that the backup is damaged.
  return stored ? received : std::unexpected(export_failed(stored.error()));
}

base::Result<FinishedExport> write_chat_export(CliContext& context, const ClusterExportArgs& args,
                                               client::AdminClient* admin, Progress& progress) {
  auto chat_export = exporter::ChatExport::begin(args.folder);
  if (!chat_export) {
    return std::unexpected(usage_error(chat_export.error()));
  }
  const std::stop_token stop = context.call_options(progress).stop;
  const auto source = unpack_for_export(context, args, admin, progress, *chat_export);
  if (!source) {
    base::Error error = source.error();
    if (error.reason == "STALE_BACKUP") {
      error.message = "this node cannot reach a majority, so nothing was exported";
    }
    return std::unexpected(std::move(error));
  }
  std::optional<std::uint64_t> shown_percent;
  const auto show_progress = [&](base::Position position) {
    const std::uint64_t percent =
        100 * position.value() / std::max<std::uint64_t>(1, source->contents.position.value());
    if (std::exchange(shown_percent, percent) != percent) {
      progress.set_text(fmt::format("writing the messages and files: {}%", percent));
    }
  };
  auto summary = std::move(*chat_export).finish(source->contents, stop, show_progress);
  if (!summary) {
    return std::unexpected(export_failed(summary.error()));
  }
  return FinishedExport{*source, *std::move(summary)};
}

base::Error export_lacks_files(const ClusterExportArgs& args, std::span<const std::string> files) {
  constexpr std::size_t kShownFiles = 5;
  const char* const advice = args.backup_file.empty()
                                 ? "start any stopped nodes, run `parley cluster verify`, and export again"
                                 : "the backup lacks them, so try another backup";
  return base::refused(
      base::Code::data_loss, "FILES_LACKING",
      fmt::format("{} was written and contains all messages, but lacks {} of the uploaded files: {}{}; {}",
                  args.folder, files.size(),
                  fmt::join(files.first(std::min(files.size(), kShownFiles)), ", "),
                  files.size() > kShownFiles ? " and others" : "", advice));
}

void print_export_summary(const CliContext& context, const std::string& folder, const FinishedExport& done) {
  const exporter::ExportSummary& summary = done.summary;
  if (context.json()) {
    print_line(fmt::format(R"({{"folder":{},"clusterId":"{}","position":"{}","stale":{},"people":{},)"
                           R"("conversations":{},"messages":{},"files":{},"fileBytes":{}}})",
                           json_string(folder), base::to_string(done.source.contents.cluster_id),
                           done.source.contents.position.value(), done.source.is_stale, summary.people,
                           summary.conversations, summary.messages, summary.files, summary.file_bytes));
    return;
  }
  print_line(fmt::format("Exported the chat to {}:", base::escape_line(folder)));
  const auto print_row = [](std::string_view label, const auto& value) {
    print_line(fmt::format("  {:<16}{:>11}", label, fmt::format("{}", value)));
  };
  print_row("People and bots", fmt::group_digits(summary.people));
  print_row("Conversations", fmt::group_digits(summary.conversations));
  print_row("Messages", fmt::group_digits(summary.messages));
  print_row("Files", fmt::group_digits(summary.files));
  print_row("  total size", base::format_size(summary.file_bytes));
  print_line("The export is not encrypted, and includes private rooms and direct messages.");
}

ExitCode run_cluster_export(CliContext& context, const ClusterExportArgs& args) {
  if (const std::string problem = check_cluster_export_args(args); !problem.empty()) {
    return context.fail_usage(problem);
  }
  const bool uses_node = args.backup_file.empty();
  Progress progress(uses_node ? "waiting for the node to copy and check its data" : "reading the backup");
  std::optional<client::AdminClient> admin;
  if (uses_node) {
    auto connected = connect_to_local_node(context, args.data);
    if (!connected) {
      return connected.error();
    }
    admin.emplace(*std::move(connected));
  }
  const auto done = write_chat_export(context, args, admin ? &*admin : nullptr, progress);
  progress.end();
  if (!done) {
    return context.interrupt_signal() != 0 ? ExitCode::unavailable : context.fail(done.error());
  }
  if (done->source.is_stale) {
    warn_of_stale_data(context, "export");
  }
  if (!done->summary.missing_files.empty()) {
    return context.fail(export_lacks_files(args, done->summary.missing_files));
  }
  print_export_summary(context, args.folder, *done);
  return ExitCode::done;
}

}  // namespace

void add_cluster_export_command(Command& cluster) {
  const auto args = std::make_shared<ClusterExportArgs>();
  Command& command =
      add_command(cluster, "export", "Export the whole chat as JSON Lines, together with its files",
                  "parley cluster export chat-export\n"
                  "  parley cluster export chat-export --from-backup monday.backup");
  command.arguments = {
      {.name = "DIR",
       .help = "A new folder; the export is not encrypted, and includes private rooms and direct messages",
       .parse = path_into(args->folder)}};
  command.options = {{.name = "--from-backup",
                      .value_name = "FILE",
                      .help = "Export the chat in this backup file (- for standard input); no node is needed",
                      .parse = path_into(args->backup_file)},
                     {.name = "--require-majority",
                      .help = "Fail with exit code 3 if the node cannot confirm that it has the newest data",
                      .parse = flag_into(args->require_majority)},
                     data_option(args->data)};
  set_handler(command, [args](CliContext& context) { return run_cluster_export(context, *args); });
}

}  // namespace parley::cli
