#include "cli/process/mailbox.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <cstdint>
#include <utility>

#include "base/ensure.h"

namespace parley::cli {

Mailbox::Mailbox() : fd_(::eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC)) {
  base::ensure(fd_ >= 0, "eventfd() succeeds");
}

Mailbox::~Mailbox() { ::close(fd_); }

void Mailbox::post(Work work) {
  const std::scoped_lock lock(mutex_);
  if (closed_) {
    return;
  }
  work_.push_back(std::move(work));
  const std::uint64_t one = 1;
  const bool woken = ::write(fd_, &one, sizeof(one)) == static_cast<ssize_t>(sizeof(one));
  base::ensure(woken, "writing to the eventfd succeeds");
}

void Mailbox::run_all() {
  std::vector<Work> work;
  {
    const std::scoped_lock lock(mutex_);
    std::uint64_t count = 0;
    // Reset the eventfd. The read fails harmlessly if no task was posted since the last call.
    [[maybe_unused]] const ssize_t got = ::read(fd_, &count, sizeof(count));
    work.swap(work_);
  }
  for (const Work& task : work) {
    task();
  }
}

void Mailbox::close() {
  const std::scoped_lock lock(mutex_);
  closed_ = true;
}

}  // namespace parley::cli
