// Converts between base::Error and the serialized error details that clients receive.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"

namespace parley::service {

// Returns a serialized parley.v1.ErrorInfo.
[[nodiscard]] std::string encode_error_info(const base::Error& error);

// Returns a serialized google.rpc.Status with the ErrorInfo in its details. This is the value of gRPC's
// `grpc-status-details-bin` trailer.
[[nodiscard]] std::string encode_status_details(const base::Error& error);

// The inverse of encode_status_details(), for untrusted bytes. Returns nullopt if they contain no valid
// ErrorInfo.
[[nodiscard]] std::optional<base::Error> decode_status_details(std::string_view bytes);

}  // namespace parley::service
