// Tests which requests the page's server refuses. web/e2e/lab.spec.ts tests the page itself.
#include "lab/page/page_routes.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace parley::lab {
namespace {

constexpr std::string_view kHost = "127.0.0.1:8090";
constexpr std::string_view kOneRead =
    R"({"protocol": "bully", "steps": [{"action": "read", "user": "bob"}]})";

unsigned status_of(const PageRequest& request) { return answer_page_request(request).status; }

TEST(PageRoutes, AnswersOnlyAtLoopbackNames) {
  for (const char* host : {"127.0.0.1:8090", "localhost:9000", "localhost", "[::1]:80", "[::1]"}) {
    EXPECT_EQ(status_of({.method = "GET", .target = "/?from=bookmark", .host = host}), 200U) << host;
  }
  for (const char* host : {"", "example.org:8090", "127.0.0.1.example.org", "localhost.example.org:8090"}) {
    EXPECT_EQ(status_of({.method = "GET", .target = "/", .host = host}), 403U) << host;
  }
}

TEST(PageRoutes, RefusesRequestsFromOtherPages) {
  EXPECT_EQ(status_of({"POST", "/api/trace", kHost, "http://127.0.0.1:8090", kOneRead}), 200U);
  for (const char* origin : {"http://example.org", "http://127.0.0.1:8091", "null"}) {
    EXPECT_EQ(status_of({"POST", "/api/trace", kHost, origin, kOneRead}), 403U) << origin;
  }
}

TEST(PageRoutes, ExplainsABadRequest) {
  const PageResponse bad_trace = answer_page_request(
      {"POST", "/api/run/raft", kHost, "", R"({"protocol": "bully", "steps": [{"action": "jump"}]})"});
  EXPECT_EQ(bad_trace.status, 400U);
  EXPECT_THAT(bad_trace.body, testing::HasSubstr("step 1"));
  EXPECT_EQ(status_of({"POST", "/api/run/paxos", kHost, "", kOneRead}), 404U);
  EXPECT_EQ(status_of({"GET", "/missing", kHost}), 404U);
  EXPECT_EQ(status_of({"DELETE", "/", kHost}), 501U);
}

}  // namespace
}  // namespace parley::lab
