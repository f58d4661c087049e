#include "node/requests/direct_requests.h"

#include <fmt/format.h>

#include <algorithm>
#include <exception>
#include <utility>

#include "node/util/random_seed.h"
#include "node/util/thread_name.h"

namespace parley::node {
namespace {

constexpr std::size_t kDirectHandlerThreads = 4;
// A received request is dropped if this many are already queued for the handlers. A cluster has at most nine
// members, and each waits for at most kMaxWaitingRequests responses at a time. The queue is therefore large
// enough for all requests whose senders are still waiting.
constexpr std::size_t kMaxQueuedDirectRequests = 9 * DirectRequests::kMaxWaitingRequests;
constexpr std::chrono::milliseconds kLongestDirectTimeout = std::chrono::hours(1);

std::unexpected<base::Error> no_direct_response(base::Code code, std::string reason, base::NodeId peer) {
  return std::unexpected(
      base::outcome_unknown(code, std::move(reason), fmt::format("Node {} did not respond.", peer.value())));
}

}  // namespace

// The first id is random, so that a late response to an earlier process run matches no request.
DirectRequests::DirectRequests(base::NodeId self, DirectChannel* channel)
    : self_(self), channel_(channel), next_id_(random_seed()) {
  if (channel_ != nullptr) {
    channel_->set_receiver(this);
  }
}

DirectRequests::~DirectRequests() {
  stop();
  if (channel_ != nullptr) {
    channel_->set_receiver(nullptr);
  }
}

void DirectRequests::set_handler(std::string topic, Handler handler) {
  const std::scoped_lock lock(mutex_);
  handlers_.insert_or_assign(std::move(topic), std::move(handler));
}

void DirectRequests::start() {
  while (threads_.size() < kDirectHandlerThreads) {
    threads_.emplace_back([this] { serve(); });
  }
}

void DirectRequests::stop() {
  {
    const std::scoped_lock lock(mutex_);
    is_stopped_ = true;
  }
  has_result_.notify_all();
  has_incoming_.notify_all();
  threads_.clear();
}

base::Result<std::string> DirectRequests::ask(base::NodeId to, std::string_view topic, std::string body,
                                              std::chrono::milliseconds timeout) {
  if (topic.size() > kMaxDirectTopicBytes || body.size() > kMaxDirectBodyBytes) {
    return std::unexpected(base::refused(base::Code::invalid_argument, "REQUEST_TOO_LARGE",
                                         "The request to another node exceeds its size limit."));
  }
  timeout = std::clamp(timeout, std::chrono::milliseconds(0), kLongestDirectTimeout);
  std::unique_lock lock(mutex_);
  if (is_stopped_) {
    return std::unexpected(base::refused(base::NodeProblem::shutting_down, "This node is shutting down."));
  }
  if (outgoing_.size() >= kMaxWaitingRequests) {
    return std::unexpected(base::refused(base::Code::resource_exhausted, "OVERLOADED",
                                         "Too many requests are waiting for other nodes. Try again."));
  }
  const auto entry = outgoing_.emplace(next_id_++, Outgoing{.to = to}).first;
  lock.unlock();
  const auto sent = send(to, {entry->first, DirectRequest{std::string(topic), std::move(body),
                                                          static_cast<std::uint32_t>(timeout.count())}});
  lock.lock();
  if (sent) {
    has_result_.wait_for(lock, timeout, [&] { return is_stopped_ || entry->second.result.has_value(); });
  }
  auto result = std::move(entry->second.result);
  outgoing_.erase(entry);
  if (!sent) {
    return std::unexpected(sent.error());
  }
  if (result) {
    return std::move(*result);
  }
  if (is_stopped_) {
    return std::unexpected(
        base::outcome_unknown(base::NodeProblem::shutting_down, "This node is shutting down."));
  }
  return no_direct_response(base::Code::deadline_exceeded, "DEADLINE_EXCEEDED", to);
}

base::Result<void> DirectRequests::send(base::NodeId to, DirectMessage message) {
  if (to == self_) {
    on_message(self_, std::move(message));
    return {};
  }
  if (channel_ == nullptr) {
    return std::unexpected(base::refused(base::Code::not_found, "NOT_MEMBER", "This node has no peers."));
  }
  return channel_->send(to, std::move(message));
}

void DirectRequests::on_message(base::NodeId from, DirectMessage message) {
  const std::scoped_lock lock(mutex_);
  if (auto* const request = std::get_if<DirectRequest>(&message.content)) {
    const SteadyTime now = std::chrono::steady_clock::now();
    std::erase_if(incoming_, [now](const Incoming& queued) { return queued.deadline <= now; });
    if (!is_stopped_ && incoming_.size() < kMaxQueuedDirectRequests) {
      const SteadyTime deadline = now + std::chrono::milliseconds(request->timeout_ms);
      incoming_.push_back({from, message.id, std::move(*request), deadline});
      has_incoming_.notify_one();
    }
    return;
  }
  const auto entry = outgoing_.find(message.id);
  if (entry == outgoing_.end() || entry->second.to != from) {
    return;
  }
  if (auto* const response = std::get_if<DirectResponse>(&message.content)) {
    entry->second.result.emplace(std::move(response->body));
  } else {
    entry->second.result.emplace(std::unexpected(std::move(std::get<base::Error>(message.content))));
  }
  has_result_.notify_all();
}

void DirectRequests::on_link_down(base::NodeId peer) {
  const std::scoped_lock lock(mutex_);
  for (auto& [id, request] : outgoing_) {
    if (request.to == peer && !request.result) {
      request.result.emplace(no_direct_response(base::Code::unavailable, "NOT_REACHED", peer));
    }
  }
  has_result_.notify_all();
}

void DirectRequests::serve() {
  set_thread_name("direct");
  while (true) {
    std::unique_lock lock(mutex_);
    has_incoming_.wait(lock, [this] { return is_stopped_ || !incoming_.empty(); });
    if (is_stopped_) {
      return;
    }
    const Incoming incoming = std::move(incoming_.front());
    incoming_.pop_front();
    lock.unlock();
    if (incoming.deadline <= std::chrono::steady_clock::now()) {
      continue;
    }
    auto result = run_handler(incoming);
    DirectMessage response{.id = incoming.id};
    if (result) {
      response.content = DirectResponse{std::move(*result)};
    } else {
      response.content = std::move(result.error());
    }
    // If the response cannot be sent, the request times out at its sender.
    [[maybe_unused]] const auto sent = send(incoming.from, std::move(response));
  }
}

base::Result<std::string> DirectRequests::run_handler(const Incoming& incoming) {
  const auto problem = [this](std::string_view text) {
    return fmt::format("Node {} {}.", self_.value(), text);
  };
  std::unique_lock lock(mutex_);
  const auto found = handlers_.find(incoming.request.topic);
  if (found == handlers_.end()) {
    return std::unexpected(base::refused(base::Code::unimplemented, "NO_HANDLER",
                                         problem("does not have this feature turned on in its settings")));
  }
  const Handler handler = found->second;
  lock.unlock();
  try {
    auto response = handler(incoming.from, incoming.request.body);
    if (response && response->size() > kMaxDirectBodyBytes) {
      return std::unexpected(base::outcome_unknown(base::Code::internal, "RESPONSE_TOO_LARGE",
                                                   problem("has a response that exceeds 64 KiB")));
    }
    return response;
  } catch (const std::exception&) {
    // The error omits the exception's text, because a parser may quote a request that contains a secret key.
    return std::unexpected(base::outcome_unknown(base::Code::internal, "HANDLER_FAILED",
                                                 problem("failed to handle the request")));
  }
}

}  // namespace parley::node
