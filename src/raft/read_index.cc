#include "raft/read_index.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace parley::raft {

void LeaderReads::add_local(std::uint64_t read_id) {
  waiting_.local.push_back(read_id);
  ++pending_;
}

void LeaderReads::add_remote(const RemoteRead& read) {
  if (std::ranges::find(waiting_.remote, read) != waiting_.remote.end()) {
    return;
  }
  waiting_.remote.push_back(read);
  ++pending_;
}

bool LeaderReads::wants_round() const {
  return rounds_.empty() && (!waiting_.local.empty() || !waiting_.remote.empty());
}

void LeaderReads::start_round(std::uint64_t round, Index commit) {
  if (waiting_.local.empty() && waiting_.remote.empty()) {
    return;
  }
  waiting_.round = round;
  waiting_.index = commit;
  rounds_.push_back(std::exchange(waiting_, {}));
}

std::vector<ReadBatch> LeaderReads::confirm(std::uint64_t round) {
  std::vector<ReadBatch> confirmed;
  while (!rounds_.empty() && rounds_.front().round <= round) {
    pending_ -= rounds_.front().local.size() + rounds_.front().remote.size();
    confirmed.push_back(std::move(rounds_.front()));
    rounds_.pop_front();
  }
  return confirmed;
}

std::vector<ReadBatch> LeaderReads::fail_all() {
  std::vector<ReadBatch> failed(std::make_move_iterator(rounds_.begin()),
                                std::make_move_iterator(rounds_.end()));
  failed.push_back(std::exchange(waiting_, {}));
  rounds_.clear();
  pending_ = 0;
  return failed;
}

void FollowerReads::start_request(std::uint64_t wire_id, std::uint64_t now) {
  in_flight_ =
      Request{.wire_id = wire_id, .asked_at = now, .sent_at = now, .reads = std::exchange(waiting_, {})};
}

std::vector<std::uint64_t> FollowerReads::answered(std::uint64_t wire_id) {
  if (!in_flight_ || in_flight_->wire_id != wire_id) {
    return {};
  }
  std::vector<std::uint64_t> reads = std::move(in_flight_->reads);
  in_flight_.reset();
  return reads;
}

std::vector<std::uint64_t> FollowerReads::fail_all() {
  std::vector<std::uint64_t> failed = std::exchange(waiting_, {});
  if (in_flight_) {
    failed.insert(failed.end(), in_flight_->reads.begin(), in_flight_->reads.end());
  }
  in_flight_.reset();
  return failed;
}

}  // namespace parley::raft
