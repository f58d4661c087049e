// Transport is the interface that carries PeerMessages between nodes. The gateway implements it with sockets,
// and tests use InMemoryTransport. A transport must outlive the node that uses it.
//
// A node dials every peer passed to set_peers() and keeps one outgoing connection to it, called the *link*.
// Apart from Hellos and the reason for rejecting a peer, the node sends messages only on its own links, so
// replies arrive on the peer's link. The first message in each direction of a connection is a Hello, which
// names the sender's id, incarnation and cluster. All later messages in that direction come from that
// incarnation. Messages on a link arrive in order and at most once, but any of them may be lost.
//
// A peer can have several addresses. If the node at one address has a different id, or the PeerHandler
// rejects that node's Hello, the transport tries the next address. A reconnect starts with the address that
// worked last.
//
// An entry in the list for set_peers() can also have addresses but no id. The transport then accepts any node
// at those addresses, and uses the id from its Hello. There is only one link to each node, even if several
// entries lead to it. If one of those entries names the node's id, the link belongs to that entry and stays
// open when the others are removed.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "base/ids.h"
#include "node/peer/peer_message.h"
#include "raft/types.h"

namespace parley::node {

struct PeerAddresses {
  // The node that is expected at these addresses. If none, any node is accepted. A list of peers may have
  // several entries without an id.
  base::NodeId id;
  std::vector<std::string> addresses;  // HOST:PORT, tried in this order.
  // Whether the peer is in this node's configuration. It is true for all peers if there is no configuration.
  // During a CA rotation, the transport refuses a peer with an empty log unless the peer is a member.
  bool is_member = true;
  bool operator==(const PeerAddresses&) const = default;
};

enum class LinkLoss : std::uint8_t {
  // The connection ended, and the transport immediately tried once to reconnect (rule 10). That attempt
  // failed or reached a different process, or the new connection was closed soon afterwards.
  closed,
  timed_out,       // The keepalive timed out.
  closed_locally,  // This node closed the link, because its peers changed or it is shutting down.
};

// The node implements PeerHandler to receive events from the transport. The methods run on the transport's
// threads and must not block. Calls for the same peer never overlap.
class PeerHandler {
 public:
  virtual ~PeerHandler() = default;
  // Called for each Hello that passes the transport's own checks, such as the ban on new nodes during a CA
  // rotation. Returning an error rejects the peer: the transport closes the connection and logs the reason
  // once. If the peer dialled this node, the transport sends it the reason before closing.
  [[nodiscard]] virtual std::expected<void, std::string> on_hello(const Hello& hello) = 0;
  // Called when `peer` rejects this node's Hello, possibly on every connection attempt. `peer` is none if
  // this node dialled an entry of set_peers() that has no id.
  virtual void on_refused(base::NodeId peer, const std::string& reason) = 0;
  // Delivers messages that arrived together, in order. They never include a Hello. `from` is the identity in
  // the connection's Hello. While a large frame is still arriving, this is called with no messages, to show
  // that the peer is alive.
  virtual void on_messages(const PeerIdentity& from, std::vector<PeerMessage> messages) = 0;
  // Called when this node's link to `peer` becomes usable. Later calls to Transport::send() use that link.
  virtual void on_link_up(const PeerIdentity& peer) = 0;
  // Called when the link to `peer` is lost. Messages sent since on_link_up() may or may not arrive. Those
  // that are still queued are dropped. A brief interruption does not cause this call, if the transport
  // immediately reconnects to the same process run of the peer and the new connection stays open.
  virtual void on_link_down(const raft::Member& peer, LinkLoss cause) = 0;
};

// Carries peer messages between this node and the other nodes. Thread-safe. No method blocks, except that
// stop() waits for running handler calls.
class Transport {
 public:
  virtual ~Transport() = default;
  // Starts connecting to peers. From now on, the transport may call `handler`. The transport introduces this
  // node to its peers with `hello`.
  virtual void start(Hello hello, PeerHandler& handler) = 0;
  // Waits for running handler calls to finish, and makes no further ones. A handler must not call stop().
  virtual void stop() = 0;
  // Replaces this node's Hello. New connections use the new Hello, and open connections send it as an extra
  // message.
  virtual void set_hello(Hello hello) = 0;
  // Sets the peers to dial. A working link stays open as long as its peer is in the list, even if the peer's
  // addresses have changed. Links to all other peers are closed. An entry for this node itself is ignored.
  virtual void set_peers(std::vector<PeerAddresses> peers) = 0;
  // Queues a message, which is lost if the link goes down. Call flush() afterwards, or the message may stay
  // in the queue. Returns false, and drops the message, if there is no link to the peer or the message would
  // exceed a limit of the link's queue.
  [[nodiscard]] virtual bool send(base::NodeId to, PeerMessage message) = 0;
  // Starts sending the queued messages together.
  virtual void flush() = 0;
};

}  // namespace parley::node
