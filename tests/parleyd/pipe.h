// Pipe wraps a POSIX pipe whose reading end the test controls, so that the test can simulate a blocked
// stderr. One thread may write while another reads.
#pragma once

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <csignal>
#include <string>
#include <string_view>

#include "base/ensure.h"

namespace parley::testing {

class Pipe {
 public:
  Pipe() {
    base::ensure(::pipe2(ends_.data(), O_CLOEXEC) == 0, "a pipe can be created");
    std::signal(SIGPIPE, SIG_IGN);  // A writer thread may still write after the test has closed the pipe.
  }
  ~Pipe() {
    ::close(ends_[0]);
    close_write_end();
  }
  Pipe(const Pipe&) = delete;
  Pipe& operator=(const Pipe&) = delete;

  [[nodiscard]] int write_fd() const { return ends_[1]; }
  void close_write_end() {
    if (ends_[1] >= 0) {
      ::close(ends_[1]);
      ends_[1] = -1;
    }
  }

  // Writes filler bytes until the pipe is full. The read methods skip these bytes.
  void fill() {
    const std::string page(4096, '.');
    set_blocking(false);
    for (const std::size_t size : {page.size(), std::size_t{1}}) {
      ssize_t written = 0;
      while ((written = ::write(write_fd(), page.data(), size)) > 0) {
        filler_bytes_ += static_cast<std::size_t>(written);
      }
    }
    set_blocking(true);
  }

  void set_blocking(bool blocking) const {
    const int flags = ::fcntl(write_fd(), F_GETFL);
    ::fcntl(write_fd(), F_SETFL, blocking ? flags & ~O_NONBLOCK : flags | O_NONBLOCK);
  }

  // Reads until the text ends with `suffix` or all writing ends are closed, and returns the text. Fails the
  // test if no byte arrives for two minutes.
  std::string read_until(std::string_view suffix) {
    constexpr int kTimeout_ms = 120'000;
    std::string text;
    std::array<char, 4096> part{};
    pollfd reading{.fd = ends_[0], .events = POLLIN, .revents = 0};
    while (suffix.empty() || !text.ends_with(suffix)) {
      if (::poll(&reading, 1, kTimeout_ms) != 1) {
        ADD_FAILURE() << "no more bytes arrived while waiting for \"" << suffix << '"';
        break;
      }
      const ssize_t size = ::read(ends_[0], part.data(), part.size());
      if (size <= 0) {
        break;
      }
      const std::size_t skipped = std::min(filler_bytes_, static_cast<std::size_t>(size));
      filler_bytes_ -= skipped;
      text.append(part.data() + skipped, static_cast<std::size_t>(size) - skipped);
    }
    return text;
  }
  std::string read_until_closed() { return read_until({}); }

 private:
  std::array<int, 2> ends_{-1, -1};
  std::size_t filler_bytes_ = 0;
};

}  // namespace parley::testing
