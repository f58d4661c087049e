// Fetches a public HTTP resource from a node, such as /readyz. The request contains no secret, so any
// certificate is accepted. The calls block.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <string>

#include "base/net/address.h"
#include "base/net/web_address.h"
#include "base/os/file_descriptor.h"

namespace parley::http_client {

// Returns the body of the response to GET `path`, whatever the HTTP status. Tries TLS first, and plaintext if
// the handshake fails. Stops reading after 1 MiB. If the connection closes after the headers, returns the
// part of the body that has arrived. The error is a message for the user.
[[nodiscard]] std::expected<std::string, std::string> get(const base::Address& node, const std::string& path,
                                                          std::chrono::steady_clock::time_point deadline);

// The reason why get_status() has received no HTTP status.
enum class NoStatus : std::uint8_t {
  timed_out,
  // The TLS handshake failed, the server closed the connection, or the response was not HTTP.
  connection_failed,
};

// Sends GET `path` on `socket`, which must be connected to `server`, and returns the HTTP status. `path` is
// relative to the path of `server`.
[[nodiscard]] std::expected<unsigned, NoStatus> get_status(const base::FileDescriptor& socket,
                                                           const base::WebAddress& server,
                                                           const std::string& path,
                                                           std::chrono::steady_clock::time_point deadline);

}  // namespace parley::http_client
