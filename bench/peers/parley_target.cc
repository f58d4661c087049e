#include "peers/parley_target.h"

#include <fmt/format.h>
#include <grpcpp/grpcpp.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <future>
#include <iterator>
#include <memory>
#include <random>
#include <string_view>
#include <utility>

#include "base/request_id.h"
#include "parley/v1/api.grpc.pb.h"
#include "peers/workload.h"

namespace parley::bench {
namespace {

namespace api = parley::v1;

constexpr std::chrono::seconds kRegistrationTimeout{30};

// Generates request ids and account names at random, so that they do not collide with those of an earlier run
// on the same cluster.
class RandomIds {
 public:
  [[nodiscard]] std::string new_request_id() {
    std::array<std::uint8_t, 10> bytes{};
    std::ranges::generate(bytes, [this] { return static_cast<std::uint8_t>(random_() & 0xffU); });
    const auto now = std::chrono::system_clock::now().time_since_epoch();
    const auto unix_ms = std::chrono::duration_cast<std::chrono::milliseconds>(now).count();
    return base::to_string(base::make_request_id(unix_ms, bytes));
  }
  [[nodiscard]] std::string new_name() { return fmt::format("load-{:x}", random_() & 0xffffffffffffU); }
  [[nodiscard]] std::size_t below(std::size_t limit) { return random_() % limit; }

 private:
  std::mt19937_64 random_{std::random_device{}()};
};

std::expected<Account, std::string> register_account(api::AccountService::Stub& stub, std::string name,
                                                     const std::string& request_id) {
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + kRegistrationTimeout);
  context.set_wait_for_ready(true);
  api::CreateAccountRequest request;
  request.set_name(name);
  request.set_password("not a secret, a load test");
  request.set_request_id(request_id);
  api::CreateAccountResponse response;
  const grpc::Status status = stub.CreateAccount(&context, request, &response);
  if (!status.ok()) {
    return std::unexpected(
        fmt::format("CreateAccount: {} {}", static_cast<int>(status.error_code()), status.error_message()));
  }
  return Account{.name = std::move(name), .token = response.token()};
}

std::expected<std::vector<Account>, std::string> register_at(const std::string& server, std::size_t count) {
  RandomIds ids;
  const auto stub =
      api::AccountService::NewStub(grpc::CreateChannel(server, grpc::InsecureChannelCredentials()));
  std::vector<Account> accounts;
  for (std::size_t i = 0; i < count; ++i) {
    auto account = register_account(*stub, ids.new_name(), ids.new_request_id());
    if (!account) {
      return std::unexpected(std::move(account.error()));
    }
    accounts.push_back(std::move(*account));
  }
  return accounts;
}

// The base class of Parley's workloads. Client i uses account i, modulo the number of accounts.
class AccountWorkload : public Workload {
 public:
  AccountWorkload(const TargetOptions& options, std::vector<Account> accounts)
      : accounts_(std::move(accounts)), body_size_bytes_(options.body_size_bytes) {}

  [[nodiscard]] std::string authorization(std::size_t client) const final {
    return "Bearer " + accounts_[client % accounts_.size()].token;
  }

 protected:
  [[nodiscard]] const std::string& next_account(std::size_t client) const {
    return accounts_[(client + 1) % accounts_.size()].name;
  }
  [[nodiscard]] const std::string& random_account() { return accounts_[ids_.below(accounts_.size())].name; }
  void fill(api::SendMessageRequest& request, std::size_t client, const std::string& recipient) {
    request.set_recipient(recipient);
    request.mutable_body()->assign(body_size_bytes_, static_cast<char>('a' + client % 26));
    request.set_request_id(ids_.new_request_id());
  }

 private:
  std::vector<Account> accounts_;
  std::size_t body_size_bytes_;
  RandomIds ids_;
};

class SingleSends final : public AccountWorkload {
 public:
  SingleSends(const TargetOptions& options, std::vector<Account> accounts)
      : AccountWorkload(options, std::move(accounts)),
        prepares_reads_(options.operation == Operation::read) {}

  [[nodiscard]] std::string method() const override { return "/parley.v1.MessageService/SendMessage"; }
  [[nodiscard]] const google::protobuf::MessageLite& next_request(std::size_t client) override {
    fill(request_, client, prepares_reads_ ? next_account(client) : random_account());
    return request_;
  }

 private:
  bool prepares_reads_;
  api::SendMessageRequest request_;
};

class BatchSends final : public AccountWorkload {
 public:
  BatchSends(const TargetOptions& options, std::vector<Account> accounts)
      : AccountWorkload(options, std::move(accounts)) {
    for (std::size_t i = 0; i < options.writes_per_call; ++i) {
      request_.add_messages();
    }
  }

  [[nodiscard]] std::string method() const override { return "/parley.v1.MessageService/SendMessages"; }
  [[nodiscard]] const google::protobuf::MessageLite& next_request(std::size_t client) override {
    for (api::SendMessageRequest& message : *request_.mutable_messages()) {
      fill(message, client, random_account());
    }
    return request_;
  }
  [[nodiscard]] std::string check_response(std::string_view response) override {
    if (!response_.ParseFromArray(response.data(), static_cast<int>(response.size())) ||
        response_.results_size() != request_.messages_size()) {
      return "the response does not have a result for each message";
    }
    for (const api::SendResult& result : response_.results()) {
      if (result.has_failure()) {
        return "a message in the batch failed: " + result.failure().message();
      }
    }
    return "";
  }

 private:
  api::SendMessagesRequest request_;
  api::SendMessagesResponse response_;
};

class NewestMessageReads final : public AccountWorkload {
 public:
  using AccountWorkload::AccountWorkload;

  [[nodiscard]] std::string method() const override { return "/parley.v1.MessageService/ListMessages"; }
  [[nodiscard]] const google::protobuf::MessageLite& next_request(std::size_t client) override {
    request_.set_peer(next_account(client));
    request_.set_newest_first(true);
    request_.set_page_size(kValuesPerRead);
    return request_;
  }
  [[nodiscard]] std::string check_response(std::string_view response) override {
    return check_value_count(response, api::ListMessagesResponse::kMessagesFieldNumber);
  }

 private:
  api::ListMessagesRequest request_;
};

}  // namespace

std::expected<std::vector<Account>, std::string> register_accounts(const std::vector<std::string>& servers,
                                                                   std::size_t count) {
  std::vector<std::future<std::expected<std::vector<Account>, std::string>>> parts;
  for (std::size_t i = 0; i < servers.size(); ++i) {
    const std::size_t share = (count + i) / servers.size();
    parts.push_back(std::async(std::launch::async, register_at, servers[i], share));
  }
  std::vector<Account> accounts;
  for (auto& part : parts) {
    auto registered = part.get();
    if (!registered) {
      return std::unexpected(std::move(registered.error()));
    }
    std::ranges::move(*registered, std::back_inserter(accounts));
  }
  return accounts;
}

TargetOrError make_parley_target(const TargetOptions& options, const std::vector<Account>& accounts) {
  if (options.writes_per_call > 1) {
    return make_grpc_target(options, std::make_unique<BatchSends>(options, accounts));
  }
  auto sends = std::make_unique<SingleSends>(options, accounts);
  if (options.operation == Operation::write) {
    return make_grpc_target(options, std::move(sends));
  }
  if (auto error = write_values_to_read(options, std::move(sends))) {
    return std::unexpected(std::move(*error));
  }
  return make_grpc_target(options, std::make_unique<NewestMessageReads>(options, accounts));
}

}  // namespace parley::bench
