// The reasons for which the body of a webhook request is refused.
#pragma once

#include <cstdint>
#include <string>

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
};

}  // namespace parley::webhooks
