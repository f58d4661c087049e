#include "tests/process/api_cases/api_under_test.h"

#include <utility>

#include "client/client.h"

namespace parley::testing {
namespace {

using google::protobuf::Message;

class GrpcApi final : public ApiUnderTest {
 public:
  explicit GrpcApi(std::unique_ptr<client::Client> client) : client_(std::move(client)) {}

  base::Result<void> call(const std::string& /*method*/, const std::string& token, const Message& request,
                          Message& response) override {
    client_->set_token(token);
    // A unary call is a write if its response has a `position` field.
    if (response.GetDescriptor()->FindFieldByName("position") == nullptr) {
      const auto error = client_->read_into(response, request, {});
      return error ? std::unexpected(*error) : base::Result<void>();
    }
    const std::unique_ptr<Message> copy(request.New());
    copy->CopyFrom(request);
    const auto outcome = client_->write_into(response, *copy, {});
    if (const auto* const refused = std::get_if<client::Refused>(&outcome)) {
      return std::unexpected(refused->error);
    }
    const auto* const unknown = std::get_if<client::Unknown>(&outcome);
    return unknown != nullptr ? std::unexpected(unknown->error) : base::Result<void>();
  }

 private:
  std::unique_ptr<client::Client> client_;
};

}  // namespace

std::unique_ptr<ApiUnderTest> grpc_api(const Cluster& cluster, const std::vector<int>& nodes) {
  return std::make_unique<GrpcApi>(cluster.client(nodes));
}

}  // namespace parley::testing
