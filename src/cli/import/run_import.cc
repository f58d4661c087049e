#include "cli/import/run_import.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <utility>

#include "base/text/terminal_escaping.h"
#include "importer/destination/dry_run.h"
#include "outbound/client.h"

namespace parley::cli {
namespace {

std::unexpected<base::Error> import_refused(base::Code code, const char* reason, const std::string& message) {
  return std::unexpected(base::refused(code, reason, base::escape_invalid_utf8(message)));
}

std::unexpected<base::Error> bad_export(const std::string& path, const std::string& cause) {
  return import_refused(base::Code::invalid_argument, "BAD_EXPORT",
                        fmt::format("cannot read {}: {}", path, cause));
}

std::unexpected<base::Error> import_not_started(const std::string& cause) {
  return import_refused(base::Code::unavailable, "IMPORT_NOT_STARTED", "nothing was imported: " + cause);
}

std::string ambiguous_names_text(const std::vector<std::string>& names) {
  return fmt::format(
      "These users of the export have the name of an existing account: {}. Add --link NAME for each account "
      "that belongs to the same person, and --rename-taken to give the other users new accounts.",
      fmt::join(names, ", "));
}

class ImportRun {
 public:
  ImportRun(const ImportOptions& options, const importer::Archive& archive, NodeDestination* node,
            Progress& progress)
      : options_(options),
        archive_(archive),
        node_(node),
        progress_(progress),
        dry_run_(node),
        destination_(options.files.is_dry_run ? static_cast<importer::Destination&>(dry_run_) : *node),
        summary_{.source = options.source.empty() ? importer::default_source_name(archive) : options.source,
                 .is_dry_run = options.files.is_dry_run,
                 .has_node = node != nullptr},
        accounts_(destination_, summary_.source, options.links),
        history_([this](std::uint64_t messages) { show_reading(messages); }) {}

  base::Result<ImportSummary> run() && {
    for (const auto step :
         {&ImportRun::read, &ImportRun::check_accounts, &ImportRun::check_retention, &ImportRun::write}) {
      if (const auto done = (this->*step)(); !done) {
        return std::unexpected(done.error());
      }
    }
    if (!summary_.is_dry_run) {
      suggest_next_steps();
    }
    warn_of_unfinished_import();
    summary_.report = history_.report();
    return std::move(summary_);
  }

 private:
  // Reads and verifies the whole export, so that damage is found before anything is written.
  base::Result<void> read() {
    if (const auto attached = accounts_.attach_to(history_.directory()); !attached) {
      return import_not_started(attached.error());
    }
    if (!summary_.is_dry_run && summary_.source == "parley-" + node_->cluster_id().value_or("unknown")) {
      return import_refused(
          base::Code::failed_precondition, "OWN_EXPORT",
          "this export was made from this very chat, so importing it would duplicate everything");
    }
    const auto format = importer::read_export(archive_, history_);
    if (!format) {
      return bad_export(options_.file, format.error());
    }
    summary_.format = *format;
    progress_.set_text("checking the attached files");
    if (const auto intact = history_.verify_attached_files(archive_); !intact) {
      return bad_export(options_.file, intact.error());
    }
    return {};
  }

  base::Result<void> check_accounts() {
    if (!accounts_.lookup_status()) {
      return import_not_started(accounts_.lookup_status().error());
    }
    if (const auto valid = accounts_.check_links(); !valid) {
      return import_refused(base::Code::invalid_argument, "BAD_LINK", valid.error());
    }
    for (const auto& [account, people] : accounts_.shared_accounts()) {
      summary_.next_steps.push_back(
          fmt::format("Warning: because of --link, the export's users {} share the account {}, which gets "
                      "all their messages and private conversations. If they are not the same person, {}.",
                      fmt::join(people, ", "), account,
                      summary_.is_dry_run ? "correct --link before you import"
                                          : "the only way back is to restore a backup from before the "
                                            "import, which loses everything written since that backup"));
    }
    // A person in the export may have the name of an existing account. The operator must decide before the
    // import whether that account is the same person's, because two accounts cannot be merged later.
    if (const auto names = accounts_.ambiguous_names(); !names.empty() && !options_.renames_taken) {
      if (!summary_.is_dry_run) {
        return import_refused(base::Code::already_exists, "NAME_TAKEN",
                              "nothing was imported. " + ambiguous_names_text(names));
      }
      summary_.next_steps.push_back(ambiguous_names_text(names));
    }
    return {};
  }

  // Requires --allow-expiry if imported messages might expire, because no later import can restore them.
  base::Result<void> check_retention() {
    const auto periods = node_ == nullptr ? importer::RetentionPeriods() : node_->retention_periods();
    if (!periods) {
      return import_not_started(periods.error());
    }
    const auto expired =
        importer::count_expired_messages(history_, *periods, std::chrono::system_clock::now());
    if (!expired) {
      return import_not_started(expired.error());
    }
    if (*expired == 0) {
      return {};
    }
    std::string text = fmt::format(
        "Up to {} of the export's messages are older than one of this chat's retention periods. Parley "
        "erases them soon after an import, unless they are in a room that keeps messages for longer.",
        fmt::group_digits(*expired));
    if (!options_.allows_expiry) {
      text += fmt::format(
          " The import therefore runs only with --allow-expiry. To see the periods, run: {} retention",
          options_.admin_command);
      if (!summary_.is_dry_run) {
        return import_refused(base::Code::failed_precondition, "HISTORY_WOULD_EXPIRE",
                              "nothing was imported. " + text);
      }
    }
    summary_.next_steps.push_back(std::move(text));
    return {};
  }

  base::Result<void> write() {
    if (const auto started = destination_.run(chat::StartImport()); !started) {
      return import_not_started(started.error());
    }
    progress_.set_text("preparing the accounts and sorting the messages");
    outbound::Client downloader({.proxy = options_.proxy});
    importer::FileCopier files(archive_, downloader, destination_, options_.files);
    const auto counts = importer::write_history(
        history_, accounts_, files, destination_,
        [this](const std::string& title, const importer::Counts& so_far) { show_writing(title, so_far); });
    if (!counts && summary_.is_dry_run) {
      return import_not_started(counts.error());
    }
    if (!counts) {
      return std::unexpected(base::outcome_unknown(base::Code::aborted, "IMPORT_INCOMPLETE",
                                                   base::escape_invalid_utf8(counts.error())));
    }
    summary_.counts = *counts;
    return {};
  }

  void suggest_next_steps() {
    std::vector<std::string>& steps = summary_.next_steps;
    const std::string& admin = options_.admin_command;
    if (history_.report().findings().contains(importer::Reason::history_archived)) {
      steps.emplace_back(
          "Some history went into archives. If an archive's members are missing from the existing room with "
          "the same name, an owner of that room can add them.");
    }
    if (node_->is_registration_open().value_or(false)) {
      steps.push_back(fmt::format(
          "Anyone can register and read the public rooms. To prevent that, run: {} registration invitation",
          admin));
    }
    if (!accounts_.has_admin()) {
      steps.push_back(fmt::format("The chat has no admin. To appoint one, run: {} make-admin NAME", admin));
    }
    steps.push_back(fmt::format(
        "To create the links with which people claim their accounts, run: {} claim-links", admin));
  }

  void warn_of_unfinished_import() {
    if (node_ == nullptr) {
      return;
    }
    if (const auto locked = node_->locked_conversations(); locked && !locked->empty()) {
      summary_.next_steps.emplace_back(
          "A conversation is read-only, because another import is running or was interrupted. Finish that "
          "import, or give it up with --abandon.");
    }
  }

  void show_reading(std::uint64_t messages) {
    if (messages % 1'000 == 1) {
      progress_.set_text(fmt::format("reading message {}", fmt::group_digits(messages)));
    }
  }

  void show_writing(const std::string& title, const importer::Counts& counts) {
    const std::uint64_t total = history_.message_count();
    if (const std::uint64_t done = std::min(total, counts.messages + counts.known_messages);
        std::exchange(shown_messages_, done) != done) {
      progress_.set_text(fmt::format("{}%, {} of {} messages; now {} {}", 100 * done / total,
                                     fmt::group_digits(done), fmt::group_digits(total),
                                     summary_.is_dry_run ? "checking" : "importing",
                                     base::escape_line(title)));
    }
  }

  const ImportOptions& options_;
  const importer::Archive& archive_;
  NodeDestination* node_;
  Progress& progress_;
  importer::DryRun dry_run_;
  importer::Destination& destination_;
  ImportSummary summary_;
  importer::Accounts accounts_;
  importer::History history_;
  std::optional<std::uint64_t> shown_messages_;
};

}  // namespace

base::Result<ImportSummary> run_import(const ImportOptions& options, NodeDestination* node,
                                       Progress& progress) {
  const auto archive = importer::open_export(options.file);
  if (!archive) {
    return bad_export(options.file, archive.error());
  }
  return ImportRun(options, *archive, node, progress).run();
}

}  // namespace parley::cli
