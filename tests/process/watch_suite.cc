// Tests watches against real nodes. A watch must deliver every message once and in order, even if it
// reconnects to a different node each time, leaders are killed, and a node lags behind the watch's position.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <grpcpp/client_context.h>
#include <grpcpp/create_channel.h>
#include <grpcpp/security/credentials.h>
#include <gtest/gtest.h>

#include <csignal>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <thread>
#include <vector>

#include "client/watch.h"
#include "parley/v1/api.grpc.pb.h"
#include "tests/process/support/cluster.h"
#include "tests/process/support/namespace_network.h"
#include "tests/process/support/node_faults.h"
#include "tests/process/support/send_workload.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

struct WatchConnection {
  std::string server;
  std::uint64_t position = 0;       // The position at which the stream starts.
  std::size_t messages_before = 0;  // How many messages the watch had received before this connection.
};

// Records a watch's connections, new messages and errors, and counts its heartbeats. Ignores all other
// events. Thread-safe.
class WatchRecorder final : public client::WatchHandler {
 public:
  void on_connected(const std::string& server, std::uint64_t position) override {
    const std::scoped_lock lock(mutex_);
    connections_.push_back({.server = server, .position = position, .messages_before = messages_.size()});
    heartbeats_ = 0;
  }
  void on_event(const v1::WatchResponse& event) override {
    const std::scoped_lock lock(mutex_);
    if (event.has_heartbeat()) {
      ++heartbeats_;
    }
    if (event.has_message()) {
      messages_.push_back({.id = event.message().id(), .body = event.message().body()});
      if (event.position() != event.message().id()) {
        errors_.push_back(fmt::format("message {} at position {}", event.message().id(), event.position()));
      }
    }
  }
  void on_resync() override { add_error("resync"); }
  void on_stream_error(const std::string&, const base::Error& error) override {
    const std::scoped_lock lock(mutex_);
    disconnect_reasons_.push_back(error.reason);
  }
  void on_end(const base::Error& error) override { add_error("end: " + error.message); }

  [[nodiscard]] std::vector<MessageRecord> messages() const {
    const std::scoped_lock lock(mutex_);
    return messages_;
  }
  [[nodiscard]] std::vector<WatchConnection> connections() const {
    const std::scoped_lock lock(mutex_);
    return connections_;
  }
  // Returns the number of heartbeats on the current connection.
  [[nodiscard]] int heartbeats() const {
    const std::scoped_lock lock(mutex_);
    return heartbeats_;
  }
  // Returns the number of messages received over the connection with this index.
  [[nodiscard]] std::size_t messages_over(std::size_t connection) const {
    const std::scoped_lock lock(mutex_);
    const bool has_ended = connection + 1 < connections_.size();
    return (has_ended ? connections_[connection + 1].messages_before : messages_.size()) -
           connections_[connection].messages_before;
  }
  [[nodiscard]] std::vector<std::string> errors() const {
    const std::scoped_lock lock(mutex_);
    return errors_;
  }
  // Returns the error reason for each time that the watch gave up on a node.
  [[nodiscard]] std::vector<std::string> disconnect_reasons() const {
    const std::scoped_lock lock(mutex_);
    return disconnect_reasons_;
  }
  [[nodiscard]] bool wait_for_connections(std::size_t count) const {
    return wait_until([&] { return connections().size() >= count; });
  }
  [[nodiscard]] bool wait_for_messages(std::size_t count) const {
    return wait_until([&] { return messages().size() >= count; }, std::chrono::minutes(2));
  }
  [[nodiscard]] bool wait_for_message(std::uint64_t id) const {
    return wait_until(
        [&] {
          const std::scoped_lock lock(mutex_);
          return !messages_.empty() && messages_.back().id >= id;
        },
        std::chrono::minutes(2));
  }

 private:
  void add_error(const std::string& description) {
    const std::scoped_lock lock(mutex_);
    errors_.push_back(description);
  }
  mutable std::mutex mutex_;
  std::vector<MessageRecord> messages_;
  std::vector<WatchConnection> connections_;
  int heartbeats_ = 0;
  std::vector<std::string> errors_;
  std::vector<std::string> disconnect_reasons_;
};

std::uint64_t applied_at(Cluster& cluster, int node) {
  std::optional<v1::GetStatusResponse> status;
  EXPECT_TRUE(wait_until([&] {
    status = cluster.status(node);
    return status.has_value();
  })) << "node "
      << node;
  return status.value_or(v1::GetStatusResponse()).applied_index();
}

// Runs a watch against five nodes. The test can stall any node's log syncs, so that the node lags behind. A
// stalled node stores no entries and therefore applies none, but clients can still reach it.
class MovingWatch : public ::testing::Test {
 protected:
  void SetUp() override {
    cluster_.wait_for_leader();
    workload_.emplace(cluster_, "ann", "bob");
    watcher_->set_token(workload_->recipient_token());
    watch_.emplace(*watcher_, client::WatchOptions{.after_position = 0}, recorder_);
    ASSERT_TRUE(recorder_.wait_for_connections(1));
  }

  [[nodiscard]] std::string address(int node) const { return to_string(cluster_.client_address(node)); }
  void set_log_sync(int node, LogSync sync) {
    faults_[static_cast<std::size_t>(node - 1)].set_log_sync(sync);
  }

  // Returns a follower to which the watch is not connected.
  [[nodiscard]] int unwatched_follower(int leader) const {
    for (const int node : cluster_.all_but(leader)) {
      if (address(node) != recorder_.connections().back().server) {
        return node;
      }
    }
    return 0;
  }

  // Makes the watch reconnect to another node. Returns false if it does not connect in time.
  [[nodiscard]] bool move_watch() {
    const std::size_t connections = recorder_.connections().size();
    watch_->switch_server();
    return recorder_.wait_for_connections(connections + 1);
  }

  // Stalls the node's log, so that the node falls behind the watch from now on.
  void make_lag(int node) {
    set_log_sync(node, LogSync::stalls);
    ASSERT_TRUE(wait_until([&] { return faults_[static_cast<std::size_t>(node - 1)].is_stalled(); }));
  }

  // Moves the watch to `node`, whose applied position is behind the watch's position. Then waits until the
  // watch has received two watch heartbeats or has moved to another node, and checks that `node` sent no
  // messages.
  void visit_lagging(int node) {
    // Make sure that the watch is ahead of the node. The node may still store a batch that it began before
    // its disk stalled, so wait for messages that are too new to be in that batch.
    ASSERT_TRUE(recorder_.wait_for_messages(workload_->count() + 3));
    bool is_at_node = false;
    for (int moves = 0; moves < 20 && !is_at_node; ++moves) {
      ASSERT_TRUE(move_watch());
      is_at_node = recorder_.connections().back().server == address(node);
    }
    ASSERT_TRUE(is_at_node) << "the watch has not connected to node " << node;
    const auto connections = recorder_.connections();
    std::size_t visit = connections.size() - 1;
    while (connections[visit].server != address(node)) {
      --visit;  // The watch has since connected to another node, so look at its earlier connections.
    }
    ASSERT_LT(applied_at(cluster_, node), connections[visit].position) << "the node is behind the watch";
    EXPECT_TRUE(wait_until(
        [&] { return recorder_.heartbeats() >= 2 || recorder_.connections().size() > connections.size(); }));
    EXPECT_EQ(recorder_.messages_over(visit), 0U) << "the watch has already seen everything on this node";
    ASSERT_LT(applied_at(cluster_, node), connections[visit].position);
  }

  std::vector<NodeFaults> faults_{5};
  Cluster cluster_{with_faults({.nodes = 5}, faults_)};
  std::unique_ptr<client::Client> watcher_ = cluster_.client();
  WatchRecorder recorder_;
  std::optional<SendWorkload> workload_;
  std::optional<client::Watch> watch_;
};

TEST_F(MovingWatch, DeliversEachMessageOnceThroughTenFailovers) {
  for (int round = 0; round < 10; ++round) {
    SCOPED_TRACE(fmt::format("round {}", round));
    const int leader = cluster_.wait_for_leader();
    int lagging = 0;
    if (round % 2 == 1) {
      // First move the watch off the leader. Otherwise killing the leader would disconnect the watch, which
      // might then reconnect to the lagging node too early.
      ASSERT_TRUE(recorder_.connections().back().server != address(leader) || move_watch());
      lagging = unwatched_follower(leader);
      make_lag(lagging);
    }
    cluster_.stop(leader, SIGKILL);
    if (lagging != 0) {
      visit_lagging(lagging);
      set_log_sync(lagging, LogSync::works);
      if (HasFatalFailure()) {
        return;
      }
    } else {
      EXPECT_TRUE(move_watch());
    }
    // The watch keeps receiving messages, from this node or another.
    EXPECT_TRUE(recorder_.wait_for_messages(workload_->count() + 20));
    cluster_.start(leader);
  }
  workload_->finish();
  ASSERT_FALSE(workload_->acknowledged().empty());
  EXPECT_TRUE(recorder_.wait_for_message(workload_->acknowledged().back().id));
  EXPECT_EQ(recorder_.messages(), workload_->acknowledged());
  EXPECT_THAT(recorder_.errors(), IsEmpty());
  EXPECT_THAT(workload_->errors(), IsEmpty());
  const auto connections = recorder_.connections();
  std::set<std::string> servers;
  for (std::size_t i = 0; i < connections.size(); ++i) {
    servers.insert(connections[i].server);
    EXPECT_TRUE(i == 0 || connections[i].server != connections[i - 1].server) << "reconnect " << i;
  }
  EXPECT_GT(servers.size(), 2U);
  fmt::print("{} messages over {} connections\n", workload_->acknowledged().size(), connections.size());
}

// A node that is cut off from its peers still sends heartbeats to its watchers. The client must detect the
// partition from the content of those heartbeats, and switch to another node.
TEST(WatchSuite, WatchLeavesNodeThatIsCutOffFromPeers) {
  Network network(3);
  Cluster cluster(network.cluster_options());
  for (const bool victim_is_leader : {false, true}) {
    const int leader = cluster.wait_for_leader();
    const int victim = victim_is_leader ? leader : cluster.any_follower(leader);
    SendWorkload workload(cluster, victim_is_leader ? "ann.2" : "ann.1",
                          victim_is_leader ? "bob.2" : "bob.1");
    client::ClientOptions options;
    for (const int node : cluster.ids()) {
      options.servers.push_back(cluster.client_address(node));
    }
    options.first_server = static_cast<std::size_t>(victim - 1);
    options.token = workload.recipient_token();
    client::Client watcher(std::move(options));
    WatchRecorder recorder;
    const client::Watch watch(watcher, {.after_position = 0}, recorder);
    ASSERT_TRUE(recorder.wait_for_connections(1));
    EXPECT_EQ(recorder.connections().front().server, to_string(cluster.client_address(victim)));
    network.cut_from_peers(victim);
    EXPECT_TRUE(recorder.wait_for_connections(2));
    EXPECT_THAT(recorder.disconnect_reasons(), ElementsAre("CUT_OFF"));
    workload.wait_for_more(20);
    workload.finish();
    // While the partition still lasts, the watch receives the messages that the majority has committed.
    EXPECT_TRUE(recorder.wait_for_message(workload.acknowledged().back().id));
    EXPECT_EQ(recorder.messages(), workload.acknowledged());
    EXPECT_THAT(recorder.errors(), IsEmpty());
    EXPECT_THAT(workload.errors(), IsEmpty());
    network.heal_from_peers(victim);
  }
}

// Reads a Watch stream directly over gRPC. The client library would hide old or duplicate events.
class RawWatchStream {
 public:
  RawWatchStream(const Cluster& cluster, int node, const std::string& token, std::uint64_t after)
      : stub_(v1::MessageService::NewStub(grpc::CreateChannel(to_string(cluster.client_address(node)),
                                                              grpc::InsecureChannelCredentials()))) {
    context_.set_wait_for_ready(true);
    context_.AddMetadata("authorization", "Bearer " + token);
    request_.set_after_position(after);
    thread_ = std::jthread([this] { read(); });
  }
  ~RawWatchStream() {
    context_.TryCancel();
    thread_.join();
  }
  RawWatchStream(const RawWatchStream&) = delete;
  RawWatchStream& operator=(const RawWatchStream&) = delete;

  [[nodiscard]] std::vector<v1::WatchResponse> responses() const {
    const std::scoped_lock lock(mutex_);
    return responses_;
  }

 private:
  void read() {
    const auto reader = stub_->Watch(&context_, request_);
    v1::WatchResponse response;
    while (reader->Read(&response)) {
      const std::scoped_lock lock(mutex_);
      responses_.push_back(response);
    }
    [[maybe_unused]] const grpc::Status status = reader->Finish();
  }

  std::unique_ptr<v1::MessageService::Stub> stub_;
  grpc::ClientContext context_;
  v1::WatchRequest request_;
  mutable std::mutex mutex_;
  std::vector<v1::WatchResponse> responses_;
  std::jthread thread_;
};

std::vector<MessageRecord> messages_in(const std::vector<v1::WatchResponse>& responses) {
  std::vector<MessageRecord> messages;
  for (const v1::WatchResponse& response : responses) {
    if (response.has_message()) {
      messages.push_back({.id = response.position(), .body = response.message().body()});
    }
  }
  return messages;
}

TEST(WatchSuite, LaggingNodeSendsOnlyHeartbeatsUntilItReachesStartPosition) {
  std::vector<NodeFaults> faults(3);
  Cluster cluster(with_faults({.nodes = 3}, faults));
  const int leader = cluster.wait_for_leader();
  const int lagging = cluster.any_follower(leader);
  NodeFaults& fault = faults[static_cast<std::size_t>(lagging - 1)];
  const auto others = cluster.all_but(lagging);
  SendWorkload workload(cluster.client(others), cluster.client(others), "ann", "bob");
  workload.wait_for_more(5);
  // The follower needs bob's session to accept his watch below. So before stalling the follower's disk, wait
  // until the follower has applied the entry that created the session.
  cluster.wait_until_applied({lagging}, applied_at(cluster, leader));
  fault.set_log_sync(LogSync::stalls);
  ASSERT_TRUE(wait_until([&] { return fault.is_stalled(); }));
  workload.wait_for_more(50);
  workload.finish();
  const auto& sent = workload.acknowledged();
  const std::size_t middle = sent.size() - 4;
  const std::uint64_t after = sent[middle].id;
  const RawWatchStream stream(cluster, lagging, workload.recipient_token(), after);
  ASSERT_TRUE(wait_until([&] { return stream.responses().size() >= 2; }));
  EXPECT_LT(applied_at(cluster, lagging), after) << "the node is behind the position";
  for (const v1::WatchResponse& response : stream.responses()) {
    EXPECT_TRUE(response.has_heartbeat() && response.position() == after) << response.ShortDebugString();
  }
  fault.set_log_sync(LogSync::works);
  const std::vector<MessageRecord> rest(sent.begin() + static_cast<std::ptrdiff_t>(middle) + 1, sent.end());
  EXPECT_TRUE(wait_until([&] { return messages_in(stream.responses()).size() >= rest.size(); }));
  // Wait for two more heartbeats, to check that no further messages follow.
  const std::size_t count_before = stream.responses().size();
  EXPECT_TRUE(wait_until([&] { return stream.responses().size() >= count_before + 2; }));
  EXPECT_EQ(messages_in(stream.responses()), rest);
  EXPECT_THAT(workload.errors(), IsEmpty());
}

TEST(WatchSuite, LogoutAtOneNodeEndsWatchAtAnother) {
  Cluster cluster(3);
  const int leader = cluster.wait_for_leader();
  const auto leader_client = cluster.client({leader});
  const auto follower_client = cluster.client({cluster.any_follower(leader)});
  const std::string token = sign_up(*leader_client, "ann");
  leader_client->set_token(token);
  follower_client->set_token(token);
  WatchRecorder recorder;
  const client::Watch watch(*follower_client, {}, recorder);
  ASSERT_TRUE(recorder.wait_for_connections(1));
  ASSERT_TRUE(std::holds_alternative<client::Done<v1::LogOutResponse>>(leader_client->log_out({})));
  EXPECT_TRUE(wait_until([&] { return !recorder.errors().empty(); }));
  EXPECT_THAT(recorder.errors(), ::testing::ElementsAre(::testing::StartsWith("end: ")));
}

}  // namespace
}  // namespace parley::testing
