#include "operations/file_store/fork_guard.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <tuple>
#include <utility>

namespace parley::operations {
namespace {

bool is_foreign(const Claim& claim, const std::vector<Claim>& recorded) {
  const std::uint64_t newest = recorded.empty() ? 0 : recorded.back().number;
  const bool is_outdated = claim.number < newest && newest - claim.number >= ForkGuard::kRecordedClaims;
  return !is_outdated && std::ranges::find(recorded, claim) == recorded.end();
}

}  // namespace

base::Result<void> ForkGuard::maintain(const ChunkStore& store, base::Position position) {
  const bool is_claim_due = position > claimed_position_ && has_passed(kClaimInterval, claimed_at_);
  if (!is_claim_due && !has_passed(kClaimInterval, checked_at_)) {
    return {};
  }
  checked_at_ = cluster_.steady_now();
  if (is_claim_due) {
    claimed_at_ = checked_at_;
  }
  const auto survey = survey_claims(store);
  if (!survey) {
    return std::unexpected(survey.error());
  }
  // Even an idle cluster makes a new claim if the store has a claim with a higher number than this cluster's
  // newest claim. The higher claim comes from a copy of this cluster, so the history has forked. The copy
  // must notice the fork too, and it does so only when the store has a claim that is foreign to the copy. The
  // new claim serves that purpose. This cluster's existing claims may not be enough, for two reasons:
  // - A claim from before the fork may be in the copy's record too.
  // - The copy ignores a claim whose number is at least kRecordedClaims below that of its own newest claim.
  if ((is_claim_due && position > claimed_position_) || survey->highest_number > survey->own_number) {
    return make_claim(store, *survey);
  }
  return {};
}

base::Result<bool> ForkGuard::has_waited(const ChunkStore& store) {
  if (waiting_since_) {
    return has_passed(kResponseTime, waiting_since_);
  }
  if (has_found_fork_) {
    // There is no need to list the claims again here. maintain() lists them regularly, and clears
    // `has_found_fork_` once the operator has removed the foreign claims.
    return false;
  }
  const auto survey = survey_claims(store);
  if (const auto made = survey ? make_claim(store, *survey) : std::unexpected(survey.error()); !made) {
    return std::unexpected(made.error());
  }
  if (!has_found_fork_) {
    waiting_since_ = cluster_.steady_now();
  }
  return false;
}

base::Result<bool> ForkGuard::is_sole_user(const ChunkStore& store) {
  const auto survey = survey_claims(store);
  return survey ? base::Result<bool>(!has_found_fork_) : std::unexpected(survey.error());
}

base::Result<ForkGuard::Survey> ForkGuard::survey_claims(const ChunkStore& store) {
  // List the store's claims before reading the cluster record. In the opposite order, a new leader could make
  // a claim between the two steps. That claim would be in the list but not in the record that this node has
  // read, so it would wrongly look foreign.
  auto listed = store.list_claims();
  auto record = listed ? cluster_.read_claims() : std::unexpected(listed.error());
  if (!record) {
    return std::unexpected(record.error());
  }
  Survey survey{.listed = *std::move(listed), .record = *std::move(record)};
  const std::vector<Claim>& recorded = survey.record.claims;
  claimed_position_ = survey.record.version;
  survey.own_number = recorded.empty() ? 0 : recorded.back().number;
  survey.highest_number =
      std::max(survey.own_number, survey.listed.empty() ? 0 : survey.listed.back().number);

  const bool is_forked =
      std::ranges::any_of(survey.listed, [&](const Claim& claim) { return is_foreign(claim, recorded); });
  if (is_forked && !has_found_fork_) {
    spdlog::warn(
        "a copy of this cluster has used the same folder in the file store, so this cluster deletes no "
        "objects there; run parley cluster file-store for advice");
  } else if (!is_forked && has_found_fork_) {
    spdlog::info("the file store no longer has a claim of a copy of this cluster, so deletions can resume");
  }
  has_found_fork_ = is_forked;
  if (is_forked) {
    restart_wait();
  }

  // Write the newest recorded claim to the store if it is missing there. A leader may have crashed after
  // adding the claim to the cluster record but before writing it to the store, or the operator may have
  // deleted it. If this write fails, the caller makes no new claim, so the record does not fill with claims
  // that never reached the store.
  if (!recorded.empty() && !std::ranges::binary_search(survey.listed, recorded.back())) {
    if (const auto put = store.put_claim(recorded.back()); !put) {
      return std::unexpected(put.error());
    }
  }
  return survey;
}

base::Result<void> ForkGuard::make_claim(const ChunkStore& store, const Survey& survey) {
  // A new claim normally gets a higher number than all existing claims. While a fork is known, it reuses the
  // highest existing number instead. If the numbers kept rising, this cluster's newest claim would eventually
  // be kRecordedClaims above the foreign claim. is_foreign() would then ignore the foreign claim as outdated,
  // and the fork would no longer be detected.
  const Claim claim{.number = survey.highest_number + (has_found_fork_ ? 0 : 1),
                    .nonce = cluster_.random_number()};
  ClaimsRecord changed = survey.record;
  changed.claims.push_back(claim);
  if (changed.claims.size() > kRecordedClaims) {
    changed.claims.erase(changed.claims.begin());
  }
  const auto version = cluster_.write_claims(changed);
  if (!version) {
    return std::unexpected(version.error());
  }
  claimed_position_ = *version;
  if (const auto put = store.put_claim(claim); !put) {
    return put;
  }
  for (const Claim& earlier : survey.listed) {
    if (!is_foreign(earlier, survey.record.claims)) {
      std::ignore = store.remove_claim(earlier);  // If this fails, the next claim tries again.
    }
  }
  return {};
}

bool ForkGuard::has_passed(std::chrono::seconds duration, std::optional<TimePoint> since) {
  return !since || cluster_.steady_now() - *since >= duration;
}

}  // namespace parley::operations
