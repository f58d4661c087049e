#include "load/server_affinity.h"

#include <algorithm>

#include "base/ensure.h"

namespace parley::load {

Homes::Homes(std::size_t servers, client::SkipTimes skip)
    : servers_(servers, Server{.pause = skip.first}), skip_(skip) {
  base::ensure(servers > 0, "a load has at least one server");
}

std::size_t Homes::choose(std::size_t home, std::optional<std::size_t> avoid, Time now) {
  std::optional<std::size_t> soonest;
  for (std::size_t step = 0; step < servers_.size(); ++step) {
    const std::size_t at = (home + step) % servers_.size();
    if (at == avoid && servers_.size() > 1) {
      continue;
    }
    Server& server = servers_[at];
    if (server.is_well) {
      return at;
    }
    if (server.try_at <= now) {
      server.try_at = now + server.pause;  // Keeps other calls away while this call probes the server.
      server.is_tried = true;
      return at;
    }
    if (!soonest || server.try_at < servers_[*soonest].try_at) {
      soonest = at;
    }
  }
  return *soonest;
}

void Homes::on_answer(std::size_t server) {
  servers_[server].is_well = true;
  servers_[server].pause = skip_.first;
}

void Homes::on_failure(std::size_t server, Time now) {
  Server& it = servers_[server];
  // Back off only for the first failure or a failed probe. Calls that were already in flight when the server
  // failed add no information.
  if (it.is_well || it.is_tried) {
    it.try_at = now + it.pause;
    it.pause = std::min(it.pause * 2, skip_.most);
  }
  it.is_well = false;
  it.is_tried = false;
}

}  // namespace parley::load
