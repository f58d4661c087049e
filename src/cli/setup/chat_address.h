// Turns a domain, as a person types or pastes it, into the https address of a chat. Thread-safe.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "base/net/web_address.h"

namespace parley::cli::setup {

// Accepts a domain or an IP address, with or without a scheme, a port and a trailing slash. The result always
// uses https, and its host is in lower-case ASCII (Punycode). The error names what is wrong with the text.
[[nodiscard]] std::expected<base::WebAddress, std::string> parse_chat_address(std::string_view typed);

[[nodiscard]] bool is_ip_literal(const std::string& host);

// Explains why a public CA cannot issue a certificate for `host`. Returns an empty string if `host` looks
// like a public domain.
[[nodiscard]] std::string why_not_public(const std::string& host);

}  // namespace parley::cli::setup
