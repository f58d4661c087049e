#include "identity/id_token_claims.h"

#include <algorithm>

namespace parley::identity {
namespace {

constexpr double kClockToleranceSeconds = 60;
constexpr std::size_t kMaxSubjectBytes = 255;

// Whether this client is among the token's audiences. If the token has several audiences or has the claim
// `azp` (the party to which it was issued), `azp` must name this client too.
bool is_for_client(const Json& claims, std::string_view client_id) {
  const Json& audience = member(claims, "aud");
  const bool needs_party = audience.size() > 1 || !member(claims, "azp").is_null();
  return includes_text(audience, client_id) && (!needs_party || text_member(claims, "azp") == client_id);
}

Result<void> check_token_times(const Json& claims, std::int64_t unix_ms) {
  const double now_s = static_cast<double>(unix_ms) / 1000;
  const Json& expiry = member(claims, "exp");
  if (!expiry.is_number()) {
    return invalid("The ID token has no expiry time.");
  }
  if (expiry.get<double>() <= now_s - kClockToleranceSeconds) {
    return invalid("The ID token has expired. Check the clocks of this server and the provider.");
  }
  const Json& start = member(claims, "nbf");
  if (start.is_number() && start.get<double>() > now_s + kClockToleranceSeconds) {
    return invalid("The ID token is not valid yet. Check the clocks of this server and the provider.");
  }
  return {};
}

bool scalar_equals(const Json& scalar, std::string_view value) {
  if (scalar.is_string()) {
    return scalar.get_ref<const std::string&>() == value;
  }
  return (scalar.is_boolean() || scalar.is_number()) && scalar.dump() == value;
}

// Returns the claim at `path`, or null. A dot either separates two names or is part of a name, as in the
// client ID "chat.example.org". The function first tries the whole path as one name. It then tries to split
// the path at each dot, from left to right, and returns the first claim that it finds.
const Json& find_claim(const Json& object, std::string_view path) {
  if (object.is_object() && !object.contains(path)) {
    for (std::size_t dot = path.find('.'); dot != std::string_view::npos; dot = path.find('.', dot + 1)) {
      const Json& found = find_claim(member(object, path.substr(0, dot)), path.substr(dot + 1));
      if (!found.is_null()) {
        return found;
      }
    }
  }
  return member(object, path);
}

// Returns true if the claim `email_verified` is false. Some providers send this boolean as a string.
bool is_email_unverified(const Json& claims) {
  return scalar_equals(member(claims, "email_verified"), "false");
}

}  // namespace

Result<void> check_token_claims(const Json& claims, const OidcSettings& settings, std::string_view nonce,
                                std::int64_t unix_ms) {
  if (text_member(claims, "iss") != settings.issuer) {
    return invalid("The ID token's issuer is not the configured issuer.");
  }
  if (!is_for_client(claims, settings.client_id)) {
    return invalid("The ID token's audience is not the configured client ID.");
  }
  if (nonce.empty() || text_member(claims, "nonce") != nonce) {
    return invalid("The ID token's nonce does not belong to this login. Log in again.");
  }
  const std::string subject = text_member(claims, "sub");
  if (subject.empty() || subject.size() > kMaxSubjectBytes || subject.contains('\0')) {
    return invalid("The ID token's subject is missing, malformed or longer than 255 bytes.");
  }
  return check_token_times(claims, unix_ms);
}

Identity make_identity(const Json& token_claims, const Json& user_info) {
  Json claims = user_info;
  claims.update(token_claims);
  if (is_email_unverified(token_claims) || is_email_unverified(user_info)) {
    claims.erase("email");
    claims["email_verified"] = false;
  }
  return {.subject = text_member(claims, "sub"),
          .preferred_username = text_member(claims, "preferred_username"),
          .name = text_member(claims, "name"),
          .email = text_member(claims, "email"),
          .claims_json = claims.dump()};
}

bool Identity::has_claim(std::string_view claim, std::string_view value) const {
  const auto claims = parse_json_object(claims_json);
  if (!claims) {
    return false;
  }
  const Json& found = find_claim(*claims, claim);
  const auto matches = [&](const Json& item) { return scalar_equals(item, value); };
  return found.is_array() ? std::ranges::any_of(found, matches) : matches(found);
}

}  // namespace parley::identity
