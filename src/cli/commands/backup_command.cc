// The `cluster backup` command: streams a backup from the local node to a file or pipe, or verifies a backup.
#include <fmt/format.h>
#include <unistd.h>

#include <filesystem>
#include <memory>

#include "backup/interruptible_unpack.h"
#include "backup_repository/repository.h"
#include "base/hex.h"
#include "base/text/terminal_escaping.h"
#include "cli/args/value_parsers.h"
#include "cli/cluster/backup_stream.h"
#include "cli/cluster/backup_target.h"
#include "cli/commands/program.h"
#include "cli/context/admin_socket.h"

namespace parley::cli {
namespace {

struct BackupArgs {
  std::string data;
  std::string file;
  bool verify = false;
  bool require_majority = false;
};

void print_if_terminal(std::string_view line) {
  if (::isatty(STDERR_FILENO) == 1) {
    print_stderr(line);
  }
}

// Prints the summary of a backup, or fails if the backup lacks blobs. `extra_json` holds additional fields
// for the JSON output, each with a leading comma.
ExitCode report_backup(const CliContext& context, const std::string& file, const backup::Contents& contents,
                       const std::string& extra_json, void (*print)(std::string_view) = print_line) {
  if (contents.missing_blobs > 0) {
    return context.fail(base::refused(
        base::Code::data_loss, "FILES_LACKING",
        fmt::format("{} ({}) can be restored and contains all messages, but it lacks some uploaded files "
                    "because they could not be read; run `parley cluster verify`, and `parley cluster "
                    "file-store` if the cluster has a file store, and repeat the backup. If files are still "
                    "lacking, `parley cluster export` names up to five of them",
                    file, backup::describe(contents))));
  }
  print(context.json()
            ? fmt::format(R"({{"file":{},"clusterId":"{}","position":"{}","stateHash":"{:016x}"{}}})",
                          json_string(file), base::to_string(contents.cluster_id), contents.position.value(),
                          contents.hash, extra_json)
            : fmt::format("{} is complete: {}", base::escape_line(file), backup::describe(contents)));
  return ExitCode::done;
}

ExitCode verify_backup(CliContext& context, const BackupArgs& args) {
  if (std::error_code ignored; args.file != "-" && std::filesystem::is_directory(args.file, ignored)) {
    return context.fail(bad_backup(
        fmt::format("{0} is a folder, not a backup file; to check the scheduled backups in it, run `parley "
                    "cluster backups verify {0}`",
                    args.file)));
  }
  if (const auto scheduled = backup_repository::find_backup_of_manifest(args.file)) {
    return context.fail(bad_backup(
        fmt::format("{} is only a part of a scheduled backup; to check that backup, run `parley cluster "
                    "backups verify {} --name {}`",
                    args.file, scheduled->folder, scheduled->name)));
  }
  Progress progress("checking");
  const std::stop_token stop = context.call_options(progress).stop;
  const auto contents =
      backup::unpack_file_until_stopped(args.file, progress_sink(progress, "checking"), stop);
  progress.end();
  if (stop.stop_requested()) {
    return ExitCode::unavailable;
  }
  return contents ? report_backup(context, args.file, *contents, {})
                  : context.fail(bad_backup(contents.error()));
}

backup::Status write_piece(BackupTarget& target, Progress& progress, std::string_view bytes) {
  if (!target.is_stream()) {
    return target.write(bytes);
  }
  // A write to a stream can block indefinitely, so a signal must be able to end the process during it. That
  // is safe, because a stream leaves no temporary file to clean up. The write therefore runs inside
  // print_above(), during which a signal terminates the process at once.
  backup::Status written;
  progress.print_above([&] { written = target.write(bytes); });
  return written;
}

ExitCode make_backup(CliContext& context, const BackupArgs& args) {
  auto target = BackupTarget::open(args.file);
  if (!target) {
    return context.fail_usage(target.error());
  }
  Progress progress("waiting for the node to copy and check its data");
  auto admin = connect_to_local_node(context, args.data);
  if (!admin) {
    return admin.error();
  }
  if (const auto begun = target->begin(); !begun) {
    return context.fail_usage(begun.error());
  }
  auto received = receive_backup(
      context, *admin, progress,
      {.require_majority = args.require_majority,
       .on_bytes = [&](std::string_view bytes) { return write_piece(*target, progress, bytes); },
       .on_unpacked = progress_sink(progress, "writing")});
  progress.end();
  if (!received) {
    if (target->is_stream() && received.error().reason != "STALE_BACKUP" &&
        exit_code_of(received.error()) == ExitCode::unavailable) {
      received.error().message +=
          "; the stream is incomplete (a node also ends a backup whose reader pauses for 30 seconds)";
    }
    return context.interrupt_signal() != 0 ? ExitCode::unavailable : context.fail(received.error());
  }
  if (const auto finished = target->finish(); !finished) {
    return context.fail_usage(finished.error());
  }
  if (received->is_stale) {
    warn_of_stale_data(context, "backup");
  }
  // If the backup goes to standard output, the summary has to go to standard error. Cron mails whatever
  // appears there, so the summary is then printed only with --json or to a terminal.
  const auto print_summary = context.json() ? print_stderr : print_if_terminal;
  return report_backup(context, target->is_standard_output() ? "-" : args.file, received->contents,
                       fmt::format(R"(,"stale":{})", received->is_stale),
                       target->is_standard_output() ? print_summary : print_line);
}

}  // namespace

void add_backup_command(Command& cluster) {
  const auto args = std::make_shared<BackupArgs>();
  Command& command = add_command(
      cluster, "backup", "Back up a running cluster to a file, which parleyd --restore can restore",
      "parley cluster backup monday.backup\n  parley cluster backup - | ssh vault 'cat > monday.backup'\n  "
      "parley cluster backup --verify monday.backup");
  command.arguments = {
      {.name = "FILE",
       .help =
           "A new file, a FIFO, or - for standard output (input with --verify); the file is not encrypted",
       .parse = path_into(args->file)}};
  command.options = {{.name = "--verify",
                      .help = "Check an existing backup instead of making one; no node is needed",
                      .parse = flag_into(args->verify)},
                     {.name = "--require-majority",
                      .help = "Fail with exit code 3 if the node cannot confirm that it has the newest data",
                      .parse = flag_into(args->require_majority)},
                     data_option(args->data)};
  set_handler(command, [args](CliContext& context) {
    return (args->verify ? verify_backup : make_backup)(context, *args);
  });
}

}  // namespace parley::cli
