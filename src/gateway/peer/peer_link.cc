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

// The limit for queued bulk messages, which are large blobs, forwarded calls and their responses. It keeps
// Raft messages from waiting behind much bulk data. One bulk message is always allowed, whatever its size.
constexpr std::size_t kMaxBulk_bytes = 2UL * 1024 * 1024;

std::size_t bulk_bytes(const node::PeerMessage& message, std::size_t size_bytes) {
  const bool can_wait = std::holds_alternative<blobs::Message>(message) ||
                        std::holds_alternative<node::ForwardCall>(message) ||
                        std::holds_alternative<node::CallReply>(message);
  return can_wait && size_bytes > node::kBulkAnswerBytes ? size_bytes : 0;
}

}  // namespace

bool PeerQueue::push(node::PeerMessage message) {
  const std::size_t size_bytes = node::estimated_size_bytes(message);
  const std::size_t bulk = bulk_bytes(message, size_bytes);
  const std::scoped_lock lock(mutex_);
  if (!is_up_ || messages_.size() >= max_messages_ || size_bytes_ + size_bytes > max_size_bytes_ ||
      (bulk > 0 && bulk_bytes_ > 0 && bulk_bytes_ + bulk > kMaxBulk_bytes)) {
    return false;
  }
  size_bytes_ += size_bytes;
  bulk_bytes_ += bulk;
  messages_.emplace_back(std::move(message), size_bytes);
  return true;
}

bool PeerQueue::wants_wake() {
  const std::scoped_lock lock(mutex_);
  return !messages_.empty() && !std::exchange(is_awake_, true);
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
  is_awake_ = !taken.empty();
  return taken;
}

void PeerQueue::set_up(bool is_up) {
  const std::scoped_lock lock(mutex_);
  is_up_ = is_up;
  if (!is_up) {
    messages_.clear();
    size_bytes_ = 0;
    bulk_bytes_ = 0;
    is_awake_ = false;
  }
}

PeerLink::PeerLink(PeerContext& context, PeerLinks& all, node::PeerAddresses peer)
    : context_(context),
      all_(all),
      id_(peer.id),
      addresses_(std::move(peer.addresses)),
      queue_(std::make_shared<PeerQueue>(context.options)),
      backoff_(context.options.min_backoff) {}

PeerLink::~PeerLink() = default;

void PeerLink::begin() { dial(); }

void PeerLink::set_peer(node::PeerAddresses peer) {
  id_ = peer.id;
  if (peer.addresses == addresses_) {
    return;
  }
  const std::string last = addresses_.empty() ? std::string() : addresses_[address_ % addresses_.size()];
  addresses_ = std::move(peer.addresses);
  const auto found = std::ranges::find(addresses_, last);
  address_ = found == addresses_.end() ? 0 : static_cast<std::size_t>(found - addresses_.begin());
  if (!dial_ && !waits_for_backoff_) {
    dial();
  }
}

void PeerLink::send_hello() {
  if (dial_) {
    dial_->send_hello();
  }
}

void PeerLink::pump() {
  if (dial_) {
    dial_->pump();
  }
}

void PeerLink::give_way() {
  if (const auto dial = std::exchange(dial_, nullptr)) {
    dial->cancel();
    answered_at_.reset();
    is_reconnect_at_once_ = false;
    back_off();
  }
  go_down(node::LinkLoss::replaced);
}

void PeerLink::close() {
  is_closed_ = true;
  if (dial_) {
    dial_->cancel();
  }
  go_down(node::LinkLoss::replaced);
}

void PeerLink::dial() {
  if (is_closed_ || context_.stopping || addresses_.empty()) {
    return;
  }
  if (id_.is_none() && !up_ && all_.is_up(found_)) {
    is_reconnect_at_once_ = false;
    back_off();  // The node at this address is already connected through another link.
    return;
  }
  const std::string& address = addresses_[address_ % addresses_.size()];
  if (const auto place = place_of(address)) {
    dial_ = std::make_shared<Dial>(context_, shared_from_this(), address, place->host, place->port);
    dial_->begin();
  } else {
    is_reconnect_at_once_ = false;
    try_next(node::LinkLoss::closed);
  }
}

std::string PeerLink::as_named(const std::string& address) const {
  return id_.is_none() ? fmt::format("{} is to be joined, but ", address)
                       : fmt::format("{} is listed as node {}, but ", address, id_.value());
}

std::optional<PeerLink::Place> PeerLink::place_of(const std::string& address) {
  const auto place = base::parse_address(address);
  if (!place) {
    context_.tell_once(as_named(address) + place.error());
    return std::nullopt;
  }
  const auto hosts = context_.hosts.find(place->host);
  if (hosts) {
    // If the name has several IP addresses, each pass through the address list uses the next one.
    return Place{hosts->at(address_ / addresses_.size() % hosts->size()), place->port};
  }
  if (hosts.error() == base::HostFinder::Missing::no_such_host) {
    context_.tell_once(as_named(address) + "the host name cannot be resolved");
  }
  return std::nullopt;
}

bool PeerLink::on_answer(const node::Hello& hello) {
  if (is_closed_) {
    return false;
  }
  const base::NodeId peer = hello.self.id;
  if (id_.is_none() ? hello.self == context_.hello.self : peer != id_) {
    context_.tell_once(as_named(dial_->address()) +
                       (id_.is_none() ? "this node itself answers there"
                                      : fmt::format("node {} answers there", peer.value())));
    return false;
  }
  // Rule 10: if a reconnect reaches a different process, report the link as lost. The new process has not
  // received the messages sent to the old one, and is no longer the leader if the old one was. A peer whose
  // Hello has no process id is compared by its incarnation only.
  const node::Speaker answered{.member = hello.self, .process = hello.process};
  if (up_ != answered) {
    go_down(node::LinkLoss::closed);
  }
  if (const auto taken = context_.handler->on_hello(hello); !taken) {
    context_.log_once(context_.describe_rejection(hello, dial_->address(), taken.error()));
    return false;
  }
  found_ = peer;
  if (!answered_at_) {
    answered_at_ = std::chrono::steady_clock::now();
  }
  if (up_) {
    return true;  // An immediate reconnect has reached the same process, so the link stays up.
  }
  if (!all_.claim(*this, peer)) {
    return false;
  }
  up_ = answered;
  queue_->set_up(true);
  spdlog::info("connected to node {} at {}", peer.value(), dial_->address());
  context_.handler->on_link_up(answered);
  return true;
}

void PeerLink::on_dial_ended(bool was_answered, bool was_silent, const std::string& refusal) {
  dial_.reset();
  if (context_.stopping || is_closed_) {
    return;
  }
  const auto answered_at = std::exchange(answered_at_, std::nullopt);
  if (answered_at && std::chrono::steady_clock::now() - *answered_at >= context_.options.settled_after) {
    backoff_ = context_.options.min_backoff;
    is_reconnect_at_once_ = false;
  }
  if (!refusal.empty()) {
    if (id_.is_none()) {
      // The node's status shows a rejection by a peer with a known id. For a --join address, only the log can
      // show the rejection.
      const std::string& address = addresses_[address_ % addresses_.size()];
      if (context_.hello.has_state()) {
        context_.tell_once(fmt::format("{} does not take this node in: {}", address, refusal));
      } else {
        // The first attempt of every join is rejected. The node's status warns if the wait goes on.
        context_.log_once({.text = fmt::format("waiting to join the cluster at {}: {}", address, refusal),
                           .level = PeerLogLine::Level::info});
      }
    }
    context_.handler->on_refused(id_, refusal);
  }
  // Rule 10: when an established connection closes, report the peer as lost only if one immediate reconnect
  // fails too.
  if (was_answered && !was_silent && !std::exchange(is_reconnect_at_once_, true)) {
    dial();
    return;
  }
  is_reconnect_at_once_ = false;
  const auto why = was_silent ? node::LinkLoss::silent : node::LinkLoss::closed;
  if (was_answered) {
    go_down(why);
    back_off();
  } else {
    try_next(why);
  }
}

void PeerLink::try_next(node::LinkLoss why) {
  go_down(why);
  ++address_;
  back_off();
}

void PeerLink::go_down(node::LinkLoss why) {
  if (const auto lost = std::exchange(up_, std::nullopt)) {
    queue_->set_up(false);
    spdlog::info("connection to node {} lost", lost->member.id.value());
    context_.handler->on_link_down(lost->member, why);
  }
}

void PeerLink::back_off() {
  waits_for_backoff_ = true;
  context_.loop->post_after(backoff_, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) {
      self->on_backoff_over();
    }
  });
  backoff_ = std::min(2 * backoff_, context_.options.max_backoff);
}

void PeerLink::on_backoff_over() {
  waits_for_backoff_ = false;
  if (!dial_) {
    dial();
  }
}

}  // namespace parley::gateway
