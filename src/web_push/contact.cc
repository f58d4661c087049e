#include "web_push/contact.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/net/private_domain.h"
#include "base/text/ascii.h"
#include "base/text/ascii_case.h"
#include "base/text/trim_and_split.h"
#include "web_push/url.h"

namespace parley::web_push {
namespace {

constexpr std::string_view kMailtoPrefix = "mailto:";
constexpr std::string_view kHttpsPrefix = "https://";
constexpr std::array<std::string_view, 3> kNonPublicSuffixes = {".localhost", ".local", ".invalid"};

// Whether `host` has the form of a public domain name. Makes no DNS lookup. Returns false for an IP address.
// Private suffixes that are not in kNonPublicSuffixes, such as ".lan", are accepted. If they were rejected, a
// node whose `push-contact` already uses such a suffix would no longer start.
bool is_public_domain(std::string_view host) {
  const std::string name = base::to_lower_ascii(host);
  const std::size_t last_dot = name.rfind('.');
  return name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.") == std::string::npos &&
         last_dot != std::string::npos && !name.starts_with('.') && !name.contains("..") &&
         name.find_first_not_of("0123456789", last_dot + 1) != std::string::npos &&
         std::ranges::none_of(kNonPublicSuffixes,
                              [&name](std::string_view suffix) { return name.ends_with(suffix); });
}

struct ContactParts {
  std::string uri;
  std::string host;
};

std::expected<ContactParts, std::string> split_contact_url(std::string_view url) {
  const auto server = server_of_https_url(url);
  if (!server) {
    return std::unexpected("the contact cannot be used: " + server.error());
  }
  return ContactParts{.uri = fmt::format("{}{}", kHttpsPrefix, url.substr(kHttpsPrefix.size())),
                      .host = server->host};
}

std::expected<ContactParts, std::string> split_contact_email(std::string_view email) {
  if (base::starts_with_ignoring_case(email, kMailtoPrefix)) {
    email = base::trimmed(email.substr(kMailtoPrefix.size()));
  }
  if (!base::is_visible_ascii(email) || std::ranges::count(email, '@') != 1 || email.starts_with('@') ||
      email.find_first_of("\"#,:;<>?\\") != std::string_view::npos) {
    return std::unexpected(
        "the contact must be one e-mail address in ASCII, such as admin@example.org, or an https:// URL");
  }
  return ContactParts{.uri = fmt::format("{}{}", kMailtoPrefix, email),
                      .host = std::string(email.substr(email.find('@') + 1))};
}

}  // namespace

std::expected<Contact, std::string> Contact::parse(std::string_view text) {
  text = base::trimmed(text);
  if (text.size() > kMaxContactBytes) {
    return std::unexpected(fmt::format("the contact is longer than {} bytes", kMaxContactBytes));
  }
  auto parts = text.contains("://") ? split_contact_url(text) : split_contact_email(text);
  if (!parts) {
    return std::unexpected(parts.error());
  }
  if (!is_public_domain(parts->host)) {
    return std::unexpected(
        fmt::format("the contact must be at a public domain name, because some push services reject others, "
                    "but it is at \"{}\"",
                    parts->host));
  }
  return Contact(std::move(parts->uri),
                 base::private_domain_suffix(base::to_lower_ascii(parts->host)).has_value());
}

}  // namespace parley::web_push
