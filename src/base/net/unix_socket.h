// Listens on and connects to Unix domain sockets, even if their path is too long for a socket address. Both
// functions return a non-blocking socket that the caller must close, or an errno value.
#pragma once

#include <expected>
#include <string>

namespace parley::base {

// The admin socket in a node's data folder. parleyd listens on it, and `parley cluster` connects to it.
inline constexpr const char* kAdminSocketName = "admin.sock";

// Creates a socket that only the current user can connect to. An existing socket of that name is replaced, so
// the caller must ensure that no other process is using the folder.
[[nodiscard]] std::expected<int, int> listen_on_unix_socket(const std::string& folder,
                                                            const std::string& name);
[[nodiscard]] std::expected<int, int> connect_to_unix_socket(const std::string& folder,
                                                             const std::string& name);

}  // namespace parley::base
