#include "client/admin.h"

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/create_channel_posix.h>

#include <condition_variable>
#include <optional>
#include <thread>
#include <utility>

#include "base/local_socket.h"
#include "client/connection.h"
#include "client/grpc_error.h"
#include "parley/v1/api.grpc.pb.h"

namespace parley::client {

struct Admin::Line {
  std::unique_ptr<v1::ClusterService::Stub> cluster;

  // Nothing: it is answered.
  template <class Request, class Response>
  std::optional<base::Error> ask(const Request& request, Response& response, const AdminCall& call,
                                 grpc::Status (v1::ClusterService::Stub::*method)(grpc::ClientContext*,
                                                                                  const Request&,
                                                                                  Response*)) {
    grpc::ClientContext context;
    context.set_deadline(to_grpc_deadline(std::chrono::steady_clock::now() + call.timeout));
    const std::stop_callback at_stop(call.stop, [&context] { context.TryCancel(); });
    const grpc::Status status = (cluster.get()->*method)(&context, request, &response);
    return status.ok() ? std::nullopt : std::optional(to_attempt_error(status, "the node").error);
  }

  template <class Request, class Response>
  WriteOutcome<Response> order(const Request& request, const AdminCall& call,
                               grpc::Status (v1::ClusterService::Stub::*method)(grpc::ClientContext*,
                                                                                const Request&, Response*)) {
    Response response;
    auto error = ask(request, response, call, method);
    if (!error) {
      return Done<Response>{std::move(response)};
    }
    if (error->outcome == base::Outcome::refused) {
      return Refused{*std::move(error)};
    }
    return Unknown{.error = *std::move(error), .request_id = {}};
  }
};

std::expected<Admin, int> Admin::connect(const std::string& data_folder) {
  const auto socket = base::connect_locally(data_folder, base::kAdminSocketName);
  if (!socket) {
    return std::unexpected(socket.error());
  }
  auto line = std::make_unique<Line>();
  line->cluster = v1::ClusterService::NewStub(grpc::CreateInsecureChannelFromFd("parley.admin", *socket));
  return Admin(std::move(line));
}

Admin::Admin(std::unique_ptr<Line> line) : line_(std::move(line)) {}
Admin::~Admin() = default;
Admin::Admin(Admin&&) noexcept = default;
Admin& Admin::operator=(Admin&&) noexcept = default;

WriteOutcome<v1::AddNodeResponse> Admin::add(const v1::AddNodeRequest& request, const AdminCall& call) {
  return line_->order(request, call, &v1::ClusterService::Stub::AddNode);
}

WriteOutcome<v1::RemoveNodeResponse> Admin::remove(const v1::RemoveNodeRequest& request,
                                                   const AdminCall& call) {
  return line_->order(request, call, &v1::ClusterService::Stub::RemoveNode);
}

WriteOutcome<v1::ReplaceNodeResponse> Admin::replace(const v1::ReplaceNodeRequest& request,
                                                     const AdminCall& call) {
  return line_->order(request, call, &v1::ClusterService::Stub::ReplaceNode);
}

WriteOutcome<v1::TransferLeadershipResponse> Admin::transfer(const v1::TransferLeadershipRequest& request,
                                                             const AdminCall& call) {
  return line_->order(request, call, &v1::ClusterService::Stub::TransferLeadership);
}

WriteOutcome<v1::VerifyNodesResponse> Admin::verify(const AdminCall& call) {
  return line_->order(v1::VerifyNodesRequest(), call, &v1::ClusterService::Stub::VerifyNodes);
}

base::Result<v1::GetStatusResponse> Admin::status(const AdminCall& call) {
  v1::GetStatusResponse response;
  if (auto error = line_->ask(v1::GetStatusRequest(), response, call, &v1::ClusterService::Stub::GetStatus)) {
    return std::unexpected(*std::move(error));
  }
  return response;
}

base::Result<void> Admin::back_up(const AdminCall& call,
                                  const std::function<base::Result<void>(const v1::BackupResponse&)>& take) {
  grpc::ClientContext context;
  const std::stop_callback at_stop(call.stop, [&context] { context.TryCancel(); });
  std::optional<base::Error> silence;
  std::jthread watching([&](const std::stop_token& over) {
    std::mutex mutex;
    std::unique_lock lock(mutex);
    std::condition_variable_any never;
    while (!silence &&
           !never.wait_for(lock, over, std::chrono::seconds(1), [&over] { return over.stop_requested(); })) {
      if (const auto alive = status({.timeout = call.timeout, .stop = over});
          !alive && alive.error().code == base::Code::deadline_exceeded) {
        silence = alive.error();
        context.TryCancel();
      }
    }
  });
  const auto pieces = line_->cluster->Backup(&context, {});
  base::Result<void> taken;
  for (v1::BackupResponse piece; taken && pieces->Read(&piece);) {
    taken = take(piece);
  }
  if (!taken) {
    context.TryCancel();
  }
  const grpc::Status end = pieces->Finish();
  watching = {};
  if (!taken || end.ok()) {
    return taken;
  }
  return std::unexpected(silence.value_or(to_attempt_error(end, "the node").error));
}

}  // namespace parley::client
