// StreamFeed moves the messages of a streaming response from its outbox to the connection's output queue. It
// also tracks the deadlines by which the client must have read them. HTTP/1.1 and HTTP/2 both use it. Used
// only on the network thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "gateway/http/exchange.h"
#include "gateway/http/output_queue.h"
#include "gateway/net/gateway_limits.h"
#include "service/limits/response_budget.h"

namespace parley::gateway {

class StreamFeed {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // A stream's encoded messages are framed as HTTP/1.1 chunks, whichever protocol the connection uses.
  // Unless `is_chunked` is true, the feed strips that framing.
  StreamFeed(StreamStart start, bool is_chunked, const GatewayLimits& limits,
             service::ResponseBudget& response_budget)
      : outbox_(std::move(start.outbox)),
        encode_(std::move(start.encode)),
        encode_end_(std::move(start.encode_end)),
        deadline_(start.deadline),
        is_chunked_(is_chunked),
        limits_(limits),
        response_budget_(response_budget) {}
  ~StreamFeed();
  StreamFeed(const StreamFeed&) = delete;
  StreamFeed& operator=(const StreamFeed&) = delete;

  void set_stream_handle(std::unique_ptr<service::StreamHandle> handle);

  // Moves waiting messages to `out`, up to a size limit. If it adds nothing, the stream has either ended or
  // will have more after the next wake-up.
  void fill(OutputQueue& out);
  // Returns true once fill() has produced the stream's last bytes.
  [[nodiscard]] bool has_ended() const { return has_ended_; }
  [[nodiscard]] bool is_truncated() const { return is_truncated_; }
  [[nodiscard]] const Fields& trailers() const { return trailers_; }

  // Called when the outbox has new content. `is_blocked` is true if the client is not accepting data now.
  void on_wake(bool is_blocked, Time now);
  // The connection calls on_blocked() when it cannot write more for now, and on_drained() when it has written
  // all output.
  void on_blocked(Time now);
  void on_drained() { cut_off_deadline_.reset(); }

  // If a client reads too slowly, its stream is *cut off*: the stream ends with an error. Once a stream has
  // finished or was cut off, the client has limited time to read the remaining data. Returns true if that
  // time has run out. The connection then aborts the stream. Downloads are exempt: the connection aborts a
  // download only if it makes no progress.
  [[nodiscard]] bool is_client_too_slow(Time now) const;
  // Returns true if the call's own deadline has passed. on_deadline() then ends the stream with
  // DEADLINE_EXCEEDED and clears the deadline.
  [[nodiscard]] bool has_deadline_passed(Time now) const { return deadline_ && *deadline_ <= now; }
  void on_deadline();

 private:
  // Moves the next message to `out` and returns its size. Returns nullopt if no message is waiting.
  [[nodiscard]] std::optional<std::size_t> move_next_message(OutputQueue& out);
  void add(OutputQueue& out, SharedBytes chunk, service::ResponseCharge charge) const;

  // The next four fields come from the StreamStart. Its `head` is not kept, because it is already sent.
  const std::shared_ptr<service::Outbox> outbox_;
  const std::function<SharedBytes(std::string)> encode_;
  const std::function<StreamEnd(const base::Error&)> encode_end_;
  std::optional<node::Deadline> deadline_;
  const bool is_chunked_;
  const GatewayLimits& limits_;
  service::ResponseBudget& response_budget_;
  std::unique_ptr<service::StreamHandle> handle_;
  Fields trailers_;
  // By this time, a client that was cut off for reading too slowly must have read the pending output.
  std::optional<Time> cut_off_deadline_;
  // Once no further messages will be added to the outbox, the client must read the rest of the stream by this
  // time.
  std::optional<Time> drain_deadline_;
  bool has_ended_ = false;
  bool is_truncated_ = false;
};

}  // namespace parley::gateway
