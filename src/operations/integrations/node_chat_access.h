// NodeChatAccess implements ChatAccess with a running node. Thread-safe.
#pragma once

#include "operations/cluster/node_cluster_access.h"
#include "operations/integrations/chat_access.h"

namespace parley::operations {

class NodeChatAccess final : public ChatAccess {
 public:
  // Both arguments must outlive this object. After `cluster.stop()`, reads of the chat fail.
  NodeChatAccess(node::ChatNode& node, NodeClusterAccess& cluster) : node_(node), cluster_(cluster) {}

  [[nodiscard]] delivery::Now now() const override;
  [[nodiscard]] bool is_online(chat::AccountId account) const override { return node_.is_online(account); }
  [[nodiscard]] base::Result<chat::ScanResult> scan(const chat::ScanRequest& request) override;
  [[nodiscard]] std::vector<base::Result<Due>> find_due(
      const std::vector<delivery::Attempt>& attempts) override;
  [[nodiscard]] std::vector<chat::AccountId> online_members(chat::AccountId author,
                                                            chat::ConversationId conversation) override;
  void post_reply(const chat::PostHookMessage& command, node::WriteCallback done) override;
  void end_receiver(const chat::EndReceiver& command) override;

 private:
  node::ChatNode& node_;
  NodeClusterAccess& cluster_;
};

}  // namespace parley::operations
