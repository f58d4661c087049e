// Measures how long the kernel alone takes to send an event to many connections, as a baseline for watches.
#pragma once

#include <chrono>
#include <cstddef>

namespace parley::bench {

// Opens `connections` TCP connections over the loopback interface. One thread then writes the bytes of a
// typical event to each, while another thread reads them with epoll. Returns the median time, over several
// rounds, from the first write to the last read. Ends the process if a socket cannot be opened.
[[nodiscard]] std::chrono::nanoseconds measure_loopback_fan_out(std::size_t connections);

}  // namespace parley::bench
