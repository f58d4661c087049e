#include "peers/parley_target.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <future>
#include <iterator>
#include <random>
#include <type_traits>
#include <utility>

#include "base/request_id.h"
#include "parley/v1/api.grpc.pb.h"
#include "peers/grpc_target.h"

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
    return std::unexpected("CreateAccount: " + describe(status));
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

template <class Request, class Response>
class ParleyTarget final : public GrpcTarget<Request, Response> {
 public:
  ParleyTarget(const TargetOptions& options, const std::vector<Account>& accounts)
      : GrpcTarget<Request, Response>(options.clients), accounts_(accounts), options_(options) {
    for (const auto& channel : make_client_channels(options)) {
      stubs_.push_back(api::MessageService::NewStub(channel));
    }
  }

 private:
  static constexpr bool kIsBatch = std::is_same_v<Request, api::SendMessagesRequest>;

  [[nodiscard]] GrpcTarget<Request, Response>::Reader start_call(std::size_t client,
                                                                 grpc::ClientContext& context,
                                                                 Request& request,
                                                                 grpc::CompletionQueue& queue) override {
    context.AddMetadata("authorization", "Bearer " + accounts_[client % accounts_.size()].token);
    if constexpr (kIsBatch) {
      request.clear_messages();
      for (std::size_t i = 0; i < options_.writes_per_call; ++i) {
        fill(*request.add_messages(), client);
      }
      return stubs_[client]->AsyncSendMessages(&context, request, &queue);
    } else {
      fill(request, client);
      return stubs_[client]->AsyncSendMessage(&context, request, &queue);
    }
  }
  [[nodiscard]] std::string embedded_error(const Response& response) const override {
    if constexpr (kIsBatch) {
      for (const api::SendResult& result : response.results()) {
        if (result.has_failure()) {
          return "a message in the batch failed: " + result.failure().message();
        }
      }
    }
    return "";
  }
  void fill(api::SendMessageRequest& request, std::size_t client) {
    request.set_recipient(accounts_[ids_.below(accounts_.size())].name);
    request.set_body(std::string(options_.body_size_bytes, static_cast<char>('a' + client % 26)));
    request.set_request_id(ids_.new_request_id());
  }

  std::vector<Account> accounts_;                                  // Shared by the clients.
  std::vector<std::unique_ptr<api::MessageService::Stub>> stubs_;  // Indexed by client.
  RandomIds ids_;
  TargetOptions options_;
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
    return std::make_unique<ParleyTarget<api::SendMessagesRequest, api::SendMessagesResponse>>(options,
                                                                                               accounts);
  }
  return std::make_unique<ParleyTarget<api::SendMessageRequest, api::SendMessageResponse>>(options, accounts);
}

}  // namespace parley::bench
