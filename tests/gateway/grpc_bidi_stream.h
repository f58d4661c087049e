// GrpcBidiStream is a blocking client for one bidirectional gRPC stream of raw messages. It calls gRPC's
// reflection service unless it is given another path. Not thread-safe.
#pragma once

#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>

namespace parley::test {

class GrpcBidiStream {
 public:
  explicit GrpcBidiStream(
      const std::shared_ptr<grpc::Channel>& channel,
      const std::string& path = "/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo")
      : stub_(channel) {
    call_ = stub_.PrepareCall(&context_, path, &queue_);
    call_->StartCall(nullptr);
    EXPECT_TRUE(wait());
  }
  ~GrpcBidiStream() { context_.TryCancel(); }
  GrpcBidiStream(const GrpcBidiStream&) = delete;
  GrpcBidiStream& operator=(const GrpcBidiStream&) = delete;

  // Sends `request` and reads one response. Returns nullopt if the stream has ended.
  std::optional<std::string> round_trip(const std::string& request) {
    return write(request) ? read() : std::nullopt;
  }
  bool write(const std::string& request) {
    const grpc::Slice slice(request);
    call_->Write(grpc::ByteBuffer(&slice, 1), nullptr);
    return wait();
  }
  std::optional<std::string> read() {
    grpc::ByteBuffer response;
    call_->Read(&response, nullptr);
    grpc::Slice flat;
    if (!wait() || !response.DumpToSingleSlice(&flat).ok()) {
      return std::nullopt;
    }
    return std::string(reinterpret_cast<const char*>(flat.begin()), flat.size());
  }
  // Half-closes the stream and returns its final status.
  grpc::Status finish() {
    call_->WritesDone(nullptr);
    (void)wait();
    grpc::Status status;
    call_->Finish(&status, nullptr);
    (void)wait();
    return status;
  }

 private:
  bool wait() {
    void* tag = nullptr;
    bool ok = false;
    return queue_.Next(&tag, &ok) && ok;
  }

  grpc::CompletionQueue queue_;
  grpc::GenericStub stub_;
  grpc::ClientContext context_;
  std::unique_ptr<grpc::GenericClientAsyncReaderWriter> call_;
};

// Encodes a ServerReflectionRequest in which one string field is set to `text`. `field` is the protobuf
// number of that field: 3 is file_by_filename, 4 is file_containing_symbol and 7 is list_services. `text`
// must be shorter than 128 bytes.
inline std::string reflection_request(char field, const std::string& text) {
  return std::string(1, static_cast<char>((field << 3) | 2)) + static_cast<char>(text.size()) + text;
}

}  // namespace parley::test
