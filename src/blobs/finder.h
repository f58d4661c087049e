// Finder: asks one node after the other for a blob that this one lacks, and keeps what comes. Passive.
// Owned by: the keeper; its thread.
#pragma once

#include <map>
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

  // `patience`: with one node, before the next is asked too. `done` is not called from here.
  void find(const base::BlobHash& hash, Time::duration patience, Time deadline, Done done);
  void on_given(base::NodeId from, AskId ask, const Given& given);
  void step();
  [[nodiscard]] bool is_idle() const { return searches_.empty(); }

 private:
  struct Search {
    base::BlobHash hash;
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
};

}  // namespace parley::blobs
