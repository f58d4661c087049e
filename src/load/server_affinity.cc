#include "load/server_affinity.h"

#include <algorithm>

#include "base/ensure.h"

namespace parley::load {

ServerAffinity::ServerAffinity(std::size_t servers, client::SkipTimes skip)
    : servers_(servers, Server{.backoff = skip.initial}), skip_(skip) {
  base::ensure(servers > 0, "the load generator has at least one server");
}

std::size_t ServerAffinity::choose(std::size_t preferred, std::optional<std::size_t> avoid, Time now) {
  std::optional<std::size_t> soonest;
  for (std::size_t step = 0; step < servers_.size(); ++step) {
    const std::size_t index = (preferred + step) % servers_.size();
    if (index == avoid && servers_.size() > 1) {
      continue;
    }
    Server& server = servers_[index];
    if (server.is_healthy) {
      return index;
    }
    if (server.next_probe_at <= now) {
      server.next_probe_at =
          now + server.backoff;  // Keeps other calls away while this call probes the server.
      server.is_being_probed = true;
      return index;
    }
    if (!soonest || server.next_probe_at < servers_[*soonest].next_probe_at) {
      soonest = index;
    }
  }
  return *soonest;
}

void ServerAffinity::on_response(std::size_t server) {
  servers_[server].is_healthy = true;
  servers_[server].backoff = skip_.initial;
}

void ServerAffinity::on_failure(std::size_t server, Time now) {
  Server& entry = servers_[server];
  // Postpone the next probe only if the server was healthy until now, or if this is the first failure since a
  // probe started. Other failures, such as those of the calls that were in flight when the server failed,
  // must not double the backoff again.
  if (entry.is_healthy || entry.is_being_probed) {
    entry.next_probe_at = now + entry.backoff;
    entry.backoff = std::min(entry.backoff * 2, skip_.max);
  }
  entry.is_healthy = false;
  entry.is_being_probed = false;
}

}  // namespace parley::load
