// Parses the settings that identify a location in S3: the bucket and prefix, the endpoint, and the region.
// Errors are messages for the operator.
#pragma once

#include <expected>
#include <string>
#include <string_view>

namespace parley::backup_repository {

struct S3Location {
  std::string bucket;
  std::string prefix;  // Empty, or ends with a slash.
};

// Returns true if the text begins with "s3:", in any case.
[[nodiscard]] bool is_s3_location(std::string_view text);
// Parses s3://BUCKET or s3://BUCKET/PREFIX.
[[nodiscard]] std::expected<S3Location, std::string> parse_s3_location(std::string_view text);

// Returns the server's URL as SCHEME://HOST[:PORT]. Text without a scheme means HTTPS.
[[nodiscard]] std::expected<std::string, std::string> parse_s3_endpoint(std::string_view text);

// Returns the region named in `text`, or an error if that name is malformed. If `text` is empty, takes the
// region from the host of `endpoint`. This works if the host is s3.REGION.DOMAIN, s3.dualstack.REGION.DOMAIN
// or s3-REGION.amazonaws.com, where REGION contains a hyphen and DOMAIN contains a dot. For any other host,
// an empty `text` means us-east-1, which servers without regions expect.
[[nodiscard]] std::expected<std::string, std::string> parse_s3_region(std::string_view text,
                                                                      std::string_view endpoint);

}  // namespace parley::backup_repository
