// Parses the XML bodies of an S3 server's responses.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "backup_repository/store/object_store.h"

namespace parley::backup_repository {

// One page of a ListObjectsV2 response.
struct S3ListPage {
  std::vector<ListedObject> objects;  // The names are the full keys within the bucket.
  std::string continuation_token;     // Empty on the last page.
};

// Returns nullopt unless the body is a well-formed page. A malformed page must never be taken for a short or
// empty one, because garbage collection deletes the data of every backup that the listing omits.
[[nodiscard]] std::optional<S3ListPage> parse_s3_list_page(std::string_view body);

// The contents of an error response from S3. All fields are shortened and safe to print. They are empty if
// the body is not an S3 error.
struct S3ErrorBody {
  std::string code;  // For example "NoSuchBucket".
  std::string message;
  std::string region;  // The bucket's region, if the request named another one.
};

[[nodiscard]] S3ErrorBody parse_s3_error(std::string_view body);

}  // namespace parley::backup_repository
