#include "peers/grpc_target.h"

#include <fmt/format.h>

namespace parley::bench {

std::vector<std::shared_ptr<grpc::Channel>> channels_of_clients(const TargetFlags& flags) {
  std::vector<std::shared_ptr<grpc::Channel>> channels;
  for (std::size_t i = 0; i < flags.servers.size() * kConnectionsPerServer; ++i) {
    grpc::ChannelArguments arguments;
    // Without this, gRPC would let channels with the same target share one connection.
    arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
    channels.push_back(grpc::CreateCustomChannel(flags.servers[i % flags.servers.size()],
                                                 grpc::InsecureChannelCredentials(), arguments));
  }
  std::vector<std::shared_ptr<grpc::Channel>> of_clients;
  for (std::size_t client = 0; client < flags.clients; ++client) {
    of_clients.push_back(channels[client % channels.size()]);
  }
  return of_clients;
}

std::string describe(const grpc::Status& status) {
  return fmt::format("{} {}", static_cast<int>(status.error_code()), status.error_message());
}

}  // namespace parley::bench
