// AdminClient sends an operator's requests to the node on this machine, over the admin socket in the node's
// data folder. No token is needed, because any process that can open the socket counts as the operator.
// Each call blocks. Several threads may make calls at once.
//
// Unlike Client, AdminClient never retries a call that may have taken effect. It retries a refused unary
// call, for at most half of the call's timeout, in two cases:
// - The node is not part of a cluster yet. These retries last for at most 5 seconds.
// - There is no leader, and `waits_for_leader` is set.
#pragma once

#include <chrono>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>

#include "base/error.h"
#include "client/attempt_error.h"
#include "client/write_outcome.h"
#include "parley/v1/api.pb.h"

namespace parley::client {

struct AdminCallOptions {
  std::chrono::milliseconds timeout{10'000};
  std::stop_token stop;  // Cancels the call.
  // If true, a call that is refused because there is no leader is retried for up to half of `timeout`.
  bool waits_for_leader = false;
  bool previously_unknown = false;  // Set this if an earlier write with the same request id ended as Unknown.
};

class AdminClient {
 public:
  // Connects to the admin socket in `data_folder`. Returns errno on failure.
  [[nodiscard]] static std::expected<AdminClient, int> connect(const std::string& data_folder);
  ~AdminClient();
  AdminClient(AdminClient&&) noexcept;
  AdminClient& operator=(AdminClient&&) noexcept;

  // Calls the write method that the type of `request` selects. If the method takes a request id and `request`
  // has none, generates an id. If the node rejects that id because this machine's clock is wrong, retries
  // once with a new id. An Unknown result contains the request id, if the method takes one, and the caller
  // can retry safely with that id. For an admin operation, use run_operation() instead.
  template <class Response>
  WriteOutcome<Response> write(auto request, const AdminCallOptions& call) {
    Response response;
    const UntypedOutcome outcome = write_into(response, request, call);
    return with_response(outcome, std::move(response));
  }
  // Runs an admin operation, such as adding a node. The cluster does not store the results of admin
  // operations, so they get no request id, and a retry would run as a new operation.
  template <class Response>
  WriteOutcome<Response> run_operation(const google::protobuf::Message& request,
                                       const AdminCallOptions& call) {
    auto result = read<Response>(request, call);
    if (result) {
      return Done<Response>{*std::move(result)};
    }
    if (result.error().outcome == base::Outcome::refused) {
      return Refused{result.error()};
    }
    return Unknown{.error = result.error(), .request_id = {}};
  }
  // Calls any unary method, and returns its response or its error.
  template <class Response>
  base::Result<Response> read(const google::protobuf::Message& request, const AdminCallOptions& call) {
    Response response;
    if (auto failure = invoke(request, response, call, std::chrono::steady_clock::now())) {
      return std::unexpected(std::move(failure->error));
    }
    return response;
  }
  base::Result<v1::GetStatusResponse> status(const AdminCallOptions& call);
  // Streams a backup and passes each piece to `on_piece`. The stream has no deadline. Instead, the node's
  // status is requested every second, and the backup fails if such a request gets no response within
  // `call.timeout`. An error from `on_piece` cancels the backup and is returned.
  base::Result<void> back_up(const AdminCallOptions& call,
                             const std::function<base::Result<void>(const v1::BackupResponse&)>& on_piece);

 private:
  UntypedOutcome write_into(google::protobuf::Message& response, google::protobuf::Message& request,
                            const AdminCallOptions& call);
  // Makes a unary call, with the retries that the top of this file describes. `call.timeout` is measured from
  // `began`. Returns nullopt on success.
  std::optional<AttemptError> invoke(const google::protobuf::Message& request,
                                     google::protobuf::Message& response, const AdminCallOptions& call,
                                     std::chrono::steady_clock::time_point began);

  struct Transport;
  explicit AdminClient(std::unique_ptr<Transport> transport);
  std::unique_ptr<Transport> transport_;
};

}  // namespace parley::client
