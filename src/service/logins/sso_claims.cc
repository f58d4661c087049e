#include "service/logins/sso_claims.h"

#include <algorithm>

#include "base/text/trim_and_split.h"
#include "chat/model/account_names.h"

namespace parley::service {

std::optional<ClaimRule> parse_claim_rule(std::string_view text) {
  const std::size_t equals = text.find('=');
  if (equals == std::string_view::npos) {
    return std::nullopt;
  }
  const ClaimRule rule{base::trimmed(text.substr(0, equals)), base::trimmed(text.substr(equals + 1))};
  return rule.claim.empty() || rule.value.empty() ? std::nullopt : std::optional(rule);
}

bool matches_rule(const identity::Identity& person, std::string_view rule) {
  const auto parsed = parse_claim_rule(rule);
  return parsed && person.has_claim(parsed->claim, parsed->value);
}

std::string suggest_login_name(const identity::Identity& person) {
  for (const std::string* claim : {&person.preferred_username, &person.email, &person.name}) {
    // Some providers use the e-mail address as the user name.
    std::string name = chat::fold_name(base::trimmed(std::string_view(*claim).substr(0, claim->find('@'))));
    std::ranges::replace(name, ' ', '.');
    if (chat::is_valid_name(name)) {
      return name;
    }
  }
  return {};
}

}  // namespace parley::service
