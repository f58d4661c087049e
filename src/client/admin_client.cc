#include "client/admin_client.h"

#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>
#include <grpcpp/create_channel_posix.h>

#include <condition_variable>
#include <optional>
#include <thread>
#include <utility>

#include "base/net/unix_socket.h"
#include "client/connection.h"
#include "client/grpc_error.h"
#include "client/unary_call.h"
#include "parley/v1/api.grpc.pb.h"

namespace parley::client {

struct Admin::Line {
  std::shared_ptr<grpc::Channel> channel;
  std::unique_ptr<v1::ClusterService::Stub> cluster;
};

std::expected<Admin, int> Admin::connect(const std::string& data_folder) {
  const auto socket = base::connect_locally(data_folder, base::kAdminSocketName);
  if (!socket) {
    return std::unexpected(socket.error());
  }
  auto line = std::make_unique<Line>();
  grpc::ChannelArguments arguments;
  arguments.SetUserAgentPrefix("parley");
  line->channel = grpc::CreateCustomInsecureChannelFromFd("parley.admin", *socket, arguments);
  line->cluster = v1::ClusterService::NewStub(line->channel);
  return Admin(std::move(line));
}

Admin::Admin(std::unique_ptr<Line> line) : line_(std::move(line)) {}
Admin::~Admin() = default;
Admin::Admin(Admin&&) noexcept = default;
Admin& Admin::operator=(Admin&&) noexcept = default;

std::optional<base::Error> Admin::ask(const google::protobuf::Message& request,
                                      google::protobuf::Message& response, const AdminCall& call) {
  grpc::ClientContext context;
  context.set_deadline(to_grpc_deadline(std::chrono::steady_clock::now() + call.timeout));
  const std::stop_callback at_stop(call.stop, [&context] { context.TryCancel(); });
  const grpc::Status status = call_unary(line_->channel, context, request, response);
  return status.ok() ? std::nullopt : std::optional(to_attempt_error(status, "the node").error);
}

base::Result<v1::GetStatusResponse> Admin::status(const AdminCall& call) {
  return read<v1::GetStatusResponse>(v1::GetStatusRequest(), call);
}

base::Result<void> Admin::back_up(const AdminCall& call,
                                  const std::function<base::Result<void>(const v1::BackupResponse&)>& take) {
  grpc::ClientContext context;
  const std::stop_callback at_stop(call.stop, [&context] { context.TryCancel(); });
  std::optional<base::Error> silence;
  // The watchdog cancels the backup if the node stops responding to status requests.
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
  watching = {};  // Stops and joins the thread.
  if (!taken || end.ok()) {
    return taken;
  }
  return std::unexpected(silence.value_or(to_attempt_error(end, "the node").error));
}

}  // namespace parley::client
