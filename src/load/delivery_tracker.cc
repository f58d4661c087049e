#include "load/delivery_tracker.h"

namespace parley::load {

StreamCheck::Verdict StreamCheck::judge(std::uint64_t position, const std::string& sender,
                                        const std::string& recipient) {
  if (sender != account_ && recipient != account_) {
    return Verdict::foreign;
  }
  if (position <= newest_) {
    return Verdict::repeated;
  }
  newest_ = position;
  return Verdict::good;
}

void Deliveries::on_sent(std::uint64_t position, std::size_t streams, Time begun, Time acknowledged) {
  Message& message = open_[position];
  message.is_sent = true;
  message.streams = streams;
  message.begun = begun;
  message.acknowledged = acknowledged;
  for (const Time at : message.early) {
    from_send_.add(at - begun);
  }
  message.early = {};
  forget_if_complete(position);
}

void Deliveries::on_event(std::uint64_t position, Time at) {
  ++events_;
  Message& message = open_[position];
  ++message.seen;
  message.last_seen = at;
  if (!message.is_sent) {
    message.early.push_back(at);
    return;
  }
  from_send_.add(at - message.begun);
  forget_if_complete(position);
}

void Deliveries::forget_if_complete(std::uint64_t position) {
  const auto found = open_.find(position);
  const Message& message = found->second;
  if (message.seen != message.streams) {
    return;
  }
  if (message.streams > 0) {
    from_send_to_last_.add(message.last_seen - message.begun);
    // The histogram counts this as zero if all streams had the message before it was acknowledged.
    from_answer_to_last_.add(message.last_seen - message.acknowledged);
  }
  open_.erase(found);
}

std::uint64_t Deliveries::missing() const {
  std::uint64_t missing = 0;
  for (const auto& [position, message] : open_) {
    missing += message.is_sent && message.streams > message.seen ? message.streams - message.seen : 0;
  }
  return missing;
}

void Deliveries::forget_latencies() {
  from_send_ = {};
  from_send_to_last_ = {};
  from_answer_to_last_ = {};
}

}  // namespace parley::load
