// Functions that connect to a server, or wait until a socket is ready for I/O. Each function blocks, at most
// until its deadline. They are therefore meant for code such as CLI commands and health checks, never for a
// running node's network thread. Thread-safe.
#pragma once

#include <chrono>
#include <expected>
#include <string>

#include "base/net/address.h"
#include "base/os/file_descriptor.h"

namespace parley::base {

// Tries the host's IP addresses in order, each for at most `timeout_per_address`, until one accepts. Returns
// a non-blocking socket. The error is a message for the user.
[[nodiscard]] std::expected<FileDescriptor, std::string> connect_to_host(
    const Address& address, std::chrono::steady_clock::time_point deadline,
    std::chrono::milliseconds timeout_per_address = std::chrono::seconds(3));

// Waits until poll() reports one of `events`, or an error, for the socket. Returns false at the deadline.
[[nodiscard]] bool wait_for_socket(const FileDescriptor& socket, short events,
                                   std::chrono::steady_clock::time_point deadline);

}  // namespace parley::base
