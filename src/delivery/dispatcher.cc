#include "delivery/dispatcher.h"

#include <algorithm>
#include <span>

namespace parley::delivery {
namespace {

// The notices of one scan, grouped by the account or the hook that they are for.
class NoticesByReceiver {
 public:
  explicit NoticesByReceiver(const std::vector<chat::AddressedNotice>& notices) {
    for (const chat::AddressedNotice& addressed : notices) {
      (addressed.hook.is_none() ? by_account_[addressed.account] : by_hook_[addressed.hook])
          .push_back(&addressed.notice);
    }
  }

  [[nodiscard]] std::span<const chat::Notice* const> of(const chat::Receiver& receiver) const {
    return receiver.kind == chat::ReceiverKind::push ? find(by_account_, receiver.account)
                                                     : find(by_hook_, receiver.id);
  }

 private:
  template <class Id>
  using Index = std::map<Id, std::vector<const chat::Notice*>>;

  template <class Id>
  static std::span<const chat::Notice* const> find(const Index<Id>& index, Id id) {
    const auto found = index.find(id);
    if (found == index.end()) {
      return {};
    }
    return found->second;
  }

  Index<chat::AccountId> by_account_;
  Index<chat::HookId> by_hook_;
};

ReceiverGroup group_of(const RetryQueue& queue) { return {queue.responsiveness(), queue.receiver().origin}; }

Limits within_record_size(Limits limits) {
  limits.max_lagging = std::min(limits.max_lagging, Positions::kMaxLagging);
  limits.max_set_aside = std::min(limits.max_set_aside, Positions::kMaxSetAside);
  return limits;
}

// Fills `record.lagging` with the delivery positions of at most `limit` receivers. After a failover, the new
// leader resumes each listed receiver from its own position, and every other receiver from `record.shared`.
// If a receiver does not fit into the list and is behind `record.shared`, this function lowers
// `record.shared` to that receiver's position. The new leader may then repeat deliveries to unlisted
// receivers, but skips none.
//
// Hooks are listed before push subscriptions, even hooks that are up to date. The reason is that an outage of
// a large push service can leave more subscriptions behind than the list holds, which can move
// `record.shared` back by a day. After a failover, an unlisted hook would then receive that whole day's calls
// again. Within each of the two groups, the receiver that is farthest behind comes first.
//
// A receiver whose position equals the final `record.shared` needs no entry, and is removed from the list.
void list_positions(std::vector<Positions::Lagging> hooks, std::vector<Positions::Lagging> subscriptions,
                    std::size_t limit, Positions& record) {
  const auto farthest_first = [](const Positions::Lagging& entry) {
    return std::pair(entry.position.value(), entry.receiver.value());
  };
  std::ranges::sort(hooks, {}, farthest_first);
  std::ranges::sort(subscriptions, {}, farthest_first);
  record.lagging = std::move(hooks);
  record.lagging.insert(record.lagging.end(), subscriptions.begin(), subscriptions.end());
  while (record.lagging.size() > limit) {
    record.shared = std::min(record.shared, record.lagging.back().position);
    record.lagging.pop_back();
  }
  std::erase_if(record.lagging,
                [&](const Positions::Lagging& entry) { return entry.position == record.shared; });
}

}  // namespace

Dispatcher::Dispatcher(Positions saved, std::uint64_t seed, Limits limits)
    : limits_(std::make_unique<const Limits>(within_record_size(limits))),
      random_(seed),
      saved_(std::move(saved)),
      head_(saved_->shared),
      applied_(saved_->shared),
      ready_(limits.max_in_flight) {
  counters_.total_expired = saved_->expired;
  counters_.last_expired_unix_ms = saved_->last_expired_unix_ms;
}

// Stores the caller's time, but never lets the steady time go back, even if the caller passes an outdated
// reading. A receiver enters `ready_` when its next attempt is due. If the time went back, `ready_` would
// hold receivers whose attempts are not due yet.
void Dispatcher::set_time(Now now) {
  now_ = {.steady_ms = std::max(now_.steady_ms, now.steady_ms), .unix_ms = now.unix_ms};
}

chat::ScanRequest Dispatcher::live_scan() const {
  return {.after = head_, .known_receivers_version = receivers_version_};
}

bool Dispatcher::needs_catch_up(const RetryQueue& queue) const {
  return !queue.is_paused() && queue.scanned() < head_;
}

// Successive catch-up scans alternate between the receivers that are nearest to the head and the receiver
// that is farthest from it. A receiver that is a day behind therefore does not delay those that are a second
// behind. A scan for the farthest receiver also serves the other receivers whose positions are in the scanned
// range, unless they are paused.
std::optional<chat::ScanRequest> Dispatcher::catch_up_scan() {
  if (!may_need_catch_up_) {
    return std::nullopt;
  }
  std::vector<base::Position> positions;
  for (const auto& [id, slot] : receivers_) {
    if (needs_catch_up(slot.queue)) {
      positions.push_back(slot.queue.scanned());
    }
  }
  if (positions.empty()) {
    may_need_catch_up_ = false;
    is_turn_of_farthest_ = false;
    return std::nullopt;
  }
  if (!std::exchange(is_turn_of_farthest_, !is_turn_of_farthest_)) {
    const base::Position nearest = std::ranges::max(positions);
    std::erase_if(positions, [&](base::Position position) {
      return nearest.value() - position.value() > limits_->catch_up_span;
    });
  }
  return chat::ScanRequest{
      .after = std::ranges::min(positions), .until = head_, .known_receivers_version = receivers_version_};
}

void Dispatcher::on_scan(const chat::ScanResult& result,
                         const std::function<bool(chat::AccountId)>& is_online, Now now) {
  set_time(now);
  // Use a result only together with a current list of receivers. With an outdated list, the head could move
  // past messages that are due to a receiver which the list lacks.
  if (result.applied < applied_ || (!result.receivers && result.receivers_version != receivers_version_)) {
    return;
  }
  applied_ = result.applied;
  if (result.receivers) {
    saved_ ? resume_from_saved(*result.receivers) : update_receivers(*result.receivers);
    receivers_version_ = result.receivers_version;
  }
  if (result.after <= head_) {
    head_ = std::max(head_, result.through);
  }
  if (result.message_count > 0) {
    unsaved_ = std::max(unsaved_, Unsaved::scanned_messages);
  }
  const NoticesByReceiver by_receiver(result.notices);
  for (auto& [id, slot] : receivers_) {
    RetryQueue& queue = slot.queue;
    if (!queue.is_paused() && result.after <= queue.scanned() && queue.scanned() < result.through) {
      const chat::Receiver& receiver = queue.receiver();
      const auto notices = by_receiver.of(receiver);
      const bool may_be_read =
          !notices.empty() && receiver.kind == chat::ReceiverKind::push && is_online(receiver.account);
      count_expired(receiver.kind, queue.take_scan(notices, result.through, may_be_read, now_));
      if (!notices.empty()) {
        schedule(slot);
      }
    }
    may_need_catch_up_ = may_need_catch_up_ || needs_catch_up(queue);
  }
}

void Dispatcher::resume_from_saved(const std::vector<chat::Receiver>& receivers) {
  std::map<chat::ReceiverId, base::Position> lagging;
  for (const Positions::Lagging& entry : saved_->lagging) {
    lagging.emplace(entry.receiver, entry.position);
  }
  for (const chat::Receiver& receiver : receivers) {
    const auto found = lagging.find(receiver.id);
    add_receiver(receiver, found == lagging.end() ? saved_->shared : found->second);
  }
  for (const Positions::SetAside& call : saved_->set_aside) {
    if (const auto found = receivers_.find(call.receiver); found != receivers_.end()) {
      found->second.queue.restore(call);
      schedule(found->second);
    }
  }
  saved_.reset();
  last_save_ms_ = now_.steady_ms;
}

void Dispatcher::update_receivers(const std::vector<chat::Receiver>& receivers) {
  for (auto known = receivers_.begin(); known != receivers_.end();) {
    if (std::ranges::binary_search(receivers, known->first, {}, &chat::Receiver::id)) {
      ++known;
    } else {
      unschedule(known->second);
      known = receivers_.erase(known);
    }
  }
  for (const chat::Receiver& receiver : receivers) {
    const auto known = receivers_.find(receiver.id);
    if (known == receivers_.end()) {
      add_receiver(receiver, base::Position());
    } else if (Slot& slot = known->second; slot.queue.receiver().version != receiver.version) {
      // A hook may have been enabled again. While it was disabled, its delivery position advanced without any
      // deliveries. Save that position soon. Otherwise a new leader would resume from an older position, and
      // deliver messages that were sent while the hook was disabled.
      unsaved_ = Unsaved::urgent_changes;
      slot.queue.set_receiver(receiver);
      schedule(slot);
    }
  }
}

void Dispatcher::add_receiver(const chat::Receiver& receiver, base::Position delivered_through) {
  const base::Position created_at(receiver.id.value());
  receivers_.emplace(receiver.id,
                     Slot{.queue = RetryQueue(receiver, std::max(created_at, delivered_through), *limits_)});
}

void Dispatcher::unschedule(Slot& slot) {
  if (const auto key = std::exchange(slot.waiting, std::nullopt)) {
    waiting_.erase(*key);
  }
  if (const auto key = std::exchange(slot.ready, std::nullopt)) {
    ready_.remove(*key);
  }
  if (const auto key = std::exchange(slot.expiring, std::nullopt)) {
    expiring_.erase(*key);
  }
}

void Dispatcher::schedule(Slot& slot) {
  unschedule(slot);
  const RetryQueue& queue = slot.queue;
  const chat::ReceiverId id = queue.receiver().id;
  if (const auto at_ms = queue.next_attempt_ms()) {
    if (*at_ms <= now_.steady_ms) {
      slot.ready = AttemptScheduler::Candidate{group_of(queue), {queue.failures(), *at_ms, id}};
      ready_.add(*slot.ready);
    } else {
      slot.waiting = TimeKey(*at_ms, id);
      waiting_.insert(*slot.waiting);
    }
  }
  if (const auto sent_at_unix_ms = queue.next_to_expire_unix_ms()) {
    slot.expiring = TimeKey(*sent_at_unix_ms, id);
    expiring_.insert(*slot.expiring);
  }
  may_need_catch_up_ = may_need_catch_up_ || needs_catch_up(queue);
}

void Dispatcher::drop_expired() {
  while (!expiring_.empty() && expiring_.begin()->first <= now_.unix_ms - limits_->lifetime_ms) {
    Slot& slot = receivers_.at(expiring_.begin()->second);
    count_expired(slot.queue.receiver().kind, slot.queue.drop_expired(now_));
    schedule(slot);
  }
}

void Dispatcher::count_expired(chat::ReceiverKind kind, std::uint64_t messages) {
  if (messages == 0) {
    return;
  }
  (kind == chat::ReceiverKind::push ? counters_.push : counters_.hooks).expired += messages;
  counters_.total_expired += messages;
  counters_.last_expired_unix_ms = now_.unix_ms;
  unsaved_ = Unsaved::urgent_changes;
}

std::vector<Attempt> Dispatcher::take_due(Now now, std::size_t max_attempts) {
  set_time(now);
  drop_expired();
  while (!waiting_.empty() && waiting_.begin()->first <= now_.steady_ms) {
    schedule(receivers_.at(waiting_.begin()->second));
  }
  std::vector<Attempt> attempts;
  for (auto next = ready_.next(); next && attempts.size() < max_attempts; next = ready_.next()) {
    Slot& slot = receivers_.at(*next);
    RetryQueue& queue = slot.queue;
    ReceiverGroup group = group_of(queue);
    ready_.on_attempt_started(group);
    in_flight_.emplace(++last_attempt_id_, RunningAttempt{*next, std::move(group)});
    attempts.push_back({last_attempt_id_, queue.receiver(), queue.begin_attempt(now_.steady_ms)});
    schedule(slot);
  }
  return attempts;
}

void Dispatcher::on_outcome(std::uint64_t attempt, Outcome outcome, std::int64_t retry_after_ms, Now now) {
  set_time(now);
  const auto ended = in_flight_.extract(attempt);
  if (ended.empty()) {
    return;
  }
  ready_.on_attempt_ended(ended.mapped().group);
  const auto found = receivers_.find(ended.mapped().receiver);
  if (found == receivers_.end()) {
    return;  // The receiver was removed while its attempt was in flight.
  }
  const AttemptEnd end{
      .outcome = outcome,
      .retry_after_ms = retry_after_ms,
      .random = random_(),
      .may_set_aside = outcome == Outcome::message_refused && count_set_aside() < limits_->max_set_aside};
  if (found->second.queue.end_attempt(end, now_.steady_ms)) {
    unsaved_ = Unsaved::urgent_changes;
  }
  schedule(found->second);
}

std::size_t Dispatcher::count_set_aside() const {
  std::size_t count = 0;
  for (const auto& [id, slot] : receivers_) {
    count += slot.queue.receiver().kind == chat::ReceiverKind::hook ? slot.queue.set_aside_count() : 0U;
  }
  return count;
}

std::optional<std::int64_t> Dispatcher::next_save_ms() const {
  if (unsaved_ == Unsaved::nothing || receivers_.empty()) {
    return std::nullopt;
  }
  return last_save_ms_ +
         (unsaved_ == Unsaved::urgent_changes ? limits_->save_interval_ms : limits_->idle_save_interval_ms);
}

std::optional<Positions> Dispatcher::positions_to_save(Now now) {
  set_time(now);
  if (const auto due_ms = next_save_ms(); !due_ms || *due_ms > now_.steady_ms) {
    return std::nullopt;
  }
  unsaved_ = Unsaved::nothing;
  last_save_ms_ = now_.steady_ms;
  Positions positions{.shared = head_,
                      .expired = counters_.total_expired,
                      .last_expired_unix_ms = counters_.last_expired_unix_ms};
  std::vector<Positions::Lagging> hooks;
  std::vector<Positions::Lagging> subscriptions;
  for (const auto& [id, slot] : receivers_) {
    const base::Position position = slot.queue.delivery_position();
    if (slot.queue.receiver().kind == chat::ReceiverKind::hook) {
      hooks.push_back({id, position});
      const std::vector<Positions::SetAside> calls = slot.queue.set_aside();
      positions.set_aside.insert(positions.set_aside.end(), calls.begin(), calls.end());
    } else if (position < head_) {
      subscriptions.push_back({id, position});
    }
  }
  list_positions(std::move(hooks), std::move(subscriptions), limits_->max_lagging, positions);
  return positions;
}

void Dispatcher::on_save_failed() { unsaved_ = Unsaved::urgent_changes; }

std::optional<std::int64_t> Dispatcher::next_due_steady_ms() const {
  if (ready_.next()) {
    return now_.steady_ms;
  }
  std::optional<std::int64_t> earliest_ms = next_save_ms();
  const auto consider = [&](std::int64_t at_ms) {
    earliest_ms = std::min(earliest_ms.value_or(at_ms), at_ms);
  };
  if (!waiting_.empty()) {
    consider(waiting_.begin()->first);
  }
  if (!expiring_.empty()) {
    consider(now_.steady_ms + (expiring_.begin()->first + limits_->lifetime_ms - now_.unix_ms));
  }
  return earliest_ms;
}

Stats Dispatcher::stats(Now now) const {
  Stats figures = counters_;
  for (const auto& [id, slot] : receivers_) {
    const RetryQueue& queue = slot.queue;
    const bool is_hook = queue.receiver().kind == chat::ReceiverKind::hook;
    KindStats& kind = is_hook ? figures.hooks : figures.push;
    ++kind.receivers;
    kind.queued += queue.size();
    if (queue.is_failing()) {
      ++kind.failing;
      if (is_hook) {
        figures.failing_hooks.push_back(id);
      }
    }
    if (const auto sent_at_unix_ms = queue.oldest_unix_ms()) {
      figures.oldest_queued_ms = std::max(figures.oldest_queued_ms, now.unix_ms - *sent_at_unix_ms);
    }
  }
  return figures;
}

}  // namespace parley::delivery
