#include "peers/etcd_target.h"

#include <fmt/format.h>

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "etcd.pb.h"
#include "peers/workload.h"

namespace parley::bench {
namespace {

// Each client overwrites its own `keys_per_client` keys in turn.
class Puts final : public Workload {
 public:
  Puts(const TargetOptions& options, std::size_t keys_per_client)
      : body_size_bytes_(options.body_size_bytes),
        keys_per_client_(keys_per_client),
        put_counts_(options.clients) {}

  [[nodiscard]] std::string method() const override { return "/etcdserverpb.KV/Put"; }
  [[nodiscard]] const google::protobuf::MessageLite& next_request(std::size_t client) override {
    request_.set_key(fmt::format("client-{}/{}", client, put_counts_[client]++ % keys_per_client_));
    request_.mutable_value()->assign(body_size_bytes_, static_cast<char>('a' + client % 26));
    return request_;
  }

 private:
  std::size_t body_size_bytes_;
  std::size_t keys_per_client_;
  std::vector<std::size_t> put_counts_;  // Indexed by client.
  etcdserverpb::PutRequest request_;
};

// Each client reads all its own keys with etcd's Range method. These reads are linearizable, because that is
// the method's default.
class RangeReads final : public Workload {
 public:
  [[nodiscard]] std::string method() const override { return "/etcdserverpb.KV/Range"; }
  [[nodiscard]] const google::protobuf::MessageLite& next_request(std::size_t client) override {
    request_.set_key(fmt::format("client-{}/", client));
    request_.set_range_end(fmt::format("client-{}0", client));  // '0' is the character after '/'.
    return request_;
  }
  [[nodiscard]] std::string check_response(std::string_view response) override {
    return check_value_count(response, etcdserverpb::RangeResponse::kKvsFieldNumber);
  }

 private:
  etcdserverpb::RangeRequest request_;
};

}  // namespace

TargetOrError make_etcd_target(const TargetOptions& options) {
  if (options.operation == Operation::write) {
    return make_grpc_target(options, std::make_unique<Puts>(options, 1));
  }
  if (auto error = write_values_to_read(options, std::make_unique<Puts>(options, kValuesPerRead))) {
    return std::unexpected(std::move(*error));
  }
  return make_grpc_target(options, std::make_unique<RangeReads>());
}

}  // namespace parley::bench
