// Api runs a Service on a LocalNode in a temporary folder, and lets a test call the service's methods by
// name. The tests of the service and of the layers above it use this class. Used only on the test's thread.
#pragma once

#include <gtest/gtest.h>

#include <chrono>
#include <condition_variable>
#include <deque>
#include <filesystem>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "parley/v1/api.pb.h"
#include "service/service.h"
#include "tests/service/fake_integrations.h"
#include "tests/service/local_node.h"
#include "tests/support/test_folder.h"

namespace parley::test {

// Returns options with libsodium's lowest password-hashing cost, because the tests hash many passwords.
[[nodiscard]] service::ServiceOptions fast_service_options();

struct User {
  std::string name;
  std::string password = "password one";
  std::string token;
  std::uint64_t id = 0;
  [[nodiscard]] std::string authorization() const { return "Bearer " + token; }
};

class Api {
 public:
  explicit Api(service::ServiceOptions options = fast_service_options(), bool bootstrapped = true);

  // Starts a call to a unary method, and returns a future for the serialized response.
  [[nodiscard]] std::future<base::Result<std::string>> start_call(
      std::string_view service, std::string_view method, std::string_view request,
      std::string authorization = {}, std::optional<node::Deadline> deadline = {}) const;
  // Like start_call(), but waits for the response. Fails the test after 60 seconds.
  [[nodiscard]] base::Result<std::string> call_raw(std::string_view service, std::string_view method,
                                                   std::string_view request,
                                                   std::string authorization = {}) const;

  // Calls the method that the request's type names, such as CreateAccount for CreateAccountRequest.
  template <class Response, class Request>
  [[nodiscard]] base::Result<Response> call(const Request& request,
                                            const std::string& authorization = {}) const {
    const auto bytes =
        call_raw(service_of<Request>(), method_of<Request>(), request.SerializeAsString(), authorization);
    if (!bytes) {
      return std::unexpected(bytes.error());
    }
    Response response;
    EXPECT_TRUE(response.ParseFromString(*bytes));
    return response;
  }

  [[nodiscard]] User create_account(const std::string& name) const;
  // Sends a direct message, expects success, and returns the message.
  [[nodiscard]] v1::Message send(const User& from, const std::string& to, const std::string& body) const;

  template <class Request>
  static std::string method_of() {
    std::string name = Request::descriptor()->name();
    return name.substr(0, name.size() - std::string_view("Request").size());
  }
  template <class Request>
  static std::string service_of() {
    return service_of_method(method_of<Request>());
  }
  [[nodiscard]] static std::string service_of_method(const std::string& method);

  TestFolder folder;
  LocalNode node;
  FakeIntegrations integrations;
  std::unique_ptr<service::Service> service;
};

// Returns a new request id that is based on the node's clock.
[[nodiscard]] std::string fresh_request_id(const LocalNode& node);

// Collects the responses of a stream, so that a test can wait for them. Once `max_unread` responses are
// queued, send() fails, as it does for a slow client. Thread-safe.
class StreamRecorder : public service::ReplyStream {
 public:
  explicit StreamRecorder(std::size_t max_unread = 1'000'000) : max_unread_(max_unread) {}
  [[nodiscard]] bool send(std::string message) override;
  [[nodiscard]] std::size_t waiting_messages() override;
  void finish(const base::Error& status) override;

  // Waits for the next response. Returns nullopt if the stream ends first. After 60 seconds, fails the test
  // and returns nullopt.
  template <class Response>
  [[nodiscard]] std::optional<Response> next() {
    const auto bytes = next_bytes();
    Response response;
    return bytes && response.ParseFromString(*bytes) ? std::optional(response) : std::nullopt;
  }
  [[nodiscard]] std::optional<std::string> next_bytes();
  [[nodiscard]] std::optional<base::Error> wait_for_end();

 private:
  const std::size_t max_unread_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<std::string> messages_;
  std::optional<base::Error> end_;
};

// Whether the method succeeds with neither a token nor any field in its request.
[[nodiscard]] inline bool accepts_empty_anonymous_call(const service::MethodInfo& method) {
  return method.name == "GetRegistration" || method.name == "BeginDeviceLogin";
}

}  // namespace parley::test
