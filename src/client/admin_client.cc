#include "client/admin_client.h"

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/create_channel_posix.h>

#include <algorithm>
#include <optional>
#include <thread>
#include <utility>

#include "base/net/unix_socket.h"
#include "base/threads/interruptible_sleep.h"
#include "client/connection.h"
#include "client/grpc_error.h"
#include "client/request_id_field.h"
#include "client/unary_call.h"
#include "client/write_outcome_tracker.h"
#include "parley/v1/api.grpc.pb.h"

namespace parley::client {
namespace {

// The longest time for which a call is retried while the node has not bootstrapped. A node opens its admin
// socket before it bootstraps, so a script that has just started the node can call too early.
constexpr std::chrono::milliseconds kMaxBootstrapWait{5'000};
constexpr std::chrono::milliseconds kAdminRetryPause{50};

// Returns how long to keep retrying after `error`, measured from the start of the call. At least half of the
// timeout is left for the last attempt. An attempt with little time left could time out, and the outcome of a
// write would then be unknown.
std::chrono::milliseconds retry_period(const base::Error& error, const AdminCallOptions& call) {
  if (error.reason == "NOT_FOUNDED") {
    return std::min(kMaxBootstrapWait, call.timeout / 2);
  }
  if (call.waits_for_leader && error.reason == "NO_LEADER" && error.outcome == base::Outcome::refused) {
    return call.timeout / 2;
  }
  return {};
}

}  // namespace

struct AdminClient::Transport {
  std::shared_ptr<grpc::Channel> channel;
  std::unique_ptr<v1::ClusterService::Stub> cluster;
};

std::expected<AdminClient, int> AdminClient::connect(const std::string& data_folder) {
  const auto socket = base::connect_to_unix_socket(data_folder, base::kAdminSocketName);
  if (!socket) {
    return std::unexpected(socket.error());
  }
  auto transport = std::make_unique<Transport>();
  grpc::ChannelArguments arguments;
  arguments.SetUserAgentPrefix("parley");
  transport->channel = grpc::CreateCustomInsecureChannelFromFd("parley.admin", *socket, arguments);
  transport->cluster = v1::ClusterService::NewStub(transport->channel);
  return AdminClient(std::move(transport));
}

AdminClient::AdminClient(std::unique_ptr<Transport> transport) : transport_(std::move(transport)) {}
AdminClient::~AdminClient() = default;
AdminClient::AdminClient(AdminClient&&) noexcept = default;
AdminClient& AdminClient::operator=(AdminClient&&) noexcept = default;

UntypedOutcome AdminClient::write_into(google::protobuf::Message& response,
                                       google::protobuf::Message& request, const AdminCallOptions& call) {
  const auto began = std::chrono::steady_clock::now();
  RequestIdGenerator generator({});
  RequestIdField request_id(request, generator);
  WriteOutcomeTracker tracker(call.previously_unknown, request_id.generated_unix_ms());
  while (const auto failure = invoke(request, response, call, began)) {
    const RetryDecision next = request_id.is_taken_by_another_request(failure->error)
                                   ? tracker.on_request_id_reused(failure->error)
                                   : tracker.on_error(*failure);
    // If this machine's clock is far from the cluster's time, the node rejects the request id, which contains
    // a time. The tracker can then ask for a new id. It does so at most once, so this loop ends.
    if (next != RetryDecision::retry_with_new_id) {
      if (tracker.is_unknown()) {
        return Unknown{.error = tracker.error(), .request_id = request_id.value()};
      }
      return Refused{tracker.error()};
    }
    generator.set_server_time(failure->error.server_time_unix_ms);
    request_id.generate();
  }
  return {};
}

std::optional<AttemptError> AdminClient::invoke(const google::protobuf::Message& request,
                                                google::protobuf::Message& response,
                                                const AdminCallOptions& call,
                                                std::chrono::steady_clock::time_point began) {
  while (true) {
    grpc::ClientContext context;
    context.set_deadline(to_grpc_deadline(began + call.timeout));
    const std::stop_callback cancel_on_stop(call.stop, [&context] { context.TryCancel(); });
    const grpc::Status status = call_unary(transport_->channel, context, request, response);
    if (status.ok()) {
      return std::nullopt;
    }
    AttemptError failure = to_attempt_error(status, "the node");
    if (failure.error.code == base::Code::deadline_exceeded && failure.delivery != Delivery::answered) {
      failure.error.message =
          "the node on this machine did not respond; check whether its process hangs, or raise --timeout";
    }
    if (std::chrono::steady_clock::now() + kAdminRetryPause > began + retry_period(failure.error, call) ||
        !base::sleep_unless_stopped(kAdminRetryPause, call.stop)) {
      return failure;
    }
  }
}

base::Result<v1::GetStatusResponse> AdminClient::status(const AdminCallOptions& call) {
  return read<v1::GetStatusResponse>(v1::GetStatusRequest(), call);
}

base::Result<void> AdminClient::back_up(
    const AdminCallOptions& call,
    const std::function<base::Result<void>(const v1::BackupResponse&)>& on_piece) {
  grpc::ClientContext context;
  const std::stop_callback cancel_on_stop(call.stop, [&context] { context.TryCancel(); });
  std::optional<base::Error> watchdog_error;
  // The watchdog cancels the backup if the node stops responding to status requests.
  std::jthread watchdog([&](const std::stop_token& watchdog_stop) {
    while (!watchdog_error && base::sleep_unless_stopped(std::chrono::seconds(1), watchdog_stop)) {
      if (const auto probe_result = status({.timeout = call.timeout, .stop = watchdog_stop});
          !probe_result && probe_result.error().code == base::Code::deadline_exceeded) {
        watchdog_error = probe_result.error();
        context.TryCancel();
      }
    }
  });
  const auto pieces = transport_->cluster->Backup(&context, {});
  base::Result<void> sink_result;
  for (v1::BackupResponse piece; sink_result && pieces->Read(&piece);) {
    sink_result = on_piece(piece);
  }
  if (!sink_result) {
    context.TryCancel();
  }
  const grpc::Status final_status = pieces->Finish();
  watchdog = {};  // Stops and joins the thread.
  if (!sink_result || final_status.ok()) {
    return sink_result;
  }
  return std::unexpected(watchdog_error.value_or(to_attempt_error(final_status, "the node").error));
}

}  // namespace parley::client
