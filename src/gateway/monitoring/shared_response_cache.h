// SharedResponseCache lets all scrapers of /metrics share one response body while the response budget is
// exhausted. A new body is stored at most once a second. The memory for unread responses therefore grows by
// only one body per second, even if many clients request /metrics and never read the response. Not
// thread-safe.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "gateway/http/exchange.h"

namespace parley::gateway {

class SharedResponseCache {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // Returns the cached body if it is less than a second old. Otherwise caches and returns `fresh`.
  [[nodiscard]] SharedBytes get_or_store(std::string fresh, Time now) {
    if (!cached_ || now >= expires_at_) {
      cached_ = std::make_shared<const std::string>(std::move(fresh));
      expires_at_ = now + kMaxAge;
    }
    return cached_;
  }

 private:
  static constexpr auto kMaxAge = std::chrono::seconds(1);

  SharedBytes cached_;
  Time expires_at_;
};

}  // namespace parley::gateway
