// ChatNode is the interface through which the service layer uses a node: writes, reads, watches, searches,
// admin operations and status. This file also defines the values and callbacks of that interface.
//
// Thread-safe. Every method returns at once, and a request delivers its result through a callback. Callbacks
// run on the node's own threads, so they must not block. If a request is refused at once, its callback runs
// on the caller's thread before the method returns. The node must outlive the service and the gateway.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/ids.h"
#include "blobs/environment.h"
#include "chat/commands/command.h"
#include "chat/model/command_result.h"
#include "chat/model/event.h"
#include "chat/model/session_token.h"
#include "chat/query/reader.h"
#include "chat/search/search_index.h"
#include "node/api/admin_operation.h"
#include "node/api/api_call.h"
#include "node/api/direct_channel.h"
#include "node/api/typing_notice.h"

namespace parley::node {

using Deadline = std::chrono::steady_clock::time_point;

// Describes the state from which a read was answered. `age_ms` says how out of date that state may be. It is
// nullopt if no read barrier has succeeded since this node started.
struct AsOf {
  base::Position position;
  std::optional<std::uint32_t> age_ms;
  base::ClusterId cluster_id;
};

enum class ReadMode : std::uint8_t { linearizable, stale };

// Receives a CommandResult if the write was applied; its verdict says whether the write was done or refused.
// Otherwise receives an error, whose outcome is either refused (this attempt had no effect) or unknown.
using WriteCallback = std::move_only_function<void(base::Result<chat::CommandResult>)>;

// Receives a Reader, or an error if the read fails. With a Reader, the callback runs on a reader thread,
// inside a read transaction, and the Reader is valid only until the callback returns. With an error, the
// callback may run on any thread.
using ReadCallback = std::move_only_function<void(base::Result<chat::Reader*>, const AsOf&)>;

// Receives the events of one watch, in order of position. Calls for one watch never overlap. Unless the watch
// fails to start, the first call is a heartbeat with the position at which the watch starts, or a resync
// followed by such a heartbeat.
//
// A method returns false if the watcher's queue is full. The node then ends the watch, and the client resumes
// it.
class WatchSink {
 public:
  virtual ~WatchSink() = default;
  [[nodiscard]] virtual bool on_event(const chat::SharedEvent& event) = 0;
  // Reports that the watch has received all its events up to `position`. `as_of` describes this node's own
  // state. `position` can be ahead of that state if the client resumed from a position that this node has not
  // applied yet.
  [[nodiscard]] virtual bool on_heartbeat(base::Position position, const AsOf& as_of, bool writable) = 0;
  // Reports that the missed events cannot be replayed, so the client must reload its data. `oldest_position`
  // is the oldest position from which a watch can still resume.
  [[nodiscard]] virtual bool on_resync(base::Position oldest_position) = 0;
  // Called only for a watch that has caught up. The sink must drop the notice if its client is slow.
  virtual void on_typing(const TypingNotice& /*notice*/) {}
  // Reports that the watch has ended. No method of the sink is called afterwards. A watch ends, for example,
  // if its session has ended, the watcher is too slow, the state cannot be read or the node shuts down.
  virtual void on_end(const base::Error& error) = 0;
};

// Keeps a watch open. After the Subscription is destroyed, its sink receives no more calls. Do not destroy
// the Subscription from inside a call to that sink.
class Subscription {
 public:
  virtual ~Subscription() = default;
};

struct WatchStart {
  chat::AccountId account;
  chat::SessionHash session;
  std::optional<base::Position> after;  // Resume after this position. If nullopt, start now.
  // The id, in hex, of the cluster from which the client got `after`. Empty if the client sent none. A
  // position has no meaning in another cluster, such as one that was restored from a backup. So if this id is
  // neither empty nor this node's cluster id, `after` is ignored, and the watch starts now with a resync.
  std::string cluster_id;
  // Identifies the client's connection. Watches with the same id get their heartbeats at the same time.
  std::uint64_t connection_id = 0;
};

// Receives the bytes of a backup (see backup/backup_format.h). Calls never overlap.
class BackupSink {
 public:
  virtual ~BackupSink() = default;
  // Returns true while earlier pieces are still unsent. The node then delays the next piece.
  [[nodiscard]] virtual bool is_backlogged() = 0;
  // Returns false if the receiver has gone away. `is_stale` is true if the read barrier before the backup
  // failed, so the backup may lack the newest writes. While the state is being copied and verified, the node
  // passes empty pieces to check that the receiver is still there.
  [[nodiscard]] virtual bool on_piece(std::string bytes, base::Position position, bool is_stale) = 0;
  virtual void on_end(const base::Result<void>& end) = 0;
};

struct SearchResults {
  chat::Page<chat::SearchHit> hits;
  bool is_complete = false;  // True if the search index is up to date with `position`.
  base::Position position;
};
struct PendingSearch {
  chat::SessionHash session;
  chat::SearchQuery query;
  chat::PageRequest page;
  Deadline deadline;
  std::move_only_function<void(base::Result<SearchResults>)> done;
};

// One member of the cluster, as the reporting node sees it.
struct MemberStatus {
  base::NodeId id;
  bool is_leader = false;
  bool is_candidate = false;
  bool is_voter = true;
  std::string peer_address;
  std::string client_address;
  std::string http_address;
  std::uint64_t match_index = 0;
  std::optional<std::uint32_t> last_contact_ms;
  bool healthy = false;
  // Whether the member has too little free space. A follower reports this only for itself, whereas the leader
  // reports it for all members.
  bool is_disk_full = false;
  base::Incarnation incarnation;
};
struct LeaderChange {
  std::uint64_t term = 0;
  base::NodeId leader;
  std::int64_t at_unix_ms = 0;
  // The time from this node's last contact with the previous leader until this change.
  std::optional<std::uint32_t> gap_ms;
};
// Says whether a node's copies of files allow it to report ready (docs/protocol.md, rule 22).
enum class BlobState : std::uint8_t {
  current,
  unconfirmed,  // The node has not caught up with the leader lately, so it cannot know which files exist.
  catching_up,
};
struct NodeStatus {
  base::ClusterId cluster_id;
  base::NodeId self;
  bool is_leader = false;
  bool is_candidate = false;
  std::uint64_t term = 0;
  base::NodeId leader;  // None if no leader is known.
  std::uint64_t commit_index = 0;
  std::uint64_t applied_index = 0;
  std::uint64_t log_entries = 0;
  std::vector<MemberStatus> nodes;
  bool writable = false;
  // Kinds of chat commands are numbered in the order in which they were introduced. This field is the highest
  // such number that every member has reported to support. A command with a higher number must not enter the
  // log, because it would stop the members that do not support it. The value is 0 while the configuration in
  // this node's log does not list this node. It is also 0 while any other member has sent no Hello since this
  // node started.
  std::uint32_t newest_common_command = 0;
  // Like `newest_common_command`, but ignores the members that have sent no Hello since this node started.
  // This value is computed even while the configuration does not list this node.
  std::uint32_t newest_common_command_of_seen = 0;
  std::uint64_t acknowledged_writes = 0;
  std::uint64_t log_writes = 0;                  // Synced log writes since this node started.
  std::uint64_t log_write_us = 0;                // The total duration of those writes.
  std::optional<std::uint64_t> disk_free_bytes;  // The smaller value, if log and state are on two disks.
  bool is_disk_full = false;                     // This node has too little free space for client writes.
  bool are_disks_full = false;                   // So many nodes lack free space that writes are refused.
  std::vector<LeaderChange> leader_changes;      // The last 20, oldest first.
  AsOf as_of;
  bool is_removed = false;  // This node was removed from its cluster, and the process should exit.
  // This node's log was rolled back (rule 14), and the process should exit. When restarted with the same
  // options, the node deletes its log and state, and rejoins as a new incarnation.
  bool must_wipe_and_rejoin = false;
  std::string trouble;  // Tells the operator what this node cannot do now, and why. Empty if all is well.
  std::string alarm;    // Describes a problem that needs attention although the node works. May be empty.
  bool is_apply_stalled = false;      // The apply thread hangs (rule 16).
  std::uint32_t differing_nodes = 0;  // Nodes whose state differed in the last state comparison.
  std::uint64_t missing_blobs = 0;    // Blobs that this node could not fetch when it last tried.
  BlobState blob_state = BlobState::current;
  bool is_blob_disk_full = false;
  // This node is a voter in its newest configuration, but does not know that its promotion is committed.
  bool is_promotion_pending = false;
  bool is_changing_membership = false;  // The newest configuration is joint, or not known to be committed.
  bool is_sending_snapshot = false;     // This node is making a snapshot, or a peer has lately requested one.
  // How often the configuration in this status has changed since this node started. If two statuses have the
  // same count, all statuses between them listed the same voters and learners.
  std::uint64_t configuration_changes = 0;
};

// A call that this node forwards to the leader because its own state is unusable or the call is an admin
// operation.
struct CallToLeader {
  ApiCall call;
  Deadline deadline;
  bool is_write = false;
  // True for reads and for writes with a request id, but false for admin operations. Calls that are not
  // idempotent are never resent once the leader may have executed them.
  bool is_idempotent = true;
  bool may_have_happened = false;  // True if an earlier attempt of this write may have reached a log.
};

// Receives the encoded response, or an error.
using ApiCallback = std::move_only_function<void(base::Result<std::string>)>;

// Answers the calls that other nodes forward to this node while it is the leader. The service layer
// implements it, and the node calls it on one of its own threads. The handler must answer locally or fail; it
// never forwards a call again.
class ApiHandler {
 public:
  virtual ~ApiHandler() = default;
  virtual void on_call(ApiCall call, Deadline deadline, ApiCallback done) = 0;
};

// Returns true if the error means that the node's state is unusable, so another node must answer (rule 16).
[[nodiscard]] inline bool is_state_broken(const base::Error& error) {
  return error.node_problem == base::NodeProblem::state_failed ||
         error.node_problem == base::NodeProblem::state_unreadable;
}

// Stores and fetches the bytes of files, which are on the nodes' disks (see blobs::BlobService) or in the
// file store. The caller must check permissions.
class BlobAccess {
 public:
  virtual ~BlobAccess() = default;
  virtual void put(blobs::Blob blob, Deadline deadline, blobs::PutDone done) = 0;
  virtual void get(const base::BlobHash& hash, Deadline deadline, blobs::GetDone done) = 0;
  // Makes every member compare its blobs with the state, and passes the members' reports to `done`.
  // - If `verify_position` is set, each member reads and verifies the contents of all its blobs. The position
  //   identifies the verification: repeating the survey with the same position does not make a member read
  //   the blobs again.
  // - Otherwise each member only checks that its blobs exist. If the state has never had a file, no
  //   member is asked and the result is empty.
  virtual void survey(base::Position verify_position, Deadline deadline, blobs::SurveyDone done) = 0;
};

class ChatNode {
 public:
  virtual ~ChatNode() = default;

  // Appends the command to the log and applies it. After a change of leader, the node proposes the same bytes
  // again until the deadline (rule 6).
  virtual void write(chat::Command command, Deadline deadline, WriteCallback done) = 0;
  virtual void read(ReadMode mode, Deadline deadline, ReadCallback done) = 0;
  [[nodiscard]] virtual std::unique_ptr<Subscription> watch(const WatchStart& start,
                                                            std::shared_ptr<WatchSink> sink) = 0;
  // Searches a state that is at least as new as the state that any earlier read saw.
  virtual void search(PendingSearch search) {
    search.done(std::unexpected(
        base::refused(base::Code::unimplemented, "NO_SEARCH", "This node has no search index.")));
  }
  // Returns true if this node or a peer has reported in the last few seconds that the account has an open
  // watch.
  [[nodiscard]] virtual bool is_online(chat::AccountId /*account*/) const { return false; }
  // Passes the notice to its recipients' watches at all nodes. Delivery is not guaranteed.
  virtual void publish_typing(const TypingNotice& /*notice*/) {}
  [[nodiscard]] virtual BlobAccess& blobs() = 0;
  // Returns the channel for direct requests to other members, or null if this node cannot have peers.
  [[nodiscard]] virtual DirectChannel* direct_channel() { return nullptr; }

  // Forwards a call to the leader's service, following changes of leader until the deadline. Fails with
  // RESOURCE_EXHAUSTED if too many calls are in flight.
  virtual void call_leader(CallToLeader call, ApiCallback done) = 0;
  // Sets the handler for calls that peers forward to this node. The node does not keep the handler alive.
  virtual void set_api_handler(std::weak_ptr<ApiHandler> handler) = 0;

  // Runs the operation if this node is the leader. A follower refuses it with `not_leader` and does not
  // forward it. The caller must check permissions.
  virtual void run_admin_operation(AdminOperation operation, Deadline deadline, AdminCallback done) = 0;
  // Streams a backup of this node's state while the node keeps serving. Only one streamed backup runs at a
  // time. The caller must check permissions.
  virtual void back_up(std::shared_ptr<BackupSink> sink) = 0;

  [[nodiscard]] virtual NodeStatus status() const = 0;
  // Returns the key with which session tokens are created and checked. Returns nullopt before the cluster is
  // bootstrapped, when no tokens exist yet.
  [[nodiscard]] virtual std::optional<chat::TokenKey> token_key() const = 0;
  // Returns this node's estimate of the cluster's wall time: the median of the voters' clocks if known, and
  // otherwise its own clock. A request id contains its creation time, and is refused if that time is too old
  // or too new. A client whose clock is wrong can therefore use this estimate in its request ids.
  [[nodiscard]] virtual std::int64_t server_time_unix_ms() const = 0;
};

}  // namespace parley::node
