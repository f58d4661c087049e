// Call holds one unary call from parsing its request to sending its response. The callbacks of a call share
// ownership of it. They may run on different threads. Call has no lock, so they must not modify it
// concurrently. Internal to src/service.
#pragma once

#include <google/protobuf/arena.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>

#include "base/error.h"
#include "base/request_id.h"
#include "chat/model/command_result.h"
#include "parley/v1/api.pb.h"
#include "service/common_errors.h"
#include "service/encoding/api_conversion.h"
#include "service/service_state.h"
#include "service/sessions/call_origin.h"

namespace parley::service {

// Applies the limits of docs/api.md to the client's deadline. The default is 10 s after `now`, and the
// maximum is 60 s after `now`. A deadline in the past is returned unchanged.
[[nodiscard]] node::Deadline bounded_deadline(const std::optional<node::Deadline>& requested,
                                              std::chrono::steady_clock::time_point now);
[[nodiscard]] node::Deadline bounded_deadline(const std::optional<node::Deadline>& requested);

// Parses a client's request. Fails if the request is too large, is not valid protobuf or contains invalid
// UTF-8.
[[nodiscard]] base::Result<void> parse_request(std::string_view bytes,
                                               google::protobuf::Message& parsed_request);

// The part of Call that does not depend on the request and response types.
class CallBase : public std::enable_shared_from_this<CallBase> {
 public:
  CallBase(std::shared_ptr<Service::State> state, const MethodInfo& method, CallContext context,
           ReplyCallback done, std::size_t request_size_bytes);
  // Fails the call if it has no response yet. For a write, the error says that the outcome is unknown.
  virtual ~CallBase();
  CallBase(const CallBase&) = delete;
  CallBase& operator=(const CallBase&) = delete;

  [[nodiscard]] Service::State& service() const { return *state_; }
  [[nodiscard]] node::ChatNode& node() const { return state_->node; }
  [[nodiscard]] const std::string& authorization() const { return context_.authorization; }
  [[nodiscard]] node::Deadline deadline() const { return deadline_; }
  [[nodiscard]] bool is_operator() const { return context_.is_operator; }
  [[nodiscard]] bool is_forwarded() const { return context_.is_forwarded; }
  [[nodiscard]] chat::Origin origin() const { return origin_of(context_.address, context_.user_agent); }
  // Returns this call in the form in which it is forwarded to the leader.
  [[nodiscard]] node::CallToLeader make_leader_call();

  // Ends the call with `error`. If the error means that this node's state is unusable, the call is instead
  // forwarded to the leader where possible (rule 16). In both cases, the handler must not use the call
  // afterwards.
  void fail(base::Error error);

  // Returns the error for a command whose verdict is not `done`, with a message that fits this request.
  [[nodiscard]] virtual base::Error error_for_verdict(const chat::CommandResult& result) const = 0;

  // Records the request id that this node generated for the call. If the call is forwarded, it carries the
  // same id, so that the write cannot take effect twice.
  void record_request_id(const base::RequestId& id) { request_id_ = id; }
  // Records that a command has been proposed, so the write may take effect even if the call fails.
  void mark_proposed() { has_proposed_ = true; }

  // Runs `task` on the thread of the transport that received the call (CallContext::executor). If the
  // transport gave no executor, runs `task` immediately.
  void post(std::move_only_function<void()> task);

 protected:
  // Sends `encoded_fields`, followed by the fields of `response`.
  void reply(const google::protobuf::Message& response, std::string_view encoded_fields = {});
  [[nodiscard]] google::protobuf::Arena& arena() { return arena_; }
  // The request, serialized again for forwarding. `has_request_id` is true if the write is safe to repeat.
  struct ReencodedRequest {
    std::string bytes;
    bool has_request_id = false;
  };
  // Serializes the request, after setting its request id to `request_id` if the client sent none.
  [[nodiscard]] virtual ReencodedRequest reencode_request(
      const std::optional<base::RequestId>& request_id) = 0;

 private:
  void forward_to_leader();
  // Charges the response to the response budget. A read whose response does not fit fails with OVERLOADED.
  // The response to a write is always kept, because the write has already taken effect.
  [[nodiscard]] base::Result<EncodedResponse> charge_response(base::Result<std::string> result) const;

  std::shared_ptr<Service::State> state_;
  const MethodInfo& method_;
  CallContext context_;
  ReplyCallback done_;
  node::Deadline deadline_;
  const std::chrono::steady_clock::time_point started_at_ = std::chrono::steady_clock::now();
  // Passes `result` to the client's callback, and removes the call from the in-flight counts.
  void complete(base::Result<std::string> result);

  std::size_t request_size_bytes_;
  std::optional<base::RequestId> request_id_;
  bool has_proposed_ = false;
  // The first memory block of `arena_`, which requires this alignment.
  alignas(std::max_align_t) std::array<char, 2048> first_block_;
  google::protobuf::Arena arena_;
};

using CallBasePtr = std::shared_ptr<CallBase>;

template <class Request, class Response>
class Call : public CallBase {
 public:
  using CallBase::CallBase;

  Request& request() { return *request_; }
  Response& response() { return *response_; }
  // Ends the call by sending response().
  void succeed() { reply(*response_); }
  // Ends a read by sending response(), with `as_of` as the position and age of its data.
  // `encoded_fields` may hold further fields of the response, which are serialized already.
  void succeed(const node::AsOf& as_of, std::string_view encoded_fields = {}) {
    convert(as_of, *response_->mutable_as_of());
    reply(*response_, encoded_fields);
  }

  [[nodiscard]] base::Error error_for_verdict(const chat::CommandResult& result) const override {
    auto error = chat::to_error(result);
    if constexpr (requires { request_->message_ids(); }) {
      if (result.verdict == chat::Verdict::no_such_messages) {
        const auto& ids = request_->message_ids();
        error.message = describe_missing_messages({ids.data(), static_cast<std::size_t>(ids.size())},
                                                  std::is_same_v<Request, v1::MarkReadRequest>);
      }
    }
    return error;
  }

 protected:
  [[nodiscard]] ReencodedRequest reencode_request(const std::optional<base::RequestId>& request_id) override {
    bool has_request_id = false;
    if constexpr (requires { request_->set_request_id(std::string()); }) {
      if (request_->request_id().empty() && request_id) {
        request_->set_request_id(base::to_string(*request_id));
      }
      has_request_id = !request_->request_id().empty();
    }
    if constexpr (std::is_same_v<Request, v1::SendMessagesRequest>) {
      has_request_id = std::ranges::none_of(request_->messages(),
                                            [](const auto& message) { return message.request_id().empty(); });
    }
    // WriteFile has no request id, but is safe to repeat without one.
    has_request_id = has_request_id || std::is_same_v<Request, v1::WriteFileRequest>;
    // Drop unknown fields, because this node has not validated them. They could also fill the request up to
    // the size limit, so that it would be too large to forward once a request id is added.
    request_->DiscardUnknownFields();
    return {request_->SerializeAsString(), has_request_id};
  }

 private:
  Request* request_ = google::protobuf::Arena::CreateMessage<Request>(&arena());
  Response* response_ = google::protobuf::Arena::CreateMessage<Response>(&arena());
};

template <class Request, class Response>
using CallPtr = std::shared_ptr<Call<Request, Response>>;

}  // namespace parley::service
