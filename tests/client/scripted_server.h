// ScriptedServer is a fake node for client tests: a real gRPC server on loopback, whose methods run handlers
// that the test supplies. A handler can respond, return an error or hang. Handlers run on gRPC's threads.
#pragma once

#include <grpcpp/server.h>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "base/net/address.h"
#include "parley/v1/api.grpc.pb.h"

namespace parley::testing {

template <class Request, class Response>
using Handler = std::function<grpc::Status(grpc::ServerContext&, const Request&, Response&)>;

// The handler of each method. A method without a handler returns UNIMPLEMENTED.
struct Script {
  Handler<v1::CreateAccountRequest, v1::CreateAccountResponse> create_account;
  Handler<v1::LogInRequest, v1::LogInResponse> log_in;
  Handler<v1::LogOutRequest, v1::LogOutResponse> log_out;
  Handler<v1::ChangePasswordRequest, v1::ChangePasswordResponse> change_password;
  Handler<v1::DeleteAccountRequest, v1::DeleteAccountResponse> delete_account;
  Handler<v1::GetAccountRequest, v1::GetAccountResponse> get_account;
  Handler<v1::ListAccountsRequest, v1::ListAccountsResponse> list_accounts;
  Handler<v1::SendMessageRequest, v1::SendMessageResponse> send_message;
  Handler<v1::ListMessagesRequest, v1::ListMessagesResponse> list_messages;
  Handler<v1::MarkReadRequest, v1::MarkReadResponse> mark_read;
  Handler<v1::DeleteMessagesRequest, v1::DeleteMessagesResponse> delete_messages;
  Handler<v1::GetUnreadCountsRequest, v1::GetUnreadCountsResponse> get_unread_counts;
  Handler<v1::GetStatusRequest, v1::GetStatusResponse> get_status;
  Handler<v1::WatchRequest, grpc::ServerWriter<v1::WatchResponse>> watch;
};

class ScriptedServer {
 public:
  // Port 0 picks a free port.
  explicit ScriptedServer(Script script, std::uint16_t port = 0);
  ~ScriptedServer();
  ScriptedServer(const ScriptedServer&) = delete;
  ScriptedServer& operator=(const ScriptedServer&) = delete;

  [[nodiscard]] base::Address address() const;

 private:
  class Services;
  std::unique_ptr<Services> services_;
  int port_ = 0;
  std::unique_ptr<grpc::Server> server_;
};

// These build an error status that carries an ErrorInfo, like the errors of a real node.
[[nodiscard]] grpc::Status error_status(grpc::StatusCode code, const std::string& message,
                                        const v1::ErrorInfo& info);
[[nodiscard]] grpc::Status refused_status(grpc::StatusCode code, const std::string& message,
                                          std::uint64_t position = 0);
[[nodiscard]] grpc::Status unknown_status(grpc::StatusCode code, const std::string& message);

// Returns a loopback address on which nothing is listening at the moment. The port is not reserved.
[[nodiscard]] base::Address dead_address();

}  // namespace parley::testing
