// Inflates gzip data (RFC 1952) with a limit on the size of the result. Thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace parley::gateway {

enum class GunzipError : std::uint8_t { corrupt, too_large };

// Stops as soon as the result exceeds `max_bytes`, so the time and memory that it takes are bounded.
[[nodiscard]] std::expected<std::string, GunzipError> gunzip(std::string_view compressed,
                                                             std::size_t max_bytes);

}  // namespace parley::gateway
