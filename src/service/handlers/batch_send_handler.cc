// The handler of SendMessages. Each message is a separate write, with its own log entry and its own result.
// The log takes writes in order of arrival, so a large batch would delay other users. If another session was
// active on this node just before the call (see RecentCallers), the messages are therefore proposed in small
// groups, one group after the other. Otherwise they are all proposed at once.
#include <algorithm>
#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "base/request_too_large.h"
#include "chat/model/errors.h"
#include "chat/model/request_validation.h"
#include "service/auth/authorized_writes.h"
#include "service/auth/random_values.h"
#include "service/auth/state_format_gate.h"
#include "service/encoding/api_conversion.h"
#include "service/handlers.h"
#include "service/handlers/mention_resolver.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

using SendMessagesCall = CallPtr<v1::SendMessagesRequest, v1::SendMessagesResponse>;
using WriteResult = base::Result<chat::CommandResult>;

struct BatchSend {
  BatchSend(SendMessagesCall send_call, std::vector<chat::SendMessage> validated_messages)
      : call(std::move(send_call)), messages(std::move(validated_messages)), results(messages.size()) {
    ++call->service().bulk_sends;
  }
  ~BatchSend() { --call->service().bulk_sends; }
  BatchSend(const BatchSend&) = delete;
  BatchSend& operator=(const BatchSend&) = delete;

  // Moves the message out of `messages`, so it may be called only once for each index.
  [[nodiscard]] chat::Command take_command(std::size_t message_index, const chat::Principal& principal) {
    chat::SendMessage message = std::move(messages[message_index]);
    message.principal = principal;
    return with_content_digest(std::move(message));
  }

  SendMessagesCall call;
  std::vector<chat::SendMessage> messages;  // The `principal` field of these commands is not set yet.
  // One result for each message. Each write's callback sets only its own element, so no lock is needed.
  std::vector<WriteResult> results;
  std::atomic<std::size_t> pending_count{0};  // Writes of the current group that have no result yet.
  // Until this time, the messages are proposed in small groups, one group after the other. After this time,
  // all remaining messages are proposed at once, so that the call meets its deadline even with a slow disk or
  // network.
  node::Deadline in_groups_until;
};
using BatchSendPtr = std::shared_ptr<BatchSend>;

// Returns the error for one message's result, or nullopt if the message was sent.
std::optional<base::Error> error_of_result(const SendMessagesCall& call, const WriteResult& result) {
  if (!result) {
    return result.error();
  }
  return result->verdict == chat::Verdict::done ? std::nullopt
                                                : std::optional(call->error_for_verdict(*result));
}

// Returns true if all messages failed with the same status code and outcome, and none of the failures is a
// final verdict of the state machine. Such an error is reported for the whole call, so that the client's
// normal retry logic handles it.
bool is_call_wide_error(const std::vector<std::optional<base::Error>>& errors) {
  const auto& first = errors.front();
  return std::ranges::all_of(errors, [&](const auto& error) {
    return error && !error->is_final() && error->code == first->code && error->outcome == first->outcome;
  });
}

void respond_with_results(const BatchSend& batch) {
  const SendMessagesCall& call = batch.call;
  std::vector<std::optional<base::Error>> errors;
  errors.reserve(batch.results.size());
  for (const WriteResult& result : batch.results) {
    errors.push_back(error_of_result(call, result));
  }
  const auto broken =
      std::ranges::find_if(errors, [](const auto& error) { return error && node::is_state_broken(*error); });
  if (broken != errors.end() || is_call_wide_error(errors)) {
    // If this node's state is unusable, fail() forwards the call to the leader. Some of the messages may
    // already be committed. Each message keeps its request id, so none is posted twice.
    call->fail(broken != errors.end() ? **broken : *errors.front());
    return;
  }
  for (std::size_t message_index = 0; message_index < errors.size(); ++message_index) {
    v1::SendResult& out = *call->response().add_results();
    if (const auto& error = errors[message_index]) {
      out.mutable_failure()->set_code(static_cast<std::uint32_t>(error->code));
      out.mutable_failure()->set_message(error->message);
      convert(*error, *out.mutable_failure()->mutable_info());
    } else {
      out.set_position(batch.results[message_index]->position.value());
      set_time(*out.mutable_sent_at(), batch.results[message_index]->message.sent_at_unix_ms);
    }
  }
  call->succeed();
}

// Returns the index after the last message of the group that begins at `first`. Until the time
// `in_groups_until`, a SendMessages call submits its messages one group at a time, so that another session's
// write does not wait behind all of them.
//
// A group ends once it reaches kSharedMessages or kSharedBytes, each divided by the number of SendMessages
// calls in progress on this node. A group always has at least one message.
std::size_t end_of_group(const BatchSend& batch, std::size_t first) {
  constexpr std::size_t kSharedMessages = 32;
  constexpr std::size_t kSharedBytes = 8UL * 1024;
  if (std::chrono::steady_clock::now() >= batch.in_groups_until) {
    return batch.messages.size();
  }
  const std::size_t calls = batch.call->service().bulk_sends;
  const std::size_t max_bytes = std::max(kSharedBytes / calls, 1UZ);
  const std::size_t limit = std::min(first + std::max(kSharedMessages / calls, 1UZ), batch.messages.size());
  std::size_t end = first;
  for (std::size_t size_bytes = 0; end < limit && size_bytes < max_bytes; ++end) {
    size_bytes += batch.messages[end].body.size();
  }
  return end;
}

void send_group(const BatchSendPtr& batch, const chat::Principal& principal, std::size_t first) {
  const std::size_t end = end_of_group(*batch, first);
  batch->pending_count = end - first;
  for (std::size_t message_index = first; message_index < end; ++message_index) {
    auto on_result = [batch, principal, message_index, end](WriteResult result) {
      batch->results[message_index] = std::move(result);
      if (--batch->pending_count == 0) {
        batch->call->post([batch, principal, end] {
          end == batch->messages.size() ? respond_with_results(*batch) : send_group(batch, principal, end);
        });
      }
    };
    batch->call->node().write(batch->take_command(message_index, principal), batch->call->deadline(),
                              std::move(on_result));
  }
}

void send_all(const BatchSendPtr& batch, const chat::Principal& principal) {
  CallBase& call = *batch->call;
  if (call.service().recent_callers.has_other_than(principal.session)) {
    const auto now = std::chrono::steady_clock::now();
    batch->in_groups_until = now + (call.deadline() - now) / 4;
  }
  call.mark_proposed();
  send_group(batch, principal, 0);
}

// Handles a call whose session has ended. The call may be a retry, so some of its messages may have been sent
// while the session was still valid. Those messages get their stored results, and the others are refused
// (rule 5).
void respond_from_stored_results(const BatchSendPtr& batch, const chat::SessionHash& session,
                                 chat::Reader& reader) {
  for (std::size_t message_index = 0; message_index < batch->messages.size(); ++message_index) {
    auto stored_result =
        reader.stored_result(batch->take_command(message_index, {chat::AccountId(), session}));
    if (!stored_result) {
      batch->results[message_index] = std::unexpected(std::move(stored_result).error());
    } else if (*stored_result) {
      batch->results[message_index] = **std::move(stored_result);
    } else {
      batch->results[message_index] = std::unexpected(chat::session_ended());
    }
  }
  respond_with_results(*batch);
}

void propose_batch(const BatchSendPtr& batch) {
  const chat::StateFormat format =
      std::ranges::max_element(batch->messages, {}, &chat::SendMessage::required_format)->required_format();
  require_format(batch->call, format, [batch] {
    authenticate_writer(
        batch->call,
        {.on_authenticated = [batch](const chat::Principal& principal) { send_all(batch, principal); },
         .on_session_ended =
             [batch](const chat::SessionHash& session, chat::Reader& reader) {
               respond_from_stored_results(batch, session, reader);
             }});
  });
}

// Validates one message, and generates its request id if it has none. An error names the field with the
// message's index, as in "messages[3].body".
base::Result<chat::SendMessage> validate_message(v1::SendMessageRequest& request, const node::ChatNode& node,
                                                 std::size_t message_index) {
  if (request.request_id().empty()) {
    request.set_request_id(base::to_string(new_request_id(node)));
  }
  auto message = check_send_request(request, {});
  const auto request_id = chat::check_request_id(request.request_id());
  if (!message || !request_id) {
    // Repeat the failed check with the field's full name, which is too costly to build for every message.
    const std::string field = "messages[" + std::to_string(message_index) + "].";
    if (!message) {
      return check_send_request(request, field);
    }
    return std::unexpected(chat::check_request_id(request.request_id(), field + "request_id").error());
  }
  message->request.id = *request_id;
  return message;
}

base::Result<void> check_message_count(int count) {
  if (count > 0 && static_cast<std::size_t>(count) <= base::kMaxIdsPerRequest) {
    return {};
  }
  base::Error error =
      base::refused(base::Code::invalid_argument, "INVALID_ARGUMENT",
                    "A call must contain 1 to " + std::to_string(base::kMaxIdsPerRequest) + " messages.");
  error.field = "messages";
  error.limit = std::to_string(base::kMaxIdsPerRequest);
  return std::unexpected(std::move(error));
}

}  // namespace

void send_messages(const SendMessagesCall& call) {
  if (fail_if_error(*call, check_message_count(call->request().messages_size()))) {
    return;
  }
  std::vector<chat::SendMessage> messages;
  messages.reserve(static_cast<std::size_t>(call->request().messages_size()));
  for (v1::SendMessageRequest& request : *call->request().mutable_messages()) {
    auto message = validate_message(request, call->node(), messages.size());
    if (fail_if_error(*call, message)) {
      return;
    }
    messages.push_back(*std::move(message));
  }
  // Check the size again, now that it includes the generated request ids. The request may have to be
  // forwarded, and the leader applies the same limit.
  if (const std::size_t size_bytes = call->request().ByteSizeLong(); size_bytes > base::kMaxRequestBytes) {
    call->fail(base::request_too_large(size_bytes));
    return;
  }
  const auto batch = std::make_shared<BatchSend>(call, std::move(messages));
  std::vector<MentionTarget> targets;
  for (chat::SendMessage& message : batch->messages) {
    add_mention_target(message, targets);
  }
  resolve_mentions(call, std::move(targets), [batch] { propose_batch(batch); });
}

}  // namespace parley::service
