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

std::vector<ImportCountRow> import_count_rows(const importer::Counts& counts) {
  return {{"people", "People", counts.people},
          {"disabledPeople", "  with a disabled account", counts.disabled_people},
          {"linkedPeople", "Linked to existing accounts", counts.linked_people},
          {"bots", "Bots", counts.bots},
          {"publicRooms", "Public rooms", counts.public_rooms},
          {"privateRooms", "Private rooms", counts.private_rooms},
          {"archivedRooms", "Rooms that are archived", counts.archived_rooms},
          {"groups", "Group conversations", counts.groups},
          {"directConversations", "Direct conversations", counts.direct_conversations},
          {"messages", "Messages", counts.messages},
          {"replies", "  replies in threads", counts.replies},
          {"editedMessages", "  edited", counts.edited_messages},
          {"pins", "  pinned", counts.pins},
          {"reactions", "Reactions", counts.reactions},
          {"files", "Files", counts.files},
          {"filesToDownload", "  downloaded from Slack", counts.files_to_download},
          {"fileBytes", "  total size", counts.file_bytes, true},
          {"largestFileBytes", "  largest", counts.largest_file_bytes, true}};
}

std::string import_counts_text(const importer::Counts& counts) {
  const std::vector<ImportCountRow> rows = import_count_rows(counts);
  if (std::ranges::all_of(rows, [](const ImportCountRow& row) { return row.value == 0; })) {
    return "  No new people, conversations or messages\n";
  }
  std::string text;
  for (const ImportCountRow& row : rows) {
    const bool is_detail =
        row.label.starts_with(' ') || row.json_key == "linkedPeople" || row.json_key == "archivedRooms";
    if (!is_detail || row.value != 0) {
      text += fmt::format(
          "  {:<28}{:>11}\n", row.label,
          row.is_size ? base::format_size(row.value) : fmt::format("{}", fmt::group_digits(row.value)));
    }
  }
  return text;
}

// Returns the text for one finding of the import report. The first line gives the reason and the total count.
// The next lines name the most frequently affected subjects, such as rooms or emoji. If there are too many
// subjects to show, a last line gives the total count for the remaining subjects.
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

std::string import_summary_text(const ImportSummary& summary) {
  const char* const prediction =
      summary.has_node ? "An import would add" : "In a new Parley cluster, an import would add";
  std::string text = fmt::format("This is a {} export. {}:\n", names_of_format(summary.format).label,
                                 summary.is_dry_run ? prediction : "The import has added");
  const importer::Counts& counts = summary.counts;
  text += import_counts_text(counts);
  if (counts.known_people + counts.known_messages != 0) {
    text += fmt::format(
        "\nEarlier imports from the source \"{}\" have already added {} of the export's accounts and {} of "
        "its messages.\n",
        base::escape_line(summary.source), fmt::group_digits(counts.known_people),
        fmt::group_digits(counts.known_messages));
    text += "The changes below may include some that those imports have already made.\n";
  }
  text += fmt::format("\n{}:\n{}\n{}:\n{}", summary.is_dry_run ? "It would change" : "Changed",
                      import_findings_text(summary.report, importer::Effect::changed),
                      summary.is_dry_run ? "It would skip" : "Skipped",
                      import_findings_text(summary.report, importer::Effect::skipped));
  text += summary.is_dry_run ? "\nThis was a dry run, so nothing was imported." : "\nThe import is complete.";
  for (const std::string& step : summary.next_steps) {
    text += "\n" + base::escape_line(step);
  }
  return text;
}

std::string import_summary_json(const ImportSummary& summary) {
  std::vector<std::string> members;
  for (const ImportCountRow& row : import_count_rows(summary.counts)) {
    members.push_back(fmt::format(R"("{}":{})", row.json_key, row.value));
  }
  std::vector<std::string> steps;
  for (const std::string& step : summary.next_steps) {
    steps.push_back(json_string(step));
  }
  return fmt::format(
      R"({{"format":"{}","source":{},"dryRun":{},"counts":{{{}}},)"
      R"("alreadyImported":{{"people":{},"messages":{}}},"changed":{},"skipped":{},"nextSteps":[{}]}})",
      names_of_format(summary.format).json_value, json_string(summary.source), summary.is_dry_run,
      fmt::join(members, ","), summary.counts.known_people, summary.counts.known_messages,
      import_findings_json(summary.report, importer::Effect::changed),
      import_findings_json(summary.report, importer::Effect::skipped), fmt::join(steps, ","));
}

}  // namespace parley::cli
