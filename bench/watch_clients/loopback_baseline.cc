#include "bench/watch_clients/loopback_baseline.h"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <span>
#include <thread>
#include <vector>

#include "base/ensure.h"
#include "base/os/file_descriptor.h"

namespace parley::bench {
namespace {

constexpr std::size_t kEventBytes = 300;
constexpr std::size_t kRounds = 11;

std::chrono::nanoseconds thread_cpu_time() {
  timespec time{};
  ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

void read_events(int epoll, std::size_t count) {
  std::array<epoll_event, 256> ready{};
  std::array<char, kEventBytes> bytes{};
  while (count > 0) {
    const int ready_count = std::max(0, ::epoll_wait(epoll, ready.data(), ready.size(), -1));
    for (const epoll_event& event : std::span(ready).first(static_cast<std::size_t>(ready_count))) {
      base::ensure(::recv(event.data.fd, bytes.data(), bytes.size(), MSG_WAITALL) > 0, "cannot read");
      --count;
    }
  }
}

}  // namespace

FanOutTimes measure_loopback_fan_out(std::size_t connections) {
  const base::FileDescriptor listening(::socket(AF_INET, SOCK_STREAM, 0));
  const base::FileDescriptor epoll(::epoll_create1(0));
  sockaddr_in address{.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  const int on = 1;
  base::ensure(::setsockopt(listening.fd(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on) == 0 &&
                   ::bind(listening.fd(), generic, size) == 0 && ::listen(listening.fd(), 1) == 0 &&
                   ::getsockname(listening.fd(), generic, &size) == 0,
               "cannot listen on the loopback interface");
  std::vector<base::FileDescriptor> readers;
  std::vector<base::FileDescriptor> writers;
  while (readers.size() < connections) {
    const int reader = readers.emplace_back(::socket(AF_INET, SOCK_STREAM, 0)).fd();
    epoll_event event{.events = EPOLLIN, .data = {.fd = reader}};
    base::ensure(::connect(reader, generic, size) == 0 &&
                     writers.emplace_back(::accept(listening.fd(), nullptr, nullptr)).fd() >= 0 &&
                     ::epoll_ctl(epoll.fd(), EPOLL_CTL_ADD, reader, &event) == 0,
                 "cannot open a connection; check the limit on open files");
  }
  const std::array<char, kEventBytes> bytes{};
  std::array<FanOutTimes, kRounds> rounds;
  for (FanOutTimes& times : rounds) {
    std::jthread reading([&] {
      read_events(epoll.fd(), connections);
      times.reader_cpu = thread_cpu_time();
    });
    const auto cpu_before = thread_cpu_time();
    const auto began = std::chrono::steady_clock::now();
    for (const base::FileDescriptor& writer : writers) {
      base::ensure(::send(writer.fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL) > 0, "cannot write");
    }
    times.writer_cpu = thread_cpu_time() - cpu_before;
    reading.join();
    times.elapsed = std::chrono::steady_clock::now() - began;
  }
  std::ranges::sort(rounds, {}, &FanOutTimes::elapsed);
  return rounds[kRounds / 2];
}

}  // namespace parley::bench
