// StubNode is a ChatNode that ignores every request and never calls a callback. Only blobs() differs: it
// aborts the process. A test derives from StubNode and overrides the methods that it needs. StubNode has no
// state, so any thread may use it.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <memory>
#include <optional>

#include "node/api/chat_node.h"

namespace parley::test {

class StubNode : public node::ChatNode {
 public:
  void write(chat::Command, node::Deadline, node::WriteCallback) override {}
  void read(node::ReadMode, node::Deadline, node::ReadCallback) override {}
  [[nodiscard]] std::unique_ptr<node::Subscription> watch(const node::WatchStart&,
                                                          std::shared_ptr<node::WatchSink>) override {
    return nullptr;
  }
  void call_leader(node::CallToLeader, node::ApiCallback) override {}
  void set_api_handler(std::weak_ptr<node::ApiHandler>) override {}
  void run_admin_operation(node::AdminOperation, node::Deadline, node::AdminCallback) override {}
  void back_up(std::shared_ptr<node::BackupSink>) override {}
  [[nodiscard]] node::BlobAccess& blobs() override { std::abort(); }
  [[nodiscard]] node::NodeStatus status() const override { return {}; }
  [[nodiscard]] std::optional<chat::TokenKey> token_key() const override { return std::nullopt; }
  [[nodiscard]] std::int64_t server_time_unix_ms() const override { return 0; }
};

}  // namespace parley::test
