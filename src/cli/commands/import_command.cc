// The `import` command. It reads an export from Slack, Mattermost or Parley, and adds the exported history to
// the chat.
#include <fmt/format.h>

#include <cstdlib>
#include <memory>

#include "base/text/shell_quoting.h"
#include "base/text/trim_and_split.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/context/admin_socket.h"
#include "cli/import/run_import.h"

namespace parley::cli {
namespace {

struct ImportArgs {
  ImportOptions options;
  std::string data;
  std::string downloads = "required";
  bool abandons = false;
};

ValueParser account_link_into(importer::AccountLinks& links) {
  return [&links](const std::string& value) -> ParseStatus {
    const auto clean = [](std::string_view name) {
      name = base::trimmed(name);
      return chat::fold_name(name.substr(name.starts_with('@') ? 1 : 0));
    };
    const std::size_t equals = value.rfind('=');
    const std::string user = clean(value.substr(0, equals));
    const std::string account =
        equals == std::string::npos ? importer::to_account_characters(user) : clean(value.substr(equals + 1));
    if (user.empty() || account.empty()) {
      return std::unexpected("expected a user name, or a user name and an account as in robert=bob");
    }
    if (links.emplace(user, account).first->second != account) {
      return std::unexpected("a user can be linked to only one account");
    }
    return {};
  };
}

// Connects to the local node. Returns null if no node is reachable and the import needs none, which is the
// case for --dry-run without --data and --link.
std::expected<std::unique_ptr<NodeDestination>, ExitCode> connect_for_import(const CliContext& context,
                                                                             const ImportArgs& args,
                                                                             Progress& progress) {
  const std::string folder = local_data_folder(args.data);
  if (args.options.files.is_dry_run && args.data.empty() && args.options.links.empty() &&
      !client::AdminClient::connect(folder)) {
    return nullptr;
  }
  auto admin = connect_to_local_node(context, args.data);
  if (!admin) {
    return std::unexpected(admin.error());
  }
  return std::make_unique<NodeDestination>(
      *std::move(admin),
      NodeDestination::Options{
          .data_folder = folder,
          .retry_period = context.is_timeout_given() ? context.timeout() : std::chrono::minutes(1),
          .on_retry = [&progress] { progress.set_text("waiting for the cluster"); }});
}

ExitCode abandon_import(const CliContext& context, NodeDestination& node, Progress& progress) {
  const auto locked = node.locked_conversations();
  importer::Status done = locked ? importer::Status() : std::unexpected(locked.error());
  for (std::size_t index = 0; done && index < locked->size(); ++index) {
    done = node.unlock(locked->at(index));
  }
  progress.end();
  if (!done) {
    return context.fail(base::refused(base::Code::unavailable, "UNAVAILABLE", done.error()));
  }
  if (context.json()) {
    print_line(fmt::format(R"({{"unlocked":{}}})", locked->size()));
  } else {
    print_line(locked->empty() ? "no conversation was read-only because of an import"
                               : "the partly imported conversation is no longer read-only; if it is a new "
                                 "room, it has no members until you finish the import");
  }
  return ExitCode::done;
}

std::string resume_advice(const ImportArgs& args) {
  return fmt::format(
      "the import is incomplete; run the command again to continue. Until then, one conversation may be "
      "read-only, unless you run: parley import --abandon --data {}",
      base::quote_for_shell_if_needed(local_data_folder(args.data)));
}

ImportOptions complete_import_options(const ImportArgs& args) {
  ImportOptions options = args.options;
  if (args.downloads != "required") {
    options.files.downloads =
        args.downloads == "none" ? importer::Downloads::none : importer::Downloads::optional;
  }
  if (const char* const token = std::getenv("SLACK_TOKEN")) {
    options.files.slack_token = base::trimmed(token);
  }
  options.source = chat::fold_name(base::trimmed(options.source));
  options.admin_command =
      fmt::format("parley admin --data {}", base::quote_for_shell_if_needed(local_data_folder(args.data)));
  return options;
}

ExitCode import_or_abandon(const CliContext& context, const ImportArgs& args) {
  if (args.abandons != args.options.file.empty()) {
    return context.fail_usage(args.abandons ? "--abandon takes no FILE"
                                            : "FILE is required; name the export to import");
  }
  Progress progress(args.abandons ? "waiting for a response" : "listing the export's files");
  // An import can be resumed from any point, so it is safe to exit at once on an interrupt. The callback
  // exits by calling print_above() with nothing to print. That method erases the progress line from the
  // terminal, and then lets the signal that caused the interrupt terminate the process.
  const std::stop_callback on_interrupt(progress.interrupt_handler().stop_token(), [&] {
    if (!args.options.files.is_dry_run && !args.abandons && !context.json()) {
      progress.print_notice(resume_advice(args));
    }
    progress.print_above([] {});
  });
  auto node = connect_for_import(context, args, progress);
  if (!node) {
    return node.error();
  }
  if (args.abandons) {
    return abandon_import(context, **node, progress);
  }
  const auto summary = run_import(complete_import_options(args), node->get(), progress);
  progress.end();
  if (summary) {
    print_line(context.json() ? import_summary_json(*summary) : import_summary_text(*summary));
    return ExitCode::done;
  }
  const ExitCode code = context.fail(summary.error());
  if (summary.error().outcome == base::Outcome::refused) {
    return code;
  }
  if (!context.json()) {
    print_diagnostic(resume_advice(args));
  }
  return ExitCode::unknown;
}

}  // namespace

void add_import_command(Command& program) {
  const auto args = std::make_shared<ImportArgs>();
  ImportOptions& options = args->options;
  Command& command = add_command(
      program, "import", "Import people, conversations and files from Slack, Mattermost or Parley",
      "parley import --dry-run slack-export.zip\n  parley import slack-export.zip --link alice");
  command.arguments = {
      {.name = "FILE",
       .arity = Arity::optional,
       .help = "A zip file, the folder into which it was unpacked, or Mattermost's .jsonl file",
       .parse = path_into(options.file)}};
  command.options = {
      {.name = "--dry-run",
       .help = "Only report what the import would add, change and skip; works without a node too",
       .parse = flag_into(options.files.is_dry_run)},
      {.name = "--link",
       .value_name = "USER[=ACCOUNT]",
       .help = "Give the messages and rooms of a user in the export to an existing account; can be repeated",
       .parse = args::list_of(account_link_into(options.links)),
       .is_repeatable = true},
      {.name = "--rename-taken",
       .help = "Create an account such as alice-2 for each unlinked user whose name is taken",
       .parse = flag_into(options.renames_taken)},
      {.name = "--allow-expiry",
       .help = "Import even if the chat's retention periods will erase some of the messages",
       .parse = flag_into(options.allows_expiry)},
      {.name = "--source",
       .value_name = "NAME",
       .help = "A name for the source chat; needed to keep two Mattermost servers apart",
       .parse = text_into(options.source)},
      {.name = "--downloads",
       .value_name = "MODE",
       .help = "Whether to download attached files from Slack: required (default), optional (skip failures) "
               "or none",
       .parse = args::choice_into(args->downloads, {"required", "optional", "none"})},
      {.name = "--proxy",
       .value_name = "URL",
       .help = "Download the files through this HTTP proxy",
       .parse = text_into(options.proxy)},
      {.name = "--abandon",
       .help = "Give up an interrupted import, so that people can write in its last conversation",
       .parse = flag_into(args->abandons),
       .excludes = "--dry-run"},
      data_option(args->data)};
  set_handler(command, [args](CliContext& context) { return import_or_abandon(context, *args); });
}

}  // namespace parley::cli
