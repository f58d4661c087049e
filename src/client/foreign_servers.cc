#include "client/foreign_servers.h"

#include <algorithm>

#include "base/ensure.h"

namespace parley::client {

void ForeignServers::record_failure(std::size_t server, const AttemptError& attempt) {
  if (attempt.is_foreign) {
    errors_.insert_or_assign(server, attempt.error);
  } else {
    errors_.erase(server);
  }
}

const base::Error* ForeignServers::find_error(std::size_t server) const {
  const auto found = errors_.find(server);
  return found == errors_.end() ? nullptr : &found->second;
}

AttemptError ForeignServers::final_error() const {
  base::ensure(!errors_.empty(), "final_error() requires at least one foreign server");
  const auto node = std::ranges::find_if(
      errors_, [](const auto& entry) { return entry.second.reason != kNoClientPortReason; });
  return {.error = (node == errors_.end() ? errors_.begin() : node)->second, .delivery = Delivery::answered};
}

}  // namespace parley::client
