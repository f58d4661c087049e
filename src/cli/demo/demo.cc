#include "cli/demo/demo.h"

#include <fmt/format.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <future>
#include <memory>
#include <optional>
#include <stop_token>
#include <tuple>
#include <utility>

#include "cli/demo/action_runner.h"
#include "cli/demo/auto_script.h"
#include "cli/demo/dashboard.h"
#include "cli/demo/data_folder.h"
#include "cli/demo/local_cluster.h"
#include "cli/demo/screen.h"
#include "cli/demo/status_poller.h"
#include "cli/demo/timeline.h"
#include "cli/demo/workload.h"
#include "cli/process/signal_fd.h"
#include "cli/terminal/output.h"

namespace parley::demo {
namespace {

using cli::ExitCode;
using std::chrono::milliseconds;
using std::chrono::steady_clock;

constexpr std::chrono::seconds kNoticeDuration{4};
constexpr std::chrono::seconds kShutdownTimeout{15};
constexpr std::chrono::seconds kCatchUpTimeout{60};

// The phases of a demo, in order. `recovering` undoes all faults, and `verifying` checks the messages at
// every node.
enum class Phase : std::uint8_t { starting, running, recovering, verifying, stopping, finished };

template <class T>
bool is_ready(const std::future<T>& future) {
  return future.valid() && future.wait_for(std::chrono::seconds(0)) == std::future_status::ready;
}

class Demo {
 public:
  Demo(const DemoOptions& options, const cli::SignalFd& signals, LocalCluster& cluster,
       std::optional<Script> script)
      : options_(options),
        signals_(signals),
        cluster_(cluster),
        actions_(cluster),
        script_(std::move(script)) {
    if (Screen::is_supported() && !options.json) {
      screen_.emplace();
    }
  }
  ~Demo() { stop_.request_stop(); }
  Demo(const Demo&) = delete;
  Demo& operator=(const Demo&) = delete;

  ExitCode run();
  [[nodiscard]] const std::optional<Verdict>& verdict() const { return verdict_; }
  [[nodiscard]] const std::string& failure() const { return failure_; }
  [[nodiscard]] const Timeline& timeline() const { return timeline_; }

 private:
  void wait(Time until);
  void handle_signals();
  void read_keys();
  void handle_key(char key);
  void perform(Action action);
  void add_event(TimelineEvent event);
  void advance_phase();
  void recover_nodes();
  void run_script();
  void begin_shutdown();
  void abort_demo(const std::string& reason);
  void show_notice(std::string text);
  void refresh_output();
  [[nodiscard]] std::vector<base::Address> client_addresses() const;
  [[nodiscard]] Dashboard build_dashboard(std::size_t columns) const;
  [[nodiscard]] std::pair<std::string, bool> banner() const;
  [[nodiscard]] std::string hint() const;

  const DemoOptions& options_;
  const cli::SignalFd& signals_;
  LocalCluster& cluster_;
  ActionRunner actions_;
  std::optional<Script> script_;
  const Time started_at_ = steady_clock::now();
  Phase phase_ = Phase::starting;
  Time phase_since_ = started_at_;
  Time now_ = started_at_;
  Timeline timeline_{started_at_};
  int selected_node_ = 0;
  std::string notice_;
  Time notice_at_{};
  Time printed_at_{};
  std::string failure_;  // Why the demo was aborted, or the last unexpected node failure.
  std::optional<Verdict> verdict_;
  std::stop_source stop_;
  std::unique_ptr<Workload> workload_;
  std::unique_ptr<StatusPoller> poller_;
  std::future<std::expected<std::unique_ptr<Workload>, std::string>> workload_future_;
  std::future<std::expected<Verdict, std::string>> verdict_future_;
  std::optional<Screen> screen_;  // Declared last, so that the terminal is restored first.
};

ExitCode Demo::run() {
  if (auto started = cluster_.start_all(); !started) {
    failure_ = started.error();
    return ExitCode::unavailable;
  }
  const WorkloadOptions workload_options{.servers = client_addresses(), .rate_per_s = options_.rate_per_s};
  workload_future_ = std::async(std::launch::async, [workload_options, stop = stop_.get_token()] {
    return Workload::open(workload_options, stop);
  });
  while (phase_ != Phase::finished) {
    wait(now_ + kColumnDuration);
    now_ = steady_clock::now();
    handle_signals();
    read_keys();
    for (TimelineEvent& event : actions_.tick(poller_ ? poller_->latest() : Statuses(), now_)) {
      add_event(std::move(event));
    }
    advance_phase();
    refresh_output();
  }
  screen_.reset();
  if (!verdict_) {
    return ExitCode::unavailable;
  }
  return verdict_->is_clean() && failure_.empty() ? ExitCode::done : ExitCode::refused;
}

std::vector<base::Address> Demo::client_addresses() const {
  std::vector<base::Address> addresses;
  for (int node = 1; node <= cluster_.size(); ++node) {
    addresses.push_back(cluster_.addresses(node).client);
  }
  return addresses;
}

void Demo::wait(Time until) {
  std::array<pollfd, 2> fds = {pollfd{.fd = signals_.fd(), .events = POLLIN, .revents = 0},
                               pollfd{.fd = screen_ ? STDIN_FILENO : -1, .events = POLLIN, .revents = 0}};
  const auto left = std::chrono::ceil<milliseconds>(until - steady_clock::now());
  ::poll(fds.data(), fds.size(), static_cast<int>(std::max<milliseconds::rep>(left.count(), 0)));
  if ((fds[1].revents & (POLLHUP | POLLERR)) != 0) {
    abort_demo("the terminal was closed");
  }
}

void Demo::handle_signals() {
  while (const auto signal = signals_.take()) {
    if (*signal == SIGWINCH) {
      continue;
    }
    const bool is_graceful = *signal == SIGINT && phase_ == Phase::running;
    if (is_graceful) {
      begin_shutdown();
    } else {
      abort_demo("the demo was interrupted");
    }
  }
}

void Demo::read_keys() {
  while (screen_ && phase_ != Phase::finished) {
    const auto key = screen_->read_key();
    if (!key) {
      return;
    }
    if (*key == '\x1b') {  // Discard the whole escape sequence of an arrow key or a function key.
      while (screen_->read_key()) {
      }
      return;
    }
    handle_key(*key);
  }
}

void Demo::handle_key(char key) {
  if (phase_ != Phase::running) {
    return;
  }
  if (key >= '1' && key <= '0' + cluster_.size()) {
    selected_node_ = selected_node_ == key - '0' ? 0 : key - '0';
    return;
  }
  const auto action = action_for_key(key);
  if (action && (!script_ || *action == Action::quit)) {
    perform(*action);
  }
}

void Demo::perform(Action action) {
  if (action == Action::quit) {
    begin_shutdown();
    return;
  }
  auto event = actions_.perform(action, poller_->latest(), selected_node_, now_);
  if (!event) {
    show_notice("not done: " + event.error());
    if (script_ && script_->should_skip(now_)) {
      add_event({.time = now_, .text = notice_, .mark = {}});
      script_->advance(now_);
    }
    return;
  }
  if (action == Action::add) {
    poller_->add(client_addresses().back());
  }
  selected_node_ = 0;
  notice_.clear();
  add_event(*std::move(event));
  if (script_) {
    script_->advance(now_);
  }
}

void Demo::add_event(TimelineEvent event) {
  if (event.text.starts_with(kFailurePrefix) && phase_ != Phase::finished) {
    failure_ = event.text.substr(kFailurePrefix.size());
    if (phase_ == Phase::starting) {
      // Abort at once, because a new cluster cannot form if even one of its nodes has failed. If the demo
      // kept waiting for the cluster, it would report a timeout instead of the node's failure.
      abort_demo("the cluster did not start: " + failure_);
    }
  }
  timeline_.add(std::move(event));
  if (!screen_ && !options_.json) {
    cli::print_line(format_timeline_line(timeline_.lines().back()));
  }
}

// Starts the end of the demo. All nodes are brought back first, so that the messages can be verified at every
// node.
void Demo::begin_shutdown() {
  if (phase_ == Phase::running) {
    phase_ = Phase::recovering;
    phase_since_ = now_;
  }
}

void Demo::abort_demo(const std::string& reason) {
  if (phase_ == Phase::finished) {
    return;
  }
  stop_.request_stop();
  if (!verdict_) {
    failure_ = reason + "; the messages were not checked";
  }
  phase_ = Phase::finished;
}

void Demo::advance_phase() {
  if (phase_ == Phase::starting && is_ready(workload_future_)) {
    auto opened = workload_future_.get();
    if (!opened) {
      abort_demo(opened.error());
      return;
    }
    workload_ = *std::move(opened);
    poller_ = std::make_unique<StatusPoller>(client_addresses(), workload_->token());
    workload_->start();
    phase_ = Phase::running;
  } else if (phase_ == Phase::running) {
    timeline_.update_gaps(now_, [this](Time from, Time to) { return workload_->longest_gap(from, to); });
    run_script();
  } else if (phase_ == Phase::recovering && !actions_.is_restarting()) {
    recover_nodes();
  } else if (phase_ == Phase::verifying && is_ready(verdict_future_)) {
    auto result = verdict_future_.get();
    if (!result) {
      abort_demo(result.error());
      return;
    }
    verdict_ = *std::move(result);
    cluster_.request_stop_all();
    phase_ = Phase::stopping;
    phase_since_ = now_;
  } else if (phase_ == Phase::stopping &&
             (!cluster_.has_running_process() || now_ - phase_since_ > kShutdownTimeout)) {
    phase_ = Phase::finished;
  }
}

// Brings all nodes back, and starts the verification once every node that started without data has become a
// voter. After kCatchUpTimeout the verification starts anyway.
void Demo::recover_nodes() {
  if (auto started = cluster_.start_all(); !started) {
    abort_demo(started.error());
  } else if (!actions_.voter_tracker().joining_node() || now_ - phase_since_ > kCatchUpTimeout) {
    phase_ = Phase::verifying;
    verdict_future_ =
        std::async(std::launch::async, [this, nodes = client_addresses(), stop = stop_.get_token()] {
          return workload_->verify(nodes, stop);
        });
  }
}

void Demo::run_script() {
  if (!script_) {
    return;
  }
  const bool is_stable = !actions_.is_restarting() && !actions_.voter_tracker().joining_node() &&
                         leader_of(poller_->latest()) != 0 &&
                         workload_->longest_gap(now_ - milliseconds(300), now_) < milliseconds(300);
  if (const auto due = script_->due_action(now_, is_stable)) {
    perform(*due);
  }
}

void Demo::show_notice(std::string text) {
  notice_ = std::move(text);
  notice_at_ = now_;
}

// Returns the text of the status line, and whether it reports a problem.
std::pair<std::string, bool> Demo::banner() const {
  switch (phase_) {
    case Phase::starting:
      return {fmt::format("starting {} nodes ...", cluster_.size_in_words()), false};
    case Phase::recovering:
    case Phase::verifying:
      return {"restoring all nodes and checking every message (Ctrl-C: quit at once)", false};
    case Phase::stopping:
    case Phase::finished:
      return {"stopping all nodes ...", false};
    case Phase::running:
      break;
  }
  if (!notice_.empty() && now_ - notice_at_ < kNoticeDuration) {
    return {notice_, true};
  }
  if (actions_.is_restarting()) {
    return {fmt::format("restarting all {} nodes ...", cluster_.size_in_words()), false};
  }
  if (selected_node_ != 0) {
    return {fmt::format("node {}: k kills it, f freezes it, c cuts it off, w wipes it, b brings it back",
                        selected_node_),
            false};
  }
  const std::vector<int> voters = actions_.voter_tracker().voters();
  const auto unavailable_voters = std::ranges::count_if(voters, [this](int node) {
    return node > cluster_.size() || !cluster_.is_up(node) ||
           actions_.voter_tracker().membership(node) == Membership::joining;
  });
  if (2 * static_cast<std::size_t>(unavailable_voters) >= voters.size() && unavailable_voters != 0) {
    return {fmt::format("{} of {} voters are down: no majority, so writes wait until enough are back",
                        unavailable_voters, voters.size()),
            true};
  }
  if (const auto newcomer = actions_.voter_tracker().joining_node()) {
    const char* const description = actions_.voter_tracker().membership(*newcomer) == Membership::learner
                                        ? "is catching up, and will then become a voter"
                                        : "has no data and is joining the cluster";
    return {fmt::format("node {} {}", *newcomer, description), false};
  }
  return {fmt::format("open the web app and log in as ann or bob, password: {}", kPassword), false};
}

// Returns the hint that the dashboard shows in place of its list of keyboard commands. For an empty string,
// the dashboard shows that list. For a single space, it shows nothing.
std::string Demo::hint() const {
  if (!script_ || phase_ != Phase::running) {
    return phase_ == Phase::running ? "" : " ";
  }
  const auto next = script_->next();
  return fmt::format("--auto: next, {}   (q: check and quit now)", next ? name_of(*next) : "nothing");
}

Dashboard Demo::build_dashboard(std::size_t columns) const {
  Dashboard dashboard{
      .title = fmt::format("Parley demo: {} nodes on this machine", cluster_.size_in_words()),
      .elapsed = std::chrono::duration_cast<std::chrono::seconds>(now_ - started_at_),
      .columns = std::vector<std::uint32_t>(columns, 0),
      .newest_column = column_of(now_) - 1,
      .expected_per_column = static_cast<std::uint32_t>(std::max(options_.rate_per_s / 10, 1.0)),
      .marks = timeline_.marks(),
      .timeline = timeline_.lines(),
      .hint = hint()};
  std::tie(dashboard.banner, dashboard.is_banner_warning) = banner();
  const Statuses statuses = poller_ ? poller_->latest() : Statuses();
  const int leader = leader_of(statuses);
  for (int node = 1; node <= cluster_.size(); ++node) {
    const auto at = static_cast<std::size_t>(node - 1);
    dashboard.rows.push_back({.node = node,
                              .state = cluster_.state_of(node),
                              .membership = actions_.voter_tracker().membership(node),
                              .status = at < statuses.size() ? statuses[at] : std::nullopt,
                              .web_app_url = cluster_.web_app_url(node),
                              .is_leader = node == leader,
                              .is_selected = node == selected_node_});
  }
  if (workload_) {
    Workload::Stats stats = workload_->stats(now_, columns);
    dashboard.counts = stats.counts;
    dashboard.columns = std::move(stats.columns);
    dashboard.acks_last_second = stats.acks_last_second;
    dashboard.last_message = std::move(stats.last_message);
  }
  return dashboard;
}

void Demo::refresh_output() {
  if (screen_) {
    const ScreenSize size = Screen::size();
    screen_->draw(lay_out(build_dashboard(chart_width(size)), size), size);
  } else if (!options_.json && now_ - printed_at_ >= std::chrono::seconds(1)) {
    printed_at_ = now_;
    cli::print_line(format_summary_line(build_dashboard(10)));
  }
}

void print_verdict(const DemoOptions& options, const Demo& demo, const LocalCluster& cluster,
                   const Verdict& verdict) {
  const WriteCounts& counts = verdict.counts;
  if (options.json) {
    cli::print_line(fmt::format(
        R"({{"sent":{},"acknowledged":{},"refused":{},"unknownResolved":{},"lost":{},"doubled":{},)"
        R"("refusedYetThere":{},"outOfOrder":{}}})",
        counts.sent, counts.acknowledged, counts.refused, counts.resolved, verdict.lost, verdict.duplicated,
        verdict.resurrected, verdict.misordered));
    return;
  }
  for (const TimelineLine& line : demo.timeline().lines()) {
    cli::print_line(format_timeline_line(line));
  }
  cli::print_line(fmt::format("\nsent          {:>9}", format_thousands(counts.sent)));
  cli::print_line(fmt::format("acknowledged  {:>9}", format_thousands(counts.acknowledged)));
  cli::print_line(fmt::format("refused       {:>9}   rejected, and not stored at any node",
                              format_thousands(counts.refused)));
  cli::print_line(fmt::format("unknown       {:>9}   resolved by retrying with the same request id",
                              format_thousands(counts.resolved)));
  cli::print_line(fmt::format("lost          {:>9}", format_thousands(verdict.lost)));
  cli::print_line(fmt::format("duplicated    {:>9}", format_thousands(verdict.duplicated)));
  if (verdict.resurrected + verdict.misordered != 0) {
    cli::print_line(
        fmt::format("refused but stored {}; out of order {}", verdict.resurrected, verdict.misordered));
  }
  for (const std::string& violation : verdict.violations) {
    cli::print_line("  " + violation);
  }
  cli::print_line(fmt::format("\nChecked at all {} nodes, and compared with what the users received.",
                              cluster.size_in_words()));
}

}  // namespace

ExitCode run_demo(const DemoOptions& options) {
  // SignalFd blocks signals such as SIGINT, and delivers them through a file descriptor instead. It is
  // created before any thread starts, so that every thread inherits the signal mask.
  const cli::SignalFd signals;
  std::optional<Script> script;
  // Without the dashboard the demo reads no key presses, so the script must drive it.
  const bool is_auto = options.is_auto || options.json || !Screen::is_supported();
  if (is_auto) {
    auto parsed = Script::parse(options.script, milliseconds(static_cast<int>(options.pause_s * 1000)));
    if (!parsed) {
      cli::print_error(cli::usage_error(parsed.error()), options.json);
      return ExitCode::usage;
    }
    script = *std::move(parsed);
  }
  auto folder = DataFolder::open(options.data);
  if (!folder) {
    cli::print_error(cli::usage_error(folder.error()), options.json);
    return ExitCode::usage;
  }
  auto cluster = LocalCluster::open({.program = options.program,
                                     .folder = folder->path(),
                                     .nodes = std::max(folder->node_count(), kInitialNodes),
                                     .namespaces = options.namespaces});
  if (!cluster) {
    cli::print_error(cli::usage_error(cluster.error()), options.json);
    return ExitCode::usage;
  }
  if (!options.json) {
    cli::print_line(fmt::format("web app {}  data {}", (*cluster)->web_app_url(1), folder->path().string()));
  }
  Demo demo(options, signals, **cluster, std::move(script));
  const ExitCode code = demo.run();
  (*cluster)->kill_all();
  if (demo.verdict()) {
    print_verdict(options, demo, **cluster, *demo.verdict());
  }
  if (code == ExitCode::refused) {
    folder->keep();
  }
  if (folder->is_kept()) {
    const std::string notice = "the nodes' data and logs are in " + folder->path().string();
    if (options.json) {
      cli::print_warning("DATA_KEPT", notice, true);
    } else {
      cli::print_diagnostic(notice);
    }
  }
  if (!demo.failure().empty()) {
    cli::print_error(base::refused(base::Code::aborted, "DEMO_FAILED", demo.failure()), options.json);
  }
  return code;
}

}  // namespace parley::demo
