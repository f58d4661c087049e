#include "operations/integrations/push_and_hook_sender.h"

#include <algorithm>
#include <chrono>
#include <mutex>
#include <string>
#include <utility>
#include <variant>

#include "base/text/terminal_escaping.h"
#include "operations/integrations/outgoing_hook_request.h"
#include "operations/integrations/push_content.h"
#include "service/markdown/mentions.h"
#include "service/markdown/name_resolver.h"
#include "web_push/response.h"
#include "webhooks/outgoing.h"

namespace parley::operations {
namespace {

// The result of an attempt's request, or of the write of its reply.
struct AttemptEvent {
  std::uint64_t attempt = 0;
  std::variant<outbound::Result, base::Result<chat::CommandResult>> result;
};

bool is_timeout(const AttemptEvent& event) {
  const auto* const result = std::get_if<outbound::Result>(&event.result);
  return result != nullptr && !*result && result->error().kind == outbound::FailureKind::timed_out;
}

bool has_something_due(const base::Result<Due>& due) {
  return due && !std::holds_alternative<std::monostate>(*due);
}

bool has_outdated_key(const chat::DuePush& push, const IntegrationKeys& keys) {
  return push.subscription.target.server_key != keys.push_key();
}

chat::MessageId message_of(const Due& due) {
  if (const auto* push = std::get_if<chat::DuePush>(&due)) {
    return push->message.id;
  }
  const auto* call = std::get_if<chat::DueCall>(&due);
  return call != nullptr ? call->message.id : chat::MessageId();
}

}  // namespace

class PushAndHookSender::Mailbox {
 public:
  explicit Mailbox(std::function<void()> wake) : wake_(std::move(wake)) {}

  // Queues `event`. Also wakes the delivery task, unless the event reports that a request timed out. The task
  // finds a timeout event at its next poll. If timeout events woke the task too, each request to a hanging
  // receiver would make the task run an extra round.
  void post(AttemptEvent event) {
    const std::scoped_lock lock(mutex_);
    if (!wake_) {
      return;
    }
    events_.push_back(std::move(event));
    if (!is_timeout(events_.back())) {
      wake_();
    }
  }

  [[nodiscard]] std::vector<AttemptEvent> take() {
    const std::scoped_lock lock(mutex_);
    return std::exchange(events_, {});
  }

  // Makes post() discard all later events.
  void close() {
    const std::scoped_lock lock(mutex_);
    wake_ = nullptr;
  }

 private:
  std::mutex mutex_;
  std::function<void()> wake_;
  std::vector<AttemptEvent> events_;
};

PushAndHookSender::PushAndHookSender(DeliveryContext context, const base::ClusterId& cluster_id)
    : context_(std::move(context)),
      cluster_id_(cluster_id),
      mailbox_(std::make_shared<Mailbox>(context_.wake)) {}

PushAndHookSender::~PushAndHookSender() {
  mailbox_->close();
  cancellation_.request_stop();
}

void PushAndHookSender::start(const std::vector<delivery::Attempt>& attempts) {
  if (attempts.empty()) {
    return;
  }
  std::vector<base::Result<Due>> due_items = context_.chat.find_due(attempts);
  const auto has_keys =
      std::ranges::any_of(due_items, has_something_due) ? load_keys(due_items) : base::Result<void>();
  for (std::size_t i = 0; i < attempts.size(); ++i) {
    const delivery::Attempt& attempt = attempts[i];
    const delivery::Now now = context_.chat.now();
    Running& running = running_[attempt.id];
    running.id = attempt.id;
    running.receiver = attempt.receiver;
    running.newest_unix_ms = std::ranges::max(attempt.notices, {}, &chat::Notice::last_unix_ms).last_unix_ms;
    running.started_steady_ms = now.steady_ms;
    running.report.at_unix_ms = now.unix_ms;
    if (!due_items[i]) {
      finish(running, delivery::Outcome::failed, due_items[i].error().message);
      continue;
    }
    running.due = *std::move(due_items[i]);
    running.report.message = message_of(running.due);
    const auto* push = std::get_if<chat::DuePush>(&running.due);
    const auto* call = std::get_if<chat::DueCall>(&running.due);
    if (push != nullptr ? is_quiet_time(*push, now.unix_ms / 1'000) : call == nullptr) {
      finish(running, delivery::Outcome::skipped);
    } else if (!has_keys) {
      finish(running, delivery::Outcome::failed, has_keys.error().message);
    } else if (push != nullptr) {
      send_push(running);
    } else {
      send(running, make_call_request(*call, cluster_id_, *keys_, now.unix_ms / 1'000));
    }
  }
}

std::vector<FinishedAttempt> PushAndHookSender::take_finished() {
  for (const AttemptEvent& event : mailbox_->take()) {
    Running& running = running_.at(event.attempt);
    if (const auto* response = std::get_if<outbound::Result>(&event.result)) {
      on_response(running, *response);
    } else {
      on_reply_written(running, std::get<base::Result<chat::CommandResult>>(event.result));
    }
  }
  return std::exchange(finished_, {});
}

base::Result<void> PushAndHookSender::load_keys(const std::vector<base::Result<Due>>& due_items) {
  const auto load = [this](node::ReadMode mode) -> base::Result<void> {
    auto keys = context_.keys.get(mode);
    if (!keys) {
      return std::unexpected(std::move(keys).error());
    }
    keys_ = *std::move(keys);
    return {};
  };
  // Reload the keys before signing a call to a hook, because the operator may have replaced them.
  const bool has_call = std::ranges::any_of(
      due_items, [](const auto& due) { return due && std::holds_alternative<chat::DueCall>(*due); });
  if (!keys_ || has_call) {
    if (auto loaded = load(node::ReadMode::stale); !loaded) {
      return loaded;
    }
  }
  // send_push() deletes a subscription that was made for a VAPID key other than the one in `keys_`. But
  // `keys_` may itself be outdated, so after a mismatch, reload it with a linearizable read first.
  const bool has_mismatch = std::ranges::any_of(due_items, [this](const auto& due) {
    const chat::DuePush* const push = due ? std::get_if<chat::DuePush>(&*due) : nullptr;
    return push != nullptr && has_outdated_key(*push, *keys_);
  });
  return has_mismatch ? load(node::ReadMode::linearizable) : base::Result<void>();
}

void PushAndHookSender::send(const Running& running, outbound::Request request) {
  context_.sender.start(std::move(request), cancellation_.get_token(),
                        [mailbox = mailbox_, id = running.id](outbound::Result result) {
                          mailbox->post({.attempt = id, .result = std::move(result)});
                        });
}

void PushAndHookSender::send_push(Running& running) {
  const auto& push = std::get<chat::DuePush>(running.due);
  if (has_outdated_key(push, *keys_)) {
    context_.chat.end_receiver({.receiver = push.subscription.id, .version = push.subscription.version});
    finish(running, delivery::Outcome::failed, kOutdatedSubscription);
    return;
  }
  // The time to live says how long the push service may keep the push for an offline device. Set it to the
  // time that remains until the message is too old to be delivered.
  const std::int64_t now_unix_ms = context_.chat.now().unix_ms;
  const std::int64_t age_ms = std::max<std::int64_t>(now_unix_ms - running.newest_unix_ms, 0);
  const std::chrono::seconds time_to_live((delivery::Limits().lifetime_ms - age_ms) / 1'000);
  auto request =
      make_push_request(push.subscription.target, notification_for(push), *keys_, now_unix_ms / 1'000,
                        {.time_to_live = time_to_live, .size_limit = running.size_limit});
  if (request) {
    send(running, *std::move(request));
  } else {
    finish(running, delivery::Outcome::failed, request.error());
  }
}

void PushAndHookSender::on_response(Running& running, const outbound::Result& result) {
  running.report.http_status = result ? result->status : 0;
  running.report.duration_ms =
      static_cast<std::uint32_t>(context_.chat.now().steady_ms - running.started_steady_ms);
  if (std::holds_alternative<chat::DuePush>(running.due)) {
    on_push_response(running, result);
  } else {
    on_call_response(running, result);
  }
}

void PushAndHookSender::on_push_response(Running& running, const outbound::Result& result) {
  const web_push::PushResult response = web_push::classify(result, context_.chat.now().unix_ms / 1'000);
  if (response.outcome == web_push::PushOutcome::accepted) {
    finish(running, delivery::Outcome::delivered);
    return;
  }
  if (response.outcome == web_push::PushOutcome::too_large &&
      running.size_limit == web_push::SizeLimit::normal) {
    running.size_limit = web_push::SizeLimit::reduced;
    send_push(running);
    return;
  }
  if (response.outcome == web_push::PushOutcome::subscription_gone) {
    const chat::PushSubscription& subscription = std::get<chat::DuePush>(running.due).subscription;
    context_.chat.end_receiver({.receiver = subscription.id, .version = subscription.version});
  }
  // A rejected push is retried too, so that it still arrives if the operator corrects the cause.
  finish(running, delivery::Outcome::failed, response.message, response.retry_after_s);
}

void PushAndHookSender::on_call_response(Running& running, const outbound::Result& result) {
  const webhooks::Outcome response = webhooks::classify(result, context_.chat.now().unix_ms / 1'000);
  if (response.kind == webhooks::OutcomeKind::delivered) {
    post_reply(running, *result);
    return;
  }
  if (response.kind == webhooks::OutcomeKind::gone) {
    const chat::Hook& hook = std::get<chat::DueCall>(running.due).hook;
    context_.chat.end_receiver({.receiver = hook.id, .version = hook.version});
  }
  const bool is_refused = may_be_caused_by_message(running.report.http_status);
  finish(running, is_refused ? delivery::Outcome::message_refused : delivery::Outcome::failed,
         response.problem, response.retry_after_s);
}

// Posts the reply in a hook's response, if there is one. The call counts as delivered only once the reply has
// been posted or refused for good. If the leader fails before that, the next leader repeats the call, so no
// reply is lost. The reply is posted with an idempotency key made from the id of the message that it answers,
// so a repeated call does not post the reply twice.
void PushAndHookSender::post_reply(Running& running, const outbound::Response& response) {
  auto reply = webhooks::read_reply(response, service::name_resolver());
  if (!reply || !*reply) {
    finish(running, delivery::Outcome::delivered,
           reply ? std::string() : "the reply was not posted: " + reply.error().explanation);
    return;
  }
  const auto& call = std::get<chat::DueCall>(running.due);
  webhooks::Message& message = **reply;
  chat::Mentions mentions = service::parse_mentions(message.body.text);
  if (mentions.here && !message.is_ephemeral) {
    mentions.online = context_.chat.online_members(call.hook.bot, call.message.conversation);
  }
  chat::PostHookMessage command;
  command.hook = call.hook.id;
  command.secret = call.hook.secret;
  command.key = chat::hash_idempotency_key("reply/" + std::to_string(call.message.id.value()));
  command.body = std::move(message.body.text);
  command.mentions = std::move(mentions);
  command.answers = call.message.id;
  command.is_private = message.is_ephemeral;
  context_.chat.post_reply(command,
                           [mailbox = mailbox_, id = running.id](base::Result<chat::CommandResult> result) {
                             mailbox->post({.attempt = id, .result = std::move(result)});
                           });
}

void PushAndHookSender::on_reply_written(Running& running, const base::Result<chat::CommandResult>& result) {
  if (result && result->verdict == chat::Verdict::done) {
    finish(running, delivery::Outcome::delivered);
    return;
  }
  const base::Error error = result ? chat::to_error(*result) : result.error();
  // Repeating the call does not help if the reply is malformed, or if the state machine's refusal is final.
  const bool is_final =
      error.outcome == base::Outcome::refused &&
      (result ? chat::is_final(result->verdict) : error.code == base::Code::invalid_argument);
  if (is_final) {
    finish(running, delivery::Outcome::delivered, "the reply was not posted: " + error.message);
  } else {
    finish(running, delivery::Outcome::failed,
           "the call will be repeated, because its reply may not have been posted: " + error.message);
  }
}

void PushAndHookSender::finish(Running& running, delivery::Outcome outcome, std::string_view problem,
                               std::int64_t retry_after_s) {
  if (outcome != delivery::Outcome::skipped) {
    const bool is_push = running.receiver.kind == chat::ReceiverKind::push;
    running.report.has_succeeded = outcome == delivery::Outcome::delivered;
    // Escape `problem` because it is written to the node's log, and may contain text that the receiver
    // controls, such as the names in its certificate.
    running.report.problem = base::escape_line(problem);
    context_.history.record(is_push ? chat::HookId() : running.receiver.id, std::move(running.report));
  }
  context_.monitor.count(running.receiver.kind, outcome);
  finished_.push_back({.id = running.id, .outcome = outcome, .retry_after_ms = retry_after_s * 1'000});
  running_.erase(finished_.back().id);
}

}  // namespace parley::operations
