#include "webhooks_fuzz.h"

#include <string>

#include "base/ensure.h"
#include "base/limits.h"
#include "base/text/terminal_escaping.h"
#include "service/markdown/mentions.h"
#include "webhooks/incoming.h"
#include "webhooks/outgoing.h"
#include "webhooks/slack/mrkdwn.h"

namespace parley {
namespace {

void check_converted(const webhooks::Markdown& body, std::size_t max_bytes) {
  base::ensure(body.text.size() <= max_bytes && base::is_utf8(body.text), "the log accepts every message");
  base::ensure(!body.is_cut || body.text.ends_with(webhooks::kCutNotice), "a cut is visible");
}

}  // namespace

void fuzz_webhook(std::string_view bytes) {
  if (const auto message = webhooks::read_message(bytes)) {
    check_converted(message->body, base::kMaxBodyBytes);
    base::ensure(!message->body.text.empty(), "a message is not empty");
  } else {
    base::ensure(base::is_utf8(message.error().explanation), "an explanation is text");
  }
  const auto reply = webhooks::read_reply(
      {.status = 200, .headers = {{"content-type", "text/markdown"}}, .body = std::string(bytes)});
  if (reply && *reply) {
    check_converted((*reply)->body, base::kMaxBodyBytes);
  }
  if (const auto secret = webhooks::SigningSecret::parse(bytes)) {
    base::ensure(bytes.contains(secret->reveal()), "a secret survives a round trip");
  }
}

void fuzz_mrkdwn(std::string_view bytes) {
  constexpr std::size_t kSmallLimitBytes = 120;  // Lets short inputs reach the code that cuts a message.
  for (const std::size_t max_bytes : {kSmallLimitBytes, base::kMaxBodyBytes}) {
    const webhooks::Markdown body = webhooks::convert_mrkdwn(bytes, {}, {}, max_bytes);
    check_converted(body, max_bytes);
    base::ensure(bytes.contains("<!") || service::find_mentions(body.text).empty(),
                 "only a reference becomes a mention");
  }
  check_converted(webhooks::convert_mrkdwn(bytes, {}, {.links_names = true}), base::kMaxBodyBytes);
}

}  // namespace parley
