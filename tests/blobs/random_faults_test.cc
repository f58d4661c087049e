// Uploads, reads and deletes the same few blobs in random order, while injecting random faults. PARLEY_SEED
// sets the first seed, and PARLEY_RUNS sets the number of runs.
#include <gtest/gtest.h>

#include <algorithm>

#include "tests/blobs/simulated_blob_cluster.h"
#include "tests/support/test_environment.h"

namespace parley::blobs::testing {
namespace {

using parley::testing::number_from_environment;
using namespace std::chrono_literals;

// One run with one seed, on a cluster of three to five nodes.
class RandomBlobRun {
 public:
  explicit RandomBlobRun(std::uint64_t seed) : cluster_(static_cast<std::uint32_t>(3 + seed % 3), seed) {
    cluster_.fault_percent = rng_.below(30);
    for (std::size_t i = 1; i <= 6; ++i) {
      blobs_.push_back(make_blob(std::to_string(seed) + std::string(200 * i, 'x')));
    }
  }

  void step() {
    SimulatedNode& node = cluster_.nodes[rng_.below(cluster_.nodes.size())];
    const Blob& blob = rng_.pick(blobs_);
    if (rng_.chance(40)) {
      upload(node, blob);
    } else if (rng_.chance(3)) {
      // Upload several blobs at once, because a node starts a journal only when several blobs wait.
      for (int count = 0; count < 5; ++count) {
        upload(node, blobs_.emplace_back(
                         make_blob("burst " + std::to_string(blobs_.size()) + std::string(300, 'y'))));
      }
    } else if (rng_.chance(35)) {
      cluster_.delete_from_state(blob);
    } else if (rng_.chance(20)) {
      node.with_service([&](BlobService& service) {
        service.get(blob.hash, cluster_.now() + 9s,
                    [blob](const auto& data) { EXPECT_EQ(data.value_or(blob.data), blob.data); });
      });
    } else {
      rng_.coin() ? inject_fault(node, blob) : heal(node);
    }
    cluster_.run_for(rng_.between(0ms, 150ms));
    std::erase_if(refilling_, has_recovered);
    std::ranges::for_each(blobs_, [this](const Blob& each) { expect_majority(each); });
  }

  // Ends all faults, and expects that the nodes then fetch all stored blobs and delete all unreferenced ones.
  // No catch-up is started here, so each scrubber must retry on its own. Only a node with a damaged blob gets
  // a request to verify its blobs.
  void heal_and_check() {
    cluster_.fault_percent = 0;
    std::ranges::for_each(cluster_.nodes, end_faults);
    cluster_.run_for(40s);
    for (SimulatedNode& node : cluster_.nodes) {
      if (damaged_.contains(&node)) {
        node.with_service([](BlobService& service) {
          std::ignore = service.scrubber().handle_request({base::Position(1), true});
        });
      }
    }
    cluster_.run_for(5s);
    for (const Blob& blob : blobs_) {
      EXPECT_TRUE(!is_stored(blob) || copies(blob) == std::ssize(cluster_.nodes)) << "not fetched";
    }
    cluster_.run_for(31min);  // Long enough for a periodic round, which repeats failed deletions.
    for (const Blob& blob : blobs_) {
      EXPECT_TRUE(cluster_.state.contains(blob.hash) || copies(blob) == 0) << "not collected";
    }
  }

  [[nodiscard]] std::uint64_t replays() const { return cluster_.replays; }

  std::uint64_t stored = 0;

 private:
  void upload(SimulatedNode& node, const Blob& blob) {
    cluster_.upload(node, blob, [this](const base::Result<void>& result) { stored += result ? 1U : 0U; });
  }
  void inject_fault(SimulatedNode& node, const Blob& blob) {
    switch (rng_.below(6)) {
      case 0:
        node.crash();
        break;
      case 1:
        node.is_cut_off = true;
        break;
      case 2:  // All nodes lose power.
        std::ranges::for_each(cluster_.nodes, &SimulatedNode::crash);
        std::ranges::for_each(cluster_.nodes, heal);
        break;
      case 3:
        lose_data(node, blob);
        break;
      default:
        const auto disk_fault = static_cast<sim::DiskFault>(rng_.below(4));
        node.disk->inject(disk_fault, rng_.below(10));
    }
  }
  // Wipes the node or damages one of its blobs, provided that the nodes which have lost data remain a
  // minority.
  void lose_data(SimulatedNode& node, const Blob& blob) {
    if (2 * (failed_nodes() + 1) >= std::ssize(cluster_.nodes)) {
      return;
    }
    if (rng_.chance(75)) {
      node.wipe();
      refilling_.insert(&node);
    } else {
      node.damage(blob);
      damaged_.insert(&node);
    }
  }
  static bool has_recovered(SimulatedNode* node) {
    bool has_all_blobs = false;
    node->with_service(
        [&](BlobService& service) { has_all_blobs = service.scrubber().missing_count() == 0; });
    return node->is_ready() && has_all_blobs;
  }
  static void end_faults(SimulatedNode& node) {
    node.is_cut_off = false;
    node.disk->clear_faults();
    node.start();
  }
  static void heal(SimulatedNode& node) {
    end_faults(node);
    node.begin_catch_up();
  }
  [[nodiscard]] std::ptrdiff_t failed_nodes() const { return std::ssize(refilling_) + std::ssize(damaged_); }
  [[nodiscard]] bool is_stored(const Blob& blob) const {
    return cluster_.state.contains(blob.hash) && cluster_.state.at(blob.hash).is_stored;
  }
  [[nodiscard]] std::ptrdiff_t copies(const Blob& blob) const {
    return std::ranges::count_if(cluster_.nodes, [&](const SimulatedNode& node) {
      const std::string hash(blob.hash.bytes.begin(), blob.hash.bytes.end());
      return node.has(blob) || node.journals().contains(hash + std::string(blob.data.view()));
    });
  }
  void expect_majority(const Blob& blob) {
    const std::ptrdiff_t majority = std::ssize(cluster_.nodes) / 2 + 1;
    EXPECT_TRUE(!is_stored(blob) || copies(blob) >= majority - failed_nodes())
        << "only " << copies(blob) << " copies, with " << failed_nodes() << " failed nodes";
  }

  SimulatedCluster cluster_;
  sim::Rng rng_ = cluster_.rng.fork();
  std::vector<Blob> blobs_;
  std::set<SimulatedNode*> refilling_;      // Wiped nodes that have not yet reported having all blobs again.
  std::set<const SimulatedNode*> damaged_;  // Nodes with a damaged blob, which only a read can detect.
};

TEST(BlobSimulation, StoredBlobsStayOnMajorityAndEventuallyReachAllNodes) {
  const std::uint64_t first = number_from_environment("PARLEY_SEED", 1);
  const std::uint64_t runs = number_from_environment("PARLEY_RUNS", 150);
  std::uint64_t stored = 0;
  std::uint64_t replays = 0;
  for (std::uint64_t seed = first; seed < first + runs && !HasFailure(); ++seed) {
    SCOPED_TRACE("PARLEY_SEED=" + std::to_string(seed));
    RandomBlobRun run(seed);
    for (int step = 0; step < 150 && !HasFailure(); ++step) {
      run.step();
    }
    run.heal_and_check();
    stored += run.stored;
    replays += run.replays();
  }
  EXPECT_GT(stored, 10 * runs);
  EXPECT_GE(replays, runs / 2);
}

}  // namespace
}  // namespace parley::blobs::testing
