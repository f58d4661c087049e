#include "sim/scenarios/seed_runner.h"

#include <fmt/format.h>
#include <poll.h>
#include <spdlog/spdlog.h>
#include <sqlite3.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <sstream>
#include <string_view>
#include <utility>
#include <vector>

#include "base/ensure.h"
#include "sim/scenarios/seed_features.h"

namespace parley::sim {
namespace {

constexpr std::uint64_t kSeedsPerChild = 50;
constexpr std::array<std::pair<std::string_view, PlantedBug>, 9> kPlantedBugs = {
    {{"none", PlantedBug::none},
     {"lying_disk", PlantedBug::lying_disk},
     {"persisted_early", PlantedBug::persisted_early},
     {"stale_read", PlantedBug::stale_read},
     {"retry_as_new", PlantedBug::retry_as_new},
     {"skip_entry", PlantedBug::skip_entry},
     {"deaf_after_restart", PlantedBug::deaf_after_restart},
     {"endless_queue", PlantedBug::endless_queue},
     {"ready_without_files", PlantedBug::ready_without_files}}};

// Sends one line from a child to the parent. The lines are "seed N" before seed N runs, "trace LINE" for each
// trace line, and finally either "fail DESCRIPTION" or "total" followed by the counters.
void send_line(int pipe_fd, std::string line) {
  std::ranges::replace(line, '\n', ' ');
  line += '\n';
  std::string_view left = line;
  while (!left.empty()) {
    const ssize_t count = ::write(pipe_fd, left.data(), left.size());
    base::ensure(count > 0 || errno == EINTR, "the pipe to the parent process is writable");
    left.remove_prefix(static_cast<std::size_t>(std::max<ssize_t>(count, 0)));
  }
}

void add(RunTotals& total, const RunResult& result) {
  total.writes += result.writes;
  total.reads += result.reads;
  total.elections += result.elections;
  total.states_compared += result.states_compared;
  total.fault_count += result.fault_count;
  total.virtual_time += result.virtual_time;
  for (const auto& [fault, times] : result.faults) {
    total.faults[fault] += times;
  }
}

// Turns off SQLite's mutexes and memory statistics, which the single-threaded simulator does not need.
void tune_for_speed() {
  ::sqlite3_config(SQLITE_CONFIG_SINGLETHREAD);
  ::sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0);
}

[[noreturn]] void run_child(const SeedRange& seeds, std::uint64_t first, std::uint64_t last, bool is_tracing,
                            int pipe_fd) {
  tune_for_speed();
  spdlog::set_level(spdlog::level::off);
  const TraceListener listener =
      is_tracing ? TraceListener([pipe_fd](const std::string& line) { send_line(pipe_fd, "trace " + line); })
                 : TraceListener();
  RunTotals total;
  for (std::uint64_t seed = first; seed <= last; ++seed) {
    send_line(pipe_fd, fmt::format("seed {}", seed));
    const RunResult result = run_seed(seeds.options_for(seed), listener);
    if (result.violation) {
      send_line(pipe_fd, "fail " + *result.violation);
      std::_Exit(0);
    }
    add(total, result);
  }
  std::string line = fmt::format("total {} {} {} {} {} {}", total.writes, total.reads, total.elections,
                                 total.states_compared, total.fault_count, total.virtual_time.count());
  for (const auto& [fault, times] : total.faults) {
    line += fmt::format(" {} {}", fault, times);
  }
  send_line(pipe_fd, line);
  std::_Exit(0);
}

struct ChildProcess {
  pid_t pid = 0;
  int pipe_fd = -1;
  std::uint64_t seed = 0;  // The seed that the child is running.
  std::uint64_t seeds = 0;
  std::string unread;
  bool has_finished = false;  // The child has sent its "fail" or "total" line.
};

class SeedRunner {
 public:
  SeedRunner(const SeedRange& seeds, const std::function<void(const RunTotals&)>& progress,
             const TraceListener& listener)
      : seeds_(seeds), progress_(progress), listener_(listener), next_(seeds.first) {}

  RunTotals run() {
    while (true) {
      while (!total_.failure && next_ <= seeds_.last && children_.size() < seeds_.processes) {
        start_child();
      }
      if (children_.empty()) {
        return std::move(total_);
      }
      poll_children();
      total_.resume_seed = lowest_seed_not_passed();
      if (progress_) {
        progress_(total_);
      }
    }
  }

 private:
  [[nodiscard]] std::uint64_t lowest_seed_not_passed() const {
    std::uint64_t lowest = total_.failure ? total_.failure->seed : next_;
    for (const ChildProcess& child : children_) {
      lowest = std::min(lowest, child.seed);
    }
    return lowest;
  }

  void start_child() {
    const std::uint64_t first = next_;
    const std::uint64_t last = std::min(seeds_.last, first + kSeedsPerChild - 1);
    int ends[2];
    base::ensure(::pipe(ends) == 0, "pipe() succeeds");
    std::fflush(nullptr);  // Otherwise the child would print the buffered output again.
    const pid_t pid = ::fork();
    base::ensure(pid >= 0, "fork() succeeds");
    if (pid == 0) {
      ::close(ends[0]);
      run_child(seeds_, first, last, static_cast<bool>(listener_), ends[1]);
    }
    ::close(ends[1]);
    children_.push_back({.pid = pid, .pipe_fd = ends[0], .seed = first, .seeds = last - first + 1});
    next_ = last + 1;
  }

  void poll_children() {
    std::vector<pollfd> polled;
    for (const ChildProcess& child : children_) {
      polled.push_back(pollfd{child.pipe_fd, POLLIN, 0});
    }
    if (::poll(polled.data(), polled.size(), -1) < 0) {
      return;  // Interrupted by a signal.
    }
    for (std::size_t i = polled.size(); i-- > 0;) {
      if (polled[i].revents != 0 && !read_from(children_[i])) {
        reap(children_[i]);
        children_.erase(children_.begin() + static_cast<std::ptrdiff_t>(i));
      }
    }
  }

  // Reads the available output from the child's pipe. Returns false if the child has closed the pipe.
  bool read_from(ChildProcess& child) {
    std::array<char, 65'536> buffer{};
    const ssize_t count = ::read(child.pipe_fd, buffer.data(), buffer.size());
    if (count <= 0) {
      return count < 0 && errno == EINTR;
    }
    child.unread.append(buffer.data(), static_cast<std::size_t>(count));
    std::size_t line_begin = 0;
    for (std::size_t line_end = child.unread.find('\n'); line_end != std::string::npos;
         line_end = child.unread.find('\n', line_begin)) {
      handle_line(child, child.unread.substr(line_begin, line_end - line_begin));
      line_begin = line_end + 1;
    }
    child.unread.erase(0, line_begin);
    return true;
  }

  void handle_line(ChildProcess& child, const std::string& line) {
    const std::size_t space = line.find(' ');
    const std::string kind = line.substr(0, space);
    const std::string rest = line.substr(space + 1);
    if (kind == "trace") {
      listener_(rest);
    } else if (kind == "seed") {
      child.seed = std::stoull(rest);
    } else if (kind == "fail") {
      child.has_finished = true;
      fail({child.seed, rest});
    } else {
      child.has_finished = true;
      add_total(rest);
      total_.seeds += child.seeds;
    }
  }

  void add_total(const std::string& line) {
    std::istringstream words(line);
    RunResult sum;
    Duration::rep virtual_us = 0;
    words >> sum.writes >> sum.reads >> sum.elections >> sum.states_compared >> sum.fault_count >> virtual_us;
    sum.virtual_time = Duration(virtual_us);
    std::string fault;
    for (std::uint64_t times = 0; words >> fault >> times;) {
      sum.faults[fault] = times;
    }
    add(total_, sum);
  }

  void reap(ChildProcess& child) {
    ::close(child.pipe_fd);
    int status = 0;
    while (::waitpid(child.pid, &status, 0) < 0 && errno == EINTR) {
    }
    if (!child.has_finished) {
      fail({child.seed, fmt::format("the process ended with status {:#x}", status)});
    }
  }

  void fail(SeedFailure failure) {
    if (!total_.failure || failure.seed < total_.failure->seed) {
      total_.failure = std::move(failure);
    }
  }

  const SeedRange& seeds_;
  const std::function<void(const RunTotals&)>& progress_;
  const TraceListener& listener_;
  std::uint64_t next_;
  std::vector<ChildProcess> children_;
  RunTotals total_;
};

}  // namespace

RunOptions SeedRange::options_for(std::uint64_t seed) const {
  RunOptions one = options;
  one.seed = seed;
  if (mixes_sizes) {
    one.nodes = features_of(seed).default_node_count;
  }
  return one;
}

RunTotals run_seed_range(const SeedRange& seeds, const std::function<void(const RunTotals&)>& progress,
                         const TraceListener& listener) {
  return SeedRunner(seeds, progress, listener).run();
}

std::uint64_t min_faults_to_fail(const RunOptions& failing) {
  const auto fails_with = [&failing](std::uint64_t fault_count) {
    SeedRange one{.options = failing, .first = failing.seed, .last = failing.seed};
    one.options.max_faults = fault_count;
    return run_seed_range(one).failure.has_value();
  };
  if (!fails_with(failing.max_faults)) {
    return failing.max_faults;
  }
  if (fails_with(0)) {
    return 0;
  }
  std::uint64_t passes = 0;
  std::uint64_t fails = 1;
  while (fails < failing.max_faults && !fails_with(fails)) {
    passes = fails;
    fails = fails > failing.max_faults / 2 ? failing.max_faults : 2 * fails;
  }
  while (fails - passes > 1) {
    const std::uint64_t middle = passes + (fails - passes) / 2;
    (fails_with(middle) ? fails : passes) = middle;
  }
  return fails;
}

std::string_view name(PlantedBug bug) {
  return std::ranges::find(kPlantedBugs, bug, &std::pair<std::string_view, PlantedBug>::second)->first;
}

std::string planted_bug_names() {
  std::string names;
  for (const auto& [name, bug] : kPlantedBugs) {
    names += names.empty() ? "" : ", ";
    names += name;
  }
  return names;
}

std::optional<PlantedBug> planted_bug_named(std::string_view text) {
  const auto* const found =
      std::ranges::find(kPlantedBugs, text, &std::pair<std::string_view, PlantedBug>::first);
  return found == kPlantedBugs.end() ? std::nullopt : std::optional(found->second);
}

}  // namespace parley::sim
