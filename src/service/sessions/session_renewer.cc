#include "service/sessions/session_renewer.h"

#include <cstdint>
#include <utility>

#include "base/limits.h"

namespace parley::service {
namespace {

// The timeout is short, so that renewals do not pile up while the cluster has no majority.
constexpr std::chrono::milliseconds kRenewalTimeout{base::kNoLeaderTimeout_ms};
// No renewal is proposed from a state that is more out of date than this. A state that is stalled or catching
// up lacks the latest renewals, so its sessions may appear to be due although they were already renewed.
constexpr std::uint32_t kMaxStateAge_ms = 10'000;

}  // namespace

bool SessionRenewer::claim_check_if_due(const chat::SessionHash& session) {
  const auto now = Clock::now();
  const std::scoped_lock lock(mutex_);
  if (next_check_times_.size() >= max_sessions_) {
    next_check_times_.clear();  // This only causes some sessions to be checked early.
  }
  const auto [next, is_first] = next_check_times_.try_emplace(session, now);
  if (!is_first && now < next->second) {
    return false;
  }
  next->second = now + check_interval_;
  return true;
}

std::optional<node::Permit> SessionRenewer::try_begin_check(const chat::SessionHash& session) {
  // Take the permit first. If no permit is free, the session stays due and is checked at its next use.
  auto permit = node::Permit::try_acquire(check_permits_);
  return permit && claim_check_if_due(session) ? std::move(permit) : std::nullopt;
}

void SessionRenewer::record_use(const chat::SessionHash& session) {
  auto permit = try_begin_check(session);
  if (!permit) {
    return;
  }
  node_.read(node::ReadMode::stale, Clock::now() + kRenewalTimeout,
             [self = shared_from_this(), session, permit = std::move(*permit)](
                 base::Result<chat::Reader*> reader, const node::AsOf&) mutable {
               if (!reader) {
                 return;
               }
               if (const auto info = (*reader)->session(session); info && *info) {
                 self->renew(session, **info, std::move(permit));
               }
             });
}

void SessionRenewer::record_use(const chat::SessionHash& session, const chat::SessionInfo& info) {
  if (auto permit = try_begin_check(session)) {
    renew(session, info, std::move(*permit));
  }
}

void SessionRenewer::renew(const chat::SessionHash& session, const chat::SessionInfo& info,
                           node::Permit permit) {
  if (info.was_renewed) {
    was_any_renewed_ = true;
  }
  if (!info.is_renewable) {
    return;
  }
  const auto status = node_.status();
  const bool is_fresh = status.as_of.age_ms && *status.as_of.age_ms <= kMaxStateAge_ms;
  // RenewSession may be proposed only if all members support it. There are two ways to know that:
  // - Normally, every member must have reported its support in a Hello.
  // - If this node has seen a renewed session, all members supported the command when that session was
  //   renewed. It is then enough to check the members that have sent a Hello since this node started, so that
  //   a member that never returns does not block renewals.
  const auto newest_supported_command =
      was_any_renewed_ ? status.newest_common_command_of_seen : status.newest_common_command;
  if (status.writable && is_fresh && newest_supported_command >= chat::RenewSession::kNumber) {
    node_.write(chat::RenewSession{{.account = info.account, .session = session}},
                Clock::now() + kRenewalTimeout,
                [permit = std::move(permit)](const base::Result<chat::CommandResult>&) {});
  }
}

}  // namespace parley::service
