// Tests Client against scripted servers. Most tests inject a fault, and check the retries and the outcome
// that the caller sees.
#include "client/client.h"

#include <gmock/gmock.h>
#include <google/protobuf/util/time_util.h>
#include <gtest/gtest.h>

#include <atomic>
#include <cstddef>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <thread>
#include <variant>
#include <vector>

#include "base/limits.h"
#include "base/request_id.h"
#include "tests/client/scripted_server.h"
#include "tests/support/wait_until.h"

namespace parley::client {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using testing::dead_address;
using testing::error_status;
using testing::refused_status;
using testing::Script;
using testing::ScriptedServer;
using ::testing::SizeIs;

ClientOptions options_for(std::vector<base::Address> servers) {
  ClientOptions options;
  options.servers = std::move(servers);
  options.timeout = seconds(60);
  // Tests count attempts, so use long timeouts that a slow machine cannot exceed.
  options.connect_timeout = options.attempt_timeout = options.keepalive_interval = seconds(20);
  options.first_server = 0;
  return options;
}

v1::SendMessageRequest hello_request() {
  v1::SendMessageRequest request;
  request.set_recipient("bob");
  request.set_body("hello");
  return request;
}

// A fake SendMessage handler that records the request ids, and fails the first `faults` attempts with
// `fault`.
class FakeSendHandler {
 public:
  FakeSendHandler(int faults, grpc::Status fault) : faults_(faults), fault_(std::move(fault)) {}
  [[nodiscard]] Script script() {
    Script script;
    script.send_message = [this](grpc::ServerContext&, const v1::SendMessageRequest& request,
                                 v1::SendMessageResponse& response) {
      const std::scoped_lock lock(mutex_);
      ids_.push_back(request.request_id());
      if (faults_-- > 0) {
        return fault_;
      }
      response.set_position(ids_.size());
      return grpc::Status::OK;
    };
    return script;
  }
  [[nodiscard]] std::vector<std::string> ids() const {
    const std::scoped_lock lock(mutex_);
    return ids_;
  }

 private:
  mutable std::mutex mutex_;
  int faults_;
  grpc::Status fault_;
  std::vector<std::string> ids_;
};

TEST(Client, RetriesWithTheSameRequestId) {
  FakeSendHandler sends(2, {grpc::StatusCode::UNAVAILABLE, "reply lost"});
  const ScriptedServer first(sends.script());
  const ScriptedServer second(sends.script());
  Client client(options_for({first.address(), second.address()}));
  std::vector<RetryInfo> retries;
  const auto outcome = client.send_message(
      hello_request(), {.on_retry = [&](const RetryInfo& retry) { retries.push_back(retry); }});
  ASSERT_TRUE(std::holds_alternative<Done<v1::SendMessageResponse>>(outcome));
  const auto ids = sends.ids();
  ASSERT_THAT(ids, SizeIs(3));
  EXPECT_EQ(std::set<std::string>(ids.begin(), ids.end()).size(), 1U);
  EXPECT_TRUE(base::parse_request_id(ids[0]).has_value());
  ASSERT_THAT(retries, SizeIs(2));
  EXPECT_NE(retries[0].server, retries[1].server);
  EXPECT_EQ(retries[0].error.outcome, base::Outcome::unknown);
}

TEST(Client, WriteThatMustNotBeRepeatedIsRetriedOnlyAfterARefusal) {
  const CallOptions call{.retries_unknown_outcome = false};
  FakeSendHandler refusing(1, refused_status(grpc::StatusCode::UNAVAILABLE, "no leader"));
  const ScriptedServer refusing_server(refusing.script());
  Client refused_client(options_for({refusing_server.address()}));
  EXPECT_TRUE(std::holds_alternative<Done<v1::SendMessageResponse>>(
      refused_client.send_message(hello_request(), call)));

  FakeSendHandler losing(1, {grpc::StatusCode::UNAVAILABLE, "reply lost"});
  const ScriptedServer losing_server(losing.script());
  Client unsure_client(options_for({losing_server.address()}));
  EXPECT_TRUE(std::holds_alternative<Unknown>(unsure_client.send_message(hello_request(), call)));
  EXPECT_THAT(losing.ids(), SizeIs(1));
}

// Every repetition would count as a failed login, so one mistyped password could lock the user out.
TEST(Client, DoesNotRepeatAWrongPasswordAfterALostResponse) {
  std::atomic<int> attempts = 0;
  Script script;
  script.log_in = [&attempts](grpc::ServerContext&, const v1::LogInRequest&, v1::LogInResponse&) {
    v1::ErrorInfo info;
    info.set_outcome(v1::OUTCOME_REFUSED);
    info.set_reason("WRONG_NAME_OR_PASSWORD");
    return ++attempts == 1 ? grpc::Status(grpc::StatusCode::UNAVAILABLE, "reply lost")
                           : error_status(grpc::StatusCode::UNAUTHENTICATED, "Wrong name or password.", info);
  };
  const ScriptedServer server(std::move(script));
  Client client(options_for({server.address()}));
  const auto outcome = client.log_in({});
  EXPECT_EQ(attempts.load(), 2);
  ASSERT_TRUE(std::holds_alternative<Refused>(outcome));
  EXPECT_EQ(std::get<Refused>(outcome).error.reason, "WRONG_NAME_OR_PASSWORD");
}

TEST(Client, DoesNotRepeatARegistrationWhosePasswordDiffersFromTheFirstAttempt) {
  std::atomic<int> attempts = 0;
  Script script;
  script.create_account = [&attempts](grpc::ServerContext&, const v1::CreateAccountRequest&,
                                      v1::CreateAccountResponse&) {
    ++attempts;
    v1::ErrorInfo info;
    info.set_outcome(v1::OUTCOME_REFUSED);
    info.set_reason("REQUEST_ID_REUSED");
    return error_status(grpc::StatusCode::INVALID_ARGUMENT, "This request_id was used.", info);
  };
  const ScriptedServer server(std::move(script));
  Client client(options_for({server.address()}));
  CallOptions call;
  call.previously_unknown = true;
  EXPECT_TRUE(std::holds_alternative<Unknown>(client.create_account({}, call)));
  EXPECT_EQ(attempts.load(), 1);
}

TEST(Client, FailsOverToLiveServer) {
  FakeSendHandler sends(0, grpc::Status::OK);
  const ScriptedServer live_server(sends.script());
  Client client(options_for({dead_address(), dead_address(), live_server.address()}));
  EXPECT_TRUE(std::holds_alternative<Done<v1::SendMessageResponse>>(client.send_message(hello_request())));
}

TEST(Client, GivesUpAndListsServersWhenNoneListens) {
  const std::vector<base::Address> dead = {dead_address(), dead_address(), dead_address()};
  auto options = options_for(dead);
  options.timeout = seconds(600);  // Longer than the test may run.
  Client client(std::move(options));
  const CallOptions call{.unreachable_timeout = milliseconds(100)};
  const auto outcome = client.send_message(hello_request(), call);
  const auto* const refused = std::get_if<Refused>(&outcome);
  ASSERT_NE(refused, nullptr);
  EXPECT_EQ(refused->error.code, base::Code::unavailable);
  for (const base::Address& address : dead) {
    EXPECT_THAT(refused->error.message, ::testing::HasSubstr(base::to_string(address)));
  }
  const auto status = client.get_status({}, call);
  ASSERT_FALSE(status.has_value());
  EXPECT_EQ(status.error().reason, "NO_CONNECTION");
}

TEST(Client, KeepsRetryingWhileOneNodeResponds) {
  FakeSendHandler sends(5, refused_status(grpc::StatusCode::UNAVAILABLE, "no leader"));
  const ScriptedServer live_server(sends.script());
  Client client(options_for({dead_address(), live_server.address(), dead_address()}));
  const auto outcome = client.send_message(hello_request(), {.unreachable_timeout = milliseconds(0)});
  EXPECT_TRUE(std::holds_alternative<Done<v1::SendMessageResponse>>(outcome));
}

TEST(Client, KeepsRetryingUnknownWriteEvenIfNoServerListens) {
  FakeSendHandler sends(100, {grpc::StatusCode::UNAVAILABLE, "reply lost"});
  auto server = std::make_unique<ScriptedServer>(sends.script());
  const base::Address address = server->address();
  Client client(options_for({address}));
  int refusals = 0;
  FakeSendHandler later(0, grpc::Status::OK);
  std::unique_ptr<ScriptedServer> restarted;
  const auto outcome = client.send_message(
      hello_request(), {.on_retry =
                            [&](const RetryInfo& retry) {
                              server.reset();
                              refusals += retry.error.reason == "NO_CONNECTION" ? 1 : 0;
                              if (refusals == 3 && !restarted) {
                                restarted = std::make_unique<ScriptedServer>(later.script(), address.port);
                              }
                            },
                        .unreachable_timeout = milliseconds(0)});
  EXPECT_TRUE(std::holds_alternative<Done<v1::SendMessageResponse>>(outcome));
  EXPECT_EQ(later.ids(), std::vector<std::string>{sends.ids().front()});
}

// The real problem is that the cluster has no majority. The error must say so even if the last attempt went
// to a dead server.
TEST(Client, ReportsNoLeaderErrorRatherThanDeadServer) {
  Script script;
  script.send_message = [](grpc::ServerContext&, const v1::SendMessageRequest&, v1::SendMessageResponse&) {
    return refused_status(grpc::StatusCode::UNAVAILABLE, "No leader");
  };
  script.get_account = [](grpc::ServerContext&, const v1::GetAccountRequest&, v1::GetAccountResponse&) {
    return refused_status(grpc::StatusCode::UNAVAILABLE, "No leader");
  };
  const ScriptedServer alive(script);
  Client client(options_for({alive.address(), dead_address(), dead_address(), dead_address()}));
  const CallOptions call{.timeout = milliseconds(4'000)};
  const auto outcome = client.send_message(hello_request(), call);
  const auto* const refused = std::get_if<Refused>(&outcome);
  ASSERT_NE(refused, nullptr);
  EXPECT_EQ(refused->error.message, "No leader");
  const auto result = client.get_account({}, call);
  ASSERT_FALSE(result);
  EXPECT_EQ(result.error().message, "No leader");
}

TEST(Client, SpreadsCallsOverServers) {
  FakeSendHandler first_sends(0, grpc::Status::OK);
  FakeSendHandler second_sends(0, grpc::Status::OK);
  const ScriptedServer first(first_sends.script());
  const ScriptedServer second(second_sends.script());
  Client client(options_for({first.address(), second.address()}));
  for (int i = 0; i < 10; ++i) {
    ASSERT_TRUE(std::holds_alternative<Done<v1::SendMessageResponse>>(client.send_message(hello_request())));
  }
  EXPECT_THAT(first_sends.ids(), SizeIs(5));
  EXPECT_THAT(second_sends.ids(), SizeIs(5));
}

// A last attempt with only a few milliseconds left would time out, and turn the refusal into an unknown
// outcome.
TEST(Client, DoesNotRetryRefusedWriteJustBeforeDeadline) {
  std::atomic<int> attempts = 0;
  Script script;
  script.send_message = [&](grpc::ServerContext& context, const v1::SendMessageRequest&,
                            v1::SendMessageResponse&) {
    if (++attempts > 1) {  // A retry would get no response before the deadline.
      EXPECT_TRUE(testing::wait_until([&] { return context.IsCancelled(); }));
      return grpc::Status(grpc::StatusCode::CANCELLED, "");
    }
    v1::ErrorInfo info;
    info.set_reason("NO_LEADER");
    info.set_outcome(v1::OUTCOME_REFUSED);
    info.set_retry_after_ms(3'950);
    return error_status(grpc::StatusCode::UNAVAILABLE, "No leader", info);
  };
  const ScriptedServer server(script);
  Client client(options_for({server.address()}));
  const auto outcome = client.send_message(hello_request(), {.timeout = milliseconds(4'000)});
  EXPECT_TRUE(std::holds_alternative<Refused>(outcome));
  EXPECT_EQ(attempts, 1);
}

TEST(Client, WriteWithoutConnectionIsRefusedNotUnknown) {
  Client client(options_for({dead_address(), dead_address()}));
  const auto outcome = client.send_message(hello_request(), {.timeout = milliseconds(500)});
  ASSERT_TRUE(std::holds_alternative<Refused>(outcome));
  EXPECT_EQ(std::get<Refused>(outcome).error.code, base::Code::unavailable);
}

// Scenario J22 of tests/scenarios.md.
TEST(Client, J22_LostReplyThenOverloadIsUnknownNotRefused) {
  std::atomic<int> attempts = 0;
  Script script;
  script.send_message = [&](grpc::ServerContext&, const v1::SendMessageRequest&, v1::SendMessageResponse&) {
    return ++attempts == 1 ? grpc::Status(grpc::StatusCode::UNAVAILABLE, "reply lost")
                           : refused_status(grpc::StatusCode::RESOURCE_EXHAUSTED, "too much to do");
  };
  const ScriptedServer server(script);
  Client client(options_for({server.address()}));
  const auto outcome = client.send_message(hello_request(), {.timeout = milliseconds(4'000)});
  ASSERT_TRUE(std::holds_alternative<Unknown>(outcome));
  EXPECT_TRUE(base::parse_request_id(std::get<Unknown>(outcome).request_id).has_value());
  EXPECT_GT(attempts.load(), 1);
}

TEST(Client, RefusalWithPositionAfterALostReplyIsFinal) {
  std::atomic<int> attempts = 0;
  Script script;
  script.send_message = [&](grpc::ServerContext&, const v1::SendMessageRequest&, v1::SendMessageResponse&) {
    return ++attempts == 1 ? grpc::Status(grpc::StatusCode::UNAVAILABLE, "reply lost")
                           : refused_status(grpc::StatusCode::NOT_FOUND, "Recipient does not exist.", 9);
  };
  const ScriptedServer server(script);
  Client client(options_for({server.address()}));
  const auto outcome = client.send_message(hello_request());
  ASSERT_TRUE(std::holds_alternative<Refused>(outcome));
  EXPECT_EQ(std::get<Refused>(outcome).error.message, "Recipient does not exist.");
  EXPECT_EQ(std::get<Refused>(outcome).error.position.value(), 9U);
}

TEST(Client, RegeneratesRejectedRequestIdFromServerTime) {
  constexpr std::int64_t kServerTime_ms = 1'800'000'000'000;
  std::vector<std::int64_t> times;
  Script script;
  script.send_message = [&](grpc::ServerContext&, const v1::SendMessageRequest& request,
                            v1::SendMessageResponse&) {
    times.push_back(base::parse_request_id(request.request_id())->unix_ms());
    if (times.back() >= kServerTime_ms) {
      return grpc::Status::OK;
    }
    v1::ErrorInfo info;
    info.set_reason("REQUEST_ID_AHEAD");
    info.set_outcome(v1::OUTCOME_REFUSED);
    *info.mutable_server_time() = google::protobuf::util::TimeUtil::MillisecondsToTimestamp(kServerTime_ms);
    return error_status(grpc::StatusCode::FAILED_PRECONDITION, "wrong clock", info);
  };
  const ScriptedServer server(script);
  ClientOptions options = options_for({server.address()});
  options.unix_ms = [] { return std::int64_t{1'000}; };
  Client client(std::move(options));
  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE(std::holds_alternative<Done<v1::SendMessageResponse>>(client.send_message(hello_request())));
  }
  EXPECT_THAT(times, ::testing::ElementsAre(1'000, kServerTime_ms, kServerTime_ms));
}

// A client whose clock is days behind creates request ids so old that the server cannot tell whether they
// were executed and then forgotten. If the client has just generated such an id and sent it only once, it can
// safely retry with a new id. The end of the test checks that the client does not replace an id that the
// caller supplied.
TEST(Client, RegeneratesRequestIdWhenClockIsDaysBehind) {
  constexpr std::int64_t kServerTime_ms = 1'800'000'000'000;
  constexpr std::int64_t kTwoDaysBack_ms = kServerTime_ms - 2 * base::kStoredResultLifetime_ms;
  std::vector<std::int64_t> times;
  Script script;
  script.send_message = [&](grpc::ServerContext&, const v1::SendMessageRequest& request,
                            v1::SendMessageResponse&) {
    times.push_back(base::parse_request_id(request.request_id())->unix_ms());
    if (times.back() > kServerTime_ms - base::kStoredResultLifetime_ms) {
      return grpc::Status::OK;
    }
    v1::ErrorInfo info;
    info.set_reason("REQUEST_ID_FORGOTTEN");
    info.set_outcome(v1::OUTCOME_UNKNOWN);
    info.set_position(9);
    *info.mutable_server_time() = google::protobuf::util::TimeUtil::MillisecondsToTimestamp(kServerTime_ms);
    return error_status(grpc::StatusCode::FAILED_PRECONDITION, "too old", info);
  };
  const ScriptedServer server(script);
  ClientOptions options = options_for({server.address()});
  options.unix_ms = [] { return kTwoDaysBack_ms; };
  Client client(std::move(options));
  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE(std::holds_alternative<Done<v1::SendMessageResponse>>(client.send_message(hello_request())));
  }
  EXPECT_THAT(times, ::testing::ElementsAre(kTwoDaysBack_ms, kServerTime_ms, kServerTime_ms));

  v1::SendMessageRequest again = hello_request();
  again.set_request_id(base::to_string(base::make_request_id(kTwoDaysBack_ms, {})));
  // The id is kept whether or not the caller says that an earlier attempt had an unknown outcome.
  for (const bool previously_unknown : {false, true}) {
    SCOPED_TRACE(previously_unknown);
    const auto outcome = client.send_message(again, {.previously_unknown = previously_unknown});
    ASSERT_TRUE(std::holds_alternative<Unknown>(outcome));
    EXPECT_EQ(std::get<Unknown>(outcome).request_id, again.request_id());
  }
}

TEST(Client, FailsOverFromSilentServer) {
  std::atomic<bool> release = false;
  Script silent;
  silent.send_message = [&](grpc::ServerContext& context, const v1::SendMessageRequest&,
                            v1::SendMessageResponse&) {
    EXPECT_TRUE(testing::wait_until([&] { return context.IsCancelled() || release; }));
    return grpc::Status(grpc::StatusCode::CANCELLED, "");
  };
  FakeSendHandler sends(0, grpc::Status::OK);
  const ScriptedServer first(silent);
  const ScriptedServer second(sends.script());
  ClientOptions options = options_for({first.address(), second.address()});
  options.attempt_timeout = milliseconds(300);
  Client client(std::move(options));
  EXPECT_TRUE(std::holds_alternative<Done<v1::SendMessageResponse>>(client.send_message(hello_request())));
  release = true;
}

TEST(Client, ReconnectsToServerThatComesBack) {
  const base::Address address = dead_address();
  Client client(options_for({address}));
  EXPECT_TRUE(
      std::holds_alternative<Refused>(client.send_message(hello_request(), {.timeout = milliseconds(300)})));
  FakeSendHandler sends(0, grpc::Status::OK);
  const ScriptedServer server(sends.script(), address.port);
  EXPECT_TRUE(std::holds_alternative<Done<v1::SendMessageResponse>>(client.send_message(hello_request())));
}

TEST(Client, DeadServerDoesNotDelayCalls) {
  FakeSendHandler sends(0, grpc::Status::OK);
  const ScriptedServer live_server(sends.script());
  ClientOptions options = options_for({dead_address(), live_server.address()});
  options.timeout = std::chrono::minutes(30);
  options.connect_timeout = std::chrono::minutes(10);  // A call that waited for this would fail the test.
  options.skip_times = {.initial = milliseconds(0), .max = milliseconds(0)};
  Client client(options);
  const auto begin = std::chrono::steady_clock::now();
  for (int call = 0; call < 6; ++call) {
    ASSERT_TRUE(std::holds_alternative<Done<v1::SendMessageResponse>>(client.send_message(hello_request())));
  }
  EXPECT_LT(std::chrono::steady_clock::now() - begin, std::chrono::minutes(5));
}

TEST(Client, StopTokenCancelsCall) {
  Client client(options_for({dead_address()}));
  std::stop_source stop;
  int failed_attempts = 0;
  CallOptions call;
  call.stop = stop.get_token();
  call.on_retry = [&](const RetryInfo&) {
    ++failed_attempts;
    stop.request_stop();
  };
  EXPECT_TRUE(std::holds_alternative<Refused>(client.send_message(hello_request(), call)));
  EXPECT_EQ(failed_attempts, 1) << "the call must not be retried after the stop request";
}

TEST(Client, RetriesReadUntilItSucceeds) {
  std::atomic<int> attempts = 0;
  std::string authorization;
  Script script;
  script.get_account = [&](grpc::ServerContext& context, const v1::GetAccountRequest& request,
                           v1::GetAccountResponse& response) {
    if (++attempts < 3) {
      return refused_status(grpc::StatusCode::UNAVAILABLE, "no leader");
    }
    const auto found = context.client_metadata().find("authorization");
    authorization = std::string(found->second.begin(), found->second.end());
    response.mutable_account()->set_name(request.name());
    return grpc::Status::OK;
  };
  const ScriptedServer server(script);
  ClientOptions options = options_for({server.address()});
  options.token = "secret";
  Client client(std::move(options));
  v1::GetAccountRequest request;
  request.set_name("bob");
  const auto result = client.get_account(request);
  ASSERT_TRUE(result.has_value());
  EXPECT_EQ(result->account().name(), "bob");
  EXPECT_EQ(authorization, "Bearer secret");
}

TEST(Client, RejectsResponseFromDifferentCluster) {
  const auto script_of = [](const std::string& cluster) {
    Script script;
    script.get_account = [cluster](grpc::ServerContext&, const v1::GetAccountRequest&,
                                   v1::GetAccountResponse& response) {
      response.mutable_as_of()->set_cluster_id(cluster);
      return grpc::Status::OK;
    };
    return script;
  };
  const ScriptedServer ours(script_of("aa"));
  const ScriptedServer other(script_of("bb"));
  Client client(options_for({ours.address(), other.address()}));
  ASSERT_TRUE(client.get_account({}).has_value());
  EXPECT_EQ(client.cluster_id(), "aa");
  const auto result = client.get_account({});
  ASSERT_FALSE(result.has_value());
  EXPECT_EQ(result.error().reason, "OTHER_CLUSTER");
}

// Returns a request that serializes to exactly `size_bytes`. The request already has a request id, because
// the client would otherwise add one and so change the size.
v1::SendMessageRequest request_of_size(std::size_t size_bytes) {
  v1::SendMessageRequest request = hello_request();
  request.set_request_id("01890a5d-ac96-774b-bcce-b302099a8057");
  request.set_body(std::string(size_bytes, 'x'));
  request.mutable_body()->resize(size_bytes - (request.ByteSizeLong() - size_bytes));
  EXPECT_EQ(request.ByteSizeLong(), size_bytes);
  return request;
}

TEST(Client, DoesNotSendOversizedRequest) {
  FakeSendHandler sends(0, grpc::Status::OK);
  const ScriptedServer server(sends.script());
  Client client(options_for({server.address()}));
  for (const std::size_t size_bytes : {base::kMaxRequestBytes + 1, 5 * base::kMaxRequestBytes}) {
    const auto request = request_of_size(size_bytes);
    const auto outcome = client.send_message(request);
    const auto* const refused = std::get_if<Refused>(&outcome);
    ASSERT_NE(refused, nullptr);
    EXPECT_EQ(refused->error.code, base::Code::invalid_argument);
    EXPECT_EQ(refused->error.outcome, base::Outcome::refused);
    EXPECT_EQ(refused->error.reason, "REQUEST_TOO_LARGE");
    EXPECT_THAT(refused->error.message, ::testing::HasSubstr("at most 1048576"));
    EXPECT_THAT(refused->error.limit, ::testing::HasSubstr("1048576"));
    const auto again = client.send_message(request, {.previously_unknown = true});
    const auto* const unknown = std::get_if<Unknown>(&again);
    ASSERT_NE(unknown, nullptr) << "the outcome of the earlier attempt is still unknown";
    EXPECT_EQ(unknown->request_id, request.request_id());
    EXPECT_EQ(unknown->error.outcome, base::Outcome::unknown);
  }
  v1::GetAccountRequest lookup;
  lookup.set_name(std::string(base::kMaxRequestBytes, 'x'));
  const auto found = client.get_account(lookup);
  ASSERT_FALSE(found.has_value());
  EXPECT_EQ(found.error().reason, "REQUEST_TOO_LARGE");
  EXPECT_THAT(sends.ids(), SizeIs(0));
  const auto largest = client.send_message(request_of_size(base::kMaxRequestBytes));
  EXPECT_TRUE(std::holds_alternative<Done<v1::SendMessageResponse>>(largest))
      << "a node may accept a request of this size";
  EXPECT_THAT(sends.ids(), SizeIs(1));
}

// gRPC returns the same error for a request that is too large for the server and for a response that is too
// large for the client. The error therefore does not show whether the write took effect.
TEST(Client, GrpcSizeErrorHasUnknownOutcome) {
  FakeSendHandler sends(
      100, {grpc::StatusCode::RESOURCE_EXHAUSTED, "Received message larger than max (5242880 vs. 4194304)"});
  const ScriptedServer server(sends.script());
  Client client(options_for({server.address()}));
  EXPECT_TRUE(std::holds_alternative<Unknown>(client.send_message(hello_request())));
}

TEST(Client, PassesErrorInfoFieldsToCaller) {
  Script script;
  script.mark_read = [](grpc::ServerContext&, const v1::MarkReadRequest&, v1::MarkReadResponse&) {
    v1::ErrorInfo info;
    info.set_reason("TOO_MANY_IDS");
    info.set_outcome(v1::OUTCOME_REFUSED);
    info.set_field("message_ids");
    info.set_limit("1000");
    info.add_message_ids(7);
    info.set_retry_after_ms(3);
    return error_status(grpc::StatusCode::INVALID_ARGUMENT, "at most 1,000 ids", info);
  };
  const ScriptedServer server(script);
  Client client(options_for({server.address()}));
  const auto outcome = client.mark_read({});
  ASSERT_TRUE(std::holds_alternative<Refused>(outcome));
  const base::Error& error = std::get<Refused>(outcome).error;
  EXPECT_EQ(error.code, base::Code::invalid_argument);
  EXPECT_EQ(error.reason, "TOO_MANY_IDS");
  EXPECT_EQ(error.field, "message_ids");
  EXPECT_EQ(error.limit, "1000");
  EXPECT_THAT(error.message_ids, ::testing::ElementsAre(7));
  EXPECT_EQ(error.retry_after_ms, 3U);
}

}  // namespace
}  // namespace parley::client
