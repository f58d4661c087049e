#include "outbound/request_checks.h"

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>

#include "outbound/address_rules.h"

namespace parley::outbound {
namespace {

// Returns true for text that HTTP allows as a method or as the name of a header.
bool is_http_token(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) {
    return c > ' ' && c <= '~' && !std::string_view("\"(),/:;<=>?@[\\]{}").contains(c);
  });
}

// libcurl sends methods and headers as they are, so a line break in them would start another header.
bool is_well_formed(const Request& request) {
  return is_http_token(request.method) && std::ranges::all_of(request.headers, [](const auto& header) {
           return is_http_token(header.first) &&
                  header.second.find_first_of(std::string_view("\r\n\0", 3)) == std::string::npos;
         });
}

std::unexpected<Failure> refuse_address(std::string message) {
  return std::unexpected(Failure{FailureKind::address_refused, std::move(message)});
}

}  // namespace

std::expected<Destination, Failure> check_request(const Request& request) {
  if (!is_well_formed(request)) {
    return std::unexpected(
        Failure{FailureKind::invalid_request,
                "the request's method or one of its headers contains a forbidden character"});
  }
  auto destination = parse_destination(request.url);
  if (destination && request.source == UrlSource::api && !destination->is_https) {
    return refuse_address("the URL must begin with https://");
  }
  return destination;
}

std::expected<void, Failure> check_addresses(const Destination& destination,
                                             std::span<const base::IpNetwork> allowed_networks) {
  const auto is_permitted = [allowed_networks](const std::string& address) {
    return is_address_permitted(address, allowed_networks);
  };
  if (!std::ranges::all_of(destination.addresses, is_permitted)) {
    return refuse_address(destination.host +
                          " has a private or special address; the operator can allow its network with the "
                          "setting outgoing-allow");
  }
  return {};
}

}  // namespace parley::outbound
