// ReplicaDirectChannel implements DirectChannel with a replica's peer connections. The channel's messages may
// contain private keys, so this class exchanges them only with current members. It has to check membership
// itself, because PeerAdmission lets some non-members connect, such as a node that has yet to learn of its
// removal. Thread-safe.
#pragma once

#include <map>
#include <mutex>

#include "node/api/direct_channel.h"
#include "node/membership/peer_admission.h"
#include "node/peer/peer_formats.h"
#include "node/peer/transport.h"

namespace parley::node {

class ReplicaDirectChannel final : public DirectChannel {
 public:
  ReplicaDirectChannel(Transport& transport, const PeerAdmission& admission, const PeerFormats& formats)
      : transport_(transport), admission_(admission), formats_(formats) {}

  [[nodiscard]] base::Result<void> send(base::NodeId to, DirectMessage message) override;
  void set_receiver(DirectReceiver* receiver) override;

  // PeerDispatcher passes the transport's events to these methods.
  void on_message(const raft::Member& from, DirectMessage message);
  void on_link_up(const raft::Member& peer);
  void on_link_down(const raft::Member& peer);

 private:
  [[nodiscard]] bool has_link_to(const raft::Member& member) const;

  Transport& transport_;
  const PeerAdmission& admission_;
  const PeerFormats& formats_;
  mutable std::mutex mutex_;
  // The incarnation of each peer whose link is up. Guarded by `mutex_`.
  std::map<base::NodeId, base::Incarnation> links_;
  // Guarded by `mutex_`, which is also held while the receiver is called.
  DirectReceiver* receiver_ = nullptr;
};

}  // namespace parley::node
