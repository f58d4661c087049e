// Doorway: the addresses where connections come in, and all that came in there: it takes them, tells what
// they speak by their first bytes, and ends those that take too long. Private to gateway. Owned by: whoever
// answers there. The loop's thread alone, but for listen() before begin().
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "base/address.h"
#include "gateway/client_connection.h"
#include "gateway/encryption.h"
#include "gateway/limits.h"
#include "gateway/loop.h"
#include "gateway/metrics.h"
#include "service/answer.h"

namespace parley::gateway {

class Doorway {
 public:
  struct Options {
    GatewayLimits limits;
    std::shared_ptr<service::AnswerBudget> answers;
    // Who comes with the greeting of a node; none: it is refused. With it, TLS is that of peers.
    std::function<void(std::unique_ptr<Socket>, std::string_view first)> on_node;
    Encryption encryption;  // of all but the admin socket
  };
  Doorway(Loop& loop, RequestHandler& handler, Options options);
  ~Doorway();
  Doorway(const Doorway&) = delete;
  Doorway& operator=(const Doorway&) = delete;

  // The port, which the system chooses where 0 is wanted. The error says why it cannot listen.
  [[nodiscard]] std::expected<std::uint16_t, std::string> listen(const base::Address& address);
  // Connections are taken from now on.
  void begin();

  // `listening`: a socket for operators alone, taken over.
  void open_admin(int listening);
  void close_admin();

  void use_budget(std::shared_ptr<service::AnswerBudget> answers);
  [[nodiscard]] HttpCounts counts() const;

  // Takes no more, lets what is being answered end, and calls then; at once, if there is nothing.
  void drain(std::function<void()> all_gone);
  void close_all();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace parley::gateway
