#include "webhooks/outgoing.h"

#include <fmt/format.h>

#include <chrono>
#include <utility>

#include "base/ensure.h"
#include "base/hex.h"
#include "base/text/ascii_case.h"
#include "base/text/link_syntax.h"
#include "base/text/normalize_text.h"
#include "base/text/trim_and_split.h"
#include "outbound/retry_after.h"
#include "webhooks/payload_limits.h"

namespace parley::webhooks {
namespace {

constexpr std::chrono::seconds kCallTimeout(15);  // Standard Webhooks recommends 15 to 30 seconds.
constexpr unsigned kStatusGone = 410;

bool is_success(const outbound::Response& response) { return response.status / 100 == 2; }

std::optional<Message> read_markdown_reply(std::string_view body) {
  MarkdownWriter writer;
  writer.add_markdown(body);
  Message message{.body = std::move(writer).finish()};
  return message.body.text.empty() ? std::nullopt : std::optional(std::move(message));
}

}  // namespace

std::string to_string(const CallId& id) {
  return fmt::format("msg_{}_{}_{}", base::to_string(id.cluster), id.hook, id.position.value());
}

outbound::Request make_request(const Call& call, std::span<const SigningSecret> secrets,
                               std::int64_t now_unix_s) {
  base::ensure(!secrets.empty(), "an outgoing call is signed");
  const std::string id = to_string(call.id);
  std::string signatures;
  for (const SigningSecret& secret : secrets) {
    signatures += (signatures.empty() ? "" : " ") + secret.sign(id, now_unix_s, call.json_body);
  }
  return {.method = "POST",
          .url = call.url,
          .source = outbound::UrlSource::api,
          .headers = {{"content-type", "application/json"},
                      {"webhook-id", id},
                      {"webhook-timestamp", std::to_string(now_unix_s)},
                      {"webhook-signature", signatures}},
          .body = call.json_body,
          .timeout = kCallTimeout,
          .max_response_bytes = kMaxPayloadBytes,
          // Discard a response body that is too long, instead of failing the request. A failure would be
          // retried, and would repeat a call that the receiver has already accepted.
          .discards_large_response = true};
}

Outcome classify(const outbound::Result& result, std::int64_t now_unix_s) {
  if (!result) {
    return {.kind = OutcomeKind::retry, .problem = result.error().message};
  }
  if (is_success(*result)) {
    return {.kind = OutcomeKind::delivered};
  }
  if (result->status == kStatusGone) {
    return {
        .kind = OutcomeKind::gone,
        .problem = "the receiver responded with HTTP status 410, which means that it wants no more calls"};
  }
  const bool is_redirect = result->status / 100 == 3;
  return {
      .kind = OutcomeKind::retry,
      .retry_after_s = outbound::parse_retry_after(result->header("retry-after").value_or(""), now_unix_s),
      .problem = fmt::format("the receiver responded with HTTP status {}{}", result->status,
                             is_redirect ? "; redirects are not followed, so enter the final URL" : "")};
}

std::expected<std::optional<Message>, Refusal> read_reply(const outbound::Response& response,
                                                          const IdResolver& resolver) {
  if (!is_success(response)) {
    return std::nullopt;
  }
  if (response.is_body_discarded) {
    return std::unexpected(
        Refusal{RefusalKind::too_large, fmt::format("The body has more than {} bytes.", kMaxPayloadBytes)});
  }
  if (base::starts_with_ignoring_case(response.header("content-type").value_or(""), "text/markdown")) {
    return read_markdown_reply(response.body);
  }
  if (!base::trimmed(base::normalize_text(response.body)).starts_with('{')) {
    return std::nullopt;
  }
  auto message = read_message(response.body, resolver);
  if (message) {
    return std::move(*message);
  }
  if (message.error().kind == RefusalKind::no_text) {
    return std::nullopt;
  }
  return std::unexpected(message.error());
}

}  // namespace parley::webhooks
