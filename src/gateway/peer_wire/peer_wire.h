// PeerWire is the interface of one connection between two nodes, which carries frames in both directions. A
// frame is a batch of encoded peer messages. FrameWire is the current implementation, and the gRPC wires
// connect to releases 0.1.1 and 0.1.2. Used only on the network thread.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/ids.h"

namespace parley::gateway {

// Describes why a connection ended without a call of close(). All fields are unset if the cause is unknown.
struct WireEndReason {
  std::string refusal;          // The other end's reason for rejecting this node. Empty if it gave none.
  bool timed_out = false;       // The other end sent nothing within the keepalive timeout.
  bool is_client_port = false;  // The dialled address is a client port, not a peer port.
  bool needs_grpc = false;      // The other end runs release 0.1.1 or 0.1.2, and supports only gRPC.
  bool needs_tls = false;       // The other end rejects plaintext connections.
};

class PeerWire {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;
    virtual void on_frame(std::string_view frame) = 0;
    // Called when more bytes of a frame have arrived, but the frame is not complete yet.
    virtual void on_partial_frame() {}
    // Called when a wire that was full can take frames again.
    virtual void on_writable() = 0;
    // Called at most once, and no other callback follows.
    virtual void on_end(const WireEndReason& end) = 0;
  };

  virtual ~PeerWire() = default;
  // Queues a frame. Writing is deferred, so that the frames of one loop iteration can share a write.
  virtual void send(std::string frame) = 0;
  // Returns true if so much is queued that the owner should send no more until on_writable().
  [[nodiscard]] virtual bool is_full() const = 0;
  // Raises the size limit for incoming frames to the normal maximum. Until then, a lower limit may apply,
  // which suffices for a Hello. The end that was dialled calls this method after it has accepted the peer's
  // Hello.
  virtual void allow_large_frames() = 0;
  // Returns whether the other end may act as the given node. With TLS, its certificate must name that node's
  // id. Without TLS, an open connection allows any id.
  [[nodiscard]] virtual bool certificate_allows(base::NodeId /*node*/) const { return true; }
  // Sends `reason` to the other end and ends the connection soon. The owner receives no further frames, only
  // on_end(). Only the end that was dialled calls this.
  virtual void refuse(const std::string& reason) = 0;
  // Sends the queued frames and then ends the connection. The owner must send no more frames. on_end()
  // follows when the other end has read everything. This is used to replace a connection whose TLS
  // certificates are outdated. Only FrameWire implements it, because no other wire uses TLS.
  virtual void finish() {}
  // Closes the connection. The owner receives no further callbacks, not even on_end().
  virtual void close() = 0;
};

}  // namespace parley::gateway
