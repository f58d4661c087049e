#include "cli/setup/join_line.h"

#include <fmt/format.h>

#include "base/crc32c.h"
#include "base/hex.h"
#include "base/text/ascii.h"
#include "base/text/ascii_case.h"

namespace parley::cli::setup {
namespace {

// The argument of `parley setup --join` starts with this prefix, whose digit is the version of the format.
// Three parts follow in hexadecimal: the length of the body, the body (the encoded JoinLine), and the body's
// checksum.
constexpr std::string_view kArgumentPrefix = "join1x";
constexpr std::size_t kLengthBytes = 2;
constexpr std::size_t kChecksumBytes = 4;

void append_number(std::string& bytes, std::uint64_t number, std::size_t size_bytes) {
  for (std::size_t byte = 0; byte < size_bytes; ++byte) {
    bytes.push_back(static_cast<char>(number >> (8 * byte)));
  }
}

// Removes up to `size_bytes` from the front of `bytes`, and returns them.
std::string take_bytes(std::string& bytes, std::size_t size_bytes) {
  std::string taken = bytes.substr(0, size_bytes);
  bytes.erase(0, size_bytes);
  return taken;
}

std::uint32_t take_number(std::string& bytes, std::size_t size_bytes) {
  std::uint32_t number = 0;
  const std::string taken = take_bytes(bytes, size_bytes);
  for (std::size_t byte = 0; byte < taken.size(); ++byte) {
    number |= std::uint32_t{static_cast<unsigned char>(taken[byte])} << (8 * byte);
  }
  return number;
}

std::unexpected<std::string> damaged_line(std::string_view problem) {
  return std::unexpected(
      fmt::format("{}; copy the whole line that `parley cluster invite` printed", problem));
}

// Returns the body that `digits` encode, after checking its length and checksum.
std::expected<std::string, std::string> checked_body(std::string_view digits) {
  constexpr std::string_view kMistyped = "the join line contains a wrong, missing or extra character";
  if (digits.size() < 2 * kLengthBytes) {
    return damaged_line("the join line is cut off near its beginning");
  }
  std::string header = base::from_hex(digits.substr(0, 2 * kLengthBytes)).value_or("");
  const std::size_t body_bytes = take_number(header, kLengthBytes);
  const std::size_t needed_digits = 2 * (kLengthBytes + body_bytes + kChecksumBytes);
  if (digits.size() < needed_digits) {
    return damaged_line(fmt::format(
        "the join line is cut off, perhaps at a line break: its code has only {} of {} characters",
        kArgumentPrefix.size() + digits.size(), kArgumentPrefix.size() + needed_digits));
  }
  // Ignore any text after the checksum, such as a shell prompt that was copied with the line.
  std::string bytes = base::from_hex(digits.substr(0, needed_digits)).value_or("");
  bytes.erase(0, kLengthBytes);
  std::string body = take_bytes(bytes, body_bytes);
  if (body.empty() || take_number(bytes, kChecksumBytes) != base::crc32c(body)) {
    return damaged_line(kMistyped);
  }
  return body;
}

}  // namespace

std::uint32_t cluster_tag_of(std::string_view cluster_id) { return base::crc32c(cluster_id); }

std::string encode_join_argument(const JoinLine& line) {
  std::string body = line.token.fingerprint + line.token.secret;
  append_number(body, line.node.value(), 4);
  append_number(body, static_cast<std::uint64_t>(line.expires_unix_s), 4);
  append_number(body, line.http_port, 2);
  append_number(body, line.cluster_tag, 4);
  body += base::to_string(line.inviter);
  std::string bytes;
  append_number(bytes, body.size(), kLengthBytes);
  bytes += body;
  append_number(bytes, base::crc32c(body), kChecksumBytes);
  return std::string(kArgumentPrefix) + base::to_hex(bytes);
}

std::expected<JoinLine, std::string> parse_join_line(std::string_view pasted) {
  std::string text;
  for (const char c : pasted) {
    if (base::is_ascii_alphanumeric(c)) {
      text.push_back(base::to_lower_ascii(c));
    }
  }
  const std::size_t start = text.find(kArgumentPrefix);
  if (start == std::string::npos) {
    if (tls::parse_join_token(pasted)) {
      return std::unexpected(
          "this is a join token from `parley cluster code`, which only `parley cluster join-tls` accepts; "
          "run `parley cluster invite` on a member to get a join line");
    }
    return damaged_line(fmt::format("this is not a join line, whose code begins with {}", kArgumentPrefix));
  }
  auto body = checked_body(std::string_view(text).substr(start + kArgumentPrefix.size()));
  if (!body) {
    return std::unexpected(body.error());
  }
  JoinLine line;
  line.token.fingerprint = take_bytes(*body, tls::kJoinTokenHalfBytes);
  line.token.secret = take_bytes(*body, tls::kJoinTokenHalfBytes);
  line.node = base::NodeId(take_number(*body, 4));
  line.expires_unix_s = take_number(*body, 4);
  line.http_port = static_cast<std::uint16_t>(take_number(*body, 2));
  line.cluster_tag = take_number(*body, 4);
  const auto inviter = base::parse_address(*body);
  if (!inviter) {
    return damaged_line("the join line names no valid address");
  }
  line.inviter = *inviter;
  return line;
}

}  // namespace parley::cli::setup
