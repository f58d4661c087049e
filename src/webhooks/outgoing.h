// Builds the request for an outgoing webhook as Standard Webhooks specifies, and interprets the response. The
// caller sends the request, and decides when to retry. Thread-safe.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>

#include "base/ids.h"
#include "outbound/request.h"
#include "webhooks/incoming.h"
#include "webhooks/refusal.h"
#include "webhooks/request_signing.h"

namespace parley::webhooks {

// Identifies the call of one hook for the log entry at one position. Every node derives the same `webhook-id`
// from these fields, so a receiver can recognize a call that is repeated after a failover.
struct CallId {
  base::ClusterId cluster;
  std::uint64_t hook = 0;
  base::Position position;
};

// Returns the value of the header `webhook-id`.
[[nodiscard]] std::string to_string(const CallId& id);

struct Call {
  CallId id;
  std::string url;
  std::string json_body;
};

// Builds the request for one attempt of the call. The request carries `now_unix_s` as its timestamp.
// Receivers reject old timestamps, so every retry needs a new request. There must be at least one secret.
// While a secret is being replaced, pass the old and the new secret. The request then has a signature for
// each.
[[nodiscard]] outbound::Request make_request(const Call& call, std::span<const SigningSecret> secrets,
                                             std::int64_t now_unix_s);

enum class OutcomeKind : std::uint8_t {
  delivered,  // The status is 2xx.
  gone,       // The status is 410: the receiver wants no more calls, so the hook should be switched off.
  retry,      // Any other status, including a redirect, or no complete response was read.
};

struct Outcome {
  OutcomeKind kind = OutcomeKind::delivered;
  std::int64_t retry_after_s = 0;  // The least wait that the receiver asked for, or 0.
  // A human-readable description of the failure. It contains neither the response's body nor the URL's path.
  // The path may hold a secret.
  std::string problem;
};

[[nodiscard]] Outcome classify(const outbound::Result& result, std::int64_t now_unix_s);

// Returns the message with which a bot replied: a JSON object in the format of incoming webhooks, or a body
// of the type text/markdown. Returns nullopt if the status is not 2xx, and for a response such as "OK" or
// {"success": true}, with which a receiver only acknowledges the call. Returns a Refusal if the body was too
// large, or if it begins like a JSON object but is not a valid payload. A refused reply does not make the
// delivery a failure.
[[nodiscard]] std::expected<std::optional<Message>, Refusal> read_reply(const outbound::Response& response,
                                                                        const IdResolver& resolver = {});

}  // namespace parley::webhooks
