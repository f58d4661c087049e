// BlobService is the entry point to a node's blob storage (see docs/files.md). It connects the Store, the
// WriteQueue, the Replicator, the Fetcher and the Scrubber, and handles the blob messages from other nodes.
//
// It is passive and has no sockets: it reaches everything except its disk through an Environment, and blocks
// only on the disk. It writes blobs in jobs, which the caller runs on other threads. Used only on the blob
// thread, on which it also runs all callbacks.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "blobs/catch_up.h"
#include "blobs/scrubber.h"
#include "blobs/upload_quorum_replicator.h"

namespace parley::blobs {

class BlobService {
 public:
  BlobService(wal::FileSystem& files, const std::string& data_folder, Environment& env, RunJob run_job)
      : env_(env), store_(files, data_folder), writes_(store_, std::move(run_job)) {}

  // Makes sure that each blob in a journal has an intact, synced file. Call this before any other method,
  // to recover from a crash. Call it again at a shutdown, when no job is running, to leave no journal behind.
  void checkpoint() { writes_.checkpoint_now(); }

  // Stores a blob whose hash is already in the log (rule 20). Succeeds once a majority of the voters has
  // synced it.
  void put(const Blob& blob, Time deadline, PutDone done) {
    replicator_.put(blob, deadline, std::move(done));
  }
  // Reads a blob from the local disk or, failing that, from another node. The returned bytes always match
  // `hash`.
  void get(const base::BlobHash& hash, Time deadline, GetDone done);
  // Sends `request` to all members, including this node, and repeats it until all reachable members have
  // finished their scrubber rounds, or until the deadline. `done` then receives each member's latest report.
  void survey(const ScrubRequest& request, Time deadline, SurveyDone done);
  [[nodiscard]] Scrubber& scrubber() { return scrubber_; }
  // Returns the sorted hashes of the blobs that this node's disk has in a bucket. The list leaves out new
  // blobs whose writes are still pending.
  [[nodiscard]] std::vector<base::BlobHash> list_local(unsigned bucket) { return store_.list(bucket); }
  [[nodiscard]] bool has_pending_writes() const { return !writes_.is_empty(); }
  // Starts a catch-up, during which is_behind() returns true and the node does not report ready (see
  // CatchUp).
  void begin_catch_up();
  [[nodiscard]] bool is_behind() const { return catch_up_.is_behind(); }
  // Returns whether the disk has space for more blobs. Also requests a scrubber round if the blob folder has
  // been emptied from outside, for example by the operator. Without this check, the node would not notice the
  // loss before its next regular round.
  [[nodiscard]] bool inspect_disk();

  void on_message(base::NodeId from, const Message& message);
  // Does pending work, and returns the time at which step() must be called next. Also call step() after
  // calling any of the other methods. One step() is enough after a few such calls in a row.
  [[nodiscard]] Time step();

 private:
  // A ScrubRequest to all members, with the reports that have arrived so far.
  struct Survey {
    ScrubRequest request;
    Time deadline;
    SurveyDone done;
    ScrubReports reports;
    Time next_request_at;
  };
  // The scrubber round that was started for a ScrubRequest with `is_fresh` set. Such a request demands a new
  // round. A survey repeats its request until that round has finished, so this record keeps each repetition
  // from starting yet another round.
  struct FreshRequest {
    base::NodeId from;
    CorrelationId correlation_id;
    RoundNumber round;
  };

  [[nodiscard]] base::Payload read_local(const base::BlobHash& hash);
  [[nodiscard]] ScrubReport handle_scrub_request(base::NodeId from, CorrelationId correlation_id,
                                                 const ScrubRequest& request);
  void on_put_request(base::NodeId from, CorrelationId correlation_id, const Blob& blob);
  void survey_peers_for_catch_up();
  void on_report(base::NodeId from, CorrelationId correlation_id, Survey& survey, const ScrubReport& report);
  // Periodically repeats the survey's request to the members whose report is missing or unfinished. Returns
  // true if the survey has ended, in which case `survey.done` has been called.
  [[nodiscard]] bool advance_survey(CorrelationId correlation_id, Survey& survey);

  Environment& env_;
  Store store_;
  WriteQueue writes_;
  Replicator replicator_{writes_, env_};
  Fetcher fetcher_{writes_, env_};
  Scrubber scrubber_{store_, fetcher_, env_};
  CatchUp catch_up_{scrubber_};
  // The sender and id of each PutRequest whose blob is still waiting or being written in `writes_`.
  std::set<std::pair<base::NodeId, CorrelationId>> unanswered_puts_;
  std::map<CorrelationId, Survey> surveys_;
  CorrelationId catch_up_survey_;  // The key in surveys_ of the catch-up's survey, if any.
  // The most recent scrub requests that demanded a new scrubber round, oldest first. They are kept because a
  // survey repeats its request while it waits, and a repeated request must not start another round.
  std::deque<FreshRequest> fresh_requests_;
  // The id of the last survey that demanded new scrubber rounds (`is_fresh`), but timed out while some node's
  // round was still running. If the caller asks for such a survey again before `resumable_until_`, the new
  // survey reuses this id, so the nodes continue their rounds instead of starting new ones. Without this, a
  // survey could never succeed if a round takes longer than the survey's timeout.
  CorrelationId unfinished_survey_;
  Time resumable_until_;
};

}  // namespace parley::blobs
