// Sets the thread name that debuggers and `top -H` show.
#pragma once

#include <pthread.h>

namespace parley::node {

// Names the calling thread. `name` may have at most 15 characters.
inline void set_thread_name(const char* name) { pthread_setname_np(pthread_self(), name); }

}  // namespace parley::node
