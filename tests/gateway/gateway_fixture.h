// GatewayFixture runs a Gateway on a loopback port, in front of a Service on a LocalNode, and provides
// helpers for HTTP/1.1 requests. Used only on the test's thread.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <string_view>

#include "gateway/gateway.h"
#include "gateway/monitoring/metrics.h"
#include "tests/gateway/http_connection.h"
#include "tests/service/api.h"
#include "tests/support/wait_until.h"

namespace parley::test {

inline const std::string kAccounts = "/parley.v1.AccountService/";
inline const std::string kMessages = "/parley.v1.MessageService/";
inline const std::string kCluster = "/parley.v1.ClusterService/";
inline const std::string kJson = "application/json";
inline const std::string kProto = "application/proto";
inline const std::string kStreamJson = "application/connect+json";
inline const std::string kStreamProto = "application/connect+proto";

class GatewayFixture : public ::testing::Test {
 protected:
  explicit GatewayFixture(gateway::GatewayLimits limits = {},
                          service::ServiceOptions service = fast_service_options())
      : api_(with_metrics(std::move(service))) {
    auto listening =
        gateway::Gateway::listen({.listen = {"127.0.0.1", 0}, .advertise = {}, .limits = limits});
    EXPECT_TRUE(listening) << (listening ? "" : listening.error());
    gateway_ = *std::move(listening);
    gateway_->serve(*api_.service, api_.node, metrics_);
  }

  [[nodiscard]] std::uint16_t port() const { return gateway_->port(); }
  [[nodiscard]] HttpConnection connect(int receive_buffer_bytes = 0) const {
    return HttpConnection("127.0.0.1", port(), receive_buffer_bytes);
  }

  // Sends one request on a new connection and returns the response.
  [[nodiscard]] HttpReply round_trip(std::string_view verb, std::string_view target,
                                     const Headers& headers = {}, std::string_view body = {}) const {
    return connect().round_trip(verb, target, headers, body);
  }
  [[nodiscard]] HttpReply post_json(std::string_view target, std::string_view body,
                                    const std::string& authorization = {}, Headers headers = {}) const {
    headers.emplace_back("Content-Type", kJson);
    if (!authorization.empty()) {
      headers.emplace_back("Authorization", authorization);
    }
    return round_trip("POST", target, headers, body);
  }

  // Starts a streaming call on `connection` and returns the response's status and headers.
  static HttpReply begin_stream(HttpConnection& connection, const std::string& method, const User& user,
                                const std::string& type, std::string_view message, Headers headers = {}) {
    headers.emplace_back("Content-Type", type);
    headers.emplace_back("Authorization", user.authorization());
    EXPECT_TRUE(connection.request("POST", method, headers, as_envelope(message)));
    const auto head = connection.read_reply_head();
    EXPECT_TRUE(head);
    return head.value_or(HttpReply{});
  }

  // Returns `options` with a callback that records every call in `metrics_`.
  service::ServiceOptions with_metrics(service::ServiceOptions options) {
    options.on_response = [this](const auto& method, base::Code code, auto duration) {
      metrics_.record_call(method, code, duration);
    };
    return options;
  }

  gateway::Metrics metrics_{"1.2.3"};
  Api api_;
  std::unique_ptr<gateway::Gateway> gateway_;
};

}  // namespace parley::test
