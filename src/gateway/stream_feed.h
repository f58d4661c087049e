// StreamFeed: what the answer of a begun stream consists of, as it comes, and until when its client must have
// taken it. Private to gateway. Owned by: the connection's part that writes it. The gateway's thread alone.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>

#include "gateway/exchange.h"
#include "gateway/limits.h"
#include "gateway/outgoing.h"
#include "service/answer.h"

namespace parley::gateway {

class StreamFeed {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // `is_chunked`: chunks go out as HTTP/1.1 writes them, else their content alone.
  StreamFeed(StreamStart start, bool is_chunked, const GatewayLimits& limits, service::AnswerBudget& answers)
      : start_(std::move(start)), is_chunked_(is_chunked), limits_(limits), answers_(answers) {}
  ~StreamFeed();
  StreamFeed(const StreamFeed&) = delete;
  StreamFeed& operator=(const StreamFeed&) = delete;

  void keep(std::unique_ptr<service::StreamHandle> handle);

  // Adds what there is, up to a bound; nothing: it has ended, or more comes after the next wake-up.
  void fill(Outgoing& out);
  // Nothing comes after what fill() has given.
  [[nodiscard]] bool has_ended() const { return has_ended_; }
  [[nodiscard]] bool is_broken() const { return is_broken_; }
  [[nodiscard]] const Fields& trailers() const { return trailers_; }

  // Something was put into its queue. `is_blocked`: the client takes nothing now.
  void on_wake(bool is_blocked, Time now);
  // The client takes nothing for the moment; it has taken all.
  void on_blocked(Time now);
  void on_taken() { cut_off_at_.reset(); }

  // The client has had its time for the rest, or to hear why it was cut off.
  [[nodiscard]] bool is_late(Time now) const;
  // Its own deadline has come: told once, by on_deadline().
  [[nodiscard]] bool is_deadline(Time now) const { return start_.deadline && *start_.deadline <= now; }
  void on_deadline();

 private:
  // Its size; nothing: there is none.
  [[nodiscard]] std::optional<std::size_t> next(Outgoing& out);
  void add(Outgoing& out, SharedBytes chunk, service::AnswerCharge charge) const;

  StreamStart start_;
  const bool is_chunked_;
  const GatewayLimits& limits_;
  service::AnswerBudget& answers_;
  std::unique_ptr<service::StreamHandle> handle_;
  Fields trailers_;
  std::optional<Time> cut_off_at_;  // for a slow reader to take what is on its way, and to hear why it ends
  std::optional<Time> closed_at_;   // for the rest, once nothing more comes
  bool has_ended_ = false;
  bool is_broken_ = false;
};

}  // namespace parley::gateway
