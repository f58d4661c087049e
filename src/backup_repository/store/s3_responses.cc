#include "backup_repository/store/s3_responses.h"

#include <pugixml.hpp>

#include "base/text/parse_decimal.h"
#include "base/text/terminal_escaping.h"

namespace parley::backup_repository {

std::optional<S3ListPage> parse_s3_list_page(std::string_view body) {
  pugi::xml_document document;
  if (!document.load_buffer(body.data(), body.size())) {
    return std::nullopt;
  }
  const pugi::xml_node result = document.child("ListBucketResult");
  const std::string_view is_truncated = result.child_value("IsTruncated");
  S3ListPage page;
  if (is_truncated == "true") {
    page.continuation_token = result.child_value("NextContinuationToken");
  }
  if (is_truncated != "false" && page.continuation_token.empty()) {
    return std::nullopt;
  }
  for (const pugi::xml_node object : result.children("Contents")) {
    const std::string key = object.child_value("Key");
    const auto size_bytes = base::parse_decimal<std::uint64_t>(object.child_value("Size"));
    if (key.empty() || !size_bytes) {
      return std::nullopt;
    }
    page.objects.push_back({key, *size_bytes});
  }
  return page;
}

S3ErrorBody parse_s3_error(std::string_view body) {
  constexpr std::size_t kMaxCharacters = 200;
  pugi::xml_document document;
  if (!document.load_buffer(body.data(), body.size())) {
    return {};
  }
  const auto field = [&document](const char* name) {
    const std::string text = base::escape_line(document.child("Error").child_value(name));
    return std::string(base::utf8_prefix(text, kMaxCharacters));
  };
  return {.code = field("Code"), .message = field("Message"), .region = field("Region")};
}

}  // namespace parley::backup_repository
