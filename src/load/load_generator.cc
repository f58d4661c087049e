#include "load/load_generator.h"

#include <fmt/format.h>
#include <grpcpp/client_context.h>
#include <grpcpp/completion_queue.h>

#include <algorithm>
#include <array>
#include <functional>
#include <queue>
#include <random>
#include <utility>

#include "base/ensure.h"
#include "base/net/host_resolver.h"
#include "base/request_id.h"
#include "client/connection.h"
#include "client/failover_state.h"
#include "client/grpc_error.h"
#include "client/write_outcome_tracker.h"
#include "load/rate_schedule.h"
#include "load/server_affinity.h"

namespace parley::load {
namespace {

using Clock = std::chrono::steady_clock;

// The timeout of an operation's first attempt. It doubles with each of the first five retries.
constexpr std::chrono::milliseconds kFirstAttemptTimeout{2'000};
constexpr std::size_t kConnectionsPerServer = 2;
constexpr std::int32_t kPageSize = 20;

std::int64_t unix_ms() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

// The retry state of an operation. It is created only when the first attempt fails.
struct OperationRetry {
  client::FailoverState state;
  client::WriteOutcomeTracker tracker;
};

// One simulated client, and its current operation if it has one.
struct Caller {
  std::size_t number = 0;
  std::size_t preferred_server = 0;
  std::size_t server = 0;
  std::size_t sender = 0;
  std::size_t recipient = 0;
  bool is_read = false;
  bool is_in_flight = false;
  Clock::time_point started;
  // The time from which the operation's latency is measured. With a fixed request rate, this can be earlier
  // than `started` (see RateSchedule::take()).
  Clock::time_point latency_start;
  std::optional<OperationRetry> retry;

  // Reused from one operation to the next, to avoid allocations.
  v1::SendMessageRequest send_request;
  v1::SendMessageResponse send_response;
  v1::ListMessagesRequest list_request;
  v1::ListMessagesResponse list_response;
  grpc::Status status;
  std::optional<grpc::ClientContext> context;
  std::unique_ptr<grpc::ClientAsyncResponseReader<v1::SendMessageResponse>> send_call;
  std::unique_ptr<grpc::ClientAsyncResponseReader<v1::ListMessagesResponse>> list_call;
};

}  // namespace

class LoadGenerator::Engine {
 public:
  explicit Engine(LoadOptions options);
  ~Engine();
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  void run_until(Time until, LoadStats& stats);
  bool drain_until(Time until, LoadStats& stats);
  void cancel_remaining(LoadStats& stats);
  [[nodiscard]] bool is_finished() const { return !may_start() && busy_count_ == 0; }
  void send_all_to(std::string name) { recipient_ = std::move(name); }

 private:
  using ScheduledRetry = std::pair<Time, Caller*>;

  [[nodiscard]] bool may_start() const {
    return !is_draining_ && (!options_.max_operations || started_count_ < *options_.max_operations);
  }
  [[nodiscard]] bool choose_read() { return random_() % 100 < options_.reads_percent; }
  [[nodiscard]] std::string new_request_id();

  // Starts the operations and retries that are due. Then waits for one response and handles it. The wait ends
  // early at `until`, or when the next operation or retry is due.
  void step(Time until, LoadStats& stats);
  [[nodiscard]] Time start_due(Time now, LoadStats& stats);
  [[nodiscard]] Caller* acquire_caller();
  void start_operation(Caller& caller, Time now, Time latency_start, LoadStats& stats);
  void start_attempt(Caller& caller, Time now);
  void handle_response(Caller& caller, LoadStats& stats);
  void handle_failure(Caller& caller, Time now, LoadStats& stats);
  void finish_operation(Caller& caller, Time now, LoadStats& stats);

  const LoadOptions options_;
  std::vector<std::string> authorizations_;  // The authorization header of each account.
  base::HostResolver resolver_;
  std::vector<std::unique_ptr<client::Connection>> connections_;
  ServerAffinity affinity_;
  std::optional<RateSchedule> schedule_;
  std::mt19937_64 random_{std::random_device{}()};
  // The cluster's time minus the local time. This offset is added to the timestamp in each new request id. It
  // stays zero until a node rejects a request id because its timestamp is too far from the cluster's time.
  std::int64_t clock_offset_ms_ = 0;
  std::string recipient_;  // The recipient of all sends. Empty for random recipients.
  grpc::CompletionQueue queue_;
  std::vector<std::unique_ptr<Caller>> callers_;
  std::vector<Caller*> idle_callers_;
  std::priority_queue<ScheduledRetry, std::vector<ScheduledRetry>, std::greater<>> retries_;
  std::uint64_t started_count_ = 0;
  std::size_t busy_count_ = 0;
  bool is_draining_ = false;
};

LoadGenerator::Engine::Engine(LoadOptions options)
    : options_(std::move(options)), affinity_(options_.servers.size()) {
  base::ensure(!options_.accounts.empty() && options_.clients > 0,
               "the load generator has at least one account and one client");
  for (const Account& account : options_.accounts) {
    authorizations_.push_back("Bearer " + account.token);
  }
  for (const base::Address& address : options_.servers) {
    for (std::size_t i = 0; i < kConnectionsPerServer; ++i) {
      connections_.push_back(
          std::make_unique<client::Connection>(address, client::Keepalive(), resolver_, options_.tls));
    }
  }
}

LoadGenerator::Engine::~Engine() {
  for (const auto& caller : callers_) {
    if (caller->is_in_flight) {
      caller->context->TryCancel();
    }
  }
  queue_.Shutdown();
  void* tag = nullptr;
  bool ok = false;
  while (queue_.Next(&tag, &ok)) {
  }
}

std::string LoadGenerator::Engine::new_request_id() {
  std::array<std::uint8_t, 10> bytes{};
  std::ranges::generate(bytes, [this] { return static_cast<std::uint8_t>(random_() & 0xffU); });
  return base::to_string(base::make_request_id(unix_ms() + clock_offset_ms_, bytes));
}

void LoadGenerator::Engine::run_until(Time until, LoadStats& stats) {
  if (options_.rate_per_s && !schedule_) {
    schedule_.emplace(Clock::now(), *options_.rate_per_s);
  }
  if (busy_count_ > 0) {
    stats.gaps.on_due(Clock::now());
  }
  while (Clock::now() < until && !is_finished()) {
    step(until, stats);
  }
}

bool LoadGenerator::Engine::drain_until(Time until, LoadStats& stats) {
  is_draining_ = true;
  const Time now = Clock::now();
  const bool are_all_busy = idle_callers_.empty() && callers_.size() == options_.clients;
  while (are_all_busy && schedule_ && schedule_->next_due() <= now) {
    ++stats.not_started;
    (choose_read() ? stats.reads : stats.sends).latencies.add(now - schedule_->take(now));
  }
  while (busy_count_ > 0 && Clock::now() < until) {
    step(until, stats);
  }
  is_draining_ = false;
  schedule_.reset();
  return busy_count_ == 0;
}

void LoadGenerator::Engine::cancel_remaining(LoadStats& stats) {
  const Time now = Clock::now();
  is_draining_ = true;
  const auto record_cancelled = [&](Caller& caller) {
    OperationStats& operation_stats = caller.is_read ? stats.reads : stats.sends;
    ++operation_stats.errors;
    operation_stats.latencies.add(now - caller.latency_start);
    if (stats.last_error.empty()) {
      stats.last_error = "no response before the run ended";
    }
    finish_operation(caller, now, stats);
  };
  for (; !retries_.empty(); retries_.pop()) {
    record_cancelled(*retries_.top().second);
  }
  std::size_t cancelled = 0;
  for (const auto& caller : callers_) {
    if (caller->is_in_flight) {
      caller->context->TryCancel();
      record_cancelled(*caller);
      ++cancelled;
    }
  }
  void* tag = nullptr;
  bool ok = false;
  for (; cancelled > 0 && queue_.Next(&tag, &ok); --cancelled) {
    static_cast<Caller*>(tag)->is_in_flight = false;
  }
  is_draining_ = false;
}

void LoadGenerator::Engine::step(Time until, LoadStats& stats) {
  const Time wake_at = std::min(until, start_due(Clock::now(), stats));
  void* tag = nullptr;
  bool ok = false;
  if (queue_.AsyncNext(&tag, &ok, client::to_grpc_deadline(wake_at)) == grpc::CompletionQueue::GOT_EVENT) {
    handle_response(*static_cast<Caller*>(tag), stats);
  }
}

// Starts the retries and new operations that are due. Returns the time at which the next retry or new
// operation can start, or Time::max() if none is scheduled. If an operation is due but all clients are busy,
// the returned time is that of the next retry.
LoadGenerator::Time LoadGenerator::Engine::start_due(Time now, LoadStats& stats) {
  while (!retries_.empty() && retries_.top().first <= now) {
    Caller* const caller = retries_.top().second;
    retries_.pop();
    start_attempt(*caller, now);
  }
  const Time next_retry = retries_.empty() ? Time::max() : retries_.top().first;
  while (may_start() && (!schedule_ || schedule_->next_due() <= now)) {
    Caller* const caller = acquire_caller();
    if (caller == nullptr) {
      return next_retry;  // All clients are busy until a response arrives.
    }
    start_operation(*caller, now, schedule_ ? schedule_->take(now) : now, stats);
  }
  return may_start() && schedule_ ? std::min(next_retry, schedule_->next_due()) : next_retry;
}

Caller* LoadGenerator::Engine::acquire_caller() {
  if (idle_callers_.empty() && callers_.size() < options_.clients) {
    Caller& caller = *callers_.emplace_back(std::make_unique<Caller>());
    caller.number = callers_.size() - 1;
    caller.send_request.set_body(
        std::string(options_.body_size_bytes, static_cast<char>('a' + caller.number % 26)));
    caller.list_request.set_newest_first(true);
    caller.list_request.set_page_size(kPageSize);
    caller.list_request.set_stale(options_.stale_reads);
    idle_callers_.push_back(&caller);
  }
  if (idle_callers_.empty()) {
    return nullptr;
  }
  Caller* const caller = idle_callers_.back();
  idle_callers_.pop_back();
  return caller;
}

void LoadGenerator::Engine::start_operation(Caller& caller, Time now, Time latency_start, LoadStats& stats) {
  // With a fixed request rate, a few of the clients may be enough to perform all operations. In that mode,
  // choose the server and the account by the operation's number instead of the client's, so that the load is
  // still spread evenly.
  const std::size_t slot = schedule_ ? static_cast<std::size_t>(started_count_) : caller.number;
  const std::size_t accounts = options_.accounts.size();
  caller.preferred_server = slot % options_.servers.size();
  caller.sender = slot % accounts;
  caller.recipient = accounts == 1 ? 0 : (caller.sender + 1 + random_() % (accounts - 1)) % accounts;
  caller.is_read = choose_read();
  const std::string& other = options_.accounts[caller.recipient].name;
  if (caller.is_read) {
    caller.list_request.set_peer(other);
  } else {
    caller.send_request.set_recipient(recipient_.empty() ? other : recipient_);
    caller.send_request.set_request_id(new_request_id());
  }
  caller.started = now;
  caller.latency_start = latency_start;
  stats.gaps.on_due(latency_start);
  ++started_count_;
  ++busy_count_;
  start_attempt(caller, now);
}

void LoadGenerator::Engine::start_attempt(Caller& caller, Time now) {
  const auto avoid = caller.retry ? caller.retry->state.last_server() : std::nullopt;
  const int attempts_made = caller.retry ? caller.retry->state.attempt_count() : 0;
  caller.server = affinity_.choose(caller.preferred_server, avoid, now);
  caller.context.emplace();
  caller.context->AddMetadata("authorization", authorizations_[caller.sender]);
  const Time deadline = std::min(now + kFirstAttemptTimeout * (1 << std::min(attempts_made, 5)),
                                 caller.started + options_.timeout);
  caller.context->set_deadline(client::to_grpc_deadline(deadline));
  // Spread the clients of a server evenly over the connections to that server.
  const std::size_t connection = caller.number / options_.servers.size() % kConnectionsPerServer;
  const auto stub = connections_[caller.server * kConnectionsPerServer + connection]->messages();
  if (caller.is_read) {
    caller.list_call = stub->AsyncListMessages(&*caller.context, caller.list_request, &queue_);
    caller.list_call->Finish(&caller.list_response, &caller.status, &caller);
  } else {
    caller.send_call = stub->AsyncSendMessage(&*caller.context, caller.send_request, &queue_);
    caller.send_call->Finish(&caller.send_response, &caller.status, &caller);
  }
  caller.is_in_flight = true;
}

void LoadGenerator::Engine::handle_response(Caller& caller, LoadStats& stats) {
  const Time now = Clock::now();
  caller.is_in_flight = false;
  if (!caller.status.ok()) {
    handle_failure(caller, now, stats);
    return;
  }
  affinity_.on_response(caller.server);
  OperationStats& operation_stats = caller.is_read ? stats.reads : stats.sends;
  ++operation_stats.acknowledged;
  operation_stats.latencies.add(now - caller.latency_start);
  stats.gaps.on_acknowledged(now, busy_count_ > 1);
  if (options_.on_sent && !caller.is_read) {
    options_.on_sent({.sender = caller.sender,
                      .recipient = caller.recipient,
                      .position = caller.send_response.position(),
                      .started = caller.latency_start,
                      .acknowledged = now});
  }
  finish_operation(caller, now, stats);
}

void LoadGenerator::Engine::handle_failure(Caller& caller, Time now, LoadStats& stats) {
  const std::string& server = connections_[caller.server * kConnectionsPerServer]->name();
  client::AttemptError failure = client::to_attempt_error(caller.status, server);
  if (failure.delivery == client::Delivery::answered && !failure.is_foreign) {
    affinity_.on_response(caller.server);
  } else {
    affinity_.on_failure(caller.server, now);
  }
  // gRPC's message for a failed connection is a long list of addresses, so replace it.
  const bool has_no_connection =
      failure.delivery == client::Delivery::uncertain && failure.error.code == base::Code::unavailable;
  stats.last_error =
      fmt::format("{}: {}", server, has_no_connection ? "no connection" : failure.error.message);
  if (!caller.retry) {
    caller.retry.emplace(
        client::FailoverState(options_.servers.size(),
                              {.deadline = caller.started + options_.timeout, .unreachable_timeout = {}}),
        client::WriteOutcomeTracker(false, unix_ms() + clock_offset_ms_));
  }
  client::FailoverState& failover = caller.retry->state;
  failover.begin_attempt(caller.server);
  failure = failover.record_failure(std::move(failure), false, now);
  bool should_retry = client::is_retryable(failure);
  if (!caller.is_read) {
    const client::RetryDecision next = caller.retry->tracker.on_error(failure);
    should_retry = next != client::RetryDecision::stop;
    if (next == client::RetryDecision::retry_with_new_id) {
      clock_offset_ms_ = failure.error.server_time_unix_ms - unix_ms();
      caller.send_request.set_request_id(new_request_id());
    }
  }
  const auto retry_at =
      failover.next_attempt_time(now, std::chrono::milliseconds(failure.error.retry_after_ms));
  if (should_retry && retry_at) {
    ++stats.retries;
    retries_.emplace(*retry_at, &caller);
    return;
  }
  OperationStats& operation_stats = caller.is_read ? stats.reads : stats.sends;
  ++operation_stats.errors;
  // Record the latency of a timeout, but not of a refusal, which would look like a fast response.
  if (should_retry) {
    operation_stats.latencies.add(now - caller.latency_start);
  }
  finish_operation(caller, now, stats);
}

void LoadGenerator::Engine::finish_operation(Caller& caller, Time now, LoadStats& stats) {
  caller.retry.reset();
  --busy_count_;
  if (!schedule_ && may_start()) {
    start_operation(caller, now, now, stats);
  } else {
    idle_callers_.push_back(&caller);
  }
}

LoadGenerator::LoadGenerator(LoadOptions options) : engine_(std::make_unique<Engine>(std::move(options))) {}
LoadGenerator::~LoadGenerator() = default;

void LoadGenerator::run_until(Time until, LoadStats& stats) { engine_->run_until(until, stats); }
bool LoadGenerator::drain_until(Time until, LoadStats& stats) { return engine_->drain_until(until, stats); }
bool LoadGenerator::is_finished() const { return engine_->is_finished(); }
void LoadGenerator::cancel_remaining(LoadStats& stats) { engine_->cancel_remaining(stats); }
void LoadGenerator::send_all_to(std::string name) { engine_->send_all_to(std::move(name)); }

}  // namespace parley::load
