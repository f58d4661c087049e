#include "node/replica_direct_channel.h"

#include <fmt/format.h>

#include <utility>

namespace parley::node {

base::Result<void> ReplicaDirectChannel::send(base::NodeId to, DirectMessage message) {
  const auto refusal = [to](base::Code code, const char* reason, std::string_view problem) {
    return std::unexpected(base::refused(code, reason, fmt::format("Node {} {}.", to.value(), problem)));
  };
  const auto member = admission_.find_member(to);
  if (!member) {
    return refusal(base::Code::not_found, "NOT_MEMBER", "is not a member of this cluster");
  }
  const std::optional<bool> is_supported = formats_.supports(to, chat::StateFormat::v6_cluster_records);
  if (!has_link_to(*member) || !is_supported.has_value()) {
    return refusal(base::Code::unavailable, "NOT_REACHED", "cannot be reached");
  }
  // A node of an older release would close the connection if it received the message.
  if (!*is_supported) {
    return refusal(base::Code::unimplemented, "OLDER_RELEASE", "runs an older release, and must be upgraded");
  }
  if (!transport_.send(to, std::move(message))) {
    return refusal(base::Code::unavailable, "NOT_REACHED",
                   "cannot be reached, or its connection is overloaded");
  }
  transport_.flush();
  return {};
}

void ReplicaDirectChannel::set_receiver(DirectReceiver* receiver) {
  const std::scoped_lock lock(mutex_);
  receiver_ = receiver;
}

void ReplicaDirectChannel::on_message(const raft::Member& from, DirectMessage message) {
  if (admission_.find_member(from.id) != from) {
    return;
  }
  const std::scoped_lock lock(mutex_);
  if (receiver_ != nullptr) {
    receiver_->on_message(from.id, std::move(message));
  }
}

void ReplicaDirectChannel::on_link_up(const raft::Member& peer) {
  const std::scoped_lock lock(mutex_);
  links_[peer.id] = peer.incarnation;
}

void ReplicaDirectChannel::on_link_down(const raft::Member& peer) {
  const std::scoped_lock lock(mutex_);
  links_.erase(peer.id);
  if (receiver_ != nullptr) {
    receiver_->on_link_down(peer.id);
  }
}

bool ReplicaDirectChannel::has_link_to(const raft::Member& member) const {
  const std::scoped_lock lock(mutex_);
  const auto link = links_.find(member.id);
  return link != links_.end() && link->second == member.incarnation;
}

}  // namespace parley::node
