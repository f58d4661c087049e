#include "delivery/retry_queue.h"

#include <algorithm>
#include <cstdlib>
#include <limits>
#include <utility>

#include "base/ensure.h"

namespace parley::delivery {
namespace {

constexpr std::uint32_t kRefusalsBeforeSettingAside = 3;

// Returns the wait after `failures` consecutive failures. The jitter shortens the wait by up to a fifth, so
// that receivers which failed together are not all retried together.
std::int64_t backoff_ms(std::uint32_t failures, std::uint64_t random, const Limits& limits) {
  std::int64_t wait_ms = limits.first_backoff_ms;
  for (std::uint32_t doubled = 1; doubled < failures && wait_ms < limits.max_backoff_ms; ++doubled) {
    wait_ms *= 2;
  }
  wait_ms = std::min(wait_ms, limits.max_backoff_ms);
  return wait_ms - static_cast<std::int64_t>(random % static_cast<std::uint64_t>(wait_ms / 5 + 1));
}

// Returns when the read wait of a push to an online account ends. The wait counts from the time at which the
// message was sent, so that a new leader does not begin it again. It ends at a whole second, so that the
// notices of one second can be merged into one queue entry.
std::int64_t read_wait_end_ms(const chat::Notice& notice, Now now, const Limits& limits) {
  constexpr std::int64_t kSecond_ms = 1'000;
  const std::int64_t age_ms = std::max<std::int64_t>(now.unix_ms - notice.last_unix_ms, 0);
  if (age_ms >= limits.read_wait_ms) {
    return now.steady_ms;
  }
  return (now.steady_ms + limits.read_wait_ms - age_ms + kSecond_ms - 1) / kSecond_ms * kSecond_ms;
}

base::Position just_before(base::Position position) { return base::Position(position.value() - 1); }

}  // namespace

void RetryQueue::set_receiver(const chat::Receiver& changed) {
  receiver_ = changed;
  was_last_attempt_quick_ = false;
  failures_ = 0;
  backoff_until_ms_ = 0;
  for (Entry& entry : entries_) {
    entry.failures = 0;
    if (entry.is_set_aside) {
      entry.not_before_ms = 0;
    }
  }
}

void RetryQueue::restore(const Positions::SetAside& call) {
  const base::Position position(call.message.value());
  entries_.push_back({.notice = {.first = position,
                                 .last = position,
                                 .first_unix_ms = call.sent_at_unix_ms,
                                 .last_unix_ms = call.sent_at_unix_ms,
                                 .newest = {call.message}},
                      .failures = kRefusalsBeforeSettingAside,
                      .is_set_aside = true});
}

std::uint64_t RetryQueue::take_scan(std::span<const chat::Notice* const> notices, base::Position through,
                                    bool is_online, Now now) {
  std::uint64_t expired = 0;
  std::size_t taken = 0;
  for (; taken < notices.size(); ++taken) {
    const chat::Notice& notice = *notices[taken];
    const base::Position known = taken_through(notice);
    if (notice.last <= known) {
      continue;
    }
    const chat::Notice part = chat::part_after(notice, known);
    if (has_expired(part, now)) {
      expired += part.count;
    } else if (!(is_push() ? add_push(part, is_online, now) : add_call(part, now))) {
      break;
    }
  }
  is_paused_ = taken < notices.size();
  if (is_paused_) {
    scanned_ = std::max(scanned_, just_before(notices[taken]->first));
    for (const chat::Notice* const notice : notices.first(taken)) {
      if (notice->last > taken_through(*notice)) {
        taken_ahead_.push_back(*notice);
      }
    }
  } else {
    scanned_ = through;
  }
  std::erase_if(taken_ahead_, [this](const chat::Notice& notice) { return notice.last <= scanned_; });
  return expired;
}

base::Position RetryQueue::taken_through(const chat::Notice& notice) const {
  base::Position position = scanned_;
  for (const chat::Notice& taken : taken_ahead_) {
    if (chat::have_same_subject(taken, notice)) {
      position = std::max(position, taken.last);
    }
  }
  return position;
}

// Appends the notice, and then merges queue entries that have the same subject as the notice. Two entries can
// merge only if their read waits end at the same time, or if both waits are over. Two older entries may thus
// have stayed separate because their waits ended at different times. If both waits are over by now, this call
// may merge those entries too.
bool RetryQueue::add_push(const chat::Notice& notice, bool is_online, Now now) {
  // The notice is appended before merging, so a full queue briefly holds one extra entry. Reserve exactly
  // that much, because push_back() would double the vector's memory.
  if (entries_.size() == capacity()) {
    entries_.reserve(capacity() + 1);
  }
  entries_.push_back({.notice = notice,
                      .not_before_ms = is_online ? read_wait_end_ms(notice, now, *limits_) : now.steady_ms});
  const auto is_candidate = [&](const Entry& entry) {
    return !entry.is_in_flight && chat::have_same_subject(entry.notice, notice);
  };
  // An entry expires as a whole, so merge only entries of similar age (by default, at most an hour apart).
  const std::int64_t max_span_ms = limits_->lifetime_ms / 24;
  const auto can_merge = [&](const Entry& a, const Entry& b) {
    return std::max(a.not_before_ms, now.steady_ms) == std::max(b.not_before_ms, now.steady_ms) &&
           std::abs(a.notice.first_unix_ms - b.notice.first_unix_ms) <= max_span_ms;
  };
  for (auto older = entries_.begin(); older != entries_.end(); ++older) {
    if (!is_candidate(*older)) {
      continue;
    }
    for (auto newer = older + 1; newer != entries_.end();) {
      if (is_candidate(*newer) && can_merge(*older, *newer)) {
        older->notice = chat::merged(older->notice, newer->notice);
        newer = entries_.erase(newer);
      } else {
        ++newer;
      }
    }
  }
  if (entries_.size() > capacity()) {
    entries_.pop_back();  // Nothing was merged, so this is the new notice.
    return false;
  }
  return true;
}

bool RetryQueue::add_call(const chat::Notice& notice, Now now) {
  // The queue may have this call already. After a failover, restore() adds the calls that the previous leader
  // had set aside, and a scan can then find the same calls again.
  if (std::ranges::any_of(entries_, [&](const Entry& entry) { return entry.notice.last == notice.last; })) {
    return true;
  }
  if (entries_.size() - set_aside_count() >= capacity()) {
    return false;
  }
  entries_.push_back({.notice = notice, .not_before_ms = now.steady_ms});
  return true;
}

std::int64_t RetryQueue::ready_at_ms(const Entry& entry) const {
  const auto burst = burst_until_ms_.find(entry.notice.conversation);
  return burst == burst_until_ms_.end() ? entry.not_before_ms : std::max(entry.not_before_ms, burst->second);
}

std::optional<std::int64_t> RetryQueue::next_attempt_ms() const {
  if (attempt_version_ || entries_.empty()) {
    return std::nullopt;
  }
  std::int64_t earliest_ms = std::numeric_limits<std::int64_t>::max();
  for (const Entry& entry : entries_) {
    earliest_ms = std::min(earliest_ms, ready_at_ms(entry));
  }
  return std::max(earliest_ms, backoff_until_ms_);
}

std::vector<chat::Notice> RetryQueue::begin_attempt(std::int64_t now_ms) {
  const auto oldest =
      std::ranges::find_if(entries_, [&](const Entry& entry) { return ready_at_ms(entry) <= now_ms; });
  base::ensure(!attempt_version_ && oldest != entries_.end(), "an attempt must be due before it begins");
  attempt_version_ = receiver_.version;
  attempt_began_ms_ = now_ms;
  if (!is_push()) {
    Entry& call = choose_call(now_ms);
    call.is_in_flight = true;
    was_last_attempt_set_aside_ = call.is_set_aside;
    return {call.notice};
  }
  std::vector<chat::Notice> notices;
  for (Entry& entry : entries_) {
    if (entry.notice.conversation == oldest->notice.conversation && entry.not_before_ms <= now_ms) {
      entry.is_in_flight = true;
      notices.push_back(entry.notice);
    }
  }
  return notices;
}

// If both an ordinary call and a call that is set aside are due, the two kinds take turns. Otherwise either
// kind could keep the other from ever being tried.
RetryQueue::Entry& RetryQueue::choose_call(std::int64_t now_ms) {
  Entry* ordinary = nullptr;
  Entry* aside = nullptr;
  for (Entry& entry : entries_) {
    if (!entry.is_set_aside) {
      ordinary = ordinary == nullptr ? &entry : ordinary;
    } else if (entry.not_before_ms <= now_ms &&
               (aside == nullptr || entry.not_before_ms < aside->not_before_ms)) {
      aside = &entry;
    }
  }
  return *(aside == nullptr || (ordinary != nullptr && was_last_attempt_set_aside_) ? ordinary : aside);
}

bool RetryQueue::end_attempt(const AttemptEnd& end, std::int64_t now_ms) {
  const auto sent = std::ranges::find_if(entries_, &Entry::is_in_flight);
  base::ensure(sent != entries_.end(), "an attempt must be in flight before it ends");
  const bool has_receiver_changed = std::exchange(attempt_version_, std::nullopt) != receiver_.version;
  if (end.outcome != Outcome::skipped && !has_receiver_changed) {
    was_last_attempt_quick_ = now_ms - attempt_began_ms_ < limits_->slow_attempt_ms;
  }
  if (end.outcome == Outcome::failed || end.outcome == Outcome::message_refused) {
    for (Entry& entry : entries_) {
      entry.is_in_flight = false;
    }
    // Ignore the failure if the receiver was changed during the attempt, because the attempt may have used a
    // URL that has since been replaced.
    return !has_receiver_changed && on_failure(*sent, end, now_ms);
  }
  if (end.outcome == Outcome::delivered) {
    failures_ = 0;
    if (is_push()) {
      std::erase_if(burst_until_ms_, [&](const auto& burst) { return burst.second <= now_ms; });
      burst_until_ms_[sent->notice.conversation] = now_ms + limits_->burst_wait_ms;
    }
  }
  std::erase_if(entries_, [](const Entry& entry) { return entry.is_in_flight; });
  resume_if_half_empty();
  free_memory_if_empty();
  return true;
}

bool RetryQueue::on_failure(Entry& entry, const AttemptEnd& end, std::int64_t now_ms) {
  backoff_until_ms_ = now_ms + std::clamp<std::int64_t>(end.retry_after_ms, 0, limits_->max_retry_after_ms);
  const bool is_refusal = !is_push() && end.outcome == Outcome::message_refused;
  if (is_refusal || entry.is_set_aside) {
    ++entry.failures;
  }
  const bool sets_aside = is_refusal && !entry.is_set_aside &&
                          entry.failures >= kRefusalsBeforeSettingAside && end.may_set_aside &&
                          set_aside_count() < limits_->set_aside_per_hook;
  if (sets_aside) {
    // The failures are now attributed to this message and not to the hook. So reset the hook's failure count,
    // and the next call need not wait for a backoff.
    entry.is_set_aside = true;
    failures_ = 0;
    resume_if_half_empty();
  }
  if (entry.is_set_aside) {
    entry.not_before_ms = now_ms + backoff_ms(entry.failures, end.random, *limits_);
  } else {
    ++failures_;
    backoff_until_ms_ = std::max(backoff_until_ms_, now_ms + backoff_ms(failures_, end.random, *limits_));
  }
  return sets_aside;
}

Responsiveness RetryQueue::responsiveness() const {
  if (failures_ > 0) {
    return was_last_attempt_quick_ ? Responsiveness::failing : Responsiveness::hanging;
  }
  return was_last_attempt_quick_ ? Responsiveness::responsive : Responsiveness::unproven;
}

void RetryQueue::resume_if_half_empty() {
  is_paused_ = is_paused_ && entries_.size() - set_aside_count() > capacity() / 2;
}

// Frees the memory of an empty queue. Otherwise thousands of subscriptions would keep the memory of a backlog
// long after an outage has ended.
void RetryQueue::free_memory_if_empty() {
  if (entries_.empty()) {
    entries_.shrink_to_fit();
  }
}

bool RetryQueue::has_expired(const chat::Notice& notice, Now now) const {
  return notice.last_unix_ms <= now.unix_ms - limits_->lifetime_ms;
}

std::optional<std::int64_t> RetryQueue::next_to_expire_unix_ms() const {
  std::optional<std::int64_t> earliest;
  for (const Entry& entry : entries_) {
    if (!entry.is_in_flight && (!earliest || entry.notice.last_unix_ms < *earliest)) {
      earliest = entry.notice.last_unix_ms;
    }
  }
  return earliest;
}

std::uint64_t RetryQueue::drop_expired(Now now) {
  const auto is_dropped = [&](const Entry& entry) {
    return !entry.is_in_flight && has_expired(entry.notice, now);
  };
  std::uint64_t messages = 0;
  for (const Entry& entry : entries_) {
    messages += is_dropped(entry) ? entry.notice.count : 0U;
  }
  std::erase_if(entries_, is_dropped);
  resume_if_half_empty();
  free_memory_if_empty();
  return messages;
}

base::Position RetryQueue::delivery_position() const {
  base::Position position = scanned_;
  for (const Entry& entry : entries_) {
    if (!entry.is_set_aside) {
      position = std::min(position, just_before(entry.notice.first));
    }
  }
  return position;
}

std::vector<Positions::SetAside> RetryQueue::set_aside() const {
  std::vector<Positions::SetAside> calls;
  for (const Entry& entry : entries_) {
    if (entry.is_set_aside) {
      calls.push_back({receiver_.id, entry.notice.newest.front(), entry.notice.last_unix_ms});
    }
  }
  return calls;
}

std::size_t RetryQueue::set_aside_count() const {
  return static_cast<std::size_t>(std::ranges::count_if(entries_, &Entry::is_set_aside));
}

std::optional<std::int64_t> RetryQueue::oldest_unix_ms() const {
  std::optional<std::int64_t> oldest;
  for (const Entry& entry : entries_) {
    if (!oldest || entry.notice.first_unix_ms < *oldest) {
      oldest = entry.notice.first_unix_ms;
    }
  }
  return oldest;
}

}  // namespace parley::delivery
