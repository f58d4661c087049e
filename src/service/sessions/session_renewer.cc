#include "service/sessions/session_renewer.h"

#include <cstdint>
#include <utility>

#include "base/limits.h"

namespace parley::service {
namespace {

// The timeout is short, so that renewals do not pile up while the cluster has no majority.
constexpr std::chrono::milliseconds kRenewalTime{base::kNoLeaderAnswer_ms};
// No renewal is proposed from a state that is more out of date than this. In a state that is stalled or
// catching up, sessions appear older than they are.
constexpr std::uint32_t kFreshState_ms = 10'000;

}  // namespace

bool SessionUse::is_time_to_look(const chat::SessionHash& session) {
  const auto now = Clock::now();
  const std::scoped_lock lock(mutex_);
  if (next_looks_.size() >= max_sessions_) {
    next_looks_.clear();  // This only causes some sessions to be checked early.
  }
  const auto [next, is_first] = next_looks_.try_emplace(session, now);
  if (!is_first && now < next->second) {
    return false;
  }
  next->second = now + look_every_;
  return true;
}

std::optional<node::Place> SessionUse::begin_look(const chat::SessionHash& session) {
  // Take the permit first. If no permit is free, the session stays due and is checked at its next use.
  auto place = node::Place::take(looks_);
  return place && is_time_to_look(session) ? std::move(place) : std::nullopt;
}

void SessionUse::used(const chat::SessionHash& session) {
  auto place = begin_look(session);
  if (!place) {
    return;
  }
  node_.read(node::ReadMode::stale, Clock::now() + kRenewalTime,
             [self = shared_from_this(), session, place = std::move(*place)](
                 base::Result<chat::Reader*> reader, const node::AsOf&) mutable {
               if (!reader) {
                 return;
               }
               if (const auto info = (*reader)->session(session); info && *info) {
                 self->renew(session, **info, std::move(place));
               }
             });
}

void SessionUse::used(const chat::SessionHash& session, const chat::SessionInfo& info) {
  if (auto place = begin_look(session)) {
    renew(session, info, std::move(*place));
  }
}

void SessionUse::renew(const chat::SessionHash& session, const chat::SessionInfo& info, node::Place place) {
  if (info.was_renewed) {
    was_any_renewed_ = true;
  }
  if (!info.is_renewable) {
    return;
  }
  const auto status = node_.status();
  const bool is_fresh = status.as_of.age_ms && *status.as_of.age_ms <= kFreshState_ms;
  // All members must support RenewSession. If any session has been renewed before, they all did at that time.
  // Members that have not been heard from since this node started, and may never return, can then be ignored.
  const auto known = was_any_renewed_ ? status.newest_common_of_heard : status.newest_common_command;
  if (status.writable && is_fresh && known >= chat::RenewSession::kNumber) {
    node_.write(chat::RenewSession{{.account = info.account, .session = session}},
                Clock::now() + kRenewalTime,
                [place = std::move(place)](const base::Result<chat::CommandResult>&) {});
  }
}

}  // namespace parley::service
