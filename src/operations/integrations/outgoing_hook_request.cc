#include "operations/integrations/outgoing_hook_request.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <nlohmann/json.hpp>
#include <utility>

#include "webhooks/outgoing.h"

namespace parley::operations {
namespace {

std::string to_iso_8601(std::int64_t unix_ms) {
  return fmt::format("{:%Y-%m-%dT%H:%M:%S}.{:03}Z", fmt::gmtime(static_cast<std::time_t>(unix_ms / 1'000)),
                     unix_ms % 1'000);
}

}  // namespace

std::string call_body(const chat::DueCall& call) {
  using Json = nlohmann::ordered_json;
  const chat::Message& message = call.message;
  const chat::MessageId thread = message.details ? message.details->thread_id : chat::MessageId();
  Json data;
  data["hook_id"] = std::to_string(call.hook.id.value());
  data["bot"] = call.bot_name;
  data["message_id"] = std::to_string(message.id.value());
  data["conversation_id"] = std::to_string(message.conversation.value());
  data["thread_id"] = std::to_string(thread.value());
  data["room"] = message.recipient.is_none() ? Json(message.recipient_name) : Json(nullptr);
  data["sender"]["id"] = std::to_string(message.sender.value());
  data["sender"]["name"] = message.sender_name;
  data["sender"]["display_name"] = call.sender_display_name;
  data["text"] = message.body;
  const bool is_command = call.hook.kind == chat::HookKind::command;
  if (is_command) {
    data["command"] = call.hook.command;
    data["arguments"] = std::string(chat::command_arguments(message.body, call.hook.command).value_or(""));
  }
  Json body;
  body["type"] = is_command ? "command.invoked" : "message.created";
  body["timestamp"] = to_iso_8601(message.sent_at_unix_ms);
  body["data"] = std::move(data);
  return body.dump(-1, ' ', false, Json::error_handler_t::replace);
}

outbound::Request make_call_request(const chat::DueCall& call, const base::ClusterId& cluster,
                                    const IntegrationKeys& keys, std::int64_t now_unix_s) {
  const webhooks::CallId id{
      .cluster = cluster, .hook = call.hook.id.value(), .position = base::Position(call.message.id.value())};
  const std::array secrets{keys.signing_secret(call.hook.secret)};
  return webhooks::make_request({.id = id, .url = call.hook.url, .json_body = call_body(call)}, secrets,
                                now_unix_s);
}

bool may_be_caused_by_message(unsigned http_status) {
  constexpr std::array kAboutTheReceiver{401U, 403U, 404U, 408U, 410U, 429U};
  return http_status == 500 ||
         (http_status / 100 == 4 && std::ranges::count(kAboutTheReceiver, http_status) == 0);
}

}  // namespace parley::operations
