#include "blobs/fetcher.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace parley::blobs {
namespace {

constexpr std::size_t kMaxSearchesAtOnce = 4;  // The responses share a connection with the log's messages.

base::Error not_found(bool have_all_answered) {
  if (have_all_answered) {
    return base::refused(base::Code::data_loss, "FILE_LOST", "No node has a good copy of this file.");
  }
  return base::refused(base::Code::unavailable, "FILE_OUT_OF_REACH",
                       "The nodes that have this file cannot be reached. Try again.");
}

}  // namespace

void Finder::find(const base::BlobHash& hash, Purpose purpose, Time::duration patience, Time deadline,
                  Done done) {
  searches_[ports_.next_ask()] = {
      .hash = hash, .purpose = purpose, .patience = patience, .deadline = deadline, .done = std::move(done)};
}

void Finder::probe_unresponsive_nodes() {
  for (const base::NodeId node : unresponsive_) {
    ports_.send(node, {ports_.next_ask(), Want{}});
  }
}

void Finder::on_given(base::NodeId from, AskId ask, const Given& given) {
  unresponsive_.erase(from);
  const auto found = searches_.find(ask);
  if (found == searches_.end()) {
    return;
  }
  Search& search = found->second;
  if (const Blob blob{search.hash, given.data}; is_whole(blob)) {
    searches_.extract(found).mapped().done(Found{blob.data, store_.keep(blob) == Kept::on_disk});
    return;
  }
  search.without.insert(from);
  search.asked = search.asked == from ? base::NodeId() : search.asked;
}

bool Finder::go_on(AskId ask, Search& search) {
  const Time now = ports_.now();
  if (!search.asked.is_none()) {
    if (now < search.asked_at + search.patience) {
      return true;
    }
    silent_at_[search.asked] = now;
    if (!search.silent.insert(search.asked).second) {
      search.patience *= 2;  // This node has timed out before, so the connection may just be slow.
    }
  }
  std::vector<base::NodeId> others(ports_.members().others.begin(), ports_.members().others.end());
  std::ranges::sort(others, {}, [&](base::NodeId id) {
    return std::tuple(search.silent.contains(id), silent_at_[id], id);
  });
  for (const base::NodeId other : others) {
    const bool is_skipped = search.purpose == Purpose::round && unresponsive_.contains(other);
    if (!is_skipped && !search.without.contains(other) && ports_.send(other, {ask, Want{search.hash}})) {
      search.asked = other;
      search.asked_at = now;
      return true;
    }
  }
  return false;
}

void Finder::step() {
  std::size_t under_way = 0;
  for (auto at = searches_.begin(); at != searches_.end();) {
    auto& [ask, search] = *at;
    if (ports_.now() < search.deadline && (under_way >= kMaxSearchesAtOnce || go_on(ask, search))) {
      ++under_way;
      ++at;
    } else {
      if (search.purpose == Purpose::round && search.deadline <= ports_.now()) {
        std::ranges::set_difference(search.silent, search.without,
                                    std::inserter(unresponsive_, unresponsive_.end()));
      }
      search.done(std::unexpected(not_found(std::ranges::includes(search.without, ports_.members().others))));
      at = searches_.erase(at);
    }
  }
}

}  // namespace parley::blobs
