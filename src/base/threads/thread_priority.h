// Lets a thread with long CPU-bound work yield to consensus and clients on a machine with few cores.
#pragma once

#include <sys/resource.h>
#include <unistd.h>

namespace parley::base {

// Adds `niceness` to that of the calling thread, and of the threads that it starts later. Of a core that a
// normal thread wants too, such a thread gets a quarter with niceness 5, and a tenth with niceness 10. It
// must not hold locks that other threads wait for. An unprivileged process cannot undo this call.
inline void lower_thread_priority(int niceness) {
  const auto thread = static_cast<id_t>(::gettid());
  ::setpriority(PRIO_PROCESS, thread, ::getpriority(PRIO_PROCESS, thread) + niceness);
}

}  // namespace parley::base
