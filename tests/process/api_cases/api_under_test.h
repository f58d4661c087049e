// ApiUnderTest calls Parley's API at chosen nodes and hides the protocol. The test cases use only this
// interface, so the same cases run over gRPC and over Connect. Not thread-safe.
#pragma once

#include <google/protobuf/message.h>

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "base/error.h"
#include "tests/process/support/cluster.h"

namespace parley::testing {

class ApiUnderTest {
 public:
  virtual ~ApiUnderTest() = default;
  // Calls `method`, such as "SendMessage". Like a real client, retries for up to a minute while the nodes
  // either report that they are unavailable or do not respond.
  [[nodiscard]] virtual base::Result<void> call(const std::string& method, const std::string& token,
                                                const google::protobuf::Message& request,
                                                google::protobuf::Message& response) = 0;
};

// Creates an ApiUnderTest that calls only `nodes`, or all nodes if the list is empty.
using ApiFactory =
    std::function<std::unique_ptr<ApiUnderTest>(const Cluster&, const std::vector<int>& nodes)>;

[[nodiscard]] std::unique_ptr<ApiUnderTest> grpc_api(const Cluster& cluster, const std::vector<int>& nodes);
[[nodiscard]] std::unique_ptr<ApiUnderTest> connect_json_api(const Cluster& cluster,
                                                             const std::vector<int>& nodes);
[[nodiscard]] std::unique_ptr<ApiUnderTest> connect_proto_api(const Cluster& cluster,
                                                              const std::vector<int>& nodes);

}  // namespace parley::testing
