// Lets a thread with long CPU-bound work yield to consensus and clients on a machine with few cores.
#pragma once

#include <sys/resource.h>
#include <unistd.h>

namespace parley::base {

// Lowers the scheduling priority of the calling thread, and of the threads that it starts later. Such a
// thread gets about a tenth of a core that another thread wants too. It must not hold locks that other
// threads wait for. An unprivileged process cannot undo this call.
inline void lower_thread_priority() {
  constexpr int kNiceness = 10;
  const auto thread = static_cast<id_t>(::gettid());
  ::setpriority(PRIO_PROCESS, thread, ::getpriority(PRIO_PROCESS, thread) + kNiceness);
}

}  // namespace parley::base
