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

// This many streams start together. After that, each stream that opens starts one more.
constexpr std::size_t kBegunAtOnce = 200;
constexpr std::chrono::seconds kNamePatience{2};

}  // namespace

struct Watchers::State final : StreamOwner {
  boost::asio::io_context loop;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work{loop.get_executor()};
  std::vector<std::unique_ptr<WatchStream>> streams;
  std::size_t begun = 0;  // Used only on the loop's thread.
  std::size_t accounts = 0;
  std::optional<std::size_t> server;
  std::size_t servers = 0;
  mutable std::mutex mutex;
  mutable std::condition_variable changed;
  WatchersSeen seen;  // `mutex` guards this field and `deliveries`.
  Deliveries deliveries;
  std::jthread thread;

  void begin_next() {
    if (begun < streams.size()) {
      streams[begun]->start(server.value_or(begun) % servers);
      ++begun;
    }
  }
  [[nodiscard]] std::size_t streams_of(std::size_t account) const {
    return streams.size() / accounts + (account < streams.size() % accounts ? 1 : 0);
  }

  void on_served(std::optional<std::chrono::nanoseconds> since_lost) override {
    {
      const std::scoped_lock lock(mutex);
      ++seen.served;
      if (since_lost) {
        seen.resume_times.add(*since_lost);
      }
    }
    changed.notify_all();
    if (!since_lost) {
      begin_next();
    }
  }
  void on_event(std::uint64_t position) override {
    const std::scoped_lock lock(mutex);
    deliveries.on_event(position, std::chrono::steady_clock::now());
    changed.notify_all();
  }
  void on_wrong(StreamCheck::Verdict verdict) override {
    const std::scoped_lock lock(mutex);
    ++(verdict == StreamCheck::Verdict::repeated ? seen.repeated : seen.foreign);
  }
  void on_lost(bool was_served, const std::string& why) override {
    const std::scoped_lock lock(mutex);
    seen.served -= was_served ? 1 : 0;
    ++seen.lost;
    seen.last_loss = why;
  }
  void on_resync() override {
    const std::scoped_lock lock(mutex);
    ++seen.resyncs;
  }
  template <class Condition>
  bool wait(std::chrono::milliseconds limit, const Condition& condition) const {
    std::unique_lock lock(mutex);
    return changed.wait_for(lock, limit, condition);
  }
};

// static
bool Watchers::may_open(std::size_t streams) {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) {
    return false;
  }
  files.rlim_cur = files.rlim_max;
  ::setrlimit(RLIMIT_NOFILE, &files);
  return files.rlim_max >= streams + kOtherFiles;
}

Watchers::Watchers(const WatchersOptions& options) : state_(std::make_unique<State>()) {
  StreamTarget target{.servers = find_endpoints(options.servers, kNamePatience),
                      .account = {},
                      .token = {},
                      .most_silence = options.most_silence};
  if (options.tls) {
    target.tls = tls::Context::believing(*options.tls);
    target.names = options.servers;
  }
  for (std::size_t i = 0; i < options.streams; ++i) {
    const Account& account = options.accounts[i % options.accounts.size()];
    target.account = account.name;
    target.token = account.token;
    state_->streams.push_back(
        std::make_unique<WatchStream>(state_->loop, *state_, target, static_cast<std::uint32_t>(i + 1)));
  }
  state_->accounts = options.accounts.size();
  state_->server = options.server;
  state_->servers = options.servers.size();
  boost::asio::post(state_->loop, [state = state_.get()] {
    for (std::size_t i = 0; i < kBegunAtOnce; ++i) {
      state->begin_next();
    }
  });
  state_->thread = std::jthread([state = state_.get()] { state->loop.run(); });
}

Watchers::~Watchers() {
  boost::asio::post(state_->loop, [state = state_.get()] {
    for (const auto& stream : state->streams) {
      stream->stop();
    }
    state->work.reset();
  });
  state_->thread.join();
}

void Watchers::on_sent(const Sent& sent) {
  const std::size_t streams = state_->streams_of(sent.sender) +
                              (sent.recipient == sent.sender ? 0 : state_->streams_of(sent.recipient));
  const std::scoped_lock lock(state_->mutex);
  state_->deliveries.on_sent(sent.position, streams, sent.begun, sent.acknowledged);
  state_->changed.notify_all();
}

WatchersSeen Watchers::seen() const {
  const std::scoped_lock lock(state_->mutex);
  return state_->seen;
}

Deliveries Watchers::deliveries() const {
  const std::scoped_lock lock(state_->mutex);
  return state_->deliveries;
}

void Watchers::forget_latencies() {
  const std::scoped_lock lock(state_->mutex);
  state_->deliveries.forget_latencies();
}

bool Watchers::wait_served(std::chrono::milliseconds limit) const {
  return state_->wait(limit, [this] { return state_->seen.served >= state_->streams.size(); });
}

bool Watchers::wait_delivered(std::chrono::milliseconds limit) const {
  return state_->wait(limit, [this] { return state_->deliveries.missing() == 0; });
}

}  // namespace parley::load
