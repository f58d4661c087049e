#include "backup_repository/store/s3_address.h"

#include <algorithm>

#include "backup_repository/store/text.h"
#include "base/text/ascii.h"
#include "base/text/ascii_case.h"
#include "base/text/terminal_escaping.h"
#include "base/text/trim_and_split.h"
#include "outbound/destination.h"

namespace parley::backup_repository {
namespace {

// Returns the part of the host name in which S3 providers put the region, or an empty string.
std::string_view region_in_endpoint(std::string_view endpoint) {
  const auto parts = split_at(":/", endpoint);  // The scheme, the host, and perhaps a port.
  const std::string_view host = parts.size() >= 2 ? parts[1] : "";
  const auto labels = split_at(".", host);
  if (labels.size() >= 5 && host.starts_with("s3.dualstack.")) {
    return labels[2];
  }
  if (labels.size() >= 4 && host.starts_with("s3.")) {
    return labels[1];
  }
  // s3-external-1 is an old name of the endpoint in us-east-1.
  if (labels.size() == 3 && host.starts_with("s3-") && host.ends_with(".amazonaws.com") &&
      labels[0] != "s3-external-1") {
    return labels[0].substr(labels[0].find('-') + 1);
  }
  return {};
}

}  // namespace

bool is_s3_location(std::string_view text) {
  return base::starts_with_ignoring_case(base::trimmed(text), "s3:");
}

std::expected<S3Location, std::string> parse_s3_location(std::string_view text) {
  constexpr std::string_view kScheme = "s3://";
  // Leaves space for the objects' own names, because S3 allows only 1,024 bytes for the prefix and the name
  // together.
  constexpr std::size_t kMaxLocationBytes = 512;
  text = base::trimmed(text);
  if (!base::starts_with_ignoring_case(text, kScheme) || text.substr(kScheme.size()).contains("://")) {
    return std::unexpected(
        "expected s3://BUCKET or s3://BUCKET/PREFIX; the server's URL belongs in s3-endpoint");
  }
  if (text.size() > kMaxLocationBytes || base::escape_line(text) != text) {
    return std::unexpected("the address must have at most 512 bytes, and no control characters");
  }
  const auto parts = split_at("/", text.substr(kScheme.size()));
  if (parts.empty() || !base::has_only_alphanumerics_and(".-_", parts.front())) {
    return std::unexpected(
        "s3:// must be followed by the bucket's name, which has only letters, digits, dots, hyphens and "
        "underscores; the server's address belongs in s3-endpoint, and the keys in s3-credentials-file");
  }
  if (std::ranges::any_of(parts, [](std::string_view part) { return part == "." || part == ".."; })) {
    return std::unexpected(R"(the address must not contain the folders "." or "..")");
  }
  S3Location location{.bucket = std::string(parts.front())};
  for (std::size_t i = 1; i < parts.size(); ++i) {
    location.prefix.append(parts[i]).append("/");
  }
  return location;
}

std::expected<std::string, std::string> parse_s3_endpoint(std::string_view text) {
  std::string url = base::to_lower_ascii(base::trimmed(text));
  if (url.empty()) {
    return std::unexpected(
        "must be set to the URL of the S3 server, such as https://s3.eu-central-1.amazonaws.com");
  }
  if (!url.contains("://")) {
    url.insert(0, "https://");
  }
  const auto destination = outbound::parse_destination(url);
  if (!destination) {
    return std::unexpected(destination.error().message);
  }
  if (split_at("/", url).size() > 2 || url.contains('?') || url.contains('#')) {
    return std::unexpected("the URL must not have a path; name the bucket in s3://BUCKET/PREFIX instead");
  }
  const bool is_default_port = destination->port == (destination->is_https ? "443" : "80");
  return (destination->is_https ? "https://" : "http://") + destination->host +
         (is_default_port ? "" : ":" + destination->port);
}

std::expected<std::string, std::string> parse_s3_region(std::string_view text, std::string_view endpoint) {
  constexpr std::size_t kMaxRegionBytes = 64;  // libcurl's limit.
  text = base::trimmed(text);
  if (text.size() > kMaxRegionBytes || !base::has_only_alphanumerics_and("-_", text)) {
    return std::unexpected("expected a region's name, such as eu-central-1");
  }
  if (!text.empty()) {
    return std::string(text);
  }
  const std::string_view region = region_in_endpoint(endpoint);
  return std::string(region.contains('-') ? region : "us-east-1");
}

}  // namespace parley::backup_repository
