#include "node/peer_dispatcher.h"

#include <chrono>
#include <utility>
#include <variant>

namespace parley::node {

std::expected<void, std::string> PeerDispatcher::on_hello(const Hello& hello) {
  auto admitted = parts_.admission.check(hello);
  if (admitted) {
    parts_.formats.on_hello(hello);
  }
  // Pass on a rejected Hello too, because the core loop needs to know the peer's address and whether it has
  // data.
  if (hello.self.id != self_) {
    parts_.inbox.post(HelloReceived{hello, admitted.has_value()});
  }
  return admitted;
}

void PeerDispatcher::on_messages(const PeerIdentity& from, std::vector<PeerMessage> messages) {
  if (!parts_.admission.is_accepted_process(from)) {
    return;
  }
  for (PeerMessage& message : messages) {
    // Presence and blob messages are handled here, but they also stay in `messages` and reach the core loop.
    // The core loop ignores their contents, and only counts them as contact with the sender.
    if (auto* const presence = std::get_if<Presence>(&message)) {
      parts_.presence.update(from.member.id, std::move(*presence), std::chrono::steady_clock::now());
    } else if (auto* const blob = std::get_if<blobs::Message>(&message)) {
      parts_.blobs.on_message(from.member.id, std::move(*blob));
    } else if (auto* const typing = std::get_if<TypingNotice>(&message)) {
      parts_.hub.publish_typing(std::move(*typing));
    } else if (auto* const direct = std::get_if<DirectMessage>(&message)) {
      parts_.direct.on_message(from.member, std::move(*direct));
    }
  }
  // Do not pass typing notices, or direct requests and their responses, on to the core loop. They would use
  // up the permits that limit its queue of peer messages. The core loop would also count them as contact with
  // the sender, which could make a former leader look active.
  const auto bypasses_core_loop = [](const PeerMessage& message) {
    return std::holds_alternative<TypingNotice>(message) || std::holds_alternative<DirectMessage>(message);
  };
  if (std::erase_if(messages, bypasses_core_loop) > 0 && messages.empty()) {
    return;
  }
  parts_.intake.deliver_messages(from.member, std::move(messages));
}

void PeerDispatcher::on_link_up(const PeerIdentity& peer) {
  parts_.admission.on_link_up(peer);
  parts_.blobs.on_link_changed();
  parts_.direct.on_link_up(peer.member);
  parts_.inbox.post(LinkUp{peer.member});
}

void PeerDispatcher::on_link_down(const raft::Member& peer, LinkLoss cause) {
  parts_.admission.on_link_down(peer);
  parts_.blobs.on_link_changed();
  parts_.direct.on_link_down(peer);
  parts_.inbox.post(LinkDown{peer, cause});
}

void PeerDispatcher::on_refused(base::NodeId peer, const std::string& reason) {
  parts_.inbox.post(HelloRefused{peer, reason});
}

}  // namespace parley::node
