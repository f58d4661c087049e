// Tests the service's resource limits. Requests beyond a limit are refused at once, unread responses use
// bounded memory, and calls with unknown sessions share read barriers.
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "base/limits.h"
#include "service/encoding/error_codec.h"
#include "service/limits/response_budget.h"
#include "service/outbox.h"
#include "tests/service/api.h"

namespace parley::test {
namespace {

using namespace std::chrono_literals;

TEST(Overload, CallsInFlightAreBounded) {
  auto options = fast_service_options();
  options.max_calls_in_flight = 3;
  Api api(options);
  const User alice = api.create_account("alice");
  v1::GetAccountRequest request;
  request.set_name("alice");
  api.node.hold_requests(true);
  std::vector<std::future<base::Result<std::string>>> waiting;
  for (int i = 0; i < 3; ++i) {
    waiting.push_back(api.start_call("parley.v1.AccountService", "GetAccount", request.SerializeAsString(),
                                     alice.authorization()));
  }
  const auto refused = api.call_raw("parley.v1.AccountService", "GetAccount", request.SerializeAsString(),
                                    alice.authorization());
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, base::Code::resource_exhausted);
  EXPECT_EQ(refused.error().outcome, base::Outcome::refused);
  EXPECT_GT(refused.error().retry_after_ms, 0U);
  api.node.hold_requests(false);
  for (auto& call : waiting) {
    EXPECT_TRUE(call.get());
  }
  EXPECT_TRUE(api.call_raw("parley.v1.AccountService", "GetAccount", request.SerializeAsString(),
                           alice.authorization()));
}

// A request that exceeds kMaxRequestBytes must not get an overload error, which would invite a retry.
TEST(Overload, OversizedRequestIsReportedAsTooLargeRatherThanAsOverload) {
  auto options = fast_service_options();
  options.max_request_bytes_in_flight = 1'000;
  const Api api(options);
  const auto too_large =
      api.call_raw("parley.v1.MessageService", "SendMessage", std::string(base::kMaxRequestBytes + 1, 'x'));
  ASSERT_FALSE(too_large);
  EXPECT_EQ(too_large.error().reason, "REQUEST_TOO_LARGE");
  const auto too_much = api.call_raw("parley.v1.MessageService", "SendMessage", std::string(2'000, 'x'));
  ASSERT_FALSE(too_much);
  EXPECT_EQ(too_much.error().reason, "OVERLOADED");
}

// Keeps responses without releasing them, as the gateway must when a client does not read.
class UnreadResponses : public ::testing::Test {
 protected:
  static constexpr std::size_t kMaxBytes = 400'000;
  static service::ServiceOptions options() {
    auto options = fast_service_options();
    options.max_response_bytes_in_flight = kMaxBytes;
    return options;
  }

  template <class Request>
  void call_without_reading(const Request& request) {
    api_.service->call(
        *service::find_method(Api::service_of<Request>(), Api::method_of<Request>()),
        request.SerializeAsString(), {.authorization = alice_.authorization()},
        [this](base::Result<service::EncodedResponse> response) { held_.push_back(std::move(response)); });
  }
  [[nodiscard]] std::size_t used_bytes() const { return api_.service->load().response_bytes_in_flight; }

  Api api_{options()};
  const User alice_ = api_.create_account("alice");
  std::vector<base::Result<service::EncodedResponse>> held_;
};

TEST_F(UnreadResponses, FullBudgetRefusesReadsBeforeWrites) {
  const std::string body(base::kMaxBodyBytes, 'x');
  for (int i = 0; i < 5; ++i) {
    (void)api_.send(alice_, "alice", body);
  }
  EXPECT_EQ(used_bytes(), 0U) << "consumed responses no longer count";
  for (int i = 0; i < 4; ++i) {
    call_without_reading(v1::ListMessagesRequest());
  }
  ASSERT_EQ(held_.size(), 4U);
  EXPECT_TRUE(held_[2]);
  ASSERT_FALSE(held_[3]) << "four pages of 82 KB exceed three quarters of the budget";
  EXPECT_EQ(held_[3].error().code, base::Code::resource_exhausted);
  EXPECT_EQ(held_[3].error().reason, "OVERLOADED");
  EXPECT_EQ(held_[3].error().outcome, base::Outcome::refused);
  EXPECT_TRUE(api_.call<v1::GetUnreadCountsResponse>(v1::GetUnreadCountsRequest(), alice_.authorization()))
      << "the last quarter is reserved for small responses";
  v1::SendMessageRequest send;
  send.set_recipient("alice");
  send.set_body(body);
  const auto read_bytes = used_bytes();
  while (used_bytes() < kMaxBytes) {
    call_without_reading(send);
    ASSERT_TRUE(held_.back()) << "the write was executed";
  }
  const auto no_read =
      api_.call<v1::GetUnreadCountsResponse>(v1::GetUnreadCountsRequest(), alice_.authorization());
  ASSERT_FALSE(no_read);
  EXPECT_EQ(no_read.error().reason, "OVERLOADED");
  while (used_bytes() < read_bytes + kMaxBytes) {
    call_without_reading(send);
    ASSERT_TRUE(held_.back()) << "a budget that reads have filled does not block writes";
  }
  const auto writes = api_.node.writes();
  const auto refused = api_.call<v1::SendMessageResponse>(send, alice_.authorization());
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().reason, "OVERLOADED");
  EXPECT_EQ(refused.error().outcome, base::Outcome::refused);
  EXPECT_EQ(api_.node.writes(), writes) << "the write was not started";
  held_.clear();
  EXPECT_EQ(used_bytes(), 0U);
  EXPECT_TRUE(api_.call<v1::SendMessageResponse>(send, alice_.authorization()));
}

TEST_F(UnreadResponses, ReadResponsesNeverBlockWrites) {
  const auto held = api_.service->response_budget()->charge(10 * kMaxBytes);
  EXPECT_FALSE(api_.call<v1::GetUnreadCountsResponse>(v1::GetUnreadCountsRequest(), alice_.authorization()));
  v1::LogInRequest log_in;
  log_in.set_name("alice");
  log_in.set_password(alice_.password);
  EXPECT_TRUE(api_.call<v1::LogInResponse>(log_in));
  (void)api_.create_account("bob");
  (void)api_.send(alice_, "bob", "hello");
}

TEST_F(UnreadResponses, StreamResponsesAreBoundedAndNeverBlockWrites) {
  constexpr std::size_t kStreams = 40;
  const std::string event(base::kMaxBodyBytes, 'x');
  std::vector<std::unique_ptr<service::Outbox>> unread;
  std::vector<service::Outbox::Next> being_written;
  for (std::size_t i = 0; i < kStreams; ++i) {
    auto& outbox = *unread.emplace_back(std::make_unique<service::Outbox>(100, 100 * kMaxBytes, [] {}));
    outbox.use_budget(api_.service->response_budget());
    ASSERT_TRUE(outbox.send(event)) << "one event always fits";
    being_written.push_back(outbox.next());
    while (outbox.send(event)) {
    }
  }
  EXPECT_GT(used_bytes(), 2 * kMaxBytes);
  EXPECT_LE(used_bytes(), kMaxBytes + kStreams * 40 * 1024);
  (void)api_.send(alice_, "alice", event);
}

// For each stream, charges the response budget twice: for a full queue, and for the data that is being
// written to the socket. No real responses are allocated.
TEST(ResponseBudget, BoundsTheUnreadEventsOfTheMostStreamsThatANodeAllows) {
  const service::ServiceOptions options;
  const auto budget = std::make_shared<service::ResponseBudget>(options.max_response_bytes_in_flight);
  std::vector<service::ResponseCharge> unread;
  const auto fill_queue = [&] {
    std::size_t held_bytes = 0;
    for (const std::size_t size_bytes : {base::kMaxBodyBytes, 3'000UL, 896UL}) {
      if (auto charge = budget->try_charge_queued(size_bytes, held_bytes)) {
        held_bytes += charge->bytes();
        unread.push_back(*std::move(charge));
      }
    }
  };
  for (std::size_t stream = 0; stream < options.max_streams; ++stream) {
    fill_queue();
    fill_queue();
  }
  EXPECT_LE(budget->used_bytes(), options.max_response_bytes_in_flight + 400UL * 1024 * 1024);
  EXPECT_TRUE(budget->try_charge_queued(500, 0)) << "a short event still reaches a client that reads";
  unread.clear();
  const auto reads = budget->charge(options.max_response_bytes_in_flight);
  const auto writes = budget->charge_write(options.max_response_bytes_in_flight);
  EXPECT_TRUE(budget->try_charge_queued(base::kMaxBodyBytes, 0)) << "other responses leave the reserve alone";
}

TEST(ResponseBudget, CutsOffStreamsWithABacklogBeforeStreamsThatAreRead) {
  constexpr std::size_t kBacklogBytes = 2'000;
  const auto budget = std::make_shared<service::ResponseBudget>(1'000'000);
  std::vector<service::ResponseCharge> unread;
  while (auto charge = budget->try_charge_queued(base::kMaxBodyBytes, kBacklogBytes)) {
    unread.push_back(*std::move(charge));
    ASSERT_LT(unread.size(), 100'000U);
  }
  const auto first = budget->try_charge_queued(base::kMaxBodyBytes, 0);
  const auto second = budget->try_charge_queued(0, 0, base::kMaxBodyBytes);
  EXPECT_TRUE(first && second) << "a stream with an empty queue still gets the largest message";
  EXPECT_FALSE(budget->try_charge_queued(50, base::kMaxBodyBytes)) << "a heartbeat ends a stalled stream";
}

base::Error reader_too_slow() {
  return base::refused(base::Code::resource_exhausted, "STREAM_TOO_SLOW", "Too slow.");
}

// When the gateway ends a stream at its deadline, the service may keep sending to the stream for a while.
TEST(Outbox, RejectsMessagesAfterFinish) {
  service::Outbox outbox(10, 1'000, [] {});
  ASSERT_TRUE(outbox.send("before"));
  outbox.finish(base::refused(base::Code::deadline_exceeded, "DEADLINE_EXCEEDED", "Over."));
  EXPECT_FALSE(outbox.send("after")) << "another event would delay the end of the stream";
  outbox.finish(reader_too_slow());  // The service does this after a failed send().
  const auto last = outbox.next();
  ASSERT_TRUE(last.message);
  EXPECT_EQ(last.message->bytes, "before");
  const auto end = outbox.next().end;
  ASSERT_TRUE(end);
  EXPECT_EQ(end->reason, "DEADLINE_EXCEEDED");
}

TEST(Outbox, DiscardsQueuedMessagesAfterCutOff) {
  service::Outbox outbox(10, 1'000, [] {});
  ASSERT_TRUE(outbox.send("not written"));
  ASSERT_TRUE(outbox.send("after it"));
  outbox.finish(base::refused(base::NodeProblem::shutting_down, "Over."));
  EXPECT_TRUE(outbox.next().message);
  outbox.cut_off(reader_too_slow());
  EXPECT_TRUE(outbox.is_cut_off());
  const auto next = outbox.next();
  EXPECT_FALSE(next.message);
  ASSERT_TRUE(next.end);
  EXPECT_EQ(next.end->reason, "STREAM_TOO_SLOW");
}

TEST(Outbox, CutsOffSlowReadersButKeepsServingFastOnes) {
  constexpr std::size_t kMaxBytes = 4UL * 1024 * 1024;
  const auto budget = std::make_shared<service::ResponseBudget>(kMaxBytes);
  const auto open = [&] {
    auto outbox = std::make_unique<service::Outbox>(1'000'000, kMaxBytes, [] {});
    outbox->use_budget(budget);
    return outbox;
  };
  std::vector<std::unique_ptr<service::Outbox>> unread;
  std::size_t last_bytes = kMaxBytes;
  for (int i = 0; i < 40; ++i) {
    unread.push_back(open());
    const auto before = budget->used_bytes();
    while (unread.back()->send(std::string(1'000, 'x'))) {
    }
    const auto bytes = budget->used_bytes() - before;
    EXPECT_LE(bytes, last_bytes) << "the limit per stream shrinks as the budget fills";
    last_bytes = bytes;
  }
  EXPECT_LT(budget->used_bytes(), kMaxBytes);
  const auto reading = open();
  for (int i = 0; i < 100; ++i) {
    ASSERT_TRUE(reading->send(std::string(1'000, 'x'))) << "a client that reads is still served";
    EXPECT_TRUE(reading->next().message);
  }
  unread.front()->finish(reader_too_slow());
  auto taken = unread.back()->next().message;
  ASSERT_TRUE(taken);
  for (const auto& outbox : unread) {
    outbox->close();
  }
  EXPECT_EQ(budget->used_bytes(), taken->charge.bytes()) << "the response counts until it is written";
  taken.reset();
  EXPECT_EQ(budget->used_bytes(), 0U);
}

TEST(Overload, PasswordQueueIsBounded) {
  auto options = fast_service_options();
  options.password_cost.passes = 20'000;  // Slow enough that the queue fills up during the first hash.
  options.max_waiting_passwords = 1;
  Api api(options);
  std::vector<std::future<base::Result<std::string>>> calls;
  for (int i = 0; i < 20; ++i) {
    v1::CreateAccountRequest request;
    request.set_name("user" + std::to_string(i));
    request.set_password("password one");
    calls.push_back(api.start_call("parley.v1.AccountService", "CreateAccount", request.SerializeAsString()));
  }
  int done = 0;
  int refused = 0;
  for (auto& call : calls) {
    const auto result = call.get();
    if (result) {
      ++done;
    } else {
      EXPECT_EQ(result.error().code, base::Code::resource_exhausted);
      EXPECT_GT(result.error().retry_after_ms, 0U);
      ++refused;
    }
  }
  EXPECT_GE(done, 1);
  EXPECT_GE(refused, 1);
}

TEST(Overload, WriteWithExpiredDeadlineIsNotProposed) {
  Api api;
  const User alice = api.create_account("alice");
  v1::SendMessageRequest request;
  request.set_recipient("alice");
  request.set_body("late");
  const auto writes = api.node.writes();
  const auto refused = api.start_call("parley.v1.MessageService", "SendMessage", request.SerializeAsString(),
                                      alice.authorization(), std::chrono::steady_clock::now() - 1ms)
                           .get();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, base::Code::deadline_exceeded);
  EXPECT_EQ(refused.error().outcome, base::Outcome::refused);
  EXPECT_EQ(api.node.writes(), writes);
}

TEST(Overload, SessionMissingFromTheLocalStateIsAccepted) {
  Api api;
  const User alice = api.create_account("alice");
  api.node.freeze_stale_reads(true);
  v1::LogInRequest log_in;
  log_in.set_name("alice");
  log_in.set_password(alice.password);
  service::Service other_service(api.node, fast_service_options());
  std::promise<base::Result<std::string>> opened;
  other_service.call(*service::find_method("parley.v1.AccountService", "LogIn"), log_in.SerializeAsString(),
                     {}, [&](base::Result<std::string> result) { opened.set_value(std::move(result)); });
  const auto bytes = opened.get_future().get();
  ASSERT_TRUE(bytes);
  v1::LogInResponse session;
  ASSERT_TRUE(session.ParseFromString(*bytes));
  // The frozen state does not contain the new session. A stale read and a write with the session's token must
  // still succeed.
  v1::ListMessagesRequest stale;
  stale.set_stale(true);
  EXPECT_TRUE(api.call<v1::ListMessagesResponse>(stale, "Bearer " + session.token()));
  v1::SendMessageRequest send;
  send.set_recipient("alice");
  send.set_body("a millisecond after login");
  EXPECT_TRUE(api.call<v1::SendMessageResponse>(send, "Bearer " + session.token()));
  api.node.freeze_stale_reads(false);
}

TEST(Overload, CallsWithEndedSessionsShareOneReadBarrierAtATime) {
  Api api;
  const User alice = api.create_account("alice");
  ASSERT_TRUE(api.call<v1::LogOutResponse>(v1::LogOutRequest(), alice.authorization()));
  service::Service fresh(api.node, fast_service_options());
  v1::ListMessagesRequest stale;
  stale.set_stale(true);
  const auto before = api.node.linearizable_reads();
  api.node.hold_requests(true);
  constexpr int kCalls = 200;
  std::vector<std::promise<base::Result<std::string>>> responses(kCalls);
  for (auto& response : responses) {
    fresh.call(*service::find_method("parley.v1.MessageService", "ListMessages"), stale.SerializeAsString(),
               {.authorization = alice.authorization()},
               [&](base::Result<std::string> result) { response.set_value(std::move(result)); });
  }
  EXPECT_EQ(api.node.linearizable_reads(), before + 1);
  api.node.hold_requests(false);
  for (auto& response : responses) {
    const auto result = response.get_future().get();
    ASSERT_FALSE(result);
    EXPECT_EQ(result.error().code, base::Code::unauthenticated);
  }
  EXPECT_EQ(api.node.linearizable_reads(), before + 2)
      << "one barrier is in flight, and the other reads share the next";
}

// The service's part of scenarios J6 and J22 of tests/scenarios.md: if the node reports a write's outcome as
// unknown, the service passes that outcome on unchanged.
TEST(Overload, J6_UnknownOutcomeIsReportedAsUnknown) {
  Api api;
  const User alice = api.create_account("alice");
  api.node.lose_next_reply();
  v1::SendMessageRequest request;
  request.set_recipient("alice");
  request.set_body("perhaps");
  const auto lost = api.call<v1::SendMessageResponse>(request, alice.authorization());
  ASSERT_FALSE(lost);
  EXPECT_EQ(lost.error().outcome, base::Outcome::unknown);
  const auto refused_error = base::refused(base::Code::resource_exhausted, "OVERLOADED", "Too much.");
  api.node.refuse_writes(refused_error);
  const auto refused = api.call<v1::SendMessageResponse>(request, alice.authorization());
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error(), refused_error);
}

TEST(ErrorCodec, RoundTrip) {
  base::Error error = base::outcome_unknown(base::Code::unavailable, "LEADER_LOST", "The leader was lost.");
  error.field = "f";
  error.limit = "1 to 2";
  error.message_ids = {1, 2, 3};
  error.retry_after_ms = 7;
  error.server_time_unix_ms = 1'700'000'000'123;
  error.position = base::Position(42);
  EXPECT_EQ(service::decode_status_details(service::encode_status_details(error)), error);
  EXPECT_EQ(service::decode_status_details("garbage"), std::nullopt);
  EXPECT_EQ(service::decode_status_details(""), std::nullopt);
}

}  // namespace
}  // namespace parley::test
