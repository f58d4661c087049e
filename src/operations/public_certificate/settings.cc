#include "operations/public_certificate/settings.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/net/web_address.h"
#include "base/text/ascii.h"
#include "base/text/ascii_case.h"
#include "base/text/terminal_escaping.h"
#include "base/text/trim_and_split.h"

namespace parley::operations {
namespace {

std::unexpected<std::string> bad_acme_setting(std::string_view text, std::string_view reason) {
  return std::unexpected(fmt::format("\"{}\" {}", base::escape_line(text), reason));
}

}  // namespace

std::expected<std::string, std::string> acme_directory_url(std::string_view setting) {
  const std::string_view text = base::trimmed(setting);
  const std::string lower = base::to_lower_ascii(text);
  if (lower == "letsencrypt") {
    return "https://acme-v02.api.letsencrypt.org/directory";
  }
  if (lower == "letsencrypt-staging") {
    return std::string(kStagingDirectoryUrl);
  }
  const auto scheme_end = text.find("://");
  if (scheme_end == std::string_view::npos || !base::is_visible_ascii(text)) {
    return bad_acme_setting(text,
                            "is not an ACME server; write letsencrypt, letsencrypt-staging, or the URL of a "
                            "directory, such as https://ca.example.org/acme/directory");
  }
  const auto path_start = std::min(text.find('/', scheme_end + 3), text.size());
  const auto origin = base::parse_web_address(lower.substr(0, path_start));
  if (!origin) {
    return std::unexpected(origin.error());
  }
  if (origin->scheme != base::WebScheme::https && !origin->host_port.is_loopback()) {
    return bad_acme_setting(text, "must begin with https://, because ACME requires TLS");
  }
  return lower.substr(0, path_start).append(text.substr(path_start));
}

std::expected<std::string, std::string> certificate_domain(std::string_view host) {
  constexpr std::size_t kMaxDomainBytes = 253;
  std::string domain = base::to_lower_ascii(host);
  if (domain.ends_with('.')) {
    domain.pop_back();
  }
  if (domain.contains(':') || domain.contains('*') ||
      domain.find_first_not_of("0123456789.") == std::string::npos) {
    return bad_acme_setting(
        host,
        "is not a domain name, which a public certificate needs; set advertise-http to an "
        "address such as https://chat.example.org");
  }
  if (domain.size() > kMaxDomainBytes || domain.starts_with('.') || domain.ends_with('.') ||
      domain.contains("..") ||
      domain.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") != std::string::npos) {
    return bad_acme_setting(
        host,
        "cannot be the name of a public certificate, which consists of letters, digits and "
        "hyphens with single dots between them");
  }
  return domain;
}

std::expected<std::string, std::string> acme_email(std::string_view setting) {
  constexpr std::string_view kScheme = "mailto:";
  constexpr std::size_t kMaxEmailBytes = 254;
  std::string_view email = base::trimmed(setting);
  if (email.empty()) {
    return "";
  }
  if (base::starts_with_ignoring_case(email, kScheme)) {
    email.remove_prefix(kScheme.size());
  }
  if (email.size() > kMaxEmailBytes || !base::is_visible_ascii(email) ||
      std::ranges::count(email, '@') != 1 || email.starts_with('@') || email.ends_with('@') ||
      email.find_first_of(",;<>?") != std::string_view::npos) {
    return bad_acme_setting(setting, "is not a single e-mail address in ASCII, such as admin@example.org");
  }
  return std::string(email);
}

}  // namespace parley::operations
