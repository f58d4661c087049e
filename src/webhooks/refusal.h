// The reasons for which the body of a webhook request is refused.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace parley::webhooks {

enum class RefusalKind : std::uint8_t {
  too_large,
  invalid_payload,
  invalid_attachments,
  invalid_blocks,
  no_text
};

struct Refusal {
  RefusalKind kind = RefusalKind::invalid_payload;
  // A sentence that names the cause. It never quotes the body, which may hold secrets.
  std::string explanation;

  [[nodiscard]] unsigned http_status() const { return kind == RefusalKind::too_large ? 413 : 400; }

  // Returns the word with which Slack reports this error. Senders such as Grafana compare the whole body of
  // the response with it.
  [[nodiscard]] std::string_view slack_word() const {
    switch (kind) {
      case RefusalKind::invalid_attachments:
        return "invalid_attachments";
      case RefusalKind::invalid_blocks:
        return "invalid_blocks";
      case RefusalKind::no_text:
        return "no_text";
      case RefusalKind::too_large:
      case RefusalKind::invalid_payload:
        break;
    }
    return "invalid_payload";
  }
};

}  // namespace parley::webhooks
