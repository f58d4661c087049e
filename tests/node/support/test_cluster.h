// TestCluster runs several nodes in one process. The nodes have real threads, logs and state files, in a
// temporary folder, and communicate over an in-memory network.
//
// Only the test's main thread may start, stop or reconfigure nodes. While it does none of these, other
// threads may send writes and reads.
#pragma once

#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "chat/commands/command.h"
#include "node/replica.h"
#include "tests/node/support/in_memory_transport.h"
#include "tests/node/support/stalling_disk.h"
#include "tests/support/test_folder.h"

namespace parley::node::testing {

// Returns the machine's wall time, in milliseconds since the Unix epoch.
[[nodiscard]] std::int64_t unix_ms();

using WriteResult = base::Result<chat::CommandResult>;

// An account with an open session.
struct TestUser {
  std::string name;
  chat::AccountId account;
  chat::SessionHash session;
};

class TestCluster {
 public:
  using CustomizeOptions = std::function<void(ReplicaOptions&)>;

  // `customize` may change a node's options, and is called at each start of the node. It receives the
  // production defaults, except that log segments are smaller and requests wait longer for a leader before
  // they are refused.
  explicit TestCluster(std::uint32_t size, CustomizeOptions customize = {});
  ~TestCluster();
  TestCluster(const TestCluster&) = delete;
  TestCluster& operator=(const TestCluster&) = delete;

  void start(std::uint32_t id);
  void start_all();
  void stop(std::uint32_t id);  // Shuts down gracefully, as on SIGTERM.
  void kill(std::uint32_t id);  // Stops abruptly, as on SIGKILL.
  // The next two methods require that the node is stopped.
  void wipe(std::uint32_t id) const;      // Deletes the whole data folder.
  void wipe_log(std::uint32_t id) const;  // Deletes only the log.
  // Gives every node a new peer address. Each node uses the new addresses, for listening and in its
  // `--cluster` list, from its next start on.
  void change_all_addresses();
  // Gives node `id` its own `--cluster` list instead of the default one, from its next start on.
  void set_cluster_list(std::uint32_t id, std::vector<ListedNode> list) {
    cluster_lists_[id] = std::move(list);
  }

  // Makes node `id` use `disk` instead of the real file system, from its next start on. This does not affect
  // SQLite's files.
  void set_disk(std::uint32_t id, wal::FileSystem& disk) { disks_[id] = &disk; }
  // Gives each node its own StallingDisk, from its next start on.
  void use_stalling_disks();
  [[nodiscard]] StallingDisk& stalling_disk(std::uint32_t id) { return stalling_disks_.at(id); }

  [[nodiscard]] bool is_running(std::uint32_t id) const { return nodes_.contains(id); }
  [[nodiscard]] Replica& node(std::uint32_t id) { return *nodes_.at(id).replica; }
  [[nodiscard]] InMemoryNetwork& network() { return network_; }
  [[nodiscard]] std::uint32_t size() const { return size_; }
  [[nodiscard]] std::string folder(std::uint32_t id) const;
  [[nodiscard]] std::vector<ListedNode> list() const;
  [[nodiscard]] std::string address(std::uint32_t id) const;

  // Waits until a running node is the leader and can accept writes, and returns its id.
  [[nodiscard]] std::uint32_t wait_for_leader();
  // Returns the id of a running node other than `id`, or 0 if there is none.
  [[nodiscard]] std::uint32_t other_than(std::uint32_t id) const;
  // Waits until every running node has applied all writes that were acknowledged before this call.
  void wait_until_caught_up();

  [[nodiscard]] WriteResult write(std::uint32_t id, chat::Command command,
                                  std::chrono::milliseconds deadline = std::chrono::seconds(30));
  // Retries `command` as a client would, until it has a result or is refused for a reason that is not
  // temporary. If node `id` is not running, another node is used.
  [[nodiscard]] WriteResult write_with_retries(std::uint32_t id, const chat::Command& command);
  // Runs `query` on a reader thread of node `id`. If the node rejects the read, returns the node's error.
  [[nodiscard]] base::Result<AsOf> read(std::uint32_t id, ReadMode mode,
                                        const std::function<void(chat::Reader&)>& query,
                                        std::chrono::milliseconds deadline = std::chrono::seconds(30));

  // Helpers for common requests. new_request() and message() only build a value, whereas make_user() creates
  // the account through node `node_id`.
  [[nodiscard]] chat::RequestKey new_request();
  [[nodiscard]] TestUser make_user(std::uint32_t node_id, const std::string& name);
  [[nodiscard]] chat::SendMessage message(const TestUser& from, const TestUser& to, const std::string& body);
  // Reads, at node `id`, the bodies of the direct messages that `user` has received, oldest first.
  [[nodiscard]] std::vector<std::string> inbox(std::uint32_t id, ReadMode mode, const TestUser& user);

 private:
  struct Node {
    std::unique_ptr<InMemoryTransport> transport;
    std::unique_ptr<Replica> replica;
  };

  const std::uint32_t size_;
  const CustomizeOptions customize_;
  std::uint32_t address_generation_ = 0;
  test::TestFolder folder_;
  std::unique_ptr<wal::FileSystem> files_;
  InMemoryNetwork network_;
  std::map<std::uint32_t, std::vector<ListedNode>> cluster_lists_;
  std::map<std::uint32_t, wal::FileSystem*> disks_;
  std::map<std::uint32_t, StallingDisk> stalling_disks_;
  std::map<std::uint32_t, Node> nodes_;
  std::atomic<std::uint64_t> next_random_{1};
};

// Returns a session hash that is different for each `number`.
[[nodiscard]] chat::SessionHash make_session_hash(std::uint64_t number);

}  // namespace parley::node::testing
