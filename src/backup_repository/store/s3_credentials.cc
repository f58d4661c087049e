#include "backup_repository/store/s3_credentials.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <vector>

#include "backup_repository/store/text.h"
#include "base/text/ascii_case.h"
#include "base/text/normalize_text.h"
#include "base/text/trim_and_split.h"

namespace parley::backup_repository {
namespace {

std::string without_quotes(std::string_view text) {
  text = base::trimmed(text);
  if (text.ends_with("\",")) {  // A line that was copied from a JSON object.
    text.remove_suffix(1);
  }
  const bool is_quoted =
      text.size() >= 2 && (text.front() == '"' || text.front() == '\'') && text.back() == text.front();
  return std::string(is_quoted ? text.substr(1, text.size() - 2) : text);
}

// Stores `value` in the field that `label` names. Returns false if the label is not known.
bool set_credential(S3Credentials& credentials, std::string_view label, std::string_view value) {
  std::string name = base::to_lower_ascii(label);
  std::erase_if(name, [](char c) { return c < 'a' || c > 'z'; });
  if (name.ends_with("secretaccesskey") || name.ends_with("secretkey")) {
    credentials.secret_access_key = without_quotes(value);
  } else if (name.ends_with("accesskeyid") || name.ends_with("accesskey")) {
    credentials.access_key_id = without_quotes(value);
  } else if (name.ends_with("sessiontoken")) {
    credentials.session_token = without_quotes(value);
  } else {
    return false;
  }
  return true;
}

// Returns the credentials of each profile. Lines before the first [PROFILE] line count as the default
// profile.
std::map<std::string, S3Credentials> parse_labelled_lines(const std::vector<std::string_view>& lines) {
  std::map<std::string, S3Credentials> profiles;
  std::string profile = "[default]";
  for (const std::string_view line : lines) {
    const std::size_t separator = line.find_first_of("=:");
    if (line.starts_with('[')) {
      profile = line;
    } else if (separator != std::string_view::npos) {
      S3Credentials updated = profiles.contains(profile) ? profiles[profile] : S3Credentials();
      if (set_credential(updated, line.substr(0, separator), line.substr(separator + 1))) {
        profiles[profile] = updated;
      }
    }
  }
  return profiles;
}

// Returns the fields of a CSV line, including the empty ones, so that each field stays in its column.
std::vector<std::string_view> csv_fields(std::string_view line) {
  return line | std::views::split(',') |
         std::views::transform([](auto field) { return std::string_view(field); }) |
         std::ranges::to<std::vector>();
}

// Returns empty credentials if the two lines have different numbers of fields, because the columns may then
// be shifted. Surplus commas at the end of a line are ignored.
S3Credentials parse_csv(std::string_view header, std::string_view row) {
  auto labels = csv_fields(header);
  auto values = csv_fields(row);
  while (labels.size() != values.size()) {
    auto& longer = labels.size() > values.size() ? labels : values;
    if (!longer.back().empty()) {
      return {};
    }
    longer.pop_back();
  }
  S3Credentials credentials;
  for (std::size_t i = 0; i < labels.size(); ++i) {
    set_credential(credentials, labels[i], values[i]);
  }
  return credentials;
}

S3Credentials parse_unlabelled_lines(const std::vector<std::string_view>& lines) {
  if (lines.size() == 2 && lines[0].contains(',')) {
    return parse_csv(lines[0], lines[1]);
  }
  S3Credentials credentials;
  const auto values = lines.size() == 1 ? split_at(":", lines[0]) : lines;
  if (values.size() == 2) {
    credentials = {without_quotes(values[0]), without_quotes(values[1]), {}};
  }
  return credentials;
}

// Returns the lines that are neither empty nor comments.
std::vector<std::string_view> significant_lines(std::string_view text) {
  std::vector<std::string_view> lines = split_at("\n", text);
  std::ranges::transform(lines, lines.begin(), base::trimmed);
  std::erase_if(lines,
                [](std::string_view line) { return line.empty() || line[0] == '#' || line[0] == ';'; });
  return lines;
}

// Returns one line of the form "NAME": "VALUE" for each JSON member that has a string value. S3 credentials
// contain neither JSON's punctuation nor escapes, so splitting the text suffices.
std::vector<std::string_view> json_members_as_lines(std::string_view json) {
  std::vector<std::string_view> members = split_at("{}[],", json);
  std::ranges::transform(members, members.begin(), base::trimmed);
  std::erase_if(members, [](std::string_view member) { return !member.ends_with('"'); });
  return members;
}

}  // namespace

std::expected<S3Credentials, std::string> parse_s3_credentials(std::string_view text) {
  const std::string normalized = base::normalize_text(text);
  const bool is_json = base::trimmed(normalized).starts_with('{');
  const std::vector<std::string_view> lines =
      is_json ? json_members_as_lines(normalized) : significant_lines(normalized);
  auto profiles = parse_labelled_lines(lines);
  if (profiles.size() > 1 && !profiles.contains("[default]")) {
    return std::unexpected("it has several profiles, and none of them is [default]");
  }
  S3Credentials credentials;
  if (!profiles.empty()) {
    credentials = profiles.size() > 1 ? profiles["[default]"] : profiles.begin()->second;
  } else if (!is_json) {
    credentials = parse_unlabelled_lines(lines);
  }
  if (credentials.access_key_id.empty() || credentials.secret_access_key.empty()) {
    return std::unexpected(
        "it must have the two lines aws_access_key_id = ID and aws_secret_access_key = SECRET");
  }
  const std::string all =
      credentials.access_key_id + credentials.secret_access_key + credentials.session_token;
  if (!std::ranges::all_of(all, [](char c) { return c > ' ' && c <= '~'; })) {
    return std::unexpected("one of its keys contains a space or a character that is not ASCII");
  }
  return credentials;
}

}  // namespace parley::backup_repository
