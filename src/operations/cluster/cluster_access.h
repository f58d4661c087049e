// ClusterAccess is what a background task needs from its cluster: replicated records, and requests to other
// nodes. Tasks reach the cluster only through interfaces such as this one, so tests can run several nodes'
// tasks against an in-memory cluster.
//
// A cluster record is a small named value in the replicated state. A task keeps its progress in records, so
// that any node can continue the work after a failover. Every write is a compare-and-set, so two nodes that
// both believe that they are responsible cannot both advance the work. Records are never deleted, and a
// cluster holds at most 1,024 of them, so a task uses a fixed set of names.
//
// Thread-safe. Every method that returns a Result is blocking, so it must not be called on a thread that
// serves clients or runs consensus. These methods return an error at once when the node shuts down.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/ids.h"
#include "node/api/chat_node.h"

namespace parley::operations {

struct Record {
  std::string name;        // From 1 to 128 printable ASCII characters, without spaces.
  std::string value;       // At most 64 KiB.
  base::Position version;  // The position of the last write. None if the record does not exist.
};

// write() fails with this error reason if another write has changed the record since the caller read it.
inline constexpr std::string_view kRecordChanged = "RECORD_CHANGED";

// Answers a direct request from the member `from`, with a response of at most 64 KiB. `from` is taken from
// the peer connection and not from the request's contents. The handler runs on a thread of the ClusterAccess,
// possibly for several requests at once, and may block briefly.
using PeerRequestHandler =
    std::function<base::Result<std::string>(base::NodeId from, const std::string& request)>;

class ClusterAccess {
 public:
  virtual ~ClusterAccess() = default;

  [[nodiscard]] virtual node::NodeStatus status() const = 0;
  // Returns the time of day. Tasks use it for their schedules instead of the system's clock, so that tests
  // can control the time.
  [[nodiscard]] virtual std::int64_t now_unix_s() const = 0;

  // A record that does not exist is returned with an empty value and no version.
  [[nodiscard]] virtual base::Result<Record> read(std::string_view name, node::ReadMode mode) = 0;
  // Returns the records whose names begin with `prefix`, in order of name.
  [[nodiscard]] virtual base::Result<std::vector<Record>> list(std::string_view prefix,
                                                               node::ReadMode mode) = 0;
  // Stores `record.value` if the stored record still has `record.version`, and returns the new version. Fails
  // with UPGRADE_UNFINISHED while a member runs a release without cluster records. After an error with an
  // unknown outcome, read the record to find out whether the write happened.
  [[nodiscard]] virtual base::Result<base::Position> write(const Record& record) = 0;

  // Returns the highest id among the current and former members. The ids of former members come from the
  // state: each node announces its id and addresses by writing them there, and they stay after the node's
  // removal. A former member that never announced its addresses is therefore not included. The state is read
  // with a read barrier.
  [[nodiscard]] virtual base::Result<base::NodeId> highest_node_id() = 0;

  // Sends a request to the handler that the member `to` has set for `topic`, and waits for the response. `to`
  // may be this node. The request uses the peer connections, and never enters the log. The call fails if the
  // request or the response exceeds 64 KiB. It fails with UNIMPLEMENTED if that member has no such handler,
  // or if its release does not support state format 6, which direct requests require.
  [[nodiscard]] virtual base::Result<std::string> ask(base::NodeId to, std::string_view topic,
                                                      std::string request,
                                                      std::chrono::milliseconds timeout) = 0;
  // Sets the function that answers ask() calls for `topic` on this node. Call this before the tasks start.
  virtual void set_handler(std::string topic, PeerRequestHandler handler) = 0;
};

}  // namespace parley::operations
