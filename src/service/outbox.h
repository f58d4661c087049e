// Outbox is a stream's bounded queue of unsent responses. The service fills it, and the transport drains it
// and writes the responses to the client. The outbox wakes the transport once, however many responses arrive
// before the transport reacts.
//
// Any thread may call the methods of ReplyStream. The other methods are for the transport's thread.
#pragma once

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <utility>

#include "service/service.h"

namespace parley::service {

class Outbox : public ReplyStream {
 public:
  // The outbox calls `wake`, with no lock held, when a response has been queued or the stream has ended. It
  // does not call `wake` again until the transport calls acknowledge_wake().
  Outbox(std::size_t max_messages, std::size_t max_size_bytes, std::function<void()> wake)
      : max_messages_(max_messages), max_size_bytes_(max_size_bytes), wake_(std::move(wake)) {}

  // use_encoder() sets a function that turns each message into the bytes to write to the client. send() calls
  // this encoder on the caller's thread. Several streams may share the encoded bytes, which must count only
  // once against the response budget. The encoder therefore charges the bytes to the budget, and each outbox
  // charges only its own overhead. use_encoder() must be called before the first send().
  using Encoded = std::shared_ptr<const std::string>;
  using Encoder = std::function<Encoded(std::string message, ResponseBudget* budget)>;
  void use_encoder(Encoder encoder) { encoder_ = std::move(encoder); }

  // Must be called before the first send().
  void use_budget(std::shared_ptr<ResponseBudget> budget) override { budget_ = std::move(budget); }

  [[nodiscard]] bool send(std::string message) override {
    const std::size_t size_bytes = message.size();
    Encoded encoded = encoder_ ? encoder_(std::exchange(message, {}), budget_.get()) : nullptr;
    const std::size_t shared_bytes = encoded ? encoded->size() : 0;
    {
      const std::scoped_lock lock(mutex_);
      if (closed_ || end_status_ || messages_.size() >= max_messages_ ||
          size_bytes_ + size_bytes > max_size_bytes_) {
        return false;
      }
      auto charge =
          budget_ ? budget_->try_charge_queued(message.size(), held_bytes_, shared_bytes) : ResponseCharge();
      if (!charge) {
        return false;
      }
      const std::size_t held_bytes = charge->bytes() + shared_bytes;
      size_bytes_ += size_bytes;
      held_bytes_ += held_bytes;
      messages_.push_back(
          {{std::move(message), *std::move(charge)}, std::move(encoded), size_bytes, held_bytes});
    }
    wake_once();
    return true;
  }

  [[nodiscard]] std::size_t waiting_messages() override {
    const std::scoped_lock lock(mutex_);
    return messages_.size();
  }

  // Ends the stream. If this is called several times, only the first status counts. For example, after the
  // transport has ended the stream, the next send() fails and the service calls finish() to report a slow
  // client. That report must not replace the real cause.
  void finish(const base::Error& status) override {
    {
      const std::scoped_lock lock(mutex_);
      if (end_status_) {
        return;
      }
      end_status_ = std::make_unique<base::Error>(status);
      if (status.code == base::Code::resource_exhausted) {
        clear();  // The client is not reading, so free the queued responses.
      }
    }
    wake_once();
  }

  // Ends the stream and discards the queue. The transport calls this if it cannot write the response that
  // next() returned last, because sending later responses would leave a gap.
  void cut_off(const base::Error& status) {
    {
      const std::scoped_lock lock(mutex_);
      end_status_ = std::make_unique<base::Error>(status);
      clear();
    }
    wake_once();
  }

  // The result of next(). If neither `message` nor `end` is set, the transport waits for the next wake-up.
  struct Next {
    // The response holds a share of the response budget until it is destroyed. Keep the response until its
    // bytes have been written, so that those bytes still count against the budget.
    std::optional<EncodedResponse> message;
    // If use_encoder() was called, this holds the bytes to write, and the bytes in `message` are empty.
    Encoded encoded;
    bool has_more = false;
    bool is_ending = false;          // No further responses will be queued.
    std::optional<base::Error> end;  // The final status, set once the queue is empty.
  };
  [[nodiscard]] Next next() {
    const std::scoped_lock lock(mutex_);
    Next next;
    next.is_ending = end_status_ != nullptr;
    if (!messages_.empty()) {
      Queued& first = messages_.front();
      next.message = std::move(first.message);
      next.encoded = std::move(first.encoded);
      size_bytes_ -= first.size_bytes;
      held_bytes_ -= first.held_bytes;
      messages_.pop_front();
      next.has_more = !messages_.empty();
    } else if (end_status_) {
      next.end = *end_status_;
    }
    return next;
  }

  // Returns true if no further responses will be queued. The queue may still hold earlier ones.
  [[nodiscard]] bool has_ended() {
    const std::scoped_lock lock(mutex_);
    return end_status_ != nullptr;
  }

  // Returns true if the stream was ended with RESOURCE_EXHAUSTED. That happens if the stream's client reads
  // too slowly.
  [[nodiscard]] bool is_cut_off() {
    const std::scoped_lock lock(mutex_);
    return end_status_ && end_status_->code == base::Code::resource_exhausted;
  }

  void acknowledge_wake() {
    const std::scoped_lock lock(mutex_);
    wake_is_posted_ = false;
  }

  // Discards the queue and stops all wake-ups. The transport calls this when it is done with the stream.
  void close() {
    const std::scoped_lock lock(mutex_);
    closed_ = true;
    clear();
  }

 private:
  struct Queued {
    EncodedResponse message;
    Encoded encoded;
    std::size_t size_bytes = 0;  // The size before encoding.
    std::size_t held_bytes = 0;  // The memory in use, including the shared encoded bytes.
  };

  void clear() {
    messages_.clear();
    size_bytes_ = 0;
    held_bytes_ = 0;
  }

  void wake_once() {
    {
      const std::scoped_lock lock(mutex_);
      if (wake_is_posted_ || closed_) {
        return;
      }
      wake_is_posted_ = true;
    }
    wake_();
  }

  const std::size_t max_messages_;
  const std::size_t max_size_bytes_;
  const std::function<void()> wake_;
  Encoder encoder_;
  std::shared_ptr<ResponseBudget> budget_;
  std::mutex mutex_;
  std::list<Queued> messages_;  // Not a deque: most outboxes are empty, and an empty deque takes 600 bytes.
  std::size_t size_bytes_ = 0;
  std::size_t held_bytes_ = 0;
  // This is a pointer because an Error is large: a std::optional would double the size of an outbox.
  std::unique_ptr<base::Error> end_status_;
  bool wake_is_posted_ = false;
  bool closed_ = false;
};

}  // namespace parley::service
