#include "service/stream.h"

#include <utility>

#include "service/call.h"
#include "service/common_errors.h"

namespace parley::service {

Stream::Stream(std::shared_ptr<Service::State> state, std::shared_ptr<ReplyStream> out, CallContext context)
    : state_(std::move(state)),
      authorization_(std::move(context.authorization)),
      deadline_(context.deadline),
      connection_id_(context.connection_id),
      out_(std::move(out)),
      is_operator_(context.is_operator) {
  state_->open_streams += 1;
}

Stream::~Stream() { state_->open_streams -= 1; }

node::Deadline Stream::deadline() const { return bounded_deadline(deadline_); }

bool Stream::send(std::string message) {
  if (is_closed_) {
    return false;
  }
  const std::scoped_lock lock(mutex_);
  if (!out_) {
    return false;
  }
  if (out_->send(std::move(message))) {
    return true;
  }
  std::exchange(out_, nullptr)->finish(stream_too_slow());
  return false;
}

void Stream::send_unless_backlogged(std::string message) {
  // `message` is dropped if this many responses are already queued. The limit is far below the capacity of
  // the transport's queue, so that this method never fills that queue.
  constexpr std::size_t kBacklogMessages = 16;
  if (is_closed_) {
    return;
  }
  const std::scoped_lock lock(mutex_);
  if (out_ && out_->waiting_messages() < kBacklogMessages) {
    [[maybe_unused]] const bool was_queued = out_->send(std::move(message));
  }
}

std::size_t Stream::waiting_messages() {
  const std::scoped_lock lock(mutex_);
  return out_ ? out_->waiting_messages() : 0;
}

void Stream::finish(const base::Error& status) {
  const std::scoped_lock lock(mutex_);
  if (out_ && !is_closed_) {
    std::exchange(out_, nullptr)->finish(status);
  }
}

void Stream::hold_subscription(std::unique_ptr<node::Subscription> subscription) {
  {
    const std::scoped_lock lock(mutex_);
    if (!is_closed_) {
      subscription_ = std::move(subscription);
    }
  }
}

void Stream::close() {
  is_closed_ = true;
  std::unique_ptr<node::Subscription> ending;
  {
    const std::scoped_lock lock(mutex_);
    out_ = nullptr;
    ending = std::move(subscription_);
  }
}

}  // namespace parley::service
