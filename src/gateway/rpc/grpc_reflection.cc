#include "gateway/rpc/grpc_reflection.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>

#include <set>
#include <utility>

#include "gateway/http/gzip.h"
#include "gateway/http/request_errors.h"
#include "gateway/rpc/rpc_method.h"
#include "parley/internal/v1/grpc_reflection.pb.h"
#include "service/common_errors.h"
#include "service/method.h"

namespace parley::gateway {
namespace {

namespace v1alpha = grpc::reflection::v1alpha;
using google::protobuf::DescriptorPool;
using google::protobuf::FileDescriptor;

// A reflection request only names a file or a symbol, so a small limit is enough. The network thread parses
// the request, so a large request would delay all other connections.
constexpr std::size_t kMaxReflectionRequestBytes = 4'096;

using DescriptorCache = std::map<std::string, std::string>;

base::Error reflection_request_too_large() {
  const std::string limit = std::to_string(kMaxReflectionRequestBytes) + " bytes";
  auto error = base::refused(base::Code::invalid_argument, "REQUEST_TOO_LARGE",
                             "A reflection request must be at most " + limit + ".");
  error.limit = limit;
  return error;
}

std::set<std::string> listed_services() {
  std::set<std::string> names = {std::string(kHealthService), std::string(kReflectionService)};
  for (const auto& method : service::methods()) {
    names.emplace(method.service);
  }
  return names;
}

void set_error(v1alpha::ServerReflectionResponse& response, base::Code code, std::string message) {
  auto& error = *response.mutable_error_response();
  error.set_error_code(static_cast<int>(code));
  error.set_error_message(std::move(message));
}

// Adds `file` and its transitive imports, each once. A client needs all of them to interpret the file.
void add_files(const FileDescriptor& file, std::set<const FileDescriptor*>& added, DescriptorCache& cache,
               v1alpha::FileDescriptorResponse& files) {
  if (!added.insert(&file).second) {
    return;
  }
  std::string& serialized = cache[file.name()];
  if (serialized.empty()) {
    google::protobuf::FileDescriptorProto descriptor_proto;
    file.CopyTo(&descriptor_proto);
    serialized = descriptor_proto.SerializeAsString();
  }
  files.add_file_descriptor_proto(serialized);
  for (int i = 0; i < file.dependency_count(); ++i) {
    add_files(*file.dependency(i), added, cache, files);
  }
}

void set_file(v1alpha::ServerReflectionResponse& response, const FileDescriptor* file,
              const std::string& name, DescriptorCache& cache) {
  if (file == nullptr) {
    set_error(response, base::Code::not_found, "Unknown file or symbol: " + name + ".");
    return;
  }
  std::set<const FileDescriptor*> added;
  add_files(*file, added, cache, *response.mutable_file_descriptor_response());
}

}  // namespace

std::optional<std::string> GrpcReflection::respond(std::string_view request) {
  using Request = v1alpha::ServerReflectionRequest;
  v1alpha::ServerReflectionResponse response;
  auto& parsed = *response.mutable_original_request();
  if (!parsed.ParseFromArray(request.data(), static_cast<int>(request.size()))) {
    return std::nullopt;
  }
  response.set_valid_host(parsed.host());
  const DescriptorPool& pool = *DescriptorPool::generated_pool();
  switch (parsed.message_request_case()) {
    case Request::kListServices:
      for (const auto& name : listed_services()) {
        response.mutable_list_services_response()->add_service()->set_name(name);
      }
      break;
    case Request::kFileByFilename:
      set_file(response, pool.FindFileByName(parsed.file_by_filename()), parsed.file_by_filename(),
               descriptors_);
      break;
    case Request::kFileContainingSymbol:
      set_file(response, pool.FindFileContainingSymbol(parsed.file_containing_symbol()),
               parsed.file_containing_symbol(), descriptors_);
      break;
    case Request::kFileContainingExtension:
    case Request::kAllExtensionNumbersOfType:
      set_error(response, base::Code::not_found, "This server defines no extensions.");
      break;
    case Request::MESSAGE_REQUEST_NOT_SET:
      set_error(response, base::Code::invalid_argument, "The reflection request is empty.");
      break;
  }
  return response.SerializeAsString();
}

// One reflection stream. A client may send requests faster than it reads the responses. The outbox is
// bounded, and the stream ends when the outbox is full.
class GrpcReflection::Session : public MessageReceiver {
 public:
  Session(GrpcReflection& reflection, std::shared_ptr<service::Outbox> out)
      : reflection_(reflection), out_(std::move(out)) {
    reflection_.streams_ += 1;
  }
  ~Session() override { reflection_.streams_ -= 1; }
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  void on_message(std::string_view message) override {
    if (message.size() > kMaxReflectionRequestBytes) {
      on_rejected(reflection_request_too_large());
      return;
    }
    auto response = reflection_.respond(message);
    if (!response) {
      on_rejected(malformed_request("The request cannot be parsed."));
    } else if (!out_->send(*std::move(response))) {
      on_rejected(service::stream_too_slow());
    }
  }
  void on_compressed_message(std::string_view message) override {
    if (message.size() > kMaxReflectionRequestBytes) {
      on_rejected(reflection_request_too_large());
    } else if (const auto inflated = gunzip(message, kMaxReflectionRequestBytes)) {
      on_message(*inflated);
    } else {
      on_rejected(inflated.error() == GunzipError::corrupt ? corrupt_gzip() : reflection_request_too_large());
    }
  }
  void on_end() override { on_rejected({.code = base::Code::ok}); }
  void on_rejected(const base::Error& error) override { out_->finish(error); }
  [[nodiscard]] bool is_finished() const override { return out_->has_ended(); }

 private:
  GrpcReflection& reflection_;
  const std::shared_ptr<service::Outbox> out_;
};

std::shared_ptr<MessageReceiver> GrpcReflection::open_stream(std::shared_ptr<service::Outbox> out) {
  auto session = std::make_shared<Session>(*this, std::move(out));
  if (streams_ > max_streams_) {
    session->on_rejected(too_many_streams("reflection streams"));
  }
  return session;
}

}  // namespace parley::gateway
