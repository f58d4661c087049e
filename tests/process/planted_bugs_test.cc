// Tests the checks that the process suites rely on. SendWorkload runs against a fake server with a planted
// bug (a stale read, or a write that is applied twice) and must reveal the bug.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <mutex>
#include <string>
#include <vector>

#include "tests/client/scripted_server.h"
#include "tests/process/support/send_workload.h"

namespace parley::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

enum class Bug : std::uint8_t { none, stale_read, applied_twice };

// An in-memory chat server with a single inbox. Its bug occurs when the inbox holds five messages.
class FakeChatServer {
 public:
  explicit FakeChatServer(Bug bug) : bug_(bug) {}

  [[nodiscard]] Script script() {
    Script script;
    script.create_account = [](grpc::ServerContext&, const v1::CreateAccountRequest& request,
                               v1::CreateAccountResponse& response) {
      response.set_token(request.name());
      return grpc::Status::OK;
    };
    script.send_message = [this](grpc::ServerContext&, const v1::SendMessageRequest& request,
                                 v1::SendMessageResponse& response) {
      const std::scoped_lock lock(mutex_);
      for (int time = 0; time < (bug_ == Bug::applied_twice && messages_.size() == 5 ? 2 : 1); ++time) {
        v1::Message message;
        message.set_id(messages_.size() + 1);
        message.set_body(request.body());
        messages_.push_back(message);
      }
      *response.mutable_message() = messages_.back();
      return grpc::Status::OK;
    };
    script.list_messages = [this](grpc::ServerContext&, const v1::ListMessagesRequest& request,
                                  v1::ListMessagesResponse& response) {
      const std::scoped_lock lock(mutex_);
      if (!request.newest_first()) {
        response.mutable_messages()->Add(messages_.begin(), messages_.end());
      } else {
        const bool is_stale = bug_ == Bug::stale_read && messages_.size() == 5;
        *response.add_messages() = messages_[messages_.size() - (is_stale ? 2 : 1)];
      }
      return grpc::Status::OK;
    };
    return script;
  }

 private:
  const Bug bug_;
  std::mutex mutex_;
  std::vector<v1::Message> messages_;
};

struct Findings {
  std::vector<std::string> errors;
  bool inbox_matches_acknowledged = false;
};

Findings run_workload_against(Bug bug) {
  FakeChatServer chat(bug);
  const ScriptedServer server(chat.script());
  const auto client = [&server] {
    return std::make_unique<client::Client>(client::ClientOptions{.servers = {server.address()}});
  };
  SendWorkload workload(client(), client(), "ann", "bob");
  workload.wait_for_more(20);
  workload.finish();
  return {.errors = workload.errors(),
          .inbox_matches_acknowledged = inbox_of(*client()) == workload.acknowledged()};
}

TEST(PlantedBugs, ReportsNothingForCorrectServer) {
  const Findings findings = run_workload_against(Bug::none);
  EXPECT_THAT(findings.errors, IsEmpty());
  EXPECT_TRUE(findings.inbox_matches_acknowledged);
}

TEST(PlantedBugs, DetectsStaleRead) {
  EXPECT_THAT(run_workload_against(Bug::stale_read).errors, Not(IsEmpty()));
  EXPECT_THAT(run_workload_against(Bug::stale_read).errors.front(),
              HasSubstr("read after message 5 shows message 4"));
}

TEST(PlantedBugs, DetectsWriteAppliedTwice) {
  EXPECT_FALSE(run_workload_against(Bug::applied_twice).inbox_matches_acknowledged);
}

}  // namespace
}  // namespace parley::testing
