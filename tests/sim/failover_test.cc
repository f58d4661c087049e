// docs/testing.md, J10, and how long a killed leader is missed.
#include "sim/shipped/failover.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "effort.h"
#include "sim/random.h"

namespace parley::sim {
namespace {

constexpr Duration kCommitDelay{1'000'000};
constexpr Duration kElectionTimeout{300'000};  // the shortest

double ms(Duration time) { return static_cast<double>(time.count()) / 1e3; }

// The gaps of so many kills, in order.
std::vector<Duration> kill_leaders(std::uint64_t kills, FailoverOptions options) {
  std::vector<Duration> gaps;
  for (options.seed = 1; options.seed <= kills; ++options.seed) {
    const auto failover = replace_leader(options, LeaderTrouble::killed);
    EXPECT_TRUE(failover) << "seed " << options.seed;
    gaps.push_back(failover ? failover->gap : Duration::max());
  }
  std::ranges::sort(gaps);
  fmt::print("{} nodes: gap in virtual ms: median {:.1f}, longest {:.1f}\n", options.nodes,
             ms(gaps[gaps.size() / 2]), ms(gaps.back()));
  return gaps;
}

TEST(Failover, killed_leader_with_four_followers_no_split_vote) {
  for (std::uint64_t seed = 1; seed <= kSeeds / 15; ++seed) {
    const auto failover = replace_leader({.seed = seed, .nodes = 5}, LeaderTrouble::killed);
    ASSERT_TRUE(failover) << "seed " << seed;
    EXPECT_EQ(failover->terms, 1U) << "seed " << seed;
  }
}

// Who knows first has the longest log and is refused by those that still take the leader for alive, who then
// are refused by it: without another try it is an election timeout until somebody leads. That is left to a
// few that split their votes.
TEST(Failover, whoever_campaigned_too_early_comes_again) {
  for (const std::uint32_t nodes : {3U, 5U}) {
    const auto gaps = kill_leaders(kSeeds / 15, {.nodes = nodes, .news_spread = Duration(30'000)});
    EXPECT_LT(gaps[gaps.size() * 9 / 10], kElectionTimeout);
    EXPECT_LT(gaps.back(), 2 * kElectionTimeout);
  }
}

// An election takes two syncs, one after the other, and is seen out: it is not ended by the candidate's next
// turn.
TEST(Failover, an_election_on_slow_disks_is_not_cut_short) {
  for (const std::uint32_t nodes : {3U, 5U}) {
    const auto gaps = kill_leaders(
        30,
        {.nodes = nodes, .news_spread = Duration(5'000), .log_write = {Duration(40'000), Duration(50'000)}});
    EXPECT_LT(gaps[gaps.size() / 2], kElectionTimeout);
  }
}

// Half an election timeout passes before a disk is taken to hang, a commit's delay until a full state disk is
// noticed, and everybody is answered until then. Then a follower is asked to lead: nobody waits for an
// election timeout, and no vote is split.
TEST(Failover, a_leader_that_is_ill_hands_over) {
  for (const std::uint32_t nodes : {3U, 5U}) {
    for (const auto [trouble, limit] :
         {std::pair(LeaderTrouble::disk_hangs, kElectionTimeout),
          std::pair(LeaderTrouble::state_disk_full, kCommitDelay + Duration(150'000))}) {
      Duration longest{0};
      for (std::uint64_t seed = 1; seed <= kSeeds / 30; ++seed) {
        const auto failover = replace_leader({.seed = seed, .nodes = nodes}, trouble);
        ASSERT_TRUE(failover) << "seed " << seed;
        EXPECT_EQ(failover->terms, 1U) << "seed " << seed;
        longest = std::max(longest, failover->gap);
      }
      fmt::print("{} nodes, {}: longest gap {:.1f} virtual ms\n", nodes,
                 trouble == LeaderTrouble::disk_hangs ? "the disk hangs" : "the state cannot be written",
                 ms(longest));
      EXPECT_LT(longest, limit);
    }
  }
}

// The nodes notice a stall of their common disk, and its end, at slightly different times.
TEST(Failover, a_leader_stays_while_all_disks_stall_together) {
  for (std::uint64_t seed = 1; seed <= kSeeds / 30; ++seed) {
    Rng rng(seed);
    const std::uint32_t nodes = seed % 3 == 0 ? 5 : 3;
    std::vector<DiskStall> stalls;
    Duration begins{0};
    for (const Duration lasts : {Duration(200'000), Duration(500'000), Duration(2'000'000)}) {
      for (std::size_t node = 0; node < nodes; ++node) {
        const Duration delay = rng.between(Duration(0), Duration(30'000));
        stalls.push_back({.node = node, .begins = begins + delay, .lasts = lasts});
      }
      begins += lasts + Duration(300'000);
    }
    EXPECT_FALSE(time_until_leader_resigns({.seed = seed, .nodes = nodes}, Traffic::steady, stalls))
        << "seed " << seed;
  }
}

// The followers have stored more than the leader, but only because the stall reached them a moment later.
TEST(Failover, a_leader_stays_when_a_common_stall_hits_its_write_first) {
  const std::vector<DiskStall> stalls = {{.node = 0, .lasts = Duration(1'000'000)},
                                         {.node = 1, .begins = Duration(20'000), .lasts = Duration(950'000)},
                                         {.node = 2, .begins = Duration(20'000), .lasts = Duration(950'000)}};
  EXPECT_FALSE(time_until_leader_resigns({}, Traffic::single_write, stalls));
}

TEST(Failover, a_leader_stays_when_too_few_disks_work_to_elect_another) {
  EXPECT_FALSE(time_until_leader_resigns(
      {}, Traffic::steady,
      {{.node = 0, .lasts = Duration(1'000'000)}, {.node = 1, .lasts = Duration(1'000'000)}}));
}

TEST(Failover, a_leader_stays_when_its_stall_is_no_worse_than_the_followers_recent_ones) {
  std::vector<DiskStall> stalls = {{.node = 1, .lasts = Duration(300'000)},
                                   {.node = 2, .begins = Duration(500'000), .lasts = Duration(300'000)},
                                   {.node = 0, .begins = Duration(1'000'000), .lasts = Duration(400'000)}};
  EXPECT_FALSE(time_until_leader_resigns({}, Traffic::steady, stalls));
  stalls.back().lasts = Duration(3'000'000);
  const auto resigned = time_until_leader_resigns({}, Traffic::steady, stalls);
  ASSERT_TRUE(resigned) << "a disk that hangs is worse";
  EXPECT_LT(*resigned - stalls.back().begins, 4 * kElectionTimeout);
}

TEST(Failover, an_idle_leader_whose_disk_hangs_hands_over_as_fast_as_a_busy_one) {
  for (std::uint64_t seed = 1; seed <= kSeeds / 60 + 1; ++seed) {
    const auto resigned = time_until_leader_resigns({.seed = seed}, Traffic::single_write,
                                                    {{.node = 0, .lasts = Duration(3'000'000)}});
    ASSERT_TRUE(resigned) << "seed " << seed;
    EXPECT_LT(*resigned, kElectionTimeout * 2 / 3) << "seed " << seed;
  }
}

TEST(Failover, a_leader_resigns_when_all_disks_hang_for_long) {
  constexpr Duration kHang{8'000'000};
  const auto resigned = time_until_leader_resigns(
      {}, Traffic::steady,
      {{.node = 0, .lasts = kHang}, {.node = 1, .lasts = kHang}, {.node = 2, .lasts = kHang}});
  ASSERT_TRUE(resigned);
  EXPECT_GT(*resigned, Duration(4'000'000));
  EXPECT_LT(*resigned, Duration(6'000'000));
}

TEST(Failover, a_leader_that_is_ill_stays_until_the_last_follower_has_everything) {
  for (std::uint64_t seed = 1; seed <= kSeeds / 60 + 1; ++seed) {
    EXPECT_TRUE(last_follower_takes_over(seed)) << "seed " << seed;
  }
}

// Two rounds of two election timeouts: whoever waits for it is told that there is no leader, and does not
// wait for ever.
TEST(Failover, a_leader_that_is_ill_does_not_wait_for_who_makes_no_progress) {
  for (std::uint64_t seed = 1; seed <= kSeeds / 60 + 1; ++seed) {
    const auto stayed = leader_among_the_ill_stays(seed);
    ASSERT_TRUE(stayed) << "seed " << seed;
    EXPECT_LT(*stayed, 5 * kElectionTimeout) << "seed " << seed;
  }
}

TEST(Failover, a_favourite_that_keeps_falling_leads_ever_more_rarely_and_an_operators_choice_stays) {
  const auto favourite = favour_the_ill(1, 3);
  ASSERT_TRUE(favourite);
  EXPECT_GT(favourite->waits[1], favourite->waits[0] * 3 / 2);
  EXPECT_GT(favourite->waits[2], favourite->waits[1] * 3 / 2);
  EXPECT_TRUE(favourite->does_choice_stay);
}

TEST(Failover, node_starved_for_a_second_deposes_nobody) {
  for (std::uint64_t seed = 1; seed <= kSeeds / 60 + 1; ++seed) {
    EXPECT_TRUE(leader_survives_starved_follower({.seed = seed, .nodes = 3}, Duration(1'000'000)))
        << "seed " << seed;
    EXPECT_TRUE(leader_survives_starved_follower({.seed = seed, .nodes = 5}, Duration(1'000'000)))
        << "seed " << seed;
  }
}

}  // namespace
}  // namespace parley::sim
