#include "backup_repository/parallel.h"

#include <algorithm>
#include <mutex>
#include <thread>
#include <vector>

namespace parley::backup_repository {

Result<void> for_each_in_parallel(std::size_t count, const std::function<Result<void>(std::size_t)>& work) {
  constexpr std::size_t kThreads = 4;
  std::mutex mutex;  // Guards `next` and `result`.
  std::size_t next = 0;
  Result<void> result;
  const auto run = [&] {
    for (std::unique_lock lock(mutex); next < count && result;) {
      const std::size_t index = next++;
      lock.unlock();
      auto done = work(index);
      lock.lock();
      if (result) {
        result = std::move(done);
      }
    }
  };
  std::vector<std::jthread> helpers;
  for (std::size_t i = 1; i < std::min(count, kThreads); ++i) {
    helpers.emplace_back(run);
  }
  run();
  helpers.clear();
  return result;
}

}  // namespace parley::backup_repository
