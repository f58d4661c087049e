// ResponseBudget limits the memory held by responses that clients have not read yet, in both unary calls and
// streams. Without a limit, a client that sends requests and never reads could exhaust the node's memory.
// Responses to writes are also counted separately, and a write is refused only if that separate count reaches
// the limit. Unread responses to reads and streams therefore cannot block other clients' writes.
//
// The output buffer of a blocked HTTP/2 connection counts against the budget, but is never refused. Apart
// from those buffers, the total is limited to the sum of these four amounts:
//
// - The budget, `max_bytes`. A response to a read is discarded if it does not fit.
// - A reserve of 256 MiB for streams. Until the reserve is used up, each stream may hold 20 KiB of queued
//   responses and another 20 KiB that are being written to its socket.
// - 2 KiB for each stream (1 KiB queued and 1 KiB being written). A stream may always hold this much, so that
//   heartbeats and short events still reach the clients that keep reading.
// - Another `max_bytes` for the responses to writes. Writes that are already in progress when this limit is
//   reached still get their responses, which come on top.
//
// A ResponseCharge travels with the bytes that it accounts for, and returns their share to the budget when
// they have been written or discarded. ResponseBudget is thread-safe, and its charges keep it alive.
#pragma once

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>

namespace parley::service {

class ResponseBudget;

// Counts a number of bytes against the budget until this object is destroyed.
class ResponseCharge {
 public:
  ResponseCharge() = default;
  ~ResponseCharge() { release(); }
  ResponseCharge(const ResponseCharge&) = delete;
  ResponseCharge& operator=(const ResponseCharge&) = delete;
  ResponseCharge(ResponseCharge&& other) noexcept
      : budget_(std::move(other.budget_)),
        bytes_(std::exchange(other.bytes_, 0)),
        is_write_(other.is_write_) {}
  ResponseCharge& operator=(ResponseCharge&& other) noexcept {
    if (this != &other) {
      release();
      budget_ = std::move(other.budget_);
      bytes_ = std::exchange(other.bytes_, 0);
      is_write_ = other.is_write_;
    }
    return *this;
  }

  [[nodiscard]] std::size_t bytes() const { return bytes_; }
  // Raises the charge to `bytes`, for a response that grew when it was re-encoded. Returns false if the
  // increase leaves the budget exhausted. The charge is raised in either case.
  [[nodiscard]] inline bool raise_to(std::size_t bytes);
  // Raises the charge to `bytes`, for data that a stream is about to write. Returns false, and leaves the
  // charge unchanged, if `bytes` exceeds what a single stream may hold now (see
  // ResponseBudget::try_charge_queued()).
  [[nodiscard]] inline bool raise_queued_to(std::size_t bytes);

 private:
  friend class ResponseBudget;
  ResponseCharge(std::shared_ptr<ResponseBudget> budget, std::size_t bytes, bool is_write)
      : budget_(std::move(budget)), bytes_(bytes), is_write_(is_write) {}
  inline void raise(std::size_t bytes);
  inline void release();

  std::shared_ptr<ResponseBudget> budget_;
  std::size_t bytes_ = 0;
  bool is_write_ = false;
};

class ResponseBudget : public std::enable_shared_from_this<ResponseBudget> {
 public:
  explicit ResponseBudget(std::size_t max_bytes) : max_bytes_(max_bytes) {}

  // Returns the total size of the charged responses of all three kinds: to reads, to streams and to writes.
  [[nodiscard]] std::size_t used_bytes() const { return used_bytes_.load(std::memory_order_relaxed); }
  // Returns true if a new write (or a new read, if `for_write` is false) must be refused.
  [[nodiscard]] bool is_exhausted(bool for_write) const {
    return (for_write ? write_bytes_.load(std::memory_order_relaxed) : used_bytes()) >= max_bytes_;
  }

  // These two functions always succeed, even beyond the budget. They are for responses that must be sent.
  [[nodiscard]] ResponseCharge charge(std::size_t size_bytes) { return charge(size_bytes, false); }
  [[nodiscard]] ResponseCharge charge_write(std::size_t size_bytes) { return charge(size_bytes, true); }

  // Charges the response to a read, or returns nullopt if it does not fit. The last quarter of the budget is
  // reserved for small responses.
  [[nodiscard]] std::optional<ResponseCharge> try_charge_read(std::size_t size_bytes) {
    auto charged = charge(size_bytes);
    const std::size_t limit = size_bytes <= kSmallResponseBytes ? max_bytes_ : max_bytes_ - max_bytes_ / 4;
    if (used_bytes() > limit) {
      return std::nullopt;
    }
    return charged;
  }

  // Charges a response that is about to enter a stream's queue. The queue already holds `held_bytes`. Returns
  // nullopt if the response does not fit, in which case the caller cuts off the stream. A response may have a
  // further part that it shares with other streams, and `shared_bytes` is the size of that part. The shared
  // part is not charged here, but counts towards what this stream holds.
  //
  // The response fits if the stream's new total is within at least one of these limits:
  // - kGuaranteedStreamBytes.
  // - A sixteenth of the free budget. As the budget fills, the streams that hold the most are therefore cut
  //   off first, and memory remains for the others.
  // - kStreamShareOfReserveBytes, while the reserve for streams (kStreamReserveBytes) has space. The last
  //   quarter of the reserve is only for streams with an empty queue. While that quarter is in use, a stream
  //   that already holds more than kGuaranteedStreamBytes is cut off at its next response, which may be a
  //   heartbeat.
  [[nodiscard]] std::optional<ResponseCharge> try_charge_queued(std::size_t size_bytes,
                                                                std::size_t held_bytes,
                                                                std::size_t shared_bytes = 0) {
    const std::size_t reserve_bytes = held_bytes == 0 ? kStreamReserveBytes : kStreamReserveBytes / 4 * 3;
    if (!may_stream_hold(held_bytes + shared_bytes + size_bytes + kOverheadBytes, reserve_bytes)) {
      return std::nullopt;
    }
    return charge(size_bytes);
  }

 private:
  friend class ResponseCharge;
  static constexpr std::size_t kOverheadBytes = 128;  // Bookkeeping memory per response.
  static constexpr std::size_t kSmallResponseBytes = 16UL * 1024;
  static constexpr std::size_t kStreamReserveBytes = 256UL * 1024 * 1024;
  // The most that one stream may queue by using the reserve. This amount is enough for one chat message of
  // the maximum size.
  static constexpr std::size_t kStreamShareOfReserveBytes = 20UL * 1024;
  static constexpr std::size_t kGuaranteedStreamBytes = 1024;

  [[nodiscard]] ResponseCharge charge(std::size_t size_bytes, bool is_write) {
    const std::size_t bytes = size_bytes + kOverheadBytes;
    add(bytes, is_write);
    return {shared_from_this(), bytes, is_write};
  }
  [[nodiscard]] bool may_stream_hold(std::size_t bytes, std::size_t reserve_bytes) const {
    const std::size_t free_bytes = max_bytes_ - std::min(max_bytes_, used_bytes());
    if (bytes <= kGuaranteedStreamBytes || bytes <= free_bytes / 16) {
      return true;
    }
    // Responses to writes have a budget of their own, and must not use up the reserve. used_bytes() includes
    // those responses, so the limit below is raised by their size.
    const std::size_t write_bytes = write_bytes_.load(std::memory_order_relaxed);
    return bytes <= kStreamShareOfReserveBytes &&
           used_bytes() + bytes <= max_bytes_ + reserve_bytes + write_bytes;
  }
  void add(std::size_t bytes, bool is_write) {
    used_bytes_.fetch_add(bytes, std::memory_order_relaxed);
    if (is_write) {
      write_bytes_.fetch_add(bytes, std::memory_order_relaxed);
    }
  }
  void subtract(std::size_t bytes, bool is_write) {
    used_bytes_.fetch_sub(bytes, std::memory_order_relaxed);
    if (is_write) {
      write_bytes_.fetch_sub(bytes, std::memory_order_relaxed);
    }
  }

  const std::size_t max_bytes_;
  std::atomic<std::size_t> used_bytes_{0};
  std::atomic<std::size_t> write_bytes_{0};  // The part of used_bytes_ that belongs to writes.
};

bool ResponseCharge::raise_to(std::size_t bytes) {
  if (!budget_ || bytes <= bytes_) {
    return true;
  }
  raise(bytes);
  return !budget_->is_exhausted(false);
}

bool ResponseCharge::raise_queued_to(std::size_t bytes) {
  if (!budget_ || bytes <= bytes_) {
    return true;
  }
  if (!budget_->may_stream_hold(bytes, ResponseBudget::kStreamReserveBytes)) {
    return false;
  }
  raise(bytes);
  return true;
}

void ResponseCharge::raise(std::size_t bytes) {
  budget_->add(bytes - bytes_, is_write_);
  bytes_ = bytes;
}

void ResponseCharge::release() {
  if (budget_) {
    budget_->subtract(bytes_, is_write_);
  }
}

// A serialized response with its charge, which is the response's share of the response budget. An
// EncodedResponse converts implicitly to and from a plain string, which has no charge.
struct EncodedResponse {
  // NOLINTNEXTLINE(google-explicit-constructor)
  EncodedResponse(std::string initial_bytes, ResponseCharge initial_charge = {})
      : bytes(std::move(initial_bytes)), charge(std::move(initial_charge)) {}
  // NOLINTNEXTLINE(google-explicit-constructor)
  operator std::string() && { return std::move(bytes); }

  std::string bytes;
  ResponseCharge charge;
};

}  // namespace parley::service
