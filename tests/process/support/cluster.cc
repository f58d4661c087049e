#include "tests/process/support/cluster.h"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <set>
#include <sstream>
#include <system_error>
#include <utility>

#include "base/ensure.h"
#include "cli/launcher/node_command.h"
#include "tests/support/read_file_or_empty.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

constexpr std::chrono::minutes kClusterWaitTimeout{2};

std::size_t index(int node) { return static_cast<std::size_t>(node - 1); }

NodeAddresses free_loopback_addresses() {
  return {.client = {"127.0.0.1", free_port()},
          .peer = {"127.0.0.1", free_port()},
          .http = {"127.0.0.1", free_port()}};
}

std::vector<launcher::Peer> peers_of(const Cluster& cluster, const std::vector<int>& nodes) {
  std::vector<launcher::Peer> peers;
  for (const int node : nodes) {
    peers.push_back({.node = node, .address = cluster.peer_address(node)});
  }
  return peers;
}

std::string last_lines(const std::string& text, std::size_t count) {
  std::size_t at = text.size();
  for (std::size_t line = 0; line <= count && at != std::string::npos && at > 0; ++line) {
    at = text.rfind('\n', at - 1);
  }
  return at == std::string::npos || at == 0 ? text : text.substr(at + 1);
}

// Lists each file under `folder` with its size. Tolerates a running node that changes the folder meanwhile.
std::string list_files(const std::filesystem::path& folder) {
  std::set<std::string> lines;
  std::error_code error;
  std::filesystem::recursive_directory_iterator entry(folder, error);
  for (; !error && entry != std::filesystem::recursive_directory_iterator(); entry.increment(error)) {
    std::error_code size_error;
    if (const auto size_bytes = entry->file_size(size_error); !size_error) {
      lines.insert(fmt::format("{:>12} {}\n", size_bytes, entry->path().lexically_relative(folder).string()));
    }
  }
  return fmt::format("{}", fmt::join(lines, ""));
}

}  // namespace

Cluster::Cluster(ClusterOptions options) : options_(std::move(options)) {
  if (options_.initial_nodes == 0) {
    options_.initial_nodes = options_.nodes;
  }
  while (std::cmp_less(options_.addresses.size(), options_.nodes)) {
    options_.addresses.push_back(free_loopback_addresses());
  }
  processes_.resize(static_cast<std::size_t>(options_.nodes));
  if (options_.start_now) {
    start_all();
  }
}

Cluster::~Cluster() {
  if (::testing::Test::HasFailure()) {
    print_diagnostics();
  }
  for (auto& process : processes_) {
    process.reset();
  }
}

std::vector<int> Cluster::ids() const {
  std::vector<int> ids;
  for (int node = 1; node <= options_.nodes; ++node) {
    ids.push_back(node);
  }
  return ids;
}

std::vector<int> Cluster::all_but(int node) const {
  std::vector<int> others = ids();
  std::erase(others, node);
  return others;
}

std::vector<int> Cluster::initial_node_ids() const {
  std::vector<int> nodes = ids();
  nodes.resize(static_cast<std::size_t>(options_.initial_nodes));
  return nodes;
}

const NodeAddresses& Cluster::advertised(int node) const {
  return options_.advertised.empty() ? options_.addresses[index(node)] : options_.advertised[index(node)];
}

std::string Cluster::cluster_list(const std::vector<int>& nodes) const {
  return launcher::cluster_list(peers_of(*this, nodes));
}

// Returns the command line that starts `node`. An initial node gets the addresses of all `members`. A node
// that joins later gets only the address of the first of them.
std::vector<std::string> Cluster::command(int node, const std::vector<int>& members) const {
  const NodeAddresses& addresses = options_.addresses[index(node)];
  const bool joins = node > options_.initial_nodes;
  return launcher::node_command(
      {.wrapper = options_.wrapper ? options_.wrapper(node) : std::vector<std::string>(),
       .program = options_.program ? options_.program(node) : program("parleyd").string(),
       .cluster_folder = folder(),
       .node = node,
       .client = addresses.client,
       .peer = addresses.peer,
       .http = addresses.http,
       .joins = joins,
       .peers = peers_of(*this, joins ? std::vector{members.front()} : members),
       .extra_flags = options_.extra_flags ? options_.extra_flags(node) : std::vector<std::string>()});
}

void Cluster::start(int node) {
  base::ensure(!is_running(node), "a running node is not started again");
  processes_[index(node)] = std::make_unique<Process>(command(node, initial_node_ids()), log_file(node));
}

void Cluster::start_with_mismatched_cluster_list(int node) {
  std::vector<int> members = ids();
  members.erase(members.begin() + (node == 1 ? 1 : 0));
  processes_[index(node)] = std::make_unique<Process>(command(node, members), log_file(node));
}

void Cluster::start_with_unreachable_join_address(int node) {
  std::vector<std::string> words = command(node, initial_node_ids());
  const auto join = std::ranges::find(words, "--join");
  base::ensure(join != words.end(), "the node is not an initial member");
  *std::next(join) = to_string(base::Address{"127.0.0.1", free_port()});
  processes_[index(node)] = std::make_unique<Process>(words, log_file(node));
}

void Cluster::start_all() {
  for (const int node : initial_node_ids()) {
    if (!is_running(node)) {
      start(node);
    }
  }
}

namespace {

bool blocks_sigterm(const std::filesystem::path& thread) {
  std::ifstream status(thread / "status");
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with("SigBlk:")) {
      return ((std::stoull(line.substr(7), nullptr, 16) >> (SIGTERM - 1U)) & 1U) != 0;
    }
  }
  return false;
}

// If `signal` is SIGTERM, waits until the node has set up its signal handling. Before that, SIGTERM would
// kill the node instead of shutting it down cleanly. After the set-up, all threads block SIGTERM, except for
// the thread that is waiting for signals. So the set-up is done as soon as any thread blocks SIGTERM.
void wait_until_handles_signals(const Process& process, int signal) {
  const auto handles_signals = [&process] {
    std::error_code error;
    const std::filesystem::directory_iterator threads(fmt::format("/proc/{}/task", process.pid()), error);
    return error || std::any_of(begin(threads), end(threads),
                                [](const auto& thread) { return blocks_sigterm(thread.path()); });
  };
  EXPECT_TRUE(signal != SIGTERM || parley::testing::wait_until(handles_signals))
      << "the node has not installed its signal handlers";
}

}  // namespace

void Cluster::stop(int node, int signal) {
  wait_until_handles_signals(*processes_[index(node)], signal);
  processes_[index(node)]->send_signal(signal);
  wait_for_exit(node, signal);
}

void Cluster::stop(const std::vector<int>& nodes, int signal) {
  for (const int node : nodes) {
    wait_until_handles_signals(*processes_[index(node)], signal);
    processes_[index(node)]->send_signal(signal);
  }
  for (const int node : nodes) {
    wait_for_exit(node, signal);
  }
}

void Cluster::wait_for_exit(int node, int signal) {
  Process& process = *processes_[index(node)];
  const auto limit = signal == SIGTERM ? std::chrono::seconds(30) : std::chrono::seconds(60);
  EXPECT_TRUE(process.wait_for_exit(limit)) << "node " << node << " still runs after signal " << signal;
  if (signal == SIGTERM) {
    EXPECT_TRUE(WIFEXITED(process.wait_status()) && WEXITSTATUS(process.wait_status()) == 0)
        << "node " << node << " ended with status " << process.wait_status() << " after SIGTERM";
  }
  processes_[index(node)].reset();
}

void Cluster::stop_all(int signal) {
  // First wait until every node is able to handle the signal, and only then send it. This way all nodes
  // receive the signal at nearly the same time.
  for (const int node : ids()) {
    if (is_running(node)) {
      wait_until_handles_signals(*processes_[index(node)], signal);
    }
  }
  for (const int node : ids()) {
    if (is_running(node)) {
      processes_[index(node)]->send_signal(signal);
    }
  }
  for (const int node : ids()) {
    if (processes_[index(node)]) {
      wait_for_exit(node, signal);
    }
  }
}

void Cluster::freeze(int node) { processes_[index(node)]->freeze(); }
void Cluster::thaw(int node) { processes_[index(node)]->send_signal(SIGCONT); }

void Cluster::wipe(int node) {
  base::ensure(!is_running(node), "a running node is not wiped");
  std::filesystem::remove_all(data_folder(node));
}

bool Cluster::is_running(int node) {
  const auto& process = processes_[index(node)];
  return process && process->is_running();
}

base::Address Cluster::client_address(int node) const { return advertised(node).client; }
base::Address Cluster::http_address(int node) const { return advertised(node).http; }
base::Address Cluster::peer_address(int node) const { return advertised(node).peer; }

std::vector<base::Address> Cluster::listen_addresses(int node) const {
  const auto& addresses = options_.addresses[index(node)];
  return {addresses.client, addresses.peer, addresses.http};
}

std::string Cluster::servers(const std::vector<int>& nodes) const {
  std::string list;
  for (const int node : nodes) {
    list += (list.empty() ? "" : ",") + to_string(client_address(node));
  }
  return list;
}
std::string Cluster::servers() const { return servers(ids()); }

std::filesystem::path Cluster::data_folder(int node) const {
  return launcher::node_data_folder(folder(), node);
}
std::filesystem::path Cluster::log_file(int node) const { return launcher::node_log_file(folder(), node); }

std::string Cluster::log(int node) const { return read_file_or_empty(log_file(node)); }

void Cluster::change_all_addresses() {
  for (const int node : ids()) {
    base::ensure(!is_running(node), "addresses change only while all nodes are stopped");
    options_.addresses[index(node)] = free_loopback_addresses();
  }
}

void Cluster::change_peer_address(int node) {
  base::ensure(!is_running(node), "the address of a running node does not change");
  options_.addresses[index(node)].peer.port = free_port();
}

client::ClientOptions Cluster::client_options(const std::vector<int>& nodes) const {
  client::ClientOptions options;
  for (const int node : nodes.empty() ? ids() : nodes) {
    options.servers.push_back(client_address(node));
  }
  options.timeout = std::chrono::seconds(60);
  return options;
}

std::unique_ptr<client::Client> Cluster::client(const std::vector<int>& nodes) const {
  return std::make_unique<client::Client>(client_options(nodes));
}

bool Cluster::log_in_observer() {
  if (!observer_token_.empty()) {
    return true;
  }
  const auto any_node = client();
  v1::CreateAccountRequest request;
  request.set_name("observer");
  request.set_password("only looks on");
  const auto outcome = any_node->create_account(request, {.timeout = kClusterWaitTimeout});
  const auto* const done = std::get_if<client::Done<v1::CreateAccountResponse>>(&outcome);
  if (done != nullptr) {
    observer_token_ = done->response.token();
  }
  return done != nullptr;
}

std::optional<v1::GetStatusResponse> Cluster::status(int node) {
  if (!log_in_observer()) {
    return std::nullopt;
  }
  const auto node_client = client({node});
  node_client->set_token(observer_token_);
  auto response = node_client->get_status({}, {.timeout = std::chrono::seconds(2)});
  return response ? std::optional(*std::move(response)) : std::nullopt;
}

int Cluster::wait_for_leader() { return wait_for_leader_among(ids()); }

int Cluster::wait_for_leader_among(const std::vector<int>& nodes) {
  int leader = 0;
  const bool found = wait_until(
      [&] {
        std::set<std::uint32_t> leaders;
        for (const int node : nodes) {
          if (!is_running(node)) {
            continue;
          }
          const auto response = status(node);
          if (!response || !response->writable() || response->leader_id() == 0) {
            return false;
          }
          leaders.insert(response->leader_id());
        }
        leader = leaders.size() == 1 ? static_cast<int>(*leaders.begin()) : 0;
        return leader != 0 && std::ranges::find(nodes, leader) != nodes.end() && is_running(leader);
      },
      kClusterWaitTimeout);
  EXPECT_TRUE(found) << "the running nodes do not agree on a leader";
  if (!found) {
    print_diagnostics();  // The ensure() below aborts, so the destructor will not print them.
  }
  base::ensure(found, "a cluster with a majority has a leader");
  return leader;
}

int Cluster::wait_for_new_cluster() {
  observer_token_.clear();
  return wait_for_leader();
}

std::uint64_t Cluster::leader_term() {
  v1::GetStatusResponse at_leader;
  EXPECT_TRUE(wait_until([&] {
    at_leader = status(wait_for_leader()).value_or(v1::GetStatusResponse());
    return at_leader.leader_id() != 0;
  }));
  return at_leader.term();
}

void Cluster::wait_until_applied(const std::vector<int>& nodes, std::uint64_t position) {
  for (const int node : nodes) {
    const bool applied = wait_until(
        [&] {
          const auto response = status(node);
          return response && response->applied_index() >= position;
        },
        kClusterWaitTimeout);
    EXPECT_TRUE(applied) << "node " << node << " has not applied " << position;
  }
}

int Cluster::any_follower(int leader) {
  for (const int node : ids()) {
    if (node != leader && is_running(node)) {
      return node;
    }
  }
  base::stop_process("there is a follower");
}

// Prints, for each node, whether it is running, the end of its log output and the files in its data folder.
// Also searches the node's whole log output for sanitizer reports, and prints the first one. That report may
// come from an earlier process run.
void Cluster::print_diagnostics() {
  constexpr std::size_t kLines = 30;
  for (const int node : ids()) {
    const std::string text = log(node);
    fmt::print(stderr, "---- node {} {}; the end of its log:\n{}---- its data folder:\n{}", node,
               is_running(node) ? "runs" : "does not run", last_lines(text, kLines),
               list_files(data_folder(node)));
    if (const std::size_t report = text.find("==ERROR: "); report != std::string::npos) {
      constexpr std::size_t kReportBytes = 12'000;
      fmt::print(stderr, "---- a sanitizer's first report in its log:\n{}\n",
                 text.substr(report, kReportBytes));
    }
  }
}

}  // namespace parley::testing
