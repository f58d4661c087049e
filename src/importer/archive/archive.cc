#include "importer/archive/archive.h"

#include <fmt/format.h>
#include <utf8proc.h>

#include <algorithm>
#include <cstdlib>
#include <memory>

#include "base/text/terminal_escaping.h"

namespace parley::importer {
namespace {

std::string to_composed_form(const std::string& utf8) {
  const std::unique_ptr<utf8proc_uint8_t, decltype(&std::free)> composed(
      utf8proc_NFC(reinterpret_cast<const utf8proc_uint8_t*>(utf8.c_str())), std::free);
  return composed ? reinterpret_cast<const char*>(composed.get()) : utf8;
}

bool is_macos_metadata(std::string_view path) {
  const std::string_view name = file_name_of(path);
  return path.starts_with("__MACOSX/") || path.contains("/__MACOSX/") || name.starts_with("._") ||
         name == ".DS_Store";
}

}  // namespace

Result<std::string> normalize_path(std::string_view path) {
  constexpr std::string_view kSeparators = "/\\";
  const std::size_t first_separator = path.find_first_of(kSeparators);
  const bool has_drive_letter = first_separator == 2 && path[1] == ':';
  std::string normalized;
  for (std::string_view rest = path; !rest.empty();) {
    const std::string_view component = rest.substr(0, rest.find_first_of(kSeparators));
    rest.remove_prefix(std::min(component.size() + 1, rest.size()));
    if (component == ".." || first_separator == 0 || has_drive_letter) {
      return std::unexpected(fmt::format("the path {} leads outside the export", path));
    }
    if (!component.empty() && component != ".") {
      normalized += normalized.empty() ? "" : "/";
      normalized += component;
    }
  }
  return to_composed_form(base::escape_invalid_utf8(normalized));
}

std::string_view folder_of(std::string_view path) { return path.substr(0, path.rfind('/') + 1); }

std::string_view file_name_of(std::string_view path) { return path.substr(folder_of(path).size()); }

Status Archive::add(std::string_view path, const Entry& entry) {
  const auto normalized = normalize_path(path);
  if (!normalized) {
    return std::unexpected(normalized.error());
  }
  if (is_macos_metadata(*normalized)) {
    return {};
  }
  if (entries_.size() == kMaxArchiveFiles) {
    return std::unexpected(fmt::format("the export has more than the limit of {} files", kMaxArchiveFiles));
  }
  // Some exporters write an attachment once for each message that has it, so a repeated path is accepted if
  // the sizes agree.
  if (entries_.try_emplace(*normalized, entry).first->second.size_bytes != entry.size_bytes) {
    return std::unexpected(fmt::format("the export has two different files named {}", *normalized));
  }
  return {};
}

std::optional<std::string> Archive::find_starting_with(std::string_view prefix) const {
  const auto found = entries_.lower_bound(prefix);
  return found != entries_.end() && found->first.starts_with(prefix) ? std::optional(found->first)
                                                                     : std::nullopt;
}

Status Archive::verify(const std::string& path) const {
  auto read = entries_.at(path).open();
  std::string buffer(kReadBufferBytes, '\0');
  Result<std::size_t> count = read ? (*read)(buffer) : std::unexpected(read.error());
  while (count && *count > 0) {
    count = (*read)(buffer);
  }
  return count ? Status() : std::unexpected(fmt::format("{}: {}", path, count.error()));
}

}  // namespace parley::importer
