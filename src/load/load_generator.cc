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
#include "client/grpc_error.h"
#include "client/retry_state.h"
#include "client/write_outcome_tracker.h"
#include "load/rate_schedule.h"
#include "load/server_affinity.h"

namespace parley::load {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds kFirstAttempt{2'000};  // Doubles with each retry.
constexpr std::size_t kConnectionsPerServer = 2;
constexpr std::int32_t kPageSize = 20;

std::int64_t unix_ms() {
  return std::chrono::duration_cast<std::chrono::milliseconds>(
             std::chrono::system_clock::now().time_since_epoch())
      .count();
}

// The retry state of an operation. It is created only when the first attempt fails.
struct Trouble {
  client::Attempts attempts;
  client::WriteProgress progress;
};

// One simulated client, and its current operation if it has one.
struct Caller {
  std::size_t number = 0;
  std::size_t home = 0;
  std::size_t server = 0;
  std::size_t sender = 0;
  std::size_t recipient = 0;
  bool is_read = false;
  bool is_in_flight = false;
  Clock::time_point begun;
  Clock::time_point counts_from;  // See RateSchedule::take().
  std::optional<Trouble> trouble;

  // Reused from one operation to the next, to avoid allocations.
  v1::SendMessageRequest send;
  v1::SendMessageResponse sent;
  v1::ListMessagesRequest list;
  v1::ListMessagesResponse listed;
  grpc::Status status;
  std::optional<grpc::ClientContext> context;
  std::unique_ptr<grpc::ClientAsyncResponseReader<v1::SendMessageResponse>> sending;
  std::unique_ptr<grpc::ClientAsyncResponseReader<v1::ListMessagesResponse>> listing;
};

}  // namespace

class Load::Engine {
 public:
  explicit Engine(LoadOptions options);
  ~Engine();
  Engine(const Engine&) = delete;
  Engine& operator=(const Engine&) = delete;

  void run_until(Time until, Figures& figures);
  bool drain_until(Time until, Figures& figures);
  void give_up(Figures& figures);
  [[nodiscard]] bool is_over() const { return !may_begin() && busy_ == 0; }
  void send_all_to(std::string name) { recipient_ = std::move(name); }

 private:
  using Retry = std::pair<Time, Caller*>;

  [[nodiscard]] bool may_begin() const {
    return !is_draining_ && (!options_.most_operations || begun_ < *options_.most_operations);
  }
  [[nodiscard]] bool draw_read() { return random_() % 100 < options_.reads_percent; }
  [[nodiscard]] std::string new_request_id();

  // Starts the operations and retries that are due. Then waits for one response and handles it. The wait ends
  // early at `until`, or when the next operation or retry is due.
  void step(Time until, Figures& figures);
  [[nodiscard]] Time begin_due(Time now, Figures& figures);
  [[nodiscard]] Caller* free_caller();
  void begin(Caller& caller, Time now, Time counts_from, Figures& figures);
  void attempt(Caller& caller, Time now);
  void take_answer(Caller& caller, Figures& figures);
  void take_failure(Caller& caller, Time now, Figures& figures);
  void end(Caller& caller, Time now, Figures& figures);

  const LoadOptions options_;
  std::vector<std::string> authorizations_;  // The authorization header of each account.
  base::HostFinder hosts_;
  std::vector<std::unique_ptr<client::Connection>> connections_;
  Homes homes_;
  std::optional<Pace> pace_;
  std::mt19937_64 random_{std::random_device{}()};
  std::int64_t clock_offset_ms_ = 0;  // The cluster's time minus the local time, if the local clock is wrong.
  std::string recipient_;             // The recipient of all sends. Empty for random recipients.
  grpc::CompletionQueue queue_;
  std::vector<std::unique_ptr<Caller>> callers_;
  std::vector<Caller*> free_;
  std::priority_queue<Retry, std::vector<Retry>, std::greater<>> retries_;
  std::uint64_t begun_ = 0;
  std::size_t busy_ = 0;
  bool is_draining_ = false;
};

Load::Engine::Engine(LoadOptions options) : options_(std::move(options)), homes_(options_.servers.size()) {
  base::ensure(!options_.accounts.empty() && options_.clients > 0, "a load has accounts and clients");
  for (const Account& account : options_.accounts) {
    authorizations_.push_back("Bearer " + account.token);
  }
  for (const base::Address& address : options_.servers) {
    for (std::size_t i = 0; i < kConnectionsPerServer; ++i) {
      connections_.push_back(
          std::make_unique<client::Connection>(address, client::Keepalive(), hosts_, options_.tls));
    }
  }
}

Load::Engine::~Engine() {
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

std::string Load::Engine::new_request_id() {
  std::array<std::uint8_t, 10> bytes{};
  std::ranges::generate(bytes, [this] { return static_cast<std::uint8_t>(random_() & 0xffU); });
  return base::to_string(base::make_request_id(unix_ms() + clock_offset_ms_, bytes));
}

void Load::Engine::run_until(Time until, Figures& figures) {
  if (options_.rate_per_s && !pace_) {
    pace_.emplace(Clock::now(), *options_.rate_per_s);
  }
  if (busy_ > 0) {
    figures.gaps.waits(Clock::now());
  }
  while (Clock::now() < until && !is_over()) {
    step(until, figures);
  }
}

bool Load::Engine::drain_until(Time until, Figures& figures) {
  is_draining_ = true;
  const Time now = Clock::now();
  const bool are_all_busy = free_.empty() && callers_.size() == options_.clients;
  while (are_all_busy && pace_ && pace_->next() <= now) {
    ++figures.not_begun;
    (draw_read() ? figures.reads : figures.sends).latencies.add(now - pace_->take(now));
  }
  while (busy_ > 0 && Clock::now() < until) {
    step(until, figures);
  }
  is_draining_ = false;
  pace_.reset();
  return busy_ == 0;
}

void Load::Engine::give_up(Figures& figures) {
  const Time now = Clock::now();
  is_draining_ = true;
  const auto count = [&](Caller& caller) {
    Outcomes& outcomes = caller.is_read ? figures.reads : figures.sends;
    ++outcomes.errors;
    outcomes.latencies.add(now - caller.counts_from);
    if (figures.last_error.empty()) {
      figures.last_error = "no answer until the end";
    }
    end(caller, now, figures);
  };
  for (; !retries_.empty(); retries_.pop()) {
    count(*retries_.top().second);
  }
  std::size_t cancelled = 0;
  for (const auto& caller : callers_) {
    if (caller->is_in_flight) {
      caller->context->TryCancel();
      count(*caller);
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

void Load::Engine::step(Time until, Figures& figures) {
  const Time wake_at = std::min(until, begin_due(Clock::now(), figures));
  void* tag = nullptr;
  bool ok = false;
  if (queue_.AsyncNext(&tag, &ok, client::to_grpc_deadline(wake_at)) == grpc::CompletionQueue::GOT_EVENT) {
    take_answer(*static_cast<Caller*>(tag), figures);
  }
}

// Starts the retries and new operations that are due. Returns when the next of them will be due.
Load::Time Load::Engine::begin_due(Time now, Figures& figures) {
  while (!retries_.empty() && retries_.top().first <= now) {
    Caller* const caller = retries_.top().second;
    retries_.pop();
    attempt(*caller, now);
  }
  const Time next_retry = retries_.empty() ? Time::max() : retries_.top().first;
  while (may_begin() && (!pace_ || pace_->next() <= now)) {
    Caller* const caller = free_caller();
    if (caller == nullptr) {
      return next_retry;  // All clients are busy until a response arrives.
    }
    begin(*caller, now, pace_ ? pace_->take(now) : now, figures);
  }
  return may_begin() && pace_ ? std::min(next_retry, pace_->next()) : next_retry;
}

Caller* Load::Engine::free_caller() {
  if (free_.empty() && callers_.size() < options_.clients) {
    Caller& caller = *callers_.emplace_back(std::make_unique<Caller>());
    caller.number = callers_.size() - 1;
    caller.send.set_body(std::string(options_.body_size_bytes, static_cast<char>('a' + caller.number % 26)));
    caller.list.set_newest_first(true);
    caller.list.set_page_size(kPageSize);
    caller.list.set_stale(options_.stale_reads);
    free_.push_back(&caller);
  }
  if (free_.empty()) {
    return nullptr;
  }
  Caller* const caller = free_.back();
  free_.pop_back();
  return caller;
}

void Load::Engine::begin(Caller& caller, Time now, Time counts_from, Figures& figures) {
  // At a fixed rate, a few clients may perform all operations. In that mode, choose the server and the
  // account by the operation's number instead of the client's, so that the load is still spread evenly.
  const std::size_t turn = pace_ ? static_cast<std::size_t>(begun_) : caller.number;
  const std::size_t accounts = options_.accounts.size();
  caller.home = turn % options_.servers.size();
  caller.sender = turn % accounts;
  caller.recipient = accounts == 1 ? 0 : (caller.sender + 1 + random_() % (accounts - 1)) % accounts;
  caller.is_read = draw_read();
  const std::string& other = options_.accounts[caller.recipient].name;
  if (caller.is_read) {
    caller.list.set_peer(other);
  } else {
    caller.send.set_recipient(recipient_.empty() ? other : recipient_);
    caller.send.set_request_id(new_request_id());
  }
  caller.begun = now;
  caller.counts_from = counts_from;
  figures.gaps.waits(counts_from);
  ++begun_;
  ++busy_;
  attempt(caller, now);
}

void Load::Engine::attempt(Caller& caller, Time now) {
  const auto avoid = caller.trouble ? caller.trouble->attempts.last_server() : std::nullopt;
  const int made = caller.trouble ? caller.trouble->attempts.made() : 0;
  caller.server = homes_.choose(caller.home, avoid, now);
  caller.context.emplace();
  caller.context->AddMetadata("authorization", authorizations_[caller.sender]);
  const Time deadline =
      std::min(now + kFirstAttempt * (1 << std::min(made, 5)), caller.begun + options_.timeout);
  caller.context->set_deadline(client::to_grpc_deadline(deadline));
  // Spread the clients of a server evenly over the connections to that server.
  const std::size_t connection = caller.number / options_.servers.size() % kConnectionsPerServer;
  const auto stub = connections_[caller.server * kConnectionsPerServer + connection]->messages();
  if (caller.is_read) {
    caller.listing = stub->AsyncListMessages(&*caller.context, caller.list, &queue_);
    caller.listing->Finish(&caller.listed, &caller.status, &caller);
  } else {
    caller.sending = stub->AsyncSendMessage(&*caller.context, caller.send, &queue_);
    caller.sending->Finish(&caller.sent, &caller.status, &caller);
  }
  caller.is_in_flight = true;
}

void Load::Engine::take_answer(Caller& caller, Figures& figures) {
  const Time now = Clock::now();
  caller.is_in_flight = false;
  if (!caller.status.ok()) {
    take_failure(caller, now, figures);
    return;
  }
  homes_.on_answer(caller.server);
  Outcomes& outcomes = caller.is_read ? figures.reads : figures.sends;
  ++outcomes.acknowledged;
  outcomes.latencies.add(now - caller.counts_from);
  figures.gaps.acknowledged(now, busy_ > 1);
  if (options_.on_sent && !caller.is_read) {
    options_.on_sent({.sender = caller.sender,
                      .recipient = caller.recipient,
                      .position = caller.sent.position(),
                      .begun = caller.counts_from,
                      .acknowledged = now});
  }
  end(caller, now, figures);
}

void Load::Engine::take_failure(Caller& caller, Time now, Figures& figures) {
  const std::string& server = connections_[caller.server * kConnectionsPerServer]->name();
  client::AttemptError failure = client::to_attempt_error(caller.status, server);
  if (failure.reached == client::Reached::answered && !failure.is_stranger) {
    homes_.on_answer(caller.server);
  } else {
    homes_.on_failure(caller.server, now);
  }
  // gRPC's message for a failed connection is a long list of addresses, so replace it.
  const bool has_no_connection =
      failure.reached == client::Reached::maybe && failure.error.code == base::Code::unavailable;
  figures.last_error =
      fmt::format("{}: {}", server, has_no_connection ? "no connection" : failure.error.message);
  if (!caller.trouble) {
    caller.trouble.emplace(
        client::Attempts(options_.servers.size(),
                         {.deadline = caller.begun + options_.timeout, .nobody_after = {}}),
        client::WriteProgress(false, unix_ms() + clock_offset_ms_));
  }
  client::Attempts& attempts = caller.trouble->attempts;
  attempts.begin(caller.server);
  failure = attempts.failed(std::move(failure), false, now);
  bool is_worth_it = client::is_worth_another_attempt(failure);
  if (!caller.is_read) {
    const client::Next next = caller.trouble->progress.on_error(failure);
    is_worth_it = next != client::Next::stop;
    if (next == client::Next::again_with_new_id) {
      clock_offset_ms_ = failure.error.server_time_unix_ms - unix_ms();
      caller.send.set_request_id(new_request_id());
    }
  }
  const auto at = attempts.next(now, std::chrono::milliseconds(failure.error.retry_after_ms));
  if (is_worth_it && at) {
    ++figures.retries;
    retries_.emplace(*at, &caller);
    return;
  }
  Outcomes& outcomes = caller.is_read ? figures.reads : figures.sends;
  ++outcomes.errors;
  // Record the latency of a timeout, but not of a refusal, which would look like a fast response.
  if (is_worth_it) {
    outcomes.latencies.add(now - caller.counts_from);
  }
  end(caller, now, figures);
}

void Load::Engine::end(Caller& caller, Time now, Figures& figures) {
  caller.trouble.reset();
  --busy_;
  if (!pace_ && may_begin()) {
    begin(caller, now, now, figures);
  } else {
    free_.push_back(&caller);
  }
}

Load::Load(LoadOptions options) : engine_(std::make_unique<Engine>(std::move(options))) {}
Load::~Load() = default;

void Load::run_until(Time until, Figures& figures) { engine_->run_until(until, figures); }
bool Load::drain_until(Time until, Figures& figures) { return engine_->drain_until(until, figures); }
bool Load::is_over() const { return engine_->is_over(); }
void Load::give_up(Figures& figures) { engine_->give_up(figures); }
void Load::send_all_to(std::string name) { engine_->send_all_to(std::move(name)); }

}  // namespace parley::load
