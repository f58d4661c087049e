#include "gateway/file_headers.h"

#include <fmt/format.h>

#include <array>
#include <charconv>
#include <optional>

#include "base/percent_encoding.h"
#include "chat/files.h"

namespace parley::gateway {
namespace {

constexpr auto kPlayedTypes = std::to_array<std::string_view>(
    {"audio/flac", "audio/mp4", "audio/mpeg", "audio/ogg", "audio/wav", "audio/webm", "video/mp4",
     "video/ogg", "video/quicktime", "video/webm"});

bool is_played(std::string_view type) { return std::ranges::find(kPlayedTypes, type) != kPlayedTypes.end(); }

// Empty: it can only be saved.
std::string shown_type(const std::string& type) {
  if (chat::is_picture(type) || is_played(type) || type == "application/pdf") {
    return type;
  }
  const bool is_text = type == "application/json" ||
                       (type.starts_with("text/") && !type.contains("html") && !type.contains("xml"));
  return is_text ? "text/plain; charset=utf-8" : "";
}

// For clients that know no RFC 8187.
std::string ascii_name(std::string name) {
  std::ranges::replace_if(
      name, [](char c) { return c < ' ' || c > '~' || c == '"' || c == '\\' || c == '%'; }, '_');
  return name;
}

std::optional<std::uint64_t> whole_number(std::string_view text) {
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), number);
  return error == std::errc() && end == text.end() ? std::optional(number) : std::nullopt;
}

// Its beginning and its end. Nothing: not one range of bytes, so the whole is sent.
std::optional<std::pair<std::uint64_t, std::uint64_t>> range_in(std::string_view header,
                                                                std::uint64_t size_bytes) {
  constexpr std::string_view kUnit = "bytes=";
  const std::size_t dash = header.find('-');
  if (!header.starts_with(kUnit) || dash == std::string_view::npos || size_bytes == 0) {
    return std::nullopt;
  }
  const auto first = whole_number(header.substr(kUnit.size(), dash - kUnit.size()));
  const auto last = dash + 1 == header.size() ? UINT64_MAX : whole_number(header.substr(dash + 1));
  if (last && dash == kUnit.size()) {
    return std::pair(size_bytes - std::min(size_bytes, *last), size_bytes);
  }
  if (!first || last < first) {
    return std::nullopt;
  }
  return std::pair(std::min(*first, size_bytes), std::min(*last, size_bytes - 1) + 1);
}

}  // namespace

FileAsked file_asked(const Request& request) {
  constexpr std::string_view kTicket = "&ticket=";
  const std::string_view path = std::string_view(request.path).substr(kFilesPrefix.size());
  const std::string query = "&" + request.query + "&";
  FileAsked asked{.id = chat::FileId(whole_number(path.substr(0, path.find('/'))).value_or(0)),
                  .is_to_be_saved = query.contains("&download&") || query.contains("&download="),
                  .range = lower(request.header("range"))};
  if (const std::size_t at = query.find(kTicket); at != std::string::npos) {
    asked.ticket = query.substr(0, query.find('&', at + 1)).substr(at + kTicket.size());
  }
  return asked;
}

FileHead file_head(const FileAsked& asked, const chat::FileLabel& file) {
  const std::string type = shown_type(file.media_type);
  const bool is_shown = !type.empty() && !asked.is_to_be_saved;
  Response head;
  head.add("Content-Type", is_shown ? type : "application/octet-stream");
  head.add("Content-Disposition",
           fmt::format("{}; filename=\"{}\"; filename*=UTF-8''{}", is_shown ? "inline" : "attachment",
                       ascii_name(file.name), base::percent_encoded(file.name)));
  // The browser's player fetches the file once more, which it may not from no origin.
  head.add(kContentSecurityPolicy, fmt::format("sandbox{}; default-src 'none'; img-src 'self'; media-src "
                                               "'self'; style-src 'unsafe-inline'; frame-ancestors 'none'",
                                               is_played(type) ? " allow-same-origin" : ""));
  head.add("Cache-Control", "private, no-store");
  head.add("Accept-Ranges", "bytes");
  head.add("ETag", fmt::format("\"{}\"", asked.id.value()));  // a file never changes
  const auto range = range_in(asked.range, file.size_bytes);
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

}  // namespace parley::gateway
