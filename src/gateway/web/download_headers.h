// Parses the request for a file download, and builds the response headers: content type, ranges and
// conditional requests. The headers ensure that a browser never runs an uploaded file as a page of the chat's
// origin.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "chat/model/types.h"
#include "gateway/http/http_message.h"

namespace parley::gateway {

inline constexpr std::string_view kFilesPrefix = "/files/";

struct DownloadRequest {
  chat::FileId id;              // None if the path contains no valid file id.
  std::string ticket;           // From the query. A file link has it instead of an Authorization header.
  bool force_download = false;  // True if the query has the parameter "download".
  // True if the query has the parameter "room_preview" without a value. The caller may then also read a file
  // from a public room that it has not joined. See GetFileRequest in api.proto.
  bool room_preview = false;
  std::string range;
  // The conditional headers of RFC 9110, section 13.1. Those that compare dates are left out, because a file
  // has no modification date.
  std::optional<std::string> if_match;
  std::optional<std::string> if_none_match;
  std::optional<std::string> if_range;
};
// Parses a request whose path is /files/ID or /files/ID/NAME.
[[nodiscard]] DownloadRequest parse_download_request(const Request& request);

struct DownloadHead {
  // The status and headers, without a body. Its `streamed_bytes` is the number of file bytes to send.
  Response response;
  std::uint64_t offset_bytes = 0;  // The offset of the first file byte to send.
};
[[nodiscard]] DownloadHead make_download_head(const DownloadRequest& download,
                                              const chat::FileMetadata& file);
// Removes the charset from the Content-Type of a text file that does not begin with valid UTF-8, so that the
// browser detects the encoding. `first_bytes` is the start of the file.
void correct_charset(Response& head, std::string_view first_bytes);

}  // namespace parley::gateway
