#include "outbound/concurrent_client.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <sys/socket.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "base/net/host_resolver.h"
#include "outbound/address_cache.h"
#include "outbound/request_checks.h"
#include "outbound/transfer.h"

namespace parley::outbound {
namespace {

using LoopClock = std::chrono::steady_clock;

// At most this many requests to one server may be connecting at the same time. Further requests to that
// server stay in `waiting_`. When they start, they can reuse the connections that the first requests have
// opened. So a burst of pushes does not cost one TLS handshake for each push.
//
// libcurl's option CURLOPT_PIPEWAIT has the same purpose, but is not used here. With that option, libcurl
// keeps the waiting requests of all servers in one queue. A server that never finishes its handshake would
// then delay the requests to other servers.
constexpr std::size_t kMaxConnectingPerServer = 16;
// A request that has been connecting for this long no longer counts towards that limit.
constexpr std::chrono::seconds kSlowConnection{1};

// Makes the kernel close a connection whose data stays unacknowledged for 15 seconds. Otherwise an HTTP/2
// connection that a router has silently dropped would be reused, and fail all its requests, for 15 minutes.
int limit_retransmissions(void* /*context*/, curl_socket_t descriptor, curlsocktype /*purpose*/) {
  constexpr unsigned kUnacknowledgedTimeout_ms = 15'000;
  ::setsockopt(descriptor, IPPROTO_TCP, TCP_USER_TIMEOUT, &kUnacknowledgedTimeout_ms,
               sizeof kUnacknowledgedTimeout_ms);
  return CURL_SOCKOPT_OK;
}

// Makes `transfer` trust the system's CAs and those in `extra_cas_pem`.
void trust_system_and_extra_cas(CURL* transfer, std::string extra_cas_pem) {
  // If libcurl knows the system's CA folder, turn off the CA bundle file. Otherwise libcurl would parse the
  // whole bundle for each new connection. The folder holds the same CAs, and OpenSSL reads only the CA that
  // it needs from there.
  if (curl_version_info(CURLVERSION_NOW)->capath != nullptr) {
    curl_easy_setopt(transfer, CURLOPT_CAINFO, nullptr);
  }
  if (!extra_cas_pem.empty()) {
    curl_blob blob{.data = extra_cas_pem.data(), .len = extra_cas_pem.size(), .flags = CURL_BLOB_COPY};
    curl_easy_setopt(transfer, CURLOPT_CAINFO_BLOB, &blob);
  }
}

// Keeps libcurl initialized while this object exists. Several clients can each have such an object, because
// libcurl cleans up only when every curl_global_init() has been matched by a curl_global_cleanup().
struct CurlLibrary {
  CurlLibrary() { curl_global_init(CURL_GLOBAL_DEFAULT); }
  ~CurlLibrary() { curl_global_cleanup(); }
  CurlLibrary(const CurlLibrary&) = delete;
  CurlLibrary& operator=(const CurlLibrary&) = delete;
};

}  // namespace

// A request passes through three collections: `submitted_`, `waiting_` and `running_`. Only the first is
// shared with other threads.
class ConcurrentClient::Loop {
 public:
  struct Job {
    Request request;
    std::stop_token stop;
    Done done;
    LoopClock::time_point deadline;
    Destination destination;
    std::string server;  // The destination's HOST:PORT.
    std::optional<std::stop_callback<std::function<void()>>> wake_on_stop;
    bool are_addresses_checked = false;
    std::optional<Transfer> transfer;
    LoopClock::time_point transfer_started_at;
  };
  using JobPtr = std::unique_ptr<Job>;

  Loop(ClientOptions options, std::size_t max_requests)
      : options_(std::move(options)),
        max_requests_(max_requests),
        addresses_(options_.lookup ? options_.lookup : Lookup(base::HostResolver::system_lookup),
                   [this] { wake(); }) {
    curl_multi_setopt(multi_.get(), CURLMOPT_MAXCONNECTS,
                      static_cast<long>(std::max<std::size_t>(max_requests / 2, 1)));
  }

  // Passes the job to the loop's thread. After a failure, the caller still owns the job.
  [[nodiscard]] std::expected<void, Failure> submit(JobPtr& job) {
    const std::scoped_lock lock(mutex_);
    if (is_shut_down_) {
      return std::unexpected(cancellation_of(*job));
    }
    if (unfinished_ >= max_requests_) {
      return std::unexpected(Failure{FailureKind::unreachable, "too many outgoing requests are in progress"});
    }
    if (!thread_.joinable()) {
      try {
        thread_ = std::thread([this] { run(); });
      } catch (const std::system_error& error) {
        return std::unexpected(
            Failure{FailureKind::unreachable, std::string("cannot start a thread: ") + error.what()});
      }
    }
    ++unfinished_;
    submitted_.push_back(std::move(job));
    if (submitted_.size() == 1) {
      wake();
    }
    return {};
  }

  void shut_down() {
    {
      const std::scoped_lock lock(mutex_);
      is_shut_down_ = true;
    }
    if (thread_.joinable()) {
      wake();
      thread_.join();
    }
  }

 private:
  [[nodiscard]] static Failure cancellation_of(const Job& job) {
    return describe_failure(CURLE_ABORTED_BY_CALLBACK, job.destination.host, {});
  }

  void wake() { curl_multi_wakeup(multi_.get()); }

  void run() {
    ::pthread_setname_np(::pthread_self(), "outgoing");
    while (take_submitted()) {
      int running_count = 0;
      curl_multi_perform(multi_.get(), &running_count);
      end_finished_transfers();
      advance_waiting_jobs();
      // libcurl shortens the wait if a running transfer needs attention earlier. It does not track the
      // deadlines of the jobs in `waiting_`, so while there are any, wake up every 200 ms to check them.
      const int wait_ms = waiting_.empty() ? 60'000 : 200;
      curl_multi_poll(multi_.get(), nullptr, 0, wait_ms, nullptr);
    }
    while (!running_.empty()) {
      end_transfer(running_.begin()->first, CURLE_ABORTED_BY_CALLBACK);
    }
    for (JobPtr& job : std::exchange(waiting_, {})) {
      finish(*job, std::unexpected(cancellation_of(*job)));
    }
  }

  // Returns false if the client has been shut down.
  [[nodiscard]] bool take_submitted() {
    const std::scoped_lock lock(mutex_);
    for (JobPtr& job : submitted_) {
      job->wake_on_stop.emplace(job->stop, std::function<void()>([this] { wake(); }));
      waiting_.push_back(std::move(job));
    }
    submitted_.clear();
    return !is_shut_down_;
  }

  void end_finished_transfers() {
    int queued = 0;
    while (const CURLMsg* const message = curl_multi_info_read(multi_.get(), &queued)) {
      end_transfer(message->easy_handle, message->data.result);
    }
    std::vector<CURL*> cancelled;
    for (const auto& [handle, job] : running_) {
      if (job->stop.stop_requested()) {
        cancelled.push_back(handle);
      }
    }
    for (CURL* const handle : cancelled) {
      end_transfer(handle, CURLE_ABORTED_BY_CALLBACK);
    }
  }

  void end_transfer(CURL* handle, CURLcode code) {
    curl_multi_remove_handle(multi_.get(), handle);
    JobPtr job = std::move(running_.extract(handle).mapped());
    Result result = job->transfer->take_result(code);
    if (!job->transfer->may_try_next_address(result)) {
      finish(*job, std::move(result));
      return;
    }
    job->transfer.reset();
    job->destination.addresses.erase(job->destination.addresses.begin());
    waiting_.push_back(std::move(job));
  }

  // Starts the transfer of each waiting job whose addresses are known. A job keeps waiting if
  // kMaxConnectingPerServer transfers are already connecting to its server.
  void advance_waiting_jobs() {
    if (waiting_.empty()) {
      return;
    }
    const LoopClock::time_point now = LoopClock::now();
    // The number of transfers that are connecting to each server.
    std::map<std::string, std::size_t> connecting;
    for (const auto& [handle, job] : running_) {
      if (!job->transfer->has_connected() && now - job->transfer_started_at < kSlowConnection) {
        ++connecting[job->server];
      }
    }
    for (JobPtr& job : std::exchange(waiting_, {})) {
      if (auto prepared = prepare(*job, now); !prepared) {
        finish(*job, std::unexpected(std::move(prepared).error()));
      } else if (job->are_addresses_checked && connecting[job->server] < kMaxConnectingPerServer) {
        ++connecting[job->server];
        start_transfer(std::move(job), now);
      } else {
        waiting_.push_back(std::move(job));
      }
    }
  }

  // Fails if a waiting job was cancelled or has passed its deadline. Otherwise, once the job's DNS lookup has
  // finished, checks its addresses against the address rules.
  [[nodiscard]] std::expected<void, Failure> prepare(Job& job, LoopClock::time_point now) {
    Destination& destination = job.destination;
    if (job.stop.stop_requested()) {
      return std::unexpected(cancellation_of(job));
    }
    if (now >= job.deadline) {
      return std::unexpected(
          destination.addresses.empty()
              ? Failure{FailureKind::timed_out, "the DNS lookup of " + destination.host + " timed out"}
              : describe_failure(CURLE_OPERATION_TIMEDOUT, destination.host, {}));
    }
    if (job.are_addresses_checked) {
      return {};
    }
    if (!destination.is_host_numeric) {
      auto found = addresses_.find(destination.host);
      if (!found) {
        return {};
      }
      if (found->empty()) {
        return std::unexpected(
            Failure{FailureKind::unreachable, "DNS returned no address for " + destination.host});
      }
      destination.addresses = *std::move(found);
    }
    auto permitted = check_addresses(destination, options_.allowed_networks);
    job.are_addresses_checked = permitted.has_value();
    return permitted;
  }

  void start_transfer(JobPtr job, LoopClock::time_point now) {
    // Limit the age of a connection. Otherwise a busy client could reuse the same connection forever, even
    // after the server has moved to a new address.
    constexpr long kMaxConnectionAge_s = 600;
    CURL* const handle =
        job->transfer.emplace(job->request, job->destination, options_.proxy, job->deadline).handle();
    job->transfer_started_at = now;
    curl_easy_setopt(handle, CURLOPT_SOCKOPTFUNCTION, &limit_retransmissions);
    curl_easy_setopt(handle, CURLOPT_MAXLIFETIME_CONN, kMaxConnectionAge_s);
    if (job->request.trusted_cas_pem.empty()) {
      trust_system_and_extra_cas(handle, options_.extra_cas_pem);
    }
    if (curl_multi_add_handle(multi_.get(), handle) == CURLM_OK) {
      running_.emplace(handle, std::move(job));
    } else {
      finish(*job, job->transfer->take_result(CURLE_FAILED_INIT));
    }
  }

  void finish(Job& job, Result result) {
    {
      // The callback may start another request, so the count is lowered first.
      const std::scoped_lock lock(mutex_);
      --unfinished_;
    }
    job.done(std::move(result));
  }

  const ClientOptions options_;
  const std::size_t max_requests_;
  const CurlLibrary library_;
  // libcurl's "multi handle" runs the transfers and owns the connections. It uses HTTP/2 where a server
  // offers it, and then sends up to 100 requests at once on each connection.
  const std::unique_ptr<CURLM, decltype(&curl_multi_cleanup)> multi_{curl_multi_init(), &curl_multi_cleanup};
  AddressCache addresses_;
  std::vector<JobPtr> waiting_;  // The jobs that wait for a lookup or for their turn to connect.
  std::map<CURL*, JobPtr> running_;

  std::mutex mutex_;  // Guards the members below. `thread_` no longer changes once `is_shut_down_` is set.
  std::vector<JobPtr> submitted_;
  std::size_t unfinished_ = 0;
  bool is_shut_down_ = false;
  std::thread thread_;
};

ConcurrentClient::ConcurrentClient(ClientOptions options, std::size_t max_requests)
    : loop_(std::make_unique<Loop>(std::move(options), max_requests)) {}

ConcurrentClient::~ConcurrentClient() { shut_down(); }

void ConcurrentClient::start(Request request, std::stop_token stop, Done done) {
  // Requests share connections. A request that is exempt from the address rules could open a connection to a
  // private address, which another request could then reuse. So accept only URLs to which the rules apply.
  if (request.source != UrlSource::api) {
    done(
        std::unexpected(Failure{FailureKind::invalid_request, "this client accepts only URLs from the API"}));
    return;
  }
  auto destination = check_request(request);
  if (!destination) {
    done(std::unexpected(std::move(destination).error()));
    return;
  }
  auto job = std::make_unique<Loop::Job>();
  job->deadline = LoopClock::now() + request.timeout;
  job->request = std::move(request);
  job->stop = std::move(stop);
  job->done = std::move(done);
  job->server = destination->host + ":" + destination->port;
  job->destination = *std::move(destination);
  if (auto submitted = loop_->submit(job); !submitted) {
    job->done(std::unexpected(std::move(submitted).error()));
  }
}

void ConcurrentClient::shut_down() { loop_->shut_down(); }

}  // namespace parley::outbound
