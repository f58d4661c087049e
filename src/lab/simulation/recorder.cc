#include "lab/simulation/recorder.h"

#include <algorithm>
#include <utility>

#include "lab/simulation/history.h"
#include "lab/simulation/simulated_server.h"

namespace parley::lab {
namespace {

// Removes one occurrence of each element of `others`, and keeps the order of the rest.
std::vector<std::string> without_each(std::vector<std::string> texts,
                                      const std::vector<std::string>& others) {
  for (const std::string& other : others) {
    if (const auto found = std::ranges::find(texts, other); found != texts.end()) {
      texts.erase(found);
    }
  }
  return texts;
}

}  // namespace

void Recorder::start(const std::vector<const SimulatedServer*>& servers) {
  is_recording_ = true;
  started_at_ = queue_.now();
  for (const SimulatedServer* server : servers) {
    stores_.push_back(
        {.server = server, .changed_rows = server->changed_rows(), .texts = texts_of(server->messages())});
  }
}

std::optional<std::size_t> Recorder::add(decltype(Event::what) what) {
  if (!is_recording_) {
    return std::nullopt;
  }
  add_store_changes();
  if (auto* const transmission = std::get_if<Transmission>(&what)) {
    transmission->arrives_at -= started_at_;
  }
  events_.push_back({.time = queue_.now() - started_at_, .step = step_, .what = std::move(what)});
  return events_.size() - 1;
}

void Recorder::mark_lost(std::optional<std::size_t> transmission) {
  if (transmission) {
    std::get<Transmission>(events_[*transmission].what).is_lost = true;
  }
}

void Recorder::add_store_changes() {
  for (WatchedStore& store : stores_) {
    const int changed_rows = store.server->changed_rows();
    if (std::exchange(store.changed_rows, changed_rows) == changed_rows) {
      continue;
    }
    std::vector<std::string> texts = texts_of(store.server->messages());
    StoreChange change{.server = store.server->id(),
                       .added = without_each(texts, store.texts),
                       .removed = without_each(store.texts, texts)};
    store.texts = std::move(texts);
    if (change.added.empty() && change.removed.empty()) {
      continue;
    }
    events_.push_back({.time = queue_.now() - started_at_, .step = step_, .what = std::move(change)});
  }
}

}  // namespace parley::lab
