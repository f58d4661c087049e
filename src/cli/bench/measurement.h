// Measurement runs one benchmark: preparation, warm-up, the measured interval, and the wait for the last
// responses. It collects the results in a BenchReport.
//
// Used only on the main thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "cli/bench/bench_fixture.h"
#include "cli/bench/bench_options.h"
#include "cli/bench/bench_report.h"
#include "cli/bench/outage_detector.h"
#include "cli/context/cli_context.h"
#include "cli/terminal/progress.h"
#include "load/load_generator.h"
#include "load/watcher_pool.h"

namespace parley::cli {

class Measurement {
 public:
  Measurement(const CliContext& context, const BenchOptions& options, const BenchFixture& fixture,
              Progress& progress);

  // Ctrl-C ends the measured interval early, and the report covers the time until then. Returns an error if
  // nothing could be measured.
  [[nodiscard]] std::expected<BenchReport, base::Error> run();

 private:
  using Time = std::chrono::steady_clock::time_point;

  [[nodiscard]] load::LoadOptions load_options() const;
  [[nodiscard]] bool is_interrupted() const;
  // Sends messages to the conversations before a benchmark that includes reads, so that almost every read
  // returns a full page.
  [[nodiscard]] std::optional<base::Error> prefill_conversations() const;
  [[nodiscard]] std::optional<base::Error> open_watches();
  // Runs the load until `end` or an interrupt, in short time slices, and calls `after_slice` after each.
  void load_until(load::LoadGenerator& load, Time end, load::LoadStats& figures,
                  const std::function<void()>& after_slice) const;
  // Runs the measured interval, which follows the warm-up.
  void measure(load::LoadGenerator& load, BenchReport& report);
  void drain(load::LoadGenerator& load, BenchReport& report) const;
  [[nodiscard]] WatchReport watch_report() const;
  void report_outages(const std::vector<Outage>& outages, BenchReport& report) const;

  const CliContext& context_;
  const BenchOptions& options_;
  const BenchFixture& fixture_;
  Progress& progress_;
  std::unique_ptr<load::WatcherPool> watchers_;
  // The number of connections that watches lost before the measured interval began. The report subtracts it
  // from the total.
  std::size_t connection_losses_before_ = 0;
};

}  // namespace parley::cli
