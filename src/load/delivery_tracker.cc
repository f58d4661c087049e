#include "load/delivery_tracker.h"

namespace parley::load {

StreamChecker::Verdict StreamChecker::check(std::uint64_t position, const std::string& sender,
                                            const std::string& recipient) {
  if (sender != account_ && recipient != account_) {
    return Verdict::foreign;
  }
  if (position <= last_position_) {
    return Verdict::repeated;
  }
  last_position_ = position;
  return Verdict::ok;
}

void DeliveryTracker::on_sent(std::uint64_t position, std::size_t expected_streams, Time started,
                              Time acknowledged) {
  Message& message = in_flight_[position];
  message.is_acknowledged = true;
  message.expected_streams = expected_streams;
  message.started = started;
  message.acknowledged = acknowledged;
  for (const Time at : message.early_arrivals) {
    from_send_.add(at - started);
  }
  message.early_arrivals = {};
  erase_if_complete(position);
}

void DeliveryTracker::on_event(std::uint64_t position, Time at) {
  ++events_;
  Message& message = in_flight_[position];
  ++message.seen;
  message.last_seen = at;
  if (!message.is_acknowledged) {
    message.early_arrivals.push_back(at);
    return;
  }
  from_send_.add(at - message.started);
  erase_if_complete(position);
}

void DeliveryTracker::erase_if_complete(std::uint64_t position) {
  const auto found = in_flight_.find(position);
  const Message& message = found->second;
  if (message.seen != message.expected_streams) {
    return;
  }
  if (message.expected_streams > 0) {
    from_send_to_last_.add(message.last_seen - message.started);
    // This duration is negative if all streams had the message before it was acknowledged. The histogram then
    // counts it as zero.
    from_ack_to_last_.add(message.last_seen - message.acknowledged);
  }
  in_flight_.erase(found);
}

std::uint64_t DeliveryTracker::missing() const {
  std::uint64_t missing = 0;
  for (const auto& [position, message] : in_flight_) {
    missing += message.is_acknowledged && message.expected_streams > message.seen
                   ? message.expected_streams - message.seen
                   : 0;
  }
  return missing;
}

void DeliveryTracker::reset_latencies() {
  from_send_ = {};
  from_send_to_last_ = {};
  from_ack_to_last_ = {};
}

}  // namespace parley::load
