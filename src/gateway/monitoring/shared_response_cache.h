// SharedResponseCache lets all scrapers of /metrics share one response body while the budget for unread
// responses is exhausted. It keeps each body for one second. Clients that never read therefore hold one body
// per second between them, however many clients there are. Not thread-safe.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "gateway/http/exchange.h"

namespace parley::gateway {

class SharedPage {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // Returns the cached body if it is less than a second old. Otherwise caches and returns `fresh`.
  [[nodiscard]] SharedBytes take(std::string fresh, Time now) {
    if (!last_ || now >= good_until_) {
      last_ = std::make_shared<const std::string>(std::move(fresh));
      good_until_ = now + kGoodFor;
    }
    return last_;
  }

 private:
  static constexpr auto kGoodFor = std::chrono::seconds(1);

  SharedBytes last_;
  Time good_until_;
};

}  // namespace parley::gateway
