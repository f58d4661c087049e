#include "base/membership_record.h"

#include <cstdint>
#include <optional>
#include <sstream>
#include <string_view>
#include <utility>

#include "base/os/atomic_file.h"
#include "base/os/read_file.h"
#include "base/text/parse_decimal.h"
#include "base/text/trim_and_split.h"

namespace parley::base {
namespace {

constexpr std::string_view kRecordHeading =
    "# Written by Parley: this machine belongs to the cluster with these peer addresses.\n"
    "# While this file exists, an empty data folder does not become a new cluster unless you ask for that.\n";

std::optional<RecordedNode> parse_recorded_node(std::string_view line) {
  std::uint32_t id = 0;
  if (const std::size_t equals = line.find('='); equals != std::string_view::npos) {
    const auto number = parse_decimal<std::uint32_t>(line.substr(0, equals));
    if (!number) {
      return std::nullopt;
    }
    id = *number;
    line.remove_prefix(equals + 1);
  }
  auto address = parse_address(line);
  return address ? std::optional(RecordedNode{NodeId(id), *std::move(address)}) : std::nullopt;
}

}  // namespace

std::expected<MembershipRecord, std::string> read_membership_record(const std::string& path) {
  const auto text = read_text_file(path);
  if (!text) {
    return std::unexpected(text.error());
  }
  MembershipRecord record;
  std::istringstream lines(*text);
  for (std::string line; std::getline(lines, line);) {
    const std::string_view content = trimmed(line);
    if (content.empty() || content.starts_with('#')) {
      continue;
    }
    auto node = parse_recorded_node(content);
    if (!node) {
      return std::unexpected(path + " contains a line that is not of the form ID=HOST:PORT");
    }
    record.push_back(*std::move(node));
  }
  return record;
}

std::expected<void, std::string> write_membership_record(const std::string& path,
                                                         const MembershipRecord& record) {
  std::string text(kRecordHeading);
  for (const RecordedNode& node : record) {
    text += node.id.is_none() ? "" : std::to_string(node.id.value()) + "=";
    text += to_string(node.peer_address) + "\n";
  }
  // World-readable, so that the service can read a record that root has written.
  auto file = AtomicFileWriter::create(path, 0644);
  if (!file) {
    return std::unexpected(file.error());
  }
  const auto written = file->write(text);
  return written ? file->commit() : written;
}

}  // namespace parley::base
