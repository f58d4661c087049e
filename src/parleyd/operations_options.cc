#include "parleyd/operations_options.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "args/value_parsers.h"
#include "base/net/listen_address.h"
#include "base/text/trim_and_split.h"
#include "outbound/destination.h"
#include "tls/certificate_files.h"

namespace parley::parleyd {
namespace {

bool is_turned_off(const Setting& setting) { return base::trimmed(setting.text) == "off"; }

// Returns the URL without "USER:PASSWORD@". A proxy's URL may contain credentials, but parse_destination(),
// which validates that URL, rejects them.
std::string without_credentials(std::string url) {
  const std::size_t start = url.find("://");
  if (const std::size_t at = url.rfind('@');
      start != std::string::npos && at != std::string::npos && at > start) {
    url.erase(start + 3, at - start - 2);
  }
  return url;
}

// Returns true if the URL's "USER:PASSWORD" contains /, ?, #, @ or white space. Such a character must be
// percent-encoded, or else a URL parser would take it for the end of the credentials.
bool has_unencoded_credentials(std::string_view url) {
  const std::size_t start = url.find("://");
  const std::size_t at = url.rfind('@');
  return start != std::string_view::npos && at != std::string_view::npos && at > start &&
         url.find_first_of("/?#@ \t", start + 3) < at;
}

Parsed<void> fill_outgoing(const Settings& settings, Options& options) {
  auto allowed = networks_of(settings, "outgoing-allow");
  if (!allowed) {
    return std::unexpected(std::move(allowed).error());
  }
  options.outgoing.allowed_networks = *std::move(allowed);
  const Setting proxy = find_setting(settings, "outgoing-proxy");
  if (proxy.text.empty() || is_turned_off(proxy)) {
    return {};
  }
  options.outgoing.proxy = base::trimmed(proxy.text);
  // The messages do not quote the URL, because the URL may contain a password.
  if (has_unencoded_credentials(options.outgoing.proxy)) {
    return setting_error(proxy,
                         "the user name or password contains /, ?, #, @ or a space; percent-encode these "
                         "characters, for example / as %2F");
  }
  if (const auto parsed = outbound::parse_destination(without_credentials(options.outgoing.proxy)); !parsed) {
    return setting_error(proxy, parsed.error().message + "; use the form http://proxy.example.org:3128");
  }
  return {};
}

// Returns the CAs in the PEM file that the setting `key` names, or empty text if it is not set.
Parsed<std::string> read_ca_file(const Settings& settings, std::string_view key, Options& options) {
  const auto path = path_of(settings, key);
  if (!path || path->empty()) {
    return path;
  }
  const auto trust = tls::load_trust(*path);
  if (!trust) {
    return setting_error(find_setting(settings, key), trust.error());
  }
  options.operations_files.push_back(*path);
  return trust->authorities_pem;
}

Parsed<void> fill_delivery(const Settings& settings, Options& options) {
  auto extra_cas = read_ca_file(settings, "outgoing-ca", options);
  if (!extra_cas) {
    return std::unexpected(std::move(extra_cas).error());
  }
  options.outgoing.extra_cas_pem = *std::move(extra_cas);
  if (const Setting setting = find_setting(settings, "push-contact"); !setting.text.empty()) {
    auto contact = web_push::Contact::parse(setting.text);
    if (!contact) {
      return setting_error(setting, contact.error());
    }
    options.push_contact = *std::move(contact);
    return {};
  }
  // No push contact is set, so fall back on `acme-email`, and then on the node's advertised HTTP address.
  // These settings have other purposes, so it is not an error if neither is a usable contact.
  for (const std::string& text :
       {find_setting(settings, "acme-email").text, base::url_of(options.advertise_http)}) {
    if (auto contact = web_push::Contact::parse(text); contact && !contact->is_at_private_domain()) {
      options.push_contact = *std::move(contact);
      break;
    }
  }
  return {};
}

// Checks that the other settings are compatible with obtaining a certificate from an ACME server.
Parsed<void> check_acme_prerequisites(const Settings& settings, const Options& options) {
  const Setting acme = find_setting(settings, "acme");
  if (options.tls_folder.empty()) {
    return setting_error(acme, "requires --tls; create its folder with parley cluster init-tls");
  }
  if (!options.certificate_file.empty()) {
    return setting_error(acme, "this setting obtains a certificate automatically, but " +
                                   find_setting(settings, "certificate").location +
                                   " names a certificate file; use only one of them");
  }
  if (!settings.contains("advertise-http")) {
    return setting_error(
        acme,
        "requires --advertise-http, such as https://chat.example.org, whose host is the certificate's name");
  }
  if (options.advertise_http.scheme != base::WebScheme::https) {
    return setting_error(
        find_setting(settings, "advertise-http"),
        "must begin with https://, because " + acme.location + " obtains a certificate for it");
  }
  return {};
}

Parsed<void> fill_acme(const Settings& settings, Options& options) {
  const Setting acme = find_setting(settings, "acme");
  if (acme.text.empty()) {
    for (const char* key : {"acme-email", "acme-ca"}) {
      if (settings.contains(key)) {
        return setting_error(find_setting(settings, key), "requires --acme");
      }
    }
  }
  if (acme.text.empty() || is_turned_off(acme)) {
    return {};
  }
  const auto url = operations::acme_directory_url(acme.text);
  if (!url) {
    return setting_error(acme, url.error());
  }
  if (auto checked = check_acme_prerequisites(settings, options); !checked) {
    return checked;
  }
  const auto domain = operations::certificate_domain(options.advertise_http.host_port.host);
  if (!domain) {
    return setting_error(find_setting(settings, "advertise-http"), domain.error());
  }
  const Setting contact = find_setting(settings, "acme-email");
  const auto email = operations::acme_email(contact.text);
  if (!email) {
    return setting_error(contact, email.error());
  }
  const auto trusted = read_ca_file(settings, "acme-ca", options);
  if (!trusted) {
    return std::unexpected(trusted.error());
  }
  options.acme =
      operations::PublicCertificateSettings{.directory_url = *url,
                                            .domain = *domain,
                                            .email = *email,
                                            .trusted_cas_pem = *trusted,
                                            .outgoing_proxy = options.outgoing.proxy,
                                            .copy_file = options.tls_folder + "/public-certificate.pem"};
  return {};
}

bool is_same_port(const base::Address& one, const base::Address& other) {
  return one.port == other.port && one.port != 0 &&
         (one.host == other.host || base::is_wildcard_address(one) || base::is_wildcard_address(other));
}

Parsed<void> fill_redirect(const Settings& settings, Options& options) {
  const Setting redirect = find_setting(settings, "redirect-http");
  options.is_redirect_default = redirect.text.empty();
  if (is_turned_off(redirect) || (options.is_redirect_default && !options.acme)) {
    return {};
  }
  if (options.tls_folder.empty()) {
    return setting_error(redirect, "requires --tls, because this port redirects browsers to https://");
  }
  const auto address = address_of(settings, "redirect-http", {.host = "::", .port = 80});
  if (!address) {
    return std::unexpected(address.error());
  }
  if (options.advertise_http.scheme != base::WebScheme::https) {
    return setting_error(redirect, "requires an --advertise-http address that begins with https://");
  }
  for (const auto& [key, other] :
       {std::pair("client", &options.client), {"peer", &options.peer}, {"http", &options.http}}) {
    if (is_same_port(*address, *other)) {
      return setting_error(redirect, base::to_string(*address) + " is also used by " +
                                         find_setting(settings, key).location +
                                         "; choose another port, or turn the redirect off with \"off\"");
    }
  }
  options.redirect = *address;
  return {};
}

backup_repository::SettingLookup lookup_in(const Settings& settings) {
  return [&settings](std::string_view key) { return find_setting(settings, key).text; };
}

Parsed<void> fill_backups(const Settings& settings, Options& options) {
  std::vector<std::string> files;
  for (const char* key : {"backup-key-file", "s3-credentials-file", "s3-ca"}) {
    const auto path = path_of(settings, key);
    if (!path) {
      return std::unexpected(path.error());
    }
    if (!path->empty()) {
      files.push_back(*path);
    }
  }
  auto backups = operations::parse_backup_settings(lookup_in(settings));
  if (!backups) {
    return setting_error(find_setting(settings, backups.error().key), backups.error().message);
  }
  options.backups = *std::move(backups);
  if (options.backups) {
    options.operations_files.insert(options.operations_files.end(), files.begin(), files.end());
  }
  return {};
}

// Checks the location in `file-store` and the s3-* settings, including the files that they name.
Parsed<void> check_file_store_access(const Settings& settings,
                                     const backup_repository::RepositorySettings& s3, Options& options) {
  const auto loaded = backup_repository::load_s3_options(s3);
  if (!loaded) {
    const auto& [key, message] = loaded.error();
    return setting_error(find_setting(settings, key == "backup-to" ? "file-store" : key), message);
  }
  const auto backups = backup_repository::parse_s3_location(options.repository_settings.location);
  if (backups && backups->bucket == loaded->location.bucket &&
      loaded->location.prefix.starts_with(backups->prefix)) {
    return setting_error(find_setting(settings, "file-store"),
                         "must not be inside backup-to; use another bucket or another prefix");
  }
  for (const std::string& path : {s3.s3_credentials_file, s3.s3_ca_file}) {
    if (!path.empty() && std::ranges::count(options.operations_files, path) == 0) {
      options.operations_files.push_back(path);
    }
  }
  return {};
}

Parsed<void> fill_file_store(const Settings& settings, Options& options) {
  const Setting location = find_setting(settings, "file-store");
  const Setting place = find_setting(settings, "keep-files");
  const Setting cache = find_setting(settings, "file-cache");
  if (!place.text.empty() && place.text != "store" && place.text != "nodes") {
    return setting_error(place, "expected store or nodes");
  }
  std::optional<std::uint64_t> cache_bytes;
  if (!cache.text.empty()) {
    if (const auto parsed = args::size_into(cache_bytes)(cache.text); !parsed) {
      return setting_error(cache, parsed.error());
    }
  }
  if (location.text.empty() || is_turned_off(location)) {
    return place.text == "store" ? setting_error(place, "requires file-store, which says where the store is")
                                 : Parsed<void>();
  }
  operations::FileStoreSettings store{
      .s3 = options.repository_settings,
      .place = place.text == "nodes" ? operations::FilePlace::nodes : operations::FilePlace::store};
  store.s3.location = base::trimmed(location.text);
  store.cache_bytes = cache_bytes.value_or(store.cache_bytes);
  options.file_store = std::move(store);
  return check_file_store_access(settings, options.file_store->s3, options);
}

}  // namespace

Parsed<void> fill_operations_options(const Settings& settings, Options& options) {
  if (auto filled = fill_outgoing(settings, options); !filled) {
    return filled;
  }
  options.restore_name = base::trimmed(find_setting(settings, "restore-name").text);
  options.repository_settings = backup_repository::read_repository_settings(lookup_in(settings));
  // --restore, --recover-alone and --set-aside exit without running the node, so skip the settings that only
  // a running node needs. Those settings may name a file, such as a key, that was lost in a disaster, and a
  // missing file must not prevent the recovery.
  if (!options.check_config_only &&
      (!options.restore_file.empty() || options.recover_alone || options.set_aside)) {
    return {};
  }
  for (const auto fill : {fill_acme, fill_redirect, fill_backups, fill_file_store, fill_delivery}) {
    if (auto filled = fill(settings, options); !filled) {
      return filled;
    }
  }
  return {};
}

}  // namespace parley::parleyd
