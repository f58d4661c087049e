#include "tests/gateway/http_connection.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cstring>

namespace parley::test {
namespace {

std::string to_lower(std::string text) {
  std::ranges::transform(text, text.begin(),
                         [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; });
  return text;
}

}  // namespace

HttpConnection::HttpConnection(const std::string& host, std::uint16_t port, int receive_buffer_bytes)
    : fd_(socket(host.contains(':') ? AF_INET6 : AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)),
      host_header_((host.contains(':') ? "[" + host + "]" : host) + ":" + std::to_string(port)) {
  const timeval timeout{.tv_sec = 60, .tv_usec = 0};
  setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &timeout, sizeof timeout);
  setsockopt(fd_, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
  if (receive_buffer_bytes != 0) {
    setsockopt(fd_, SOL_SOCKET, SO_RCVBUF, &receive_buffer_bytes, sizeof receive_buffer_bytes);
  }
  const int on = 1;
  setsockopt(fd_, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  sockaddr_in ipv4{};
  ipv4.sin_family = AF_INET;
  ipv4.sin_port = htons(port);
  inet_pton(AF_INET, host.c_str(), &ipv4.sin_addr);
  sockaddr_in6 ipv6{};
  ipv6.sin6_family = AF_INET6;
  ipv6.sin6_port = htons(port);
  inet_pton(AF_INET6, host.c_str(), &ipv6.sin6_addr);
  const int failed = host.contains(':') ? connect(fd_, reinterpret_cast<const sockaddr*>(&ipv6), sizeof ipv6)
                                        : connect(fd_, reinterpret_cast<const sockaddr*>(&ipv4), sizeof ipv4);
  if (failed != 0) {
    close(std::exchange(fd_, -1));
  }
}

HttpConnection::~HttpConnection() {
  if (fd_ >= 0) {
    close(fd_);
  }
}

bool HttpConnection::send(std::string_view bytes) const {
  while (!bytes.empty()) {
    const auto sent = ::send(fd_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (sent <= 0) {
      return false;
    }
    bytes.remove_prefix(static_cast<std::size_t>(sent));
  }
  return true;
}

bool HttpConnection::request(std::string_view verb, std::string_view target, const Headers& headers,
                             std::string_view body) const {
  std::string text = std::string(verb) + " " + std::string(target) + " HTTP/1.1\r\n";
  if (std::ranges::find(headers, "Host", &std::pair<std::string, std::string>::first) == headers.end()) {
    text += "Host: " + host_header_ + "\r\n";
  }
  for (const auto& [name, value] : headers) {
    text += name + ": " + value + "\r\n";
  }
  if (!body.empty() || verb == "POST") {
    text += "Content-Length: " + std::to_string(body.size()) + "\r\n";
  }
  text += "\r\n";
  text += body;
  return send(text);
}

void HttpConnection::finish_sending() const { shutdown(fd_, SHUT_WR); }

bool HttpConnection::receive_more() {
  std::array<char, 16'384> received{};
  const auto size = recv(fd_, received.data(), received.size(), 0);
  if (size <= 0) {
    return false;
  }
  buffer_.append(received.data(), static_cast<std::size_t>(size));
  return true;
}

std::optional<std::string> HttpConnection::read_line() {
  auto end = buffer_.find("\r\n");
  while (end == std::string::npos) {
    if (!receive_more()) {
      return std::nullopt;
    }
    end = buffer_.find("\r\n");
  }
  std::string text = buffer_.substr(0, end);
  buffer_.erase(0, end + 2);
  return text;
}

std::optional<std::string> HttpConnection::read_exactly(std::size_t size_bytes) {
  while (buffer_.size() < size_bytes) {
    if (!receive_more()) {
      return std::nullopt;
    }
  }
  std::string bytes = buffer_.substr(0, size_bytes);
  buffer_.erase(0, size_bytes);
  return bytes;
}

std::optional<std::string> HttpConnection::read_chunk() {
  const auto size_text = read_line();
  std::size_t size_bytes = 0;
  if (!size_text ||
      std::from_chars(size_text->data(), size_text->data() + size_text->size(), size_bytes, 16).ec !=
          std::errc()) {
    return std::nullopt;
  }
  auto bytes = read_exactly(size_bytes);
  const auto end = read_line();
  return bytes && end && end->empty() ? bytes : std::nullopt;
}

std::optional<HttpReply> HttpConnection::read_reply_head() {
  const auto status_line = read_line();
  if (!status_line || !status_line->starts_with("HTTP/1.1 ") || status_line->size() < 12) {
    return std::nullopt;
  }
  HttpReply reply;
  std::from_chars(status_line->data() + 9, status_line->data() + 12, reply.status);
  for (auto field = read_line(); !field || !field->empty(); field = read_line()) {
    const auto colon = field ? field->find(": ") : std::string::npos;
    if (colon == std::string::npos) {
      return std::nullopt;
    }
    reply.headers[to_lower(field->substr(0, colon))] = field->substr(colon + 2);
  }
  is_chunked_ = reply.header("transfer-encoding") == "chunked";
  return reply;
}

std::optional<HttpReply> HttpConnection::read_reply(bool is_head) {
  auto response = read_reply_head();
  if (!response || is_head || response->status == 204 || response->status == 304 || response->status == 100) {
    return response;
  }
  if (response->header("transfer-encoding") == "chunked") {
    for (auto part = read_chunk(); !part || !part->empty(); part = read_chunk()) {
      if (!part) {
        return std::nullopt;
      }
      response->body += *part;
    }
    return response;
  }
  const std::string length = response->header("content-length");
  auto body = read_exactly(length.empty() ? 0 : std::stoul(length));
  if (!body) {
    return std::nullopt;
  }
  response->body = *std::move(body);
  return response;
}

std::optional<std::string> HttpConnection::read_body_part() {
  if (is_chunked_) {
    return read_chunk();
  }
  errno = 0;
  if (buffer_.empty() && !receive_more() && errno == EAGAIN) {
    return std::nullopt;  // The read timed out, so the body has not ended.
  }
  return std::exchange(buffer_, {});
}

std::optional<Envelope> HttpConnection::read_envelope() {
  const auto buffer_at_least = [this](std::size_t size_bytes) {
    while (stream_bytes_.size() < size_bytes) {
      const auto more = read_body_part();
      if (!more || more->empty()) {
        return false;
      }
      stream_bytes_ += *more;
    }
    return true;
  };
  if (!buffer_at_least(5)) {
    return std::nullopt;
  }
  std::size_t size_bytes = 0;
  for (std::size_t i = 1; i < 5; ++i) {
    size_bytes = (size_bytes << 8U) | static_cast<unsigned char>(stream_bytes_[i]);
  }
  if (!buffer_at_least(5 + size_bytes)) {
    return std::nullopt;
  }
  Envelope result{static_cast<std::uint8_t>(stream_bytes_[0]), stream_bytes_.substr(5, size_bytes)};
  stream_bytes_.erase(0, 5 + size_bytes);
  return result;
}

bool HttpConnection::is_end_of_body() {
  if (!stream_bytes_.empty()) {
    return false;
  }
  const auto last = read_body_part();
  return last && last->empty();
}

bool HttpConnection::is_closed_by_peer() const {
  std::array<char, 4'096> received{};
  ssize_t size = 1;
  while (size > 0) {
    size = recv(fd_, received.data(), received.size(), 0);
  }
  return size == 0 || (errno != EAGAIN && errno != EWOULDBLOCK);
}

HttpReply HttpConnection::round_trip(std::string_view verb, std::string_view target, const Headers& headers,
                                     std::string_view body) {
  if (!request(verb, target, headers, body)) {
    return {};
  }
  return read_reply(verb == "HEAD").value_or(HttpReply{});
}

std::string as_envelope(std::string_view message, std::uint8_t flags) {
  std::string bytes(1, static_cast<char>(flags));
  for (const unsigned shift : {24U, 16U, 8U, 0U}) {
    bytes.push_back(static_cast<char>((message.size() >> shift) & 0xffU));
  }
  return bytes.append(message);
}

}  // namespace parley::test
