// Typed calls on top of Environment, so that a protocol works with structs instead of JSON.
//
// A message is a struct that lists its fields with the macro PARLEY_LAB_JSON. The struct's name becomes
// Message::type. A struct that declares `static constexpr bool kIsPeriodic = true`, as a heartbeat does, is
// hidden in the lab's diagrams, and is left out when the lab counts the messages that a write costs.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "lab/chat/chat_fields.h"
#include "lab/chat/typed_json.h"
#include "lab/protocol/protocol.h"

namespace parley::lab::rpc {

// A reply that carries no information.
struct Ack {};
PARLEY_LAB_JSON(Ack)

// The reply to a client's request.
struct Result {
  Response response;
};
PARLEY_LAB_JSON(Result, response)

template <typename Body>
[[nodiscard]] Message encode(const Body& body) {
  constexpr bool kIsPeriodic = requires { requires Body::kIsPeriodic; };
  return {.type = std::string(typed_json::type_name<Body>()),
          .json = typed_json::format(body),
          .is_periodic = kIsPeriodic};
}

[[noreturn]] inline void reject_message_type() {
  throw MalformedInput("The message has an unexpected type. Check that all nodes run the same protocol.");
}

// Decodes `message` as `Expected`, which is a message struct or a variant of several. Throws MalformedInput
// if the message has any other type.
template <typename Expected>
[[nodiscard]] Expected decode(const Message& message) {
  if constexpr (typed_json::kIsInstanceOf<Expected, std::variant>) {
    Expected result;
    if (typed_json::select_alternative(result, message.type)) {
      std::visit([&]<typename Body>(Body& body) { body = typed_json::parse<Body>(message.json); }, result);
      return result;
    }
  } else if (message.type == typed_json::type_name<Expected>()) {
    return typed_json::parse<Expected>(message.json);
  }
  reject_message_type();
}

// A malformed reply counts as a failed call.
template <typename Reply>
[[nodiscard]] std::optional<Reply> decode_reply(const CallResult& reply) {
  try {
    return reply ? std::optional(decode<Reply>(*reply)) : std::nullopt;
  } catch (const MalformedInput&) {
    return std::nullopt;
  }
}

// Calls a server, and invokes `on_reply` with a std::optional<Reply>, which is empty if the call failed.
template <typename Reply>
void call(Environment& environment, ServerId server, const auto& request, auto on_reply) {
  environment.call(server, encode(request), [on_reply = std::move(on_reply)](const CallResult& reply) {
    on_reply(decode_reply<Reply>(reply));
  });
}

// The replies to the calls that succeeded.
template <typename Reply>
using Replies = std::map<ServerId, Reply>;

// Calls all `servers` in parallel. Invokes `on_replies` once: when every call has ended, or after `max_wait`
// if that is earlier. `max_wait` has an effect only if it is below the call timeout. If `servers` is empty,
// invokes `on_replies` before returning.
template <typename Reply>
void call_all(Environment& environment, const std::vector<ServerId>& servers, const auto& request,
              std::function<void(const Replies<Reply>&)> on_replies, Duration max_wait = Duration::max()) {
  struct Gathering {
    std::size_t open_calls = 0;
    std::function<void(const Replies<Reply>&)> on_replies;
    Replies<Reply> replies;

    void finish() {
      if (on_replies) {
        std::exchange(on_replies, nullptr)(replies);
      }
    }
  };
  const auto gathering = std::make_shared<Gathering>(Gathering{servers.size(), std::move(on_replies), {}});
  if (servers.empty()) {
    return gathering->finish();
  }
  const Message message = encode(request);
  for (const ServerId server : servers) {
    environment.call(server, message, [gathering, server](const CallResult& reply) {
      if (auto decoded = decode_reply<Reply>(reply)) {
        gathering->replies.emplace(server, std::move(*decoded));
      }
      if (--gathering->open_calls == 0) {
        gathering->finish();
      }
    });
  }
  if (max_wait < environment.call_timeout()) {
    environment.after(max_wait, [gathering] { gathering->finish(); });
  }
}

}  // namespace parley::lab::rpc
