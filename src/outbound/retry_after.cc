#include "outbound/retry_after.h"

#include <curl/curl.h>

#include <algorithm>
#include <charconv>

namespace parley::outbound {

std::int64_t parse_retry_after(const std::string& header, std::int64_t now_unix_s) {
  constexpr std::int64_t kLongestWait_s = 8 * 86'400;
  std::int64_t wait_s = 0;
  const char* const end = header.data() + header.size();
  const auto [number_end, error] = std::from_chars(header.data(), end, wait_s);
  if (number_end != end) {
    const std::int64_t date_unix_s = curl_getdate(header.c_str(), nullptr);
    wait_s = date_unix_s < 0 ? 0 : date_unix_s - now_unix_s;
  } else if (error == std::errc::result_out_of_range && !header.starts_with('-')) {
    wait_s = kLongestWait_s;
  }
  return std::clamp<std::int64_t>(wait_s, 0, kLongestWait_s);
}

}  // namespace parley::outbound
