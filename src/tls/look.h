// A look at what a node shows everybody, over TLS if it speaks that. Nothing secret is said, so any
// certificate is taken. Owned by: nobody. Any thread, which it blocks.
#pragma once

#include <chrono>
#include <expected>
#include <string>

#include "base/address.h"

namespace parley::tls {

// The body of GET `path`, whatever the status. The error is for people: "nobody answers there".
[[nodiscard]] std::expected<std::string, std::string> look_at(const base::Address& node,
                                                              const std::string& path,
                                                              std::chrono::steady_clock::time_point deadline);

}  // namespace parley::tls
