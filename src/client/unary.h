// Private to client: any unary method of the API, named by its request. Owned by: nobody. Any thread; blocks.
#pragma once

#include <google/protobuf/message.h>
#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>

#include <memory>

namespace parley::client {

// A response of another method ends the process.
[[nodiscard]] grpc::Status call_unary(const std::shared_ptr<grpc::Channel>& channel,
                                      grpc::ClientContext& context, const google::protobuf::Message& request,
                                      google::protobuf::Message& response);

}  // namespace parley::client
