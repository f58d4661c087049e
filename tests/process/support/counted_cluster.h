// CountedCluster runs real nodes with a preloaded library (count_preload.cc) that counts their allocations,
// system calls and frames. The functions below turn those counts into the cost of one operation.
//
// Use CountedCluster only on the test's main thread.
#pragma once

#include <fcntl.h>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <iterator>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "base/ensure.h"
#include "tests/process/support/cluster.h"
#include "tests/process/support/cost_counters.h"
#include "tests/support/wait_until.h"

namespace parley::testing {

// The counters of CostCounters except `write_backs` and `socket_writes`, as totals or as averages.
struct Cost {
  double allocations = 0;
  double socket_calls = 0;
  double file_calls = 0;
  double frames = 0;
  double folder_syncs = 0;
  double metadata_calls = 0;
};

inline constexpr std::array kCounters = {&Cost::allocations, &Cost::socket_calls, &Cost::file_calls,
                                         &Cost::frames,      &Cost::folder_syncs, &Cost::metadata_calls};

// Applies `operation` to each counter of `a` and the matching counter of `b`, and returns the results.
inline Cost combine(Cost a, const Cost& b, const auto& operation) {
  for (const auto counter : kCounters) {
    a.*counter = operation(a.*counter, b.*counter);
  }
  return a;
}
inline Cost operator-(const Cost& a, const Cost& b) { return combine(a, b, std::minus()); }
inline Cost operator*(const Cost& cost, double factor) {
  return combine(cost, {}, [factor](double value, double) { return value * factor; });
}
inline Cost operator/(const Cost& cost, double divisor) { return cost * (1 / divisor); }

// Returns the median of each counter. `samples` must not be empty.
inline Cost median(std::vector<Cost> samples) {
  Cost middle;
  for (const auto counter : kCounters) {
    std::ranges::sort(samples, {}, counter);
    middle.*counter = samples.at(samples.size() / 2).*counter;
  }
  return middle;
}

inline void print_cost(const std::string& operation, const Cost& cost) {
  fmt::print(
      "{}: {:.1f} allocations, {:.2f} socket calls, {:.2f} file calls, {:.2f} folder syncs, {:.2f} metadata "
      "calls, {:.1f} frames\n",
      operation, cost.allocations, cost.socket_calls, cost.file_calls, cost.folder_syncs, cost.metadata_calls,
      cost.frames);
}

// Holds the counters of one node, and provides the command prefix that preloads the counting library.
class CountedNode {
 public:
  CountedNode() {
    const int file = ::open(path().c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    base::ensure(file >= 0 && ::ftruncate(file, sizeof(CostCounters)) == 0, "a file can be created");
    void* const memory = ::mmap(nullptr, sizeof(CostCounters), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    ::close(file);
    base::ensure(memory != MAP_FAILED, "a file can be mapped");
    page_ = static_cast<CostCounters*>(memory);
  }
  ~CountedNode() { ::munmap(page_, sizeof(CostCounters)); }
  CountedNode(const CountedNode&) = delete;
  CountedNode& operator=(const CountedNode&) = delete;

  [[nodiscard]] std::vector<std::string> wrapper() const {
    return {"env", "LD_PRELOAD=" + program("tests/libparley_count_preload.so").string(),
            std::string(kCostCountersVariable) + "=" + path()};
  }
  [[nodiscard]] Cost totals() const {
    return {.allocations = static_cast<double>(page_->allocations),
            .socket_calls = static_cast<double>(page_->socket_calls),
            .file_calls = static_cast<double>(page_->file_calls),
            .frames = static_cast<double>(page_->frames),
            .folder_syncs = static_cast<double>(page_->folder_syncs),
            .metadata_calls = static_cast<double>(page_->metadata_calls)};
  }

 private:
  [[nodiscard]] std::string path() const { return (folder_.path() / "page").string(); }
  TempFolder folder_;
  CostCounters* page_ = nullptr;
};

// A running cluster of counted nodes, with a client that is connected to the leader and logged in as "ann".
struct CountedCluster {
  explicit CountedCluster(int size)
      : nodes(static_cast<std::size_t>(size)),
        cluster({.nodes = size, .wrapper = [this](int id) { return node(id).wrapper(); }}),
        leader(cluster.wait_for_leader()),
        client(cluster.client({leader})) {
    v1::CreateAccountRequest account;
    account.set_name("ann");
    account.set_password("correct horse");
    token =
        std::get<client::Done<v1::CreateAccountResponse>>(client->create_account(account)).response.token();
    client->set_token(token);
  }

  [[nodiscard]] const CountedNode& node(int id) const { return nodes.at(static_cast<std::size_t>(id - 1)); }
  // Returns the totals of all nodes, in the order of `nodes`.
  [[nodiscard]] std::vector<Cost> totals() const {
    std::vector<Cost> all;
    std::ranges::transform(nodes, std::back_inserter(all), &CountedNode::totals);
    return all;
  }

  std::vector<CountedNode> nodes;
  Cluster cluster;
  int leader;
  std::unique_ptr<client::Client> client;
  std::string token;
};

inline double seconds_since(std::chrono::steady_clock::time_point start) {
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
}

// Calls `operation` `count` times and returns the node's average cost per call.
Cost average_cost(const CountedNode& node, int count, const auto& operation) {
  const Cost before = node.totals();
  for (int i = 0; i < count; ++i) {
    operation();
  }
  return (node.totals() - before) / count;
}

// Calls `measure` `count` times. Each call returns a Cost, and this function returns the lowest value of each
// counter. Taking the lowest value leaves out occasional background work, such as a round of the scrubber.
Cost lowest_of(int count, const auto& measure) {
  Cost lowest = measure();
  for (int i = 1; i < count; ++i) {
    lowest = combine(lowest, measure(), std::ranges::min);
  }
  return lowest;
}

// Measures the cost per second of an idle node, which comes from heartbeats and ticks.
inline Cost idle_cost_per_s(const CountedNode& node) {
  const Cost before = node.totals();
  const auto began = std::chrono::steady_clock::now();
  EXPECT_TRUE(wait_until([&] { return node.totals().socket_calls > before.socket_calls + 200; }));
  const double seconds = seconds_since(began);
  return (node.totals() - before) / seconds;
}

// Calls `operation` `count` times, and returns each node's average cost per call. Each node's idle cost,
// such as that of heartbeats, is measured first and subtracted.
std::vector<Cost> average_cost_at_each_node(const CountedCluster& counted, int count, const auto& operation) {
  std::vector<Cost> idle_per_s;
  std::ranges::transform(counted.nodes, std::back_inserter(idle_per_s), idle_cost_per_s);
  const std::vector<Cost> before = counted.totals();
  const auto began = std::chrono::steady_clock::now();
  for (int i = 0; i < count; ++i) {
    operation();
  }
  const double seconds = seconds_since(began);
  std::vector<Cost> costs = counted.totals();
  for (std::size_t node = 0; node < costs.size(); ++node) {
    costs[node] = (costs[node] - before[node] - idle_per_s[node] * seconds) / count;
  }
  return costs;
}

// Calls `operation` `count` times, and returns each node's median cost per call. An average would include
// occasional background work. A minimum would be too low, because a follower may do its work for one call
// during the next call.
std::vector<Cost> median_cost_at_each_node(const CountedCluster& counted, int count, const auto& operation) {
  std::vector<std::vector<Cost>> samples(counted.nodes.size());
  std::vector<Cost> before = counted.totals();
  for (int i = 0; i < count; ++i) {
    operation();
    const std::vector<Cost> after = counted.totals();
    for (std::size_t node = 0; node < samples.size(); ++node) {
      samples[node].push_back(after[node] - before[node]);
    }
    before = after;
  }
  std::vector<Cost> costs;
  std::ranges::transform(samples, std::back_inserter(costs), median);
  return costs;
}

struct NodeCost {
  bool is_leader = false;
  Cost cost;
};

// Calls `measure` with a new cluster of three nodes, and returns the cost that it reports for each node. A
// busy machine can cause an election, which would mix the costs of a leader with those of a follower. The
// measurement is then repeated.
std::vector<NodeCost> measure_without_election(const auto& measure) {
  constexpr int kMaxAttempts = 5;
  for (int attempt = 0; attempt < kMaxAttempts; ++attempt) {
    CountedCluster counted(3);
    const auto before = counted.cluster.status(counted.leader);
    const std::vector<Cost> costs = measure(counted);
    const auto after = counted.cluster.status(counted.leader);
    if (before && after && before->term() == after->term() &&
        counted.cluster.wait_for_leader() == counted.leader) {
      std::vector<NodeCost> by_node;
      for (const int id : counted.cluster.ids()) {
        by_node.push_back({.is_leader = id == counted.leader, .cost = costs.at(by_node.size())});
      }
      return by_node;
    }
  }
  ADD_FAILURE() << "an election disturbed every measurement";
  return {};
}

}  // namespace parley::testing
