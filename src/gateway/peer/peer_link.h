// PeerLink maintains this node's outgoing connection to one peer. It tries the peer's addresses in turn,
// reconnects with exponential backoff, and notifies the node when the link goes up or down. PeerQueue holds
// the messages that are waiting to be sent on the link.
//
// PeerLink is used only on the network thread. PeerQueue is thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "gateway/peer/peer_context.h"
#include "node/peer/peer_message.h"

namespace parley::gateway {

// The messages that are waiting to be sent to one peer. The queue is bounded in messages and in bytes.
class PeerQueue {
 public:
  explicit PeerQueue(const PeerTransportOptions& options)
      : max_messages_(options.max_queued_messages), max_size_bytes_(options.max_queued_size_bytes) {}

  // Appends a message to the queue. Returns false, and drops the message, if the link is down or the queue is
  // full. Large messages that carry file data, forwarded calls or their replies share a lower limit
  // (kMaxQueuedBulkBytes in peer_link.cc).
  [[nodiscard]] bool push(node::PeerMessage message);
  // Returns true if messages are waiting and the caller must wake the network thread. After that, returns
  // false until take_frame() has found the queue empty.
  [[nodiscard]] bool needs_wake();
  // Removes and returns the oldest messages that fit into one frame. If the queue is empty, the result is
  // empty too, and needs_wake() returns true again once another message has been pushed.
  [[nodiscard]] std::vector<node::PeerMessage> take_frame();
  // Records whether the link is up. Setting it down drops the waiting messages, and makes push() fail until
  // the link is up again.
  void set_up(bool is_up);

 private:
  const std::size_t max_messages_;
  const std::size_t max_size_bytes_;
  std::mutex mutex_;
  std::deque<std::pair<node::PeerMessage, std::size_t>> messages_;  // Each with its estimated size in bytes.
  std::size_t size_bytes_ = 0;
  std::size_t bulk_bytes_ = 0;
  bool is_up_ = false;
  bool is_wake_pending_ = false;
};

class OutboundPeerConnection;
class PeerLinks;

class PeerLink : public std::enable_shared_from_this<PeerLink> {
 public:
  // If `peer` has no id, the link accepts whichever node responds at the peer's addresses.
  PeerLink(PeerContext& context, PeerLinks& links, node::PeerAddresses peer);
  ~PeerLink();
  PeerLink(const PeerLink&) = delete;
  PeerLink& operator=(const PeerLink&) = delete;

  [[nodiscard]] const std::shared_ptr<PeerQueue>& queue() const { return queue_; }
  // The node id that the link was configured with, which may be unset. connected_id() is the node that the
  // link has reached.
  [[nodiscard]] base::NodeId id() const { return id_; }
  [[nodiscard]] const std::vector<std::string>& addresses() const { return addresses_; }
  [[nodiscard]] std::optional<base::NodeId> connected_id() const {
    return connected_peer_ ? std::optional(connected_peer_->member.id) : std::nullopt;
  }
  [[nodiscard]] bool is_connected_to(base::NodeId peer) const { return connected_id() == peer; }

  void start();
  // Updates the peer's addresses. If the link had no id, this call also assigns one.
  void set_peer(node::PeerAddresses peer);
  void send_hello();
  // Sends the messages in the queue, if the link is connected.
  void send_queued();
  // Disconnects because another link to the same peer replaces this one. This link dials again once the other
  // link is down.
  void yield_to_other_link();
  // Begins to replace the connection if it uses certificates that a CA rotation has outdated. The old
  // connection carries the messages until the new one is established. Messages then wait in the queue until
  // the peer has read the old connection to its end, so none is lost or reordered. If the new connection
  // fails, or the peer does not finish reading in time, the old connection is closed anyway. Returns true if
  // there is nothing left to replace.
  [[nodiscard]] bool renew_connection();
  // Closes the link permanently.
  void close();

 private:
  friend class OutboundPeerConnection;

  void dial();
  // Returns the start of a log line about a wrong address, such as "10.0.0.1:7701 is listed as node 2, but ".
  [[nodiscard]] std::string describe_address(const std::string& address) const;
  // Returns the command-line flag with which the operator configures this kind of link.
  [[nodiscard]] std::string_view flag() const { return id_.is_none() ? "--join" : "--cluster"; }
  struct Endpoint {
    std::string host;  // A numeric IP address.
    std::uint16_t port = 0;
  };
  // Returns nullopt if `address` is malformed, cannot be resolved, or is still being looked up.
  [[nodiscard]] std::optional<Endpoint> resolve(const std::string& address);
  // Handles a Hello from the dialled node. Returns false if the connection must be closed, because the node
  // is not the expected peer or fails admission, or because PeerLinks::claim() prefers another link to that
  // node.
  bool on_peer_hello(const node::Hello& hello);
  // Called when the connection or connection attempt has ended. `was_established` is true if the peer's Hello
  // had been accepted and the peer did not reject this node.
  void on_connection_ended(bool was_established, bool timed_out, const std::string& refusal);
  void on_replacement_established();
  void on_replacement_failed();
  void cancel_replacement();
  // After a failed attempt, marks the link as down and schedules an attempt at the next address.
  void try_next_address(node::LinkLoss cause);
  void mark_down(node::LinkLoss cause);
  void back_off();
  void on_backoff_expired();

  PeerContext& context_;
  PeerLinks& links_;
  base::NodeId id_;
  std::vector<std::string> addresses_;
  std::size_t address_index_ = 0;  // Modulo the number of addresses, the index of the next one to dial.
  std::shared_ptr<PeerQueue> queue_;
  std::shared_ptr<OutboundPeerConnection> connection_;
  std::shared_ptr<OutboundPeerConnection> replacement_;  // Set only while `connection_` is being replaced.
  // The peer that was reported to on_link_up(). Nullopt while the link is down.
  std::optional<node::PeerIdentity> connected_peer_;
  // The node whose Hello last passed admission on this link. A link to a --join address has no node id, and
  // uses this to avoid dialling a node that is already connected through another link.
  base::NodeId last_responder_;
  // When the peer's Hello arrived on the current connection.
  std::optional<std::chrono::steady_clock::time_point> established_at_;
  // After losing a connection, the link may redial once without backoff (rule 10). This flag is set when that
  // redial begins. It is cleared when the redial fails or is given up, or when the resulting connection ends.
  bool has_used_immediate_reconnect_ = false;
  bool is_closed_ = false;
  bool is_backing_off_ = false;
  std::chrono::milliseconds backoff_;
};

}  // namespace parley::gateway
