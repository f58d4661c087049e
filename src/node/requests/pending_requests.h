// Defines the requests that are in progress inside a node: writes, reads, forwarded calls and admin
// operations. It also defines the permits that limit the number of writes, reads and calls (P6). A request
// that has a permit holds it until the request is destroyed. A request is moved from one stage of processing
// to the next, and is never shared between threads.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "base/payload.h"
#include "node/api/chat_node.h"
#include "node/util/boot_time.h"
#include "node/util/steady_time.h"
#include "raft/types.h"

namespace parley::node {

// A non-blocking counting semaphore that limits the work in progress. Thread-safe.
class Permits {
 public:
  explicit Permits(std::size_t capacity) : capacity_(capacity) {}
  Permits(const Permits&) = delete;
  Permits& operator=(const Permits&) = delete;

  // Acquires all `count` permits if at least one is free, so in_use() can exceed the capacity. This lets work
  // that needs several permits, such as a frame of peer messages, be accepted as a whole.
  [[nodiscard]] bool try_acquire(std::size_t count = 1) {
    if (in_use_.fetch_add(count, std::memory_order_relaxed) < capacity_) {
      return true;
    }
    in_use_.fetch_sub(count, std::memory_order_relaxed);
    return false;
  }
  void release(std::size_t count = 1) { in_use_.fetch_sub(count, std::memory_order_relaxed); }
  [[nodiscard]] std::size_t in_use() const { return in_use_.load(std::memory_order_relaxed); }
  [[nodiscard]] std::size_t capacity() const { return capacity_; }

 private:
  const std::size_t capacity_;
  std::atomic<std::size_t> in_use_{0};
};

// Holds one or more permits, and releases them when it is destroyed.
class Permit {
 public:
  Permit() = default;
  // Returns nullopt if no permit is free.
  [[nodiscard]] static std::optional<Permit> try_acquire(const std::shared_ptr<Permits>& permits,
                                                         std::size_t count = 1) {
    if (!permits->try_acquire(count)) {
      return std::nullopt;
    }
    return Permit(permits, count);
  }
  Permit(Permit&& other) noexcept : permits_(std::move(other.permits_)), count_(other.count_) {}
  Permit& operator=(Permit&& other) noexcept {
    std::swap(permits_, other.permits_);
    std::swap(count_, other.count_);
    return *this;
  }
  ~Permit() {
    if (permits_) {
      permits_->release(count_);
    }
  }

 private:
  Permit(std::shared_ptr<Permits> permits, std::size_t count) : permits_(std::move(permits)), count_(count) {}
  std::shared_ptr<Permits> permits_;
  std::size_t count_ = 0;
};

// Tracks whether any attempt of a write may have reached a leader's log (rule 6). An attempt is unresolved
// from its start until its outcome is known. The outcome of a later attempt never resolves an earlier one.
class WriteAttempts {
 public:
  // Starts a new attempt. It must be called whenever the write is proposed or forwarded.
  void begin() {
    is_earlier_unresolved_ = may_have_happened();
    is_latest_unresolved_ = true;
  }
  // Records that the latest attempt has a result, or is known not to have reached a log.
  void resolve_latest() { is_latest_unresolved_ = false; }
  [[nodiscard]] bool may_have_happened() const { return is_earlier_unresolved_ || is_latest_unresolved_; }

 private:
  bool is_earlier_unresolved_ = false;
  bool is_latest_unresolved_ = false;
};

// A write from a client of this node, or from the node itself.
struct PendingWrite {
  base::Payload command;
  Deadline deadline;
  WriteCallback done;
  Permit permit;
  WriteAttempts attempts;
};
using PendingWritePtr = std::unique_ptr<PendingWrite>;

// Applied writes, each with its result.
using WriteResults = std::vector<std::pair<PendingWritePtr, chat::CommandResult>>;

// Identifies a write that another node has forwarded to this node.
struct RemoteWriter {
  raft::Member origin;
  std::uint64_t forward_id = 0;
  bool operator==(const RemoteWriter&) const = default;
};

struct RemoteWriterHash {
  [[nodiscard]] std::size_t operator()(const RemoteWriter& writer) const {
    return std::hash<std::uint64_t>{}(writer.forward_id ^ (std::uint64_t{writer.origin.id.value()} << 48));
  }
};

// The recipient of an entry's result: none, a local client, or the node that forwarded the write.
using Writer = std::variant<std::monostate, PendingWritePtr, RemoteWriter>;

// A committed entry that is waiting to be applied, with the recipient of its result.
struct ApplyItem {
  raft::Entry entry;
  Writer writer;
};

struct PendingRead {
  ReadMode mode = ReadMode::linearizable;
  Deadline deadline;
  ReadCallback done;
  Permit permit;
  base::Position min_position;  // The read's snapshot must include this position.
};

// A call from a client of this node that is being forwarded to the leader.
struct PendingCall {
  CallToLeader details;
  ApiCallback done;
  Permit permit;
  Permit byte_permit;
  SteadyTime retry_at;  // The call is not sent again before this time.
};
using PendingCallPtr = std::unique_ptr<PendingCall>;

struct PendingAdminOperation {
  AdminOperation operation;
  Deadline deadline;
  AdminCallback done;
};

// Reads whose read barrier has succeeded. They may run once the state has applied `position`. If `reads` is
// empty, the barrier was a probe that only measures how fresh the state is.
struct ReadyReads {
  base::Position position;
  BootTime requested_at;  // When this node requested the barrier.
  std::vector<PendingRead> reads;
};

}  // namespace parley::node
