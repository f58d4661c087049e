#include "peers/grpc_target.h"

#include <fmt/format.h>

namespace parley::bench {

std::vector<std::shared_ptr<grpc::Channel>> make_client_channels(const TargetOptions& options) {
  std::vector<std::shared_ptr<grpc::Channel>> channels;
  for (std::size_t i = 0; i < options.servers.size() * kConnectionsPerServer; ++i) {
    grpc::ChannelArguments arguments;
    // Without this, gRPC would let channels with the same target share one connection.
    arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    channels.push_back(grpc::CreateCustomChannel(options.servers[i % options.servers.size()],
                                                 grpc::InsecureChannelCredentials(), arguments));
  }
  std::vector<std::shared_ptr<grpc::Channel>> client_channels;
  for (std::size_t client = 0; client < options.clients; ++client) {
    client_channels.push_back(channels[client % channels.size()]);
  }
  return client_channels;
}

std::string describe(const grpc::Status& status) {
  return fmt::format("{} {}", static_cast<int>(status.error_code()), status.error_message());
}

}  // namespace parley::bench
