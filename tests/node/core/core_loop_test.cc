// Tests CoreLoop without threads or a clock. Each test passes in the events and the time, and controls the
// rest of the node through FakePorts.
#include "node/core/core_loop.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "node/log/timestamped_entry.h"
#include "raft/codec.h"
#include "tests/node/support/fake_log.h"

namespace parley::node::testing {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::Pair;
using ::testing::SizeIs;

// Records the core loop's actions that the tests check. While `has_links` is false, sending to a peer fails.
class FakePorts final : public CorePorts {
 public:
  [[nodiscard]] bool send(base::NodeId to, PeerMessage message) override {
    if (!has_links) {
      return false;
    }
    if (std::holds_alternative<BootstrapOffer>(message)) {
      offered.push_back(to);
    }
    if (const auto* report = std::get_if<StateReport>(&message)) {
      reported.emplace_back(to.value(), report->wants_reply);
    }
    if (const auto* join = std::get_if<JoinRequest>(&message)) {
      forwarded_joins.emplace_back(join->hello.self.id.value(), to.value());
    }
    return true;
  }
  void flush() override {}
  [[nodiscard]] bool store(raft::StorageBatch& batch) override {
    if (!disk_accepts) {
      ++rejected_submissions;
      return false;
    }
    last_batch = batch.number;
    stored.push_back(std::move(batch));
    return true;
  }
  [[nodiscard]] bool fetch(raft::FetchRequest& /*request*/) override { return true; }
  [[nodiscard]] bool compact(const raft::CompactionPoint& point) override {
    compacted = point.index;
    return true;
  }
  [[nodiscard]] raft::Index compaction_limit_keeping(std::uint64_t /*size_bytes*/) override {
    return compaction_limit;
  }
  [[nodiscard]] bool submit_snapshot_job(SnapshotJob& /*job*/) override { return true; }
  [[nodiscard]] bool copy_state(std::uint64_t /*id*/, const std::string& /*file*/) override {
    ++state_copies;
    return true;
  }
  [[nodiscard]] bool quarantine_state(base::Position hashed_at) override {
    quarantined.push_back(hashed_at);
    return true;
  }
  [[nodiscard]] bool has_watchers() const override { return is_watch_open; }
  [[nodiscard]] bool serve_call(const raft::Member&, ForwardCall&) override { return false; }
  [[nodiscard]] bool apply(ApplyBatch& batch) override {
    if (!apply_accepts) {
      ++rejected_submissions;
      return false;
    }
    for (ApplyItem& item : batch.items) {
      applied.push_back(std::move(item));
    }
    for (ReadyReads& ready : batch.ready) {
      answered_reads += ready.reads.size();
    }
    return true;
  }
  void on_bootstrapped(const raft::BootstrapRecord& /*record*/) override { is_bootstrapped = true; }
  void on_removed() override {}
  void request_wipe_and_rejoin() override {}
  [[nodiscard]] bool record_durable_positions(const std::vector<raft::DurablePosition>&) override {
    return true;
  }
  void set_peers(std::vector<PeerAddresses> peers) override {
    is_member_by_peer.clear();
    for (const PeerAddresses& peer : peers) {
      is_member_by_peer[peer.id.value()] = peer.is_member;
    }
  }
  void read_announced_addresses() override { ++address_reads; }
  void publish_status(NodeStatus published, std::int64_t /*wall_unix_ms*/, SteadyTime /*at*/) override {
    status = std::move(published);
  }
  [[nodiscard]] std::int64_t wall_unix_ms() override { return 1'700'000'000'000; }
  [[nodiscard]] BootTime boot_time() override { return BootTime(std::chrono::hours(2)); }
  [[nodiscard]] BootstrapSecrets make_bootstrap_secrets() override {
    base::ClusterId cluster_id;
    cluster_id.bytes.fill(7);
    return {.cluster_id = cluster_id, .state_seed = std::string(32, 's')};
  }

  bool has_links = false;
  bool is_bootstrapped = false;
  bool disk_accepts = true;
  bool apply_accepts = true;
  bool is_watch_open = false;
  int rejected_submissions = 0;
  int address_reads = 0;
  int state_copies = 0;
  std::uint64_t last_batch = 0;
  std::vector<raft::StorageBatch> stored;
  std::vector<ApplyItem> applied;
  std::size_t answered_reads = 0;
  std::vector<base::NodeId> offered;
  // Pairs of the joining node's id and the id of the node to which its request was forwarded.
  std::vector<std::pair<std::uint32_t, std::uint32_t>> forwarded_joins;
  // The flag PeerAddresses::is_member of each peer that the transport must dial, by node id.
  std::map<std::uint32_t, bool> is_member_by_peer;
  raft::Index compaction_limit;  // The index up to which the log's retention limits allow compaction.
  raft::Index compacted;
  std::vector<base::Position> quarantined;
  // For each state hash sent: the recipient's id, and whether its hash was requested in return.
  std::vector<std::pair<std::uint32_t, bool>> reported;
  NodeStatus status;
};

class CoreLoopTest : public ::testing::Test {
 protected:
  [[nodiscard]] static std::vector<ListedNode> list() {
    return {{base::NodeId(1), "a:1"}, {base::NodeId(2), "b:1"}, {base::NodeId(3), "c:1"}};
  }
  [[nodiscard]] static CoreEvent hello_of(std::uint32_t id) {
    return HelloReceived{.hello = {.cluster_id = {},
                                   .self = member(id),
                                   .peer_address = "x:1",
                                   .cluster_list = list(),
                                   .peer_protocol = kPeerProtocol},
                         .is_admitted = true};
  }
  // Returns a message from node `id` as the leader of `term`. The default is a heartbeat.
  [[nodiscard]] static CoreEvent message_from_leader(std::uint32_t id, std::uint64_t term,
                                                     raft::MessageBody body = raft::HeartbeatRequest{}) {
    PeerMessagesReceived received{.from = member(id), .messages = {}, .permit = {}};
    received.messages.emplace_back(RaftMessage{
        .message = {.from = member(id), .to = member(1), .term = raft::Term(term), .body = std::move(body)}});
    return received;
  }
  void run_iteration(std::deque<CoreEvent> events = {}) {
    now_ += std::chrono::milliseconds(20);  // One tick per iteration.
    ++progress_.steps;
    loop_.run_iteration(std::move(events), now_);
  }
  void bootstrap_cluster() {
    std::deque<CoreEvent> hellos;
    hellos.push_back(hello_of(2));
    hellos.push_back(hello_of(3));
    run_iteration(std::move(hellos));
    ASSERT_NE(ports_.last_batch, 0U) << "entry 1 must be submitted for storage";
    std::deque<CoreEvent> stored;
    stored.emplace_back(BatchPersisted{ports_.last_batch});
    run_iteration(std::move(stored));
    ASSERT_TRUE(ports_.is_bootstrapped);
  }

  SteadyTime now_{std::chrono::hours(1)};
  FakePorts ports_;
  PeerAdmission admission_{member(1), list(), {}, {}};
  ApplyProgress progress_;
  CoreLoop loop_{raft::Core({.self = member(1), .seed = 1}, {}, {}),
                 std::nullopt,
                 {},
                 {.cluster_list = list(),
                  .addresses = {.node = base::NodeId(1), .incarnation = base::Incarnation(1)},
                  .writes = {},
                  .reads = {}},
                 ports_,
                 admission_,
                 progress_,
                 std::make_shared<Permits>(10),
                 now_};
};

TEST_F(CoreLoopTest, MarksAllPeersAsMembersWhileItHasNoConfiguration) {
  run_iteration();
  ASSERT_FALSE(ports_.is_bootstrapped);
  EXPECT_THAT(ports_.is_member_by_peer, ElementsAre(Pair(2U, true), Pair(3U, true)));
}

// A peer's Hello makes this node offer entry 1 to that peer, but the Hello can arrive just before the link to
// the peer accepts messages. The peer sends no second Hello, so this node must retry the offer by itself.
// Otherwise the cluster would never get a leader.
TEST_F(CoreLoopTest, RetriesBootstrapOfferUntilLinkAcceptsIt) {
  bootstrap_cluster();
  run_iteration();
  run_iteration();
  ASSERT_THAT(ports_.offered, IsEmpty());
  ports_.has_links = true;
  run_iteration();
  EXPECT_THAT(ports_.offered, Contains(base::NodeId(2)));
  EXPECT_THAT(ports_.offered, Contains(base::NodeId(3)));
  const auto once = ports_.offered;
  run_iteration();
  EXPECT_EQ(ports_.offered, once);
}

// A peer that was downloading a snapshot from this node keeps asking for it after this node has been wiped.
TEST_F(CoreLoopTest, SnapshotRequestBeforeBootstrapDoesNotBlockLaterSnapshots) {
  const auto request_snapshot = [this] {
    PeerMessagesReceived received{.from = member(2), .messages = {}, .permit = {}};
    received.messages.emplace_back(SnapshotRequest{});
    std::deque<CoreEvent> events;
    events.emplace_back(std::move(received));
    run_iteration(std::move(events));
  };
  request_snapshot();
  EXPECT_EQ(ports_.state_copies, 0);
  bootstrap_cluster();
  ports_.state_copies = 0;
  request_snapshot();
  EXPECT_EQ(ports_.state_copies, 1);
}

// Node 4 has an empty log, and has reached only the node under test. The node under test must forward node
// 4's join request to the leader. A node forwards a join request only if the leader's Hello shows that the
// leader supports such requests. Nodes 2 and 3, which lead in turn, sent their only Hellos before the
// bootstrap, so the node under test must remember those early Hellos.
TEST_F(CoreLoopTest, ForwardsJoinRequestToEachNewLeader) {
  bootstrap_cluster();
  ports_.has_links = true;
  std::deque<CoreEvent> events;
  events.push_back(message_from_leader(2, 5));
  events.emplace_back(
      HelloReceived{.hello = {.self = member(4), .peer_address = "d:1"}, .is_admitted = false});
  run_iteration(std::move(events));
  ASSERT_THAT(ports_.forwarded_joins, Contains(Pair(4U, 2U)));
  // Node 4 becomes a learner and sends no further Hello. Node 3 then becomes the leader, and does not know
  // node 4's address.
  const raft::Configuration members{.voters = {member(1), member(2), member(3)}, .learners = {member(4)}};
  events.clear();
  events.push_back(
      message_from_leader(2, 5,
                          raft::AppendRequest{.prev_index = raft::Index(1),
                                              .prev_term = raft::Term(1),
                                              .entries = {{.index = raft::Index(2),
                                                           .term = raft::Term(5),
                                                           .kind = raft::EntryKind::configuration,
                                                           .data = base::Payload(encode(members))}}}));
  run_iteration(std::move(events));
  now_ += std::chrono::minutes(1);
  run_iteration();
  ports_.forwarded_joins.clear();
  events.clear();
  events.push_back(message_from_leader(3, 6));
  now_ += std::chrono::seconds(1);
  run_iteration(std::move(events));
  EXPECT_THAT(ports_.forwarded_joins, Contains(Pair(4U, 3U)));
}

TEST_F(CoreLoopTest, FollowerMeasuresFailoverGapFromLastContactWithPreviousLeader) {
  const auto receive_heartbeat = [this](std::uint32_t leader, std::uint64_t term) {
    std::deque<CoreEvent> events;
    events.push_back(message_from_leader(leader, term));
    loop_.run_iteration(std::move(events), now_);
  };
  bootstrap_cluster();
  receive_heartbeat(2, 5);
  now_ += std::chrono::milliseconds(50);
  receive_heartbeat(2, 5);
  now_ += std::chrono::milliseconds(130);
  receive_heartbeat(3, 6);
  const std::vector<LeaderChange>& changes = ports_.status.leader_changes;
  ASSERT_THAT(changes, SizeIs(2));
  EXPECT_EQ(changes[0].gap_ms, std::nullopt) << "the first leader has no predecessor";
  EXPECT_EQ(changes[1].leader, base::NodeId(3));
  EXPECT_EQ(changes[1].gap_ms, 130U);
}

// Rule 10: a leader that hangs does not close its connections, so followers must react to its silence.
TEST_F(CoreLoopTest, CampaignsAfterTenTicksWithoutDataFromLeader) {
  bootstrap_cluster();
  for (int heartbeats = 0; heartbeats < 3; ++heartbeats) {
    std::deque<CoreEvent> events;
    events.push_back(message_from_leader(2, 5));
    loop_.run_iteration(std::move(events), now_);
    for (int ticks = 0; ticks < 9; ++ticks) {
      run_iteration();
    }
    ASSERT_EQ(loop_.core().leader(), member(2));
  }
  std::deque<CoreEvent> stored;
  stored.emplace_back(BatchPersisted{ports_.last_batch});
  run_iteration(std::move(stored));
  run_iteration();
  EXPECT_EQ(loop_.core().role(), raft::Role::pre_candidate);
}

// An event without messages means that bytes have arrived from the peer, but no complete message yet.
TEST_F(CoreLoopTest, DoesNotCampaignEarlyWhileBytesArriveFromLeader) {
  bootstrap_cluster();
  for (int ticks = 0; ticks < 14; ++ticks) {
    std::deque<CoreEvent> events;
    events.push_back(ticks == 0 ? message_from_leader(2, 5) : PeerMessagesReceived{.from = member(2)});
    run_iteration(std::move(events));
  }
  EXPECT_EQ(loop_.core().leader(), member(2));
}

// Applying entries in larger batches is cheaper. A follower may therefore wait briefly before it applies
// committed entries, if no client is waiting for those entries.
TEST_F(CoreLoopTest, FollowerDefersApplyingUnlessItHasWatchers) {
  bootstrap_cluster();
  // Store the leader's term first, because the core delivers no newly committed entries until that term is
  // stored (docs/consensus.md, C9).
  std::deque<CoreEvent> first_contact;
  first_contact.push_back(message_from_leader(2, 5));
  run_iteration(std::move(first_contact));
  std::deque<CoreEvent> term_stored;
  term_stored.emplace_back(BatchPersisted{ports_.last_batch});
  run_iteration(std::move(term_stored));

  std::uint64_t last = 1;
  const auto commit_one = [&] {
    ++last;
    std::deque<CoreEvent> events;
    events.push_back(message_from_leader(2, 5,
                                         raft::AppendRequest{.prev_index = raft::Index(last - 1),
                                                             .prev_term = raft::Term(last == 2 ? 1 : 5),
                                                             .commit = raft::Index(last),
                                                             .entries = {{.index = raft::Index(last),
                                                                          .term = raft::Term(5),
                                                                          .kind = raft::EntryKind::no_op,
                                                                          .data = {}}}}));
    loop_.run_iteration(std::move(events), now_);
    events.clear();
    events.emplace_back(BatchPersisted{ports_.last_batch});
    loop_.run_iteration(std::move(events), now_);
  };
  commit_one();
  ASSERT_THAT(ports_.applied, SizeIs(1)) << "only entry 1 is applied";
  commit_one();
  commit_one();
  EXPECT_THAT(ports_.applied, SizeIs(1)) << "the writes wait for others to share their batch";
  run_iteration();
  run_iteration();
  EXPECT_THAT(ports_.applied, SizeIs(4)) << "the writes are delayed only briefly";
  ports_.is_watch_open = true;
  commit_one();
  EXPECT_THAT(ports_.applied, SizeIs(5));
}

// The addresses in a restarted node's state may be outdated until the node has caught up with the log.
TEST_F(CoreLoopTest, RereadsAddressesMoreOftenJustAfterStartup) {
  std::vector<chat::NodeAddresses> all;
  for (const ListedNode& node : list()) {
    all.push_back({.node = node.id, .incarnation = base::Incarnation(1), .peer_address = node.peer_address});
  }
  std::deque<CoreEvent> events;
  events.emplace_back(AnnouncedAddressesRead{all});
  run_iteration(std::move(events));
  bootstrap_cluster();
  const auto count_reads_during = [this](std::chrono::seconds duration) {
    ports_.address_reads = 0;
    for (const SteadyTime end = now_ + duration; now_ < end;) {
      run_iteration();
    }
    return ports_.address_reads;
  };
  EXPECT_EQ(count_reads_during(std::chrono::seconds(2)), 8);
  EXPECT_EQ(count_reads_during(std::chrono::seconds(4)), 4);
}

// Node 3 was wiped. Its `--cluster` list differs from the list of the node under test, and names only one
// other node, which no longer exists. So only node 3's id and address show that node 3 belongs to this
// cluster.
TEST_F(CoreLoopTest, RecognizesWipedMemberByItsAddress) {
  bootstrap_cluster();
  ports_.has_links = true;
  const auto hello_of_wiped = [](const std::string& address) {
    return HelloReceived{.hello = {.self = {base::NodeId(3), base::Incarnation(9)},
                                   .peer_address = address,
                                   .cluster_list = {{base::NodeId(3), address}, {base::NodeId(8), "gone:1"}}},
                         .is_admitted = false};
  };
  HelloReceived bootstrapped{.hello = {.self = member(3), .peer_address = "x:1"}, .is_admitted = true};
  bootstrapped.hello.cluster_id.bytes.fill(7);
  std::deque<CoreEvent> events;
  events.emplace_back(AnnouncedAddressesRead{
      {{.node = base::NodeId(3), .incarnation = base::Incarnation(1), .peer_address = "x:1"}}});
  events.emplace_back(bootstrapped);
  events.push_back(message_from_leader(2, 5));
  events.emplace_back(hello_of_wiped("another-cluster:1"));
  run_iteration(std::move(events));
  EXPECT_THAT(ports_.forwarded_joins, Not(Contains(Pair(3U, 2U))));
  events.clear();
  events.emplace_back(hello_of_wiped("x:1"));
  run_iteration(std::move(events));
  EXPECT_THAT(ports_.forwarded_joins, Contains(Pair(3U, 2U)));
}

// Tests the comparison of state hashes (rule 13). All hashes refer to entry 40. Node 3's Hello reports an
// older release that does not support the comparison, so this node sends no hash to node 3. Some tests still
// deliver a hash from node 3, to form a majority.
class CoreLoopStateComparisonTest : public CoreLoopTest {
 protected:
  CoreLoopStateComparisonTest() {
    bootstrap_cluster();
    ports_.has_links = true;
    std::deque<CoreEvent> events;
    for (const std::uint32_t id : {2U, 3U}) {
      events.emplace_back(
          HelloReceived{.hello = {.self = member(id), .newest_command = id == 2 ? chat::kNewestCommand : 12},
                        .is_admitted = true});
    }
    run_iteration(std::move(events));
  }
  [[nodiscard]] static chat::RecomputedHash state(std::uint64_t hash) {
    return {.position = base::Position(40), .incremental = {1, hash}, .recomputed = {1, hash}};
  }
  void compute_own_hash(std::uint64_t hash) {
    std::deque<CoreEvent> events;
    events.emplace_back(StateHashComputed{state(hash)});
    run_iteration(std::move(events));
  }
  void receive_hash(std::uint32_t id, std::uint64_t hash, bool wants_reply = false) {
    PeerMessagesReceived received{.from = member(id), .messages = {}, .permit = {}};
    received.messages.emplace_back(StateReport{.state = state(hash), .wants_reply = wants_reply});
    std::deque<CoreEvent> events;
    events.emplace_back(std::move(received));
    run_iteration(std::move(events));
  }
};

TEST_F(CoreLoopStateComparisonTest, DiscardsStateOnceIfMajorityHasOtherHash) {
  receive_hash(2, 7);
  receive_hash(3, 7);
  EXPECT_THAT(ports_.quarantined, IsEmpty()) << "the node has not reached that position yet";
  compute_own_hash(8);
  run_iteration();
  EXPECT_THAT(ports_.quarantined, ElementsAre(base::Position(40)));
  EXPECT_THAT(ports_.status.alarm, IsEmpty()) << "the state has been repaired";
  now_ += std::chrono::seconds(1);
  run_iteration();
  EXPECT_EQ(ports_.status.differing_nodes, 1U);
}

TEST_F(CoreLoopStateComparisonTest, OnlyRaisesAlarmWithoutMajority) {
  compute_own_hash(8);
  receive_hash(2, 7);
  now_ += std::chrono::seconds(1);
  run_iteration();
  EXPECT_THAT(ports_.status.alarm, IsEmpty()) << "node 3 is still awaited";
  now_ += std::chrono::seconds(20);
  run_iteration();
  EXPECT_THAT(ports_.status.alarm, ::testing::HasSubstr("entry 40"));
  EXPECT_THAT(ports_.quarantined, IsEmpty());
  receive_hash(3, 8);
  now_ += std::chrono::seconds(1);
  run_iteration();
  EXPECT_THAT(ports_.status.alarm, IsEmpty()) << "node 2 is now known to have diverged";
  EXPECT_EQ(ports_.status.differing_nodes, 1U);
}

TEST_F(CoreLoopStateComparisonTest, ResendsHashToSupportingPeersUntilTheyReport) {
  compute_own_hash(8);
  EXPECT_THAT(ports_.reported, ElementsAre(Pair(2U, true))) << "node 3 runs an older release";
  now_ += std::chrono::seconds(2);
  run_iteration();
  EXPECT_THAT(ports_.reported, ElementsAre(Pair(2U, true), Pair(2U, true)))
      << "the report is repeated in case it was lost";
  receive_hash(2, 8, true);
  now_ += std::chrono::minutes(5);
  run_iteration();
  EXPECT_THAT(ports_.reported, ElementsAre(Pair(2U, true), Pair(2U, true), Pair(2U, false)));
}

// A release from before log compaction cannot read a compacted log. An operator may downgrade to such a
// release until all nodes are upgraded, so a node's first compaction waits until all members are known or
// assumed to be upgraded.
TEST(CoreLoopCompaction, WaitsUntilAllNodesAreUpgraded) {
  const raft::BootstrapRecord bootstrap{.configuration = {.voters = {member(1), member(2), member(3)}},
                                        .cluster_id = {{7}},
                                        .state_seed = std::string(32, 's')};
  const raft::Index first(1);
  const raft::Term term(1);
  raft::RecoveredLog log{.hard_state = {.term = term},
                         .last = first,
                         .terms = {{.first = first, .term = term}},
                         .configurations = {{.index = first, .configuration = bootstrap.configuration}}};
  FakePorts ports;
  ports.compaction_limit = first;
  PeerAdmission admission(member(1), {}, bootstrap.cluster_id, {});
  ApplyProgress progress;
  progress.applied = progress.synced = first.value();
  SteadyTime now{std::chrono::hours(1)};
  CoreLoop loop(raft::Core({.self = member(1), .seed = 1}, std::move(log), first), bootstrap, {},
                {.cluster_list = {}, .addresses = {}, .writes = {}, .reads = {}}, ports, admission, progress,
                std::make_shared<Permits>(10), now);
  const auto receive_hello = [&](std::uint32_t id, std::uint32_t protocol) {
    std::deque<CoreEvent> events;
    events.emplace_back(HelloReceived{
        .hello = {.cluster_id = bootstrap.cluster_id, .self = member(id), .peer_protocol = protocol},
        .is_admitted = true});
    now += std::chrono::seconds(2);
    loop.run_iteration(std::move(events), now);
  };
  receive_hello(2, kPeerProtocol);
  EXPECT_TRUE(ports.compacted.is_none()) << "node 3 has not reported yet";
  receive_hello(3, 0);
  EXPECT_TRUE(ports.compacted.is_none());
  receive_hello(3, kPeerProtocol);
  EXPECT_EQ(ports.compacted, first);
}

// Runs the core loop of a single-node cluster. A batch that the disk accepts is durable by the next
// iteration.
class SingleNodeCoreLoopTest : public ::testing::Test {
 protected:
  explicit SingleNodeCoreLoopTest(const raft::FlowConfig& flow = {}) : flow_(flow) {
    for (int i = 0; i < 10; ++i) {
      run_iteration();
    }
    applied_at_start_ = ports_.applied.size();
  }
  // Runs one iteration, which advances the time by one tick and reports the latest batch as persisted.
  void run_iteration(std::deque<CoreEvent> events = {}) {
    now_ += std::chrono::milliseconds(20);
    if (last_persisted_batch_ != ports_.last_batch) {
      last_persisted_batch_ = ports_.last_batch;
      events.emplace_front(BatchPersisted{last_persisted_batch_});
    }
    loop_.run_iteration(std::move(events), now_);
  }
  void write(std::chrono::minutes time = std::chrono::minutes(1)) {
    auto write = std::make_unique<PendingWrite>();
    write->command = base::Payload(chat::encode(chat::Tick{}));
    write->deadline = now_ + time;
    write->done = [](const base::Result<chat::CommandResult>&) {
      ADD_FAILURE() << "the request should be answered when it is applied";
    };
    std::deque<CoreEvent> events;
    events.emplace_back(std::move(write));
    run_iteration(std::move(events));
  }
  void read() {
    std::deque<CoreEvent> events;
    events.emplace_back(PendingRead{
        .mode = ReadMode::linearizable,
        .deadline = now_ + std::chrono::minutes(1),
        .done = [](base::Result<chat::Reader*>,
                   const AsOf&) { ADD_FAILURE() << "the request should be answered by a reader"; },
        .permit = {}});
    run_iteration(std::move(events));
  }
  // Expects that the core loop has submitted exactly `writes` entries for applying since the fixture's setup.
  // Each of these entries must carry the PendingWrite that waits for its result, and no earlier entry may
  // carry one. All entries, including the earlier ones, must be in log order and without gaps.
  void expect_writes_applied(std::size_t writes) {
    ASSERT_EQ(ports_.applied.size(), applied_at_start_ + writes);
    for (std::size_t i = 0; i < ports_.applied.size(); ++i) {
      EXPECT_EQ(ports_.applied[i].entry.index, base::Position(i + 1));
      EXPECT_EQ(std::holds_alternative<PendingWritePtr>(ports_.applied[i].writer), i >= applied_at_start_)
          << i;
    }
  }

  // The number of writes that a test makes while a queue is full. The number must be small, because each
  // write advances the time by one tick, and the disk counts as stalled once a batch has waited for more than
  // half an election timeout.
  static constexpr std::size_t kWrites = 3;

  const raft::FlowConfig flow_;
  SteadyTime now_{std::chrono::hours(1)};
  FakePorts ports_;
  std::uint64_t last_persisted_batch_ = 0;
  std::size_t applied_at_start_ = 0;
  const std::vector<ListedNode> cluster_list_{{base::NodeId(1), "a:1"}};
  PeerAdmission admission_{member(1), cluster_list_, {}, {}};
  ApplyProgress progress_;
  CoreLoop loop_{raft::Core({.self = member(1), .flow = flow_, .seed = 1}, {}, {}),
                 std::nullopt,
                 {},
                 {.cluster_list = cluster_list_, .addresses = {}, .writes = {}, .reads = {}},
                 ports_,
                 admission_,
                 progress_,
                 std::make_shared<Permits>(10),
                 now_};
};

TEST_F(SingleNodeCoreLoopTest, ResubmitsBatchesInOrderAfterDiskQueueWasFull) {
  ASSERT_GT(applied_at_start_, 0U) << "the node is the leader";
  ports_.disk_accepts = false;
  for (std::size_t i = 0; i < kWrites; ++i) {
    write();
  }
  run_iteration();
  EXPECT_GT(ports_.rejected_submissions, 0);
  EXPECT_EQ(ports_.applied.size(), applied_at_start_)
      << "an entry was applied before it was in this node's log";
  ports_.disk_accepts = true;
  run_iteration();
  run_iteration();
  run_iteration();
  expect_writes_applied(kWrites);
  std::uint64_t before = 0;
  std::uint64_t entries = 0;
  for (const raft::StorageBatch& batch : ports_.stored) {
    EXPECT_EQ(batch.number, before + 1) << "no batch is skipped or repeated";
    before = batch.number;
    entries += batch.entries.size();
  }
  EXPECT_EQ(entries, ports_.applied.size());
}

TEST_F(SingleNodeCoreLoopTest, ResubmitsEntriesAndReadsInOrderAfterApplyQueueWasFull) {
  ASSERT_GT(applied_at_start_, 0U) << "the node is the leader";
  ports_.apply_accepts = false;
  for (std::size_t i = 0; i < kWrites; ++i) {
    write();
    read();
  }
  run_iteration();
  EXPECT_GT(ports_.rejected_submissions, 0);
  EXPECT_EQ(ports_.applied.size(), applied_at_start_);
  EXPECT_EQ(ports_.answered_reads, 0U);
  ports_.apply_accepts = true;
  run_iteration();
  run_iteration();
  expect_writes_applied(kWrites);
  EXPECT_EQ(ports_.answered_reads, kWrites);
  write();
  run_iteration();
  run_iteration();
  expect_writes_applied(kWrites + 1);
}

// Expiries, such as those of stored results (scenario J16 in tests/scenarios.md), are measured in cluster
// time. A new leader continues the cluster time from the last entry, so the time since that entry is lost. If
// an idle cluster wrote no entries, each change of leader would restart the clock from the same value, and
// nothing might ever expire. The leader must therefore record the time with a Tick every hour while anything
// is waiting to expire.
TEST_F(SingleNodeCoreLoopTest, IdleLeaderLogsClusterTimeHourlyWhileExpiryIsPending) {
  ASSERT_GT(applied_at_start_, 0U) << "the node is the leader";
  now_ += std::chrono::hours(3);
  for (int i = 0; i < 5; ++i) {
    run_iteration();
  }
  EXPECT_EQ(ports_.applied.size(), applied_at_start_) << "nothing is due to expire";
  progress_.next_expiry_ms = std::int64_t{30} * 24 * 3600 * 1000;
  const auto last_timestamp = [this] {
    return parse_timestamped_entry(ports_.applied.back().entry.data.view())->stamp;
  };
  std::int64_t logged_ms = 0;
  for (std::size_t hours = 1; hours <= 3; ++hours) {
    for (int i = 0; i < 5; ++i) {
      run_iteration();
    }
    EXPECT_EQ(ports_.applied.size(), applied_at_start_ + hours)
        << "one Tick per hour, not one per loop iteration";
    progress_.applied = ports_.applied.size();
    EXPECT_GE(last_timestamp().cluster_time_ms, logged_ms + std::int64_t{3600} * 1000);
    logged_ms = last_timestamp().cluster_time_ms;
    now_ += std::chrono::minutes(59);
    run_iteration();
    EXPECT_EQ(ports_.applied.size(), applied_at_start_ + hours) << "less than an hour has passed";
    now_ += std::chrono::minutes(1);
  }
}

TEST_F(SingleNodeCoreLoopTest, ProposesStateComparisonOncePerDay) {
  ASSERT_GT(applied_at_start_, 0U) << "the node is the leader";
  const auto is_comparison = [](const ApplyItem& item) {
    const auto parsed = parse_timestamped_entry(item.entry.data.view());
    return parsed && parsed->command == chat::encode(chat::CompareStates{});
  };
  for (std::ptrdiff_t days = 1; days <= 2; ++days) {
    now_ += std::chrono::hours(24);
    for (int i = 0; i < 5; ++i) {
      run_iteration();
      progress_.applied = ports_.applied.size();
    }
    EXPECT_EQ(std::ranges::count_if(ports_.applied, is_comparison), days);
  }
}

// During a CA rotation, the transport refuses a peer with an empty log unless the core loop has marked that
// peer as a member. The core loop must mark a wiped member, so that the member can rejoin during a rotation.
// It must not mark a new node, which must not be able to join during a rotation.
TEST_F(SingleNodeCoreLoopTest, WipedMemberCountsAsMemberButJoiningNodeDoesNot) {
  const auto deliver = [this](CoreEvent event) {
    std::deque<CoreEvent> events;
    events.push_back(std::move(event));
    run_iteration(std::move(events));
    for (int i = 0; i < 5; ++i) {
      run_iteration();
    }
  };
  const auto request_to_join = [&](const raft::Member& node) {
    deliver(HelloReceived{.hello = {.self = node, .peer_address = "b:1", .peer_protocol = kPeerProtocol},
                          .is_admitted = false});
  };
  request_to_join(member(2));
  ASSERT_THAT(loop_.core().configuration().learners, ElementsAre(member(2)));
  EXPECT_THAT(ports_.is_member_by_peer, ElementsAre(Pair(2U, true)));

  deliver(PendingAdminOperation{.operation = AddNode{.id = base::NodeId(3), .peer_address = "c:1"},
                                .deadline = now_ + std::chrono::minutes(1),
                                .done = [](const AdminOutcome&) {}});
  EXPECT_THAT(ports_.is_member_by_peer, ElementsAre(Pair(2U, true), Pair(3U, false)));

  // Node 2 returns with an empty log, and therefore with a new incarnation.
  request_to_join(member(2, 9));
  ASSERT_THAT(loop_.core().configuration().learners, ElementsAre(member(2)))
      << "the old incarnation is still in the configuration";
  EXPECT_THAT(ports_.is_member_by_peer, ElementsAre(Pair(2U, true), Pair(3U, false)));
}

// The log of this core loop rejects proposals while an earlier entry is uncommitted.
class OneEntryInFlightCoreLoopTest : public SingleNodeCoreLoopTest {
 protected:
  OneEntryInFlightCoreLoopTest() : SingleNodeCoreLoopTest({.max_uncommitted_bytes = 1}) {}
};

// A Tick that the log rejects records no cluster time, so the leader must propose it again soon, and not an
// hour later. The expiry of stored results (scenario J16 in tests/scenarios.md) depends on that time.
TEST_F(OneEntryInFlightCoreLoopTest, ProposesRejectedTickAgain) {
  ASSERT_GT(applied_at_start_, 0U) << "the node is the leader";
  progress_.next_expiry_ms = std::int64_t{30} * 24 * 3600 * 1000;
  ports_.disk_accepts = false;
  write(std::chrono::hours(10));
  now_ += std::chrono::hours(2);
  run_iteration();
  ports_.disk_accepts = true;
  for (int i = 0; i < 5; ++i) {
    run_iteration();
  }
  ASSERT_EQ(ports_.applied.size(), applied_at_start_ + 2) << "the write, and the Tick that was due meanwhile";
  const auto parsed = parse_timestamped_entry(ports_.applied.back().entry.data.view());
  ASSERT_TRUE(parsed.has_value());
  EXPECT_GE(parsed->stamp.cluster_time_ms, std::int64_t{2} * 3600 * 1000);
}

}  // namespace
}  // namespace parley::node::testing
