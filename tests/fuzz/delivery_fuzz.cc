#include "delivery_fuzz.h"

#include <algorithm>
#include <string>
#include <tuple>

#include "base/ensure.h"
#include "base/text/terminal_escaping.h"
#include "base/time_zone.h"
#include "chat/model/integration_types.h"
#include "delivery/positions.h"
#include "operations/integrations/keys.h"
#include "outbound/request_checks.h"
#include "service/markdown/plain_text.h"

namespace parley {

void fuzz_delivery_positions(std::string_view bytes) {
  if (const auto positions = delivery::decode_positions(bytes); positions && !bytes.empty()) {
    base::ensure(delivery::encode(*positions) == bytes, "the delivery positions survive a round trip");
  }
}

void fuzz_delivery_keys(std::string_view bytes) {
  const auto contact = *web_push::Contact::parse("mailto:ann@example.org");
  if (const auto keys = operations::IntegrationKeys::decode(bytes, contact)) {
    const auto again = operations::IntegrationKeys::decode(keys->encoded(), contact);
    base::ensure(again && again->push_key() == keys->push_key(), "the keys survive a round trip");
  }
}

void fuzz_hook_url(std::string_view bytes) {
  const auto destination =
      outbound::check_request({.url = std::string(bytes), .source = outbound::UrlSource::api});
  if (destination) {
    base::ensure(destination->is_https, "a URL from the API uses HTTPS");
    std::ignore = outbound::check_addresses(*destination, {});
  }
}

void fuzz_plain_text(std::string_view bytes) {
  if (!base::is_utf8(bytes)) {
    return;
  }
  const std::string text = service::plain_text(bytes);
  base::ensure(base::is_utf8(text), "the plain text is valid UTF-8");
  base::ensure(text.find_first_of("\r\n") == std::string::npos, "the plain text has no line break");
}

void fuzz_slash_command(std::string_view bytes) {
  const std::string_view name = bytes.substr(0, bytes.find('\n'));
  const std::string_view body = bytes.substr(std::min(bytes.size(), name.size() + 1));
  if (!chat::is_valid_command_name(name)) {
    return;
  }
  if (const auto arguments = chat::command_arguments(body, name)) {
    base::ensure(body.substr(1 + name.size()).contains(*arguments),
                 "the arguments follow the command's name");
    base::ensure(!base::is_utf8(body) || base::is_utf8(*arguments), "the arguments are valid UTF-8");
  }
}

void fuzz_time_zone(std::string_view bytes) {
  base::ensure(base::minute_of_day(std::string(bytes), 1'800'000'000).value_or(0) < 24 * 60,
               "a minute lies within its day");
}

}  // namespace parley
