#include "cli/cluster/verify_report.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

#include "base/text/count_with_noun.h"
#include "base/text/terminal_escaping.h"

namespace parley::cli {
namespace {

bool has_reported_hash(v1::Likeness likeness) {
  return likeness == v1::LIKENESS_SAME || likeness == v1::LIKENESS_DIFFERS ||
         likeness == v1::LIKENESS_DISPUTED;
}

std::string_view describe_likeness(v1::Likeness likeness) {
  switch (likeness) {
    case v1::LIKENESS_SAME:
      return "identical";
    case v1::LIKENESS_DIFFERS:
      return "DIFFERENT: the node will copy the majority's state, and keep its own in state.db.given-up";
    case v1::LIKENESS_DISPUTED:
      return "DIFFERENT: no majority agrees, so no node's state is replaced";
    case v1::LIKENESS_NOT_COUNTED:
      return "not known yet: try again later; a large chat may need --timeout 60";
    case v1::LIKENESS_SILENT:
      return "no response";
    default:
      return "?";
  }
}

void add_lost_files(const v1::VerifyFilesResponse& response, std::vector<std::string>& lines) {
  if (response.lost_files().empty()) {
    return;
  }
  lines.emplace_back();
  lines.emplace_back(
      std::ranges::any_of(response.nodes(), &v1::NodeFiles::silent)
          ? "These files cannot be opened now. A node that did not respond may have them, so start it again."
          : "No intact copy of these files was found. A busy node may not have responded in time, so "
            "verify again. If a file is still listed, uploading the same file again repairs it.");
  for (const v1::LostFile& file : response.lost_files()) {
    lines.push_back(fmt::format("  file {} of {}: {}", file.file_id(), base::escape_line(file.owner()),
                                base::escape_line(file.name())));
  }
  if (response.more_lost_files()) {
    lines.emplace_back("  This list is truncated: more files may be affected.");
  }
}

}  // namespace

std::vector<std::string> format_verify_table(const v1::VerifyNodesResponse& response) {
  std::vector<std::string> lines{"node  position  data"};
  for (const v1::ComparedNode& node : response.nodes()) {
    const std::string position =
        has_reported_hash(node.likeness()) ? std::to_string(response.position()) : "-";
    lines.push_back(
        fmt::format("{:>4}  {:>8}  {}", node.node_id(), position, describe_likeness(node.likeness())));
  }
  return lines;
}

std::vector<std::string> format_verify_table(const v1::VerifyFilesResponse& response) {
  std::vector<std::string> lines{"", "node    chunks  files"};
  for (const v1::NodeFiles& node : response.nodes()) {
    std::string description = node.lacking() == 0
                                  ? "complete"
                                  : fmt::format("{} MISSING, because no copy was found or the disk is full",
                                                base::count_with_noun(node.lacking(), "chunk"));
    description += node.mended() == 0 ? "" : fmt::format("; {} repaired from other nodes", node.mended());
    lines.push_back(fmt::format("{:>4}  {:>8}  {}", node.node_id(),
                                node.silent() ? "-" : std::to_string(node.chunks()),
                                node.silent() ? "no response" : description));
  }
  add_lost_files(response, lines);
  return response.nodes().empty() ? std::vector<std::string>() : lines;
}

ExitCode exit_code_of(const v1::VerifyNodesResponse& response) {
  if (std::ranges::any_of(response.nodes(), [](const v1::ComparedNode& node) {
        return has_reported_hash(node.likeness()) && node.likeness() != v1::LIKENESS_SAME;
      })) {
    return ExitCode::refused;
  }
  // A single hash proves nothing while other nodes are still computing theirs.
  const auto reported =
      std::ranges::count_if(response.nodes(), has_reported_hash, &v1::ComparedNode::likeness);
  const bool is_any_pending =
      std::ranges::count(response.nodes(), v1::LIKENESS_NOT_COUNTED, &v1::ComparedNode::likeness) > 0;
  return reported >= (is_any_pending ? 2 : 1) ? ExitCode::done : ExitCode::unavailable;
}

}  // namespace parley::cli
