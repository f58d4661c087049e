// Finder: asks one node after the other for a blob that this one lacks, and keeps what comes. Passive.
// Owned by: the keeper; its thread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "blobs/ports.h"
#include "blobs/store.h"

namespace parley::blobs {

class Finder {
 public:
  struct Found {
    base::Payload data;
    bool is_kept = false;
  };
  using Done = std::move_only_function<void(base::Result<Found>)>;

  Finder(Store& store, Ports& ports) : store_(store), ports_(ports) {}

  // A round fetches many blobs in a row, so it cannot wait until each one's deadline for a node whose disk
  // hangs. Searches for a round skip a node that has left an earlier search unanswered to its end.
  enum class Purpose : std::uint8_t { read, round };

  // `patience`: with one node, before the next is asked too. `done` is not called from here.
  void find(const base::BlobHash& hash, Purpose purpose, Time::duration patience, Time deadline, Done done);
  // Sends each skipped node a request that needs no data. Any answer ends the skipping.
  void probe_unresponsive_nodes();
  void forget_unresponsive_nodes() { unresponsive_.clear(); }
  void on_given(base::NodeId from, AskId ask, const Given& given);
  void step();
  [[nodiscard]] bool is_idle() const { return searches_.empty(); }

 private:
  struct Search {
    base::BlobHash hash;
    Purpose purpose = Purpose::read;
    Time::duration patience{};
    Time deadline;
    Done done;
    base::NodeId asked;  // last, and has not answered
    Time asked_at;
    std::set<base::NodeId> silent;
    std::set<base::NodeId> without;
  };

  // False: nobody is left to ask.
  [[nodiscard]] bool go_on(AskId ask, Search& search);

  Store& store_;
  Ports& ports_;
  std::map<AskId, Search> searches_;        // oldest first
  std::map<base::NodeId, Time> silent_at_;  // who was so lately is asked last
  std::set<base::NodeId> unresponsive_;
};

}  // namespace parley::blobs
