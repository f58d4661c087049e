// Lowers a thread's priority, so that its CPU-bound work does not delay Raft or clients if cores are scarce.
#pragma once

#include <sys/resource.h>
#include <unistd.h>

namespace parley::base {

// Adds `niceness` to the calling thread's nice value. Threads that this thread starts later inherit the
// value. On a CPU that is shared with a thread of normal priority, the calling thread gets a quarter of the
// CPU time at nice 5, and a tenth at nice 10. The calling thread must not hold locks that other threads wait
// for, because it would slow those threads down too. An unprivileged process cannot undo this call.
inline void lower_thread_priority(int niceness) {
  const auto thread = static_cast<id_t>(::gettid());
  ::setpriority(PRIO_PROCESS, thread, ::getpriority(PRIO_PROCESS, thread) + niceness);
}

}  // namespace parley::base
