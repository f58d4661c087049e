// ChatNode: what the service sees of a node: writes with three outcomes, reads behind a barrier, watches,
// status. All calls return at once; answers come by callback. Owned by: the program; outlives service, rpc
// and gateway. Any thread calls it. Callbacks run on the node's threads and must not block: decode, post,
// return.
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
#include "blobs/ports.h"
#include "chat/command.h"
#include "chat/event.h"
#include "chat/reader.h"
#include "chat/result.h"
#include "chat/search_index.h"
#include "chat/token.h"
#include "node/api_call.h"
#include "node/cluster_order.h"

namespace parley::node {

using Deadline = std::chrono::steady_clock::time_point;

// Of the state that a read was answered from. No age: this node has not heard from a majority since it
// started.
struct AsOf {
  base::Position position;
  std::optional<std::uint32_t> age_ms;
  base::ClusterId cluster_id;
};

enum class ReadMode : std::uint8_t { linearizable, stale };

// Done or refused in the log: the result (its verdict tells). Otherwise an error whose outcome is refused
// (nothing happened, of this attempt) or unknown.
using WriteCallback = std::move_only_function<void(base::Result<chat::CommandResult>)>;

// Runs on a reader thread, between begin() and end(). The reader is only good inside the call.
using ReadCallback = std::move_only_function<void(base::Result<chat::Reader*>, const AsOf&)>;

// What a watcher is given. Called in order of position, from one thread at a time for a subscription. The
// first call is a heartbeat with the position where the watch begins (or a resync, and then a heartbeat with
// it).
class WatchSink {
 public:
  virtual ~WatchSink() = default;
  // False: this watcher's bounded queue is full; the node cuts the subscription off (the client resumes).
  [[nodiscard]] virtual bool on_event(const chat::SharedEvent& event) = 0;
  // `position`: served so far, and the start of a watch that is ahead of this node, which `as_of` is not.
  [[nodiscard]] virtual bool on_heartbeat(base::Position position, const AsOf& as_of, bool writable) = 0;
  [[nodiscard]] virtual bool on_resync(base::Position oldest_position) = 0;
  virtual void on_end(const base::Error& why) = 0;  // the last call: session ended, too slow, shutting down
};

// Destroying it ends the watch; after that no more calls come. Not to be destroyed inside a call of its sink.
class Subscription {
 public:
  virtual ~Subscription() = default;
};

struct WatchStart {
  chat::AccountId account;
  chat::SessionHash session;
  std::optional<base::Position> after;  // nothing: from now on
  std::string cluster_id;               // another cluster's: resync
};

// Where a backup goes (backup/format.h). Called from one thread at a time.
class BackupSink {
 public:
  virtual ~BackupSink() = default;
  // What it was given has not left yet: the next piece waits.
  [[nodiscard]] virtual bool is_behind() = 0;
  // `is_stale`: no majority could say that this node had all. False: nobody takes it any more.
  [[nodiscard]] virtual bool on_piece(std::string bytes, base::Position position, bool is_stale) = 0;
  virtual void on_end(const base::Result<void>& end) = 0;
};

struct Found {
  chat::Page<chat::Hit> hits;
  bool is_complete = false;  // the index has all of that state
  base::Position position;
};
struct Search {
  chat::SessionHash session;
  chat::SearchQuery query;
  chat::PageRequest page;
  Deadline deadline;
  std::move_only_function<void(base::Result<Found>)> done;
};

struct PeerView {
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
  bool is_disk_full = false;  // as it has told the leader, or of this node itself
  base::Incarnation incarnation;
};
struct LeaderChange {
  std::uint64_t term = 0;
  base::NodeId leader;
  std::int64_t at_unix_ms = 0;
  std::optional<std::uint32_t> gap_ms;
};
// Whether a node's copies of files allow it to report ready (docs/protocol.md, rule 22).
enum class BlobState : std::uint8_t {
  current,
  unconfirmed,  // the node has not caught up with the leader lately, so it cannot know which files exist
  catching_up,
};
struct NodeStatus {
  base::ClusterId cluster_id;
  base::NodeId self;
  bool is_leader = false;
  bool is_candidate = false;
  std::uint64_t term = 0;
  base::NodeId leader;  // none: unknown
  std::uint64_t commit_index = 0;
  std::uint64_t applied_index = 0;
  std::uint64_t log_entries = 0;
  std::vector<PeerView> nodes;
  bool writable = false;
  // Of chat's commands, the newest that every member has said it knows. One that a member does not know would
  // stop it.
  std::uint32_t newest_common_command = 0;
  std::uint32_t newest_common_of_heard = 0;  // but for members of whom nothing was heard since the start
  std::uint64_t acknowledged_writes = 0;
  std::uint64_t log_writes = 0;                  // each with its fdatasync, since this node started
  std::uint64_t log_write_us = 0;                // that they took together
  std::optional<std::uint64_t> disk_free_bytes;  // of the fuller one, if log and state are on two
  bool is_disk_full = false;                     // too little is free for what clients write
  bool are_disks_full = false;                   // on too many nodes: writes are refused
  std::vector<LeaderChange> leader_changes;      // the last 20, oldest first
  AsOf as_of;
  bool is_removed = false;   // from its cluster: it can only end
  bool begins_anew = false;  // once it is started again, with the same options; it can only end
  std::string trouble;       // for people: what this node cannot do now, and why; empty: nothing
  std::string alarm;         // for people: what they have to look at, although it works; empty: nothing
  std::uint32_t differing_nodes = 0;  // have other data than they should, as of the last comparison
  std::uint64_t lacking_blobs = 0;    // that this node could not fetch when it last tried
  BlobState blob_state = BlobState::current;
  bool is_blob_disk_full = false;
  // This node is a voter in its newest configuration, but does not know that its promotion is committed.
  bool is_promotion_pending = false;
};

// A call that this node cannot answer from its own state, on its way to the leader.
struct CallToLeader {
  ApiCall call;
  Deadline deadline;
  bool is_write = false;
  // Done twice is done once: a read, or a write with a request_id. What is not is never sent a second time.
  bool is_repeatable = true;
  bool may_have_happened = false;  // a write of which an earlier attempt may have reached a log
};

// The encoded response, or why there is none.
using ApiCallback = std::move_only_function<void(base::Result<std::string>)>;

// Answers the calls that other nodes bring to this one while it leads: the service. Called on a thread of the
// node's own. It answers from this node, or says why not: it never takes the call any further.
class ApiHandler {
 public:
  virtual ~ApiHandler() = default;
  virtual void on_call(ApiCall call, Deadline deadline, ApiCallback done) = 0;
};

// The state of the node that says so cannot be used: somebody else has to answer (rule 16).
[[nodiscard]] inline bool is_state_broken(const base::Error& error) {
  return error.trouble == base::NodeTrouble::state_failed ||
         error.trouble == base::NodeTrouble::state_unreadable;
}

// The bytes of files, as blobs::Keeper has it. Who asks has the right to.
class BlobDesk {
 public:
  virtual ~BlobDesk() = default;
  virtual void put(blobs::Blob blob, Deadline deadline, blobs::PutDone done) = 0;
  virtual void get(const base::BlobHash& hash, Deadline deadline, blobs::GetDone done) = 0;
  // Has every member compare its blobs with the state. With a position in `read_for`, each member reads all
  // its blobs, once for that position. Without one, each member lists its blobs anew; the result is then
  // empty if this node knows of no files.
  virtual void survey(base::Position read_for, Deadline deadline, blobs::SurveyDone done) = 0;
};

class ChatNode {
 public:
  virtual ~ChatNode() = default;

  // The same bytes are proposed again after a change of leader, until the deadline (rule 6).
  virtual void write(chat::Command command, Deadline deadline, WriteCallback done) = 0;
  virtual void read(ReadMode mode, Deadline deadline, ReadCallback done) = 0;
  [[nodiscard]] virtual std::unique_ptr<Subscription> watch(const WatchStart& start,
                                                            std::shared_ptr<WatchSink> sink) = 0;
  // In a state that has at least what any read before it saw.
  virtual void search(Search search) {
    search.done(
        std::unexpected(base::refused(base::Code::unimplemented, "NO_SEARCH", "This node keeps no index.")));
  }
  [[nodiscard]] virtual bool is_present(chat::AccountId /*account*/) const { return false; }
  [[nodiscard]] virtual BlobDesk& blobs() = 0;

  // Has the leader's service answer, whoever leads until the deadline. RESOURCE_EXHAUSTED if too many are
  // under way.
  virtual void call_leader(CallToLeader call, ApiCallback done) = 0;
  // Who answers the calls that peers bring, from now on, for as long as it is there.
  virtual void set_api_handler(std::weak_ptr<ApiHandler> handler) = 0;

  // Carried out by this node if it leads, refused as not_leader otherwise: it is taken no further. Who asks
  // has the right to.
  virtual void change_cluster(ClusterOrder order, Deadline deadline, OrderCallback done) = 0;
  // Of this node's state, while all else goes on. One at a time. Who asks has the right to.
  virtual void back_up(std::shared_ptr<BackupSink> sink) = 0;

  [[nodiscard]] virtual NodeStatus status() const = 0;
  // Nothing: not founded yet; nobody has a token then.
  [[nodiscard]] virtual std::optional<chat::TokenKey> token_key() const = 0;
  // Inside the window of new request ids as far as this node knows: the median of the quorum's clocks, or its
  // own.
  [[nodiscard]] virtual std::int64_t server_time_unix_ms() const = 0;
};

}  // namespace parley::node
