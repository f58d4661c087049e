// The handler of PostToHook. It converts a payload in Slack's format into a message, finds the hook by its
// token, and proposes the message. A payload that cannot be converted never reaches the log. Once the hook
// has been found, the result of the post is added to the node's recent deliveries, where an admin can see it.
#include <chrono>
#include <memory>
#include <string>
#include <utility>

#include "chat/model/integration_types.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/auth/random_values.h"
#include "service/handlers.h"
#include "service/handlers/integration_calls.h"
#include "service/handlers/mention_resolver.h"
#include "service/markdown/mentions.h"
#include "service/markdown/name_resolver.h"
#include "webhooks/incoming.h"

namespace parley::service {
namespace {

using PostToHookCall = CallPtr<v1::PostToHookRequest, v1::PostToHookResponse>;

base::Error payload_error(const webhooks::Refusal& refusal) {
  std::string reason = "INVALID_PAYLOAD";
  switch (refusal.kind) {
    case webhooks::RefusalKind::invalid_attachments:
      reason = "INVALID_ATTACHMENTS";
      break;
    case webhooks::RefusalKind::invalid_blocks:
      reason = "INVALID_BLOCKS";
      break;
    case webhooks::RefusalKind::no_text:
      reason = "NO_TEXT";
      break;
    case webhooks::RefusalKind::too_large:
    case webhooks::RefusalKind::invalid_payload:
      break;
  }
  auto error = base::refused(base::Code::invalid_argument, std::move(reason), refusal.explanation);
  error.field = "payload";
  return error;
}

// Converts the request into a command. The caller must still fill in the command's request key, the hook's id
// and secret, and the online members that @here mentions.
base::Result<chat::PostHookMessage> convert_hook_post(const v1::PostToHookRequest& request) {
  const std::string& key = request.idempotency_key();
  if (auto checked =
          check_field(key.size() <= chat::kMaxIdempotencyKeyBytes, "idempotency_key", "at most 255 bytes");
      !checked) {
    return std::unexpected(std::move(checked).error());
  }
  const auto message = webhooks::read_message(request.payload(), name_resolver());
  if (!message) {
    return std::unexpected(payload_error(message.error()));
  }
  const std::string& body = message->body.text;
  // The converter promises a valid body. Check it anyway, because no node could apply an invalid command.
  if (const auto checked = chat::check_body(body); !checked) {
    return std::unexpected(payload_error({webhooks::RefusalKind::invalid_payload, checked.error().message}));
  }
  return chat::PostHookMessage{.key = key.empty() ? 0 : chat::hash_idempotency_key(key),
                               .body = body,
                               .mentions = parse_mentions(body)};
}

// One call of PostToHook. Its steps run one after the other, on the threads of the node's callbacks.
class HookPost : public std::enable_shared_from_this<HookPost> {
 public:
  HookPost(PostToHookCall call, const base::RequestId& request_id)
      : call_(std::move(call)),
        request_id_(request_id),
        secret_(chat::hash_link_code(call_->request().token())),
        command_(convert_hook_post(call_->request())) {}

  // A stale read suffices to find a hook, because the state machine checks the token again. But a stale read
  // can miss a new hook, so only a read after a read barrier can prove that a hook does not exist.
  void find_hook(bool stale) {
    read_unauthenticated(call_, stale,
                         [self = shared_from_this(), stale](chat::Reader& reader, const node::AsOf&) {
                           self->on_read(reader, stale);
                         });
  }

 private:
  void on_read(chat::Reader& reader, bool was_stale) {
    const auto hook = reader.incoming_hook(secret_);
    if (!hook) {
      call_->fail(hook.error());
    } else if (*hook) {
      post(reader, **hook);
    } else if (was_stale) {
      find_hook(false);
    } else {
      call_->fail(chat::error_of(chat::Verdict::no_such_hook));
    }
  }

  void post(chat::Reader& reader, const chat::Hook& hook) {
    hook_ = hook.id;
    if (!command_) {
      fail(command_.error());
      return;
    }
    if (command_->mentions->here) {
      auto online = online_members(call_->node(), reader, hook.bot, hook.room);
      if (fail_if_error(*call_, online)) {
        return;
      }
      command_->mentions->online = *std::move(online);
    }
    command_->request.id = request_id_;
    command_->hook = hook.id;
    command_->secret = secret_;
    call_->mark_proposed();
    call_->node().write(with_content_digest(*std::move(command_)), call_->deadline(),
                        [self = shared_from_this()](base::Result<chat::CommandResult> result) {
                          self->call_->post([self, result = std::move(result)] { self->on_result(result); });
                        });
  }

  void on_result(const base::Result<chat::CommandResult>& result) {
    if (!result || result->verdict != chat::Verdict::done) {
      fail(result ? call_->error_for_verdict(*result) : result.error());
      return;
    }
    // The result's position is the new message's id, unless the post repeated an idempotency key and so
    // created no message. The result does not distinguish these cases, so no message id is recorded for a
    // post with a key.
    const bool has_key = !call_->request().idempotency_key().empty();
    record({.has_succeeded = true, .message = chat::MessageId(has_key ? 0 : result->position.value())});
    call_->response().set_position(result->position.value());
    call_->succeed();
  }

  void fail(const base::Error& error) {
    // Two failures are not recorded:
    // - If this node's state is unusable, the call is forwarded, and the leader records the result.
    // - A stale read can find the hook by a token that has just been replaced. The state machine then refuses
    //   the post with HOOK_NOT_FOUND. The sender has an invalid token, so the post is not a delivery of this
    //   hook.
    if (!node::is_state_broken(error) && error.reason != "HOOK_NOT_FOUND") {
      record({.problem = error.message});
    }
    call_->fail(error);
  }

  void record(DeliveryAttempt attempt) const {
    const auto elapsed =
        std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - started_at_);
    attempt.duration_ms = static_cast<std::uint32_t>(elapsed.count());
    attempt.at_unix_ms = started_at_unix_ms_;
    if (const auto integrations = integrations_of(*call_)) {
      (*integrations)->record_post(hook_, std::move(attempt));
    }
  }

  const PostToHookCall call_;
  const std::chrono::steady_clock::time_point started_at_ = std::chrono::steady_clock::now();
  const std::int64_t started_at_unix_ms_ = call_->node().server_time_unix_ms();
  const base::RequestId request_id_;
  const chat::LinkHash secret_;
  // The command that was converted from the payload, or the reason why the payload is unusable. That error is
  // reported only after the hook has been found, so that a sender with a wrong URL gets the error about the
  // URL first, and so that the refusal can be listed among the hook's deliveries.
  base::Result<chat::PostHookMessage> command_;
  chat::HookId hook_;  // Set once the hook has been found.
};

}  // namespace

// Handles PostToHook. The payload is converted to Markdown on the calling thread, and a large payload can
// take long to convert. The gateway therefore calls this function on a worker thread for a large request, so
// that the conversion delays neither consensus nor the threads that read the state.
void post_to_hook(const PostToHookCall& call) {
  const auto request_id = parse_or_generate_request_id(*call, call->request().request_id());
  if (fail_if_error(*call, request_id)) {
    return;
  }
  if (!is_secret_code(call->request().token())) {
    call->fail(chat::error_of(chat::Verdict::no_such_hook));
    return;
  }
  std::make_shared<HookPost>(call, *request_id)->find_hook(true);
}

}  // namespace parley::service
