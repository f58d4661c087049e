// Defines the requests that are in progress inside a node: writes, reads, forwarded calls and admin
// operations. It also defines the permits that limit their number (P6). A client's request holds its permit
// until the request is destroyed. A request is moved from one stage of processing to the next, and is never
// shared between threads.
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
class Places {
 public:
  explicit Places(std::size_t capacity) : capacity_(capacity) {}
  Places(const Places&) = delete;
  Places& operator=(const Places&) = delete;

  // Acquires all `count` permits if at least one is free, so the total can exceed the capacity. This lets a
  // frame of peer messages be accepted as a whole.
  [[nodiscard]] bool try_take(std::size_t count = 1) {
    if (taken_.fetch_add(count, std::memory_order_relaxed) < capacity_) {
      return true;
    }
    taken_.fetch_sub(count, std::memory_order_relaxed);
    return false;
  }
  void give_back(std::size_t count = 1) { taken_.fetch_sub(count, std::memory_order_relaxed); }
  [[nodiscard]] std::size_t taken() const { return taken_.load(std::memory_order_relaxed); }
  [[nodiscard]] std::size_t capacity() const { return capacity_; }

 private:
  const std::size_t capacity_;
  std::atomic<std::size_t> taken_{0};
};

// Holds one or more permits, and releases them when it is destroyed.
class Place {
 public:
  Place() = default;
  // Returns nullopt if no permit is free.
  [[nodiscard]] static std::optional<Place> take(const std::shared_ptr<Places>& places,
                                                 std::size_t count = 1) {
    if (!places->try_take(count)) {
      return std::nullopt;
    }
    return Place(places, count);
  }
  Place(Place&& other) noexcept : places_(std::move(other.places_)), count_(other.count_) {}
  Place& operator=(Place&& other) noexcept {
    std::swap(places_, other.places_);
    std::swap(count_, other.count_);
    return *this;
  }
  ~Place() {
    if (places_) {
      places_->give_back(count_);
    }
  }

 private:
  Place(std::shared_ptr<Places> places, std::size_t count) : places_(std::move(places)), count_(count) {}
  std::shared_ptr<Places> places_;
  std::size_t count_ = 0;
};

// Tracks whether any attempt of a write may have reached a leader's log (rule 6). An attempt is unresolved
// from its start until its outcome is known. The outcome of a later attempt never resolves an earlier one.
class WriteAttempts {
 public:
  // Starts a new attempt. It must be called whenever the write is proposed or forwarded.
  void begin() {
    is_earlier_open_ = may_have_happened();
    is_latest_open_ = true;
  }
  // Records that the latest attempt has a result, or is known not to have reached a log.
  void settle_latest() { is_latest_open_ = false; }
  [[nodiscard]] bool may_have_happened() const { return is_earlier_open_ || is_latest_open_; }

 private:
  bool is_earlier_open_ = false;
  bool is_latest_open_ = false;
};

// A write from a client of this node.
struct PendingWrite {
  base::Payload command;
  Deadline deadline;
  WriteCallback done;
  Place place;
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
  Place place;
  base::Position needs;  // The read's snapshot must include this position.
};

// A call from a client of this node that is being forwarded to the leader.
struct PendingCall {
  CallToLeader what;
  ApiCallback done;
  Place place;
  Place bytes;
  SteadyTime retry_at;  // The call is not sent again before this time.
};
using PendingCallPtr = std::unique_ptr<PendingCall>;

struct PendingOrder {
  ClusterOrder order;
  Deadline deadline;
  OrderCallback done;
};

// Reads whose read barrier has succeeded. They may run once the state has applied `position`. If `reads` is
// empty, the barrier was a probe that only measures how fresh the state is.
struct ReadyReads {
  base::Position position;
  BootTime asked_at;  // When this node requested the barrier.
  std::vector<PendingRead> reads;
};

}  // namespace parley::node
