// Patrol: makes the store what the state says, in rounds over its shelves: fetches what is missing or
// damaged, and removes what nothing names (rule 21). It remembers nothing over a restart. Passive. Owned by:
// the keeper; its thread.
#pragma once

#include <optional>
#include <vector>

#include "blobs/finder.h"

namespace parley::blobs {

// Counts the rounds of one process from 1.
using RoundNumber = base::StrongId<struct RoundNumberTag>;

class Patrol {
 public:
  Patrol(Store& store, Finder& finder, Ports& ports) : store_(store), finder_(finder), ports_(ports) {}

  // State and store may differ. Before the first call there are no rounds.
  void notice();
  // A node has come or gone: what may be missing is looked for without the usual rest.
  void hurry() { is_hurried_ = true; }
  // Nothing is removed meanwhile.
  void hold(bool is_held);
  // How far it is; and sees to it.
  [[nodiscard]] Report report(const Check& check);
  // Of the last round; while one fetches, about what it still has to.
  [[nodiscard]] std::uint64_t lacking() const;

  // Makes the next round begin without the usual rest, and returns that round's number.
  [[nodiscard]] RoundNumber request_round();
  [[nodiscard]] bool has_finished(RoundNumber round) const { return finished_ >= round; }
  // The result of `round` or of a later round. Until there is one, the progress of the running round.
  [[nodiscard]] Report report_of(RoundNumber round) const;
  // Whether a node has connected or disconnected since the latest round began.
  [[nodiscard]] bool have_links_changed() const { return is_hurried_; }
  // Whether the running round has found a source for blobs that this node has lacked for a while. Fetching a
  // blob that was uploaded a moment ago is normal replication lag, and does not count.
  [[nodiscard]] bool is_refilling() const { return round_ && round_->is_refilling; }
  // Requests a round if the store's folder was emptied while this process ran.
  void check_folder();

  // Nothing: the read has failed.
  void on_named(const std::optional<base::NamedBlobs>& named);
  // Reads or removes at most a few blobs, so that other requests do not wait for a whole round.
  void step();
  [[nodiscard]] Time next_step_at() const;

 private:
  struct Round {
    RoundNumber number;
    base::Position listed_for;
    base::Position read_for;  // none: it reads only the shelves whose turn it is
    std::optional<unsigned> scrubbed;
    Report report;
    unsigned next_shelf = 0;
    unsigned not_kept = 0;  // in a row
    bool is_asking = false;
    bool is_refilling = false;
    std::vector<base::BlobHash> lacking;
    std::vector<base::BlobHash> not_found;  // at most kMaxNotFound of `lacking`
    // Of the shelves at hand.
    std::vector<base::BlobHash> surplus;
    std::vector<base::BlobHash> unread;
    std::vector<base::BlobHash> missing;
    std::size_t fetching = 0;

    [[nodiscard]] bool is_between_shelves() const {
      return !is_asking && surplus.empty() && unread.empty() && missing.empty() && fetching == 0;
    }
  };
  struct Checks {
    base::Position wanted;
    base::Position done;
    Report report;
  };

  void begin_round();
  void work(Round& round);
  void on_fetched(Round& round, const base::BlobHash& hash, const base::Result<Finder::Found>& found);
  void end_round(Round round);

  Store& store_;
  Finder& finder_;
  Ports& ports_;
  std::optional<Round> round_;
  Checks listed_;
  Checks read_;
  RoundNumber begun_;
  RoundNumber finished_;
  RoundNumber requested_;
  RoundNumber refills_folder_;           // the last round that fetches into an emptied folder
  std::vector<base::BlobHash> backlog_;  // what the last round left lacking, sorted
  bool is_due_ = false;
  bool is_hurried_ = false;
  bool is_held_ = false;
  Time rests_until_;
  Time scrubs_at_ = Time::max();
  unsigned scrubs_next_ = 0;
};

}  // namespace parley::blobs
