#include "blobs/keeper.h"

#include <algorithm>
#include <utility>

namespace parley::blobs {
namespace {

constexpr std::chrono::milliseconds kTick{50};  // while anybody waits
constexpr std::chrono::milliseconds kReadersPatience{500};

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
  patrol_.notice();  // more may be missing
  finder_.find(hash, kReadersPatience, deadline,
               [done = std::move(done)](const base::Result<Finder::Found>& found) mutable {
                 done(found ? base::Result<base::Payload>(found->data) : std::unexpected(found.error()));
               });
}

void Keeper::survey(const Check& check, Time deadline, SurveyDone done) {
  surveys_[ports_.next_ask()] = {.check = check, .deadline = deadline, .done = std::move(done)};
}

bool Keeper::go_on(AskId ask, Survey& survey) {
  if (ports_.now() < survey.asks_at) {
    return false;
  }
  survey.asks_at = ports_.now() + kTick;
  bool waits = !survey.reports[ports_.members().self].emplace(patrol_.report(survey.check)).is_finished;
  for (const base::NodeId other : ports_.members().others) {
    if (!survey.reports[other].value_or(Report()).is_finished && ports_.send(other, {ask, survey.check})) {
      waits = true;
    }
  }
  if (waits && ports_.now() < survey.deadline) {
    return false;
  }
  survey.done(std::move(survey.reports));
  return true;
}

void Keeper::on_message(base::NodeId from, const Message& message) {
  const AskId ask = message.ask;
  if (const auto* const keep = std::get_if<Keep>(&message.what)) {
    ports_.send(from, {ask, is_whole(keep->blob) ? store_.keep(keep->blob) : Kept::failed});
    patrol_.notice();  // its file may be gone by now
  } else if (const auto* const kept = std::get_if<Kept>(&message.what)) {
    spreader_.on_kept(from, ask, *kept);
  } else if (const auto* const want = std::get_if<Want>(&message.what)) {
    ports_.send(from, {ask, Given{read(want->hash)}});
  } else if (const auto* const given = std::get_if<Given>(&message.what)) {
    finder_.on_given(from, ask, *given);
  } else if (const auto* const check = std::get_if<Check>(&message.what)) {
    ports_.send(from, {ask, patrol_.report(*check)});
  } else if (const auto survey = surveys_.find(ask); survey != surveys_.end()) {
    survey->second.reports[from] = std::get<Report>(message.what);
  } else {
    spreader_.on_probed(from, ask);
  }
}

Time Keeper::step() {
  spreader_.step();
  patrol_.step();
  finder_.step();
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
