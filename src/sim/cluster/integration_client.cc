#include "sim/cluster/integration_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <utility>

namespace parley::sim {
namespace {

constexpr const char* kSubscriberName = "subscriber";
constexpr const char* kHookRoomName = "hooks";
constexpr const char* kPushOrigin = "https://push.invalid";
constexpr const char* kHookOrigin = "https://hook.invalid";
constexpr std::int32_t kComparedMessages = 50;

}  // namespace

bool IntegrationClient::continue_setup() {
  if (is_set_up()) {
    return false;
  }
  if (person_.account.is_none()) {
    create_account(person_, kSubscriberName);
  } else if (room_.is_none()) {
    write(chat::CreateRoom{new_request(), person_, {kHookRoomName, kHookRoomName}},
          [this](const chat::CommandResult& result) { room_ = chat::RoomId(result.position.value()); });
  } else if (expected_.bots.empty()) {
    create_bot("first-bot");
  } else if (first_bot().rooms.empty()) {
    toggle_room(first_bot());
  } else if (tokens_.empty()) {
    change_token();
  } else if (expected_.hooks.empty()) {
    create_hook(chat::HookKind::incoming);
  } else if (posts_.empty()) {
    post();
  } else if (!expected_.subscription) {
    subscribe();
  } else {
    write(
        chat::SendMessage{
            .request = new_request(), .principal = person_, .body = expect_new_message(), .room = room_},
        [this](const chat::CommandResult& result) {
          question_ = result.message.id;
          setup_end_ = result.position;
        });
  }
  return true;
}

void IntegrationClient::change_state() {
  constexpr std::array kChanges = {&IntegrationClient::change_second_bot,
                                   &IntegrationClient::change_token,
                                   &IntegrationClient::send_as_bot,
                                   &IntegrationClient::change_hooks,
                                   &IntegrationClient::post,
                                   &IntegrationClient::post,
                                   &IntegrationClient::repeat_post,
                                   &IntegrationClient::change_subscription,
                                   &IntegrationClient::change_subscription,
                                   &IntegrationClient::change_settings};
  (this->*kChanges.at(rng_.below(kChanges.size())))();
}

std::string IntegrationClient::expect_new_message() {
  std::deque<std::string>& messages = expected_.newest_messages;
  messages.push_front(fmt::format("integration {}", operation_number()));
  messages.resize(std::min<std::size_t>(messages.size(), kComparedMessages));
  return messages.front();
}

void IntegrationClient::create_bot(const std::string& name) {
  write(chat::CreateBot{.request = new_request(), .name = name},
        [this, name](const chat::CommandResult& result) {
          expected_.bots.push_back({.id = chat::AccountId(result.position.value()), .name = name});
        });
}

void IntegrationClient::toggle_room(chat::Bot& bot) {
  const bool is_member = !bot.rooms.empty();
  bot.rooms.assign(is_member ? 0 : 1, {room_, kHookRoomName});
  write(chat::SetBotRoom{.request = new_request(), .bot = bot.id, .room = room_, .remove = is_member});
}

void IntegrationClient::change_second_bot() {
  if (expected_.bots.size() == 1) {
    create_bot("second-bot");
    return;
  }
  chat::Bot& bot = expected_.bots.back();
  switch (rng_.below(3)) {
    case 0:
      toggle_room(bot);
      break;
    case 1:
      bot.about = fmt::format("about {}", operation_number());
      write(chat::UpdateBot{.request = new_request(), .bot = bot.id, .about = bot.about});
      break;
    default:
      write(chat::DeleteBot{.request = new_request(), .bot = bot.id});
      expected_.bots.pop_back();
  }
}

// Creates the first bot's only token, or else rotates or revokes that token.
void IntegrationClient::change_token() {
  std::vector<chat::BotToken>& tokens = first_bot().tokens;
  chat::SetBotToken command{.request = new_request(),
                            .bot = first_bot().id,
                            .token = tokens.empty() ? chat::TokenId() : tokens.front().id};
  expected_.working_tokens.clear();
  if (!tokens.empty() && rng_.chance(30)) {
    tokens.clear();
    write(command);
    return;
  }
  command.hash = tokens_.emplace_back(new_session());
  expected_.working_tokens.insert(tokens_.back());
  write(command, [this](const chat::CommandResult& result) {
    if (first_bot().tokens.empty()) {
      first_bot().tokens.push_back({.id = chat::TokenId(result.position.value())});
    }
  });
}

void IntegrationClient::send_as_bot() {
  const chat::SessionHash token = rng_.coin() ? tokens_.back() : rng_.pick(tokens_);
  const bool works = expected_.working_tokens.contains(token);
  chat::SendMessage message{.request = new_request(),
                            .principal = {first_bot().id, token},
                            .body = works ? expect_new_message() : "sent with a former token",
                            .room = room_};
  write_expecting(works ? chat::Verdict::done : chat::Verdict::session_ended, [message] { return message; });
}

void IntegrationClient::create_hook(chat::HookKind kind) {
  const chat::Hook hook{.kind = kind,
                        .bot = first_bot().id,
                        .room = room_,
                        .url = kind == chat::HookKind::incoming ? "" : kHookOrigin,
                        .secret = {new_session().bytes}};
  write(chat::CreateHook{.request = new_request(),
                         .kind = kind,
                         .bot = hook.bot,
                         .room = hook.room,
                         .url = hook.url,
                         .secret = hook.secret},
        [this, hook](const chat::CommandResult& result) {
          chat::Hook& created = expected_.hooks.emplace_back(hook);
          created.id = chat::HookId(result.position.value());
          created.version = result.position;
        });
}

void IntegrationClient::write_hook_change(const chat::Command& command, chat::Hook& hook) {
  write(command, [&hook](const chat::CommandResult& result) { hook.version = result.position; });
}

// Rotates the secret of the incoming hook, or creates, uses, changes or deletes the outgoing hook.
void IntegrationClient::change_hooks() {
  if (rng_.chance(25)) {
    chat::Hook& hook = incoming_hook();
    hook.secret = {new_session().bytes};
    write_hook_change(chat::UpdateHook{.request = new_request(), .hook = hook.id, .secret = hook.secret},
                      hook);
    return;
  }
  if (expected_.hooks.size() == 1) {
    create_hook(chat::HookKind::outgoing);
    return;
  }
  chat::Hook& hook = expected_.hooks.back();
  if (rng_.chance(20)) {
    write(chat::DeleteHook{.request = new_request(), .hook = hook.id});
    expected_.hooks.pop_back();
  } else if (!hook.is_enabled) {
    hook.is_enabled = true;
    write_hook_change(chat::UpdateHook{.request = new_request(), .hook = hook.id, .enabled = true}, hook);
  } else if (rng_.coin()) {
    hook.is_enabled = false;
    write_hook_change(chat::EndReceiver{new_request(), hook.id, hook.version}, hook);
  } else {
    send_post({.request = new_request(),
               .hook = hook.id,
               .key = operation_number(),
               .body = expect_new_message(),
               .answers = question_},
              chat::Verdict::done);
  }
}

void IntegrationClient::post() {
  posts_.push_back({.request = new_request(),
                    .hook = incoming_hook().id,
                    .secret = incoming_hook().secret,
                    .key = operation_number(),
                    .body = expect_new_message()});
  send_post(posts_.back(), chat::Verdict::done);
}

// Repeats an earlier post with the same idempotency key. The repetition must never create a message.
void IntegrationClient::repeat_post() {
  chat::PostHookMessage repeated = rng_.pick(posts_);
  if (repeated.secret != incoming_hook().secret && rng_.coin()) {
    send_post(repeated, chat::Verdict::no_such_hook);
    return;
  }
  repeated.secret = incoming_hook().secret;
  if (rng_.chance(25)) {
    repeated.request = new_request();
    repeated.body = "another text with the same key";
    send_post(repeated, chat::Verdict::idempotency_key_reused);
  } else {
    send_post(repeated, chat::Verdict::done);
  }
}

void IntegrationClient::send_post(const chat::PostHookMessage& post, chat::Verdict expected) {
  write_expecting(expected, [this, post] {
    chat::PostHookMessage attempt = post;
    attempt.request.id = new_request().id;
    return attempt;
  });
}

// Creates the subscription of the person's session, or gives that subscription a new endpoint.
void IntegrationClient::subscribe() {
  chat::SubscribePush command{
      new_request(), person_, {.endpoint = fmt::format("{}/{}", kPushOrigin, operation_number())}};
  if (!expected_.settings.is_push_enabled) {
    write_expecting(chat::Verdict::push_disabled, [command] { return command; });
    return;
  }
  write(command, [this, target = command.target](const chat::CommandResult& result) {
    std::optional<chat::PushSubscription>& subscription = expected_.subscription;
    const auto id = subscription ? subscription->id : chat::SubscriptionId(result.position.value());
    subscription = chat::PushSubscription{id, result.position, person_.account, person_.session, target};
  });
}

void IntegrationClient::change_subscription() {
  if (person_.session.is_none()) {
    person_.session = new_session();
    write(chat::LogIn{new_request(), person_.account, chat::PasswordVersion(1), person_.session});
    return;
  }
  if (!expected_.subscription || rng_.chance(30)) {
    subscribe();
    return;
  }
  const chat::PushSubscription ended = *std::exchange(expected_.subscription, std::nullopt);
  if (rng_.coin()) {
    write(rng_.coin() ? chat::Command(chat::UnsubscribePush{new_request(), person_})
                      : chat::EndReceiver{new_request(), ended.id, ended.version});
    return;
  }
  cluster_.history.count_event("subscribed_session_ended");
  const chat::AccountRef account{kSubscriberName, person_.account};
  write(rng_.coin() ? chat::Command(chat::LogOut{new_request(), person_})
                    : chat::EndSessions{.request = new_request(), .target = account});
  person_.session = {};
}

void IntegrationClient::change_settings() {
  chat::IntegrationSettings& settings = expected_.settings;
  if (!settings.is_push_enabled || rng_.coin()) {
    settings.is_push_enabled = !settings.is_push_enabled;
    write(chat::SetPushEnabled{.request = new_request(), .enabled = settings.is_push_enabled});
    return;
  }
  // Change only the rate, and leave the burst so high that no message is refused. This client could not
  // predict a refusal, because that depends on cluster time.
  settings.bots.per_minute = static_cast<std::uint32_t>(rng_.between(1, 1'000));
  write(chat::SetRateLimits{.request = new_request(), .bots = settings.bots});
}

std::vector<chat::Receiver> IntegrationClient::expected_receivers() const {
  std::vector<chat::Receiver> receivers;
  if (const auto& subscription = expected_.subscription) {
    receivers.push_back(
        {subscription->id, subscription->version, chat::ReceiverKind::push, person_.account, kPushOrigin});
  }
  if (const chat::Hook& hook = expected_.hooks.back(); hook.kind == chat::HookKind::outgoing) {
    receivers.push_back({hook.id, hook.version, chat::ReceiverKind::hook, hook.bot, kHookOrigin});
  }
  std::ranges::sort(receivers, {}, &chat::Receiver::id);
  return receivers;
}

base::Result<bool> IntegrationClient::has_expected_state(chat::Reader& reader, const SimulatedNode& node) {
  const auto view = read_view(reader);
  if (!view) {
    return std::unexpected(view.error());
  }
  if (node.snapshot_position() >= setup_end_) {
    cluster_.history.count_event("integration_compared_after_snapshot");
  }
  expected_.receivers = expected_receivers();
  return *view == expected_;
}

base::Result<IntegrationClient::View> IntegrationClient::read_view(chat::Reader& reader) const {
  const auto bots = reader.bots({});
  const auto hooks = reader.hooks({});
  const auto devices = reader.push_devices(person_.account);
  // A subscription must be deleted together with its session. push_devices() would hide a subscription that
  // was wrongly left behind, so also run a scan, which lists all subscriptions.
  const auto scan = reader.scan({.after = reader.applied()});
  const auto settings = reader.integration_settings();
  const auto messages = reader.messages(
      person_.account,
      {.conversation = room_, .newest_first = true, .page = {.page_size = kComparedMessages}});
  if (!bots || !hooks || !devices || !scan || !settings || !messages) {
    return std::unexpected(!bots       ? bots.error()
                           : !hooks    ? hooks.error()
                           : !devices  ? devices.error()
                           : !scan     ? scan.error()
                           : !settings ? settings.error()
                                       : messages.error());
  }
  View view{.bots = *bots, .receivers = *scan->receivers, .settings = *settings};
  for (chat::Bot& bot : view.bots) {
    for (chat::BotToken& token : bot.tokens) {
      token.issued_at_unix_ms = 0;
    }
  }
  for (const chat::HookView& hook : *hooks) {
    view.hooks.push_back(hook.hook);
  }
  for (const chat::SessionHash& token : tokens_) {
    const auto session = reader.session(token);
    if (!session) {
      return std::unexpected(session.error());
    }
    if (session->has_value()) {
      view.working_tokens.insert(token);
    }
  }
  if (!devices->empty()) {
    view.subscription = devices->front().subscription;
  }
  for (const chat::Message& message : messages->items) {
    view.newest_messages.push_back(message.body);
  }
  return view;
}

}  // namespace parley::sim
