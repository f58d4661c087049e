// TcpClient runs a protocol's client over TCP. Its methods block, and only one thread may call them.
#pragma once

#include <functional>
#include <memory>
#include <optional>

#include "lab/net/tcp_settings.h"
#include "lab/protocol/protocol.h"

namespace parley::lab {

class TcpClient {
 public:
  TcpClient(const Protocol& protocol, TcpSettings settings);
  ~TcpClient();

  // Returns nullopt if the client gave up without a response.
  [[nodiscard]] std::optional<Response> execute(Request request);

  // Runs `task` on another thread, and keeps the client's heartbeats going until the task has returned.
  void run_during(const std::function<void()>& task);

  // Returns true if TcpSettings::on_problem has been invoked.
  [[nodiscard]] bool has_reported_problem() const;

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace parley::lab
