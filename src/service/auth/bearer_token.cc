#include "service/auth/bearer_token.h"

#include <optional>
#include <string_view>
#include <utility>

#include "base/text/ascii_case.h"
#include "chat/model/session_token.h"
#include "service/common_errors.h"

namespace parley::service {
namespace {

base::Error unauthenticated(std::string reason, std::string message) {
  return base::refused(base::Code::unauthenticated, std::move(reason), std::move(message));
}

// Returns the token from "Bearer TOKEN". The scheme name is case-insensitive.
std::optional<std::string_view> parse_bearer_token(std::string_view authorization) {
  constexpr std::string_view kScheme = "bearer ";
  const bool has_scheme =
      authorization.size() > kScheme.size() && base::starts_with_ignoring_case(authorization, kScheme);
  return has_scheme ? std::optional(authorization.substr(kScheme.size())) : std::nullopt;
}

}  // namespace

base::Result<chat::SessionHash> session_from_token(const node::ChatNode& node,
                                                   const std::string& authorization) {
  if (authorization.empty()) {
    return std::unexpected(
        unauthenticated("TOKEN_MISSING", "This call requires a session token; log in first."));
  }
  const auto text = parse_bearer_token(authorization);
  if (!text) {
    return std::unexpected(
        unauthenticated("TOKEN_MALFORMED", "The Authorization header must have the form \"Bearer TOKEN\"."));
  }
  const auto key = node.token_key();
  if (!key) {
    return std::unexpected(not_bootstrapped());
  }
  const auto session = chat::check_token(*key, *text);
  if (!session) {
    return std::unexpected(
        unauthenticated("TOKEN_MALFORMED",
                        "The token is mistyped or belongs to another cluster; log in again. For a bot, "
                        "check that the token was copied completely, or ask an admin for a new one."));
  }
  return *session;
}

}  // namespace parley::service
