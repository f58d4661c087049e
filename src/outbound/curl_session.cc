#include "outbound/curl_session.h"

#include "outbound/transfer.h"

namespace parley::outbound {

Result CurlSession::perform(const Request& request, const Destination& destination,
                            std::chrono::steady_clock::time_point deadline, const std::stop_token& stop) {
  for (Destination remaining = destination;; remaining.addresses.erase(remaining.addresses.begin())) {
    Transfer transfer(request, remaining, proxy_, deadline);
    Result result = transfer.take_result(run_until_done(transfer.handle(), stop));
    if (stop.stop_requested() || !transfer.may_try_next_address(result)) {
      return result;
    }
  }
}

CURLcode CurlSession::run_until_done(CURL* transfer, const std::stop_token& stop) {
  constexpr int kLongestWait_ms = 1'000;
  if (curl_multi_add_handle(multi_.get(), transfer) != CURLM_OK) {
    return CURLE_FAILED_INIT;
  }
  const std::stop_callback wake_on_stop(stop, [this] { curl_multi_wakeup(multi_.get()); });
  int running = 1;
  while (!stop.stop_requested() && curl_multi_perform(multi_.get(), &running) == CURLM_OK && running > 0) {
    curl_multi_poll(multi_.get(), nullptr, 0, kLongestWait_ms, nullptr);
  }
  int queued_messages = 0;
  const CURLMsg* const done = curl_multi_info_read(multi_.get(), &queued_messages);
  const CURLcode unfinished = stop.stop_requested() ? CURLE_ABORTED_BY_CALLBACK : CURLE_FAILED_INIT;
  const CURLcode code = done != nullptr ? done->data.result : unfinished;
  curl_multi_remove_handle(multi_.get(), transfer);
  return code;
}

}  // namespace parley::outbound
