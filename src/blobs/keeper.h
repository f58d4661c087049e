// Keeper: one node's part in keeping blobs (docs/files.md). It waits for its disk, and for nothing else: no
// thread, no clock, no socket. Owned by: node::BlobThread, or a simulation. One thread, on which it also
// calls back.
#pragma once

#include <map>
#include <optional>
#include <string>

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

  [[nodiscard]] base::Payload read(const base::BlobHash& hash);
  // Whether it is over.
  [[nodiscard]] bool go_on(AskId ask, Survey& survey);

  Ports& ports_;
  Store store_;
  Spreader spreader_{store_, ports_};
  Finder finder_{store_, ports_};
  Patrol patrol_{store_, finder_, ports_};
  std::map<AskId, Survey> surveys_;
};

}  // namespace parley::blobs
