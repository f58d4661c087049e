#include "cli/import/import_summary.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "base/text/format_size.h"
#include "base/text/terminal_escaping.h"
#include "cli/terminal/output.h"

namespace parley::cli {
namespace {

struct FormatNames {
  std::string_view label;
  std::string_view json_value;
};

FormatNames names_of_format(importer::Format format) {
  switch (format) {
    case importer::Format::slack:
      return {"Slack", "slack"};
    case importer::Format::mattermost:
      return {"Mattermost", "mattermost"};
    case importer::Format::parley:
      return {"Parley", "parley"};
  }
  std::unreachable();
}

struct ImportCountRow {
  std::string_view json_key;
  std::string_view label;
  std::uint64_t value = 0;
  bool is_size = false;
};

std::vector<ImportCountRow> import_count_rows(const ImportCounts& counts) {
  return {{"people", "People", counts.people},
          {"disabledPeople", "  with a disabled account", counts.disabled_people},
          {"bots", "Bots", counts.bots},
          {"publicRooms", "Public rooms", counts.public_rooms},
          {"privateRooms", "Private rooms", counts.private_rooms},
          {"archivedRooms", "  archived, of all rooms", counts.archived_rooms},
          {"groups", "Group conversations", counts.groups},
          {"directConversations", "Direct conversations", counts.direct_conversations},
          {"messages", "Messages", counts.messages},
          {"replies", "  replies in threads", counts.replies},
          {"editedMessages", "  edited", counts.edited_messages},
          {"pins", "  pinned", counts.pins},
          {"reactions", "Reactions", counts.reactions},
          {"files", "Files", counts.files},
          {"filesToDownload", "  to download from Slack", counts.files_to_download},
          {"fileBytes", "  total size", counts.file_bytes, true},
          {"largestFileBytes", "  largest", counts.largest_file_bytes, true}};
}

// Returns one line for the finding, and one for each of its most frequent subjects.
std::string import_finding_text(importer::Reason reason, const importer::Report::Finding& finding) {
  constexpr std::size_t kShownSubjects = 5;
  std::multimap<std::uint64_t, std::string_view, std::greater<>> by_count;
  for (const auto& [subject, count] : finding.subjects) {
    by_count.emplace(count, subject);
  }
  std::string text = fmt::format("  {}: {}\n", describe(reason).text, fmt::group_digits(finding.count));
  std::uint64_t remaining = finding.count;
  for (std::size_t shown = 0; const auto& [count, subject] : by_count) {
    if (shown++ == kShownSubjects) {
      return text + fmt::format("      others ({}); see --json\n", fmt::group_digits(remaining));
    }
    text += "      " + base::escape_line(subject);
    text += count == 1 ? "\n" : fmt::format(" ({})\n", fmt::group_digits(count));
    remaining -= count;
  }
  return text;
}

std::string import_findings_text(const importer::Report& report, importer::Effect effect) {
  std::string text;
  for (const auto& [reason, finding] : report.findings()) {
    if (describe(reason).effect == effect) {
      text += import_finding_text(reason, finding);
    }
  }
  return text.empty() ? "  Nothing\n" : text;
}

std::string import_findings_json(const importer::Report& report, importer::Effect effect) {
  std::vector<std::string> objects;
  for (const auto& [reason, finding] : report.findings()) {
    const importer::ReasonDescription description = describe(reason);
    if (description.effect != effect) {
      continue;
    }
    std::vector<std::string> subjects;
    for (const auto& [subject, count] : finding.subjects) {
      subjects.push_back(fmt::format("{}:{}", json_string(subject), count));
    }
    objects.push_back(fmt::format(R"({{"reason":"{}","message":{},"count":{},"subjects":{{{}}}}})",
                                  description.code, json_string(description.text), finding.count,
                                  fmt::join(subjects, ",")));
  }
  return fmt::format("[{}]", fmt::join(objects, ","));
}

}  // namespace

ImportCounts::ImportCounts(const importer::Directory& directory) {
  for (const importer::Person& person : directory.people()) {
    ++(person.is_bot ? bots : people);
    disabled_people += !person.is_bot && person.is_disabled ? 1U : 0U;
  }
  const auto count_of = [&](importer::ConversationKind kind) {
    return static_cast<std::uint64_t>(
        std::ranges::count(directory.conversations(), kind, &importer::Conversation::kind));
  };
  public_rooms = count_of(importer::ConversationKind::public_room);
  private_rooms = count_of(importer::ConversationKind::private_room);
  archived_rooms = static_cast<std::uint64_t>(
      std::ranges::count(directory.conversations(), true, &importer::Conversation::is_archived));
  groups = count_of(importer::ConversationKind::group);
  direct_conversations = count_of(importer::ConversationKind::direct);
}

void ImportCounts::add(const importer::Message& message) {
  ++messages;
  replies += message.thread_key.empty() ? 0U : 1U;
  edited_messages += message.edited_at_unix_us == 0 ? 0U : 1U;
  pins += message.is_pinned ? 1U : 0U;
  for (const auto& [emoji, reacting_people] : message.reactions) {
    reactions += reacting_people.size();
  }
  for (const importer::File& file : message.files) {
    ++files;
    files_to_download += file.download_url.empty() ? 0U : 1U;
    file_bytes += file.size_bytes;
    largest_file_bytes = std::max(largest_file_bytes, file.size_bytes);
  }
}

std::string import_summary_text(importer::Format format, const ImportCounts& counts,
                                const importer::Report& report) {
  std::string text = fmt::format("This is a {} export. In a new Parley cluster, an import would create:\n",
                                 names_of_format(format).label);
  for (const ImportCountRow& row : import_count_rows(counts)) {
    const bool is_detail = row.label.starts_with(' ');
    if (!is_detail || row.value != 0) {
      text += fmt::format(
          "  {:<28}{:>11}\n", row.label,
          row.is_size ? base::format_size(row.value) : fmt::format("{}", fmt::group_digits(row.value)));
    }
  }
  return fmt::format(
      "{}\nIt would change:\n{}\nIt would skip:\n{}\nThis was a dry run, so nothing was imported.", text,
      import_findings_text(report, importer::Effect::changed),
      import_findings_text(report, importer::Effect::skipped));
}

std::string import_summary_json(importer::Format format, const ImportCounts& counts,
                                const importer::Report& report) {
  std::vector<std::string> members;
  for (const ImportCountRow& row : import_count_rows(counts)) {
    members.push_back(fmt::format(R"("{}":{})", row.json_key, row.value));
  }
  return fmt::format(R"({{"format":"{}","dryRun":true,"counts":{{{}}},"changed":{},"skipped":{}}})",
                     names_of_format(format).json_value, fmt::join(members, ","),
                     import_findings_json(report, importer::Effect::changed),
                     import_findings_json(report, importer::Effect::skipped));
}

}  // namespace parley::cli
