// The `cluster backup` command: streams a backup from the local node to a file or pipe, or verifies a backup.
#include <fmt/format.h>
#include <unistd.h>

#include <memory>

#include "backup/backup_format.h"
#include "base/hex.h"
#include "cli/args/value_parsers.h"
#include "cli/cluster/backup_target.h"
#include "cli/commands/program.h"
#include "cli/context/admin_socket.h"
#include "cli/terminal/terminal_escaping.h"

namespace parley::cli {
namespace {

struct BackupWords {
  std::string data;
  std::string file;
  bool verify = false;
  bool require_majority = false;
};

base::Error bad_backup(const std::string& why) {
  return base::refused(base::Code::data_loss, "BAD_BACKUP", why);
}

// Returns a sink that discards the unpacked bytes, updates the progress line and aborts on an interrupt.
backup::Unpacker::Sink shown_in(Progress& progress, std::string_view doing) {
  return [&progress, doing](std::string_view, std::uint64_t offset_bytes, const backup::Contents& contents) {
    const std::uint64_t size_bytes = std::max<std::uint64_t>(1, contents.state_bytes + contents.blob_bytes);
    progress.set(fmt::format("{}: {}% of {} MiB", doing, 100 * offset_bytes / size_bytes, size_bytes >> 20U));
    return progress.interruption().stop_token().stop_requested() ? std::unexpected("interrupted")
                                                                 : backup::Done();
  };
}

void print_if_watched(std::string_view line) {
  if (::isatty(STDERR_FILENO) == 1) {
    print_aside(line);
  }
}

void warn_of_stale_backup(const Session& session) {
  const std::string warning =
      "this node does not reach a majority, so the backup may lack the newest messages and files; "
      "--require-majority makes this an error";
  if (session.json()) {
    print_aside(
        fmt::format(R"({{"warning":{{"reason":"STALE_BACKUP","message":{}}}}})", json_string(warning)));
  } else {
    print_trouble("warning: " + warning);
  }
}

// Prints the summary of a backup, or fails if the backup lacks blobs. `extra_json` holds additional fields
// for the JSON output, each with a leading comma.
ExitCode tell_backup(const Session& session, const std::string& file, const backup::Contents& contents,
                     const std::string& more, void (*print)(std::string_view) = print_line) {
  if (contents.lacking_blobs > 0) {
    return session.fail(base::refused(
        base::Code::data_loss, "FILES_LACKING",
        fmt::format("{} can be restored, with all messages; but no node in reach had all files: {}", file,
                    backup::describe(contents))));
  }
  print(session.json()
            ? fmt::format(R"({{"file":{},"clusterId":"{}","position":"{}","stateHash":"{:016x}"{}}})",
                          json_string(file), base::to_string(contents.cluster_id), contents.position.value(),
                          contents.hash, more)
            : fmt::format("{} is whole: {}", terminal_line(file), backup::describe(contents)));
  return ExitCode::done;
}

ExitCode verify_backup(Session& session, const BackupWords& words) {
  Progress progress("checking");
  const std::stop_token stop = session.call(progress).stop;
  const auto contents = backup::unpack_file(words.file, shown_in(progress, "checking"));
  progress.end();
  if (stop.stop_requested()) {
    return ExitCode::unavailable;
  }
  return contents ? tell_backup(session, words.file, *contents, {})
                  : session.fail(bad_backup(contents.error()));
}

backup::Done write_piece(BackupTarget& target, Progress& progress, std::string_view bytes) {
  if (!target.is_stream()) {
    return target.write(bytes);
  }
  // A stream can block indefinitely and leaves nothing to clean up, so a signal may end the process at once.
  backup::Done written;
  progress.above([&] { written = target.write(bytes); });
  return written;
}

ExitCode make_backup(Session& session, const BackupWords& words) {
  auto target = BackupTarget::open(words.file);
  if (!target) {
    return session.fail_usage(target.error());
  }
  Progress progress("the node copies its data, and checks them");
  auto admin = connect_to_local_node(session, words.data);
  if (!admin) {
    return admin.error();
  }
  if (const auto begun = target->begin(); !begun) {
    return session.fail_usage(begun.error());
  }
  backup::Unpacker checking(shown_in(progress, "writing"));
  bool is_stale = false;
  const auto take = [&](const v1::BackupResponse& piece) -> base::Result<void> {
    is_stale = piece.stale();
    if (is_stale && words.require_majority) {
      return std::unexpected(base::refused(base::Code::unavailable, "STALE_BACKUP",
                                           "this node does not reach a majority, so no backup was made"));
    }
    if (const auto written = write_piece(*target, progress, piece.data()); !written) {
      return std::unexpected(usage_error(written.error()));
    }
    const auto checked = checking.take(piece.data());
    return checked ? base::Result<void>() : std::unexpected(bad_backup(checked.error()));
  };
  auto received = admin->back_up({.timeout = session.timeout(), .stop = session.call(progress).stop}, take);
  progress.end();
  if (!received) {
    if (target->is_stream() && received.error().reason != "STALE_BACKUP" &&
        exit_code_of(received.error()) == ExitCode::unavailable) {
      received.error().message +=
          "; the stream is incomplete (a node also ends a backup whose reader pauses for 30 seconds)";
    }
    return session.interrupted_by() != 0 ? ExitCode::unavailable : session.fail(received.error());
  }
  const auto contents = checking.finish();
  if (!contents) {
    return session.fail(bad_backup(contents.error()));
  }
  if (const auto kept = target->finish(); !kept) {
    return session.fail_usage(kept.error());
  }
  if (is_stale) {
    warn_of_stale_backup(session);
  }
  // Cron mails whatever appears on standard error, so a streamed backup reports success only on request or to
  // a terminal.
  const auto print_beside_stream = session.json() ? print_aside : print_if_watched;
  return tell_backup(session, target->is_standard_output() ? "-" : words.file, *contents,
                     fmt::format(R"(,"stale":{})", is_stale),
                     target->is_standard_output() ? print_beside_stream : print_line);
}

}  // namespace

void add_backup_command(Command& cluster) {
  const auto words = std::make_shared<BackupWords>();
  Command& command = add_command(
      cluster, "backup", "Writes all of the chat into a file, while people go on; for parleyd --restore",
      "parley cluster backup monday.backup\n  parley cluster backup - | ssh vault 'cat > monday.backup'\n  "
      "parley cluster backup --verify monday.backup");
  command.arguments = {
      {.name = "FILE",
       .about = "A new file, a FIFO, or - for standard output (with --verify: input); it is not encrypted",
       .take = path_into(words->file)}};
  command.options = {{.name = "--verify",
                      .about = "Check that FILE is whole instead, which needs no node",
                      .take = flag_into(words->verify)},
                     {.name = "--require-majority",
                      .about = "Fail with exit code 3 if the node cannot confirm that it has the newest data",
                      .take = flag_into(words->require_majority)},
                     data_option(words->data)};
  command.run = [words](Session& session) {
    return (words->verify ? verify_backup : make_backup)(session, *words);
  };
}

}  // namespace parley::cli
