// ClientConnection: one connection of a client, whatever it speaks, as the gateway sees it; and what
// connections need of their gateway. Private to gateway. Owned by: the gateway's list, and whatever waits for
// its socket. The gateway's thread alone.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string_view>

#include "gateway/exchange.h"
#include "gateway/limits.h"
#include "gateway/loop.h"
#include "gateway/socket.h"
#include "service/answer.h"

namespace parley::gateway {

class ClientConnection {
 public:
  using Time = std::chrono::steady_clock::time_point;

  virtual ~ClientConnection() = default;
  virtual void close() = 0;
  // Takes no further request, and closes when all are answered.
  virtual void drain() = 0;
  // Something takes too long: on_due() cuts it off.
  [[nodiscard]] virtual bool is_due(Time now) const = 0;
  virtual void on_due(Time now) = 0;
};

// What a connection speaks, as its first bytes tell. What is none of these is taken for HTTP/1.1.
enum class Speech : std::uint8_t { http1, http2, node };

// What is known of a connection from its beginning.
struct Accepted {
  std::uint64_t id = 0;
  std::unique_ptr<Socket> socket;
  bool is_operator = false;  // it came over the admin socket
};

// What connections need of their gateway, and count there. Outlives them.
struct ConnectionHome {
  GatewayLimits limits;
  Loop& loop;
  RequestHandler& handler;
  std::span<char> scratch;                  // what is read now; nobody keeps it
  std::function<void(std::uint64_t)> gone;  // drops the connection of this id from the list
  // Its first bytes are not those of HTTP/1.1: somebody else takes its place.
  std::function<void(Accepted, Speech, std::string_view first)> hand_over;
  std::shared_ptr<service::AnswerBudget> answers;
  bool is_draining = false;           // no further request on any connection
  std::size_t coming_body_bytes = 0;  // of requests that are coming in
  std::size_t streams = 0;
  std::size_t unread_answers = 0;  // over HTTP/2
  std::uint64_t bytes_read = 0;
  std::uint64_t bytes_written = 0;
  std::map<unsigned, std::uint64_t> answers_by_status;

  // So much more of a body has come; what is there counts, not what was announced: a word costs a client
  // nothing. False: it is too much together with all others.
  [[nodiscard]] bool count_body(std::size_t& counted_bytes, std::size_t size_bytes) {
    coming_body_bytes += size_bytes - counted_bytes;
    counted_bytes = size_bytes;
    return coming_body_bytes <=
           limits.max_coming_body_bytes * (size_bytes <= limits.small_body_bytes ? 2 : 1);
  }
  void release_body(std::size_t& counted_bytes) {
    coming_body_bytes -= counted_bytes;
    counted_bytes = 0;
  }
};

// Of what nobody has charged yet, with what is left of the budget; without room something smaller is
// answered.
void charge_answer(Response& response, service::AnswerBudget& answers);

}  // namespace parley::gateway
