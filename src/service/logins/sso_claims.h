// Interprets what a single sign-on provider says about a person. Thread-safe. Internal to src/service.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "identity/oidc_types.h"

namespace parley::service {

// An admission rule or admin rule, which is written as CLAIM=VALUE.
struct ClaimRule {
  std::string_view claim;
  std::string_view value;
};
// Parses a rule, or returns nullopt if it is malformed. Splits at the first "=", because values such as LDAP
// names contain more of them. The result points into `text`.
[[nodiscard]] std::optional<ClaimRule> parse_claim_rule(std::string_view text);
// Returns true if `person` has the claim and the value that `rule` names. A malformed rule never matches.
[[nodiscard]] bool matches_rule(const identity::Identity& person, std::string_view rule);

// Returns a login name for a new account, or an empty string if the claims contain no valid one.
[[nodiscard]] std::string suggest_login_name(const identity::Identity& person);

}  // namespace parley::service
