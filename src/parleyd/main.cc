// The main program of parleyd, which runs one node of a Parley cluster. It creates and connects the node's
// parts, runs until it is stopped, and shuts the parts down in order.
#include <fmt/format.h>
#include <google/protobuf/stubs/logging.h>
#include <spdlog/spdlog.h>
#include <string.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "base/cluster_size_limit.h"
#include "base/net/address.h"
#include "base/net/grpc_dns_resolver.h"
#include "base/os/standard_descriptors.h"
#include "base/threads/interruptible_sleep.h"
#include "base/version.h"
#include "chat/state_machine.h"
#include "gateway/admin_socket.h"
#include "gateway/core_on_event_loop.h"
#include "gateway/gateway.h"
#include "gateway/monitoring/metrics.h"
#include "gateway/net/event_loop.h"
#include "gateway/peer/peer_transport.h"
#include "node/api/readiness.h"
#include "node/replica.h"
#include "operations/operations.h"
#include "parleyd/certificates.h"
#include "parleyd/config_check.h"
#include "parleyd/data_folder.h"
#include "parleyd/folder_owner.h"
#include "parleyd/logging.h"
#include "parleyd/membership_recorder.h"
#include "parleyd/missing_data_check.h"
#include "parleyd/options.h"
#include "parleyd/recover_and_restore.h"
#include "parleyd/reset.h"
#include "parleyd/signals_and_restart.h"
#include "parleyd/systemd.h"
#include "service/service.h"
#include "wal/file_system.h"

namespace parley::parleyd {
namespace {

constexpr int kCannotStart = 1;
// How long calls in progress may continue when the node stops.
constexpr auto kShutdownGracePeriod = std::chrono::milliseconds(2'000);
constexpr auto kTaskStopTimeout = std::chrono::seconds(10);
constexpr auto kSlowStopWarningDelay = std::chrono::seconds(10);

node::ReplicaOptions replica_options(const Options& options, const node::BootstrapGuard& guard,
                                     std::shared_ptr<gateway::EventLoop> loop) {
  node::ReplicaOptions replica;
  replica.core_thread = gateway::make_core_on_event_loop(std::move(loop));
  replica.id = options.id;
  replica.data_folder = options.data_folder;
  for (const auto& peer : options.cluster) {
    replica.cluster_list.push_back({peer.id, base::to_string(peer.address)});
  }
  for (const auto& address : options.join) {
    replica.join.push_back(base::to_string(address));
  }
  replica.bootstrap_guard = guard;
  replica.priority = options.priority;
  replica.limits.membership_policy.max_members = base::kMaxClusterNodes;
  replica.solo_bootstrap_delay = 2 * gateway::PeerTransportOptions().max_backoff;
  replica.peer_address = base::to_string(options.advertise_peer);
  replica.client_address = base::to_string(options.advertise_client);
  replica.http_address = base::to_string(options.advertise_http);
  replica.has_search = true;
  return replica;
}

service::ServiceOptions service_options(gateway::Metrics& metrics, operations::Operations& tasks) {
  service::ServiceOptions options;
  options.operations = &tasks.api();
  options.integrations = &tasks.integrations();
  options.logins = &tasks.logins();
  options.version = base::version();
  // Use at most half of the cores, so that password hashing cannot starve message traffic.
  options.password_threads = std::clamp<std::size_t>(std::thread::hardware_concurrency() / 2, 1, 4);
  options.on_response = [&metrics](const service::MethodInfo& method, base::Code code,
                                   std::chrono::nanoseconds elapsed) {
    metrics.record_call(method, code, elapsed);
  };
  return options;
}

int fail_startup(const std::string& message) {
  spdlog::error("{}", message);
  return kCannotStart;
}

// The main thread's work while the node runs. Once a second, it refreshes the certificates and feeds
// systemd's watchdog.
class PeriodicTasks {
 public:
  PeriodicTasks(const node::ChatNode& node, gateway::EventLoop& loop, Certificates& certificates)
      : node_(node), loop_(loop), certificates_(certificates) {}

  // Runs the tasks if they are due, then waits up to `timeout` for a stop signal. Returns the signal, if one
  // arrived.
  [[nodiscard]] std::optional<int> wait(std::chrono::milliseconds timeout) {
    if (const auto now = std::chrono::steady_clock::now(); now >= next_run_) {
      next_run_ = now + std::chrono::seconds(1);
      certificates_.refresh();
      // Each time that the watchdog is fed, a callback that sets `loop_has_run_` is posted to the network
      // thread. The watchdog is fed again only after that callback has run, so systemd notices if the network
      // thread hangs.
      if (loop_has_run_->exchange(false)) {
        const auto reasons = node::why_not_ready(node_.status());
        notify_systemd_alive(reasons.empty() ? "ready" : reasons.front());
        loop_.post([loop_has_run = loop_has_run_] { *loop_has_run = true; });
      }
    }
    return wait_for_stop_signal(timeout);
  }

 private:
  const node::ChatNode& node_;
  gateway::EventLoop& loop_;
  Certificates& certificates_;
  std::chrono::steady_clock::time_point next_run_;
  std::shared_ptr<std::atomic<bool>> loop_has_run_ = std::make_shared<std::atomic<bool>>(true);
};

// Waits until the node belongs to a cluster, and logs what the node is waiting for. Then logs "ready", and
// keeps the membership record up to date until the node must stop. Returns the stop signal if one arrived.
// Returns nullopt if the node must stop because it was removed or has to start over with an empty log. The
// function may return before the node has a cluster, and then does not log "ready".
std::optional<int> run_until_stopped(const node::ChatNode& node, const Options& options,
                                     MembershipRecorder& recorder, PeriodicTasks periodic_tasks) {
  constexpr std::chrono::milliseconds kClusterPollInterval(20);
  constexpr std::chrono::milliseconds kStatusPollInterval(250);
  const auto has_cluster = [&node] { return !node.status().cluster_id.is_none(); };
  const auto must_stop = [&node] {
    const node::NodeStatus status = node.status();
    return status.is_removed || status.must_wipe_and_rejoin;
  };
  const std::string description = describe_node(options);
  std::optional<int> signal;
  const node::NodeStatus at_start = node.status();
  if (at_start.cluster_id.is_none()) {
    if (!recorder.log_reason_for_waiting() && options.cluster.size() != 1) {
      spdlog::info("listening: {}; waiting for {}", description, describe_awaited_nodes(options));
    }
  } else if (!options.join.empty() && at_start.nodes.size() == 1 && at_start.nodes.front().id == options.id) {
    spdlog::warn(
        "ignoring --join (the setting `join`), because {} already contains a single-node cluster. To keep "
        "this cluster, for example after a restore, remove that setting. To join another cluster, use a "
        "different --data, or add --reset once to set the existing data aside",
        options.data_folder);
  }
  // Also check must_stop(), because a node whose log was rolled back to empty gets a cluster id only after it
  // has wiped its data and restarted.
  while (!signal && !has_cluster() && !must_stop()) {
    signal = periodic_tasks.wait(kClusterPollInterval);
  }
  if (signal || !has_cluster()) {
    return signal;
  }
  spdlog::info("ready: {}", description);
  while (!signal && !must_stop()) {
    recorder.update(node.status());
    signal = periodic_tasks.wait(kStatusPollInterval);
  }
  recorder.update(node.status());
  return signal;
}

std::string describe_stop_reason(std::optional<int> signal, const node::NodeStatus& status) {
  if (signal) {
    return strsignal(*signal);
  }
  return status.is_removed ? "this node was removed from its cluster"
                           : "this node's log has lost entries that the other nodes have; restarting to "
                             "discard its data and rejoin";
}

// Returns null if the socket cannot be created, for example because the data folder's file system does not
// support sockets. The node can run without it.
std::unique_ptr<gateway::AdminSocket> open_admin_socket(const Options& options, gateway::Gateway& gateway) {
  auto admin = gateway::AdminSocket::listen(options.data_folder, gateway);
  if (!admin) {
    spdlog::warn("{}; parley cluster commands cannot make changes through this node", admin.error());
    return nullptr;
  }
  return *std::move(admin);
}

// Returns advice to append to the error message when the node cannot bind its peer port. In a cluster, the
// likely cause is that the node tries to bind another machine's address: either --id is missing, so that the
// id defaults to 1, or --cluster lists the wrong machine for this id.
std::string peer_port_hint(const Options& options) {
  return options.cluster.size() > 1
             ? fmt::format("; --cluster lists this address for node {}, so check --id", options.id.value())
             : std::string();
}

// The parts of a node that exist before its data folder is opened.
struct Network {
  gateway::EventLoop& loop;
  gateway::Gateway& gateway;
  gateway::PeerTransport& transport;
  Certificates& certificates;
  gateway::Metrics& metrics;
};

operations::OperationsSettings operations_settings(const Options& options, const Network& network) {
  operations::OperationsSettings settings{
      .version = base::version(),
      .data_folder = options.data_folder,
      .accepts_plaintext = options.accepts_plaintext(),
      .is_loopback_only = exposed_addresses(options).empty(),
      .outgoing = options.outgoing,
      .acme = options.acme,
      .backups = options.backups,
      .file_store = options.file_store,
      .backup_key_file = options.repository_settings.key_file,
      .push_contact = options.push_contact,
      .renew_peer_connections = [&transport = network.transport] { return transport.renew_connections(); }};
  if (settings.acme) {
    settings.acme->answers_http = network.gateway.redirect_port().has_value();
  }
  return settings;
}

// Returns a thread that runs `action` after `delay`, unless the thread object is destroyed first.
[[nodiscard]] std::jthread start_timer(std::chrono::seconds delay, std::function<void()> action) {
  return std::jthread([delay, action = std::move(action)](const std::stop_token& stop) {
    if (base::sleep_unless_stopped(delay, stop)) {
      action();
    }
  });
}

// Stops the background tasks, or exits the process if they do not stop within kTaskStopTimeout. A task cannot
// react to a stop request while it is blocked in a system call, for example on a backup folder whose file
// server is down. Exiting without cleaning up is safe, because the node recovers as it does after a crash.
void stop_tasks_or_exit(operations::Operations& tasks, int exit_code) {
  const std::jthread timer = start_timer(kTaskStopTimeout, [exit_code] {
    spdlog::error("a background task did not stop in time, so the node exits without waiting for it");
    spdlog::default_logger()->flush();
    std::_Exit(exit_code);
  });
  tasks.stop();
}

// Stops the replica, and logs a warning if that takes long. There is no time limit, because a slow disk may
// need a long time for the last commit of the state.
void stop_replica(node::Replica& replica) {
  const std::jthread timer = start_timer(kSlowStopWarningDelay, [] {
    spdlog::warn(
        "still stopping, probably because a disk operation has not finished; check the disk. Killing the "
        "process loses no acknowledged message");
  });
  replica.stop();
}

// Serves clients until the node stops, and returns whether the process must restart itself. At shutdown,
// the background tasks and client calls end first, because they use the replica. The replica stops next. The
// peer connections close last, because the replica uses them.
bool serve(const Options& options, const Network& network, node::Replica& replica,
           MembershipRecorder& recorder) {
  operations::Operations tasks(replica, network.certificates.certificate_manager(),
                               operations_settings(options, network));
  service::Service service(replica, service_options(network.metrics, tasks));
  network.gateway.serve(service, replica, network.metrics);
  tasks.start();
  auto admin = open_admin_socket(options, network.gateway);
  const std::optional<int> signal =
      run_until_stopped(replica, options, recorder, {replica, network.loop, network.certificates});
  const bool must_restart = !signal && !replica.status().is_removed;
  spdlog::info("stopping: {}", describe_stop_reason(signal, replica.status()));
  admin.reset();
  service.begin_shutdown();
  stop_tasks_or_exit(tasks, must_restart ? EXIT_FAILURE : EXIT_SUCCESS);
  network.gateway.stop(kShutdownGracePeriod);
  stop_replica(replica);
  network.transport.stop();
  // Work that is queued on the loop refers to `service`, so the loop must stop before this function returns
  // and destroys `service`.
  network.loop.stop();
  return must_restart;
}

// Runs the node until it stops. Returns the exit code, or nullopt if the process must restart itself.
std::optional<int> run(const Options& options) {
  for (const std::string& warning : collect_warnings(options)) {
    spdlog::warn("{}", warning);
  }
  auto certificates = Certificates::open(options);
  if (!certificates) {
    return fail_startup(certificates.error());
  }
  if (options.acme) {
    certificates->load_public_certificate_copy(*options.acme);
  }
  const gateway::TlsPolicy tls_policy{.certificate_manager = certificates->certificate_manager(),
                                      .allows_plaintext = options.insecure};
  const auto metrics =
      std::make_unique<gateway::Metrics>(base::version(), exposed_addresses(options).empty());
  const auto files = wal::make_posix_file_system();
  // Bind the ports first, so that a bad address is reported before the node bootstraps or changes its data.
  const auto loop = std::make_shared<gateway::EventLoop>();
  loop->start();
  const std::shared_ptr<void> loop_stopper(nullptr, [&loop](void*) { loop->stop(); });
  auto gateway = gateway::Gateway::listen({.listen = options.http,
                                           .clients = options.client,
                                           .advertise = options.advertise_http,
                                           .proxies = options.proxies,
                                           .redirect = options.redirect,
                                           .is_redirect_optional = options.is_redirect_default,
                                           .tls_policy = tls_policy},
                                          loop);
  if (!gateway) {
    return fail_startup(gateway.error());
  }
  auto transport = gateway::PeerTransport::listen({.listen = options.peer, .tls_policy = tls_policy}, loop);
  if (!transport) {
    return fail_startup(transport.error() + peer_port_hint(options));
  }
  if (const auto unreachable = find_loopback_in_cluster(options, resolves_to_loopback)) {
    spdlog::warn("--cluster: {}", *unreachable);
  }
  if (options.reset) {
    if (auto emptied = reset_data(*files, options); !emptied) {
      return fail_startup(emptied.error());
    }
  }
  MembershipRecorder recorder(options);
  const auto guard = check_for_missing_data(*files, options, recorder.guard());
  if (!guard) {
    return fail_startup(guard.error());
  }
  auto replica = node::Replica::open(replica_options(options, *guard, loop), *files, **transport);
  if (!replica) {
    return fail_startup(replica.error());
  }
  if (const auto shared = shared_folder_warning(options.data_folder, file_system_type(options.data_folder))) {
    spdlog::warn("{}", *shared);
  }
  const bool must_restart =
      serve(options, {*loop, **gateway, **transport, *certificates, *metrics}, **replica, recorder);
  spdlog::info("stopped");
  return must_restart ? std::nullopt : std::optional(0);
}

}  // namespace
}  // namespace parley::parleyd

int main(int argc, char** argv) {
  parley::base::reserve_standard_descriptors();
  const auto options = parley::parleyd::parse_options(std::vector<std::string>(argv + 1, argv + argc));
  if (!options) {
    const auto& early_exit = options.error();
    std::fprintf(early_exit.exit_code == 0 ? stdout : stderr, "%s\n", early_exit.text.c_str());
    return early_exit.exit_code;
  }
  if (options->check_config_only) {
    return parley::parleyd::check_config(*options);
  }
  parley::parleyd::create_files_as_owner_of(options->data_folder);
  parley::chat::disable_sqlite_memory_statistics();
  if (options->set_aside) {
    return parley::parleyd::set_data_aside(*options);
  }
  if (!options->restore_file.empty()) {
    return parley::parleyd::restore(*options);
  }
  parley::parleyd::prepare_process();
  if (options->recover_alone) {
    return parley::parleyd::recover_alone(*options);
  }
  {
    const parley::parleyd::LoggingScope logging;
    parley::base::use_system_dns_resolver();
    // Turn off protobuf's own logging, which can write a line when a request is malformed. That line is not
    // needed, because the client that sent the request receives an error.
    google::protobuf::SetLogHandler(nullptr);
    if (const auto exit_code = parley::parleyd::run(*options)) {
      return *exit_code;
    }
  }
  return parley::parleyd::restart_process(argv);
}
