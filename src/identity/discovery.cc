#include "identity/discovery.h"

#include <fmt/format.h>

#include <algorithm>

#include "outbound/destination.h"

namespace parley::identity {
namespace {

constexpr std::size_t kMaxProviderUrlBytes = 2048;
constexpr std::string_view kDiscoveryPath = "/.well-known/openid-configuration";

// Returns whether `url` is a well-formed HTTPS URL without a fragment. The outbound client also checks a URL
// whenever the node sends a request to it. That is not enough for the provider's authorization URL: only
// browsers open that URL, so the outbound client never sees it.
bool is_https_url(const std::string& url) {
  return url.starts_with("https://") && url.size() <= kMaxProviderUrlBytes && !url.contains('#') &&
         std::ranges::all_of(url, [](unsigned char byte) { return byte > ' '; }) &&
         outbound::parse_destination(url).has_value();
}

std::string without_trailing_slash(const std::string& url) {
  return url.substr(0, url.find_last_not_of('/') + 1);
}

Result<void> check_issuer_url(const std::string& issuer) {
  if (issuer.contains(kDiscoveryPath)) {
    return invalid(fmt::format("Enter the issuer's URL without \"{}\".", kDiscoveryPath));
  }
  if (!is_https_url(issuer) || issuer.contains('?')) {
    return invalid(
        "The issuer must be a URL that begins with https:// and has no spaces, query or fragment.");
  }
  return {};
}

std::unexpected<Error> issuer_mismatch(const std::string& configured, const std::string& published) {
  if (without_trailing_slash(configured) == without_trailing_slash(published)) {
    return invalid(
        fmt::format("The issuer differs from the provider's by a trailing slash. Enter exactly \"{}{}\".",
                    without_trailing_slash(configured), published.ends_with('/') ? "/" : ""));
  }
  if (published.contains("{tenantid}")) {
    return invalid("This issuer stands for many Microsoft Entra tenants. Enter the URL with your tenant ID.");
  }
  return invalid(fmt::format("The provider uses a different issuer. Enter the value of \"issuer\" from {}{}.",
                             without_trailing_slash(configured), kDiscoveryPath));
}

Result<Json> fetch_configuration(const ProviderHttp& http, const std::string& issuer) {
  constexpr std::string_view kResource = "issuer's OpenID configuration";
  const std::string url = without_trailing_slash(issuer).append(kDiscoveryPath);
  const auto response = http.send({.url = url}, kResource);
  if (!response) {
    return std::unexpected(response.error());
  }
  if (response->status == 404) {
    return invalid(fmt::format(
        "The provider has no OpenID configuration at {} (HTTP status 404). Check the issuer's URL.", url));
  }
  return read_json_response(*response, kResource);
}

Result<void> check_configuration(const Json& document, const std::string& issuer) {
  if (const std::string published = text_member(document, "issuer"); published != issuer) {
    return issuer_mismatch(issuer, published);
  }
  for (const std::string_view name :
       {"authorization_endpoint", "token_endpoint", "jwks_uri", "userinfo_endpoint"}) {
    const std::string url = text_member(document, name);
    const bool is_omitted = name == "userinfo_endpoint" && url.empty();
    if (!is_omitted && !is_https_url(url)) {
      return invalid(fmt::format("The provider's configuration has no HTTPS URL for \"{}\".", name));
    }
  }
  const Json& algorithms = member(document, "id_token_signing_alg_values_supported");
  const auto is_supported = [](const Json& name) {
    return name.is_string() && is_supported_algorithm(name.get<std::string>());
  };
  if (!algorithms.empty() && std::ranges::none_of(algorithms, is_supported)) {
    return invalid(
        "The provider offers no supported signing algorithm. Give it a signing key for RS256 or ES256.");
  }
  return {};
}

}  // namespace

Result<Provider> discover_provider(const ProviderHttp& http, const std::string& issuer) {
  if (const auto checked = check_issuer_url(issuer); !checked) {
    return std::unexpected(checked.error());
  }
  const auto document = fetch_configuration(http, issuer);
  if (!document) {
    return std::unexpected(document.error());
  }
  if (const auto checked = check_configuration(*document, issuer); !checked) {
    return std::unexpected(checked.error());
  }
  const auto key_set = http.fetch_json({.url = text_member(*document, "jwks_uri")}, "signing keys");
  if (!key_set) {
    return std::unexpected(key_set.error());
  }
  auto keys = read_signing_keys(*key_set);
  if (keys.empty()) {
    return invalid(
        "The provider publishes no usable signing key. Give it an ECDSA key, or an RSA key of at least 2,048 "
        "bits.");
  }
  const Json& methods = member(*document, "token_endpoint_auth_methods_supported");
  return Provider{.authorization_endpoint = text_member(*document, "authorization_endpoint"),
                  .token_endpoint = text_member(*document, "token_endpoint"),
                  .userinfo_endpoint = text_member(*document, "userinfo_endpoint"),
                  .accepts_secret_basic = methods.empty() || includes_text(methods, "client_secret_basic"),
                  .accepts_secret_post = includes_text(methods, "client_secret_post"),
                  .keys = std::move(keys)};
}

}  // namespace parley::identity
