// Implements node::CoreThread on the network thread's event loop. An iteration of the core loop runs after
// the ready sockets have been read, and the messages that it produces are written before the event loop
// sleeps. The replica owns the object that make_core_on_event_loop() returns, and must stop before the event
// loop does.
#pragma once

#include <memory>

#include "gateway/net/event_loop.h"
#include "node/core/core_thread.h"

namespace parley::gateway {

[[nodiscard]] std::shared_ptr<node::CoreThread> make_core_on_event_loop(std::shared_ptr<EventLoop> loop);

}  // namespace parley::gateway
