// The Target for RabbitMQ. An operation publishes a persistent message to a quorum queue, on the client's own
// channel, and ends when the broker confirms it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "peers/target.h"

namespace parley::bench {

// Creates the queue, with a replica on each of `servers`. The replica on the first server is the queue's
// leader. Returns an error message on failure.
[[nodiscard]] std::optional<std::string> declare_queue(const std::vector<std::string>& servers);

[[nodiscard]] TargetOrError make_rabbitmq_target(const TargetOptions& options);

}  // namespace parley::bench
