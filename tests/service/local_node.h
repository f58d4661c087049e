// LocalNode is a ChatNode for testing the layers above the node. It has the real state machine and readers,
// but no log and no peers, and it applies commands on the caller's thread. A test can delay or refuse
// requests, lose a write's response, and make stale reads lag. Thread-safe, except for blobs().
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "chat/state_machine.h"
#include "node/api/chat_node.h"
#include "tests/service/memory_blobs.h"

namespace parley::test {

class LocalNode : public node::ChatNode {
 public:
  // Opens a state in `folder`. If `bootstrapped` is true, also applies the bootstrap entry.
  explicit LocalNode(const std::string& folder, bool bootstrapped = true);
  ~LocalNode() override;
  LocalNode(const LocalNode&) = delete;
  LocalNode& operator=(const LocalNode&) = delete;

  void write(chat::Command command, node::Deadline deadline, node::WriteCallback done) override;
  void read(node::ReadMode mode, node::Deadline deadline, node::ReadCallback done) override;
  [[nodiscard]] std::unique_ptr<node::Subscription> watch(const node::WatchStart& start,
                                                          std::shared_ptr<node::WatchSink> sink) override;
  [[nodiscard]] bool is_online(chat::AccountId account) const override;
  void publish_typing(const node::TypingNotice& notice) override;
  // Counts the call and fails it with UNAVAILABLE, because this node is the leader itself.
  void call_leader(node::CallToLeader call, node::ApiCallback done) override;
  void set_api_handler(std::weak_ptr<node::ApiHandler> handler) override;
  // Responds through the function given to set_admin_handler(), or with not_leader if there is none.
  void run_admin_operation(node::AdminOperation operation, node::Deadline deadline,
                           node::AdminCallback done) override;
  void back_up(std::shared_ptr<node::BackupSink>) override {}
  [[nodiscard]] MemoryBlobs& blobs() override { return blobs_; }
  [[nodiscard]] node::NodeStatus status() const override;
  [[nodiscard]] std::optional<chat::TokenKey> token_key() const override;
  [[nodiscard]] std::int64_t server_time_unix_ms() const override;

  // The next write is applied, but its caller gets an error with an unknown outcome.
  void lose_next_reply();
  // All writes fail with `error`, until this is called again with nullopt.
  void refuse_writes(std::optional<base::Error> error);
  // Queues writes and linearizable reads instead of running them. Passing false runs the queued requests.
  void hold_requests(bool hold);
  // Freezes the state that stale reads see, so that they miss all later writes, until this is called with
  // false.
  void freeze_stale_reads(bool freeze);
  // Runs `action` once, just before the next write is applied.
  void before_next_write(std::function<void()> action);
  // Sends a heartbeat to every watch.
  void heartbeat();
  void set_admin_handler(std::function<node::AdminOutcome(const node::AdminOperation&)> handler);
  // status() passes its result through `adjust`, until this is called again.
  void adjust_status(std::function<void(node::NodeStatus&)> adjust);

  [[nodiscard]] const std::string& state_path() const { return state_path_; }
  [[nodiscard]] std::uint64_t linearizable_reads() const { return linearizable_reads_; }
  [[nodiscard]] std::uint64_t writes() const { return writes_; }
  [[nodiscard]] node::Deadline last_write_deadline() const { return last_write_deadline_; }
  [[nodiscard]] std::uint64_t calls_to_leader() const { return calls_to_leader_; }
  [[nodiscard]] std::shared_ptr<node::ApiHandler> api_handler() const;
  [[nodiscard]] std::size_t watchers() const;
  // Returns the number of distinct connection ids among the watchers.
  [[nodiscard]] std::size_t watching_connections() const;
  [[nodiscard]] std::size_t held_count() const;  // The number of requests queued by hold_requests().
  void advance_clock_ms(std::int64_t ms) { clock_ms_ += ms; }

 private:
  class LocalSubscription;
  struct Watcher {
    node::WatchStart start;
    std::shared_ptr<node::WatchSink> sink;
  };

  void write_locked(const chat::Command& command, node::WriteCallback done);
  void read_locked(node::ReadMode mode, node::ReadCallback done);
  void publish_events(const std::vector<chat::SharedEvent>& events);
  void drop_watcher(std::uint64_t id);
  [[nodiscard]] node::AsOf as_of() const;
  [[nodiscard]] std::unique_ptr<chat::Reader> take_reader();

  const std::string state_path_;
  MemoryBlobs blobs_;
  mutable std::recursive_mutex mutex_;
  std::unique_ptr<chat::StateMachine> state_;
  std::vector<std::unique_ptr<chat::Reader>> free_readers_;
  std::unique_ptr<chat::Reader> frozen_reader_;
  std::map<std::uint64_t, Watcher> watchers_;
  std::uint64_t next_watcher_ = 1;
  bool lose_next_reply_ = false;
  std::optional<base::Error> refusal_;
  bool hold_ = false;
  std::vector<std::move_only_function<void()>> held_;
  std::function<void()> before_next_write_;
  std::atomic<std::uint64_t> linearizable_reads_{0};
  std::atomic<std::uint64_t> writes_{0};
  std::atomic<node::Deadline> last_write_deadline_;
  std::atomic<std::uint64_t> calls_to_leader_{0};
  std::weak_ptr<node::ApiHandler> api_handler_;
  std::atomic<std::int64_t> clock_ms_{0};
  std::function<void(node::NodeStatus&)> adjust_status_;
  std::function<node::AdminOutcome(const node::AdminOperation&)> admin_handler_;
};

}  // namespace parley::test
