#include "cli/setup/chat_address.h"

#include <arpa/inet.h>
#include <fmt/format.h>
#include <idn2.h>

#include <algorithm>
#include <array>
#include <memory>

#include "base/net/listen_address.h"
#include "base/net/private_domain.h"
#include "base/text/ascii.h"
#include "base/text/ascii_case.h"
#include "base/text/parse_decimal.h"
#include "base/text/terminal_escaping.h"
#include "base/text/trim_and_split.h"

namespace parley::cli::setup {
namespace {

using ParsedText = std::expected<std::string, std::string>;

// Returns the host and port of an address that may have been copied from a browser. Removes the scheme, the
// query, the fragment and final slashes. Fails if the address has a path.
ParsedText host_and_port_of(std::string text) {
  if (const std::size_t end = text.find("://"); end != std::string::npos) {
    const std::string scheme = base::to_lower_ascii(text.substr(0, end));
    if (scheme != "https" && scheme != "http") {
      return std::unexpected(fmt::format("it begins with {}://, but a chat is served over https://", scheme));
    }
    text.erase(0, end + 3);
  }
  text.resize(std::min(text.find_first_of("#?"), text.size()));
  while (text.ends_with('/')) {
    text.pop_back();
  }
  if (text.contains(":/") || text.starts_with("http//") || text.starts_with("https//")) {
    return std::unexpected("its beginning is a mistyped https://");
  }
  if (const std::size_t slash = text.find('/'); slash != std::string::npos) {
    return std::unexpected(fmt::format(
        "it has the path {}, and only a reverse proxy can serve a chat below a path", text.substr(slash)));
  }
  return text;
}

ParsedText to_ascii_domain(const std::string& host) {
  for (const auto& [character, problem] :
       {std::pair('@', "it contains @, like an e-mail address"),
        {',', "it contains a comma, but a chat has only one domain, whose parts are separated by dots"},
        {' ', "it contains a space"},
        {'*', "it contains a wildcard"}}) {
    if (host.contains(character)) {
      return std::unexpected(problem);
    }
  }
  char* converted = nullptr;
  const int code = ::idn2_to_ascii_8z(host.c_str(), &converted, IDN2_NFC_INPUT | IDN2_NONTRANSITIONAL);
  const std::unique_ptr<char, decltype(&::idn2_free)> owner(converted, &::idn2_free);
  if (code != IDN2_OK) {
    return std::unexpected(::idn2_strerror(code));
  }
  std::string name = converted;
  if (name.ends_with('.')) {
    name.pop_back();
  }
  if (const auto bad = std::ranges::find_if_not(
          name,
          [](char c) { return (c >= 'a' && c <= 'z') || base::is_ascii_digit(c) || c == '-' || c == '.'; });
      bad != name.end()) {
    return std::unexpected(fmt::format("it contains the character {}", *bad));
  }
  const std::string dotted = "." + name + ".";
  if (dotted.contains("..")) {
    return std::unexpected("it has an empty part before or after a dot");
  }
  if (dotted.contains(".-") || dotted.contains("-.")) {
    return std::unexpected("one of its parts begins or ends with a hyphen");
  }
  if (std::ranges::all_of(name.substr(name.rfind('.') + 1), base::is_ascii_digit)) {
    return std::unexpected("it ends in a number, but is not an IP address");
  }
  return name;
}

// Returns the usual spelling of an IP address, or an empty string if `host` is not one.
std::string canonical_ip(const std::string& host) {
  in6_addr bytes{};
  std::array<char, INET6_ADDRSTRLEN> text{};
  const int family = host.contains(':') ? AF_INET6 : AF_INET;
  return ::inet_pton(family, host.c_str(), &bytes) == 1
             ? ::inet_ntop(family, &bytes, text.data(), text.size())
             : "";
}

std::expected<base::Address, std::string> parse_host_and_port(std::string host, bool has_http_scheme) {
  std::uint16_t port = 443;
  if (const std::size_t colon = host.rfind(':');
      colon != std::string::npos && !host.ends_with(']') && !is_ip_literal(host)) {
    port = base::parse_decimal<std::uint16_t>(host.substr(colon + 1)).value_or(0);
    if (port == 0) {
      return std::unexpected("the port after the colon is not a number from 1 to 65535");
    }
    host.resize(colon);
  }
  if (port == 80 && !has_http_scheme) {
    return std::unexpected("port 80 is for unencrypted http, but a chat is served over https");
  }
  port = port == 80 ? 443 : port;
  if (host.starts_with('[') && host.ends_with(']')) {
    host = host.substr(1, host.size() - 2);
  }
  if (host.empty()) {
    return std::unexpected("the name is missing");
  }
  if (base::Address ip{canonical_ip(host), port}; !ip.host.empty()) {
    if (base::is_wildcard_address(ip)) {
      return std::unexpected("browsers cannot connect to this wildcard address");
    }
    return ip;
  }
  const ParsedText name = to_ascii_domain(host);
  if (!name) {
    return std::unexpected(name.error());
  }
  return base::Address{*name, port};
}

}  // namespace

std::expected<base::WebAddress, std::string> parse_chat_address(std::string_view typed) {
  const auto fail = [typed](const std::string& problem) {
    return std::unexpected(
        fmt::format("\"{}\" is not a usable domain: {}; write a name such as chat.example.org",
                    base::escape_invalid_utf8(typed), problem));
  };
  if (!base::is_utf8(typed)) {
    return fail("it is not UTF-8");
  }
  const std::string text(base::trimmed(typed));
  const ParsedText host_and_port = host_and_port_of(text);
  if (!host_and_port) {
    return fail(host_and_port.error());
  }
  const auto address =
      parse_host_and_port(*host_and_port, text.find("://") == std::string_view("http").size());
  if (!address) {
    return fail(address.error());
  }
  return base::WebAddress{.scheme = base::WebScheme::https, .host_port = *address};
}

bool is_ip_literal(const std::string& host) { return !canonical_ip(host).empty(); }

std::string why_not_public(const std::string& host) {
  if (is_ip_literal(host)) {
    return host + " is an IP address";
  }
  if (!host.contains('.')) {
    return host + " is not a name in the public DNS";
  }
  if (const auto suffix = base::private_domain_suffix(host)) {
    return fmt::format("names that end in {} exist only in private networks", *suffix);
  }
  return {};
}

}  // namespace parley::cli::setup
