// Uses the simulator to test whether a leader is replaced after kills, disk stalls and full disks, and how
// long that takes (tests/scenarios.md, F7, J10, J11 and J19). Durations are in virtual microseconds.
#include "sim/scenarios/failover.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "seed_count.h"
#include "sim/environment/random.h"

namespace parley::sim {
namespace {

constexpr Duration kCommitDelay{1'000'000};
constexpr Duration kElectionTimeout{300'000};  // The lower end of the randomized timeout.

double ms(Duration time) { return static_cast<double>(time.count()) / 1e3; }

// Kills the leader once in each of `kills` runs. Returns the failover times, sorted in ascending order.
std::vector<Duration> kill_leaders(std::uint64_t kills, FailoverOptions options) {
  std::vector<Duration> gaps;
  for (options.seed = 1; options.seed <= kills; ++options.seed) {
    const auto failover = replace_leader(options, LeaderFault::killed);
    EXPECT_TRUE(failover) << "seed " << options.seed;
    gaps.push_back(failover ? failover->downtime : Duration::max());
  }
  std::ranges::sort(gaps);
  fmt::print("{} nodes: gap in virtual ms: median {:.1f}, longest {:.1f}\n", options.nodes,
             ms(gaps[gaps.size() / 2]), ms(gaps.back()));
  return gaps;
}

TEST(Failover, KilledLeaderCausesNoSplitVoteAmongFourFollowers) {
  for (std::uint64_t seed = 1; seed <= kSeeds / 15; ++seed) {
    const auto failover = replace_leader({.seed = seed, .nodes = 5}, LeaderFault::killed);
    ASSERT_TRUE(failover) << "seed " << seed;
    EXPECT_EQ(failover->terms, 1U) << "seed " << seed;
  }
}

// The first follower to notice the leader's death may campaign too early: the other followers reject it,
// because they still consider the leader alive. If this follower has the longest log, it then rejects their
// campaigns in turn. It must therefore campaign again soon, or the cluster has no leader for an election
// timeout. Only the few runs with a split vote may take that long.
TEST(Failover, CandidateThatCampaignedTooEarlyRetriesBeforeElectionTimeout) {
  for (const std::uint32_t nodes : {3U, 5U}) {
    const auto gaps = kill_leaders(kSeeds / 15, {.nodes = nodes, .close_notice_spread = Duration(30'000)});
    EXPECT_LT(gaps[gaps.size() * 9 / 10], kElectionTimeout);
    EXPECT_LT(gaps.back(), 2 * kElectionTimeout);
  }
}

// An election needs two syncs, one after the other: the candidate stores its new term, and then the voters
// store their votes. On slow disks, the candidate must wait for both syncs, and must not abort the election
// by starting its next campaign.
TEST(Failover, ElectionOnSlowDisksIsNotCutShort) {
  for (const std::uint32_t nodes : {3U, 5U}) {
    const auto gaps = kill_leaders(30, {.nodes = nodes,
                                        .close_notice_spread = Duration(5'000),
                                        .log_write = {Duration(40'000), Duration(50'000)}});
    EXPECT_LT(gaps[gaps.size() / 2], kElectionTimeout);
  }
}

// A leader whose disk fails hands over to a follower, so there is no election timeout and no split vote. The
// leader detects a stalled disk after half an election timeout. If the disk that holds the state is full, the
// leader detects this at the next SQLite commit, and answers clients until then.
TEST(Failover, LeaderWithStalledOrFullDiskHandsOver) {
  for (const std::uint32_t nodes : {3U, 5U}) {
    for (const auto& [fault, limit] :
         {std::pair(LeaderFault::disk_hangs, kElectionTimeout),
          std::pair(LeaderFault::state_disk_full, kCommitDelay + Duration(150'000))}) {
      Duration longest{0};
      for (std::uint64_t seed = 1; seed <= kSeeds / 30; ++seed) {
        const auto failover = replace_leader({.seed = seed, .nodes = nodes}, fault);
        ASSERT_TRUE(failover) << "seed " << seed;
        EXPECT_EQ(failover->terms, 1U) << "seed " << seed;
        longest = std::max(longest, failover->downtime);
      }
      fmt::print("{} nodes, {}: longest gap {:.1f} virtual ms\n", nodes,
                 fault == LeaderFault::disk_hangs ? "the disk hangs" : "the state cannot be written",
                 ms(longest));
      EXPECT_LT(longest, limit);
    }
  }
}

// The nodes share a disk, so a handover would not help. The leader must stay although each stall starts and
// ends at a slightly different time for each node.
TEST(Failover, LeaderStaysWhileAllDisksStallTogether) {
  for (std::uint64_t seed = 1; seed <= kSeeds / 30; ++seed) {
    Rng rng(seed);
    const std::uint32_t nodes = seed % 3 == 0 ? 5 : 3;
    std::vector<DiskStall> stalls;
    Duration begins{0};
    for (const Duration lasts : {Duration(200'000), Duration(500'000), Duration(2'000'000)}) {
      for (std::size_t node = 0; node < nodes; ++node) {
        const Duration delay = rng.between(Duration(0), Duration(30'000));
        stalls.push_back({.node = node, .start = begins + delay, .duration = lasts});
      }
      begins += lasts + Duration(300'000);
    }
    EXPECT_FALSE(time_until_leader_resigns({.seed = seed, .nodes = nodes}, Traffic::steady, stalls))
        << "seed " << seed;
  }
}

// All three disks stall, but the followers' disks do so 20 ms after the leader's. The followers can therefore
// store a write that the leader cannot. The leader must not conclude that only its disk is slow, and must not
// step down.
TEST(Failover, LeaderStaysWhenACommonStallHitsItsWriteFirst) {
  const std::vector<DiskStall> stalls = {
      {.node = 0, .duration = Duration(1'000'000)},
      {.node = 1, .start = Duration(20'000), .duration = Duration(950'000)},
      {.node = 2, .start = Duration(20'000), .duration = Duration(950'000)}};
  EXPECT_FALSE(time_until_leader_resigns({}, Traffic::single_write, stalls));
}

TEST(Failover, LeaderStaysWhenTooFewDisksWorkToElectAnother) {
  EXPECT_FALSE(time_until_leader_resigns(
      {}, Traffic::steady,
      {{.node = 0, .duration = Duration(1'000'000)}, {.node = 1, .duration = Duration(1'000'000)}}));
}

TEST(Failover, LeaderStaysWhenItsStallIsNoWorseThanTheFollowersRecentOnes) {
  std::vector<DiskStall> stalls = {{.node = 1, .duration = Duration(300'000)},
                                   {.node = 2, .start = Duration(500'000), .duration = Duration(300'000)},
                                   {.node = 0, .start = Duration(1'000'000), .duration = Duration(400'000)}};
  EXPECT_FALSE(time_until_leader_resigns({}, Traffic::steady, stalls));
  stalls.back().duration = Duration(3'000'000);
  const auto resigned = time_until_leader_resigns({}, Traffic::steady, stalls);
  ASSERT_TRUE(resigned) << "a hung disk is worse than the recent stalls";
  EXPECT_LT(*resigned - stalls.back().start, 4 * kElectionTimeout);
}

TEST(Failover, IdleLeaderWhoseDiskHangsHandsOverAsFastAsABusyOne) {
  for (std::uint64_t seed = 1; seed <= kSeeds / 60 + 1; ++seed) {
    const auto resigned = time_until_leader_resigns({.seed = seed}, Traffic::single_write,
                                                    {{.node = 0, .duration = Duration(3'000'000)}});
    ASSERT_TRUE(resigned) << "seed " << seed;
    EXPECT_LT(*resigned, kElectionTimeout * 2 / 3) << "seed " << seed;
  }
}

TEST(Failover, LeaderStepsDownWhenAllDisksHangForLong) {
  constexpr Duration kHang{8'000'000};
  const auto resigned = time_until_leader_resigns(
      {}, Traffic::steady,
      {{.node = 0, .duration = kHang}, {.node = 1, .duration = kHang}, {.node = 2, .duration = kHang}});
  ASSERT_TRUE(resigned);
  EXPECT_GT(*resigned, Duration(4'000'000));
  EXPECT_LT(*resigned, Duration(6'000'000));
}

TEST(Failover, LeaderWithFullDiskStaysUntilLastFollowerHasCaughtUp) {
  for (std::uint64_t seed = 1; seed <= kSeeds / 60 + 1; ++seed) {
    EXPECT_TRUE(last_follower_takes_over(seed)) << "seed " << seed;
  }
}

// No follower can take over. In one round of handover attempts, the leader tries each of its two followers
// for one election timeout. It must step down after at most two rounds, so that clients get an error instead
// of waiting forever.
TEST(Failover, LeaderWithFullDiskStepsDownIfNoFollowerMakesProgress) {
  for (std::uint64_t seed = 1; seed <= kSeeds / 60 + 1; ++seed) {
    const auto time_as_leader = time_until_step_down_without_successor(seed);
    ASSERT_TRUE(time_as_leader) << "seed " << seed;
    EXPECT_LT(*time_as_leader, 5 * kElectionTimeout) << "seed " << seed;
  }
}

TEST(Failover, LeaderWhoseApplyThreadHangsHandsOver) {
  for (std::uint64_t seed = 1; seed <= kSeeds / 100 + 1; ++seed) {
    const ApplyHangResult result = run_apply_hang({.seed = seed}, HungNodes::leader, Duration(14'000'000));
    ASSERT_TRUE(result.resigned_after) << "seed " << seed;
    EXPECT_LT(*result.resigned_after, Duration(11'000'000)) << "seed " << seed;
    EXPECT_TRUE(result.served_clients_during_hang) << "seed " << seed;
    EXPECT_TRUE(result.has_recovered) << "seed " << seed;
  }
}

TEST(Failover, LeaderStaysWhenItsApplyThreadPausesBriefly) {
  const ApplyHangResult result = run_apply_hang({}, HungNodes::leader, Duration(8'000'000));
  EXPECT_FALSE(result.resigned_after);
  EXPECT_TRUE(result.has_recovered);
}

// Each node detects its hang after 10 seconds. From then until the hang ends, no node is eligible to lead.
TEST(Failover, ClusterRecoversAfterAllApplyThreadsHang) {
  for (const std::uint32_t nodes : {1U, 3U}) {
    EXPECT_TRUE(run_apply_hang({.nodes = nodes}, HungNodes::all, Duration(14'000'000)).has_recovered)
        << nodes << " nodes";
  }
}

TEST(Failover, FailingPreferredLeaderBacksOffAndOperatorTransferPersists) {
  const auto preferred = run_flaky_preferred_leader(1, 3);
  ASSERT_TRUE(preferred);
  EXPECT_GT(preferred->waits[1], preferred->waits[0] * 3 / 2);
  EXPECT_GT(preferred->waits[2], preferred->waits[1] * 3 / 2);
  EXPECT_TRUE(preferred->operator_choice_stays);
}

TEST(Failover, NodeStarvedForOneSecondDoesNotDeposeLeader) {
  for (std::uint64_t seed = 1; seed <= kSeeds / 60 + 1; ++seed) {
    EXPECT_TRUE(leader_survives_starved_follower({.seed = seed, .nodes = 3}, Duration(1'000'000)))
        << "seed " << seed;
    EXPECT_TRUE(leader_survives_starved_follower({.seed = seed, .nodes = 5}, Duration(1'000'000)))
        << "seed " << seed;
  }
}

}  // namespace
}  // namespace parley::sim
