#include "cli/process/exit_code.h"

#include <utility>

namespace parley::cli {
namespace {

constexpr const char* kUsageReason = "USAGE";

}  // namespace

base::Error usage_error(std::string message) {
  return base::refused(base::Code::invalid_argument, kUsageReason, std::move(message));
}

ExitCode exit_code_of(const base::Error& error) {
  if (error.is_final()) {
    return ExitCode::refused;
  }
  if (error.reason == kUsageReason) {
    return ExitCode::usage;
  }
  switch (error.code) {
    case base::Code::unavailable:
    case base::Code::deadline_exceeded:
    case base::Code::aborted:
    case base::Code::cancelled:
      return ExitCode::unavailable;
    // With resource_exhausted, an error that names a field means that the request exceeds a limit. Without a
    // field, the cause may be temporary, such as overload, a rate limit or a full disk.
    case base::Code::resource_exhausted:
      return error.field.empty() ? ExitCode::unavailable : ExitCode::refused;
    default:
      return ExitCode::refused;
  }
}

}  // namespace parley::cli
