#include "gateway/web/download_headers.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <utility>

#include "base/text/ascii_case.h"
#include "base/text/parse_decimal.h"
#include "base/text/percent_encoding.h"
#include "base/text/trim_and_split.h"
#include "base/text/utf8.h"
#include "chat/model/file_types.h"
#include "chat/model/request_validation.h"

namespace parley::gateway {
namespace {

constexpr const char* kUtf8Text = "text/plain; charset=utf-8";

// The formats that at least one browser plays. It does no harm to offer one to a browser that cannot play it,
// because that browser saves the file instead.
constexpr auto kPlayableTypes = std::to_array<std::string_view>(
    {"audio/3gpp",     "audio/3gpp2",     "audio/aac",   "audio/aiff",     "audio/amr", "audio/flac",
     "audio/matroska", "audio/mp4",       "audio/mpeg",  "audio/ogg",      "audio/wav", "audio/webm",
     "audio/x-caf",    "video/3gpp",      "video/3gpp2", "video/matroska", "video/mp4", "video/mpeg",
     "video/ogg",      "video/quicktime", "video/webm"});

// Maps alternative names of media types to the names that are used for downloads. A browser labels an upload
// with the type that its operating system uses, which other browsers may not know.
constexpr auto kTypeAliases = std::to_array<std::pair<std::string_view, std::string_view>>(
    {{"application/ogg", "audio/ogg"},   {"application/x-pdf", "application/pdf"},
     {"audio/aacp", "audio/aac"},        {"audio/m4a", "audio/mp4"},
     {"audio/m4b", "audio/mp4"},         {"audio/mp3", "audio/mpeg"},
     {"audio/mp4a-latm", "audio/mp4"},   {"audio/mpeg3", "audio/mpeg"},
     {"audio/opus", "audio/ogg"},        {"audio/vnd.dlna.adts", "audio/aac"},
     {"audio/vnd.wave", "audio/wav"},    {"audio/vorbis", "audio/ogg"},
     {"audio/wave", "audio/wav"},        {"audio/x-aac", "audio/aac"},
     {"audio/x-aiff", "audio/aiff"},     {"audio/x-flac", "audio/flac"},
     {"audio/x-flac+ogg", "audio/ogg"},  {"audio/x-m4a", "audio/mp4"},
     {"audio/x-m4b", "audio/mp4"},       {"audio/x-matroska", "audio/matroska"},
     {"audio/x-mp3", "audio/mpeg"},      {"audio/x-mpeg", "audio/mpeg"},
     {"audio/x-ogg", "audio/ogg"},       {"audio/x-opus+ogg", "audio/ogg"},
     {"audio/x-pn-wav", "audio/wav"},    {"audio/x-vorbis+ogg", "audio/ogg"},
     {"audio/x-wav", "audio/wav"},       {"image/jpg", "image/jpeg"},
     {"image/pjpeg", "image/jpeg"},      {"image/x-ms-bmp", "image/bmp"},
     {"image/x-png", "image/png"},       {"video/m4v", "video/mp4"},
     {"video/x-m4v", "video/mp4"},       {"video/x-matroska", "video/matroska"},
     {"video/x-theora+ogg", "video/ogg"}});

std::string standard_type(std::string_view type) {
  const auto* const alias =
      std::ranges::find(kTypeAliases, type, &std::pair<std::string_view, std::string_view>::first);
  return std::string(alias == kTypeAliases.end() ? type : alias->second);
}

bool is_playable(std::string_view type) {
  return std::ranges::find(kPlayableTypes, type) != kPlayableTypes.end();
}

// Returns the Content-Type with which a browser may safely display the file inline. Returns an empty string
// if the file may only be saved.
std::string inline_content_type(const std::string& type) {
  if (chat::is_picture_type(type) || type == "image/bmp" || is_playable(type) || type == "application/pdf") {
    return type;
  }
  const bool is_text = type == "application/json" ||
                       (type.starts_with("text/") && !type.contains("html") && !type.contains("xml"));
  return is_text ? kUtf8Text : "";
}

// Returns true if the first 64 KiB of `text` are valid UTF-8. Checking more would delay the network thread,
// on which this function runs.
bool starts_as_utf8(std::string_view text) {
  constexpr std::size_t kSampleBytes = 64UL * 1024;
  constexpr std::size_t kMaxContinuationBytes = 3;
  std::size_t end = std::min(text.size(), kSampleBytes);
  while (end < text.size() && end < kSampleBytes + kMaxContinuationBytes &&
         base::is_continuation_byte(text[end])) {
    ++end;
  }
  return chat::is_utf8(text.substr(0, end));
}

// Returns the fallback file name for clients that do not support RFC 8187.
std::string ascii_name(std::string name) {
  std::ranges::replace_if(
      name, [](char c) { return c < ' ' || c > '~' || c == '"' || c == '\\' || c == '%'; }, '_');
  return name;
}

// Parses a Range header into the half-open interval [begin, end). Returns nullopt if the file is empty, or if
// the header cannot be parsed as one byte range. The caller responds to nullopt by sending the whole file.
std::optional<std::pair<std::uint64_t, std::uint64_t>> parse_range(std::string_view header,
                                                                   std::uint64_t size_bytes) {
  constexpr std::string_view kUnit = "bytes=";
  const std::size_t dash = header.find('-');
  if (!header.starts_with(kUnit) || dash == std::string_view::npos || size_bytes == 0) {
    return std::nullopt;
  }
  const std::string_view before_dash = header.substr(kUnit.size(), dash - kUnit.size());
  const std::string_view after_dash = header.substr(dash + 1);
  if (before_dash.empty()) {
    // A range such as "bytes=-500" asks for the last 500 bytes.
    const auto suffix_bytes = base::parse_decimal<std::uint64_t>(after_dash);
    if (!suffix_bytes) {
      return std::nullopt;
    }
    return std::pair(size_bytes - std::min(size_bytes, *suffix_bytes), size_bytes);
  }
  const auto first = base::parse_decimal<std::uint64_t>(before_dash);
  const auto last = after_dash.empty() ? UINT64_MAX : base::parse_decimal<std::uint64_t>(after_dash);
  if (!first || !last || *last < *first) {
    return std::nullopt;
  }
  return std::pair(std::min(*first, size_bytes), std::min(*last, size_bytes - 1) + 1);
}

// The values of all headers with this name, joined as one list.
std::optional<std::string> header_list(const Request& request, std::string_view name) {
  std::optional<std::string> list;
  for (const auto& [field, value] : request.headers) {
    if (field == name) {
      list = list ? *list + "," + value : value;
    }
  }
  return list;
}

bool contains_etag(std::string_view list, std::string_view tag) {
  const auto tags = base::split_list(list);
  return std::ranges::find(tags, tag) != tags.end();
}

// Returns the status to send instead of the file if a precondition fails. The order of the checks is that of
// RFC 9110, section 13.2.2.
std::optional<unsigned> failed_precondition(const DownloadRequest& download, const std::string& tag) {
  if (const auto& list = download.if_match; list && *list != "*" && !contains_etag(*list, tag)) {
    return 412;
  }
  if (const auto& list = download.if_none_match;
      list && (*list == "*" || contains_etag(*list, tag) || contains_etag(*list, "W/" + tag))) {
    return 304;
  }
  return std::nullopt;
}

}  // namespace

DownloadRequest parse_download_request(const Request& request) {
  constexpr std::string_view kTicket = "&ticket=";
  const std::string_view path = std::string_view(request.path).substr(kFilesPrefix.size());
  const std::string query = "&" + request.query + "&";
  DownloadRequest download{
      .id = chat::FileId(base::parse_decimal<std::uint64_t>(path.substr(0, path.find('/'))).value_or(0)),
      .force_download = query.contains("&download&") || query.contains("&download="),
      .room_preview = query.contains("&room_preview&"),
      // RFC 9110 defines ranges for GET only.
      .range = request.verb == Verb::head ? "" : base::to_lower_ascii(request.header("range")),
      .if_match = header_list(request, "if-match"),
      .if_none_match = header_list(request, "if-none-match"),
      .if_range = header_list(request, "if-range")};
  if (const std::size_t at = query.find(kTicket); at != std::string::npos) {
    download.ticket = query.substr(0, query.find('&', at + 1)).substr(at + kTicket.size());
  }
  return download;
}

DownloadHead make_download_head(const DownloadRequest& download, const chat::FileMetadata& file) {
  const std::string type = inline_content_type(standard_type(file.media_type));
  const bool is_inline = !type.empty() && !download.force_download;
  Response head;
  head.add("Content-Type", is_inline ? type : "application/octet-stream");
  head.add("Content-Disposition",
           fmt::format("{}; filename=\"{}\"; filename*=UTF-8''{}", is_inline ? "inline" : "attachment",
                       ascii_name(file.name), base::percent_encode(file.name)));
  // Audio and video need allow-same-origin. The browser's player fetches the file a second time, which the
  // opaque origin of a plain sandbox would not permit.
  head.add(kContentSecurityPolicy, fmt::format("sandbox{}; default-src 'none'; img-src 'self'; media-src "
                                               "'self'; style-src 'unsafe-inline'; frame-ancestors 'none'",
                                               is_playable(type) ? " allow-same-origin" : ""));
  head.add("Cache-Control", "private, no-store");
  head.add("Accept-Ranges", "bytes");
  // A file never changes, so its id can serve as the ETag.
  const std::string tag = fmt::format("\"{}\"", download.id.value());
  head.add("ETag", tag);
  if (const auto status = failed_precondition(download, tag)) {
    head.status = *status;
    return {std::move(head), 0};
  }
  // If-Range needs a strong match. A weak tag or a date never matches, so the whole file is sent.
  const auto range =
      download.if_range.value_or(tag) == tag ? parse_range(download.range, file.size_bytes) : std::nullopt;
  const auto [begin, end] = range.value_or(std::pair<std::uint64_t, std::uint64_t>(0, file.size_bytes));
  head.streamed_bytes = end - begin;
  if (range) {
    head.status = begin < end ? 206 : 416;
    head.add("Content-Range",
             fmt::format("bytes {}/{}", begin < end ? fmt::format("{}-{}", begin, end - 1) : "*",
                         file.size_bytes));
  }
  return {std::move(head), begin};
}

void correct_charset(Response& head, std::string_view first_bytes) {
  for (auto& [name, value] : head.headers) {
    if (name == "Content-Type" && value == kUtf8Text && !starts_as_utf8(first_bytes)) {
      value = "text/plain";
    }
  }
}

}  // namespace parley::gateway
