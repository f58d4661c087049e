// Tests LoadGenerator's counts and retries, and TemporaryAccounts, against scripted servers.
#include "load/load_generator.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <map>
#include <mutex>
#include <set>
#include <string>

#include "load/temporary_accounts.h"
#include "tests/client/scripted_server.h"

namespace parley::load {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using std::chrono::steady_clock;
using ::testing::IsEmpty;
using testing::Script;
using testing::ScriptedServer;
using ::testing::SizeIs;

constexpr std::size_t kOperations = 40;

// A fake message service that counts the attempts of each request id. It responds to the first, third, fifth
// (and so on) attempt with `first`, and to the others with OK.
class FakeMessageService {
 public:
  explicit FakeMessageService(grpc::Status first) : first_(std::move(first)) {}

  [[nodiscard]] Script script() {
    Script script;
    script.send_message = [this](grpc::ServerContext&, const v1::SendMessageRequest& request,
                                 v1::SendMessageResponse& response) {
      const std::scoped_lock lock(mutex_);
      response.set_position(++position_);
      return ++attempts_[request.request_id()] % 2 == 1 ? first_ : grpc::Status::OK;
    };
    script.list_messages = [](grpc::ServerContext&, const v1::ListMessagesRequest&,
                              v1::ListMessagesResponse&) { return grpc::Status::OK; };
    return script;
  }
  [[nodiscard]] std::map<std::string, int> attempts() {
    const std::scoped_lock lock(mutex_);
    return attempts_;
  }

 private:
  const grpc::Status first_;
  std::mutex mutex_;
  std::map<std::string, int> attempts_;
  std::uint64_t position_ = 0;
};

LoadOptions options_for(const ScriptedServer& server) {
  return {.servers = {server.address()},
          .accounts = {{.name = "ann", .token = "a"}, {.name = "bob", .token = "b"}},
          .clients = 4,
          .max_operations = kOperations};
}

LoadStats run_all(LoadOptions options) {
  LoadGenerator load(std::move(options));
  LoadStats stats(steady_clock::now());
  load.run_until(steady_clock::now() + seconds(60), stats);
  EXPECT_TRUE(load.is_finished());
  return stats;
}

TEST(LoadGenerator, EachSendHasItsOwnRequestId) {
  FakeMessageService service(grpc::Status::OK);
  const ScriptedServer server(service.script());
  std::set<std::uint64_t> positions;
  LoadOptions options = options_for(server);
  options.on_sent = [&positions](const AcknowledgedSend& sent) {
    EXPECT_NE(sent.sender, sent.recipient);
    positions.insert(sent.position);
  };
  const LoadStats stats = run_all(std::move(options));
  EXPECT_EQ(stats.sends.acknowledged, kOperations);
  EXPECT_EQ(stats.sends.latencies.count(), kOperations);
  EXPECT_EQ(stats.sends.errors + stats.retries, 0U) << stats.last_error;
  EXPECT_THAT(service.attempts(), SizeIs(kOperations));
  EXPECT_THAT(positions, SizeIs(kOperations));
}

TEST(LoadGenerator, RetriesUnknownOutcomeWithSameRequestId) {
  FakeMessageService service(testing::unknown_status(grpc::StatusCode::UNAVAILABLE, "the leader is lost"));
  const ScriptedServer server(service.script());
  const LoadStats stats = run_all(options_for(server));
  EXPECT_EQ(stats.sends.acknowledged, kOperations);
  EXPECT_EQ(stats.sends.errors, 0U);
  EXPECT_EQ(stats.retries, kOperations);
  EXPECT_THAT(service.attempts(), SizeIs(kOperations));
  for (const auto& [request_id, attempts] : service.attempts()) {
    EXPECT_EQ(attempts, 2) << request_id;
  }
}

TEST(LoadGenerator, RefusalCountsAsErrorWithoutLatency) {
  FakeMessageService service(
      testing::refused_status(grpc::StatusCode::NOT_FOUND, "Recipient does not exist.", 7));
  const ScriptedServer server(service.script());
  const LoadStats stats = run_all(options_for(server));
  EXPECT_EQ(stats.sends.errors, kOperations);
  EXPECT_EQ(stats.sends.acknowledged + stats.sends.latencies.count() + stats.retries, 0U);
  EXPECT_THAT(stats.last_error, ::testing::HasSubstr("Recipient does not exist."));
}

TEST(LoadGenerator, TimeoutCountsAsErrorWithLatency) {
  LoadOptions options{.servers = {testing::dead_address()},
                      .accounts = {{.name = "ann", .token = "a"}},
                      .clients = 2,
                      .max_operations = 2,
                      .timeout = milliseconds(300)};
  const LoadStats stats = run_all(std::move(options));
  EXPECT_EQ(stats.sends.errors, 2U);
  EXPECT_EQ(stats.sends.latencies.count(), 2U);
  EXPECT_GT(stats.retries, 0U);
}

TEST(LoadGenerator, DeadServerCausesNoErrorsWhileAnotherIsUp) {
  FakeMessageService service(grpc::Status::OK);
  const ScriptedServer server(service.script());
  LoadOptions options = options_for(server);
  options.servers = {testing::dead_address(), server.address()};
  const LoadStats stats = run_all(std::move(options));
  EXPECT_EQ(stats.sends.acknowledged, kOperations);
  EXPECT_EQ(stats.sends.errors, 0U);
}

TEST(LoadGenerator, CountsReadsAndSendsSeparately) {
  FakeMessageService service(grpc::Status::OK);
  const ScriptedServer server(service.script());
  LoadOptions options = options_for(server);
  options.reads_percent = 50;
  options.max_operations = 400;
  const LoadStats stats = run_all(std::move(options));
  EXPECT_EQ(stats.sends.acknowledged + stats.reads.acknowledged, 400U);
  EXPECT_EQ(stats.sends.acknowledged, service.attempts().size());
  EXPECT_GT(stats.sends.acknowledged, 100U);
  EXPECT_GT(stats.reads.acknowledged, 100U);
}

// Returns a script that holds every SendMessage call until `gate` is ready, and then responds with OK.
Script block_sends_until(const std::shared_future<void>& gate) {
  Script script;
  script.send_message = [gate](grpc::ServerContext&, const v1::SendMessageRequest&,
                               v1::SendMessageResponse&) {
    gate.wait();
    return grpc::Status::OK;
  };
  return script;
}

// The server blocks the only client's first call, so the operations that fall due after it cannot start.
TEST(LoadGenerator, RecordsWaitingTimeOfOperationsThatNeverStarted) {
  std::promise<void> opened;
  const ScriptedServer server(block_sends_until(opened.get_future()));
  LoadOptions options = options_for(server);
  options.clients = 1;
  options.rate_per_s = 1'000;
  options.max_operations.reset();
  LoadGenerator load(std::move(options));
  LoadStats stats(steady_clock::now());
  load.run_until(steady_clock::now() + milliseconds(200), stats);
  EXPECT_FALSE(load.drain_until(steady_clock::now(), stats));
  EXPECT_GE(stats.not_started, 199U);
  EXPECT_EQ(stats.sends.latencies.count(), stats.not_started);
  EXPECT_GE(stats.sends.latencies.max(), milliseconds(190));
  opened.set_value();
  EXPECT_TRUE(load.drain_until(steady_clock::now() + seconds(60), stats));
  EXPECT_EQ(stats.sends.acknowledged, 1U);
}

void expect_all_cancelled(LoadOptions options) {
  const std::size_t clients = options.clients;
  options.max_operations.reset();
  LoadGenerator load(std::move(options));
  LoadStats stats(steady_clock::now());
  load.run_until(steady_clock::now() + milliseconds(100), stats);
  EXPECT_FALSE(load.drain_until(steady_clock::now(), stats));
  load.cancel_remaining(stats);
  EXPECT_EQ(stats.sends.errors, clients);
  EXPECT_EQ(stats.sends.latencies.count(), clients);
  EXPECT_GE(stats.sends.latencies.max(), milliseconds(90));
  EXPECT_EQ(stats.sends.acknowledged, 0U);
  EXPECT_TRUE(load.drain_until(steady_clock::now(), stats)) << "no call is in flight";
}

// Cancelled calls must be recorded, because the statistics would otherwise omit exactly the slowest
// operations.
TEST(LoadGenerator, CancelledCallsCountAsErrorsWithLatency) {
  std::promise<void> opened;
  const ScriptedServer server(block_sends_until(opened.get_future()));
  expect_all_cancelled(options_for(server));
  opened.set_value();
}

TEST(LoadGenerator, CancelledRetriesCountAsErrorsWithLatency) {
  expect_all_cancelled({.servers = {testing::dead_address()}, .accounts = {{.name = "ann", .token = "a"}}});
}

// A fake account service that tracks which accounts exist. An account's token is its name.
class FakeAccountService {
 public:
  [[nodiscard]] Script script() {
    Script script;
    script.create_account = [this](grpc::ServerContext&, const v1::CreateAccountRequest& request,
                                   v1::CreateAccountResponse& response) {
      const std::scoped_lock lock(mutex_);
      names_.insert(request.name());
      response.set_token(request.name());
      return loses_replies_ ? testing::unknown_status(grpc::StatusCode::UNAVAILABLE, "lost")
                            : grpc::Status::OK;
    };
    script.delete_account = [this](grpc::ServerContext& context, const v1::DeleteAccountRequest&,
                                   v1::DeleteAccountResponse&) {
      const std::scoped_lock lock(mutex_);
      const auto token = context.client_metadata().find("authorization")->second;
      names_.erase(std::string(token.begin(), token.end()).substr(std::string("Bearer ").size()));
      return refuses_deletions_ ? testing::refused_status(grpc::StatusCode::UNAUTHENTICATED, "no")
                                : grpc::Status::OK;
    };
    return script;
  }
  [[nodiscard]] std::set<std::string> names() {
    const std::scoped_lock lock(mutex_);
    return names_;
  }
  void lose_replies(bool loses) { loses_replies_ = loses; }
  void refuse_deletions() { refuses_deletions_ = true; }

 private:
  std::mutex mutex_;
  std::set<std::string> names_;
  std::atomic<bool> loses_replies_ = false;
  std::atomic<bool> refuses_deletions_ = false;
};

class TemporaryAccountsTest : public ::testing::Test {
 protected:
  FakeAccountService service_;
  const ScriptedServer server_{service_.script()};
  client::Client client_{{.servers = {server_.address()}}};
  TemporaryAccounts accounts_{client_, "bench"};
};

TEST_F(TemporaryAccountsTest, CreatesAndDeletesAccounts) {
  EXPECT_EQ(accounts_.create(3, {}), std::nullopt);
  EXPECT_THAT(service_.names(), SizeIs(3));
  EXPECT_THAT(service_.names(), ::testing::Each(::testing::MatchesRegex("bench-[a-z0-9]+-[123]")));
  EXPECT_THAT(accounts_.remove({}), IsEmpty());
  EXPECT_THAT(service_.names(), IsEmpty());
}

TEST_F(TemporaryAccountsTest, DeletesAccountWhoseCreationHadUnknownOutcome) {
  service_.lose_replies(true);
  EXPECT_NE(accounts_.create(3, {.timeout = milliseconds(300)}), std::nullopt);
  EXPECT_THAT(service_.names(), SizeIs(1));
  service_.lose_replies(false);
  EXPECT_THAT(accounts_.remove({}), IsEmpty());
  EXPECT_THAT(service_.names(), IsEmpty());
}

TEST_F(TemporaryAccountsTest, ReportsAccountsThatCannotBeDeleted) {
  EXPECT_EQ(accounts_.create(2, {}), std::nullopt);
  const std::vector<Account> all = accounts_.all();
  service_.refuse_deletions();
  const std::vector<LeftoverAccount> leftovers = accounts_.remove({});
  EXPECT_THAT(leftovers, ::testing::ElementsAre(::testing::Field(&LeftoverAccount::name, all[0].name),
                                                ::testing::Field(&LeftoverAccount::name, all[1].name)));
  EXPECT_THAT(leftovers,
              ::testing::Each(::testing::Field(&LeftoverAccount::password, ::testing::SizeIs(32))));
}

}  // namespace
}  // namespace parley::load
