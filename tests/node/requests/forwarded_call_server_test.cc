// Tests ForwardedCallServer, which passes the calls forwarded by peers to the service layer. It does so on
// its own thread, and limits the number and total size of the calls in progress.
#include "node/requests/forwarded_call_server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "tests/node/support/fake_log.h"
#include "tests/support/wait_until.h"

namespace parley::node::testing {
namespace {

using parley::testing::wait_until;

// Holds all calls until the test calls answer_all().
class HoldingHandler final : public ApiHandler {
 public:
  void on_call(ApiCall call, Deadline, ApiCallback done) override {
    const std::scoped_lock lock(mutex_);
    thread_ = std::this_thread::get_id();
    held_.emplace_back(std::move(call), std::move(done));
  }
  [[nodiscard]] std::size_t count() const {
    const std::scoped_lock lock(mutex_);
    return held_.size();
  }
  [[nodiscard]] std::thread::id thread() const {
    const std::scoped_lock lock(mutex_);
    return thread_;
  }
  void answer_all(const base::Result<std::string>& result) {
    std::vector<std::pair<ApiCall, ApiCallback>> held;
    {
      const std::scoped_lock lock(mutex_);
      held.swap(held_);
    }
    for (auto& [call, done] : held) {
      done(result);
    }
  }

 private:
  mutable std::mutex mutex_;
  std::vector<std::pair<ApiCall, ApiCallback>> held_;
  std::thread::id thread_;
};

class ForwardedCallServerTest : public ::testing::Test {
 protected:
  static ForwardCall forward(std::uint64_t id, std::size_t size_bytes = 10) {
    return {.forward_id = id,
            .deadline_ms = 1'000,
            .call = {.method = "S/Read", .request = base::Payload(std::string(size_bytes, 'r'))}};
  }
  [[nodiscard]] std::vector<CallReply> replies() const {
    const std::scoped_lock lock(mutex_);
    return replies_;
  }

  mutable std::mutex mutex_;
  std::vector<CallReply> replies_;
  ForwardedCallServer server_{2, 1'000, [this](const raft::Member& origin, CallReply reply) {
                                EXPECT_EQ(origin, member(3));
                                const std::scoped_lock lock(mutex_);
                                replies_.push_back(std::move(reply));
                              }};
};

TEST_F(ForwardedCallServerTest, RunsHandlerOnAnotherThreadAndRepliesWithForwardId) {
  const auto handler = std::make_shared<HoldingHandler>();
  server_.set_handler(handler);
  auto call = forward(7);
  ASSERT_TRUE(server_.serve(member(3), call));
  ASSERT_TRUE(wait_until([&] { return handler->count() == 1; }));
  EXPECT_NE(handler->thread(), std::this_thread::get_id());
  handler->answer_all("page");
  EXPECT_EQ(replies(), (std::vector<CallReply>{{.forward_id = 7, .answer = base::Payload("page")}}));
}

TEST_F(ForwardedCallServerTest, RepliesNotServedWithoutHandler) {
  // The server keeps only a weak pointer, so this handler is destroyed at once.
  server_.set_handler(std::make_shared<HoldingHandler>());
  auto call = forward(7);
  ASSERT_TRUE(server_.serve(member(3), call));
  ASSERT_TRUE(wait_until([&] { return !replies().empty(); }));
  EXPECT_EQ(replies().front(), (CallReply{.forward_id = 7, .answer = CallFailure::not_served}));
}

TEST_F(ForwardedCallServerTest, HoldsPermitsUntilCallIsAnswered) {
  const auto handler = std::make_shared<HoldingHandler>();
  server_.set_handler(handler);
  auto call = forward(1);
  ASSERT_TRUE(server_.serve(member(3), call));
  call = forward(2);
  ASSERT_TRUE(server_.serve(member(3), call));
  ASSERT_TRUE(wait_until([&] { return handler->count() == 2; }));
  call = forward(3);
  EXPECT_FALSE(server_.serve(member(3), call));
  EXPECT_EQ(call, forward(3)) << "untouched";
  handler->answer_all("page");
  EXPECT_TRUE(server_.serve(member(3), call));
  ASSERT_TRUE(wait_until([&] { return handler->count() == 1; }));
  handler->answer_all("page");
  call = forward(4, 1'000);
  ASSERT_TRUE(server_.serve(member(3), call));
  ASSERT_TRUE(wait_until([&] { return handler->count() == 1; }));
  call = forward(5);
  EXPECT_FALSE(server_.serve(member(3), call)) << "the limit of bytes in flight is reached";
  handler->answer_all("page");
}

// An error with a NodeProblem, such as a failed state or a shutdown, becomes a CallFailure, so that the
// forwarding node can retry at another leader. Every other error is the response to the call.
TEST(CallReplies, OnlyNodeLocalErrorsBecomeRetryableFailures) {
  using base::Code;
  const auto reply = [](base::Error error) {
    return make_reply(5, std::unexpected(std::move(error))).answer;
  };
  using enum base::NodeProblem;
  for (const auto trouble : {state_failed, state_unreadable, no_leader, shutting_down}) {
    const auto refused = base::refused(trouble, "");
    EXPECT_TRUE(reply(refused) == CallReply{.answer = CallFailure::not_served}.answer) << refused.reason;
    EXPECT_TRUE(reply(base::outcome_unknown(trouble, "")) == CallReply{.answer = CallFailure::lost}.answer)
        << refused.reason;
  }
  const auto error = base::refused(Code::resource_exhausted, "OVERLOADED", "busy");
  EXPECT_TRUE(reply(error) == CallReply{.answer = error}.answer);
  const auto too_large = make_reply(5, std::string(kMaxResponseBytes + 1, 'x'));
  ASSERT_TRUE(std::holds_alternative<base::Error>(too_large.answer));
  EXPECT_EQ(make_reply(5, "page"), (CallReply{.forward_id = 5, .answer = base::Payload("page")}));
}

}  // namespace
}  // namespace parley::node::testing
