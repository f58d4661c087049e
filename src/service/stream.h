// Stream holds one server stream from its request to its end. The StreamHandle and the code that produces the
// responses share ownership of it. Thread-safe: a mutex serializes send() and finish(). Internal to
// src/service.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "node/api/chat_node.h"
#include "service/service_state.h"

namespace parley::service {

class Stream {
 public:
  Stream(std::shared_ptr<Service::State> state, std::shared_ptr<ReplyStream> out, CallContext context);
  ~Stream();
  Stream(const Stream&) = delete;
  Stream& operator=(const Stream&) = delete;

  [[nodiscard]] Service::State& service() const { return *state_; }
  // Moves the Authorization header out, so that an open stream does not keep it. Call this only once.
  [[nodiscard]] std::string take_authorization() { return std::move(authorization_); }
  [[nodiscard]] bool is_operator() const { return is_operator_; }
  [[nodiscard]] std::uint64_t connection_id() const { return connection_id_; }
  [[nodiscard]] node::Deadline deadline() const;  // Applies only to the work before the first response.

  // Sends a response, or returns false if the stream has ended. If the transport does not accept the
  // response, ends the stream with RESOURCE_EXHAUSTED and returns false.
  [[nodiscard]] bool send(std::string message);
  // Sends a response that may be lost. If the client is slow, this method drops the response. Unlike send(),
  // it never ends the stream.
  void send_unless_backlogged(std::string message);
  [[nodiscard]] std::size_t waiting_messages();
  void finish(const base::Error& status);

  // Takes ownership of the subscription that feeds this stream, and keeps it until close() is called. If the
  // stream is already closed, the subscription is cancelled at once.
  void hold_subscription(std::unique_ptr<node::Subscription> subscription);

  // Stops all output and cancels the subscription. It is called when the StreamHandle is destroyed. Must not
  // be called from inside send().
  void close();

 private:
  std::shared_ptr<Service::State> state_;
  std::string authorization_;
  const std::optional<node::Deadline> deadline_;
  const std::uint64_t connection_id_;
  std::mutex mutex_;  // Held during calls to out_, but never while a subscription is destroyed.
  std::shared_ptr<ReplyStream> out_;  // Null once the stream is finished or closed.
  std::unique_ptr<node::Subscription> subscription_;
  // While this flag is set, send() returns without taking mutex_. close() sets the flag before it waits for
  // the mutex. The mutex is not fair, so without the flag, a thread that calls send() for each event of a
  // long replay could keep close() waiting until the replay ends. Such a wait would stall consensus, because
  // close() runs on the network thread, which also drives Raft.
  std::atomic<bool> is_closed_ = false;
  const bool is_operator_;
};

}  // namespace parley::service
