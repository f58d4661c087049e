// Tests the timestamps that a leader adds to commands (tests/scenarios.md, J16). A timestamp holds a cluster
// time and a wall time. The cluster time does not depend on any wall clock. The wall time is the median of
// the voters' clocks, so that a single wrong clock does not determine it.
#include "node/log/cluster_clock.h"

#include <gtest/gtest.h>

#include "node/log/timestamped_entry.h"

namespace parley::node::testing {
namespace {

using std::chrono::milliseconds;

constexpr std::int64_t kToday_ms = 1'790'000'000'000;
constexpr std::int64_t kYear_ms = 365LL * 24 * 3600 * 1000;

SteadyTime at_ms(std::int64_t ms) { return SteadyTime(milliseconds(ms)); }

TEST(ClusterClock, ContinuesFromLastLoggedTimeUsingMonotonicClock) {
  ClusterClock clock({.cluster_time_ms = 500, .wall_unix_ms = 1});
  clock.record_own_wall_time(kToday_ms, at_ms(10'000));
  clock.on_became_leader(at_ms(10'000));
  EXPECT_EQ(clock.make_timestamp(at_ms(10'000)).cluster_time_ms, 500);
  clock.record_own_wall_time(kToday_ms + kYear_ms, at_ms(10'100));
  EXPECT_EQ(clock.make_timestamp(at_ms(10'100)).cluster_time_ms, 600);
}

TEST(ClusterClock, NeverFallsBehindTimestampOfEarlierLeader) {
  ClusterClock clock({});
  clock.observe({.cluster_time_ms = 9000, .wall_unix_ms = 0});
  clock.on_became_leader(at_ms(100));
  clock.observe({.cluster_time_ms = 9500, .wall_unix_ms = 0});
  EXPECT_EQ(clock.make_timestamp(at_ms(150)).cluster_time_ms, 9500);
  EXPECT_EQ(clock.make_timestamp(at_ms(1000)).cluster_time_ms, 9900);
}

// unlogged_cluster_time_ms() returns the cluster time that has passed since the last timestamp in the log. A
// change of leader would lose this time, because the next leader continues from that timestamp. Making a new
// timestamp must not reduce the unlogged time, because the log may still reject the command that carries the
// new timestamp.
TEST(ClusterClock, TimeCountsAsLoggedOnlyOnceTimestampIsInLog) {
  ClusterClock clock({});
  clock.on_became_leader(at_ms(0));
  const chat::Timestamp refused = clock.make_timestamp(at_ms(5000));
  EXPECT_EQ(refused.cluster_time_ms, 5000);
  EXPECT_EQ(clock.unlogged_cluster_time_ms(at_ms(5000)), 5000);
  const chat::Timestamp logged = clock.make_timestamp(at_ms(6000));
  clock.observe(logged);
  EXPECT_EQ(clock.unlogged_cluster_time_ms(at_ms(6000)), 0);
}

TEST(ClusterClock, ClocksOfLearnersAndRemovedNodesDoNotCount) {
  ClusterClock clock({});
  clock.record_own_wall_time(kToday_ms, at_ms(0));
  clock.record_voter_wall_time(base::NodeId(2), kToday_ms, at_ms(0));
  for (const std::uint32_t id : {3U, 4U, 5U}) {
    clock.record_voter_wall_time(base::NodeId(id), kToday_ms + kYear_ms, at_ms(0));
  }
  ASSERT_EQ(clock.wall_unix_ms(at_ms(0), true), kToday_ms + kYear_ms);
  clock.retain_voters({.voters = {{.id = base::NodeId(1)}, {.id = base::NodeId(2)}, {.id = base::NodeId(3)}},
                       .learners = {{.id = base::NodeId(4)}}});
  EXPECT_EQ(clock.wall_unix_ms(at_ms(0), true), kToday_ms);
}

TEST(ClusterClock, SoleVoterFollowsItsOwnClock) {
  ClusterClock clock({});
  clock.record_leader_wall_time(kToday_ms - kYear_ms, at_ms(0));
  clock.record_own_wall_time(kToday_ms, at_ms(0));
  ASSERT_EQ(clock.wall_unix_ms(at_ms(0), true), kToday_ms - kYear_ms);
  clock.retain_voters({.voters = {{.id = base::NodeId(1)}}});
  EXPECT_EQ(clock.wall_unix_ms(at_ms(0), true), kToday_ms);
}

TEST(ClusterClock, J16LeaderClockOneYearAheadIsOutvoted) {
  ClusterClock clock({});
  clock.record_own_wall_time(kToday_ms + kYear_ms, at_ms(0));
  clock.record_voter_wall_time(base::NodeId(2), kToday_ms, at_ms(0));
  clock.record_voter_wall_time(base::NodeId(3), kToday_ms + 20, at_ms(0));
  EXPECT_EQ(clock.make_timestamp(at_ms(1000)).wall_unix_ms, kToday_ms + 20 + 1000);
}

TEST(ClusterClock, J16LeaderClockTwoDaysBehindIsOutvoted) {
  ClusterClock clock({});
  clock.record_own_wall_time(kToday_ms - 2LL * 24 * 3600 * 1000, at_ms(0));
  clock.record_voter_wall_time(base::NodeId(2), kToday_ms, at_ms(0));
  clock.record_voter_wall_time(base::NodeId(3), kToday_ms + 20, at_ms(0));
  EXPECT_EQ(clock.make_timestamp(at_ms(0)).wall_unix_ms, kToday_ms);
}

// One of three nodes is down, so there are only two clocks, and one of them is wrong. The last wall time in
// the log decides between them.
TEST(ClusterClock, J16OfTwoClocksUsesLowerUnlessFarBehindLog) {
  constexpr std::int64_t kTwoDays_ms = 2LL * 24 * 3600 * 1000;
  ClusterClock behind({.cluster_time_ms = 500, .wall_unix_ms = kToday_ms});
  behind.record_own_wall_time(kToday_ms + 1000 - kTwoDays_ms, at_ms(0));
  behind.record_voter_wall_time(base::NodeId(2), kToday_ms + 1000, at_ms(0));
  EXPECT_EQ(behind.make_timestamp(at_ms(0)).wall_unix_ms, kToday_ms + 1000);
  ClusterClock ahead({.cluster_time_ms = 500, .wall_unix_ms = kToday_ms});
  ahead.record_own_wall_time(kToday_ms + 1000 + kTwoDays_ms, at_ms(0));
  ahead.record_voter_wall_time(base::NodeId(2), kToday_ms + 1000, at_ms(0));
  EXPECT_EQ(ahead.make_timestamp(at_ms(0)).wall_unix_ms, kToday_ms + 1000);
}

// The leader knows two clocks: its own, which is a year ahead, and a voter's, which is correct. It uses the
// earlier of two clocks, unless that clock is far behind the log's last timestamp.
//
// The voter's second heartbeat response is delayed more than its first, so the voter's clock appears a few
// milliseconds behind the log. This small difference must not make the leader switch to its own clock.
TEST(ClusterClock, J16LateResponseDoesNotSelectClockOneYearAhead) {
  ClusterClock clock({});
  clock.record_own_wall_time(kToday_ms + kYear_ms, at_ms(0));
  clock.record_voter_wall_time(base::NodeId(2), kToday_ms, at_ms(0));
  clock.on_became_leader(at_ms(0));
  clock.observe(clock.make_timestamp(at_ms(39)));
  clock.record_voter_wall_time(base::NodeId(2), kToday_ms + 30, at_ms(40));
  EXPECT_EQ(clock.make_timestamp(at_ms(40)).wall_unix_ms, kToday_ms + 30);
}

TEST(ClusterClock, FollowerUsesLeadersWallTime) {
  ClusterClock clock({});
  clock.record_own_wall_time(kToday_ms + kYear_ms, at_ms(0));
  EXPECT_EQ(clock.wall_unix_ms(at_ms(0), false), kToday_ms + kYear_ms);
  clock.record_leader_wall_time(kToday_ms, at_ms(0));
  EXPECT_EQ(clock.wall_unix_ms(at_ms(50), false), kToday_ms + 50);
  EXPECT_EQ(clock.wall_unix_ms(at_ms(50), true), kToday_ms + 50)
      << "a new leader continues from the same time";
}

// A leader stores each voter's wall clock as an offset from its own monotonic clock. Here the leader's
// machine is suspended for a day between two terms as leader. Its monotonic clock stands still during that
// time, so the offsets from the first term are a day too low.
TEST(ClusterClock, ReelectedLeaderIgnoresClocksReportedInItsEarlierTerm) {
  constexpr std::int64_t kTomorrow_ms = kToday_ms + 24LL * 3600 * 1000;
  ClusterClock clock({});
  clock.record_voter_wall_time(base::NodeId(2), kToday_ms, at_ms(0));
  clock.record_voter_wall_time(base::NodeId(3), kToday_ms, at_ms(0));
  clock.record_own_wall_time(kTomorrow_ms, at_ms(0));
  clock.record_leader_wall_time(kTomorrow_ms, at_ms(0));
  clock.on_became_leader(at_ms(0));
  EXPECT_EQ(clock.make_timestamp(at_ms(10)).wall_unix_ms, kTomorrow_ms + 10);
}

TEST(TimestampedEntry, RoundTripsAndRejectsShortInput) {
  const chat::Timestamp stamp{.cluster_time_ms = 5, .wall_unix_ms = -7};
  const auto entry = make_timestamped_entry(stamp, "body");
  const auto read = parse_timestamped_entry(entry.view());
  ASSERT_TRUE(read);
  EXPECT_EQ(read->stamp, stamp);
  EXPECT_EQ(read->command, "body");
  EXPECT_FALSE(parse_timestamped_entry("fifteen bytes !"));
}

}  // namespace
}  // namespace parley::node::testing
