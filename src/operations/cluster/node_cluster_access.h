// NodeClusterAccess implements ClusterAccess with a running node. Thread-safe.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "node/requests/direct_requests.h"
#include "operations/cluster/cluster_access.h"

namespace parley::operations {

class NodeClusterAccess final : public ClusterAccess {
 public:
  // The node must outlive this object.
  explicit NodeClusterAccess(node::ChatNode& node);
  ~NodeClusterAccess() override;
  NodeClusterAccess(const NodeClusterAccess&) = delete;
  NodeClusterAccess& operator=(const NodeClusterAccess&) = delete;

  // Starts to answer requests from nodes. Call it once all handlers are set.
  void start();
  // Makes the blocking methods of this class fail, including calls that are already waiting. Then waits for
  // the running handlers to return. Call this before destroying anything that a handler uses.
  void stop();

  [[nodiscard]] node::NodeStatus status() const override;
  [[nodiscard]] std::int64_t now_unix_s() const override;
  [[nodiscard]] base::Result<Record> read(std::string_view name, node::ReadMode mode) override;
  [[nodiscard]] base::Result<std::vector<Record>> list(std::string_view prefix, node::ReadMode mode) override;
  [[nodiscard]] base::Result<base::Position> write(const Record& record) override;
  [[nodiscard]] base::Result<base::NodeId> highest_node_id() override;
  [[nodiscard]] base::Result<std::string> ask(base::NodeId to, std::string_view topic, std::string request,
                                              std::chrono::milliseconds timeout) override;
  void set_handler(std::string topic, PeerRequestHandler handler) override;

  // Runs `query` on one of the node's reader threads, and waits for its result. If stop() ends the wait, the
  // query may still run later, so it must capture by value.
  template <class T>
  [[nodiscard]] base::Result<T> query_state(node::ReadMode mode,
                                            std::function<base::Result<T>(chat::Reader&)> query) {
    const auto result = std::make_shared<std::optional<base::Result<T>>>();
    auto visited = visit_state(
        mode, [result, query = std::move(query)](chat::Reader& reader) { result->emplace(query(reader)); });
    if (!visited) {
      return std::unexpected(std::move(visited).error());
    }
    return std::move(**result);
  }

 private:
  class Waiter;

  // Runs `visit` on one of the node's reader threads, and waits until it has returned.
  [[nodiscard]] base::Result<void> visit_state(node::ReadMode mode, std::function<void(chat::Reader&)> visit);
  [[nodiscard]] base::Result<void> check_records_supported();
  [[nodiscard]] base::Result<chat::CommandResult> propose(const Record& record, std::int64_t request_unix_ms);

  node::ChatNode& node_;
  // Shared with the node's callbacks, which can run after this object is destroyed.
  const std::shared_ptr<Waiter> waiter_;
  node::DirectRequests requests_;
};

}  // namespace parley::operations
