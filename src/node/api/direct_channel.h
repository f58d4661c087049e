// DirectChannel carries messages from one member to another. The messages do not enter the log, and do not
// pass through the core loop. DirectRequests (node/requests/direct_requests.h) builds requests and responses
// on top of it. Thread-safe.
//
// The messages may contain private keys, so their contents must never be logged.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>

#include "base/error.h"
#include "base/ids.h"

namespace parley::node {

inline constexpr std::size_t kMaxDirectTopicBytes = 64;
inline constexpr std::size_t kMaxDirectBodyBytes = 64UL * 1024;

struct DirectRequest {
  std::string topic;  // Selects the receiver's handler.
  std::string body;
  std::uint32_t timeout_ms = 0;  // Counted from the time of receipt.
  bool operator==(const DirectRequest&) const = default;
};
struct DirectResponse {
  std::string body;
  bool operator==(const DirectResponse&) const = default;
};
struct DirectMessage {
  std::uint64_t id = 0;  // Matches a response or an error to its request.
  std::variant<DirectRequest, DirectResponse, base::Error> content;
  bool operator==(const DirectMessage&) const = default;
};

// Receives the direct requests and responses that other members send to this node. The methods run on the
// transport's threads. They must not block, and must not call the DirectChannel.
class DirectReceiver {
 public:
  virtual ~DirectReceiver() = default;
  // Called for each incoming message. `from` is the node at the other end of the connection. That node is a
  // current member, and has the incarnation that is listed in this node's configuration.
  virtual void on_message(base::NodeId from, DirectMessage message) = 0;
  // Called when the connection to `peer` is lost. Messages that were sent to `peer` before this call may have
  // been lost too.
  virtual void on_link_down(base::NodeId peer) = 0;
};

class DirectChannel {
 public:
  virtual ~DirectChannel() = default;
  // Queues the message, which may still be lost. Fails with the reason NOT_MEMBER, NOT_REACHED or
  // OLDER_RELEASE, in which case nothing was sent.
  [[nodiscard]] virtual base::Result<void> send(base::NodeId to, DirectMessage message) = 0;
  // Sets the object that receives incoming messages. While the receiver is null, messages are dropped. This
  // method returns only after all running calls of the previous receiver have finished.
  virtual void set_receiver(DirectReceiver* receiver) = 0;
};

}  // namespace parley::node
