#include "blobs/blob_service.h"

#include <algorithm>
#include <utility>

namespace parley::blobs {
namespace {

// How often BlobService::step() must run while a put, a fetch or a survey is in progress. It is also the
// interval at which a survey repeats its unanswered requests.
constexpr std::chrono::milliseconds kStepInterval{50};
constexpr std::chrono::milliseconds kReadPeerTimeout{500};
// How long a catch-up waits for the peers' scrubber rounds. The wait restarts whenever a peer that lacks
// blobs reports progress. A peer whose disk hangs reports no progress, and delays this node's readiness until
// the wait ends.
constexpr std::chrono::seconds kPeerRoundTimeout{10};
constexpr std::chrono::minutes kResumableFor{1};
constexpr std::size_t kMaxFreshRequests = 64;

}  // namespace

base::Payload BlobService::read_local(const base::BlobHash& hash) {
  base::Payload data = store_.get(hash);
  if (store_.is_damaged(hash)) {
    scrubber_.schedule_round();
  }
  return data;
}

void BlobService::get(const base::BlobHash& hash, Time deadline, GetDone done) {
  if (base::Payload data = read_local(hash); !data.empty()) {
    done(std::move(data));
    return;
  }
  scrubber_.schedule_round();  // Other blobs may be missing too.
  fetcher_.fetch(
      hash, Fetcher::Purpose::read, kReadPeerTimeout, deadline,
      [done = std::move(done)](const base::Result<Fetcher::Fetched>& fetched) mutable {
        done(fetched ? base::Result<base::Payload>(fetched->data) : std::unexpected(fetched.error()));
      });
}

void BlobService::survey(const ScrubRequest& request, Time deadline, SurveyDone done) {
  const bool resumes = request.is_fresh && !unfinished_survey_.is_none() && env_.now() < resumable_until_;
  const CorrelationId correlation_id =
      resumes ? std::exchange(unfinished_survey_, {}) : env_.next_correlation_id();
  surveys_[correlation_id] = {.request = request, .deadline = deadline, .done = std::move(done)};
}

void BlobService::begin_catch_up() {
  surveys_.erase(std::exchange(catch_up_survey_, {}));
  catch_up_.begin();
}

void BlobService::survey_peers_for_catch_up() {
  catch_up_survey_ = env_.next_correlation_id();
  surveys_[catch_up_survey_] = {
      .request = {.is_fresh = true},
      .deadline = env_.now() + kPeerRoundTimeout,
      .done = [this](const base::Result<ScrubReports>&) { catch_up_.on_peers_answered(); }};
}

bool BlobService::inspect_disk() {
  scrubber_.check_folder();
  return store_.has_free_space();
}

ScrubReport BlobService::handle_scrub_request(base::NodeId from, CorrelationId correlation_id,
                                              const ScrubRequest& request) {
  if (!request.is_fresh) {
    return scrubber_.handle_request(request);
  }
  auto known = std::ranges::find_if(fresh_requests_, [&](const FreshRequest& earlier) {
    return earlier.from == from && earlier.correlation_id == correlation_id;
  });
  if (known == fresh_requests_.end()) {
    if (fresh_requests_.size() == kMaxFreshRequests) {
      fresh_requests_.pop_front();
    }
    known = fresh_requests_.insert(fresh_requests_.end(), {from, correlation_id, scrubber_.request_round()});
  }
  ScrubReport report = scrubber_.report_of(known->round);
  if (!report.is_finished) {
    // The scrubber round has not counted all missing blobs yet, so report an estimate. The estimate is at
    // least the number of blobs that the previous round could not repair.
    report.missing = scrubber_.missing_count();
    report.is_catching_up = catch_up_.stay_behind_until(known->round);
  }
  return report;
}

void BlobService::on_report(base::NodeId from, CorrelationId correlation_id, Survey& survey,
                            const ScrubReport& report) {
  // Extend the catch-up survey while a peer that lacks blobs makes progress, which shows as a changed report.
  // That peer may be fetching blobs that only this node has. This node must not report ready before the peer
  // has them, because an operator who sees all nodes ready may wipe this node next.
  if (correlation_id == catch_up_survey_ && report.missing > 0 && survey.reports[from] != report) {
    survey.deadline = env_.now() + kPeerRoundTimeout;
  }
  survey.reports[from] = report;
}

bool BlobService::advance_survey(CorrelationId correlation_id, Survey& survey) {
  if (env_.now() < survey.next_request_at) {
    return false;
  }
  survey.next_request_at = env_.now() + kStepInterval;
  const bool is_for_catch_up = correlation_id == catch_up_survey_;
  const base::NodeId self = env_.members().self;
  bool is_waiting =
      !is_for_catch_up &&
      !survey.reports[self].emplace(handle_scrub_request(self, correlation_id, survey.request)).is_finished;
  for (const base::NodeId other : env_.members().others) {
    const std::optional<ScrubReport>& report = survey.reports[other];
    const bool is_answered = report && (report->is_finished || (is_for_catch_up && report->is_catching_up));
    if (!is_answered && env_.send(other, {correlation_id, survey.request})) {
      is_waiting = true;
    }
  }
  if (is_waiting && env_.now() < survey.deadline) {
    return false;
  }
  const auto is_scanning = [](const auto& node) { return node.second && !node.second->is_finished; };
  if (survey.request.is_fresh && !is_for_catch_up && std::ranges::any_of(survey.reports, is_scanning)) {
    unfinished_survey_ = correlation_id;
    resumable_until_ = env_.now() + kResumableFor;
  }
  survey.done(std::move(survey.reports));
  return true;
}

void BlobService::on_put_request(base::NodeId from, CorrelationId correlation_id, const Blob& blob) {
  if (!is_intact(blob)) {
    env_.send(from, {correlation_id, PutResult::failed});
    return;
  }
  if (!unanswered_puts_.emplace(from, correlation_id).second) {
    return;  // The same request is already being stored.
  }
  writes_.add(blob, [this, from, correlation_id](PutResult put_result) {
    unanswered_puts_.erase({from, correlation_id});
    env_.send(from, {correlation_id, put_result});
  });
}

void BlobService::on_message(base::NodeId from, const Message& message) {
  const CorrelationId correlation_id = message.correlation_id;
  if (const auto* const put_request = std::get_if<PutRequest>(&message.body)) {
    on_put_request(from, correlation_id, put_request->blob);
  } else if (const auto* const put_result = std::get_if<PutResult>(&message.body)) {
    replicator_.on_put_result(from, correlation_id, *put_result);
  } else if (const auto* const fetch_request = std::get_if<FetchRequest>(&message.body)) {
    env_.send(from, {correlation_id, FetchResponse{read_local(fetch_request->hash)}});
  } else if (const auto* const fetch_response = std::get_if<FetchResponse>(&message.body)) {
    fetcher_.on_fetch_response(from, correlation_id, *fetch_response);
    replicator_.on_receipt(from, correlation_id);
  } else if (const auto* const request = std::get_if<ScrubRequest>(&message.body)) {
    // A ScrubRequest can also be a probe. A peer that has sent a blob in a PutRequest, and has received no
    // response, sends a probe with the id of that PutRequest. If the probe is answered before the PutRequest,
    // the peer concludes that the blob was lost. So do not answer the probe while this node is still writing
    // the blob.
    if (!unanswered_puts_.contains({from, correlation_id})) {
      env_.send(from, {correlation_id, handle_scrub_request(from, correlation_id, *request)});
    }
  } else if (const auto survey = surveys_.find(correlation_id); survey != surveys_.end()) {
    on_report(from, correlation_id, survey->second, std::get<ScrubReport>(message.body));
  } else {
    replicator_.on_probe_response(from, correlation_id);
  }
}

Time BlobService::step() {
  if (writes_.take_has_written()) {
    // The chat file that uses a newly written blob may have been deleted while the blob was in transit or
    // being written. Schedule a scrubber round, which deletes such a blob.
    scrubber_.schedule_round();
  }
  const Time next_checkpoint_at = writes_.step(env_.now());
  replicator_.step();
  scrubber_.step();
  fetcher_.step();
  if (catch_up_.step()) {
    survey_peers_for_catch_up();
  }
  for (auto at = surveys_.begin(); at != surveys_.end();) {
    at = advance_survey(at->first, at->second) ? surveys_.erase(at) : std::next(at);
  }
  if (const std::string warning = store_.take_warning(); !warning.empty()) {
    env_.warn(warning);
  }
  const bool is_idle = replicator_.is_idle() && fetcher_.is_idle() && surveys_.empty();
  return std::min(
      {next_checkpoint_at, scrubber_.next_step_at(), is_idle ? Time::max() : env_.now() + kStepInterval});
}

}  // namespace parley::blobs
