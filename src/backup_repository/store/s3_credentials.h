// Parses the file that holds the keys for an S3 server.
#pragma once

#include <expected>
#include <string>
#include <string_view>

namespace parley::backup_repository {

struct S3Credentials {
  std::string access_key_id;
  std::string secret_access_key;
  std::string session_token;  // Only temporary credentials have one.
  bool operator==(const S3Credentials&) const = default;
};

// Accepts the forms in which providers and other tools save the keys:
//
// - lines of `aws_access_key_id = ID` and `aws_secret_access_key = SECRET`, as in ~/.aws/credentials (if the
//   file has several profiles, one must be [default]), in an environment file, or in the settings of s3cmd;
// - the CSV file that the AWS console offers for download;
// - the JSON that `aws iam create-access-key` prints;
// - only the id and the secret, separated by a colon or a line break.
//
// The error is a message for the operator, and never quotes the text.
[[nodiscard]] std::expected<S3Credentials, std::string> parse_s3_credentials(std::string_view text);

}  // namespace parley::backup_repository
