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
class Post {
 public:
  explicit Post(grpc::Status first) : first_(std::move(first)) {}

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
          .most_operations = kOperations};
}

Figures run_all(LoadOptions options) {
  Load load(std::move(options));
  Figures figures(steady_clock::now());
  load.run_until(steady_clock::now() + seconds(60), figures);
  EXPECT_TRUE(load.is_over());
  return figures;
}

TEST(LoadGenerator, EachSendHasItsOwnRequestId) {
  Post post(grpc::Status::OK);
  const ScriptedServer server(post.script());
  std::set<std::uint64_t> positions;
  LoadOptions options = options_for(server);
  options.on_sent = [&positions](const Sent& sent) {
    EXPECT_NE(sent.sender, sent.recipient);
    positions.insert(sent.position);
  };
  const Figures figures = run_all(std::move(options));
  EXPECT_EQ(figures.sends.acknowledged, kOperations);
  EXPECT_EQ(figures.sends.latencies.count(), kOperations);
  EXPECT_EQ(figures.sends.errors + figures.retries, 0U) << figures.last_error;
  EXPECT_THAT(post.attempts(), SizeIs(kOperations));
  EXPECT_THAT(positions, SizeIs(kOperations));
}

TEST(LoadGenerator, RetriesUnknownOutcomeWithSameRequestId) {
  Post post(testing::unknown_status(grpc::StatusCode::UNAVAILABLE, "the leader is lost"));
  const ScriptedServer server(post.script());
  const Figures figures = run_all(options_for(server));
  EXPECT_EQ(figures.sends.acknowledged, kOperations);
  EXPECT_EQ(figures.sends.errors, 0U);
  EXPECT_EQ(figures.retries, kOperations);
  EXPECT_THAT(post.attempts(), SizeIs(kOperations));
  for (const auto& [request_id, attempts] : post.attempts()) {
    EXPECT_EQ(attempts, 2) << request_id;
  }
}

TEST(LoadGenerator, RefusalCountsAsErrorWithoutLatency) {
  Post post(testing::refused_status(grpc::StatusCode::NOT_FOUND, "Recipient does not exist.", 7));
  const ScriptedServer server(post.script());
  const Figures figures = run_all(options_for(server));
  EXPECT_EQ(figures.sends.errors, kOperations);
  EXPECT_EQ(figures.sends.acknowledged + figures.sends.latencies.count() + figures.retries, 0U);
  EXPECT_THAT(figures.last_error, ::testing::HasSubstr("Recipient does not exist."));
}

TEST(LoadGenerator, TimeoutCountsAsErrorWithLatency) {
  LoadOptions options{.servers = {testing::dead_address()},
                      .accounts = {{.name = "ann", .token = "a"}},
                      .clients = 2,
                      .most_operations = 2,
                      .timeout = milliseconds(300)};
  const Figures figures = run_all(std::move(options));
  EXPECT_EQ(figures.sends.errors, 2U);
  EXPECT_EQ(figures.sends.latencies.count(), 2U);
  EXPECT_GT(figures.retries, 0U);
}

TEST(LoadGenerator, DeadServerCausesNoErrorsWhileAnotherIsUp) {
  Post post(grpc::Status::OK);
  const ScriptedServer server(post.script());
  LoadOptions options = options_for(server);
  options.servers = {testing::dead_address(), server.address()};
  const Figures figures = run_all(std::move(options));
  EXPECT_EQ(figures.sends.acknowledged, kOperations);
  EXPECT_EQ(figures.sends.errors, 0U);
}

TEST(LoadGenerator, CountsReadsAndSendsSeparately) {
  Post post(grpc::Status::OK);
  const ScriptedServer server(post.script());
  LoadOptions options = options_for(server);
  options.reads_percent = 50;
  options.most_operations = 400;
  const Figures figures = run_all(std::move(options));
  EXPECT_EQ(figures.sends.acknowledged + figures.reads.acknowledged, 400U);
  EXPECT_EQ(figures.sends.acknowledged, post.attempts().size());
  EXPECT_GT(figures.sends.acknowledged, 100U);
  EXPECT_GT(figures.reads.acknowledged, 100U);
}

// The server blocks the only client's first call, so the operations that fall due after it cannot start.
TEST(LoadGenerator, RecordsWaitingTimeOfOperationsThatNeverStarted) {
  std::promise<void> opened;
  const std::shared_future<void> gate = opened.get_future().share();
  Script script;
  script.send_message = [gate](grpc::ServerContext&, const v1::SendMessageRequest&,
                               v1::SendMessageResponse&) {
    gate.wait();
    return grpc::Status::OK;
  };
  const ScriptedServer server(std::move(script));
  LoadOptions options = options_for(server);
  options.clients = 1;
  options.rate_per_s = 1'000;
  options.most_operations.reset();
  Load load(std::move(options));
  Figures figures(steady_clock::now());
  load.run_until(steady_clock::now() + milliseconds(200), figures);
  EXPECT_FALSE(load.drain_until(steady_clock::now(), figures));
  EXPECT_GE(figures.not_begun, 199U);
  EXPECT_EQ(figures.sends.latencies.count(), figures.not_begun);
  EXPECT_GE(figures.sends.latencies.max(), milliseconds(190));
  opened.set_value();
  EXPECT_TRUE(load.drain_until(steady_clock::now() + seconds(60), figures));
  EXPECT_EQ(figures.sends.acknowledged, 1U);
}

void expect_all_given_up(LoadOptions options) {
  const std::size_t clients = options.clients;
  options.most_operations.reset();
  Load load(std::move(options));
  Figures figures(steady_clock::now());
  load.run_until(steady_clock::now() + milliseconds(100), figures);
  EXPECT_FALSE(load.drain_until(steady_clock::now(), figures));
  load.give_up(figures);
  EXPECT_EQ(figures.sends.errors, clients);
  EXPECT_EQ(figures.sends.latencies.count(), clients);
  EXPECT_GE(figures.sends.latencies.max(), milliseconds(90));
  EXPECT_EQ(figures.sends.acknowledged, 0U);
  EXPECT_TRUE(load.drain_until(steady_clock::now(), figures)) << "nothing is under way";
}

// If cancelled operations were not recorded, the statistics would omit exactly the slowest ones.
TEST(LoadGenerator, CancelledCallsCountAsErrorsWithLatency) {
  std::promise<void> opened;
  const std::shared_future<void> gate = opened.get_future().share();
  Script script;
  script.send_message = [gate](grpc::ServerContext&, const v1::SendMessageRequest&,
                               v1::SendMessageResponse&) {
    gate.wait();
    return grpc::Status::OK;
  };
  const ScriptedServer server(std::move(script));
  expect_all_given_up(options_for(server));
  opened.set_value();
}

TEST(LoadGenerator, CancelledRetriesCountAsErrorsWithLatency) {
  expect_all_given_up({.servers = {testing::dead_address()}, .accounts = {{.name = "ann", .token = "a"}}});
}

// A fake account service that tracks which accounts exist. An account's token is its name.
class Registry {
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
      return keeps_all_ ? testing::refused_status(grpc::StatusCode::UNAUTHENTICATED, "no") : grpc::Status::OK;
    };
    return script;
  }
  [[nodiscard]] std::set<std::string> names() {
    const std::scoped_lock lock(mutex_);
    return names_;
  }
  void lose_replies(bool loses) { loses_replies_ = loses; }
  void keep_all() { keeps_all_ = true; }

 private:
  std::mutex mutex_;
  std::set<std::string> names_;
  std::atomic<bool> loses_replies_ = false;
  std::atomic<bool> keeps_all_ = false;
};

class AccountsTest : public ::testing::Test {
 protected:
  Registry registry_;
  const ScriptedServer server_{registry_.script()};
  client::Client client_{{.servers = {server_.address()}}};
  Accounts accounts_{client_, "bench"};
};

TEST_F(AccountsTest, CreatesAndDeletesAccounts) {
  EXPECT_EQ(accounts_.make(3, {}), std::nullopt);
  EXPECT_THAT(registry_.names(), SizeIs(3));
  EXPECT_THAT(registry_.names(), ::testing::Each(::testing::MatchesRegex("bench-[a-z0-9]+-[123]")));
  EXPECT_THAT(accounts_.remove({}), IsEmpty());
  EXPECT_THAT(registry_.names(), IsEmpty());
}

TEST_F(AccountsTest, DeletesAccountWhoseCreationHadUnknownOutcome) {
  registry_.lose_replies(true);
  EXPECT_NE(accounts_.make(3, {.timeout = milliseconds(300)}), std::nullopt);
  EXPECT_THAT(registry_.names(), SizeIs(1));
  registry_.lose_replies(false);
  EXPECT_THAT(accounts_.remove({}), IsEmpty());
  EXPECT_THAT(registry_.names(), IsEmpty());
}

TEST_F(AccountsTest, ReportsAccountsThatCannotBeDeleted) {
  EXPECT_EQ(accounts_.make(2, {}), std::nullopt);
  const std::vector<Account> all = accounts_.all();
  registry_.keep_all();
  const std::vector<AccountLeft> left = accounts_.remove({});
  EXPECT_THAT(left, ::testing::ElementsAre(::testing::Field(&AccountLeft::name, all[0].name),
                                           ::testing::Field(&AccountLeft::name, all[1].name)));
  EXPECT_THAT(left, ::testing::Each(::testing::Field(&AccountLeft::password, ::testing::SizeIs(32))));
}

}  // namespace
}  // namespace parley::load
