// Decides, from the seed alone, which clients and optional features a random-fault run includes.
//
// Turning a feature on or off changes everything that happens in a run, so a seed may stop finding a bug that
// it is known to find. When you add a feature to features_of(), it must therefore stay off for the seeds up
// to kLastFrozenSeed and for the seeds in tests/sim/seeds.txt.
#pragma once

#include <cstdint>

namespace parley::sim {

// The seeds up to this one are frozen: their runs must not change, because they find the planted bugs in
// tests/sim/plants.
inline constexpr std::uint64_t kLastFrozenSeed = 1'000;

struct SeedFeatures {
  // The size of the cluster, unless the caller chooses a size.
  std::uint32_t default_node_count = 3;

  // The nemesis may add nodes, remove nodes and transfer leadership. Only some seeds enable this, because
  // runs with a fixed membership find different bugs.
  bool changes_members = false;

  // New nodes stay learners for longer. Several can then be promoted at once, which requires a joint
  // configuration.
  bool promotes_learners_late = false;

  // The run includes a client that uploads files. In such a run, the nemesis wipes a disk only while all
  // nodes are ready. Only the runs without uploads therefore test the loss of a disk at other moments.
  bool uploads_files = false;

  // While faults are being injected, the clients begin to send commands that need a newer state format (see
  // SimulatedClients::enable_extra_commands). This tests raising the format under faults.
  bool sends_extra_commands = false;

  // The run includes the ActivityClient. Its commands raise the state format immediately, so such a run
  // cannot test the older formats. Only half of the runs with `sends_extra_commands` therefore include this
  // client, and the other half can test the older formats.
  bool checks_activity = false;

  // The run includes the IntegrationClient, which uses bots, hooks and push.
  bool checks_integrations = false;

  // The nodes begin a purge round about every second (docs/purging.md).
  bool purges_often = false;

  // The nemesis makes apply threads hang, and the nodes detect such a hang sooner than usual (rule 16).
  bool hangs_apply_threads = false;
};

[[nodiscard]] constexpr SeedFeatures features_of(std::uint64_t seed) {
  const bool is_frozen = seed <= kLastFrozenSeed;
  // A third of the seeds have five nodes. Up to kLastFrozenSeed, the seeds with five nodes are exactly those
  // that upload files. Among the later seeds, both cluster sizes run with and without uploads.
  const bool has_five_nodes = (is_frozen ? seed : seed / 3) % 3 == 0;
  return {.default_node_count = has_five_nodes ? 5U : 3U,
          .changes_members = seed % 2 == 0,
          .promotes_learners_late = seed % 4 < 2,
          .uploads_files = seed % 3 == 0,
          .sends_extra_commands = seed % 4 == 1,
          .checks_activity = seed % 8 == 1,
          .checks_integrations = !is_frozen && seed % 5 == 3,
          .purges_often = !is_frozen && seed % 7 == 0,
          .hangs_apply_threads = !is_frozen && seed % 11 == 2};
}

}  // namespace parley::sim
