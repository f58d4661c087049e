// WatchStream is a lightweight watch of one account, for load tests. It uses Connect streaming over HTTP/1.1
// with protobuf. When a connection fails, it resumes at another node from its last position. Used only on the
// thread that runs its io_context.
#pragma once

#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "http_client/exchange.h"
#include "load/delivery_tracker.h"
#include "load/endpoints.h"
#include "parley/v1/api.pb.h"
#include "tls/context.h"

namespace parley::load {

// Receives the notifications of WatchStream objects, on the thread that runs their io_context.
class StreamObserver {
 public:
  virtual ~StreamObserver() = default;
  // Called for the first response on each connection. `is_first` is true if no node has served this stream
  // before.
  virtual void on_served(bool is_first) = 0;
  // Called for each chat message that the stream receives and its StreamChecker accepts.
  virtual void on_event(std::uint64_t position) = 0;
  // Called for each chat message that the stream's StreamChecker rejects, because the message is a duplicate,
  // is out of order, or belongs to other accounts.
  virtual void on_unexpected_event(StreamChecker::Verdict verdict) = 0;
  // Called when a connection fails. `was_served` is false if the node had sent no response on it yet.
  virtual void on_lost(bool was_served, const std::string& reason) = 0;
  virtual void on_resync() = 0;
};

struct StreamTarget {
  std::vector<Endpoints> servers;
  std::string account;
  std::string token;
  std::chrono::milliseconds silence_limit{0};
  std::optional<tls::Context> tls;       // If unset, connections are not encrypted.
  std::vector<base::Address> tls_names;  // With TLS, the name that each server's certificate must match.
};

class WatchStream {
 public:
  WatchStream(boost::asio::io_context& loop, StreamObserver& observer, StreamTarget target,
              std::uint32_t seed);

  // Connects to the node with the index `server` in StreamTarget::servers. Whenever a connection fails or
  // ends, the stream tries a random other server after a random pause.
  void start(std::size_t server);
  void stop();

 private:
  [[nodiscard]] http_client::Request build_request() const;
  void open_connection();
  // Drops the connection if nothing arrives within `silence_limit` from now, not even a heartbeat.
  void restart_silence_timer();
  // Advances the HTTP exchange, handles the events that have arrived, and waits for the socket again.
  void advance();
  void advance_when_ready();
  // Handles all complete envelopes that have arrived. If an envelope ends the stream or cannot be parsed,
  // this method calls fail_over() and returns false.
  [[nodiscard]] bool parse_envelopes();
  void handle_response(const v1::WatchResponse& response);
  void fail_over(const std::string& reason);

  StreamObserver& observer_;
  const StreamTarget target_;
  boost::asio::ip::tcp::socket socket_;
  std::optional<http_client::Exchange> exchange_;
  boost::asio::steady_timer timer_;  // Times either the silence limit or the pause before reconnecting.
  std::minstd_rand random_;
  std::size_t server_ = 0;
  std::uint64_t generation_ = 0;  // Changes with each connection, so that stale callbacks can be ignored.
  bool stopped_ = false;
  bool served_ = false;
  bool was_ever_served_ = false;
  std::string envelopes_;  // The part of the response body that does not form a complete envelope yet.
  std::optional<std::uint64_t> position_;
  std::string cluster_id_;
  StreamChecker checker_;
};

}  // namespace parley::load
