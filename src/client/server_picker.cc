#include "client/server_picker.h"

#include <algorithm>

#include "base/ensure.h"

namespace parley::client {

ServerPicker::ServerPicker(std::size_t count, std::size_t start, SkipTimes skip)
    : servers_(count), next_(count == 0 ? 0 : start % count), skip_(skip) {
  base::ensure(count > 0, "a client needs at least one server");
  for (Server& server : servers_) {
    server.next_skip = skip_.initial;
  }
}

std::size_t ServerPicker::pick(Time now, std::optional<std::size_t> avoid) {
  std::optional<std::size_t> soonest;
  for (std::size_t step = 0; step < servers_.size(); ++step) {
    const std::size_t index = (next_ + step) % servers_.size();
    if (index == avoid && servers_.size() > 1) {
      continue;
    }
    if (servers_[index].skipped_until <= now) {
      next_ = (index + 1) % servers_.size();
      return index;
    }
    if (!soonest || servers_[index].skipped_until < servers_[*soonest].skipped_until) {
      soonest = index;
    }
  }
  // If `avoid` is the only healthy server, it is a better choice than a server that failed recently.
  if (avoid && servers_[*avoid].skipped_until <= now) {
    return *avoid;
  }
  next_ = (*soonest + 1) % servers_.size();
  return *soonest;
}

void ServerPicker::record_failure(std::size_t server, Time now) {
  Server& entry = servers_[server];
  entry.skipped_until = now + entry.next_skip;
  entry.next_skip = std::min(entry.next_skip * 2, skip_.max);
}

void ServerPicker::record_success(std::size_t server) {
  servers_[server].skipped_until = Time{};
  servers_[server].next_skip = skip_.initial;
}

bool ServerPicker::any_healthy(Time now) const {
  return std::ranges::any_of(servers_, [now](const Server& entry) { return entry.skipped_until <= now; });
}

}  // namespace parley::client
