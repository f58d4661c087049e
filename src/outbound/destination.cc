#include "outbound/destination.h"

#include <curl/curl.h>
#include <idn2.h>

#include <algorithm>
#include <memory>
#include <optional>

#include "base/net/ip_network.h"

namespace parley::outbound {
namespace {

std::optional<std::string> get_url_part(CURLU* url, CURLUPart part, unsigned flags = 0) {
  char* text = nullptr;
  if (curl_url_get(url, part, &text, flags) != CURLUE_OK) {
    return std::nullopt;
  }
  const std::unique_ptr<char, decltype(&curl_free)> owner(text, &curl_free);
  return text;
}

// Converts an international host name to ASCII (Punycode). libcurl can do this too, but only if the process
// uses a UTF-8 locale.
std::optional<std::string> to_ascii_host(const std::string& host) {
  if (std::ranges::all_of(host, [](unsigned char byte) { return byte < 0x80; })) {
    return host;
  }
  char* ascii = nullptr;
  if (idn2_to_ascii_8z(host.c_str(), &ascii, IDN2_NFC_INPUT | IDN2_NONTRANSITIONAL) != IDN2_OK) {
    return std::nullopt;
  }
  const std::unique_ptr<char, decltype(&idn2_free)> owner(ascii, &idn2_free);
  return ascii;
}

// Converts the URL's host to ASCII, stores the result in `url`, and returns it. An ASCII host is returned
// unchanged. Returns nullopt if the conversion fails.
//
// Also returns nullopt if a converted host contains no Punycode ("xn--"). In that case, the conversion has
// only replaced Unicode characters with ASCII equivalents, such as full-width digits with plain digits. The
// result could be an IP address in an unusual spelling, and libcurl might then connect to a different address
// than the one that the address rules checked.
std::optional<std::string> normalize_host(CURLU* url) {
  auto written = get_url_part(url, CURLUPART_HOST);
  auto ascii = written.and_then(to_ascii_host);
  if (ascii == written) {
    return written;
  }
  if (!ascii || !ascii->contains("xn--") ||
      curl_url_set(url, CURLUPART_HOST, ascii->c_str(), 0) != CURLUE_OK) {
    return std::nullopt;
  }
  return ascii;
}

std::unexpected<Failure> invalid_url(const std::string& reason) {
  return std::unexpected(Failure{FailureKind::invalid_request, "the URL is not valid: " + reason});
}

}  // namespace

std::expected<Destination, Failure> parse_destination(const std::string& url) {
  if (url.contains('\0')) {
    return invalid_url("it contains a NUL character");
  }
  const std::unique_ptr<CURLU, decltype(&curl_url_cleanup)> parsed(curl_url(), &curl_url_cleanup);
  const CURLUcode code = curl_url_set(parsed.get(), CURLUPART_URL, url.c_str(), CURLU_DISALLOW_USER);
  if (code == CURLUE_USER_NOT_ALLOWED) {
    return invalid_url("it must not contain a user name or a password");
  }
  if (code != CURLUE_OK && code != CURLUE_BAD_SCHEME && code != CURLUE_UNSUPPORTED_SCHEME) {
    return invalid_url(curl_url_strerror(code));
  }
  const auto scheme = get_url_part(parsed.get(), CURLUPART_SCHEME);
  if (scheme != "https" && scheme != "http") {
    return invalid_url("it must begin with https:// or http://");
  }
  const auto host = normalize_host(parsed.get());
  const auto port = get_url_part(parsed.get(), CURLUPART_PORT, CURLU_DEFAULT_PORT);
  if (!host || !port) {
    return invalid_url("its host name is malformed");
  }
  Destination destination{.url = get_url_part(parsed.get(), CURLUPART_URL).value_or(""),
                          .is_https = scheme == "https",
                          .host = *host,
                          .port = *port};
  if (const auto address = base::IpNetwork::parse(*host)) {
    destination.is_host_numeric = true;
    destination.addresses = {address->address()};
  }
  return destination;
}

}  // namespace parley::outbound
