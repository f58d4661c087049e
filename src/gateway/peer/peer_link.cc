#include "gateway/peer/peer_link.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <utility>

#include "base/net/address.h"
#include "base/net/host_resolver.h"
#include "gateway/peer/outbound_peer_connection.h"
#include "gateway/peer/peer_links.h"
#include "node/peer/peer_codec.h"

namespace parley::gateway {

namespace {

// The limit for queued bulk messages. Blob messages, forwarded calls and responses to calls all count as bulk
// messages if they are larger than kBulkMessageBytes. The limit keeps Raft messages from waiting behind much
// bulk data. A bulk message may exceed the limit if the queue holds no other bulk message.
constexpr std::size_t kMaxQueuedBulkBytes = 2UL * 1024 * 1024;

std::size_t bulk_bytes(const node::PeerMessage& message, std::size_t size_bytes) {
  const bool is_bulk_kind = std::holds_alternative<blobs::Message>(message) ||
                            std::holds_alternative<node::ForwardCall>(message) ||
                            std::holds_alternative<node::CallReply>(message);
  return is_bulk_kind && size_bytes > node::kBulkMessageBytes ? size_bytes : 0;
}

}  // namespace

bool PeerQueue::push(node::PeerMessage message) {
  const std::size_t size_bytes = node::estimated_size_bytes(message);
  const std::size_t bulk = bulk_bytes(message, size_bytes);
  const std::scoped_lock lock(mutex_);
  if (!is_up_ || messages_.size() >= max_messages_ || size_bytes_ + size_bytes > max_size_bytes_ ||
      (bulk > 0 && bulk_bytes_ > 0 && bulk_bytes_ + bulk > kMaxQueuedBulkBytes)) {
    return false;
  }
  size_bytes_ += size_bytes;
  bulk_bytes_ += bulk;
  messages_.emplace_back(std::move(message), size_bytes);
  return true;
}

bool PeerQueue::needs_wake() {
  const std::scoped_lock lock(mutex_);
  return !messages_.empty() && !std::exchange(is_wake_pending_, true);
}

std::vector<node::PeerMessage> PeerQueue::take_frame() {
  std::vector<node::PeerMessage> taken;
  std::size_t frame_size_bytes = 0;
  const std::scoped_lock lock(mutex_);
  while (!messages_.empty()) {
    const std::size_t size_bytes = messages_.front().second;
    if (!taken.empty() && frame_size_bytes + size_bytes > node::kFrameTarget_bytes) {
      break;
    }
    frame_size_bytes += size_bytes;
    size_bytes_ -= size_bytes;
    bulk_bytes_ -= bulk_bytes(messages_.front().first, size_bytes);
    taken.push_back(std::move(messages_.front().first));
    messages_.pop_front();
  }
  is_wake_pending_ = !taken.empty();
  return taken;
}

void PeerQueue::set_up(bool is_up) {
  const std::scoped_lock lock(mutex_);
  is_up_ = is_up;
  if (!is_up) {
    messages_.clear();
    size_bytes_ = 0;
    bulk_bytes_ = 0;
    is_wake_pending_ = false;
  }
}

PeerLink::PeerLink(PeerContext& context, PeerLinks& links, node::PeerAddresses peer)
    : context_(context),
      links_(links),
      id_(peer.id),
      addresses_(std::move(peer.addresses)),
      queue_(std::make_shared<PeerQueue>(context.options)),
      backoff_(context.options.min_backoff) {}

PeerLink::~PeerLink() = default;

void PeerLink::start() { dial(); }

void PeerLink::set_peer(node::PeerAddresses peer) {
  id_ = peer.id;
  if (peer.addresses == addresses_) {
    return;
  }
  const std::string last =
      addresses_.empty() ? std::string() : addresses_[address_index_ % addresses_.size()];
  addresses_ = std::move(peer.addresses);
  const auto found = std::ranges::find(addresses_, last);
  address_index_ = found == addresses_.end() ? 0 : static_cast<std::size_t>(found - addresses_.begin());
  if (!connection_ && !is_backing_off_) {
    dial();
  }
}

void PeerLink::send_hello() {
  if (connection_) {
    connection_->send_hello();
  }
  if (replacement_) {
    replacement_->send_hello();
  }
}

void PeerLink::send_queued() {
  if (connection_) {
    connection_->send_queued();
  }
}

bool PeerLink::renew_connection() {
  if (!connection_ || !connection_->has_outdated_certificates()) {
    return true;
  }
  if (connection_->is_established() && !replacement_) {
    replacement_ = connection_->create_replacement();
    replacement_->start();
  }
  return false;
}

void PeerLink::on_replacement_established() { connection_->finish(); }

// Closes the old connection although no new one could replace it. The old connection uses outdated
// certificates, so its other end may be a machine that has only the key of the CA that is being rotated out.
void PeerLink::on_replacement_failed() {
  replacement_.reset();
  connection_->abort();
}

void PeerLink::cancel_replacement() {
  if (const auto replacement = std::exchange(replacement_, nullptr)) {
    replacement->cancel();
  }
}

void PeerLink::yield_to_other_link() {
  cancel_replacement();
  if (const auto connection = std::exchange(connection_, nullptr)) {
    connection->cancel();
    established_at_.reset();
    has_used_immediate_reconnect_ = false;
    back_off();
  }
  mark_down(node::LinkLoss::closed_locally);
}

void PeerLink::close() {
  is_closed_ = true;
  cancel_replacement();
  if (connection_) {
    connection_->cancel();
  }
  mark_down(node::LinkLoss::closed_locally);
}

void PeerLink::dial() {
  if (is_closed_ || context_.stopping || addresses_.empty()) {
    return;
  }
  if (id_.is_none() && !connected_peer_ && links_.is_up(last_responder_)) {
    has_used_immediate_reconnect_ = false;
    back_off();  // The node at this address is already connected through another link.
    return;
  }
  const std::string& address = addresses_[address_index_ % addresses_.size()];
  if (const auto endpoint = resolve(address)) {
    connection_ = std::make_shared<OutboundPeerConnection>(context_, shared_from_this(), address,
                                                           endpoint->host, endpoint->port);
    connection_->start();
  } else {
    has_used_immediate_reconnect_ = false;
    try_next_address(node::LinkLoss::closed);
  }
}

std::string PeerLink::describe_address(const std::string& address) const {
  return id_.is_none() ? fmt::format("{} is a --join address, but ", address)
                       : fmt::format("{} is listed as node {}, but ", address, id_.value());
}

std::optional<PeerLink::Endpoint> PeerLink::resolve(const std::string& address) {
  const auto endpoint = base::parse_address(address);
  if (!endpoint) {
    context_.warn_once(describe_address(address) + endpoint.error());
    return std::nullopt;
  }
  const auto hosts = context_.host_resolver.resolve(endpoint->host);
  if (hosts) {
    // A host name may resolve to several IP addresses. Use the first IP address during the first pass through
    // `addresses_`, the second IP address during the second pass, and so on.
    return Endpoint{hosts->at(address_index_ / addresses_.size() % hosts->size()), endpoint->port};
  }
  if (hosts.error() == base::HostResolver::ResolveError::no_such_host) {
    context_.warn_once(describe_address(address) + "the host name cannot be resolved");
  }
  return std::nullopt;
}

bool PeerLink::on_peer_hello(const node::Hello& hello) {
  if (is_closed_) {
    return false;
  }
  const base::NodeId peer = hello.self.id;
  if (id_.is_none() ? hello.self == context_.hello.self : peer != id_) {
    context_.warn_once(describe_address(connection_->address()) +
                       (id_.is_none() ? "it is this node's own address"
                                      : fmt::format("node {} is running there", peer.value())));
    return false;
  }
  // Rule 10: if a reconnect reaches a different process, report the link as lost. The new process has not
  // received the messages sent to the old one, and is no longer the leader if the old one was. A peer whose
  // Hello has no process run id is compared by its incarnation only.
  const node::PeerIdentity responder{.member = hello.self, .process_run_id = hello.process_run_id};
  if (connected_peer_ != responder) {
    mark_down(node::LinkLoss::closed);
  }
  if (const auto admitted = context_.admit(hello); !admitted) {
    context_.log_once(context_.describe_rejection(hello, connection_->address(), admitted.error()));
    return false;
  }
  last_responder_ = peer;
  if (!established_at_) {
    established_at_ = std::chrono::steady_clock::now();
  }
  if (connected_peer_) {
    return true;  // An immediate reconnect has reached the same process, so the link stays up.
  }
  if (!links_.claim(*this, peer)) {
    return false;
  }
  connected_peer_ = responder;
  queue_->set_up(true);
  spdlog::info("connected to node {} at {}", peer.value(), connection_->address());
  context_.handler->on_link_up(responder);
  return true;
}

void PeerLink::on_connection_ended(bool was_established, bool timed_out, const std::string& refusal) {
  if (replacement_ && replacement_->is_established()) {
    connection_ = std::exchange(replacement_, nullptr);
    connection_->take_over();
    return;
  }
  cancel_replacement();
  connection_.reset();
  if (context_.stopping || is_closed_) {
    return;
  }
  const auto established_at = std::exchange(established_at_, std::nullopt);
  if (established_at && std::chrono::steady_clock::now() - *established_at >= context_.options.stable_after) {
    backoff_ = context_.options.min_backoff;
    has_used_immediate_reconnect_ = false;
  }
  if (!refusal.empty()) {
    if (id_.is_none()) {
      // This link dials a --join address, and does not know the peer's node id. This node's status can name a
      // rejecting peer only by that id. Log the rejection with the address, so that the operator can tell
      // which peer sent it.
      const std::string& address = addresses_[address_index_ % addresses_.size()];
      if (context_.hello.has_cluster_id()) {
        context_.warn_once(fmt::format("{} refused to admit this node: {}", address, refusal));
      } else {
        // Log this as information and not as a warning, because a joining node is always rejected until the
        // leader has added it. The node's status shows a warning if the wait goes on.
        context_.log_once({.text = fmt::format("waiting to join the cluster at {}: {}", address, refusal),
                           .level = PeerLogLine::Level::info});
      }
    }
    context_.handler->on_refused(id_, refusal);
  }
  // Rule 10: when an established connection closes, try one immediate reconnect before reporting the peer as
  // lost. Do not try it after a keepalive timeout, or if the connection was itself such a reconnect and did
  // not become stable.
  if (was_established && !timed_out && !std::exchange(has_used_immediate_reconnect_, true)) {
    dial();
    return;
  }
  has_used_immediate_reconnect_ = false;
  const auto cause = timed_out ? node::LinkLoss::timed_out : node::LinkLoss::closed;
  if (was_established) {
    mark_down(cause);
    back_off();
  } else {
    try_next_address(cause);
  }
}

void PeerLink::try_next_address(node::LinkLoss cause) {
  mark_down(cause);
  ++address_index_;
  back_off();
}

void PeerLink::mark_down(node::LinkLoss cause) {
  if (const auto lost = std::exchange(connected_peer_, std::nullopt)) {
    queue_->set_up(false);
    spdlog::info("connection to node {} lost", lost->member.id.value());
    context_.handler->on_link_down(lost->member, cause);
  }
}

void PeerLink::back_off() {
  is_backing_off_ = true;
  context_.loop->post_after(backoff_, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->on_backoff_expired();
    }
  });
  backoff_ = std::min(2 * backoff_, context_.options.max_backoff);
}

void PeerLink::on_backoff_expired() {
  is_backing_off_ = false;
  if (!connection_) {
    dial();
  }
}

}  // namespace parley::gateway
