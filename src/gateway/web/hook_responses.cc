#include "gateway/web/hook_responses.h"

#include <algorithm>
#include <array>
#include <string>

namespace parley::gateway {
namespace {

struct HookErrorForm {
  std::string_view reason;
  unsigned status = 0;
  std::string_view word;
};

// RATE_LIMITED has the status 503 instead of 429, because Alertmanager drops an alert after a 429.
constexpr auto kHookErrorForms = std::to_array<HookErrorForm>({
    {"INVALID_PAYLOAD", 400, "invalid_payload"},
    {"INVALID_ATTACHMENTS", 400, "invalid_attachments"},
    {"INVALID_BLOCKS", 400, "invalid_blocks"},
    {"NO_TEXT", 400, "no_text"},
    {"INVALID_VALUE", 400, "invalid_payload"},
    {"MALFORMED_HTTP", 400, "invalid_payload"},
    {"HOOK_DISABLED", 403, "action_prohibited"},
    {"HOOK_NOT_FOUND", 404, "no_service"},
    {"BOT_NOT_IN_ROOM", 404, "channel_not_found"},
    {"METHOD_NOT_ALLOWED", 405, "invalid_method"},
    {"ROOM_ARCHIVED", 410, "channel_is_archived"},
    {"REQUEST_TOO_LARGE", 413, "invalid_payload"},
    {"IDEMPOTENCY_KEY_REUSED", 422, "idempotency_key_reused"},
    {"RATE_LIMITED", 503, "rate_limited"},
});
constexpr HookErrorForm kOtherHookError{{}, 503, "service_unavailable"};

Response plain_hook_response(unsigned status, std::string_view word) {
  Response response{.status = status, .body = std::string(word)};
  response.add("Content-Type", "text/plain");
  response.add("Cache-Control", "no-store");
  return response;
}

// Makes `message` safe as a header's value.
std::string as_header_value(std::string_view message) {
  constexpr std::size_t kMaxValueBytes = 400;
  std::string value(message.substr(0, kMaxValueBytes));
  std::ranges::replace_if(value, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
  value.erase(value.find_last_not_of(' ') + 1);  // HTTP/2 forbids a space at the end.
  return value;
}

}  // namespace

Response hook_success_response() { return plain_hook_response(200, "ok"); }

Response hook_error_response(const base::Error& error) {
  const auto* const found =
      std::ranges::find(kHookErrorForms, std::string_view(error.reason), &HookErrorForm::reason);
  const HookErrorForm& form = found == kHookErrorForms.end() ? kOtherHookError : *found;
  Response response = plain_hook_response(form.status, form.word);
  response.add("Parley-Error", as_header_value(error.message));
  if (form.status == 503) {
    response.add("Retry-After", "1");
  } else if (form.status == 405) {
    response.add("Allow", "POST");
  }
  return response;
}

}  // namespace parley::gateway
