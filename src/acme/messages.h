// Converts ACME's messages to and from JSON. A parser returns nullopt for a malformed message, and ignores
// unknown fields.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "acme/types.h"

namespace parley::acme {

[[nodiscard]] std::optional<Directory> parse_directory(std::string_view body);
[[nodiscard]] std::optional<Order> parse_order(std::string_view body);
[[nodiscard]] std::optional<Authorization> parse_authorization(std::string_view body);
[[nodiscard]] std::optional<RenewalWindow> parse_renewal_window(std::string_view body);
[[nodiscard]] std::optional<Problem> parse_problem(std::string_view body);

// These functions return the payloads of requests. If `email` is empty, the payload has no contact address.
// If `replaced_id` is empty, the order names no certificate that it replaces.
[[nodiscard]] std::string new_account_payload(const std::string& email);
[[nodiscard]] std::string contact_payload(const std::string& email);
[[nodiscard]] std::string new_order_payload(const std::string& domain, const std::string& replaced_id);

// Returns `text` as a JSON string, with its quotes.
[[nodiscard]] std::string json_quoted(const std::string& text);

}  // namespace parley::acme
