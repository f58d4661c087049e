// PeerWire: one connection between two nodes, as frames in both directions, however they travel. Private to
// gateway. Owned by: whoever speaks on it. The loop's thread alone.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/ids.h"

namespace parley::gateway {

// Why a connection ended that this end had not closed.
struct WireEnd {
  std::string refusal;     // the other end's reason, in its words; empty: it gave none
  bool is_silent = false;  // it said nothing for too long
  bool is_slip = false;    // clients are served there, not nodes
  bool is_older = false;   // a node that speaks gRPC alone
  bool wants_tls = false;
};

class PeerWire {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;
    virtual void on_frame(std::string_view frame) = 0;
    // More of a frame has come, and not yet all.
    virtual void on_part() {}
    // It takes more again.
    virtual void on_room() = 0;
    // Once, and nothing after it.
    virtual void on_end(const WireEnd& end) = 0;
  };

  virtual ~PeerWire() = default;
  // Leaves at the end of the loop's turn, with all that was sent in it.
  virtual void send(std::string frame) = 0;
  // So much waits that more is to stay where it is until on_room().
  [[nodiscard]] virtual bool is_full() const = 0;
  // The other end has said who it is: from now on its frames may be as large as any.
  virtual void trust() = 0;
  // Over TLS the other end is the node that its certificate names, and no other.
  [[nodiscard]] virtual bool may_be(base::NodeId /*node*/) const { return true; }
  // The last word. The owner hears only of the end, which comes soon.
  virtual void refuse(const std::string& why) = 0;
  // The owner hears nothing more.
  virtual void close() = 0;
};

}  // namespace parley::gateway
