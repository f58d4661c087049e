#include "node/apply/copy_pace.h"

#include <algorithm>
#include <chrono>

namespace parley::node {
namespace {

constexpr std::uint64_t kStatePageBytes = 4096;
constexpr std::int64_t kMaxPagesPerCopyStep = 256;  // 1 MiB, which takes 1 to 3 ms to copy.
constexpr std::uint64_t kMaxNewPagesPerCopyStep = 1024;
constexpr std::chrono::milliseconds kQuietCopyStepInterval{1};
constexpr std::chrono::milliseconds kBusyCopyStepInterval{8};
// While clients are writing, the copy advances by one page per this interval, which is about 20 MB/s.
constexpr std::chrono::microseconds kBusyCopyTimePerPage{200};
// The apply thread must commit its open transaction before it copies more pages, and frequent commits are
// slow. So each uncommitted entry postpones the next copy step by this long: the busier the node is, the less
// often the copy forces a commit. The extra delay ends at the latest when the Applier commits anyway, because
// the transaction has been open for too long (see Applier::transaction_age_limit()).
constexpr std::chrono::microseconds kCopyDelayPerEntry{250};

}  // namespace

SteadyTime CopyPace::next_step(std::uint64_t uncommitted_entries) const {
  return next_step_ + kCopyDelayPerEntry * static_cast<std::int64_t>(uncommitted_entries);
}

int CopyPace::begin_step(bool is_busy, std::uint64_t state_bytes, SteadyTime now) {
  const std::int64_t pages =
      is_busy ? std::clamp<std::int64_t>((now - last_step_) / kBusyCopyTimePerPage, 1, kMaxPagesPerCopyStep)
              : kMaxPagesPerCopyStep;
  // Also copy as many pages as the state has gained. Otherwise a state that grows fast could stay ahead of
  // its copy forever. A sudden large gain is spread over several steps.
  const std::uint64_t new_pages = std::min(
      (std::max(state_bytes, state_bytes_) - state_bytes_) / kStatePageBytes, kMaxNewPagesPerCopyStep);
  state_bytes_ += new_pages * kStatePageBytes;
  last_step_ = now;
  next_step_ = now + (is_busy ? kBusyCopyStepInterval : kQuietCopyStepInterval);
  return static_cast<int>(pages) + static_cast<int>(new_pages);
}

}  // namespace parley::node
