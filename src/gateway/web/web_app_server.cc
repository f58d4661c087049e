#include "gateway/web/web_app_server.h"

#include <fmt/format.h>

#include <algorithm>
#include <string_view>

namespace parley::gateway {
namespace {

std::string_view trimmed(std::string_view text) {
  const auto begin = std::min(text.find_first_not_of(" \t"), text.size());
  text.remove_prefix(begin);
  const auto end = text.find_last_not_of(" \t");
  return text.substr(0, end == std::string_view::npos ? 0 : end + 1);
}

// Calls `visit` with each trimmed item of a comma-separated list. Returns true as soon as `visit` does.
template <class Visit>
bool any_list_item(std::string_view list, const Visit& visit) {
  while (!list.empty()) {
    const auto comma = std::min(list.find(','), list.size());
    if (visit(trimmed(list.substr(0, comma)))) {
      return true;
    }
    list.remove_prefix(std::min(comma + 1, list.size()));
  }
  return false;
}

// Returns true if an Accept-Encoding value such as "gzip, br;q=0.5" lists `coding` with a non-zero weight.
bool accepts_encoding(std::string_view accept_encoding, std::string_view coding) {
  return any_list_item(accept_encoding, [coding](std::string_view item) {
    const auto semicolon = std::min(item.find(';'), item.size());
    const auto weight = trimmed(item.substr(std::min(semicolon + 1, item.size())));
    const bool is_refused =
        weight.starts_with("q=0") && weight.find_first_not_of("0.", 2) == std::string_view::npos;
    return trimmed(item.substr(0, semicolon)) == coding && !is_refused;
  });
}

bool matches_etag(std::string_view if_none_match, std::string_view etag) {
  return any_list_item(if_none_match, [etag](std::string_view item) {
    if (item.starts_with("W/")) {
      item.remove_prefix(2);
    }
    return item == "*" || item == etag;
  });
}

struct EncodedContent {
  std::string_view bytes;
  std::string_view coding;
};

EncodedContent choose_encoding(const EmbeddedFile& file, std::string_view accept_encoding) {
  if (!file.brotli.empty() && accepts_encoding(accept_encoding, "br")) {
    return {file.brotli, "br"};
  }
  if (!file.gzip.empty() && accepts_encoding(accept_encoding, "gzip")) {
    return {file.gzip, "gzip"};
  }
  return {file.identity, {}};
}

}  // namespace

std::optional<Response> WebAppServer::get(const Request& request, const std::string& connect_sources,
                                          bool has_tls) const {
  const auto file = std::ranges::find(
      files_, request.path == "/index.html" ? "/" : std::string_view(request.path), &EmbeddedFile::path);
  if (file == files_.end()) {
    return std::nullopt;
  }
  // A node with TLS sends index.html uncompressed. It is small and holds no secret, but security scanners
  // report a compressed document as vulnerable to BREACH.
  const EncodedContent content =
      choose_encoding(*file, has_tls && file->path == "/" ? "" : request.header("accept-encoding"));
  const std::string etag =
      fmt::format("\"{}{}{}\"", file->etag, content.coding.empty() ? "" : "-", content.coding);
  Response response;
  response.add("ETag", etag);
  response.add("Vary", "Accept-Encoding");
  // Files under /assets/ have a content hash in their name and never change. All others must be revalidated.
  response.add("Cache-Control",
               file->path.starts_with("/assets/") ? "public, max-age=31536000, immutable" : "no-cache");
  response.add(
      kContentSecurityPolicy,
      fmt::format("default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data: blob:; "
                  "manifest-src 'self'; worker-src 'self'; connect-src {}; base-uri 'none'; "
                  "form-action 'none'; frame-ancestors 'none'",
                  connect_sources));
  if (matches_etag(request.header("if-none-match"), etag)) {
    response.status = 304;
    return response;
  }
  response.add("Content-Type", std::string(file->content_type));
  if (!content.coding.empty()) {
    response.add("Content-Encoding", std::string(content.coding));
  }
  response.embedded_body = content.bytes;
  return response;
}

}  // namespace parley::gateway
