#include "node/core/address_announcer.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace parley::node {
namespace {

constexpr std::chrono::milliseconds kAnnounceCheckInterval{1000};
// Replaces kAnnounceCheckInterval during kStartupPeriod, and until all voters have announced their addresses.
constexpr std::chrono::milliseconds kFastAnnounceCheckInterval{250};
// For about this long after startup, the node is likely to apply announcements that it missed while it was
// down.
constexpr std::chrono::seconds kStartupPeriod{2};
// The deadline for the write that announces this node's addresses. It is short, so that an announcement that
// found no leader is retried soon. That matters because the web app cannot fail over to a node whose
// addresses are unknown. A duplicate announcement is harmless.
constexpr std::chrono::seconds kAnnounceDeadline{2};

}  // namespace

AddressAnnouncer::AddressAnnouncer(chat::AnnounceNode own, const PeerDirectory& peers, WriteForwarder& writes,
                                   CorePorts& ports, std::shared_ptr<Permits> write_permits, SteadyTime now)
    : own_(std::move(own)),
      peers_(peers),
      writes_(writes),
      ports_(ports),
      write_permits_(std::move(write_permits)),
      started_at_(now),
      next_check_(now) {}

void AddressAnnouncer::tick(SteadyTime now) {
  if (now < next_check_) {
    return;
  }
  const bool are_all_announced = std::ranges::all_of(
      peers_.members().voters,
      [this](const raft::Member& member) { return peers_.addresses().find_announced(member.id) != nullptr; });
  const bool is_settled = are_all_announced && now - started_at_ >= kStartupPeriod;
  next_check_ = now + (is_settled ? kAnnounceCheckInterval : kFastAnnounceCheckInterval);
  ports_.read_announced_addresses();
}

void AddressAnnouncer::announce_if_outdated(SteadyTime now) {
  const chat::NodeAddresses* known = peers_.addresses().find_announced(own_.node);
  const bool is_known = known != nullptr && known->incarnation == own_.incarnation &&
                        known->peer_address == own_.peer_address &&
                        known->client_address == own_.client_address &&
                        known->http_address == own_.http_address;
  if (is_known || now < announce_deadline_) {
    return;
  }
  auto permit = Permit::try_acquire(write_permits_);
  if (!permit) {
    return;
  }
  auto write = std::make_unique<PendingWrite>();
  write->command = base::Payload(chat::encode(own_));
  write->deadline = now + kAnnounceDeadline;
  write->permit = std::move(*permit);
  // The result is ignored. If the write fails, the state still has the old addresses, so a later call of this
  // function proposes the write again once the deadline has passed.
  write->done = [](const base::Result<chat::CommandResult>&) {};
  announce_deadline_ = write->deadline;
  writes_.submit(std::move(write), now);
}

}  // namespace parley::node
