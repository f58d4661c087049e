#include "client/file_transfer.h"

#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server_builder.h>
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <string>

#include "base/limits.h"
#include "parley/v1/api.grpc.pb.h"
#include "tests/support/wait_until.h"

namespace parley::client {
namespace {

// Returns each chunk's number as its data, but never answers the first two requests for chunk 2.
class StallingFileService final : public v1::FileService::Service {
  grpc::Status ReadFile(grpc::ServerContext* context, const v1::ReadFileRequest* request,
                        v1::ReadFileResponse* response) override {
    const std::uint64_t chunk = request->offset_bytes() / base::kChunkBytes;
    if (chunk == 2 && stalled_calls_++ < 2) {
      EXPECT_TRUE(testing::wait_until([context] { return context->IsCancelled(); }));
    }
    response->set_data(std::to_string(chunk));
    return grpc::Status::OK;
  }

  std::atomic<int> stalled_calls_ = 0;
};

TEST(FileTransfer, RepeatsAChunkThatRanOutOfTimeAndKeepsTheOrder) {
  StallingFileService service;
  int port = 0;
  const auto server = grpc::ServerBuilder()
                          .AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port)
                          .RegisterService(&service)
                          .BuildAndStart();
  ClientOptions options;
  options.servers = {{.host = "127.0.0.1", .port = static_cast<std::uint16_t>(port)}};
  options.timeout = std::chrono::seconds(4);
  // The two durations below exceed `options.timeout`, so the client's own retry loop makes only one attempt.
  options.attempt_timeout = options.keepalive_interval = std::chrono::seconds(20);
  Client client(options);
  v1::File file;
  file.set_size_bytes(10 * base::kChunkBytes);

  std::string received;
  const auto done = download(client, file, false, {}, [&received](const std::string& bytes) {
    received += bytes;
    return base::Result<void>();
  });

  EXPECT_TRUE(done.has_value());
  EXPECT_EQ(received, "0123456789");
}

}  // namespace
}  // namespace parley::client
