#include "tests/service/api.h"

#include <gtest/gtest.h>
#include <sodium.h>
#include <stdlib.h>

#include <array>
#include <utility>

#include "base/request_id.h"

namespace parley::test {

using namespace std::chrono_literals;

service::ServiceOptions fast_service_options() {
  return {.version = "test",
          .password_cost = {.passes = crypto_pwhash_OPSLIMIT_MIN,
                            .memory_size_bytes = crypto_pwhash_MEMLIMIT_MIN}};
}

Api::Api(service::ServiceOptions options, bool bootstrapped) : node(folder.path(), bootstrapped) {
  options.integrations = &integrations;
  service = std::make_unique<service::Service>(node, std::move(options));
}

std::future<base::Result<std::string>> Api::start_call(std::string_view service_name, std::string_view method,
                                                       std::string_view request, std::string authorization,
                                                       std::optional<node::Deadline> deadline) const {
  const auto id = service::find_method(service_name, method);
  EXPECT_TRUE(id) << method;
  std::promise<base::Result<std::string>> promise;
  auto future = promise.get_future();
  service->call(*id, request, {.authorization = std::move(authorization), .deadline = deadline},
                [promise = std::move(promise)](base::Result<std::string> result) mutable {
                  promise.set_value(std::move(result));
                });
  return future;
}

base::Result<std::string> Api::call_raw(std::string_view service_name, std::string_view method,
                                        std::string_view request, std::string authorization) const {
  auto future = start_call(service_name, method, request, std::move(authorization));
  if (future.wait_for(60s) != std::future_status::ready) {
    ADD_FAILURE() << method << " was not answered";
    return std::unexpected(base::Error{});
  }
  return future.get();
}

User Api::create_account(const std::string& name) const {
  User user{.name = name};
  v1::CreateAccountRequest request;
  request.set_name(name);
  request.set_password(user.password);
  request.set_request_id(fresh_request_id(node));
  const auto response = call<v1::CreateAccountResponse>(request);
  EXPECT_TRUE(response) << (response ? "" : response.error().message);
  if (response) {
    user.token = response->token();
    user.id = response->account().id();
  }
  return user;
}

v1::Message Api::send(const User& from, const std::string& to, const std::string& body) const {
  v1::SendMessageRequest request;
  request.set_recipient(to);
  request.set_body(body);
  const auto response = call<v1::SendMessageResponse>(request, from.authorization());
  EXPECT_TRUE(response) << (response ? "" : response.error().message);
  return response ? response->message() : v1::Message();
}

std::string Api::service_of_method(const std::string& method) {
  for (const auto& info : service::methods()) {
    if (info.name == method) {
      return std::string(info.service);
    }
  }
  ADD_FAILURE() << "no method " << method;
  return {};
}

std::string fresh_request_id(const LocalNode& node) {
  std::array<std::uint8_t, 10> random{};
  randombytes_buf(random.data(), random.size());
  return base::to_string(base::make_request_id(node.server_time_unix_ms(), random));
}

bool StreamRecorder::send(std::string message) {
  {
    const std::scoped_lock lock(mutex_);
    if (messages_.size() >= max_unread_) {
      return false;
    }
    messages_.push_back(std::move(message));
  }
  changed_.notify_all();
  return true;
}

std::size_t StreamRecorder::waiting_messages() {
  const std::scoped_lock lock(mutex_);
  return messages_.size();
}

void StreamRecorder::finish(const base::Error& status) {
  {
    const std::scoped_lock lock(mutex_);
    end_ = status;
  }
  changed_.notify_all();
}

std::optional<std::string> StreamRecorder::next_bytes() {
  std::unique_lock lock(mutex_);
  const bool has_changed = changed_.wait_for(lock, 60s, [this] { return !messages_.empty() || end_; });
  EXPECT_TRUE(has_changed) << "the stream neither sent a response nor ended within 60 seconds";
  if (messages_.empty()) {
    return std::nullopt;
  }
  auto message = std::move(messages_.front());
  messages_.pop_front();
  return message;
}

std::optional<base::Error> StreamRecorder::wait_for_end() {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, 60s, [this] { return end_.has_value(); });
  return end_;
}

}  // namespace parley::test
