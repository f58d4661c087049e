#include "web_push/url.h"

#include <utility>

#include "base/text/ascii.h"
#include "base/text/ascii_case.h"
#include "outbound/destination.h"

namespace parley::web_push {

std::expected<base::Address, std::string> server_of_https_url(std::string_view url) {
  if (!base::starts_with_ignoring_case(url, "https://")) {
    return std::unexpected("the URL must begin with https://");
  }
  if (!base::is_visible_ascii(url)) {
    return std::unexpected("the URL must not contain spaces, control characters or characters outside ASCII");
  }
  const auto destination = outbound::parse_destination(std::string(url));
  if (!destination) {
    return std::unexpected(destination.error().message);
  }
  auto server = base::parse_address(destination->host + ":" + destination->port);
  if (!server) {
    return std::unexpected("the URL is not valid: its host name or port is malformed");
  }
  return *std::move(server);
}

}  // namespace parley::web_push
