#include "node/core/core_inbox.h"

#include <utility>
#include <variant>

#include "node/requests/call_forwarding.h"
#include "node/requests/read_barrier.h"
#include "node/requests/write_forwarding.h"

namespace parley::node {

bool CoreInbox::add(CoreEvent&& event, std::unique_lock<std::mutex> lock) {
  if (closed_) {
    return false;
  }
  const bool is_first = events_.empty();
  events_.push_back(std::move(event));
  lock.unlock();
  if (is_first) {
    core_.wake();
  }
  return true;
}

bool CoreInbox::try_push(CoreEvent&& event) {
  std::unique_lock lock(mutex_);
  return events_.size() < capacity_events_ && add(std::move(event), std::move(lock));
}

bool CoreInbox::push_blocking(CoreEvent&& event) {
  std::unique_lock lock(mutex_);
  not_full_.wait(
      lock, [this] { return closed_ || events_.size() < capacity_events_ || core_.is_current_thread(); });
  return add(std::move(event), std::move(lock));
}

void CoreInbox::post(CoreEvent event) {
  if (!push_blocking(std::move(event))) {
    cancel_event(event);
  }
}

std::deque<CoreEvent> CoreInbox::take_all() {
  std::deque<CoreEvent> taken;
  {
    const std::scoped_lock lock(mutex_);
    taken.swap(events_);
  }
  if (taken.size() >= capacity_events_) {
    not_full_.notify_all();
  }
  return taken;
}

void CoreInbox::close() {
  {
    const std::scoped_lock lock(mutex_);
    closed_ = true;
  }
  for (CoreEvent& event : take_all()) {
    cancel_event(event);
  }
}

void cancel_event(CoreEvent& event) {
  const auto refuse = [](auto& pending) {
    fail(pending, base::NodeProblem::shutting_down, "This node is shutting down.");
  };
  if (auto* write = std::get_if<PendingWritePtr>(&event)) {
    refuse(**write);
  } else if (auto* read = std::get_if<PendingRead>(&event)) {
    refuse(*read);
  } else if (auto* call = std::get_if<PendingCallPtr>(&event)) {
    refuse(**call);
  } else if (auto* operation = std::get_if<PendingAdminOperation>(&event)) {
    operation->done(AdminRefused{.reason = AdminRefusal::not_leader});
  } else if (auto* results = std::get_if<WriteResults>(&event)) {
    finish(*results);
  } else if (auto* returned = std::get_if<ReturnedWrites>(&event)) {
    for (PendingWritePtr& returned_write : returned->writes) {
      refuse(*returned_write);
    }
  }
}

}  // namespace parley::node
