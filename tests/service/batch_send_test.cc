// Tests SendMessages, which sends many messages in one call and returns a separate result for each.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/service/api.h"

namespace parley::test {
namespace {

using ::testing::ElementsAre;

class BatchSendTest : public ::testing::Test {
 protected:
  void add(const std::string& recipient, const std::string& body) {
    v1::SendMessageRequest& message = *request_.add_messages();
    message.set_recipient(recipient);
    message.set_body(body);
    message.set_request_id(fresh_request_id(api_.node));
  }
  [[nodiscard]] base::Result<v1::SendMessagesResponse> send() {
    return api_.call<v1::SendMessagesResponse>(request_, alice_.authorization());
  }
  [[nodiscard]] std::vector<std::string> received() {
    std::vector<std::string> bodies;
    const auto inbox = api_.call<v1::ListMessagesResponse>(v1::ListMessagesRequest(), bob_.authorization());
    EXPECT_TRUE(inbox);
    for (const auto& message : inbox->messages()) {
      bodies.push_back(message.body());
    }
    return bodies;
  }

  Api api_;
  User alice_ = api_.create_account("alice");
  User bob_ = api_.create_account("bob");
  v1::SendMessagesRequest request_;
};

TEST_F(BatchSendTest, MessagesGetPositionsInRequestOrder) {
  for (const char* body : {"one", "two", "three"}) {
    add("bob", body);
  }
  const auto sent = send();
  ASSERT_TRUE(sent) << sent.error().message;
  ASSERT_EQ(sent->results_size(), 3);
  EXPECT_LT(sent->results(0).position(), sent->results(1).position());
  EXPECT_LT(sent->results(1).position(), sent->results(2).position());
  EXPECT_GT(sent->results(2).sent_at().seconds(), 0);
  EXPECT_FALSE(sent->results(2).has_failure());
  EXPECT_THAT(received(), ElementsAre("one", "two", "three"));
}

// SendMessages submits its messages in groups, and posts a task to the executor when a group has finished.
// For each task, this executor records how many writes the node has received so far.
class GroupRecorder : public service::Executor {
 public:
  explicit GroupRecorder(const LocalNode& node) : node_(node), writes_before_(node.writes()) {}
  void post(std::move_only_function<void()> task) override {
    writes.push_back(node_.writes() - writes_before_);
    task();
  }
  std::vector<std::uint64_t> writes;

 private:
  const LocalNode& node_;
  const std::uint64_t writes_before_;
};

TEST_F(BatchSendTest, LargeCallIsProposedInGroupsWhileAnotherSessionIsActive) {
  for (int i = 0; i < 70; ++i) {
    add("bob", "a line of an import");
  }
  const auto groups_after_a_send_by = [this](const User& user) {
    (void)api_.send(user, "bob", "hello");
    const auto recorder = std::make_shared<GroupRecorder>(api_.node);
    std::promise<bool> is_sent;
    api_.service->call(*service::find_method("parley.v1.MessageService", "SendMessages"),
                       request_.SerializeAsString(),
                       {.authorization = alice_.authorization(), .executor = recorder},
                       [&is_sent](const base::Result<service::EncodedResponse>& result) {
                         is_sent.set_value(result.has_value());
                       });
    EXPECT_TRUE(is_sent.get_future().get());
    return recorder->writes;
  };
  EXPECT_THAT(groups_after_a_send_by(bob_), ElementsAre(32U, 64U, 70U));
  EXPECT_THAT(groups_after_a_send_by(alice_), ElementsAre(70U));
}

// SendMessages submits its messages in groups, and posts a task to the executor when a group has finished.
// That task submits the next group. This executor never runs its tasks, so the call stays in progress after
// its first group.
class PausedExecutor : public service::Executor {
 public:
  void post(std::move_only_function<void()> task) override { tasks.push_back(std::move(task)); }
  std::vector<std::move_only_function<void()>> tasks;
};

TEST_F(BatchSendTest, ConcurrentCallsShareOneGroupBudget) {
  for (int i = 0; i < 70; ++i) {
    add("bob", "a line of an import");
  }
  (void)api_.send(alice_, "bob", "This puts the session into the cache.");
  (void)api_.send(bob_, "alice", "hello");
  const auto executor = std::make_shared<PausedExecutor>();
  const auto first_group_size = [&] {
    const std::uint64_t writes_before = api_.node.writes();
    api_.service->call(*service::find_method("parley.v1.MessageService", "SendMessages"),
                       request_.SerializeAsString(),
                       {.authorization = alice_.authorization(), .executor = executor},
                       [](const base::Result<service::EncodedResponse>&) {});
    return api_.node.writes() - writes_before;
  };
  EXPECT_EQ(first_group_size(), 32U);
  EXPECT_EQ(first_group_size(), 16U);
  executor->tasks.clear();
  EXPECT_EQ(first_group_size(), 32U);
  executor->tasks.clear();
}

TEST_F(BatchSendTest, RefusedMessageDoesNotStopTheOthers) {
  add("bob", "one");
  add("nobody-there", "two");
  add("bob", "three");
  const auto sent = send();
  ASSERT_TRUE(sent) << sent.error().message;
  ASSERT_EQ(sent->results_size(), 3);
  EXPECT_EQ(sent->results(1).position(), 0U);
  EXPECT_EQ(sent->results(1).failure().code(), static_cast<std::uint32_t>(base::Code::not_found));
  EXPECT_EQ(sent->results(1).failure().info().reason(), "RECIPIENT_NOT_FOUND");
  EXPECT_EQ(sent->results(1).failure().info().outcome(), v1::OUTCOME_REFUSED);
  EXPECT_THAT(received(), ElementsAre("one", "three"));
}

TEST_F(BatchSendTest, RetryReturnsFirstResultsEvenAfterLogOut) {
  add("bob", "one");
  const auto first = send();
  add("bob", "two");
  const auto second = send();
  ASSERT_TRUE(first && second);
  EXPECT_EQ(second->results(0).position(), first->results(0).position());
  v1::LogOutRequest log_out;
  log_out.set_request_id(fresh_request_id(api_.node));
  ASSERT_TRUE(api_.call<v1::LogOutResponse>(log_out, alice_.authorization()));
  add("bob", "three");
  const auto third = send();
  ASSERT_TRUE(third) << third.error().message;
  EXPECT_EQ(third->results(1).position(), second->results(1).position());
  EXPECT_EQ(third->results(2).failure().info().reason(), "SESSION_ENDED");
  EXPECT_THAT(received(), ElementsAre("one", "two"));
}

TEST_F(BatchSendTest, InvalidMessageOrCountFailsTheWholeCall) {
  add("bob", "one");
  add("bob", "");
  const auto empty = send();
  ASSERT_FALSE(empty);
  EXPECT_EQ(empty.error().code, base::Code::invalid_argument);
  EXPECT_EQ(empty.error().field, "messages[1].body");
  request_.clear_messages();
  EXPECT_EQ(send().error().field, "messages");
  for (int i = 0; i < 1001; ++i) {
    add("bob", "x");
  }
  EXPECT_EQ(send().error().limit, "1000");
  EXPECT_THAT(received(), ElementsAre());
}

TEST_F(BatchSendTest, ErrorSharedByAllMessagesBecomesTheCallsError) {
  add("bob", "one");
  add("bob", "two");
  v1::LogOutRequest log_out;
  log_out.set_request_id(fresh_request_id(api_.node));
  ASSERT_TRUE(api_.call<v1::LogOutResponse>(log_out, alice_.authorization()));
  const auto refused = send();
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().code, base::Code::unauthenticated);
  EXPECT_EQ(refused.error().reason, "SESSION_ENDED");
}

}  // namespace
}  // namespace parley::test
