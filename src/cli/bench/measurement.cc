#include "cli/bench/measurement.h"

#include <fmt/format.h>

#include <algorithm>
#include <future>
#include <utility>

#include "cli/bench/number_format.h"
#include "cli/terminal/output.h"
#include "load/leader_poller.h"
#include "load/node_cpu.h"

namespace parley::cli {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr std::size_t kClients = 64;
// The number of clients at a fixed rate. There it only limits how many operations can be in progress.
constexpr std::size_t kMostUnderWay = 4'096;
constexpr milliseconds kSlice{50};
constexpr milliseconds kMetricsPatience{5'000};
// Gaps from this length on are kept, because a change of leader may have caused them.
constexpr milliseconds kNotable{5};
constexpr std::size_t kPage = 20;  // The number of messages that one read fetches.
// How long to wait at the end for the leader's identity, and after Ctrl-C also for metrics and pending
// events.
constexpr milliseconds kLastWord{1'000};
// How long operations in progress may continue after Ctrl-C. This is enough for one attempt at another node.
constexpr milliseconds kLastAnswers{3'000};

std::chrono::nanoseconds to_nanoseconds(double seconds) {
  return std::chrono::duration_cast<std::chrono::nanoseconds>(std::chrono::duration<double>(seconds));
}

// Produces the progress text, such as "6,712 a second, p99 30.1 ms, 0 errors", once a second.
class LiveLine {
 public:
  explicit LiveLine(steady_clock::time_point began) : since_(began) {}

  // Returns the new text, or nullopt if less than a second has passed since the last one.
  std::optional<std::string> next(const load::Figures& figures, steady_clock::time_point now) {
    const std::chrono::duration<double> past = now - since_;
    if (past < std::chrono::seconds(1)) {
      return std::nullopt;
    }
    const load::Outcomes all = figures.all();
    const double rate_per_s = static_cast<double>(all.acknowledged - before_) / past.count();
    since_ = now;
    before_ = all.acknowledged;
    const auto silence = figures.gaps.open(now).length();
    const std::string speed = silence > std::chrono::seconds(1) ? "no answer for " + duration_text(silence)
                                                                : rate_text(rate_per_s) + " a second";
    return fmt::format("{}, p99 {}, {} errors", speed, duration_text(all.latencies.quantile(0.99)),
                       count_text(all.errors));
  }

 private:
  steady_clock::time_point since_;
  std::uint64_t before_ = 0;
};

}  // namespace

Measurement::Measurement(const Session& session, const BenchOptions& options, const Ground& ground,
                         Progress& progress)
    : session_(session), options_(options), ground_(ground), progress_(progress) {}

bool Measurement::is_interrupted() const { return progress_.interruption().stop_token().stop_requested(); }

load::LoadOptions Measurement::load_options() const {
  const bool has_rate = options_.rate_per_s > 0;
  return {.servers = ground_.client_options().servers,
          .tls = ground_.client_options().tls,
          .accounts = ground_.accounts(),
          .clients = options_.clients > 0 ? options_.clients
                     : has_rate           ? kMostUnderWay
                                          : kClients,
          .rate_per_s = has_rate ? std::optional(options_.rate_per_s) : std::nullopt,
          .body_size_bytes = options_.body_size_bytes,
          .reads_percent = static_cast<unsigned>(options_.reads_percent),
          .stale_reads = options_.stale,
          .timeout = session_.timeout()};
}

std::optional<base::Error> Measurement::write_first_messages() const {
  progress_.set("writing what is to be read");
  load::LoadOptions options = load_options();
  const std::size_t accounts = options.accounts.size();
  options.clients = kClients;
  options.rate_per_s.reset();
  options.reads_percent = 0;
  // Recipients are chosen at random. With two pages per conversation on average, almost every conversation
  // gets a full page.
  options.most_operations = 2 * kPage * accounts * (accounts - 1) / 2;
  load::Load load(std::move(options));
  load::Figures figures(steady_clock::now());
  while (!load.is_over() && !is_interrupted()) {
    load.run_until(steady_clock::now() + kSlice, figures);
  }
  if (figures.sends.errors == 0) {
    return std::nullopt;
  }
  return base::refused(base::Code::unavailable, "NO_ANSWER", figures.last_error);
}

std::optional<base::Error> Measurement::open_watches() {
  progress_.set("opening the watches");
  watchers_ =
      std::make_unique<load::Watchers>(load::WatchersOptions{.servers = ground_.client_options().servers,
                                                             .tls = ground_.client_options().tls,
                                                             .accounts = ground_.accounts(),
                                                             .streams = options_.watchers,
                                                             .server = {}});
  const Time deadline = steady_clock::now() + session_.timeout();
  while (!watchers_->wait_served(kSlice) && !is_interrupted()) {
    if (steady_clock::now() >= deadline) {
      const load::WatchersSeen seen = watchers_->seen();
      return base::refused(base::Code::unavailable, "NO_ANSWER",
                           fmt::format("{} of {} watches are open; the last that was not: {}", seen.served,
                                       options_.watchers, seen.last_loss));
    }
  }
  return std::nullopt;
}

void Measurement::load_until(load::Load& load, Time end, load::Figures& figures,
                             const std::function<void()>& after_slice) const {
  while (steady_clock::now() < end && !is_interrupted()) {
    load.run_until(std::min(end, steady_clock::now() + kSlice), figures);
    after_slice();
  }
}

std::expected<BenchReport, base::Error> Measurement::run() {
  std::optional<base::Error> error;
  if (options_.kind == BenchKind::watch) {
    error = open_watches();
  } else if (options_.reads_percent > 0) {
    error = write_first_messages();
  }
  if (error) {
    return std::unexpected(*std::move(error));
  }
  load::LoadOptions options = load_options();
  if (watchers_) {
    options.on_sent = [this](const load::Sent& sent) { watchers_->on_sent(sent); };
  }
  BenchReport report;
  report.command = options_.name;
  report.clients = options.clients;
  report.servers = options.servers.size();
  report.nodes = ground_.nodes().size();
  report.rate_per_s = options.rate_per_s;
  report.body_size_bytes = options.body_size_bytes;

  load::Load load(std::move(options));
  progress_.set("warming up");
  if (options_.warmup_seconds > 0) {
    load::Figures not_counted(steady_clock::now());
    load_until(load, steady_clock::now() + to_nanoseconds(options_.warmup_seconds), not_counted, [] {});
  }
  if (is_interrupted()) {
    return std::unexpected(base::refused(base::Code::cancelled, "INTERRUPTED", "nothing was measured yet"));
  }
  measure(load, report);
  return report;
}

void Measurement::measure(load::Load& load, BenchReport& report) {
  std::unique_ptr<load::LeaderWatch> leaders;
  Outages outages(to_nanoseconds(options_.over_ms / 1'000));
  if (options_.kind == BenchKind::failover) {
    leaders = std::make_unique<load::LeaderWatch>(ground_.client_options());
    report.outages.emplace();
  }
  if (watchers_) {
    watchers_->forget_latencies();
    lost_before_ = watchers_->seen().lost;
  }
  const auto read_cpu = [this] {
    return std::async(std::launch::async, load::read_cpu_times, ground_.nodes(),
                      is_interrupted() ? kLastWord : kMetricsPatience);
  };
  auto cpu_before = read_cpu();
  const Time began = steady_clock::now();
  load::Figures figures(load::Gaps(began, kNotable));
  LiveLine line(began);
  progress_.set("measuring");
  const Time end = options_.seconds > 0 ? began + to_nanoseconds(options_.seconds) : Time::max();
  load_until(load, end, figures, [&] {
    const std::vector<load::Gap> gaps = figures.gaps.take_notable();
    if (leaders) {
      outages.add(gaps);
      tell(outages.take(leaders->latest(), figures.gaps.open(steady_clock::now())), report);
    }
    if (auto text = line.next(figures, steady_clock::now())) {
      progress_.set(*std::move(text));
    }
  });
  const Time ended = steady_clock::now();
  auto cpu_after = read_cpu();
  if (leaders) {
    tell(outages.take(leaders->latest_after(ended, kLastWord), figures.gaps.open(ended)), report);
    tell(outages.finish(figures.gaps.open(ended)), report);
  }
  report.length = ended - began;
  report.longest_gap = figures.gaps.longest(ended);
  report.sends = std::move(figures.sends);
  report.reads = std::move(figures.reads);
  report.retries = figures.retries;
  report.last_error = figures.last_error;
  finish(load, report);
  report.cpu = load::cpu_time_between(cpu_before.get(), cpu_after.get());
}

// Waits for the operations that are still in progress. Their latencies and errors are included in the report,
// however long they take, but they do not count towards the throughput.
void Measurement::finish(load::Load& load, BenchReport& report) const {
  load::Figures late(steady_clock::now());
  progress_.set("waiting for the last answers");
  std::optional<Time> ends_at;
  while (!load.drain_until(steady_clock::now() + kSlice, late)) {
    if (is_interrupted() && !ends_at) {
      ends_at = steady_clock::now() + kLastAnswers;
    }
    if (ends_at && steady_clock::now() >= *ends_at) {
      load.give_up(late);
    }
  }
  report.sends.errors += late.sends.errors;
  report.sends.latencies.add(late.sends.latencies);
  report.reads.errors += late.reads.errors;
  report.reads.latencies.add(late.reads.latencies);
  report.retries += late.retries;
  report.not_begun = late.not_begun;
  if (!late.last_error.empty()) {
    report.last_error = late.last_error;
  }
  if (watchers_) {
    report.watch = watch_report();
  }
}

WatchReport Measurement::watch_report() const {
  // Wait long enough for the watches at a frozen node to time out and resume at another node. Otherwise their
  // events would wrongly be reported as missing.
  const Time deadline = steady_clock::now() + std::max(is_interrupted() ? kLastWord : session_.timeout(),
                                                       load::kMostSilence + 2 * kLastWord);
  while (!watchers_->wait_delivered(kSlice) && steady_clock::now() < deadline) {
  }
  const load::Deliveries deliveries = watchers_->deliveries();
  const load::WatchersSeen seen = watchers_->seen();
  return {.watchers = options_.watchers,
          .events = deliveries.events(),
          .missing = deliveries.missing(),
          .doubled = seen.repeated,
          .foreign = seen.foreign,
          .resyncs = seen.resyncs,
          .lost = seen.lost - lost_before_,
          .without_node = options_.watchers - std::min<std::size_t>(seen.served, options_.watchers),
          .last_loss = seen.last_loss,
          .to_each = deliveries.from_send(),
          .to_last = deliveries.from_send_to_last()};
}

void Measurement::tell(const std::vector<Outage>& outages, BenchReport& report) const {
  for (const Outage& outage : outages) {
    report.outages->push_back(outage);
    progress_.say(session_.json() ? fmt::format(R"({{"interruption":{}}})", to_json(outage))
                                  : describe(outage));
  }
}

}  // namespace parley::cli
