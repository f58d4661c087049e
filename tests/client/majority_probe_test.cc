// Tests when MajorityProbe schedules a probe, depending on the watched node's heartbeats.
#include "client/majority_probe.h"

#include <grpcpp/completion_queue.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

#include "client/client_impl.h"
#include "tests/client/scripted_server.h"

namespace parley::client {
namespace {

using std::chrono::milliseconds;
using Time = MajorityProbe::Time;

// Holds a MajorityProbe, which looks for a better server for a watch. `servers` is the number of servers, and
// the watch is connected to the first server. The probe never sends a request in these tests.
class ProbeHarness {
 public:
  explicit ProbeHarness(std::size_t servers) : client_(options(servers)), probe_(client_.impl(), 0, queue_) {}

  // Passes a heartbeat with these values to the MajorityProbe, and returns the time at which the probe's next
  // request is due.
  [[nodiscard]] Time due_after_heartbeat(bool writable, std::optional<std::uint32_t> age_ms, Time now) {
    v1::Heartbeat heartbeat;
    heartbeat.set_writable(writable);
    if (age_ms) {
      heartbeat.mutable_as_of()->set_age_ms(*age_ms);
    }
    EXPECT_EQ(probe_.on_heartbeat(heartbeat, now), std::nullopt);
    return probe_.due();
  }

 private:
  static ClientOptions options(std::size_t servers) {
    ClientOptions options;
    options.servers.assign(servers, testing::dead_address());
    options.first_server = 0;
    return options;
  }

  Client client_;
  grpc::CompletionQueue queue_;
  MajorityProbe probe_;
};

TEST(MajorityProbe, DoesNotProbeWhileNodeIsWritableAndUpToDate) {
  ProbeHarness probe(3);
  const auto now = std::chrono::steady_clock::now();
  for (const auto age_ms : {0U, 1'000U, 3'000U, 5'999U}) {
    EXPECT_EQ(probe.due_after_heartbeat(true, age_ms, now), Time::max()) << age_ms;
  }
  EXPECT_EQ(probe.due_after_heartbeat(true, std::nullopt, now), Time::max())
      << "the heartbeat does not report its staleness";
}

TEST(MajorityProbe, ProbesWhileWritableNodeIsFarBehind) {
  ProbeHarness probe(3);
  const auto now = std::chrono::steady_clock::now();
  EXPECT_EQ(probe.due_after_heartbeat(true, 6'000, now), now);
  EXPECT_EQ(probe.due_after_heartbeat(true, 1'000, now), Time::max());
  EXPECT_EQ(probe.due_after_heartbeat(true, 7'000, now), now);
}

TEST(MajorityProbe, AllowsTimeForElectionBeforeProbing) {
  const auto now = std::chrono::steady_clock::now();
  EXPECT_EQ(ProbeHarness(3).due_after_heartbeat(false, 1'000, now), now + milliseconds(2'000));
  EXPECT_EQ(ProbeHarness(3).due_after_heartbeat(false, 5'000, now), now);
  EXPECT_EQ(ProbeHarness(3).due_after_heartbeat(false, std::nullopt, now), now);
}

TEST(MajorityProbe, ProbesASingleServerBecauseItMayBeALoadBalancer) {
  ProbeHarness probe(1);
  const auto now = std::chrono::steady_clock::now();
  EXPECT_EQ(probe.due_after_heartbeat(true, 1'000, now), Time::max());
  EXPECT_EQ(probe.due_after_heartbeat(false, 7'000, now), now);
}

}  // namespace
}  // namespace parley::client
