// Error describes why an operation failed, and whether a failed write may still take effect.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "base/ids.h"

namespace parley::base {

// The canonical gRPC status codes, with their standard numbers.
enum class Code : std::uint8_t {
  ok = 0,
  cancelled = 1,
  unknown = 2,
  invalid_argument = 3,
  deadline_exceeded = 4,
  not_found = 5,
  already_exists = 6,
  permission_denied = 7,
  resource_exhausted = 8,
  failed_precondition = 9,
  aborted = 10,
  out_of_range = 11,
  unimplemented = 12,
  internal = 13,
  unavailable = 14,
  data_loss = 15,
  unauthenticated = 16,
};

// The outcome of a write that returned an error. `refused` means that this attempt had no effect. `unknown`
// means that the write may have taken effect or may still do so; the client should retry with the same
// request id.
enum class Outcome : std::uint8_t { refused = 1, unknown = 2 };

// A problem of the node itself that made a request fail, so that a retry at another node may succeed. The
// enum is used only inside the node. A client sees the problem as the error's `reason`, which is the
// enumerator's name in upper case.
enum class NodeProblem : std::uint8_t { none, state_failed, state_unreadable, no_leader, shutting_down };

// Corresponds to ErrorInfo in the public API, together with the status code and message.
struct Error {
  Code code = Code::internal;
  Outcome outcome = Outcome::refused;
  std::string message;  // For people. Says what was wrong and what is allowed.
  std::string reason;   // A stable identifier for programs, in UPPER_SNAKE_CASE.
  std::string field;
  std::string limit;
  std::vector<std::uint64_t> message_ids;
  std::uint32_t retry_after_ms = 0;
  std::int64_t server_time_unix_ms = 0;  // Zero if not set.
  // If set, the log entry at this position decided the error, and the error is final for this request id.
  Position position;
  NodeProblem node_problem = NodeProblem::none;

  [[nodiscard]] bool is_final() const { return !position.is_none(); }
  bool operator==(const Error&) const = default;
};

template <class T>
using Result = std::expected<T, Error>;

// These functions build an Error with Outcome::refused and Outcome::unknown, respectively.
[[nodiscard]] Error refused(Code code, std::string reason, std::string message);
[[nodiscard]] Error outcome_unknown(Code code, std::string reason, std::string message);
// These overloads build an UNAVAILABLE error whose reason names the node's problem.
[[nodiscard]] Error refused(NodeProblem node_problem, std::string message);
[[nodiscard]] Error outcome_unknown(NodeProblem node_problem, std::string message);

// Returns the code's name, such as "NOT_FOUND". An undefined code is shown by number, such as "CODE_17".
[[nodiscard]] std::string to_string(Code code);

}  // namespace parley::base
