#include "blobs/fetcher.h"

#include <algorithm>
#include <iterator>
#include <utility>

namespace parley::blobs {
namespace {

// The limit is low so that the responses do not delay the log's messages, which use the same connection.
constexpr std::size_t kMaxConcurrentFetches = 4;

base::Error fetch_error(bool have_all_answered) {
  if (have_all_answered) {
    return base::refused(
        base::Code::data_loss, "FILE_LOST",
        "The stored copies of this file are missing or damaged. Ask its sender to upload it again.");
  }
  return base::refused(base::Code::unavailable, "FILE_OUT_OF_REACH",
                       "The nodes that have this file cannot be reached. Try again.");
}

}  // namespace

void Fetcher::fetch(const base::BlobHash& hash, Purpose purpose, Time::duration peer_timeout, Time deadline,
                    Done done) {
  fetches_[env_.next_correlation_id()] = {.hash = hash,
                                          .purpose = purpose,
                                          .peer_timeout = peer_timeout,
                                          .deadline = deadline,
                                          .done = std::move(done)};
}

void Fetcher::probe_unresponsive_nodes() {
  for (const base::NodeId node : unresponsive_) {
    env_.send(node, {env_.next_correlation_id(), FetchRequest{}});
  }
}

void Fetcher::on_fetch_response(base::NodeId from, CorrelationId correlation_id,
                                const FetchResponse& response) {
  unresponsive_.erase(from);
  const auto found = fetches_.find(correlation_id);
  if (found == fetches_.end()) {
    return;
  }
  Fetch& pending = found->second;
  if (const Blob blob{pending.hash, response.data}; is_intact(blob)) {
    Fetch finished = std::move(fetches_.extract(found).mapped());
    if (finished.purpose == Purpose::read) {
      writes_.add(blob, [](PutResult) {});
      finished.done(Fetched{blob.data});
    } else {
      // This fetch is for a round of the scrubber. If the write queue refused the blob, the node could report
      // ready while it still lacks the blob (rule 22). So bypass the queue's limit. Doing so is safe, because
      // the scrubber fetches few blobs at a time.
      writes_.add_beyond_limit(blob, [blob, done = std::move(finished.done)](PutResult put_result) mutable {
        done(Fetched{blob.data, put_result == PutResult::on_disk});
      });
    }
    return;
  }
  pending.without_copy.insert(from);
  pending.current_peer = pending.current_peer == from ? base::NodeId() : pending.current_peer;
}

bool Fetcher::ask_next_peer(CorrelationId correlation_id, Fetch& pending) {
  const Time now = env_.now();
  if (!pending.current_peer.is_none()) {
    if (now < pending.requested_at + pending.peer_timeout) {
      return true;
    }
    last_timeout_at_[pending.current_peer] = now;
    if (!pending.timed_out.insert(pending.current_peer).second) {
      // This peer has timed out before in this fetch. The connection may just be slow, so allow more time.
      pending.peer_timeout *= 2;
    }
  }
  std::vector<base::NodeId> others(env_.members().others.begin(), env_.members().others.end());
  std::ranges::sort(others, {}, [&](base::NodeId id) {
    return std::tuple(pending.timed_out.contains(id), last_timeout_at_[id], id);
  });
  for (const base::NodeId other : others) {
    const bool is_skipped = pending.purpose == Purpose::round && unresponsive_.contains(other);
    if (!is_skipped && !pending.without_copy.contains(other) &&
        env_.send(other, {correlation_id, FetchRequest{pending.hash}})) {
      pending.current_peer = other;
      pending.requested_at = now;
      return true;
    }
  }
  return false;
}

void Fetcher::step() {
  std::size_t in_flight = 0;
  for (auto at = fetches_.begin(); at != fetches_.end();) {
    auto& [correlation_id, pending] = *at;
    if (env_.now() < pending.deadline &&
        (in_flight >= kMaxConcurrentFetches || ask_next_peer(correlation_id, pending))) {
      ++in_flight;
      ++at;
    } else {
      if (pending.purpose == Purpose::round && pending.deadline <= env_.now()) {
        std::ranges::set_difference(pending.timed_out, pending.without_copy,
                                    std::inserter(unresponsive_, unresponsive_.end()));
      }
      pending.done(
          std::unexpected(fetch_error(std::ranges::includes(pending.without_copy, env_.members().others))));
      at = fetches_.erase(at);
    }
  }
}

}  // namespace parley::blobs
