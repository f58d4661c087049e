#include "gateway/http/http_message.h"

#include <fmt/format.h>
#include <google/protobuf/stubs/common.h>

#include <array>
#include <ctime>

namespace parley::gateway {
namespace {

std::string_view reason_phrase(unsigned status) {
  switch (status) {
    case 200:
      return "OK";
    case 204:
      return "No Content";
    case 206:
      return "Partial Content";
    case 304:
      return "Not Modified";
    case 307:
      return "Temporary Redirect";
    case 400:
      return "Bad Request";
    case 401:
      return "Unauthorized";
    case 403:
      return "Forbidden";
    case 404:
      return "Not Found";
    case 405:
      return "Method Not Allowed";
    case 408:
      return "Request Timeout";
    case 409:
      return "Conflict";
    case 410:
      return "Gone";
    case 412:
      return "Precondition Failed";
    case 413:
      return "Content Too Large";
    case 415:
      return "Unsupported Media Type";
    case 416:
      return "Range Not Satisfiable";
    case 421:
      return "Misdirected Request";
    case 422:
      return "Unprocessable Content";
    case 429:
      return "Too Many Requests";
    case 431:
      return "Request Header Fields Too Large";
    case 499:
      return "Client Closed Request";
    case 500:
      return "Internal Server Error";
    case 501:
      return "Not Implemented";
    case 503:
      return "Service Unavailable";
    case 504:
      return "Gateway Timeout";
    case 505:
      return "HTTP Version Not Supported";
    default:
      return "Unknown";
  }
}

}  // namespace

// Returns the current time in the form "Sat, 21 Nov 2026 01:00:04 GMT".
std::string http_date() {
  const std::time_t now = std::time(nullptr);
  std::tm parts{};
  gmtime_r(&now, &parts);
  std::array<char, 40> text{};
  const auto size = std::strftime(text.data(), text.size(), "%a, %d %b %Y %H:%M:%S GMT", &parts);
  return {text.data(), size};
}

std::vector<HeaderView> all_response_headers(const Response& response, std::string_view date) {
  std::vector<HeaderView> headers;
  headers.reserve(response.headers.size() + 5);
  bool has_policy = false;
  for (const auto& [name, value] : response.headers) {
    headers.push_back({name, value});
    has_policy = has_policy || name == kContentSecurityPolicy;
  }
  if (response.has_browser_headers) {
    headers.push_back({"Date", date});
    headers.push_back({"X-Content-Type-Options", "nosniff"});
    headers.push_back({"Referrer-Policy", "no-referrer"});
    headers.push_back({"Cross-Origin-Opener-Policy", "same-origin"});
    if (!has_policy) {
      headers.push_back({kContentSecurityPolicy, "default-src 'none'; frame-ancestors 'none'"});
    }
  }
  return headers;
}

std::string format_http1_head(const Response& response, Framing framing) {
  std::string head;
  head.reserve(512);
  head += fmt::format("HTTP/1.1 {} {}\r\n", response.status, reason_phrase(response.status));
  const std::string date = http_date();
  for (const auto& [name, value] : all_response_headers(response, date)) {
    head.append(name).append(": ").append(value).append("\r\n");
  }
  if (framing == Framing::chunked) {
    head += "Transfer-Encoding: chunked\r\n";
  } else if (framing == Framing::content_length && response.status != 204 && response.status != 304) {
    head += fmt::format("Content-Length: {}\r\n", response.length_bytes());
  }
  if (response.close) {
    head += "Connection: close\r\n";
  }
  head += "\r\n";
  return head;
}

std::string to_http_chunk(std::string_view bytes) {
  std::string chunk = fmt::format("{:x}\r\n", bytes.size());
  chunk.reserve(chunk.size() + bytes.size() + 2);
  chunk.append(bytes).append("\r\n");
  return chunk;
}

std::string_view http_chunk_content(std::string_view chunk) {
  const auto begin = chunk.find("\r\n") + 2;
  return chunk.substr(begin, chunk.size() - begin - 2);
}

std::string json_string(std::string_view text) {
  const bool is_utf8 =
      google::protobuf::internal::IsStructurallyValidUTF8(text.data(), static_cast<int>(text.size()));
  std::string out = "\"";
  out.reserve(text.size() + 2);
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (c == '"' || c == '\\') {
      out += '\\';
      out += c;
    } else if (c == '\n') {
      out += "\\n";
    } else if (byte < 0x20 || byte == 0x7f) {
      out += fmt::format("\\u{:04x}", byte);
    } else if (byte >= 0x80 && !is_utf8) {
      out += '?';
    } else {
      out += c;
    }
  }
  out += '"';
  return out;
}

}  // namespace parley::gateway
