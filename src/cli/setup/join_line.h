// The join line is the command that `parley cluster invite` prints for a new machine. Its one argument
// encodes a join token and everything else that the machine must know before it contacts the cluster. A
// length and a checksum show whether the line survived copying and pasting. Thread-safe.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/net/address.h"
#include "tls/join_token.h"

namespace parley::cli::setup {

struct JoinLine {
  base::Address inviter;  // The peer address of the node that accepts the token.
  tls::JoinToken token;
  base::NodeId node;  // The id that the new node takes.
  std::int64_t expires_unix_s = 0;
  std::uint16_t http_port = 0;    // The port on which the inviter listens for browsers.
  std::uint32_t cluster_tag = 0;  // A checksum of the id of the inviter's cluster (see cluster_tag_of()).
  bool operator==(const JoinLine&) const = default;
};

// Returns a checksum of the cluster id. It distinguishes a restored cluster from the original, which may have
// the same CA.
[[nodiscard]] std::uint32_t cluster_tag_of(std::string_view cluster_id);

// Returns the argument of --join.
[[nodiscard]] std::string encode_join_argument(const JoinLine& line);
// Accepts the argument or the whole line. Ignores letter case, and the white space, quotes and backslashes
// that terminals and mail programs add.
[[nodiscard]] std::expected<JoinLine, std::string> parse_join_line(std::string_view pasted);

}  // namespace parley::cli::setup
