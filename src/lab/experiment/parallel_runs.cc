#include "lab/experiment/parallel_runs.h"

#include <algorithm>
#include <atomic>
#include <future>
#include <thread>
#include <vector>

namespace parley::lab {
namespace {

// The runs execute in parallel, so their results are buffered until `on_verdict` can receive them in order.
// Working in batches of this size limits the memory for that buffer.
constexpr std::uint64_t kRunsPerBatch = 4096;

std::vector<RunVerdict> judge_batch(const Protocol& protocol, const ScheduleSeries& series,
                                    std::uint64_t first, unsigned threads) {
  std::vector<RunVerdict> verdicts(std::min(kRunsPerBatch, series.count - first));
  std::atomic<std::size_t> next = 0;
  const auto work = [&] {
    for (std::size_t offset = next++; offset < verdicts.size(); offset = next++) {
      verdicts[offset] = judge_run(protocol, series.at(first + offset));
    }
  };
  std::vector<std::future<void>> workers;
  while (workers.size() < std::min<std::size_t>(threads, verdicts.size())) {
    workers.push_back(std::async(std::launch::async, work));
  }
  for (std::future<void>& worker : workers) {
    worker.get();
  }
  return verdicts;
}

}  // namespace

void judge_in_parallel(const Protocol& protocol, const ScheduleSeries& series, unsigned threads,
                       const std::function<void(std::uint64_t, const RunVerdict&)>& on_verdict) {
  if (threads == 0) {
    threads = std::max(1U, std::thread::hardware_concurrency());
  }
  for (std::uint64_t index = 0; index < series.count;) {
    for (const RunVerdict& verdict : judge_batch(protocol, series, index, threads)) {
      on_verdict(index++, verdict);
    }
  }
}

}  // namespace parley::lab
