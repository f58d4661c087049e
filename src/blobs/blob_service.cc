#include "blobs/blob_service.h"

#include <algorithm>
#include <utility>

namespace parley::blobs {
namespace {

constexpr std::chrono::milliseconds kTick{50};  // The step interval while a put, fetch or survey is running.
constexpr std::chrono::milliseconds kReadersPatience{500};
// A peer whose disk hangs delays this node's readiness for this long.
constexpr std::chrono::seconds kPeerRoundsTime{10};
constexpr std::chrono::minutes kResumableFor{1};
constexpr std::size_t kMaxFreshChecks = 64;

}  // namespace

base::Payload Keeper::read(const base::BlobHash& hash) {
  base::Payload data = store_.get(hash);
  if (store_.is_damaged(hash)) {
    patrol_.notice();
  }
  return data;
}

void Keeper::get(const base::BlobHash& hash, Time deadline, GetDone done) {
  if (base::Payload data = read(hash); !data.empty()) {
    done(std::move(data));
    return;
  }
  patrol_.notice();  // Other blobs may be missing too.
  finder_.find(hash, Finder::Purpose::read, kReadersPatience, deadline,
               [done = std::move(done)](const base::Result<Finder::Found>& found) mutable {
                 done(found ? base::Result<base::Payload>(found->data) : std::unexpected(found.error()));
               });
}

void Keeper::survey(const Check& check, Time deadline, SurveyDone done) {
  const bool resumes = check.is_fresh && !unfinished_survey_.is_none() && ports_.now() < resumable_until_;
  const AskId ask = resumes ? std::exchange(unfinished_survey_, {}) : ports_.next_ask();
  surveys_[ask] = {.check = check, .deadline = deadline, .done = std::move(done)};
}

void Keeper::begin_catch_up() {
  surveys_.erase(std::exchange(catch_up_survey_, {}));
  catch_up_.begin();
}

void Keeper::survey_peers_for_catch_up() {
  catch_up_survey_ = ports_.next_ask();
  surveys_[catch_up_survey_] = {
      .check = {.is_fresh = true},
      .deadline = ports_.now() + kPeerRoundsTime,
      .done = [this](const base::Result<Reports>&) { catch_up_.on_peers_answered(); }};
}

bool Keeper::inspect_disk() {
  patrol_.check_folder();
  return store_.has_room();
}

Report Keeper::answer(base::NodeId from, AskId ask, const Check& check) {
  if (!check.is_fresh) {
    return patrol_.report(check);
  }
  auto known = std::ranges::find_if(
      fresh_checks_, [&](const FreshCheck& earlier) { return earlier.from == from && earlier.ask == ask; });
  if (known == fresh_checks_.end()) {
    if (fresh_checks_.size() == kMaxFreshChecks) {
      fresh_checks_.pop_front();
    }
    known = fresh_checks_.insert(fresh_checks_.end(), {from, ask, patrol_.request_round()});
  }
  Report report = patrol_.report_of(known->round);
  if (!report.is_finished) {
    report.lacking = patrol_.lacking();  // Includes the blobs that the previous round could not fetch.
    report.is_catching_up = catch_up_.stay_behind_until(known->round);
  }
  return report;
}

void Keeper::on_report(base::NodeId from, AskId ask, Survey& survey, const Report& report) {
  // A peer that lacks blobs may need this node's copies, so the catch-up waits while that peer makes
  // progress.
  if (ask == catch_up_survey_ && report.lacking > 0 && survey.reports[from] != report) {
    survey.deadline = ports_.now() + kPeerRoundsTime;
  }
  survey.reports[from] = report;
}

bool Keeper::go_on(AskId ask, Survey& survey) {
  if (ports_.now() < survey.asks_at) {
    return false;
  }
  survey.asks_at = ports_.now() + kTick;
  const bool is_for_catch_up = ask == catch_up_survey_;
  const base::NodeId self = ports_.members().self;
  bool waits = !is_for_catch_up && !survey.reports[self].emplace(answer(self, ask, survey.check)).is_finished;
  for (const base::NodeId other : ports_.members().others) {
    const std::optional<Report>& report = survey.reports[other];
    const bool is_answered = report && (report->is_finished || (is_for_catch_up && report->is_catching_up));
    if (!is_answered && ports_.send(other, {ask, survey.check})) {
      waits = true;
    }
  }
  if (waits && ports_.now() < survey.deadline) {
    return false;
  }
  const auto is_scanning = [](const auto& node) { return node.second && !node.second->is_finished; };
  if (survey.check.is_fresh && !is_for_catch_up && std::ranges::any_of(survey.reports, is_scanning)) {
    unfinished_survey_ = ask;
    resumable_until_ = ports_.now() + kResumableFor;
  }
  survey.done(std::move(survey.reports));
  return true;
}

void Keeper::on_message(base::NodeId from, const Message& message) {
  const AskId ask = message.ask;
  if (const auto* const keep = std::get_if<Keep>(&message.what)) {
    ports_.send(from, {ask, is_whole(keep->blob) ? store_.keep(keep->blob) : Kept::failed});
    patrol_.notice();  // The blob's file may have been deleted since the sender uploaded it.
  } else if (const auto* const kept = std::get_if<Kept>(&message.what)) {
    spreader_.on_kept(from, ask, *kept);
  } else if (const auto* const want = std::get_if<Want>(&message.what)) {
    ports_.send(from, {ask, Given{read(want->hash)}});
  } else if (const auto* const given = std::get_if<Given>(&message.what)) {
    finder_.on_given(from, ask, *given);
  } else if (const auto* const check = std::get_if<Check>(&message.what)) {
    ports_.send(from, {ask, answer(from, ask, *check)});
  } else if (const auto survey = surveys_.find(ask); survey != surveys_.end()) {
    on_report(from, ask, survey->second, std::get<Report>(message.what));
  } else {
    spreader_.on_probed(from, ask);
  }
}

Time Keeper::step() {
  spreader_.step();
  patrol_.step();
  finder_.step();
  if (catch_up_.step()) {
    survey_peers_for_catch_up();
  }
  for (auto at = surveys_.begin(); at != surveys_.end();) {
    at = go_on(at->first, at->second) ? surveys_.erase(at) : std::next(at);
  }
  if (const std::string trouble = store_.take_trouble(); !trouble.empty()) {
    ports_.warn(trouble);
  }
  const bool is_idle = spreader_.is_idle() && finder_.is_idle() && surveys_.empty();
  return std::min(patrol_.next_step_at(), is_idle ? Time::max() : ports_.now() + kTick);
}

}  // namespace parley::blobs
