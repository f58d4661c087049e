// The loop's thread as the node's core thread: the core turns when all sockets that were ready have been
// read, and what it says leaves before anything is waited for. Owned by: the replica, which ends before the
// loop.
#pragma once

#include <memory>

#include "gateway/loop.h"
#include "node/core_thread.h"

namespace parley::gateway {

[[nodiscard]] std::shared_ptr<node::CoreThread> core_on_loop(std::shared_ptr<Loop> loop);

}  // namespace parley::gateway
