#include "parleyd/member_probe.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <future>
#include <random>
#include <utility>

#include "base/hex.h"
#include "base/text/prometheus_text.h"
#include "chat/query/reader.h"
#include "http_client/get.h"
#include "node/storage/data_folder_checks.h"
#include "node/storage/snapshot_files.h"
#include "raft/membership.h"
#include "tls/blocking_connection.h"
#include "wal/log.h"

namespace parley::parleyd {
namespace {

constexpr std::chrono::seconds kProbeTimeout(3);

struct StoredState {
  std::string cluster_id;
  std::uint64_t applied = 0;
  std::vector<chat::NodeAddresses> addresses;
};

std::optional<wal::Recovered> read_log(wal::FileSystem& files, const std::string& data_folder) {
  if (node::is_log_missing(files, data_folder)) {
    return std::nullopt;  // Log::open() would create a log.
  }
  auto opened = wal::Log::open(files, data_folder + "/log",
                               {.seed = std::random_device()(), .preallocates_in_thread = false});
  return opened ? std::optional(std::move(opened->recovered)) : std::nullopt;
}

StoredState read_state(const std::string& path) {
  const auto reader = chat::Reader::open({.path = path, .vfs = {}});
  if (!reader || !(*reader)->begin()) {
    return {};
  }
  return {.cluster_id = base::to_string((*reader)->cluster_id()),
          .applied = (*reader)->applied().value(),
          .addresses = (*reader)->nodes().value_or(std::vector<chat::NodeAddresses>())};
}

// Returns true if the peer port at `address` responds to a TLS handshake, even if the handshake then fails.
// Every running node responds, including a node that does not use TLS. A successful TCP connection would
// prove too little: a frozen process, or a port forwarder with no node behind it, also accepts the
// connection.
bool peer_port_responds(const base::Address& address) {
  auto line = tls::BlockingConnection::connect(address, std::chrono::steady_clock::now() + kProbeTimeout);
  if (!line) {
    return false;
  }
  const auto secured = line->start_tls(tls::Context::for_unverified_client(), address.host);
  return secured || secured.error().kind != tls::Failure::Kind::disconnected;
}

std::string fetch_metrics(const base::Address& address) {
  return http_client::get(address, "/metrics", std::chrono::steady_clock::now() + kProbeTimeout).value_or("");
}

bool reports_ready(const base::Address& address) {
  const auto body = http_client::get(address, "/readyz", std::chrono::steady_clock::now() + kProbeTimeout);
  return body && body->contains(R"("ready":true)");
}

ProbedMember probe_member(const raft::Member& member, const StoredState& stored, const Options& options) {
  ProbedMember probed{.member = member};
  std::string client_address;
  if (const auto announced = std::ranges::find(stored.addresses, member.id, &chat::NodeAddresses::node);
      announced != stored.addresses.end()) {
    probed.peer_address = announced->peer_address;
    client_address = announced->client_address;
  }
  if (const auto listed = std::ranges::find(options.cluster, member.id, &ListedPeer::id);
      listed != options.cluster.end()) {
    probed.peer_address = base::to_string(listed->address);
  }
  const auto peer = base::parse_address(probed.peer_address);
  if (!peer) {
    return probed;
  }
  // Fetch the member's metrics, unless it is on another machine and serves clients only on a loopback
  // address. From here, that address would lead to this machine instead.
  const auto client = base::parse_address(client_address);
  const std::string metrics =
      client && (peer->is_loopback() || !client->is_loopback()) ? fetch_metrics(*client) : "";
  if (!base::has_labelled_metric(metrics, "parley_cluster_info")) {
    const bool responds = base::find_metric(metrics, "parley_term") || peer_port_responds(*peer);
    probed.state = responds ? MemberState::unidentified : MemberState::unreachable;
  } else if (base::find_metric_label(metrics, "parley_cluster_info") != stored.cluster_id) {
    const bool is_writable = base::find_metric(metrics, "parley_writable") == 1;
    probed.state = is_writable ? MemberState::in_other_writable_cluster : MemberState::without_our_data;
  } else {
    probed.state = MemberState::running;
    probed.accepts_writes = base::find_metric(metrics, "parley_writable") == 1;
    // A node's count of missing chunks is complete only once the node is ready, so the metrics are fetched
    // again after the readiness check.
    probed.is_healthy = base::find_metric(metrics, "parley_trouble") == 0 && reports_ready(*client) &&
                        base::find_metric(fetch_metrics(*client), "parley_lacking_chunks") == 0;
    probed.applied =
        static_cast<std::uint64_t>(base::find_metric(metrics, "parley_applied_index").value_or(0));
  }
  return probed;
}

}  // namespace

bool ClusterProbe::has_majority() const {
  const auto is_available = [this](const raft::Member& voter) {
    const auto other = std::ranges::find(others, voter, &ProbedMember::member);
    return other == others.end() ? !has_rolled_back_log : other->is_reachable();
  };
  const auto has_quorum = [&](const std::vector<raft::Member>& voters) {
    return voters.empty() || 2 * std::ranges::count_if(voters, is_available) > std::ssize(voters);
  };
  // A member that accepts writes proves that a majority is running. Counting the reachable voters is only the
  // fallback. It relies on the configuration in this node's log, and the cluster's configuration may have
  // changed since this node stopped.
  return std::ranges::any_of(others, &ProbedMember::accepts_writes) ||
         (std::ranges::any_of(others, &ProbedMember::is_reachable) && has_quorum(configuration.voters) &&
          has_quorum(configuration.outgoing_voters));
}

const ProbedMember* ClusterProbe::find_complete_copy() const {
  const auto found = std::ranges::find_if(others, [this](const ProbedMember& other) {
    return other.accepts_writes && other.is_healthy && other.applied >= applied;
  });
  return found == others.end() ? nullptr : &*found;
}

std::optional<ClusterProbe> probe_cluster(wal::FileSystem& files, const Options& options) {
  const std::string& folder = options.data_folder;
  const auto recovered = read_log(files, folder);
  if (!recovered) {
    return std::nullopt;
  }
  const raft::RecoveredLog& log = recovered->log;
  const std::string& state_file = log.compaction.state_file;
  const StoredState stored =
      read_state(folder + "/" + (state_file.empty() ? node::kInitialStateFile : state_file));
  std::error_code ignored;
  ClusterProbe probe{
      .configuration =
          log.configurations.empty() ? log.compaction.configuration : log.configurations.back().configuration,
      .self = {options.id, recovered->incarnation},
      .has_rolled_back_log = std::filesystem::exists(folder + "/" + node::kWipeMarkerFile, ignored),
      .has_state = stored.applied > 0,
      .applied = stored.applied};
  std::vector<std::future<ProbedMember>> probes;
  for (const raft::Member& member : raft::all_members(probe.configuration)) {
    if (member.incarnation == probe.self.incarnation && member != probe.self) {
      return std::nullopt;  // The folder belongs to a different node than --id names.
    }
    if (member != probe.self) {
      probes.push_back(
          std::async(std::launch::async, [&, member] { return probe_member(member, stored, options); }));
    }
  }
  for (auto& pending : probes) {
    probe.others.push_back(pending.get());
  }
  return probe;
}

}  // namespace parley::parleyd
