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

constexpr std::size_t kDefaultClients = 64;
// The default number of clients for a benchmark at a fixed rate. In that mode the number of clients does not
// set the load, and only limits how many operations can be in progress.
constexpr std::size_t kMaxInFlight = 4'096;
constexpr milliseconds kTimeSlice{50};
constexpr milliseconds kMetricsTimeout{5'000};
// Gaps between acknowledgements are recorded if they are at least this long, because a change of leader may
// have caused them. If the value of --over is smaller, that value is the threshold instead.
constexpr milliseconds kMinRecordedGap{5};
// The number of messages that one read fetches. It must equal kPageSize in load/load_generator.cc.
constexpr std::size_t kMessagesPerRead = 20;
// How long the end of a benchmark waits to learn which node leads. After Ctrl-C, this short time also
// replaces the usual timeout for reading the metrics.
constexpr milliseconds kFinalWait{1'000};
// How long operations in progress may continue after Ctrl-C. This is enough for one attempt at another node.
constexpr milliseconds kDrainTimeout{3'000};

std::chrono::nanoseconds to_nanoseconds(double seconds) {
  return std::chrono::duration_cast<std::chrono::nanoseconds>(std::chrono::duration<double>(seconds));
}

// Produces the progress text, such as "6,712 per second, p99 30.1 ms, 0 errors", once a second.
class LiveProgress {
 public:
  explicit LiveProgress(steady_clock::time_point began) : since_(began) {}

  // Returns the text for the progress line, or nullopt if the line was updated less than a second ago.
  std::optional<std::string> next(const load::LoadStats& figures, steady_clock::time_point now) {
    const std::chrono::duration<double> elapsed = now - since_;
    if (elapsed < std::chrono::seconds(1)) {
      return std::nullopt;
    }
    const load::OperationStats all = figures.all();
    const double rate_per_s = static_cast<double>(all.acknowledged - acknowledged_before_) / elapsed.count();
    since_ = now;
    acknowledged_before_ = all.acknowledged;
    const auto open_gap = figures.gaps.current_gap(now).length();
    const std::string speed = open_gap > std::chrono::seconds(1)
                                  ? "no response for " + format_duration(open_gap)
                                  : format_rate(rate_per_s) + " per second";
    return fmt::format("{}, p99 {}, {} errors", speed, format_duration(all.latencies.quantile(0.99)),
                       format_count(all.errors));
  }

 private:
  steady_clock::time_point since_;
  std::uint64_t acknowledged_before_ = 0;
};

}  // namespace

Measurement::Measurement(const CliContext& context, const BenchOptions& options, const BenchFixture& fixture,
                         Progress& progress)
    : context_(context), options_(options), fixture_(fixture), progress_(progress) {}

bool Measurement::is_interrupted() const {
  return progress_.interrupt_handler().stop_token().stop_requested();
}

load::LoadOptions Measurement::load_options() const {
  const bool has_rate = options_.rate_per_s > 0;
  return {.servers = fixture_.client_options().servers,
          .tls = fixture_.client_options().tls,
          .accounts = fixture_.accounts(),
          .clients = options_.clients > 0 ? options_.clients
                     : has_rate           ? kMaxInFlight
                                          : kDefaultClients,
          .rate_per_s = has_rate ? std::optional(options_.rate_per_s) : std::nullopt,
          .body_size_bytes = options_.body_size_bytes,
          .reads_percent = static_cast<unsigned>(options_.reads_percent),
          .stale_reads = options_.stale,
          .timeout = context_.timeout()};
}

std::optional<base::Error> Measurement::prefill_conversations() const {
  progress_.set_text("writing the messages to read");
  load::LoadOptions options = load_options();
  const std::size_t accounts = options.accounts.size();
  options.clients = kDefaultClients;
  options.rate_per_s.reset();
  options.reads_percent = 0;
  // Send two pages of messages for each pair of accounts. Two pages is only the average, because recipients
  // are chosen at random. Still, almost every conversation gets at least one full page.
  options.max_operations = 2 * kMessagesPerRead * accounts * (accounts - 1) / 2;
  load::LoadGenerator load(std::move(options));
  load::LoadStats figures(steady_clock::now());
  while (!load.is_finished() && !is_interrupted()) {
    load.run_until(steady_clock::now() + kTimeSlice, figures);
  }
  if (figures.sends.errors == 0) {
    return std::nullopt;
  }
  return base::refused(base::Code::unavailable, "NO_ANSWER", figures.last_error);
}

std::optional<base::Error> Measurement::open_watches() {
  progress_.set_text("opening the watches");
  watchers_ = std::make_unique<load::WatcherPool>(
      load::WatcherPoolOptions{.servers = fixture_.client_options().servers,
                               .tls = fixture_.client_options().tls,
                               .accounts = fixture_.accounts(),
                               .streams = options_.watchers});
  const Time deadline = steady_clock::now() + context_.timeout();
  while (!watchers_->wait_served(kTimeSlice) && !is_interrupted()) {
    if (steady_clock::now() >= deadline) {
      const load::WatcherStats seen = watchers_->stats();
      return base::refused(base::Code::unavailable, "NO_ANSWER",
                           fmt::format("only {} of {} watches could be opened; last error: {}", seen.served,
                                       options_.watchers, seen.last_loss_reason));
    }
  }
  return std::nullopt;
}

void Measurement::load_until(load::LoadGenerator& load, Time end, load::LoadStats& figures,
                             const std::function<void()>& after_slice) const {
  while (steady_clock::now() < end && !is_interrupted()) {
    load.run_until(std::min(end, steady_clock::now() + kTimeSlice), figures);
    after_slice();
  }
}

std::expected<BenchReport, base::Error> Measurement::run() {
  std::optional<base::Error> error;
  if (options_.kind == BenchKind::watch) {
    error = open_watches();
  } else if (options_.reads_percent > 0) {
    error = prefill_conversations();
  }
  if (error) {
    return std::unexpected(*std::move(error));
  }
  load::LoadOptions options = load_options();
  if (watchers_) {
    options.on_sent = [this](const load::AcknowledgedSend& sent) { watchers_->on_sent(sent); };
  }
  BenchReport report;
  report.command = options_.name;
  report.clients = options.clients;
  report.servers = options.servers.size();
  report.nodes = fixture_.nodes().size();
  report.rate_per_s = options.rate_per_s;
  report.body_size_bytes = options.body_size_bytes;

  load::LoadGenerator load(std::move(options));
  progress_.set_text("warming up");
  if (options_.warmup_seconds > 0) {
    load::LoadStats warmup_figures(steady_clock::now());
    load_until(load, steady_clock::now() + to_nanoseconds(options_.warmup_seconds), warmup_figures, [] {});
  }
  if (is_interrupted()) {
    return std::unexpected(
        base::refused(base::Code::cancelled, "INTERRUPTED", "interrupted before the measurement began"));
  }
  measure(load, report);
  return report;
}

void Measurement::measure(load::LoadGenerator& load, BenchReport& report) {
  std::unique_ptr<load::LeaderPoller> leaders;
  OutageDetector outages(to_nanoseconds(options_.min_outage_ms / 1'000));
  if (options_.kind == BenchKind::failover) {
    leaders = std::make_unique<load::LeaderPoller>(fixture_.client_options());
    report.outages.emplace();
  }
  if (watchers_) {
    watchers_->reset_latencies();
    connection_losses_before_ = watchers_->stats().lost;
  }
  const auto read_cpu = [this] {
    return std::async(std::launch::async, load::read_cpu_times, fixture_.nodes(),
                      is_interrupted() ? kFinalWait : kMetricsTimeout);
  };
  auto cpu_before = read_cpu();
  const Time began = steady_clock::now();
  load::LoadStats figures(load::GapTracker(
      began,
      std::min<std::chrono::nanoseconds>(kMinRecordedGap, to_nanoseconds(options_.min_outage_ms / 1'000))));
  LiveProgress line(began);
  progress_.set_text("measuring");
  const Time end = options_.seconds > 0 ? began + to_nanoseconds(options_.seconds) : Time::max();
  load_until(load, end, figures, [&] {
    const std::vector<load::Gap> gaps = figures.gaps.take_long_gaps();
    if (leaders) {
      outages.add(gaps);
      const auto latest_leader = leaders->latest();
      report_outages(outages.take_completed(latest_leader, figures.gaps.current_gap(steady_clock::now())),
                     report);
    }
    if (auto text = line.next(figures, steady_clock::now())) {
      progress_.set_text(*std::move(text));
    }
  });
  const Time ended = steady_clock::now();
  auto cpu_after = read_cpu();
  if (leaders) {
    report_outages(
        outages.take_completed(leaders->latest_after(ended, kFinalWait), figures.gaps.current_gap(ended)),
        report);
    report_outages(outages.finish(figures.gaps.current_gap(ended)), report);
  }
  report.duration = ended - began;
  report.longest_gap = figures.gaps.longest(ended);
  report.sends = std::move(figures.sends);
  report.reads = std::move(figures.reads);
  report.retries = figures.retries;
  report.last_error = figures.last_error;
  drain(load, report);
  report.cpu = load::cpu_time_between(cpu_before.get(), cpu_after.get());
}

// Waits for the operations that are still in progress. They count towards the report's latencies and errors,
// but not towards its throughput.
void Measurement::drain(load::LoadGenerator& load, BenchReport& report) const {
  load::LoadStats late(steady_clock::now());
  progress_.set_text("waiting for the last responses");
  std::optional<Time> give_up_at;
  while (!load.drain_until(steady_clock::now() + kTimeSlice, late)) {
    if (is_interrupted() && !give_up_at) {
      give_up_at = steady_clock::now() + kDrainTimeout;
    }
    if (give_up_at && steady_clock::now() >= *give_up_at) {
      load.cancel_remaining(late);
    }
  }
  report.sends.errors += late.sends.errors;
  report.sends.latencies.add(late.sends.latencies);
  report.reads.errors += late.reads.errors;
  report.reads.latencies.add(late.reads.latencies);
  report.retries += late.retries;
  report.not_started = late.not_started;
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
  const Time deadline = steady_clock::now() + std::max(is_interrupted() ? kFinalWait : context_.timeout(),
                                                       load::kDefaultSilenceLimit + 2 * kFinalWait);
  while (!watchers_->wait_delivered(kTimeSlice) && steady_clock::now() < deadline) {
  }
  const load::DeliveryTracker deliveries = watchers_->deliveries();
  const load::WatcherStats seen = watchers_->stats();
  return {.watchers = options_.watchers,
          .events = deliveries.events(),
          .missing = deliveries.missing(),
          .duplicated = seen.repeated,
          .foreign = seen.foreign,
          .resyncs = seen.resyncs,
          .connection_losses = seen.lost - connection_losses_before_,
          .disconnected = options_.watchers - std::min<std::size_t>(seen.served, options_.watchers),
          .last_connection_error = seen.last_loss_reason,
          .latency_to_each = deliveries.from_send(),
          .latency_to_last = deliveries.from_send_to_last()};
}

void Measurement::report_outages(const std::vector<Outage>& outages, BenchReport& report) const {
  for (const Outage& outage : outages) {
    report.outages->push_back(outage);
    progress_.print_notice(context_.json() ? fmt::format(R"({{"interruption":{}}})", to_json(outage))
                                           : describe(outage));
  }
}

}  // namespace parley::cli
