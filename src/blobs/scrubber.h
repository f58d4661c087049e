// Scrubber makes the local blob store agree with the state. It works in rounds. A round goes through all
// buckets, a few at a time, and does the following for each group of buckets:
//
// 1. It asks the state which blobs are referenced, with a linearizable read.
// 2. It deletes the blobs that are not referenced (rule 21).
// 3. It verifies the contents of the blobs that were damaged when they were last read. Every 30 minutes, it
//    also verifies the blobs of one bucket. On request, it verifies all blobs.
// 4. It fetches missing and damaged blobs from other nodes.
//
// The scrubber stores nothing across restarts. Passive. Used only on the blob thread.
#pragma once

#include <optional>
#include <vector>

#include "blobs/fetcher.h"

namespace parley::blobs {

// Numbers the rounds of one process run, starting at 1.
using RoundNumber = base::StrongId<struct RoundNumberTag>;

class Scrubber {
 public:
  Scrubber(Store& store, Fetcher& fetcher, Environment& env) : store_(store), fetcher_(fetcher), env_(env) {}

  // Schedules a round. Call this when the store may no longer agree with the state. The first call also
  // enables the periodic rounds. Before that call, the scrubber runs a round only on request, for example
  // through request_round() or handle_request().
  void schedule_round();
  // Call this when a node connects or disconnects. A scheduled round then starts without the pause that
  // normally separates two rounds.
  void on_links_changed() { have_links_changed_ = true; }
  // Suspends or resumes the deletion of unreferenced blobs, for example during a backup.
  void suspend_deletion(bool is_suspended);
  // Returns the report of a finished round that satisfies `request`. If no finished round does, schedules one
  // that will, and returns the progress of the running round, if any. This method ignores `request.is_fresh`.
  // If that flag is set, call request_round() and report_of() instead.
  [[nodiscard]] ScrubReport handle_request(const ScrubRequest& request);
  // The number of blobs that the last round could not repair. During a round, it is an estimate of how many
  // blobs remain to be fetched.
  [[nodiscard]] std::uint64_t missing_count() const;

  // Makes the next round begin without the usual pause, and returns that round's number.
  [[nodiscard]] RoundNumber request_round();
  [[nodiscard]] bool has_finished(RoundNumber round) const { return finished_ >= round; }
  // Returns the result of `round` or of a later round. Until there is one, returns the running round's
  // progress.
  [[nodiscard]] ScrubReport report_of(RoundNumber round) const;
  // Whether a node has connected or disconnected since the latest round began.
  [[nodiscard]] bool have_links_changed() const { return have_links_changed_; }
  // Whether the running round has fetched a blob that this node has lacked for a while: one that the previous
  // round could not repair, or one that was lost when the folder was emptied. The node then counts as behind
  // (see CatchUp). Fetching a blob that was uploaded a moment ago is normal replication lag, and does not
  // count.
  [[nodiscard]] bool is_refilling() const { return round_ && round_->is_refilling; }
  // Requests a round if the store's folder was emptied while this process ran.
  void check_folder();

  // Receives the result of Environment::read_referenced_blobs(), which is nullopt if the read failed.
  void on_referenced_blobs(const std::optional<base::ReferencedBlobs>& referenced);
  // Does the next small part of the running round. It reads or removes only a limited number of blobs, so
  // that other requests do not wait for a whole round.
  void step();
  [[nodiscard]] Time next_step_at() const;

 private:
  struct Round {
    RoundNumber number;
    // The highest ScrubRequest::position that had been requested without `verifies_contents` when the round
    // began. The round's report answers every request of that kind whose position is at most
    // `check_position`.
    base::Position check_position;
    // Like `check_position`, but for the requests with `verifies_contents` set. It is none if no request of
    // that kind was waiting when the round began.
    base::Position verify_position;
    std::optional<unsigned> verified_bucket;  // The bucket whose periodic verification falls into this round.
    ScrubReport report;
    unsigned next_bucket = 0;
    unsigned store_failures = 0;    // Consecutive fetched blobs that could not be stored.
    bool is_reading_state = false;  // The round is waiting for on_referenced_blobs().
    bool is_refilling = false;
    std::vector<base::BlobHash> unrepaired;  // Blobs that the round has failed to repair.
    // Those of `unrepaired` that no node supplied, at most kMaxNotFound.
    std::vector<base::BlobHash> not_found;
    // The remaining work for the current group of buckets.
    std::vector<base::BlobHash> to_delete;
    std::vector<base::BlobHash> to_verify;
    std::vector<base::BlobHash> to_fetch;
    std::size_t fetching = 0;

    [[nodiscard]] bool is_between_buckets() const {
      return !is_reading_state && to_delete.empty() && to_verify.empty() && to_fetch.empty() && fetching == 0;
    }
  };
  // The progress of one kind of ScrubRequest: either those with `verifies_contents` set, or those without.
  // Each request is identified by a log position. A round covers a position if the round began after that
  // position was requested. `requested` is the highest position that was requested, and `finished` is the
  // highest that a finished round has covered. `report` comes from the latest round that covered `finished`.
  struct RequestProgress {
    base::Position requested;
    base::Position finished;
    ScrubReport report;
  };

  void begin_round();
  void process_buckets(Round& round);
  void on_fetched(Round& round, const base::BlobHash& hash, const base::Result<Fetcher::Fetched>& fetched);
  void end_round(Round round);

  Store& store_;
  Fetcher& fetcher_;
  Environment& env_;
  std::optional<Round> round_;
  RequestProgress checked_;   // The progress of requests that only check which blobs exist.
  RequestProgress verified_;  // The progress of the requests to verify the contents of all blobs.
  RoundNumber begun_;
  RoundNumber finished_;
  RoundNumber requested_;
  // The round that check_folder() requested when it last found the blob folder emptied, or none. Up to and
  // including that round, each blob that is fetched and stored counts as a replacement for a lost blob, and
  // sets Round::is_refilling.
  RoundNumber refill_round_;
  std::vector<base::BlobHash> backlog_;  // The blobs that the last round failed to repair, sorted.
  bool is_due_ = false;
  bool have_links_changed_ = false;
  bool is_deletion_suspended_ = false;
  Time paused_until_;
  Time next_verification_at_ = Time::max();
  unsigned next_verified_bucket_ = 0;
};

}  // namespace parley::blobs
