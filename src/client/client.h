// Client calls Parley's API on a cluster, with failover. When an attempt fails, the call is retried with
// the same request id, preferably at another server, until it succeeds, fails for good or times out.
//
// A write ends as Done, Refused or Unknown (client/write_outcome.h). A read returns a response or an Error.
// Some writes have no request id, so a retry may take effect again. For LogIn, that opens a second session,
// which is harmless. For the other methods, see CallOptions::retries_unknown_outcome.
//
// Thread-safe. Every call blocks its caller. A Client must outlive the Watch objects that use it.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <vector>

#include "base/error.h"
#include "base/net/address.h"
#include "client/request_id_generator.h"
#include "client/server_picker.h"
#include "client/write_outcome.h"
#include "parley/v1/api.pb.h"
#include "tls/types.h"

namespace parley::client {

struct ClientOptions {
  std::vector<base::Address> servers;         // Must not be empty.
  std::string token;                          // Empty if not logged in.
  std::chrono::milliseconds timeout{10'000};  // For a whole call, including all retries.
  // The timeout of a call's first attempt. It doubles with each of the first five retries. The default is
  // longer than the 2.6 s that a node may need to refuse a write for lack of a leader: 600 ms to notice the
  // loss, plus base::kNoLeaderTimeout_ms. A write that the node has not sent to any leader therefore gets
  // this definite refusal, instead of timing out with an unknown outcome.
  std::chrono::milliseconds attempt_timeout{4'000};
  std::chrono::milliseconds connect_timeout{1'000};
  std::chrono::milliseconds keepalive_interval{2'000};
  std::chrono::milliseconds keepalive_timeout{1'500};
  SkipTimes skip_times;
  RequestIdGenerator::Clock unix_ms;        // If empty, the system clock is used.
  std::optional<std::size_t> first_server;  // The index in `servers` to try first. Random if unset.
  std::optional<tls::Trust> tls;            // If unset, connections are not encrypted.
};

// Describes a failed attempt to CallOptions::on_retry.
struct RetryInfo {
  std::string server;  // The server at which the attempt failed.
  base::Error error;   // For a write, `error.outcome` covers all attempts so far.
  int attempts = 0;    // The number of attempts so far.
};

struct CallOptions {
  std::optional<std::chrono::milliseconds> timeout;  // Overrides ClientOptions::timeout.
  std::stop_token stop;                              // Cancels the call.
  // Runs on the calling thread whenever an attempt needs a retry, even if no time is left for the retry.
  std::function<void(const RetryInfo&)> on_retry;
  // If set, the call fails before its timeout once no server has been reachable for this long. A server
  // counts as unreachable if it refuses connections, or if its address is not a client port of this cluster
  // (see client/foreign_servers.h). A write whose outcome is unknown keeps retrying regardless.
  std::optional<std::chrono::milliseconds> unreachable_timeout;
  bool previously_unknown = false;  // Set this if an earlier call with the same request id ended as Unknown.
  // If false, a write is not retried after a failed attempt that may have taken effect, and ends as Unknown.
  // Use this for a method without a request id if repeating the write would do harm.
  bool retries_unknown_outcome = true;
};

class Client {
 public:
  explicit Client(ClientOptions options);
  ~Client();
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;

  void set_token(std::string token);
  [[nodiscard]] std::string token() const;
  // Returns the cluster id from the first read response with an `as_of` field, or an empty string before
  // that. The id is pinned: a later read whose `as_of` names another cluster fails with FAILED_PRECONDITION
  // and the reason OTHER_CLUSTER.
  [[nodiscard]] std::string cluster_id() const;
  [[nodiscard]] std::size_t server_count() const;

  // write() and read() call any unary method of the API. The type of `request` selects the method. write()
  // generates a request id if `request` has the field `request_id` and that field is empty.
  template <class Response>
  WriteOutcome<Response> write(auto request, const CallOptions& call = {}) {
    Response response;
    const UntypedOutcome outcome = write_into(response, request, call);
    return with_response(outcome, std::move(response));
  }
  template <class Response>
  base::Result<Response> read(const google::protobuf::Message& request, const CallOptions& call = {}) {
    Response response;
    if (auto error = read_into(response, request, call)) {
      return std::unexpected(*std::move(error));
    }
    return response;
  }
  // Like write() and read(), for callers that know the message types only at run time.
  UntypedOutcome write_into(google::protobuf::Message& response, google::protobuf::Message& request,
                            const CallOptions& call);
  std::optional<base::Error> read_into(google::protobuf::Message& response,
                                       const google::protobuf::Message& request, const CallOptions& call);

  // Shorthands for the most common methods.
  WriteOutcome<v1::CreateAccountResponse> create_account(v1::CreateAccountRequest, const CallOptions& = {});
  WriteOutcome<v1::LogInResponse> log_in(v1::LogInRequest, const CallOptions& = {});
  WriteOutcome<v1::LogOutResponse> log_out(v1::LogOutRequest, const CallOptions& = {});
  WriteOutcome<v1::ChangePasswordResponse> change_password(v1::ChangePasswordRequest,
                                                           const CallOptions& = {});
  WriteOutcome<v1::DeleteAccountResponse> delete_account(v1::DeleteAccountRequest, const CallOptions& = {});
  WriteOutcome<v1::SendMessageResponse> send_message(v1::SendMessageRequest, const CallOptions& = {});
  WriteOutcome<v1::MarkReadResponse> mark_read(v1::MarkReadRequest, const CallOptions& = {});
  WriteOutcome<v1::DeleteMessagesResponse> delete_messages(v1::DeleteMessagesRequest,
                                                           const CallOptions& = {});
  base::Result<v1::GetAccountResponse> get_account(const v1::GetAccountRequest&, const CallOptions& = {});
  base::Result<v1::ListAccountsResponse> list_accounts(const v1::ListAccountsRequest&,
                                                       const CallOptions& = {});
  base::Result<v1::ListMessagesResponse> list_messages(const v1::ListMessagesRequest&,
                                                       const CallOptions& = {});
  base::Result<v1::ListConversationsResponse> list_conversations(const v1::ListConversationsRequest&,
                                                                 const CallOptions& = {});
  base::Result<v1::GetUnreadCountsResponse> get_unread_counts(const v1::GetUnreadCountsRequest&,
                                                              const CallOptions& = {});
  base::Result<v1::GetStatusResponse> get_status(const v1::GetStatusRequest&, const CallOptions& = {});

  // Exposed for Watch, which shares this client's connections and token.
  class Impl;
  [[nodiscard]] Impl& impl() { return *impl_; }

 private:
  std::unique_ptr<Impl> impl_;
};

}  // namespace parley::client
