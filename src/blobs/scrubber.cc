#include "blobs/scrubber.h"

#include <algorithm>
#include <iterator>
#include <string>
#include <utility>

namespace parley::blobs {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t kRemovedInAStep = 32;
constexpr std::size_t kReadInAStep = 4;
constexpr std::size_t kFetchedAtOnce = 2;
// After this many consecutive failures to store a fetched blob, the round stops fetching, because that would
// only waste bandwidth.
constexpr unsigned kMaxNotKept = 8;
constexpr auto kFetchPatience = 3s;
constexpr auto kFetchTime = 30s;
// These determine the pause between two rounds, so that scrubbing uses about 1% of a core.
constexpr auto kRest = 1s;
constexpr auto kRestPerBlob = 200us;
constexpr auto kRestPerLacking = 10ms;
constexpr auto kLongestRest = 5min;
constexpr auto kScrubShelfEvery = 30min;  // Covers all 256 buckets in under six days.

base::BlobHash take_one(std::vector<base::BlobHash>& from) {
  const base::BlobHash hash = from.back();
  from.pop_back();
  return hash;
}

}  // namespace

void Patrol::notice() {
  is_due_ = true;
  if (scrubs_at_ == Time::max()) {
    scrubs_at_ = ports_.now() + kScrubShelfEvery;
    scrubs_next_ = ports_.next_ask().value() % base::kShelves;  // A different bucket after each start.
  }
}

void Patrol::hold(bool is_held) {
  is_held_ = is_held;
  is_due_ = is_due_ || scrubs_at_ != Time::max();
}

Report Patrol::report(const Check& check) {
  Checks& checks = check.reads_all ? read_ : listed_;
  checks.wanted = std::max(checks.wanted, check.position);
  if (checks.done >= check.position) {
    return checks.report;
  }
  return round_ ? round_->report : Report();
}

RoundNumber Patrol::request_round() {
  rests_until_ = {};
  return requested_ = begun_.next();
}

Report Patrol::report_of(RoundNumber round) const {
  if (has_finished(round)) {
    return listed_.report;
  }
  return round_ ? round_->report : Report();
}

void Patrol::check_folder() {
  if (store_.detect_emptied_folder()) {
    refills_folder_ = request_round();
  }
}

std::uint64_t Patrol::lacking() const {
  if (!round_ || round_->next_shelf == 0) {
    return listed_.report.lacking;
  }
  const std::uint64_t seen = round_->report.lacking + round_->missing.size() + round_->fetching;
  // Hashes are evenly distributed, so assume that the remaining buckets lack as many blobs each as those so
  // far.
  const std::uint64_t unseen = (seen + round_->report.mended) * (base::kShelves - round_->next_shelf);
  return std::max(listed_.report.lacking, seen + (unseen + round_->next_shelf - 1) / round_->next_shelf);
}

Time Patrol::next_step_at() const {
  if (!round_) {
    const bool is_awaited =
        listed_.wanted > listed_.done || read_.wanted > read_.done || requested_ > finished_;
    return is_awaited || (is_due_ && is_hurried_)
               ? Time()
               : std::min(scrubs_at_, is_due_ ? rests_until_ : Time::max());
  }
  if (round_->is_between_shelves()) {
    return rests_until_;
  }
  const bool has_work = !round_->surplus.empty() || !round_->unread.empty() ||
                        (!round_->missing.empty() && round_->fetching < kFetchedAtOnce);
  return has_work ? Time() : Time::max();
}

void Patrol::step() {
  if (ports_.now() < next_step_at()) {
    return;
  }
  if (!round_) {
    begin_round();
  } else if (!round_->is_between_shelves()) {
    work(*round_);
  } else if (round_->next_shelf == base::kShelves) {
    end_round(*std::exchange(round_, std::nullopt));
  } else {
    round_->is_asking = true;
    // Start tracking writes before the read (rule 21). A blob that was written earlier was in the log even
    // earlier, so the read will include it.
    store_.begin_collecting();
    ports_.read_named(round_->next_shelf);
  }
}

void Patrol::begin_round() {
  begun_ = begun_.next();
  if (is_hurried_) {
    finder_.forget_unresponsive_nodes();  // One of them may have restarted.
  }
  finder_.probe_unresponsive_nodes();
  round_ = Round{.number = begun_,
                 .listed_for = listed_.wanted,
                 .read_for = read_.wanted > read_.done ? read_.wanted : base::Position()};
  if (scrubs_at_ <= ports_.now()) {
    round_->scrubbed = scrubs_next_++ % base::kShelves;
    scrubs_at_ = ports_.now() + kScrubShelfEvery;
  }
  is_due_ = false;
  is_hurried_ = false;
  rests_until_ = {};
}

void Patrol::on_named(const std::optional<base::NamedBlobs>& named) {
  Round& round = *round_;
  round.is_asking = false;
  if (!named) {
    rests_until_ = ports_.now() + kRest;
    return;
  }
  std::vector<base::BlobHash> there;
  while (round.next_shelf < named->next_shelf) {
    std::ranges::copy(store_.list(round.next_shelf++), std::back_inserter(there));
  }
  check_folder();
  if (store_.claim(ports_.members().cluster_id)) {
    std::ranges::copy_if(there, std::back_inserter(round.surplus), [&named](const base::BlobHash& hash) {
      return !std::ranges::binary_search(named->blobs, hash, {}, &base::NamedBlob::hash);
    });
  }
  for (const base::NamedBlob& blob : named->blobs) {
    if (!blob.is_stored) {
      continue;
    }
    ++round.report.blobs;
    if (!std::ranges::binary_search(there, blob.hash)) {
      round.missing.push_back(blob.hash);
    } else if (!round.read_for.is_none() || round.scrubbed == blob.hash.bytes.front() ||
               store_.is_damaged(blob.hash)) {
      round.unread.push_back(blob.hash);
    }
  }
}

void Patrol::work(Round& round) {
  if (is_held_) {
    round.surplus.clear();
  }
  for (std::size_t count = 0; count < kRemovedInAStep && !round.surplus.empty(); ++count) {
    store_.collect(take_one(round.surplus));
  }
  for (std::size_t count = 0; count < kReadInAStep && !round.unread.empty(); ++count) {
    if (const base::BlobHash hash = take_one(round.unread); store_.get(hash).empty()) {
      round.missing.push_back(hash);
    }
  }
  if (!round.missing.empty() && (round.not_kept >= kMaxNotKept || !store_.has_room())) {
    round.report.lacking += round.missing.size();
    std::ranges::copy(std::exchange(round.missing, {}), std::back_inserter(round.lacking));
    round.is_refilling = false;  // A node with a full disk stays in service.
  }
  for (; round.fetching < kFetchedAtOnce && !round.missing.empty(); ++round.fetching) {
    const base::BlobHash hash = take_one(round.missing);
    finder_.find(
        hash, Finder::Purpose::round, kFetchPatience, ports_.now() + kFetchTime,
        [this, &round, hash](const base::Result<Finder::Found>& found) { on_fetched(round, hash, found); });
  }
}

void Patrol::on_fetched(Round& round, const base::BlobHash& hash, const base::Result<Finder::Found>& found) {
  --round.fetching;
  round.not_kept = found && !found->is_kept ? round.not_kept + 1 : 0;
  if (found && found->is_kept) {
    ++round.report.mended;
    if (round.number <= refills_folder_ || std::ranges::binary_search(backlog_, hash)) {
      round.is_refilling = true;
    }
    return;
  }
  ++round.report.lacking;
  round.lacking.push_back(hash);
  if (!found && round.not_found.size() < kMaxNotFound) {
    round.not_found.push_back(hash);
  }
}

void Patrol::end_round(Round round) {
  store_.end_collecting();
  Report& report = round.report;
  report.is_finished = true;
  report.not_found = std::move(round.not_found);
  finished_ = round.number;
  backlog_ = std::move(round.lacking);
  std::ranges::sort(backlog_);
  // Warn only if two rounds in a row miss blobs. In a single round, the cause may be a file that was just
  // deleted.
  if (report.lacking > 0 && listed_.report.lacking > 0) {
    ports_.warn(std::to_string(report.lacking) +
                " chunks of files are missing here, and cannot be fetched now");
  }
  listed_ = {listed_.wanted, round.listed_for, report};
  if (!round.read_for.is_none()) {
    read_ = {read_.wanted, round.read_for, report};
  }
  is_due_ = is_due_ || report.lacking > 0;
  rests_until_ = ports_.now() + std::min<Time::duration>(kLongestRest, kRest + report.blobs * kRestPerBlob +
                                                                           report.lacking * kRestPerLacking);
}

}  // namespace parley::blobs
