#include "load/watcher_pool.h"

#include <sys/resource.h>

#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/post.hpp>

#include <condition_variable>
#include <mutex>
#include <thread>
#include <utility>

#include "load/watch_stream.h"

namespace parley::load {
namespace {

// The maximum number of streams that have started but not yet received their first response. The pool starts
// this many streams together, and starts one more whenever a stream receives its first response.
constexpr std::size_t kMaxOpeningStreams = 200;
constexpr std::chrono::seconds kResolveTimeout{2};

}  // namespace

struct WatcherPool::State final : StreamObserver {
  boost::asio::io_context loop;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work{loop.get_executor()};
  std::vector<std::unique_ptr<WatchStream>> streams;
  std::size_t started = 0;  // Used only on the loop's thread.
  std::size_t account_count = 0;
  std::size_t server_count = 0;
  mutable std::mutex mutex;
  mutable std::condition_variable changed;
  WatcherStats stats;  // `mutex` guards this field and `deliveries`.
  DeliveryTracker deliveries;
  std::jthread thread;

  void start_next_stream() {
    if (started < streams.size()) {
      streams[started]->start(started % server_count);
      ++started;
    }
  }
  [[nodiscard]] std::size_t streams_of(std::size_t account) const {
    return streams.size() / account_count + (account < streams.size() % account_count ? 1 : 0);
  }

  void on_served(bool is_first) override {
    {
      const std::scoped_lock lock(mutex);
      ++stats.served;
    }
    changed.notify_all();
    if (is_first) {
      start_next_stream();
    }
  }
  void on_event(std::uint64_t position) override {
    const std::scoped_lock lock(mutex);
    deliveries.on_event(position, std::chrono::steady_clock::now());
    changed.notify_all();
  }
  void on_unexpected_event(StreamChecker::Verdict verdict) override {
    const std::scoped_lock lock(mutex);
    ++(verdict == StreamChecker::Verdict::repeated ? stats.repeated : stats.foreign);
  }
  void on_lost(bool was_served, const std::string& reason) override {
    const std::scoped_lock lock(mutex);
    stats.served -= was_served ? 1 : 0;
    ++stats.lost;
    stats.last_loss_reason = reason;
  }
  void on_resync() override {
    const std::scoped_lock lock(mutex);
    ++stats.resyncs;
  }
  template <class Condition>
  bool wait(std::chrono::milliseconds timeout, const Condition& condition) const {
    std::unique_lock lock(mutex);
    return changed.wait_for(lock, timeout, condition);
  }
};

// static
bool WatcherPool::raise_file_limit_for(std::size_t streams) {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) {
    return false;
  }
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);
  return files.rlim_max >= streams + kReservedDescriptors;
}

WatcherPool::WatcherPool(const WatcherPoolOptions& options) : state_(std::make_unique<State>()) {
  StreamTarget target{.servers = resolve_endpoints(options.servers, kResolveTimeout),
                      .account = {},
                      .token = {},
                      .silence_limit = options.silence_limit};
  if (options.tls) {
    target.tls = tls::Context::for_client(*options.tls);
    target.tls_names = options.servers;
  }
  for (std::size_t i = 0; i < options.streams; ++i) {
    const Account& account = options.accounts[i % options.accounts.size()];
    target.account = account.name;
    target.token = account.token;
    state_->streams.push_back(
        std::make_unique<WatchStream>(state_->loop, *state_, target, static_cast<std::uint32_t>(i + 1)));
  }
  state_->account_count = options.accounts.size();
  state_->server_count = options.servers.size();
  boost::asio::post(state_->loop, [state = state_.get()] {
    for (std::size_t i = 0; i < kMaxOpeningStreams; ++i) {
      state->start_next_stream();
    }
  });
  state_->thread = std::jthread([state = state_.get()] { state->loop.run(); });
}

WatcherPool::~WatcherPool() {
  boost::asio::post(state_->loop, [state = state_.get()] {
    for (const auto& stream : state->streams) {
      stream->stop();
    }
    state->work.reset();
  });
  state_->thread.join();
}

void WatcherPool::on_sent(const AcknowledgedSend& sent) {
  const std::size_t streams = state_->streams_of(sent.sender) +
                              (sent.recipient == sent.sender ? 0 : state_->streams_of(sent.recipient));
  const std::scoped_lock lock(state_->mutex);
  state_->deliveries.on_sent(sent.position, streams, sent.started, sent.acknowledged);
  state_->changed.notify_all();
}

WatcherStats WatcherPool::stats() const {
  const std::scoped_lock lock(state_->mutex);
  return state_->stats;
}

DeliveryTracker WatcherPool::deliveries() const {
  const std::scoped_lock lock(state_->mutex);
  return state_->deliveries;
}

void WatcherPool::reset_latencies() {
  const std::scoped_lock lock(state_->mutex);
  state_->deliveries.reset_latencies();
}

bool WatcherPool::wait_served(std::chrono::milliseconds timeout) const {
  return state_->wait(timeout, [this] { return state_->stats.served >= state_->streams.size(); });
}

bool WatcherPool::wait_delivered(std::chrono::milliseconds timeout) const {
  return state_->wait(timeout, [this] { return state_->deliveries.missing() == 0; });
}

}  // namespace parley::load
