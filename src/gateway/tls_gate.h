// TlsGate: takes the new connections of a doorway through their handshakes. These cost milliseconds each on
// the thread that also hears the leader, so they take turns, and leave it every other two milliseconds.
// Private to gateway. Owned by: its doorway. The loop's thread alone.
#pragma once

#include <chrono>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "gateway/client_connection.h"

namespace parley::gateway {

class TlsGate : public std::enable_shared_from_this<TlsGate> {
 public:
  struct Ways {
    std::function<tls::Context()> context;
    // Each takes the place of the connection with that id.
    std::function<void(Accepted)> secured;
    std::function<void(Accepted, std::string_view first)> in_clear;  // `first` is still unread
  };
  TlsGate(ConnectionHome& home, Ways ways) : home_(home), ways_(std::move(ways)) {}

  [[nodiscard]] std::shared_ptr<ClientConnection> admit(Accepted accepted);
  // Into the log, once a minute at most.
  void tell_refused(const std::string& host, std::string_view why);

 private:
  class Arrival;

  // What is begun is ended first: in a crowd, all would otherwise get half way.
  void line_up(std::weak_ptr<Arrival> arrival, bool is_begun);
  void serve_after(std::chrono::milliseconds pause);
  void serve();

  ConnectionHome& home_;
  const Ways ways_;
  std::deque<std::weak_ptr<Arrival>> line_;
  bool is_serving_ = false;
  std::chrono::steady_clock::time_point quiet_until_;
  std::size_t untold_ = 0;
};

}  // namespace parley::gateway
