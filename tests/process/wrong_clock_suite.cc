// Tests scenario J16 of tests/scenarios.md with real processes. One node's wall clock is a year ahead or two
// days behind, either from its start or after a jump. The cluster must keep using the time of the other
// nodes, so that clients keep working and nothing expires too early or too late.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <csignal>
#include <cstdint>
#include <string>
#include <vector>

#include "base/request_id.h"
#include "client/request_id_generator.h"
#include "tests/process/support/cluster.h"
#include "tests/process/support/node_faults.h"
#include "tests/process/support/send_workload.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using std::chrono::hours;
using std::chrono::milliseconds;
using std::chrono::system_clock;

using Sent = client::Done<v1::SendMessageResponse>;

constexpr hours kYearAhead{365 * 24};
constexpr hours kTwoDaysBack{-48};
// The tolerance for comparing times. It is far smaller than any clock offset that these tests use.
constexpr hours kTolerance{1};

system_clock::time_point to_time(const google::protobuf::Timestamp& time) {
  return system_clock::time_point(std::chrono::seconds(time.seconds()));
}

bool is_near(system_clock::time_point one, system_clock::time_point other) {
  return one - other < kTolerance && other - one < kTolerance;
}

std::string request_id_at(system_clock::time_point time) {
  return base::to_string(base::make_request_id(
      std::chrono::duration_cast<milliseconds>(time.time_since_epoch()).count(), {1, 2, 3, 4, 5}));
}

class WrongClockSuite : public ::testing::TestWithParam<hours> {
 protected:
  [[nodiscard]] NodeFaults& faults(int node) { return faults_[static_cast<std::size_t>(node - 1)]; }

  void sign_up_ann() {
    ann_ = cluster_.client();
    ann_->set_token(sign_up(*ann_, "ann"));
    first_.set_recipient("ann");
    first_.set_body("first");
    first_.set_request_id(client::RequestIdGenerator({}).generate());
    const auto outcome = ann_->send_message(first_);
    ASSERT_TRUE(std::holds_alternative<Sent>(outcome));
    first_position_ = std::get<Sent>(outcome).response.position();
    acknowledged_.push_back({.id = std::get<Sent>(outcome).response.message().id(), .body = first_.body()});
  }

  // Checks, through each node in turn, that a client with a correct clock is unaffected. The sends continue
  // for 200 ms at each node. A leader reads its wall clock once per tick, so 200 ms is long enough for a jump
  // of that clock to take effect.
  void expect_clients_unaffected() {
    for (const int node : cluster_.ids()) {
      SCOPED_TRACE(fmt::format("node {}", node));
      const auto node_client = cluster_.client({node});
      node_client->set_token(ann_->token());
      const auto until = std::chrono::steady_clock::now() + milliseconds(200);
      do {
        v1::SendMessageRequest request;
        request.set_recipient("ann");
        request.set_body("honest");
        const auto outcome = node_client->send_message(request);
        ASSERT_TRUE(std::holds_alternative<Sent>(outcome));
        const auto& message = std::get<Sent>(outcome).response.message();
        ASSERT_TRUE(is_near(to_time(message.sent_at()), system_clock::now())) << message.ShortDebugString();
        acknowledged_.push_back({.id = message.id(), .body = request.body()});
      } while (std::chrono::steady_clock::now() < until);
      expect_result_is_kept(*node_client);
      expect_session_lasts_a_month(*node_client);
      expect_id_of_next_year_is_refused(*node_client);
    }
  }

  void expect_result_is_kept(client::Client& node_client) const {
    const auto again = node_client.send_message(first_);
    ASSERT_TRUE(std::holds_alternative<Sent>(again));
    EXPECT_EQ(std::get<Sent>(again).response.position(), first_position_);
  }

  static void expect_session_lasts_a_month(client::Client& node_client) {
    v1::LogInRequest log_in;
    log_in.set_name("ann");
    log_in.set_password("correct horse");
    const auto outcome = node_client.log_in(log_in);
    ASSERT_TRUE(std::holds_alternative<client::Done<v1::LogInResponse>>(outcome));
    const auto expires = to_time(std::get<client::Done<v1::LogInResponse>>(outcome).response.expires_at());
    EXPECT_TRUE(is_near(expires, system_clock::now() + hours(30 * 24)))
        << (expires - system_clock::now()) / hours(24) << " days";
  }

  static void expect_id_of_next_year_is_refused(client::Client& node_client) {
    v1::SendMessageRequest request;
    request.set_recipient("ann");
    request.set_body("of next year");
    request.set_request_id(request_id_at(system_clock::now() + kYearAhead));
    const auto outcome = node_client.send_message(request);
    ASSERT_TRUE(std::holds_alternative<client::Refused>(outcome));
    const auto& error = std::get<client::Refused>(outcome).error;
    EXPECT_EQ(base::to_string(error.code), "FAILED_PRECONDITION") << error.message;
    EXPECT_TRUE(
        is_near(system_clock::time_point(milliseconds(error.server_time_unix_ms)), system_clock::now()));
  }

  void expect_every_message_once() {
    for (const int node : cluster_.ids()) {
      EXPECT_EQ(inbox_of(cluster_, {node}, ann_->token()), acknowledged_) << "node " << node;
    }
  }

  std::vector<NodeFaults> faults_{3};
  Cluster cluster_{with_faults({.nodes = 3, .start_now = false}, faults_)};
  std::unique_ptr<client::Client> ann_;
  v1::SendMessageRequest first_;
  std::uint64_t first_position_ = 0;
  std::vector<MessageRecord> acknowledged_;  // The messages that the fixture's methods have sent, in order.
};

TEST_P(WrongClockSuite, J16_ToleratesNodeThatStartsWithWrongClock) {
  faults(1).set_wall_offset(GetParam());
  // Start node 1 alone, so that its first attempts to connect fail. It must then retry on a timer, which
  // tests that its timers work despite the wrong clock.
  cluster_.start(1);
  ASSERT_TRUE(wait_until([&] { return cluster_.log(1).contains("waiting for nodes 2, 3"); }));
  cluster_.start_all();
  cluster_.wait_for_leader();
  ASSERT_NO_FATAL_FAILURE(sign_up_ann());
  ASSERT_NO_FATAL_FAILURE(expect_clients_unaffected());
  // Kill and restart the node with the wrong clock.
  cluster_.stop(1, SIGKILL);
  cluster_.wait_for_leader_among({2, 3});
  cluster_.start(1);
  cluster_.wait_for_leader();
  ASSERT_NO_FATAL_FAILURE(expect_clients_unaffected());
  expect_every_message_once();
}

TEST_P(WrongClockSuite, J16_ToleratesLeaderClockJumpingAndReturning) {
  cluster_.start_all();
  const int leader = cluster_.wait_for_leader();
  ASSERT_NO_FATAL_FAILURE(sign_up_ann());
  faults(leader).set_wall_offset(GetParam());
  ASSERT_NO_FATAL_FAILURE(expect_clients_unaffected());
  // Check that the leader has not written its wrong time to the log. A new leader continues from the time in
  // the log, so replacing the leader would expose such a mistake.
  cluster_.stop(leader, SIGKILL);
  const int next = cluster_.wait_for_leader_among(cluster_.all_but(leader));
  cluster_.start(leader);
  cluster_.wait_for_leader();
  ASSERT_NO_FATAL_FAILURE(expect_clients_unaffected());
  // Correct the old leader's clock before shifting the new leader's. Otherwise a majority of the three nodes
  // would have the wrong time.
  faults(leader).set_wall_offset(hours(0));
  ASSERT_NO_FATAL_FAILURE(expect_clients_unaffected());
  faults(next).set_wall_offset(GetParam());
  ASSERT_NO_FATAL_FAILURE(expect_clients_unaffected());
  expect_every_message_once();
}

TEST_P(WrongClockSuite, J16_ToleratesFollowerClockJump) {
  cluster_.start_all();
  const int leader = cluster_.wait_for_leader();
  ASSERT_NO_FATAL_FAILURE(sign_up_ann());
  faults(cluster_.any_follower(leader)).set_wall_offset(GetParam());
  ASSERT_NO_FATAL_FAILURE(expect_clients_unaffected());
  expect_every_message_once();
}

// After the leader's wall clock jumps, the leader must still reconnect to a restarted follower. The jump must
// therefore not delay the timer with which the leader retries. On a busy machine, a node with a correct clock
// may become leader during the test. The wrong clock has then not been tested, so the test repeats its steps,
// for at most five attempts.
TEST_P(WrongClockSuite, J16_LeaderReconnectsToRestartedFollowerAfterClockJump) {
  cluster_.start_all();
  cluster_.wait_for_leader();
  ASSERT_NO_FATAL_FAILURE(sign_up_ann());
  bool leader_unchanged = false;
  for (int attempt = 0; attempt < 5 && !leader_unchanged; ++attempt) {
    const int leader = cluster_.wait_for_leader();
    const auto before = cluster_.status(leader).value_or(v1::GetStatusResponse());
    faults(leader).set_wall_offset(GetParam());
    ASSERT_NO_FATAL_FAILURE(expect_clients_unaffected());
    const int follower = cluster_.any_follower(leader);
    cluster_.stop(follower, SIGKILL);
    const auto node_client = cluster_.client({leader});
    node_client->set_token(ann_->token());
    const std::uint64_t position = send_text(*node_client, "ann", "while one is away");
    ASSERT_NE(position, 0U);
    cluster_.start(follower);
    cluster_.wait_until_applied({follower}, position);
    const auto after = cluster_.status(leader).value_or(v1::GetStatusResponse());
    leader_unchanged = after.role() == v1::ROLE_LEADER && after.term() == before.term();
    // Correct this clock, because the next attempt may shift another node's clock. A majority of the three
    // nodes would then have the wrong time.
    faults(leader).set_wall_offset(hours(0));
  }
  EXPECT_TRUE(leader_unchanged);
}

// A client with a wrong clock must use the server's time in its request ids.
TEST_P(WrongClockSuite, J16_ClientWithWrongClockCanWrite) {
  cluster_.start_all();
  cluster_.wait_for_leader();
  NodeFaults client_faults;
  client_faults.set_wall_offset(GetParam());
  CliRunner ann(cluster_.servers());
  ann.set_wrapper(client_faults.wrapper());
  ASSERT_EQ(ann.run({"register", "ann", "--password-stdin"}, "correct horse\n").exit_code, 0);
  const auto sent = ann.run({"send", "ann", "from another year"});
  EXPECT_EQ(sent.exit_code, 0) << sent.err;
  EXPECT_THAT(ann.run({"inbox"}).out, ::testing::HasSubstr("from another year"));
}

INSTANTIATE_TEST_SUITE_P(WrongClockSuite, WrongClockSuite, ::testing::Values(kYearAhead, kTwoDaysBack),
                         [](const auto& offset) {
                           return std::string(offset.param > hours(0) ? "AYearAhead" : "TwoDaysBack");
                         });

}  // namespace
}  // namespace parley::testing
