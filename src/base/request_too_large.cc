#include "base/request_too_large.h"

#include <string>

#include "base/limits.h"

namespace parley::base {

Error request_too_large(std::optional<std::size_t> size_bytes) {
  const std::string count = size_bytes ? std::to_string(*size_bytes) : "too many";
  const std::string max_bytes_text = std::to_string(kMaxRequestBytes);
  auto error =
      refused(Code::invalid_argument, "REQUEST_TOO_LARGE",
              "The request has " + count + " bytes; at most " + max_bytes_text + " (1 MiB) are allowed.");
  error.limit = max_bytes_text + " bytes";
  return error;
}

}  // namespace parley::base
