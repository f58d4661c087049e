// Makes a blocking call to any unary method of the API, without a generated stub. Thread-safe. Internal to
// src/client.
#pragma once

#include <google/protobuf/message.h>
#include <grpcpp/channel.h>
#include <grpcpp/client_context.h>

#include <memory>

namespace parley::client {

// Calls the method whose request type is that of `request`. Aborts the process if `response` is not that
// method's response type.
[[nodiscard]] grpc::Status call_unary(const std::shared_ptr<grpc::Channel>& channel,
                                      grpc::ClientContext& context, const google::protobuf::Message& request,
                                      google::protobuf::Message& response);

}  // namespace parley::client
