#include "importer/read_export.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <utility>

#include "importer/archive/folder_archive.h"
#include "importer/archive/zip_archive.h"
#include "importer/mattermost/mattermost_export.h"
#include "importer/parley/parley_export.h"
#include "importer/slack/slack_export.h"

namespace parley::importer {
namespace {

// Returns the first bytes of a file, by which its type is recognized.
Result<std::string> read_start(const Archive::Entry& entry) {
  constexpr std::size_t kStartBytes = 512;
  auto read = entry.open();
  if (!read) {
    return std::unexpected(read.error());
  }
  std::string start(kStartBytes, '\0');
  const auto count = (*read)(start);
  return count ? Result<std::string>(start.substr(0, *count)) : std::unexpected(count.error());
}

// Whether the file's name or first bytes mark it as a Mattermost export. Mattermost names its file
// import.jsonl, but older versions let the operator choose any name.
bool is_mattermost_file(std::string_view path, const Archive::Entry& entry) {
  if (file_name_of(path) == "import.jsonl") {
    return true;
  }
  const std::string start = read_start(entry).value_or("");
  return start.contains(R"("type")") && start.contains(R"("version")") && start.find('{') < start.find('[') &&
         !start.starts_with("PK");
}

// Returns a map from the path of each export in the archive to the export's format. The path is a folder for
// Slack and Parley, and a file for Mattermost. The map contains only the least deeply nested exports, because
// a deeper export may be a file that someone attached to a message.
std::map<std::string, Format> find_exports(const Archive& archive) {
  constexpr std::ptrdiff_t kMaxFolderDepth = 8;
  std::map<std::string, Format> exports;
  for (std::ptrdiff_t depth = 0; depth <= kMaxFolderDepth && exports.empty(); ++depth) {
    for (const auto& [path, entry] : archive.entries()) {
      if (std::ranges::count(path, '/') != depth) {
        continue;
      }
      // Check for Parley's format before Mattermost's, because a file in a Parley export could begin like a
      // Mattermost file.
      if (archive.entries().contains(fmt::format("{}{}", folder_of(path), kParleyManifest))) {
        exports.emplace(folder_of(path), Format::parley);
      } else if (is_slack_list(file_name_of(path))) {
        exports.emplace(folder_of(path), Format::slack);
      } else if (is_mattermost_file(path, entry)) {
        exports.emplace(path, Format::mattermost);
      }
    }
  }
  return exports;
}

std::string explain_missing_export(const Archive& archive) {
  static constexpr auto kPackedSuffixes =
      std::to_array<std::string_view>({".zip", ".tar", ".gz", ".tgz", ".xz", ".7z", ".rar"});
  for (const auto& [path, entry] : archive.entries()) {
    if (file_name_of(path) == "conversations.jsonl") {
      return fmt::format("{}{} is missing, so this Parley export is incomplete", folder_of(path),
                         kParleyManifest);
    }
  }
  for (const auto& [path, entry] : archive.entries()) {
    if (std::ranges::any_of(kPackedSuffixes,
                            [&](std::string_view suffix) { return path.ends_with(suffix); })) {
      return fmt::format(
          "found no export, and cannot look inside {}; unpack that file and pass the result instead", path);
    }
  }
  return "found neither a Slack export (users.json and channels.json), a Mattermost export (import.jsonl) "
         "nor an export from `parley cluster export` (parley-export.json); pass the whole zip file or its "
         "top folder";
}

Result<Archive> open_single_file(const std::filesystem::path& file) {
  const std::string name = file.filename().string();
  if (is_slack_list(name) || name == kParleyManifest) {
    return std::unexpected(
        fmt::format("this is only one file of a {} export; pass its folder or the zip file instead",
                    name == kParleyManifest ? "Parley" : "Slack"));
  }
  Archive archive;
  if (const Status added = add_file(archive, file, name); !added) {
    return std::unexpected(added.error());
  }
  const auto start =
      archive.entries().empty() ? Result<std::string>() : read_start(archive.entries().begin()->second);
  if (!start || start->empty()) {
    return std::unexpected(start ? "the file is empty" : start.error());
  }
  if (start->starts_with("PK")) {
    return open_zip(file.string());
  }
  if (name.ends_with(".zip")) {
    return std::unexpected("this is not a zip file, despite its name; download the export again");
  }
  // Mattermost keeps the attached files in the folder `data`, beside the JSON Lines file.
  const std::filesystem::path data = file.parent_path() / "data";
  std::error_code ignored;
  if (!find_exports(archive).empty() && std::filesystem::exists(data, ignored)) {
    if (const Status added = add_file_or_folder(archive, data, "data"); !added) {
      return std::unexpected(added.error());
    }
  }
  return archive;
}

Status read_in_format(Format format, const Archive& archive, const std::string& path, History& history) {
  switch (format) {
    case Format::slack:
      return read_slack_export(archive, path, history);
    case Format::mattermost:
      return read_mattermost_export(archive, path, history);
    case Format::parley:
      return read_parley_export(archive, path, history);
  }
  std::unreachable();
}

}  // namespace

Result<Archive> open_export(const std::string& path) {
  std::error_code error;
  const std::filesystem::file_status status = std::filesystem::status(path, error);
  if (error) {
    return std::unexpected(error.message());
  }
  if (std::filesystem::is_regular_file(status)) {
    return open_single_file(path);
  }
  if (!std::filesystem::is_directory(status)) {
    return std::unexpected("an export cannot be read from a pipe or a device; save it to a file first");
  }
  Archive archive;
  if (const Status added = add_folder(archive, path, ""); !added) {
    return std::unexpected(added.error());
  }
  return archive;
}

std::string default_source_name(const Archive& archive) {
  const std::map<std::string, Format> exports = find_exports(archive);
  if (exports.empty()) {
    return "";
  }
  const auto& [path, format] = *exports.begin();
  if (format == Format::parley) {
    return "parley-" + parley_cluster_id(archive, path);
  }
  return format == Format::slack ? "slack" : "mattermost";
}

Result<Format> read_export(const Archive& archive, History& history) {
  const std::map<std::string, Format> exports = find_exports(archive);
  if (exports.empty()) {
    return std::unexpected(explain_missing_export(archive));
  }
  const auto& [path, format] = *exports.begin();
  if (exports.size() > 1) {
    return std::unexpected(fmt::format("found several exports, such as ./{} and ./{}; pass only one of them",
                                       path, exports.rbegin()->first));
  }
  const Status done = read_in_format(format, archive, path, history);
  return done ? Result<Format>(format) : std::unexpected(done.error());
}

}  // namespace parley::importer
