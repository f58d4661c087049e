// Keeper: one node's part in keeping blobs (docs/files.md). It waits for its disk, and for nothing else: no
// thread, no clock, no socket. Owned by: node::BlobThread, or a simulation. One thread, on which it also
// calls back.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>

#include "blobs/catch_up.h"
#include "blobs/patrol.h"
#include "blobs/spreader.h"

namespace parley::blobs {

class Keeper {
 public:
  Keeper(wal::FileSystem& files, const std::string& data_folder, Ports& ports)
      : ports_(ports), store_(files, data_folder) {}

  // Only what the log has named (rule 20). Done: it is on the disks of a majority.
  void put(const Blob& blob, Time deadline, PutDone done) { spreader_.put(blob, deadline, std::move(done)); }
  // From here or from any other node; never bytes with another hash.
  void get(const base::BlobHash& hash, Time deadline, GetDone done);
  // Asks all members until they have finished; at the deadline, how far they are.
  void survey(const Check& check, Time deadline, SurveyDone done);
  [[nodiscard]] Patrol& patrol() { return patrol_; }
  // See CatchUp.
  void begin_catch_up();
  [[nodiscard]] bool is_behind() const { return catch_up_.is_behind(); }
  // Looks for changes to the disk that no message announces. Returns whether there is space for more blobs.
  [[nodiscard]] bool inspect_disk();

  void on_message(base::NodeId from, const Message& message);
  // After any other call, and at the time that it returns.
  [[nodiscard]] Time step();

 private:
  struct Survey {
    Check check;
    Time deadline;
    SurveyDone done;
    Reports reports;
    Time asks_at;
  };
  // Surveys repeat their request until it is answered, and all repeats refer to the same round.
  struct FreshCheck {
    base::NodeId from;
    AskId ask;
    RoundNumber round;
  };

  [[nodiscard]] base::Payload read(const base::BlobHash& hash);
  [[nodiscard]] Report answer(base::NodeId from, AskId ask, const Check& check);
  void survey_peers_for_catch_up();
  void on_report(base::NodeId from, AskId ask, Survey& survey, const Report& report);
  // Whether it is over.
  [[nodiscard]] bool go_on(AskId ask, Survey& survey);

  Ports& ports_;
  Store store_;
  Spreader spreader_{store_, ports_};
  Finder finder_{store_, ports_};
  Patrol patrol_{store_, finder_, ports_};
  CatchUp catch_up_{patrol_};
  std::map<AskId, Survey> surveys_;
  AskId catch_up_survey_;                // the key in surveys_ of the catch-up's survey, if any
  std::deque<FreshCheck> fresh_checks_;  // the latest ones, oldest first
  // A fresh survey that reached its deadline while a node was still scanning. A retry soon afterwards takes
  // over its id, and so its rounds. Otherwise no retry could succeed on a store that takes long to scan.
  AskId unfinished_survey_;
  Time resumable_until_;
};

}  // namespace parley::blobs
