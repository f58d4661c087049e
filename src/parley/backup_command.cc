// cluster backup.
#include <fmt/format.h>

#include <filesystem>
#include <memory>

#include "backup/format.h"
#include "base/hex.h"
#include "base/whole_file.h"
#include "parley/app.h"
#include "parley/local_node.h"
#include "parley/terminal_text.h"
#include "parley/values.h"

namespace parley::cli {
namespace {

struct BackupWords {
  std::string data;
  std::string file;
  bool verify = false;
};

base::Error bad_backup(const std::string& why) {
  return base::refused(base::Code::data_loss, "BAD_BACKUP", why);
}

backup::Unpacker::Sink shown_in(Progress& progress, std::string_view doing) {
  return [&progress, doing](std::string_view, std::uint64_t offset_bytes, const backup::Contents& contents) {
    const std::uint64_t size_bytes = std::max<std::uint64_t>(1, contents.state_bytes + contents.blob_bytes);
    progress.set(fmt::format("{}: {}% of {} MiB", doing, 100 * offset_bytes / size_bytes, size_bytes >> 20U));
    return progress.interruption().stop_token().stop_requested() ? std::unexpected("interrupted")
                                                                 : backup::Done();
  };
}

// `more`: fields of JSON.
ExitCode tell_backup(const Session& session, const std::string& file, const backup::Contents& contents,
                     const std::string& more) {
  if (contents.lacking_blobs > 0) {
    return session.fail(base::refused(
        base::Code::data_loss, "FILES_LACKING",
        fmt::format("{} can be restored, with all messages; but no node in reach had all files: {}", file,
                    backup::describe(contents))));
  }
  print_line(session.json()
                 ? fmt::format(R"({{"file":{},"clusterId":"{}","position":"{}","stateHash":"{:016x}"{}}})",
                               json_string(file), base::to_string(contents.cluster_id),
                               contents.position.value(), contents.hash, more)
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

ExitCode make_backup(Session& session, const BackupWords& words) {
  // Who forgets --verify must not lose the backup that was meant.
  if (std::error_code ignored; std::filesystem::is_regular_file(words.file, ignored)) {
    return session.fail_usage(
        words.file +
        " is there already, and stays as it is; name a new file, or check this one with --verify");
  }
  Progress progress("the node copies its data, and checks them");
  auto admin = connect_to_local_node(session, words.data);
  if (!admin) {
    return admin.error();
  }
  auto file = base::NewFile::begin(words.file);
  if (!file) {
    return session.fail_usage(file.error());
  }
  backup::Unpacker checking(shown_in(progress, "writing"));
  bool is_stale = false;
  const auto take = [&](const v1::BackupResponse& piece) -> base::Result<void> {
    is_stale = piece.stale();
    if (const auto written = file->write(piece.data()); !written) {
      return std::unexpected(usage_error(written.error()));
    }
    const auto checked = checking.take(piece.data());
    return checked ? base::Result<void>() : std::unexpected(bad_backup(checked.error()));
  };
  const auto received =
      admin->back_up({.timeout = session.timeout(), .stop = session.call(progress).stop}, take);
  progress.end();
  if (!received) {
    return session.interrupted_by() != 0 ? ExitCode::unavailable : session.fail(received.error());
  }
  const auto contents = checking.finish();
  if (!contents) {
    return session.fail(bad_backup(contents.error()));
  }
  if (const auto kept = file->keep(); !kept) {
    return session.fail_usage(kept.error());
  }
  if (is_stale && !session.json()) {
    print_trouble("this node does not reach a majority: the others may have newer messages");
  }
  return tell_backup(session, words.file, *contents, fmt::format(R"(,"stale":{})", is_stale));
}

}  // namespace

void add_backup_command(Command& cluster) {
  const auto words = std::make_shared<BackupWords>();
  Command& command = add_command(
      cluster, "backup", "Writes all of the chat into a file, while people go on; for parleyd --restore",
      "parley cluster backup monday.backup\n  parley cluster backup --verify monday.backup");
  command.arguments = {
      {.name = "FILE", .about = "A new file; it is not encrypted", .take = path_into(words->file)}};
  command.options = {{.name = "--verify",
                      .about = "Check that FILE is whole instead, which needs no node",
                      .take = flag_into(words->verify)},
                     data_option(words->data)};
  command.run = [words](Session& session) {
    return (words->verify ? verify_backup : make_backup)(session, *words);
  };
}

}  // namespace parley::cli
