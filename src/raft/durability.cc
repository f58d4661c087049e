#include "raft/durability.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "base/ensure.h"
#include "raft/index_math.h"

namespace parley::raft {
bool supersedes(const Message& later, const Message& earlier) {
  if (later.to != earlier.to || later.term != earlier.term) {
    return false;
  }
  if (const auto* heartbeat = std::get_if<HeartbeatResponse>(&later.body)) {
    return later.body == earlier.body && heartbeat->round == 0;
  }
  const auto* later_response = std::get_if<AppendResponse>(&later.body);
  const auto* earlier_response = std::get_if<AppendResponse>(&earlier.body);
  return later_response != nullptr && earlier_response != nullptr && !later_response->rejected &&
         !earlier_response->rejected && later_response->match_index >= earlier_response->match_index;
}

std::uint64_t Durability::start_batch(Index last, Term term) {
  ++last_batch_;
  in_flight_.push_back({.number = last_batch_, .last = last, .term = term});
  return last_batch_;
}

void Durability::truncate_from(Index index) {
  for (Batch& batch : in_flight_) {
    batch.last = std::min(batch.last, previous_index(index));
  }
}

std::optional<Index> Durability::finish_batch(std::uint64_t number) {
  base::ensure(number <= last_batch_, "only a batch that was passed to storage may be reported as stored");
  std::optional<Index> stored;
  while (!in_flight_.empty() && in_flight_.front().number <= number) {
    stored = std::max(stored.value_or(Index()), in_flight_.front().last);
    stored_term_ = std::max(stored_term_, in_flight_.front().term);
    in_flight_.pop_front();
  }
  finished_batch_ = std::max(finished_batch_, number);
  return stored;
}

void Durability::hold(Message message, bool needs_batch) {
  const std::uint64_t batch = needs_batch ? last_batch_ + 1 : last_batch_;
  if (!held_.empty() && held_.back().batch == batch && supersedes(message, held_.back().message)) {
    held_.back().message = std::move(message);
    return;
  }
  held_.push_back({.batch = batch, .message = std::move(message)});
}

std::vector<Message> Durability::release() {
  std::vector<Message> released;
  while (!held_.empty() && held_.front().batch <= finished_batch_) {
    if (!released.empty() && supersedes(held_.front().message, released.back())) {
      released.pop_back();
    }
    released.push_back(std::move(held_.front().message));
    held_.pop_front();
  }
  return released;
}

}  // namespace parley::raft
