#include "parleyd/membership_recorder.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <filesystem>
#include <functional>
#include <system_error>
#include <utility>

namespace parley::parleyd {
namespace {

constexpr const char* kRejoinAdvice =
    "Check that the data disk is mounted. If the data is lost, this node rejoins and copies the data by "
    "itself, provided that the other voters form a majority. If the majority is gone for good, run "
    "--recover-alone on a node that still has its data. ";
constexpr std::chrono::seconds kStoreRetryDelay{10};
constexpr const char* kEnrolledAdvice = "No action is needed: the cluster adds this node as soon as it can. ";

std::string describe_how_to_start_over(const std::string& record_path) {
  return "To start a new, empty chat here instead, run parleyd once with --bootstrap, or delete " +
         record_path;
}

// Returns true if `parley cluster join-tls` wrote this entry of the membership record. That command enrolls a
// new machine: it fetches the cluster's CA from a member, and then records that member's address without a
// node id.
bool is_enrollment_entry(const base::RecordedNode& node) { return node.id.is_none(); }

bool record_exists(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(path, error);
}

// Returns the record's possible paths in the TLS folder and beside the configuration file, in order of
// preference.
std::vector<std::string> record_paths_in_settings(const Options& options) {
  std::vector<std::string> paths;
  if (!options.tls_folder.empty()) {
    paths.push_back(base::membership_record_path(options.tls_folder));
  }
  if (std::error_code error; std::filesystem::is_regular_file(options.config_file, error)) {
    const std::filesystem::path config = std::filesystem::canonical(options.config_file, error);
    paths.push_back(config.string() + ".members");
    // Also try the folder `tls` beside the configuration file, even if TLS is off. The packaged service has
    // its configuration file in /etc/parley, and `tls` is the only place there to which the service can
    // write.
    paths.push_back(base::membership_record_path(config.parent_path() / "tls"));
  }
  return paths;
}

std::string record_path_beside_data(const Options& options) {
  std::error_code error;
  const std::filesystem::path data = std::filesystem::absolute(options.data_folder, error) / "";
  return data.lexically_normal().parent_path().string() + ".members";
}

std::vector<std::string> all_record_paths(const Options& options) {
  std::vector<std::string> paths = record_paths_in_settings(options);
  paths.push_back(record_path_beside_data(options));
  return paths;
}

// Returns true if nothing in this node's settings shows that it belongs to a larger cluster.
bool would_bootstrap_alone(const Options& options) { return options.cluster.size() == 1; }

}  // namespace

MembershipRecorder::MembershipRecorder(const Options& options) : options_(options) {
  std::vector<std::string> paths = all_record_paths(options);
  std::erase_if(paths, std::not_fn(record_exists));
  if (paths.empty()) {
    return;
  }
  // If several copies of the membership record exist, use the newest. Running parleyd as root may have left a
  // copy that the service's user cannot update, and that is now stale.
  found_path_ = *std::ranges::max_element(paths, {}, [](const std::string& path) {
    std::error_code ignored;
    return std::filesystem::last_write_time(path, ignored);
  });
  auto record = base::read_membership_record(found_path_);
  record_ = record.value_or(base::MembershipRecord());
  // In two cases the record does not restrict how the node starts. --bootstrap tells the node to ignore the
  // record. A node with --join never bootstraps anyway, and may be moving to another cluster.
  if (options.bootstrap || !options.join.empty()) {
    return;
  }
  if (record) {
    derive_guard();
  } else {
    guard_.refusal = format_refusal("this machine's membership record is unusable: " + record.error());
  }
}

void MembershipRecorder::derive_guard() {
  base::MembershipRecord others = record_;
  std::erase_if(others, [this](const base::RecordedNode& node) { return node.id == options_.id; });
  const bool is_enrolled_only = std::ranges::any_of(others, is_enrollment_entry);
  // With --reset or --cluster, the operator allows a new cluster to be bootstrapped, provided that no former
  // member still has data. The Bootstrapper checks two sets of nodes for data: those in --cluster, and those
  // in `guard_.must_be_empty`. So only the former members that are not in --cluster are added to
  // `must_be_empty`.
  //
  // In one case, these flags do not allow a bootstrap. If `parley cluster join-tls` has enrolled this machine
  // in a cluster, and the settings name no other node, the operator has probably forgotten --join. The node
  // then waits to join that cluster instead of bootstrapping.
  const bool may_start_over = options_.reset || options_.has_cluster_list;
  if (may_start_over && !(is_enrolled_only && would_bootstrap_alone(options_))) {
    for (const base::RecordedNode& node : others) {
      const bool is_listed =
          std::ranges::find(options_.cluster, node.id, &ListedPeer::id) != options_.cluster.end();
      if (!node.id.is_none() && !is_listed) {
        guard_.must_be_empty.push_back(node.id);
      }
    }
    return;
  }
  for (const base::RecordedNode& node : others) {
    guard_.rejoin.push_back(base::to_string(node.peer_address));
  }
  // If the record lists no other nodes, this machine was a single server, and must refuse to start without
  // its data. The exception is a record whose peer address differs from this node's address. Such a record
  // was written by another server that shares the record file, so the record does not apply to this node.
  if (others.empty() && (record_.empty() || record_.front().peer_address == options_.advertise_peer)) {
    guard_.refusal = format_refusal(found_path_ + " shows that this machine has run a chat before");
  }
}

std::string MembershipRecorder::format_refusal(const std::string& evidence) const {
  return fmt::format(
      "{} contains no data, but {}. Check that the data disk is mounted and that --data is correct, or stop "
      "the service and restore a backup with --restore. {}",
      options_.data_folder, evidence, describe_how_to_start_over(found_path_));
}

bool MembershipRecorder::log_reason_for_waiting() const {
  if (!guard_.rejoin.empty()) {
    spdlog::info("listening: {}; waiting for the cluster at {} to add this node", describe_node(options_),
                 fmt::join(guard_.rejoin, ", "));
  } else if (!guard_.must_be_empty.empty()) {
    spdlog::info("listening: {}; waiting until the former members add this node, or are all empty too",
                 describe_node(options_));
  } else {
    return false;
  }
  // If `parley cluster join-tls` wrote the membership record, the machine is new and has never had data. Its
  // operator then needs no advice about lost data.
  const char* advice = "";
  if (!guard_.rejoin.empty()) {
    advice = std::ranges::any_of(record_, is_enrollment_entry) ? kEnrolledAdvice : kRejoinAdvice;
  }
  spdlog::info("{} contains no data, but {} shows that this machine belongs to a cluster. {}{}",
               options_.data_folder, found_path_, advice, describe_how_to_start_over(found_path_));
  return true;
}

void MembershipRecorder::update(const node::NodeStatus& status, std::chrono::steady_clock::time_point now) {
  // Record nothing until this node knows the current members. A node that has just started or is still
  // joining does not know them yet. A wiped node reports old configurations while it replays the log.
  // `age_ms` shows when that replay is over: it stays unset until the node has passed its first read barrier,
  // for which the node must catch up with the leader.
  if (status.leader.is_none() || !status.as_of.age_ms ||
      std::ranges::find(status.nodes, status.self, &node::MemberStatus::id) == status.nodes.end()) {
    return;
  }
  base::MembershipRecord current;
  for (const node::MemberStatus& member : status.nodes) {
    if (auto address = base::parse_address(member.peer_address)) {
      current.push_back({member.id, *std::move(address)});
    } else if (const auto known = std::ranges::find(record_, member.id, &base::RecordedNode::id);
               known != record_.end()) {
      current.push_back(*known);
    }
  }
  std::ranges::sort(current, {}, &base::RecordedNode::id);
  const bool has_changed = current != record_;
  const bool is_retry_due = retry_at_ && now >= *retry_at_;
  if (!has_changed && !is_retry_due) {
    return;
  }
  record_ = std::move(current);
  if (store()) {
    retry_at_.reset();
    return;
  }
  retry_at_ = now + kStoreRetryDelay;
  if (has_changed && would_bootstrap_alone(options_) && record_.size() > 1) {
    spdlog::warn(
        "cannot write {}, so this node would start a new chat if it lost its data; to prevent that, set "
        "--join to another member's peer address",
        all_record_paths(options_).front());
  }
}

// Updates all existing copies of the record that are writable, so that they do not go stale. If no copy can
// be updated, tries to create one. Returns false if nothing was written.
bool MembershipRecorder::store() const {
  const auto write = [this](const std::string& path) {
    return base::write_membership_record(path, record_).has_value();
  };
  bool is_stored = false;
  for (const std::string& path : all_record_paths(options_)) {
    is_stored = (record_exists(path) && write(path)) || is_stored;
  }
  if (is_stored || std::ranges::any_of(record_paths_in_settings(options_), write)) {
    return true;
  }
  // As a last resort, write the record beside the data folder, but only if both of these conditions hold:
  // - Without a record, this node would bootstrap a new cluster after losing its data.
  // - The cluster has other members. A single server that is configured only by flags should create nothing
  //   outside its data folder.
  return would_bootstrap_alone(options_) && record_.size() > 1 && write(record_path_beside_data(options_));
}

}  // namespace parley::parleyd
