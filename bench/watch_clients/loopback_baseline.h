// Measures how long the kernel alone takes to send an event to many connections, as a baseline for watches.
#pragma once

#include <chrono>
#include <cstddef>

namespace parley::bench {

struct FanOutTimes {
  std::chrono::nanoseconds elapsed{};  // From the first write to the last read.
  std::chrono::nanoseconds writer_cpu{};
  std::chrono::nanoseconds reader_cpu{};
};

// Opens `connections` TCP connections over the loopback interface. In each of several rounds, one thread
// writes the bytes of a typical event to every connection, while another thread reads them with epoll.
// Returns the times of the round with the median elapsed time. Ends the process if a socket cannot be opened.
[[nodiscard]] FanOutTimes measure_loopback_fan_out(std::size_t connections);

}  // namespace parley::bench
