#include "gateway/monitoring/metrics.h"

#include <dirent.h>
#include <fmt/format.h>
#include <prometheus/counter.h>
#include <prometheus/family.h>
#include <prometheus/histogram.h>
#include <prometheus/registry.h>
#include <prometheus/text_serializer.h>
#include <sys/resource.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <fstream>
#include <utility>
#include <vector>

#include "base/hex.h"
#include "gateway/rpc/connect_protocol.h"
#include "service/operations_api.h"

namespace parley::gateway {
namespace {

using prometheus::ClientMetric;
using prometheus::MetricFamily;
using prometheus::MetricType;

// The buckets range from the latency of a call in a single-node cluster to well beyond the duration of a
// leader change.
const prometheus::Histogram::BucketBoundaries kDurationBuckets_s = {
    0.0005, 0.001, 0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10};

double seconds(std::chrono::nanoseconds time) { return std::chrono::duration<double>(time).count(); }

// Collects the samples for one scrape, and groups them into Prometheus metric families. Samples with the same
// name must be added consecutively.
class MetricSamples {
 public:
  void gauge(const char* name, const char* help, double value, const char* label = nullptr,
             std::string label_value = {}) {
    add(MetricType::Gauge, name, help, label, std::move(label_value)).gauge.value = value;
  }
  void counter(const char* name, const char* help, double value, const char* label = nullptr,
               std::string label_value = {}) {
    add(MetricType::Counter, name, help, label, std::move(label_value)).counter.value = value;
  }
  // Adds a further label to the sample that was added last.
  void add_label(const char* label, const char* label_value) {
    families_.back().metric.back().label.push_back({label, label_value});
  }
  [[nodiscard]] std::vector<MetricFamily>& families() { return families_; }

 private:
  ClientMetric& add(MetricType type, const char* name, const char* help, const char* label,
                    std::string label_value) {
    if (families_.empty() || families_.back().name != name) {
      families_.push_back({name, help, type, {}});
    }
    auto& metric = families_.back().metric.emplace_back();
    if (label != nullptr) {
      metric.label.push_back({label, std::move(label_value)});
    }
    return metric;
  }

  std::vector<MetricFamily> families_;
};

void add_node_metrics(MetricSamples& out, const node::NodeStatus& status) {
  const bool is_follower = !status.is_leader && !status.is_candidate;
  const char* role_help = "1 for this node's current Raft role, 0 for the other roles.";
  out.gauge("parley_role", role_help, status.is_leader ? 1 : 0, "role", "leader");
  out.gauge("parley_role", role_help, status.is_candidate ? 1 : 0, "role", "candidate");
  out.gauge("parley_role", role_help, is_follower ? 1 : 0, "role", "follower");
  out.gauge("parley_cluster_info", "Always 1. The label holds the cluster id.", 1, "id",
            base::to_string(status.cluster_id));
  out.gauge("parley_term", "Current Raft term. Each election increases it.",
            static_cast<double>(status.term));
  out.gauge("parley_leader_id", "Node id of the leader, or 0 if no leader is known.",
            static_cast<double>(status.leader.value()));
  out.gauge("parley_commit_index", "Index of the last log entry known to be stored by a majority.",
            static_cast<double>(status.commit_index));
  out.gauge("parley_applied_index", "Index of the last log entry applied to this node's state.",
            static_cast<double>(status.applied_index));
  out.gauge("parley_log_entries",
            "Position of the last entry in this node's log. Compaction does not lower it.",
            static_cast<double>(status.log_entries));
  out.gauge("parley_writable", "1 if, as far as this node knows, a write sent to it now would be committed.",
            status.writable ? 1 : 0);
  out.gauge("parley_trouble", "1 if this node reports a problem or an alarm. See /readyz for details.",
            status.trouble.empty() && status.alarm.empty() ? 0 : 1);
  out.gauge("parley_differing_nodes",
            "Number of nodes whose state differed from the rest at the last comparison.",
            status.differing_nodes);
  out.gauge("parley_disk_full", "1 if this node's disk has too little free space to accept new writes.",
            status.is_disk_full ? 1 : 0);
  out.gauge("parley_file_disk_full", "1 if this node's disk has too little free space to store more files.",
            status.is_blob_disk_full ? 1 : 0);
  out.gauge("parley_lacking_chunks", "Approximate number of file chunks that are missing from this node.",
            static_cast<double>(status.missing_blobs));
  if (status.disk_free_bytes) {
    out.gauge("parley_disk_free_bytes",
              "Free disk space in bytes. If the log and the state are on different disks, the smaller value.",
              static_cast<double>(*status.disk_free_bytes));
  }
  if (status.as_of.age_ms) {
    out.gauge("parley_majority_contact_age_seconds",
              "Seconds since a majority last confirmed that this node's state is current.",
              *status.as_of.age_ms / 1000.0);
  }
  out.counter("parley_acknowledged_writes_total",
              "Number of writes that this node has acknowledged since it started.",
              static_cast<double>(status.acknowledged_writes));
  out.counter("parley_log_writes_total", "Number of synced writes of entries or votes to the log.",
              static_cast<double>(status.log_writes));
  out.counter("parley_log_write_seconds_total", "Total time spent writing and syncing the log, in seconds.",
              static_cast<double>(status.log_write_us) / 1e6);
}

void add_peer_and_leader_metrics(MetricSamples& out, const node::NodeStatus& status) {
  for (const auto& peer : status.nodes) {
    out.gauge("parley_peer_healthy",
              "1 if this node is in contact with the node in the label. For this node's own id, 1 unless "
              "its status reports a problem.",
              peer.healthy ? 1 : 0, "node", std::to_string(peer.id.value()));
  }
  for (const auto& peer : status.nodes) {
    if (peer.last_contact_ms) {
      out.gauge("parley_peer_contact_age_seconds",
                "Seconds since this node was last in contact with the node in the label.",
                *peer.last_contact_ms / 1000.0, "node", std::to_string(peer.id.value()));
    }
  }
  for (const auto& peer : status.nodes) {
    if (status.is_leader) {
      out.gauge("parley_peer_match_index",
                "Index of the last log entry that the leader knows the node has stored.",
                static_cast<double>(peer.match_index), "node", std::to_string(peer.id.value()));
    }
  }
  if (!status.leader_changes.empty()) {
    const auto& last = status.leader_changes.back();
    out.gauge("parley_last_leader_change_timestamp_seconds",
              "Unix time at which this node learned of the most recently elected leader.",
              static_cast<double>(last.at_unix_ms) / 1000.0);
    // The first leader that this process has seen has no predecessor, and so no gap.
    out.gauge("parley_last_leader_change_gap_seconds",
              "Seconds without a leader during the last leader change.", last.gap_ms.value_or(0) / 1000.0);
  }
}

void add_load_metrics(MetricSamples& out, const service::ServiceLoad& load, const GatewayStats& http) {
  out.gauge("parley_calls_in_flight", "Number of unary calls in progress, over gRPC and HTTP.",
            static_cast<double>(load.calls_in_flight));
  out.gauge("parley_request_bytes_in_flight", "Total request size of the unary calls in progress, in bytes.",
            static_cast<double>(load.request_bytes_in_flight));
  out.gauge("parley_answer_bytes_in_flight", "Bytes of responses that clients have not read yet.",
            static_cast<double>(load.response_bytes_in_flight));
  out.gauge("parley_open_streams", "Number of open streams, over gRPC and HTTP.",
            static_cast<double>(load.open_streams));
  out.gauge("parley_http_connections", "Number of open HTTP connections, including those of gRPC clients.",
            static_cast<double>(http.connections));
  out.gauge("parley_http_streams", "Number of open HTTP streams.", static_cast<double>(http.streams));
  out.counter("parley_http_connections_total", "Number of HTTP connections accepted.",
              static_cast<double>(http.accepted));
  out.counter("parley_http_received_bytes_total", "Bytes received on HTTP connections.",
              static_cast<double>(http.bytes_read));
  out.counter("parley_http_sent_bytes_total", "Bytes sent on HTTP connections.",
              static_cast<double>(http.bytes_written));
  out.gauge("parley_loop_longest_stall_seconds",
            "Longest time that consensus could not run in the last one to two minutes, in seconds.",
            seconds(http.longest_loop_stall));
  out.gauge("parley_tls_only",
            "1 if this node requires TLS on its connections with clients, browsers and "
            "other nodes. The redirect port and outgoing requests are not covered.",
            http.is_tls_only ? 1 : 0);
  if (http.certificate_expires_unix_s) {
    out.gauge("parley_certificate_expiry_timestamp_seconds",
              "Unix time at which the certificate presented to clients expires.",
              static_cast<double>(*http.certificate_expires_unix_s));
    out.gauge("parley_certificate_refused",
              "1 if the --certificate files are unusable, so that the previous certificate is still in use.",
              http.is_certificate_refused ? 1 : 0);
    out.gauge("parley_certificate_problem",
              "Always 1. The label says why clients may reject the certificate in use, or is 'none' if there "
              "is no problem.",
              1, "kind", http.certificate_problem);
  }
  for (const auto& [status, count] : http.responses_by_status) {
    out.counter("parley_http_answers_total", "Number of HTTP responses, by status code.",
                static_cast<double>(count), "status", std::to_string(status));
  }
}

// Adds the metrics of the background tasks. A node exports them even if a feature is off, so that an absent
// metric always means a fault.
void add_task_metrics(MetricSamples& out, const service::OperationsMetrics& tasks) {
  const auto backups = tasks.backups.value_or(service::OperationsMetrics::Backups());
  out.gauge("parley_backup_interval_seconds",
            "Time between two scheduled backups, or 0 if none are scheduled.",
            static_cast<double>(backups.interval_s));
  out.gauge("parley_backup_last_success_timestamp_seconds",
            "Unix time at which the cluster's last verified backup began, or 0 if there is none or this "
            "node has no backup-to setting.",
            static_cast<double>(backups.last_good_unix_s));
  out.gauge("parley_backup_last_attempt_failed", "1 if the cluster's last attempt to make a backup failed.",
            backups.has_last_attempt_failed ? 1 : 0);
  const auto certificate = tasks.public_certificate.value_or(service::OperationsMetrics::PublicCertificate());
  out.gauge("parley_acme_enabled", "1 if this node obtains its public certificate through ACME.",
            tasks.public_certificate ? 1 : 0);
  out.gauge("parley_acme_certificate_issue_timestamp_seconds",
            "Unix time from which the certificate from ACME is valid, or 0 if there is none.",
            static_cast<double>(certificate.issued_unix_s));
  out.gauge("parley_acme_certificate_expiry_timestamp_seconds",
            "Unix time at which the certificate from ACME expires, or 0 if there is none.",
            static_cast<double>(certificate.expires_unix_s));
  out.gauge("parley_acme_last_attempt_failed",
            "1 if the cluster's last attempt to obtain a certificate failed.",
            certificate.has_last_attempt_failed ? 1 : 0);
  out.gauge("parley_restore_unconfirmed",
            "1 if this cluster was restored or recovered, and the operator has not confirmed that yet.",
            tasks.is_restore_unconfirmed ? 1 : 0);
  out.gauge("parley_ca_rotation_in_progress", "1 while the cluster's CA is being rotated.",
            tasks.is_ca_rotating ? 1 : 0);
  const service::OperationsMetrics::FileStore& store = tasks.file_store;
  out.gauge("parley_file_store_in_use", "1 if downloads depend on the file store.",
            store.is_relied_on ? 1 : 0);
  out.gauge("parley_file_store_failing",
            "1 if the cluster needs the file store, and this node cannot use it.", store.is_failing ? 1 : 0);
  out.gauge("parley_file_move_in_progress", "1 while files are moving to or from the file store.",
            store.is_moving ? 1 : 0);
  out.gauge("parley_file_move_copied_ratio",
            "Share of the file chunks that the running move has copied, from 0 to 1.", store.copied_ratio);
  out.gauge("parley_file_cache_bytes", "Disk space that this node's cache of the file store uses.",
            static_cast<double>(store.cache_bytes));
}

void add_delivery_metrics(MetricSamples& out, const service::DeliveryMetrics& delivery) {
  const std::array kinds{std::pair("push", delivery.push), std::pair("webhook", delivery.webhook)};
  for (const auto& [kind, counts] : kinds) {
    for (const auto& [result, count] :
         {std::pair("delivered", counts.delivered), std::pair("failed", counts.failed),
          std::pair("skipped", counts.skipped)}) {
      out.counter("parley_deliveries_total",
                  "Number of this node's attempts to send a push or to call a hook. An attempt is skipped if "
                  "it is no longer due, for example because the message was read.",
                  static_cast<double>(count), "kind", kind);
      out.add_label("result", result);
    }
  }
  for (const auto& [kind, counts] : kinds) {
    out.counter("parley_delivery_expired_total",
                "Number of messages that this node dropped because their push or call could not be "
                "delivered within 24 hours, counted once per receiver.",
                static_cast<double>(counts.expired), "kind", kind);
  }
  for (const auto& [kind, counts] : kinds) {
    out.gauge("parley_delivery_receivers",
              "Number of push subscriptions, or of outgoing hooks and slash commands. 0 on a follower.",
              static_cast<double>(counts.receivers), "kind", kind);
  }
  for (const auto& [kind, counts] : kinds) {
    out.gauge("parley_delivery_failing_receivers",
              "Number of push subscriptions or hooks with a failed delivery that is waiting to be retried. 0 "
              "on a follower.",
              static_cast<double>(counts.failing), "kind", kind);
  }
  for (const auto& [kind, counts] : kinds) {
    out.gauge("parley_delivery_queued", "Number of pushes or calls in the leader's queues. 0 on a follower.",
              static_cast<double>(counts.queued), "kind", kind);
  }
  out.gauge("parley_delivery_oldest_queued_seconds",
            "Age of the oldest queued push or call, in seconds. 0 on a follower.",
            static_cast<double>(delivery.oldest_queued_s));
}

std::size_t count_open_descriptors() {
  std::size_t count = 0;
  if (DIR* folder = opendir("/proc/self/fd"); folder != nullptr) {
    while (readdir(folder) != nullptr) {
      ++count;
    }
    closedir(folder);
  }
  return count > 3 ? count - 3 : 0;  // Excludes ".", ".." and the descriptor that opendir() used.
}

std::size_t resident_bytes() {
  std::size_t all_pages = 0;
  std::size_t resident_pages = 0;
  std::ifstream("/proc/self/statm") >> all_pages >> resident_pages;
  return resident_pages * static_cast<std::size_t>(sysconf(_SC_PAGESIZE));
}

void add_process_metrics(MetricSamples& out) {
  rusage used{};
  getrusage(RUSAGE_SELF, &used);
  const auto to_seconds = [](const timeval& time) {
    return static_cast<double>(time.tv_sec) + static_cast<double>(time.tv_usec) / 1e6;
  };
  out.counter("process_cpu_seconds_total", "Total user and system CPU time, in seconds.",
              to_seconds(used.ru_utime) + to_seconds(used.ru_stime));
  out.gauge("process_resident_memory_bytes", "Resident memory size in bytes.",
            static_cast<double>(resident_bytes()));
  out.gauge("process_open_fds", "Number of open file descriptors.",
            static_cast<double>(count_open_descriptors()));
  rlimit files{};
  if (getrlimit(RLIMIT_NOFILE, &files) == 0) {
    out.gauge("process_max_fds", "Maximum number of open file descriptors.",
              static_cast<double>(files.rlim_cur));
  }
}

}  // namespace

struct Metrics::Families {
  prometheus::Registry registry;
  prometheus::Family<prometheus::Counter>& requests =
      prometheus::BuildCounter()
          .Name("parley_requests_total")
          .Help("Number of completed unary calls, over gRPC and HTTP, by method and code.")
          .Register(registry);
  prometheus::Family<prometheus::Histogram>& durations =
      prometheus::BuildHistogram()
          .Name("parley_request_duration_seconds")
          .Help("Time from receiving a unary call to producing its response, in seconds, by method.")
          .Register(registry);
  // Caches the metrics of one method, so that recording a call needs no label lookup.
  struct Method {
    std::array<std::atomic<prometheus::Counter*>, 17> requests{};
    std::atomic<prometheus::Histogram*> duration{nullptr};
  };
  std::vector<Method> methods = std::vector<Method>(service::methods().size());
};

Metrics::Metrics(const std::string& version, bool is_loopback_only)
    : version_(version), is_loopback_only_(is_loopback_only), families_(std::make_unique<Families>()) {}

Metrics::~Metrics() = default;

void Metrics::record_call(const service::MethodInfo& method, base::Code code,
                          std::chrono::nanoseconds duration) {
  const auto id = service::find_method(method.service, method.name);
  auto& cached = families_->methods.at(id->value() - 1);
  auto& request = cached.requests.at(static_cast<std::size_t>(code));
  // Two threads may both find the pointer null. That is harmless, because Add() returns the same counter to
  // both.
  if (request == nullptr) {
    request = &families_->requests.Add(
        {{"method", std::string(method.name)}, {"code", std::string(connect_code_name(code))}});
  }
  if (cached.duration == nullptr) {
    cached.duration = &families_->durations.Add({{"method", std::string(method.name)}}, kDurationBuckets_s);
  }
  request.load()->Increment();
  cached.duration.load()->Observe(seconds(duration));
}

std::string Metrics::render(const node::NodeStatus& status, const service::ServiceLoad& load,
                            const GatewayStats& http, const service::OperationsMetrics& tasks) {
  MetricSamples samples;
  samples.gauge("parley_build_info", "Always 1. The label holds the version.", 1, "version", version_);
  samples.gauge("parley_clock_seconds", "Unix time according to this machine's clock.",
                seconds(std::chrono::system_clock::now().time_since_epoch()));
  samples.gauge("parley_uptime_seconds", "Seconds since this node's process started.",
                seconds(std::chrono::steady_clock::now() - started_at_));
  samples.gauge("parley_loopback_only",
                "1 if this node's client, peer and HTTP ports all listen on loopback addresses.",
                is_loopback_only_ ? 1 : 0);
  add_node_metrics(samples, status);
  add_peer_and_leader_metrics(samples, status);
  add_load_metrics(samples, load, http);
  add_task_metrics(samples, tasks);
  add_delivery_metrics(samples, tasks.delivery);
  add_process_metrics(samples);
  auto families = families_->registry.Collect();
  families.insert(families.begin(), std::make_move_iterator(samples.families().begin()),
                  std::make_move_iterator(samples.families().end()));
  return prometheus::TextSerializer().Serialize(families);
}

}  // namespace parley::gateway
