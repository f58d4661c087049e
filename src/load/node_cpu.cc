#include "load/node_cpu.h"

#include <future>
#include <string>

#include "base/text/prometheus_text.h"
#include "http_client/get.h"

namespace parley::load {

std::optional<CpuTimes> read_cpu_times(const std::vector<base::Address>& nodes,
                                       std::chrono::milliseconds timeout) {
  const auto deadline = std::chrono::steady_clock::now() + timeout;
  std::vector<std::future<std::expected<std::string, std::string>>> scrapes;
  for (const base::Address& node : nodes) {
    scrapes.push_back(std::async(std::launch::async, http_client::get, node, "/metrics", deadline));
  }
  CpuTimes times;
  for (auto& scrape : scrapes) {
    const auto seconds = base::find_metric(scrape.get().value_or(""), "process_cpu_seconds_total");
    if (!seconds) {
      return std::nullopt;
    }
    times.push_back(
        std::chrono::duration_cast<std::chrono::microseconds>(std::chrono::duration<double>(*seconds)));
  }
  return times;
}

std::optional<std::chrono::microseconds> cpu_time_between(const std::optional<CpuTimes>& before,
                                                          const std::optional<CpuTimes>& after) {
  if (!before || !after || before->empty() || before->size() != after->size()) {
    return std::nullopt;
  }
  std::chrono::microseconds total{0};
  for (std::size_t node = 0; node < before->size(); ++node) {
    const std::chrono::microseconds used = (*after)[node] - (*before)[node];
    if (used.count() < 0) {
      return std::nullopt;
    }
    total += used;
  }
  return total;
}

}  // namespace parley::load
