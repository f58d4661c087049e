#include "client/grpc_error.h"

#include <google/protobuf/util/time_util.h>

#include <optional>
#include <string>
#include <string_view>

#include "parley/internal/v1/rpc_status.pb.h"
#include "parley/v1/api.pb.h"

namespace parley::client {
namespace {

std::optional<v1::ErrorInfo> find_error_info(const std::string& details) {
  internal::v1::RpcStatus status;
  if (details.empty() || !status.ParseFromString(details)) {
    return std::nullopt;
  }
  for (const auto& detail : status.details()) {
    v1::ErrorInfo info;
    if (detail.Is<v1::ErrorInfo>() && detail.UnpackTo(&info)) {
      return info;
    }
  }
  return std::nullopt;
}

base::Code to_code(grpc::StatusCode code) {
  const int number = static_cast<int>(code);
  return number >= 0 && number <= 16 ? static_cast<base::Code>(number) : base::Code::unknown;
}

// A node of another cluster rejects the client's token with this reason, without executing the request. The
// client then treats that node as a foreign server (see client/foreign_servers.h). Every node rejects a
// damaged token with the same reason, so a client with a damaged token treats all servers as foreign.
constexpr const char* kForeignTokenReason = "TOKEN_MALFORMED";

// Returns true if the server has no such method, as on a peer port. gRPC then returns UNIMPLEMENTED with no
// message and no details, and no handler has seen the request. Two other errors have the same code and must
// not match:
// - An error from a node's own code. It has an ErrorInfo in its details.
// - The error that the local gRPC library reports if it cannot parse a response. It has a message. In that
//   case the write may have been done.
bool is_unknown_method(const grpc::Status& status) {
  return status.error_code() == grpc::StatusCode::UNIMPLEMENTED && status.error_message().empty() &&
         status.error_details().empty();
}

// gRPC's message for a response whose HTTP status is not 200 begins with this text, and ends with that
// status.
constexpr std::string_view kHttpStatusPrefix = "Received http2 header with status: ";

// Explains a response whose HTTP status, `status`, is not 200. A node responds to this client's calls with
// 200 even if they fail, so another server must have sent the response.
std::string explain_http_status(const std::string& server, std::string_view status) {
  const bool is_gateway_error = status == "502" || status == "503" || status == "504";
  return server + " responded with HTTP status " + std::string(status) +
         (is_gateway_error ? "; it is probably a reverse proxy that found no working node"
                           : "; it is probably a web server or a reverse proxy that does not forward gRPC, "
                             "so connect to a node's client port instead");
}

}  // namespace

AttemptError to_attempt_error(const grpc::Status& status, const std::string& server) {
  if (is_unknown_method(status)) {
    return {.error = base::refused(base::Code::unimplemented, kNoClientPortReason,
                                   server + " does not serve clients; if this is a node's peer port, use its "
                                            "client port instead (default 7700)"),
            .delivery = Delivery::answered,
            .is_foreign = true};
  }
  AttemptError attempt;
  base::Error& error = attempt.error;
  error.code = to_code(status.error_code());
  error.message = status.error_message();
  const auto info = find_error_info(status.error_details());
  if (!info) {
    error.outcome = base::Outcome::unknown;
    if (error.code == base::Code::deadline_exceeded) {
      error.message = "no response arrived";  // gRPC's message only repeats the name of the code.
    } else if (error.message.starts_with(kHttpStatusPrefix)) {
      error.message = explain_http_status(server, error.message.substr(kHttpStatusPrefix.size()));
    } else if (error.message.empty()) {
      error.message = base::to_string(error.code) + " (no details given)";
    }
    return attempt;
  }
  attempt.delivery = Delivery::answered;
  attempt.is_foreign = info->reason() == kForeignTokenReason;
  error.outcome = info->outcome() == v1::OUTCOME_REFUSED ? base::Outcome::refused : base::Outcome::unknown;
  error.reason = info->reason();
  error.field = info->field();
  error.limit = info->limit();
  error.message_ids.assign(info->message_ids().begin(), info->message_ids().end());
  error.retry_after_ms = info->retry_after_ms();
  if (info->has_server_time()) {
    error.server_time_unix_ms =
        google::protobuf::util::TimeUtil::TimestampToMilliseconds(info->server_time());
  }
  error.position = base::Position(info->position());
  return attempt;
}

}  // namespace parley::client
