#include "acme/messages.h"

#include <nlohmann/json.hpp>

#include "acme/times.h"
#include "base/text/ascii.h"
#include "base/text/terminal_escaping.h"

namespace parley::acme {
namespace {

using nlohmann::json;

// These limits keep a server's texts from overflowing the cluster record in which they are stored.
constexpr std::size_t kMaxFieldBytes = 2'048;
constexpr std::size_t kMaxDetailCharacters = 500;

json parse_json(std::string_view body) { return json::parse(body, nullptr, /*allow_exceptions=*/false); }

// Returns an empty string unless `object` has a string of that name.
std::string any_text_at(const json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : "";
}

// Like any_text_at(), but treats a string that exceeds kMaxFieldBytes as missing.
std::string text_at(const json& object, const char* name) {
  std::string text = any_text_at(object, name);
  return text.size() <= kMaxFieldBytes ? text : "";
}

// Returns null unless `object` has an array of that name.
const json* array_at(const json& object, const char* name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_array() ? &*found : nullptr;
}

std::optional<Status> status_of(const json& object) {
  const std::string name = text_at(object, "status");
  for (const auto& [known, status] : {std::pair{"pending", Status::pending},
                                      {"ready", Status::ready},
                                      {"processing", Status::processing},
                                      {"valid", Status::valid},
                                      {"invalid", Status::invalid},
                                      {"expired", Status::invalid},
                                      {"revoked", Status::invalid},
                                      {"deactivated", Status::invalid}}) {
    if (name == known) {
      return status;
    }
  }
  return std::nullopt;
}

std::optional<Problem> problem_of(const json& document) {
  constexpr std::string_view kPrefix = "urn:ietf:params:acme:error:";
  const std::string type = text_at(document, "type");
  if (type.empty()) {
    return std::nullopt;
  }
  std::string detail = any_text_at(document, "detail");
  if (const json* const subproblems = array_at(document, "subproblems");
      subproblems != nullptr && !subproblems->empty()) {
    detail += ": " + any_text_at(subproblems->front(), "detail");
  }
  const auto printable = [](std::string_view text) {
    return base::escape_line(base::utf8_prefix(text, kMaxDetailCharacters));
  };
  return Problem{.type = printable(type.starts_with(kPrefix) ? type.substr(kPrefix.size()) : type),
                 .detail = printable(detail)};
}

std::optional<Problem> error_field_of(const json& object) {
  const auto found = object.find("error");
  return found == object.end() ? std::nullopt : problem_of(*found);
}

// Checks the token of a challenge. For HTTP-01, the token becomes part of the URL path that the ACME server
// requests, and of the response to that request. RFC 8555 therefore restricts the token to base64url.
bool is_token(std::string_view token) {
  return !token.empty() && base::has_only_alphanumerics_and("-_", token);
}

std::string contact_list(const std::string& email) {
  return "[" + (email.empty() ? "" : json_quoted("mailto:" + email)) + "]";
}

}  // namespace

std::optional<Directory> parse_directory(std::string_view body) {
  const json object = parse_json(body);
  Directory directory{.new_nonce = text_at(object, "newNonce"),
                      .new_account = text_at(object, "newAccount"),
                      .new_order = text_at(object, "newOrder"),
                      .revoke_certificate = text_at(object, "revokeCert"),
                      .renewal_info = text_at(object, "renewalInfo")};
  if (directory.new_nonce.empty() || directory.new_account.empty() || directory.new_order.empty()) {
    return std::nullopt;
  }
  return directory;
}

std::optional<Order> parse_order(std::string_view body) {
  const json object = parse_json(body);
  const auto status = status_of(object);
  if (!status) {
    return std::nullopt;
  }
  Order order{.status = *status,
              .finalize_url = text_at(object, "finalize"),
              .certificate_url = text_at(object, "certificate"),
              .problem = error_field_of(object)};
  if (const json* const urls = array_at(object, "authorizations")) {
    for (const json& url : *urls) {
      if (!url.is_string()) {
        return std::nullopt;
      }
      order.authorization_urls.push_back(url.get<std::string>());
    }
  }
  const bool lacks_next_url = (order.status == Status::pending && order.authorization_urls.empty()) ||
                              (order.status == Status::ready && order.finalize_url.empty()) ||
                              (order.status == Status::valid && order.certificate_url.empty());
  return lacks_next_url ? std::nullopt : std::optional(std::move(order));
}

std::optional<Authorization> parse_authorization(std::string_view body) {
  const json object = parse_json(body);
  const auto status = status_of(object);
  if (!status) {
    return std::nullopt;
  }
  Authorization authorization{.status = *status};
  const json* const challenges = array_at(object, "challenges");
  if (challenges == nullptr) {
    return authorization;
  }
  for (const json& item : *challenges) {
    Challenge challenge{.type = text_at(item, "type"),
                        .url = text_at(item, "url"),
                        .token = text_at(item, "token"),
                        .status = status_of(item).value_or(Status::pending),
                        .problem = error_field_of(item)};
    if (challenge.type != kTlsAlpnChallenge && challenge.type != kHttpChallenge) {
      continue;
    }
    if (challenge.url.empty() || !is_token(challenge.token)) {
      return std::nullopt;
    }
    authorization.challenges.push_back(std::move(challenge));
  }
  return authorization;
}

std::optional<RenewalWindow> parse_renewal_window(std::string_view body) {
  const json object = parse_json(body);
  const auto window = object.find("suggestedWindow");
  if (window == object.end()) {
    return std::nullopt;
  }
  const auto start = parse_timestamp(text_at(*window, "start"));
  const auto end = parse_timestamp(text_at(*window, "end"));
  if (!start || !end || *end <= *start) {
    return std::nullopt;
  }
  return RenewalWindow{.start_unix_s = *start, .end_unix_s = *end};
}

std::optional<Problem> parse_problem(std::string_view body) { return problem_of(parse_json(body)); }

std::string new_account_payload(const std::string& email) {
  return R"({"termsOfServiceAgreed":true)" + (email.empty() ? "" : R"(,"contact":)" + contact_list(email)) +
         "}";
}

std::string contact_payload(const std::string& email) { return R"({"contact":)" + contact_list(email) + "}"; }

std::string new_order_payload(const std::string& domain, const std::string& replaced_id) {
  return R"({"identifiers":[{"type":"dns","value":)" + json_quoted(domain) + "}]" +
         (replaced_id.empty() ? "" : R"(,"replaces":)" + json_quoted(replaced_id)) + "}";
}

std::string json_quoted(const std::string& text) {
  return json(text).dump(-1, ' ', false, json::error_handler_t::replace);
}

}  // namespace parley::acme
