#include "operations/file_store/file_store_findings.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string>
#include <utility>

#include "health/list_nodes.h"
#include "health/task_diagnosis.h"
#include "operations/file_store/claim.h"

namespace parley::operations {
namespace {

using health::Finding;
using health::Health;

constexpr const char* kConfirmRemedy =
    "if this cluster replaces the original, run parley cluster confirm-restore";

Finding store_finding(Health health, std::string description, std::string remedy = {}) {
  return {health::kFileStoreSubject, health, std::move(description), std::move(remedy)};
}

// Returns the ids of the members that did not respond, or whose report does not meet the condition.
std::vector<std::uint32_t> members_without(const MemberReports& reports, const auto& condition) {
  std::vector<std::uint32_t> ids;
  for (const auto& [id, report] : reports) {
    if (!report || !condition(*report)) {
      ids.push_back(id.value());
    }
  }
  return ids;
}

Finding describe_move(std::string description) {
  return store_finding(Health::warning, std::move(description),
                       "keep all nodes running; parley cluster file-store --wait follows the move");
}

Finding describe_current_place(FilePlace place, const MemberReports& reports, bool is_rehearsal) {
  const bool is_store = place == FilePlace::store;
  const FilePlace other = is_store ? FilePlace::nodes : FilePlace::store;
  const std::string kept = is_store ? "files are kept in the file store" : "files are kept on the nodes";
  const auto others = members_without(reports, [other](const auto& report) { return report.place == other; });
  if (others.size() == reports.size()) {
    return store_finding(Health::ok, kept);
  }
  const std::string move = kept + (is_store ? "; the move to the nodes" : "; the move to the file store");
  if (is_rehearsal) {
    return store_finding(Health::warning, move + " does not begin in a rehearsal", kConfirmRemedy);
  }
  if (others.empty()) {
    const bool is_blocked = std::ranges::any_of(
        reports, [](const auto& member) { return member.second && !member.second->move_problem.empty(); });
    return is_blocked ? store_finding(Health::warning, move + " cannot begin",
                                      "correct the problem that the leader reports")
                      : describe_move(move + " is about to begin");
  }
  return store_finding(Health::warning, move + " waits for " + health::list_nodes(others),
                       "give all nodes the same file-store and keep-files settings, start any node that is "
                       "down, and upgrade any node that runs an older release");
}

Finding describe_freeing(const MemberReports& reports) {
  const std::string phase = "the file store has all files, and the nodes are deleting their copies";
  std::uint64_t most_blobs = 0;
  std::vector<std::uint32_t> silent;
  for (const auto& [id, report] : reports) {
    if (report) {
      most_blobs = std::max(most_blobs, report->surplus_blobs.value_or(0));
    } else if (report.error().code != base::Code::unimplemented) {
      // A member that returns UNIMPLEMENTED is not silent: it runs a release without a file store.
      // diagnose_file_store() adds a separate finding for such a member.
      silent.push_back(id.value());
    }
  }
  if (!silent.empty()) {
    return store_finding(Health::warning,
                         phase + "; waiting for " + health::list_nodes(silent) + ", which did not respond",
                         "start or reconnect each such node, or remove it from the cluster");
  }
  const auto busy = members_without(reports, [](const auto& report) { return report.surplus_blobs == 0U; });
  return describe_move(phase + (busy.empty() ? "" : "; waiting for " + health::list_nodes(busy)) +
                       (most_blobs == 0 ? "" : fmt::format(", with up to {} chunks left", most_blobs)));
}

Finding describe_phase(const node::FileStorageRecord& record, const MemberReports& reports,
                       bool is_rehearsal) {
  const auto percent = static_cast<int>(100 * copied_ratio(record));
  switch (record.phase) {
    case node::FilePhase::on_nodes:
      break;
    case node::FilePhase::copying_out:
      return describe_move(fmt::format("copying the files to the file store: {}% done", percent));
    case node::FilePhase::freeing:
      return describe_freeing(reports);
    case node::FilePhase::in_store:
      return describe_current_place(FilePlace::store, reports, is_rehearsal);
    case node::FilePhase::copying_back:
      return describe_move(fmt::format("copying the files to the nodes: {}% done", percent));
    case node::FilePhase::emptying:
      return describe_move(
          "deleting this cluster's objects from the file store, after a safety delay of about a minute");
  }
  if (record.inherited_folders.empty()) {
    return describe_current_place(FilePlace::nodes, reports, is_rehearsal);
  }
  return store_finding(
      Health::warning,
      fmt::format("some files may exist only in the original cluster's folder of the file store; {}",
                  is_rehearsal ? "copying them does not begin in a rehearsal"
                               : fmt::format("copying them is {}% done", percent)),
      is_rehearsal ? kConfirmRemedy
                   : "keep that folder, and run all nodes with the same file-store and keep-files settings");
}

Finding describe_fork(const node::FileStorageRecord& record) {
  return store_finding(
      Health::wrong,
      "a copy of this cluster, or this cluster before a rollback, has used the same folder in the file "
      "store, so this cluster deletes no objects there; uploads and downloads still work",
      fmt::format(
          "stop the copy for good, and save the files that only it has; then delete all objects in "
          "{}/{}/ in the file store, after which this cluster deletes the objects of all files that it "
          "does not know",
          record.folder, kClaimsFolder));
}

Finding describe_silent_member(base::NodeId id) {
  return store_finding(
      Health::warning,
      fmt::format("the deletion of unused objects waits for node {}, which does not respond to "
                  "the leader and may be making a backup",
                  id.value()),
      "start or reconnect that node, or remove it from the cluster");
}

}  // namespace

double copied_ratio(const node::FileStorageRecord& record) {
  const auto& cursor = record.copied_through.bytes;
  const bool has_copied =
      record.phase == node::FilePhase::freeing || record.phase == node::FilePhase::emptying;
  return has_copied ? 1 : (cursor[0] * 256 + cursor[1]) / 65'535.0;
}

std::vector<Finding> diagnose_file_store(const node::FileStorageRecord& record, const MemberReports& reports,
                                         bool is_rehearsal) {
  std::vector<Finding> findings{describe_phase(record, reports, is_rehearsal)};
  for (const auto& [id, report] : reports) {
    const std::string name = health::list_nodes({id.value()});
    const bool lacks_support = report ? !report->place : report.error().code == base::Code::unimplemented;
    if (lacks_support && record.phase != node::FilePhase::on_nodes) {
      findings.push_back(store_finding(
          Health::wrong,
          name + (report ? " has no file-store setting" : " runs a release without a file store"),
          "run this release on that node, with the same file-store and s3-* settings as the other nodes"));
    }
    if (report && !report->store_problem.empty()) {
      findings.push_back(store_finding(Health::wrong,
                                       name + " cannot use the file store: " + report->store_problem,
                                       "repair the store or the node's settings; messages are not affected"));
    }
    if (report && !report->move_problem.empty()) {
      findings.push_back(store_finding(
          Health::wrong, "the leader cannot continue to move or delete files: " + report->move_problem,
          "correct the problem that this finding names; the leader retries every few seconds"));
    }
    if (report && !report->blockers.silent_member.is_none()) {
      findings.push_back(describe_silent_member(report->blockers.silent_member));
    }
    if (report && report->blockers.has_found_fork) {
      findings.push_back(describe_fork(record));
    }
  }
  return findings;
}

}  // namespace parley::operations
