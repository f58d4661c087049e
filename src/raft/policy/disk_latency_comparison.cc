#include "raft/policy/disk_latency_comparison.h"

#include <algorithm>

#include "raft/quorum.h"

namespace parley::raft {
namespace {

// A leader whose log write is blocked appends an empty entry, the probe, to test the followers' disks. A
// follower's disk counts as better only if the leader's write is still blocked this long after the follower
// stored the probe. The margin is needed because disks that stall together do not all resume in the same
// tick.
constexpr std::uint64_t kMinLeadTicks = 2;
// A follower's slowest recent write is the measure of its disk's speed. That write is forgotten after this
// many election timeouts, which is five minutes by default.
constexpr std::uint64_t kSlowWriteMemoryTimeouts = 1'000;
// A leader with a blocked disk waits before it hands over to a follower. The slower that follower's own
// writes have been, the longer the leader waits. is_better() describes the two waits that must pass. This is
// the limit of each wait, in election timeouts.
constexpr std::uint64_t kMaxDelayTimeouts = 3;

}  // namespace

void DiskLatencyComparison::tick(Core& core, std::uint64_t blocked_ticks) {
  ++now_ticks_;
  const auto term = core.role() == Role::leader ? std::optional(core.term()) : std::nullopt;
  if (term != led_term_) {
    *this = DiskLatencyComparison();
    led_term_ = term;
  }
  if (!led_term_) {
    return;
  }

  const std::uint64_t timeout_ticks = core.config().timing.election_timeout_ticks;
  const Status status = core.status();
  std::erase_if(followers_, [&](const auto& known) {
    return std::ranges::find(status.peers, known.first, &PeerStatus::member) == status.peers.end();
  });
  for (const PeerStatus& peer : status.peers) {
    measure(followers_[peer.member], peer, status.last, timeout_ticks);
  }
  // Append a probe once the leader's write has been blocked for a third of an election timeout. The probe is
  // an empty entry that tests how fast the followers' disks are. The leader's write counts as stalled only
  // after half a timeout, so the probe's result can be known by then.
  if (!probe_ && blocked_ticks > 0 && blocked_ticks >= timeout_ticks / 3) {
    if (const auto index = core.propose_no_op()) {
      probe_ = TimedEntry{*index, now_ticks_};
    }
  }
  const auto has_better_disk = [&](const Member& voter) -> std::uint64_t {
    const auto follower = followers_.find(voter);
    return follower != followers_.end() && is_better(follower->second, blocked_ticks, timeout_ticks) ? 1 : 0;
  };
  are_others_better_ = probe_ && quorum_value(status.configuration, has_better_disk) == 1;
}

void DiskLatencyComparison::own_write_completed() {
  probe_.reset();
  are_others_better_ = false;
  for (auto& [member, disk] : followers_) {
    disk.probe_stored_tick.reset();
  }
}

void DiskLatencyComparison::measure(FollowerDisk& disk, const PeerStatus& peer, Index last,
                                    std::uint64_t timeout_ticks) const {
  // The delay of a follower that is down or catching up is no measure of its disk's speed.
  if (!peer.recently_active || (!disk.sample && !peer.is_caught_up)) {
    disk.sample.reset();
    disk.probe_stored_tick.reset();
    return;
  }
  if (probe_ && !disk.probe_stored_tick && peer.match >= probe_->index) {
    disk.probe_stored_tick = now_ticks_;
  }
  if (now_ticks_ - disk.slowest_at_tick > kSlowWriteMemoryTimeouts * timeout_ticks) {
    disk.slowest_ticks = 0;
  }
  if (disk.sample && peer.match >= disk.sample->index) {
    const std::uint64_t took_ticks = now_ticks_ - disk.sample->sent_tick;
    if (took_ticks >= disk.slowest_ticks) {
      disk.slowest_ticks = took_ticks;
      disk.slowest_at_tick = now_ticks_;
    }
    disk.sample.reset();
  }
  if (!disk.sample && peer.match < last) {
    disk.sample = TimedEntry{last, now_ticks_};
  }
}

// Returns true if the follower's disk counts as better than the leader's blocked disk. The follower must have
// stored the probe (the empty entry that tick() appends), and two waits must have passed:
// - After the follower stored the probe, the leader has stayed blocked for as long as the follower took to
//   store it. This wait is at least kMinLeadTicks.
// - In total, the leader has been blocked for twice as long as the follower's slowest recent write. This
//   keeps leadership from circling among disks that all stall now and then.
// Neither wait exceeds kMaxDelayTimeouts election timeouts.
bool DiskLatencyComparison::is_better(const FollowerDisk& disk, std::uint64_t blocked_ticks,
                                      std::uint64_t timeout_ticks) const {
  if (!probe_ || !disk.probe_stored_tick) {
    return false;
  }
  const std::uint64_t max_delay_ticks = kMaxDelayTimeouts * timeout_ticks;
  const std::uint64_t probe_ticks = *disk.probe_stored_tick - probe_->sent_tick;
  const std::uint64_t lead_ticks = now_ticks_ - *disk.probe_stored_tick;
  return lead_ticks >= std::max(kMinLeadTicks, std::min(probe_ticks, max_delay_ticks)) &&
         blocked_ticks >= std::min(2 * disk.slowest_ticks, max_delay_ticks);
}

}  // namespace parley::raft
