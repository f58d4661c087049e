#include "blobs/scrubber.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

namespace parley::blobs {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kDeletesPerStep = 32;
constexpr std::size_t kVerificationsPerStep = 4;
constexpr std::size_t kMaxRoundFetches = 2;
// After this many consecutive failures to store a fetched blob, the round stops fetching, because further
// fetches would only waste bandwidth.
constexpr unsigned kMaxStoreFailures = 8;
constexpr auto kFetchPeerTimeout = 3s;
constexpr auto kFetchTimeout = 30s;
// These determine the pause between two rounds, so that scrubbing uses about 1% of a core.
constexpr auto kMinPause = 1s;
constexpr auto kPausePerBlob = 200us;
constexpr auto kPausePerMissingBlob = 10ms;
constexpr auto kMaxPause = 5min;
// The interval at which the scrubber verifies the contents of one more bucket, so that it covers all 256
// buckets in under six days.
constexpr auto kBucketVerificationInterval = 30min;

base::BlobHash pop_hash(std::vector<base::BlobHash>& from) {
  const base::BlobHash hash = from.back();
  from.pop_back();
  return hash;
}

}  // namespace

void Scrubber::schedule_round() {
  is_due_ = true;
  if (next_verification_at_ == Time::max()) {
    next_verification_at_ = env_.now() + kBucketVerificationInterval;
    next_verified_bucket_ =
        // Begin with a random bucket after each start of the node, so that all buckets get verified even if
        // the node restarts often.
        env_.next_correlation_id().value() % base::kBucketCount;
  }
}

void Scrubber::suspend_deletion(bool is_suspended) {
  is_deletion_suspended_ = is_suspended;
  is_due_ = is_due_ || next_verification_at_ != Time::max();
}

ScrubReport Scrubber::handle_request(const ScrubRequest& request) {
  RequestProgress& progress = request.verifies_contents ? verified_ : checked_;
  progress.requested = std::max(progress.requested, request.position);
  if (progress.finished >= request.position) {
    return progress.report;
  }
  return round_ ? round_->report : ScrubReport();
}

RoundNumber Scrubber::request_round() {
  paused_until_ = {};
  return requested_ = begun_.next();
}

ScrubReport Scrubber::report_of(RoundNumber round) const {
  if (has_finished(round)) {
    return checked_.report;
  }
  return round_ ? round_->report : ScrubReport();
}

void Scrubber::check_folder() {
  if (store_.detect_emptied_folder()) {
    refill_round_ = request_round();
  }
}

std::uint64_t Scrubber::missing_count() const {
  if (!round_ || round_->next_bucket == 0) {
    return checked_.report.missing;
  }
  const std::uint64_t seen = round_->report.missing + round_->to_fetch.size() + round_->fetching;
  // Estimate how many blobs are missing in the buckets that the round has not reached. Hashes are evenly
  // distributed, so assume the same number per bucket as in the buckets that it has checked.
  const std::uint64_t unseen = (seen + round_->report.repaired) * (base::kBucketCount - round_->next_bucket);
  return std::max(checked_.report.missing, seen + (unseen + round_->next_bucket - 1) / round_->next_bucket);
}

Time Scrubber::next_step_at() const {
  if (!round_) {
    const bool is_awaited = checked_.requested > checked_.finished ||
                            verified_.requested > verified_.finished || requested_ > finished_;
    return is_awaited || (is_due_ && have_links_changed_)
               ? Time()
               : std::min(next_verification_at_, is_due_ ? paused_until_ : Time::max());
  }
  if (round_->is_between_buckets()) {
    return paused_until_;
  }
  const bool has_work = !round_->to_delete.empty() || !round_->to_verify.empty() ||
                        (!round_->to_fetch.empty() && round_->fetching < kMaxRoundFetches);
  return has_work ? Time() : Time::max();
}

void Scrubber::step() {
  if (env_.now() < next_step_at()) {
    return;
  }
  if (!round_) {
    begin_round();
  } else if (!round_->is_between_buckets()) {
    process_buckets(*round_);
  } else if (round_->next_bucket == base::kBucketCount) {
    end_round(*std::exchange(round_, std::nullopt));
  } else {
    round_->is_reading_state = true;
    // The round now reads from the state which blobs are referenced. That list may lack a blob that is
    // written from here on, so `store_` protects such blobs from deletion (rule 21). A blob that was written
    // earlier needs no protection: its hash was in the log before the blob was written, and the round's read
    // is linearizable. So the list includes such a blob if a chunk still refers to it.
    store_.begin_collecting();
    env_.read_referenced_blobs(round_->next_bucket);
  }
}

void Scrubber::begin_round() {
  begun_ = begun_.next();
  if (have_links_changed_) {
    // A connection has changed, so a node that was unresponsive may have restarted.
    fetcher_.forget_unresponsive_nodes();
  }
  fetcher_.probe_unresponsive_nodes();
  round_ = Round{
      .number = begun_,
      .check_position = checked_.requested,
      .verify_position = verified_.requested > verified_.finished ? verified_.requested : base::Position()};
  if (next_verification_at_ <= env_.now()) {
    round_->verified_bucket = next_verified_bucket_++ % base::kBucketCount;
    next_verification_at_ = env_.now() + kBucketVerificationInterval;
  }
  is_due_ = false;
  have_links_changed_ = false;
  paused_until_ = {};
}

void Scrubber::on_referenced_blobs(const std::optional<base::ReferencedBlobs>& referenced) {
  Round& round = *round_;
  round.is_reading_state = false;
  if (!referenced) {
    paused_until_ = env_.now() + kMinPause;
    return;
  }
  std::vector<base::BlobHash> on_disk;
  while (round.next_bucket < referenced->next_bucket) {
    std::ranges::copy(store_.list(round.next_bucket++), std::back_inserter(on_disk));
  }
  check_folder();
  if (store_.claim(env_.members().cluster_id)) {
    std::ranges::copy_if(
        on_disk, std::back_inserter(round.to_delete), [&referenced](const base::BlobHash& hash) {
          return !std::ranges::binary_search(referenced->blobs, hash, {}, &base::ReferencedBlob::hash);
        });
  }
  for (const base::ReferencedBlob& blob : referenced->blobs) {
    if (!blob.is_stored) {
      continue;
    }
    ++round.report.blobs;
    if (!std::ranges::binary_search(on_disk, blob.hash)) {
      round.to_fetch.push_back(blob.hash);
    } else if (!round.verify_position.is_none() || round.verified_bucket == blob.hash.bytes.front() ||
               store_.is_damaged(blob.hash)) {
      round.to_verify.push_back(blob.hash);
    }
  }
}

void Scrubber::process_buckets(Round& round) {
  if (is_deletion_suspended_) {
    round.to_delete.clear();
  }
  for (std::size_t count = 0; count < kDeletesPerStep && !round.to_delete.empty(); ++count) {
    store_.collect(pop_hash(round.to_delete));
  }
  for (std::size_t count = 0; count < kVerificationsPerStep && !round.to_verify.empty(); ++count) {
    if (const base::BlobHash hash = pop_hash(round.to_verify); store_.get(hash).empty()) {
      round.to_fetch.push_back(hash);
    }
  }
  if (!round.to_fetch.empty() && (round.store_failures >= kMaxStoreFailures || !store_.has_free_space())) {
    round.report.missing += round.to_fetch.size();
    std::ranges::copy(std::exchange(round.to_fetch, {}), std::back_inserter(round.unrepaired));
    // While `is_refilling` is set, the node does not report ready. Clear the flag, because this round cannot
    // store the missing blobs. Keeping the node unready until the round ends would gain nothing.
    round.is_refilling = false;
  }
  for (; round.fetching < kMaxRoundFetches && !round.to_fetch.empty(); ++round.fetching) {
    const base::BlobHash hash = pop_hash(round.to_fetch);
    fetcher_.fetch(hash, Fetcher::Purpose::round, kFetchPeerTimeout, env_.now() + kFetchTimeout,
                   [this, &round, hash](const base::Result<Fetcher::Fetched>& fetched) {
                     on_fetched(round, hash, fetched);
                   });
  }
}

void Scrubber::on_fetched(Round& round, const base::BlobHash& hash,
                          const base::Result<Fetcher::Fetched>& fetched) {
  --round.fetching;
  round.store_failures = fetched && !fetched->is_stored ? round.store_failures + 1 : 0;
  if (fetched && fetched->is_stored) {
    ++round.report.repaired;
    if (round.number <= refill_round_ || std::ranges::binary_search(backlog_, hash)) {
      round.is_refilling = true;
    }
    return;
  }
  ++round.report.missing;
  round.unrepaired.push_back(hash);
  if (!fetched && round.not_found.size() < kMaxNotFound) {
    round.not_found.push_back(hash);
  }
}

void Scrubber::end_round(Round round) {
  store_.end_collecting();
  ScrubReport& report = round.report;
  report.is_finished = true;
  report.not_found = std::move(round.not_found);
  finished_ = round.number;
  backlog_ = std::move(round.unrepaired);
  std::ranges::sort(backlog_);
  // Warn only if two rounds in a row end with missing blobs. A single round can do so harmlessly: if a chat
  // file is deleted after the round has read the state, the peers may no longer have that file's blobs.
  if (report.missing > 0 && checked_.report.missing > 0) {
    env_.warn(std::to_string(report.missing) +
              " file chunks are missing on this node and cannot be fetched at the moment");
  }
  checked_ = {checked_.requested, round.check_position, report};
  if (!round.verify_position.is_none()) {
    verified_ = {verified_.requested, round.verify_position, report};
  }
  is_due_ = is_due_ || report.missing > 0;
  paused_until_ = env_.now() + std::min<Time::duration>(kMaxPause, kMinPause + report.blobs * kPausePerBlob +
                                                                       report.missing * kPausePerMissingBlob);
}

}  // namespace parley::blobs
