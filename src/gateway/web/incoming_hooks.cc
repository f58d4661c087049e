#include "gateway/web/incoming_hooks.h"

#include <chrono>
#include <string_view>

#include "base/text/terminal_escaping.h"
#include "gateway/http/request_errors.h"
#include "gateway/web/hook_responses.h"
#include "parley/v1/api.pb.h"
#include "service/auth/random_values.h"
#include "service/common_errors.h"

namespace parley::gateway {
namespace {

constexpr std::chrono::milliseconds kLeaderPollInterval{100};
// The worker threads estimate a job's cost in bytes of protobuf to parse. Converting one byte of a hook's
// payload takes about as long as parsing this many bytes of protobuf.
constexpr std::size_t kWorkBytesPerPayloadByte = 16;

// Checks the HTTP request, and converts it into a PostToHookRequest. Leaves the request id for the caller to
// set.
base::Result<v1::PostToHookRequest> to_hook_request(Request request) {
  if (request.verb != Verb::post) {
    return std::unexpected(base::refused(base::Code::unimplemented, "METHOD_NOT_ALLOWED",
                                         "A hook accepts only the HTTP method POST."));
  }
  std::string_view token = std::string_view(request.path).substr(kHooksPrefix.size());
  token.remove_suffix(token.ends_with('/') ? 1 : 0);
  if (!service::is_secret_code(token) || !base::is_utf8(token)) {
    return std::unexpected(chat::error_of(chat::Verdict::no_such_hook));
  }
  const std::string_view key = request.header("idempotency-key");
  if (!base::is_utf8(key)) {
    return std::unexpected(malformed_http("The header Idempotency-Key is not valid UTF-8."));
  }
  v1::PostToHookRequest message;
  message.set_token(std::string(token));
  message.set_idempotency_key(std::string(key));
  message.set_payload(std::move(request.body));
  return message;
}

// Returns true if the post should be attempted again after `error`. An overload error is normally returned to
// the sender, which then retries. But if an earlier attempt may have posted the message, the sender's retry
// could post it twice, so this node retries instead, with the same request id.
bool is_worth_retrying(const base::Error& error, bool may_have_posted) {
  const bool is_temporary = error.code == base::Code::unavailable ||
                            error.outcome == base::Outcome::unknown ||
                            (may_have_posted && error.code == base::Code::resource_exhausted);
  return is_temporary && !error.is_final() && error.node_problem != base::NodeProblem::shutting_down;
}

}  // namespace

void IncomingHooks::Post::respond(Response response) const {
  if (const auto locked = exchange.lock()) {
    locked->respond(std::move(response));
  }
}

void IncomingHooks::start(const std::shared_ptr<Exchange>& exchange, Request request) {
  auto message = to_hook_request(std::move(request));
  if (!message) {
    exchange->respond(hook_error_response(message.error()));
    return;
  }
  message->set_request_id(base::to_string(service::new_request_id(node_)));
  attempt(std::make_shared<Post>(Post{.exchange = exchange,
                                      .client = exchange->client(),
                                      .request = message->SerializeAsString(),
                                      .deadline = std::chrono::steady_clock::now() + limits_.hook_timeout}));
}

void IncomingHooks::shut_down() {
  is_shut_down_ = true;
  retry_waiting_posts();
}

// Calls the service from a worker thread. The service converts the payload on the thread that calls it, and
// that conversion would otherwise hold up the network thread.
void IncomingHooks::attempt(const PostPtr& post) {
  // This object may be used only on the network thread, where `on_finished` runs. `on_reply` and
  // `call_service` can run on other threads, so they do not capture the object.
  auto on_finished = [weak = weak_from_this(), post](std::optional<base::Error> error) {
    if (const auto self = weak.lock()) {
      self->on_attempt_finished(post, std::move(error));
    }
  };
  auto on_reply = [loop = loop_, client = post->client,
                   on_finished](const base::Result<service::EncodedResponse>& result) {
    auto error = result ? std::optional<base::Error>() : result.error();
    loop->post_for(client, TaskKind::requests,
                   [on_finished, error = std::move(error)]() mutable { on_finished(std::move(error)); });
  };
  auto call_service = [&api = service_, loop = loop_, post, on_reply] {
    api.call(*service::find_method("parley.v1.HookService", "PostToHook"), post->request,
             {.deadline = post->deadline, .executor = loop}, on_reply);
  };
  const std::size_t size_bytes = post->request.size();
  if (!workers_->try_submit(post->client, kWorkBytesPerPayloadByte * size_bytes, size_bytes,
                            std::move(call_service))) {
    on_attempt_finished(post, service::overloaded());
  }
}

void IncomingHooks::on_attempt_finished(const PostPtr& post, std::optional<base::Error> error) {
  if (!error) {
    post->respond(hook_success_response());
  } else if (is_worth_retrying(*error, post->may_have_posted)) {
    post->may_have_posted = post->may_have_posted || error->outcome == base::Outcome::unknown;
    post->last_error = *std::move(error);
    wait_for_leader(post);
  } else if (post->may_have_posted) {
    // An earlier attempt may have posted the message. The refusal of this attempt, for example because the
    // hook was deleted meanwhile, would suggest that nothing was posted. So send the previous attempt's
    // temporary error instead.
    post->respond(hook_error_response(post->last_error));
  } else {
    post->respond(hook_error_response(*error));
  }
}

void IncomingHooks::wait_for_leader(const PostPtr& post) {
  if (is_shut_down_ || post->exchange.expired() ||
      std::chrono::steady_clock::now() + kLeaderPollInterval >= post->deadline ||
      waiting_.size() >= limits_.max_waiting_hook_posts ||
      waiting_bytes_ + post->request.size() > limits_.max_waiting_hook_bytes) {
    post->respond(hook_error_response(post->last_error));
    return;
  }
  if (waiting_.empty()) {
    loop_->post_after(kLeaderPollInterval, [weak = weak_from_this()] {
      if (const auto self = weak.lock()) {
        self->retry_waiting_posts();
      }
    });
  }
  waiting_.push_back(post);
  waiting_bytes_ += post->request.size();
}

void IncomingHooks::retry_waiting_posts() {
  // Check `is_shut_down_` first, because `node_` may have been destroyed after shut_down().
  const bool may_retry = !is_shut_down_ && !node_.status().leader.is_none();
  waiting_bytes_ = 0;
  for (const PostPtr& post : std::exchange(waiting_, {})) {
    if (may_retry && !post->exchange.expired()) {
      attempt(post);
    } else {
      wait_for_leader(post);
    }
  }
}

}  // namespace parley::gateway
