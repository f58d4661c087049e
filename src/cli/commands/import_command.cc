// The `import` command: reads an export from Slack, Mattermost or Parley, and reports what an import would
// do.
#include <fmt/format.h>

#include <memory>

#include "base/text/terminal_escaping.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/import/import_summary.h"
#include "importer/read_export.h"

namespace parley::cli {
namespace {

struct ImportArgs {
  std::string file;
  bool dry_run = false;
};

importer::Status verify_attached_files(const importer::Archive& archive, const importer::Message& message) {
  for (const importer::File& file : message.files) {
    if (auto intact = file.archive_path.empty() ? importer::Status() : archive.verify(file.archive_path);
        !intact) {
      return intact;
    }
  }
  return {};
}

// Reads and converts the whole export, and returns the summary to print.
importer::Result<std::string> check_export(const std::string& path, bool as_json) {
  Progress progress("listing the export's files");
  // A dry run leaves nothing to clean up, so an interrupt ends the process at once. print_above() does that
  // after erasing the status line.
  const std::stop_callback on_interrupt(progress.interrupt_handler().stop_token(),
                                        [&progress] { progress.print_above([] {}); });
  const auto show_progress = [&progress](std::string_view activity, std::uint64_t messages) {
    if (messages % 1'000 == 1) {
      progress.set_text(fmt::format("{} message {}", activity, fmt::group_digits(messages)));
    }
  };
  const auto archive = importer::open_export(path);
  if (!archive) {
    return std::unexpected(archive.error());
  }
  importer::History history([&](std::uint64_t messages) { show_progress("reading", messages); });
  const auto format = importer::read_export(*archive, history);
  if (!format) {
    return std::unexpected(format.error());
  }
  progress.set_text("sorting the messages");
  ImportCounts counts(history.directory());
  const importer::Status counted = history.take_messages([&](const importer::Message& message) {
    counts.add(message);
    show_progress("checking", counts.messages);
    return verify_attached_files(*archive, message);
  });
  if (!counted) {
    return std::unexpected(counted.error());
  }
  return (as_json ? import_summary_json : import_summary_text)(*format, counts, history.report());
}

ExitCode run_import(const CliContext& context, const ImportArgs& args) {
  if (!args.dry_run) {
    return context.fail_usage(
        "this release can check an export, but cannot import it; add --dry-run to check it");
  }
  const auto summary = check_export(args.file, context.json());
  if (!summary) {
    return context.fail(base::refused(
        base::Code::invalid_argument, "BAD_EXPORT",
        base::escape_invalid_utf8(fmt::format("cannot read {}: {}", args.file, summary.error()))));
  }
  print_line(*summary);
  return ExitCode::done;
}

}  // namespace

void add_import_command(Command& program) {
  const auto args = std::make_shared<ImportArgs>();
  Command& command = add_command(
      program, "import", "Check a Slack, Mattermost or Parley export; this release cannot import it",
      "parley import --dry-run slack-export.zip\n  parley --json import --dry-run import.jsonl");
  command.arguments = {
      {.name = "FILE",
       .help = "A zip file, the folder into which it was unpacked, or Mattermost's .jsonl file",
       .parse = path_into(args->file)}};
  command.options = {
      {.name = "--dry-run",
       .help = "Report what an import would create, change and skip; no node is needed (required)",
       .parse = flag_into(args->dry_run)}};
  set_handler(command, [args](CliContext& context) { return run_import(context, *args); });
}

}  // namespace parley::cli
