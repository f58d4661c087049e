// The handler of SendMessages. Each message is a separate write, with its own log entry and its own result.
// The log takes writes in order of arrival, so a large batch would delay other users. While other sessions
// are active, the messages are therefore proposed in small groups, one group after the other. Otherwise they
// are all proposed at once.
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
#include "service/auth/authorization.h"
#include "service/auth/state_format_gate.h"
#include "service/encoding/api_conversion.h"
#include "service/handlers.h"
#include "service/request_validation.h"

namespace parley::service {
namespace {

using SendManyCall = CallPtr<v1::SendMessagesRequest, v1::SendMessagesResponse>;
using WriteResult = base::Result<chat::CommandResult>;

struct Sending {
  Sending(SendManyCall its_call, std::vector<chat::SendMessage> its_messages)
      : call(std::move(its_call)), messages(std::move(its_messages)), results(messages.size()) {
    ++call->service().bulk_sends;
  }
  ~Sending() { --call->service().bulk_sends; }
  Sending(const Sending&) = delete;
  Sending& operator=(const Sending&) = delete;

  [[nodiscard]] chat::Command command(std::size_t at, const chat::Authority& author) const {
    chat::SendMessage message = messages[at];
    message.authority = author;
    return sealed(std::move(message));
  }

  SendManyCall call;
  std::vector<chat::SendMessage> messages;  // Their principal is not set yet.
  std::vector<WriteResult> results;         // Each write's callback sets only its own element.
  std::atomic<std::size_t> unanswered{0};   // Writes of the current group that have no result yet.
  // After this time, all remaining messages are proposed at once, so that the call meets its deadline even
  // with a slow disk or network.
  node::Deadline in_groups_until;
};
using SendingPtr = std::shared_ptr<Sending>;

// Returns nullopt if the message was sent.
std::optional<base::Error> error_of(const SendManyCall& call, const WriteResult& result) {
  if (!result) {
    return result.error();
  }
  return result->verdict == chat::Verdict::done ? std::nullopt : std::optional(call->refusal(*result));
}

// Returns true if all messages failed in the same way, and the log decided none of the failures. Such an
// error is reported for the whole call, so that the client's normal retry logic handles it.
bool is_common(const std::vector<std::optional<base::Error>>& errors) {
  const auto& first = errors.front();
  return std::ranges::all_of(errors, [&](const auto& error) {
    return error && !error->is_final() && error->code == first->code && error->outcome == first->outcome;
  });
}

void answer(const Sending& sending) {
  const SendManyCall& call = sending.call;
  std::vector<std::optional<base::Error>> errors;
  for (const WriteResult& result : sending.results) {
    errors.push_back(error_of(call, result));
  }
  const auto broken =
      std::ranges::find_if(errors, [](const auto& error) { return error && node::is_state_broken(*error); });
  if (broken != errors.end() || is_common(errors)) {
    // If this node's state is unusable, fail() forwards the call to the leader. The leader recognizes the
    // messages that were already sent by their request ids.
    call->fail(broken != errors.end() ? **broken : *errors.front());
    return;
  }
  for (std::size_t at = 0; at < errors.size(); ++at) {
    v1::SendResult& out = *call->response().add_results();
    if (const auto& error = errors[at]) {
      out.mutable_failure()->set_code(static_cast<std::uint32_t>(error->code));
      out.mutable_failure()->set_message(error->message);
      service::convert(*error, *out.mutable_failure()->mutable_info());
    } else {
      out.set_position(sending.results[at]->position.value());
      set_time(*out.mutable_sent_at(), sending.results[at]->message.sent_at_unix_ms);
    }
  }
  call->succeed();
}

// Returns the end of the group that begins at `first`. The node's concurrent SendMessages calls share one
// budget, so that more connections do not put more messages ahead of another session's write.
std::size_t end_of_group(const Sending& sending, std::size_t first) {
  constexpr std::size_t kSharedMessages = 32;
  constexpr std::size_t kSharedBytes = 8UL * 1024;
  if (std::chrono::steady_clock::now() >= sending.in_groups_until) {
    return sending.messages.size();
  }
  const std::size_t calls = sending.call->service().bulk_sends;
  const std::size_t max_bytes = std::max(kSharedBytes / calls, 1UZ);
  const std::size_t limit = std::min(first + std::max(kSharedMessages / calls, 1UZ), sending.messages.size());
  std::size_t end = first;
  for (std::size_t size_bytes = 0; end < limit && size_bytes < max_bytes; ++end) {
    size_bytes += sending.messages[end].body.size();
  }
  return end;
}

void send_group(const SendingPtr& sending, const chat::Authority& author, std::size_t first) {
  const std::size_t end = end_of_group(*sending, first);
  sending->unanswered = end - first;
  for (std::size_t at = first; at < end; ++at) {
    auto on_result = [sending, author, at, end](WriteResult result) {
      sending->results[at] = std::move(result);
      if (--sending->unanswered == 0) {
        sending->call->post([sending, author, end] {
          end == sending->messages.size() ? answer(*sending) : send_group(sending, author, end);
        });
      }
    };
    sending->call->node().write(sending->command(at, author), sending->call->deadline(),
                                std::move(on_result));
  }
}

void send_all(const SendingPtr& sending, const chat::Authority& author) {
  CallBase& call = *sending->call;
  if (call.service().recent_callers.has_other_than(author.session)) {
    const auto now = std::chrono::steady_clock::now();
    sending->in_groups_until = now + (call.deadline() - now) / 4;
  }
  call.note_proposed();
  send_group(sending, author, 0);
}

// Handles a call whose session has ended. Messages that were sent earlier get their stored results, and the
// others are refused (rule 5).
void answer_from_memory(const SendingPtr& sending, const chat::SessionHash& session, chat::Reader& reader) {
  for (std::size_t at = 0; at < sending->messages.size(); ++at) {
    auto remembered = reader.remembered(sending->command(at, {chat::AccountId(), session}));
    if (!remembered) {
      sending->results[at] = std::unexpected(std::move(remembered).error());
    } else if (*remembered) {
      sending->results[at] = **std::move(remembered);
    } else {
      sending->results[at] = std::unexpected(chat::session_ended());
    }
  }
  answer(*sending);
}

// Validates one message, and generates its request id if it has none. An error names the field with the
// message's index, as in "messages[3].body".
base::Result<chat::SendMessage> read_message(v1::SendMessageRequest& request, const node::ChatNode& node,
                                             std::size_t at) {
  const std::string field = "messages[" + std::to_string(at) + "].";
  if (request.request_id().empty()) {
    request.set_request_id(base::to_string(new_request_id(node)));
  }
  auto message = check_send(request, {});
  const auto request_id = chat::check_request_id(request.request_id(), field + "request_id");
  if (!message || !request_id) {
    return message ? std::unexpected(request_id.error()) : check_send(request, field);
  }
  message->request.id = *request_id;
  return message;
}

base::Result<void> check_count(int count) {
  if (count > 0 && static_cast<std::size_t>(count) <= base::kMaxIdsPerRequest) {
    return {};
  }
  base::Error error =
      base::refused(base::Code::invalid_argument, "INVALID_ARGUMENT",
                    "One call sends 1 to " + std::to_string(base::kMaxIdsPerRequest) + " messages.");
  error.field = "messages";
  error.limit = std::to_string(base::kMaxIdsPerRequest);
  return std::unexpected(std::move(error));
}

}  // namespace

void send_messages(const SendManyCall& call) {
  if (refused_any(*call, check_count(call->request().messages_size()))) {
    return;
  }
  std::vector<chat::SendMessage> messages;
  for (v1::SendMessageRequest& request : *call->request().mutable_messages()) {
    auto message = read_message(request, call->node(), messages.size());
    if (refused_any(*call, message)) {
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
  const chat::StateFormat format =
      std::ranges::max_element(messages, {}, &chat::SendMessage::format)->format();
  const auto sending = std::make_shared<Sending>(call, std::move(messages));
  with_format(call, format, [call, sending] {
    find_writer(call,
                {.known = [sending](const chat::Authority& author) { send_all(sending, author); },
                 .ended = [sending](const chat::SessionHash& session,
                                    chat::Reader& reader) { answer_from_memory(sending, session, reader); }});
  });
}

}  // namespace parley::service
