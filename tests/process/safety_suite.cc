// Tests some of the safety scenarios (section J of tests/scenarios.md) with real processes. Each test's name
// starts with its scenario id.
#include <SQLiteCpp/SQLiteCpp.h>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

#include "base/limits.h"
#include "tests/process/support/cluster.h"
#include "tests/process/support/send_workload.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using ::testing::HasSubstr;

using Sent = client::Done<v1::SendMessageResponse>;

// J1: leader A commits message X on A and C while B is frozen. Then C is wiped and restarted with the same
// command line. If C voted as its old incarnation, B could become leader and X would be lost.
TEST(SafetySuite, J01_WipedVoterDoesNotVoteAsOldIncarnation) {
  Cluster cluster(3);
  const int a = cluster.wait_for_leader();
  const int b = cluster.all_but(a)[0];
  const int c = cluster.all_but(a)[1];
  const auto client = cluster.client({a});
  const std::string ann = sign_up(*client, "ann");
  client->set_token(ann);
  cluster.freeze(b);
  ASSERT_NE(send_text(*client, "ann", "X"), 0U);
  cluster.stop(c, SIGKILL);
  cluster.wipe(c);
  cluster.stop(a, SIGKILL);
  cluster.thaw(b);
  cluster.start(c);
  // C is refused, because its id belongs to its old incarnation. Without C's vote, B has no majority.
  ASSERT_TRUE(wait_until([&] { return cluster.log(c).contains(fmt::format("already has a node {}", c)); }))
      << cluster.log(c);
  const auto other_client = cluster.client({b, c});
  other_client->set_token(ann);
  v1::SendMessageRequest request;
  request.set_recipient("ann");
  request.set_body("Y");
  EXPECT_FALSE(std::holds_alternative<Sent>(
      other_client->send_message(request, {.timeout = std::chrono::seconds(6)})));
  // Once node `a` is back, the acknowledged message "X" must still exist. The wiped node `c` is then admitted
  // as a new member, and receives that message too.
  cluster.start(a);
  cluster.wait_for_leader_among({a, b});
  cluster.wait_for_leader();
  for (const int node : {a, b, c}) {
    const auto messages = inbox_of(cluster, {node}, ann);
    ASSERT_FALSE(messages.empty()) << "node " << node;
    EXPECT_EQ(messages.front().body, "X") << "node " << node;
  }
}

// J1: while one node is missing, the cluster does not bootstrap, and node 1 logs which node is missing.
TEST(SafetySuite, J01_BootstrapWaitsForMissingNodeAndNamesIt) {
  Cluster cluster({.nodes = 3, .start_now = false});
  cluster.start(1);
  cluster.start(2);
  ASSERT_TRUE(wait_until([&] { return cluster.log(1).contains("waiting for node 3"); })) << cluster.log(1);
  const std::chrono::milliseconds no_leader_timeout(base::kNoLeaderTimeout_ms);
  EXPECT_FALSE(wait_until([&] { return cluster.log(1).contains(" leads"); }, no_leader_timeout))
      << cluster.log(1);
  const auto started_at = std::chrono::steady_clock::now();
  cluster.start(3);
  cluster.wait_for_leader();
  // The wait for node 3 must not count as time without a leader. On a busy machine, however, the election
  // itself can take long enough to deserve the warning.
  const std::string log = cluster.log(1);
  if (std::chrono::steady_clock::now() - started_at < no_leader_timeout) {
    EXPECT_FALSE(log.contains("a majority of the nodes cannot be reached")) << log;
  }
}

// J1: nodes with different --cluster lists refuse each other, and both sides log which node has which list.
TEST(SafetySuite, J01_MismatchedClusterListsAreRefused) {
  Cluster cluster({.nodes = 3, .start_now = false});
  cluster.start(1);
  cluster.start(2);
  cluster.start_with_mismatched_cluster_list(3);
  const std::string list = cluster.cluster_list({1, 2, 3});
  const std::string other_list = cluster.cluster_list({2, 3});
  const auto log_contains = [&](int node, const std::string& text) {
    return cluster.log(node).contains(text);
  };
  for (const int node : {1, 2}) {
    // The listening node refuses the connection, and the connecting node receives the reason.
    const std::string refused = fmt::format(
        "the --cluster lists differ: node 3 has \"{}\", node {} has \"{}\"", other_list, node, list);
    EXPECT_TRUE(wait_until([&] { return log_contains(node, "node 3 refused the connection: " + refused); }))
        << cluster.log(node);
    EXPECT_TRUE(wait_until([&] { return log_contains(3, "was refused: " + refused); })) << cluster.log(3);
  }
  // Nodes 1 and 2 both refuse node 3, but node 3 logs only one of the refusals, so accept either.
  const auto logs_refusal_by = [&](int by) {
    return log_contains(
        3, fmt::format(
               "node {0} refused the connection: the --cluster lists differ: node {0} has \"{1}\", node 3 "
               "has \"{2}\"",
               by, list, other_list));
  };
  EXPECT_TRUE(wait_until([&] { return logs_refusal_by(1) || logs_refusal_by(2); })) << cluster.log(3);
  for (const int node : cluster.ids()) {
    EXPECT_TRUE(cluster.is_running(node)) << "node " << node;
    EXPECT_FALSE(log_contains(node, " leads")) << cluster.log(node);
  }
  // With the correct list, node 3 is admitted.
  cluster.stop(3, SIGTERM);
  cluster.start(3);
  cluster.wait_for_leader();
}

// J4: a session is logged out at one node, and its token is used at another node immediately afterwards.
TEST(SafetySuite, J04_LoggedOutTokenIsRefusedAtOnceOnOtherNodes) {
  Cluster cluster(3);
  cluster.wait_for_leader();
  const auto any_node = cluster.client();
  [[maybe_unused]] const std::string ann = sign_up(*any_node, "ann");
  for (int round = 0; round < 10; ++round) {
    v1::LogInRequest log_in;
    log_in.set_name("ann");
    log_in.set_password("correct horse");
    const auto session = any_node->log_in(log_in);
    ASSERT_TRUE(std::holds_alternative<client::Done<v1::LogInResponse>>(session));
    const std::string token = std::get<client::Done<v1::LogInResponse>>(session).response.token();
    const auto first_client = cluster.client({1 + round % 3});
    const auto other_client = cluster.client({1 + (round + 1) % 3});
    first_client->set_token(token);
    other_client->set_token(token);
    // A new token is valid at once on another node (scenario I5).
    ASSERT_TRUE(other_client->list_messages({}).has_value());
    ASSERT_TRUE(std::holds_alternative<client::Done<v1::LogOutResponse>>(first_client->log_out({})));
    const auto read = other_client->list_messages({});
    ASSERT_FALSE(read.has_value());
    EXPECT_EQ(base::to_string(read.error().code), "UNAUTHENTICATED");
    v1::SendMessageRequest request;
    request.set_recipient("ann");
    request.set_body("after");
    const auto write = other_client->send_message(request);
    ASSERT_TRUE(std::holds_alternative<client::Refused>(write));
    EXPECT_EQ(base::to_string(std::get<client::Refused>(write).error.code), "UNAUTHENTICATED");
  }
}

// J4: of several concurrent changes of one password, exactly one succeeds.
TEST(SafetySuite, J04_OnlyOneConcurrentPasswordChangeSucceeds) {
  Cluster cluster(3);
  cluster.wait_for_leader();
  const auto any_node = cluster.client();
  for (int round = 0; round < 5; ++round) {
    const std::string name = fmt::format("ann{}", round);
    const std::string token = sign_up(*any_node, name);
    std::vector<int> done(3, 0);
    {
      std::vector<std::jthread> racers;
      for (int racer = 0; racer < 3; ++racer) {
        racers.emplace_back([&, racer] {
          const auto client = cluster.client({1 + racer});
          client->set_token(token);
          v1::ChangePasswordRequest change;
          change.set_password("correct horse");
          change.set_new_password(fmt::format("password of racer {}", racer));
          done[static_cast<std::size_t>(racer)] =
              std::holds_alternative<client::Done<v1::ChangePasswordResponse>>(
                  client->change_password(change))
                  ? 1
                  : 0;
        });
      }
    }
    EXPECT_EQ(done[0] + done[1] + done[2], 1) << "round " << round;
    for (int racer = 0; racer < 3; ++racer) {
      v1::LogInRequest log_in;
      log_in.set_name(name);
      log_in.set_password(fmt::format("password of racer {}", racer));
      const auto outcome = any_node->log_in(log_in);
      const auto* const refused = std::get_if<client::Refused>(&outcome);
      const auto* const unknown = std::get_if<client::Unknown>(&outcome);
      EXPECT_EQ(refused == nullptr && unknown == nullptr ? 1 : 0, done[static_cast<std::size_t>(racer)])
          << "round " << round << ", racer " << racer << ": "
          << (refused != nullptr ? refused->error.message : "")
          << (unknown != nullptr ? "unknown outcome: " + unknown->error.message : "");
    }
  }
}

// J4: logins with the old password race with a password change. Once the change is done, all sessions that
// they opened must be invalid, and the old password must be refused.
TEST(SafetySuite, J04_LoginRacingPasswordChangeLeavesNoValidSession) {
  Cluster cluster(3);
  cluster.wait_for_leader();
  const auto any_node = cluster.client();
  for (int round = 0; round < 3; ++round) {
    v1::LogInRequest log_in;
    log_in.set_name(fmt::format("ann{}", round));
    log_in.set_password("correct horse");
    const std::string token = sign_up(*any_node, log_in.name());
    std::vector<std::vector<std::string>> opened(3);  // The tokens that the logins returned, for each node.
    std::atomic<int> tries = 0;
    std::atomic<bool> is_changed = false;
    {
      std::vector<std::jthread> racers;
      for (std::size_t racer = 0; racer < opened.size(); ++racer) {
        racers.emplace_back([&, racer] {
          const auto client = cluster.client({static_cast<int>(racer) + 1});
          bool was_changed = false;
          // Each thread tries at most three logins before it waits for the password change. That keeps the
          // account below its limit of 20 sessions, even if a retried login opens two sessions. Beyond the
          // limit, the account's oldest session would be evicted, and the test needs that session to change
          // the password.
          for (int number = 1; !was_changed; ++number) {
            if (number > 3) {
              EXPECT_TRUE(wait_until([&] { return is_changed.load(); }, std::chrono::minutes(2)));
            }
            // If the password change has finished before this login starts, the login must fail, and the loop
            // ends after it.
            was_changed = is_changed || number > 3;
            const auto outcome = client->log_in(log_in);
            const auto* const done = std::get_if<client::Done<v1::LogInResponse>>(&outcome);
            EXPECT_FALSE(was_changed && done != nullptr) << "the old password opened a session";
            if (done != nullptr) {
              opened[racer].push_back(done->response.token());
            }
            ++tries;
          }
        });
      }
      EXPECT_TRUE(wait_until([&] { return tries >= 3; }));
      const auto changer = cluster.client({1 + round % 3});
      changer->set_token(token);
      v1::ChangePasswordRequest change;
      change.set_password("correct horse");
      change.set_new_password("battery staple");
      const auto outcome = changer->change_password(change);
      if (const auto* const refused = std::get_if<client::Refused>(&outcome)) {
        ADD_FAILURE() << refused->error.message;
      } else if (const auto* const unknown = std::get_if<client::Unknown>(&outcome)) {
        ADD_FAILURE() << "unknown: " << unknown->error.message;
      }
      is_changed = true;
    }
    std::size_t sessions = 0;
    for (const auto& tokens : opened) {
      for (const std::string& old : tokens) {
        ++sessions;
        any_node->set_token(old);
        const auto read = any_node->list_messages({});
        ASSERT_FALSE(read.has_value()) << "a session of the old password is still valid";
        EXPECT_EQ(base::to_string(read.error().code), "UNAUTHENTICATED");
      }
    }
    EXPECT_GT(sessions, 0U);
  }
}

// Waits until `node` has swept all messages of the account that was deleted at position `deleted_at`, and
// returns the node's applied position at that time.
std::uint64_t wait_until_swept(const Cluster& cluster, int node, std::uint64_t deleted_at) {
  SQLite::Database state((cluster.data_folder(node) / "state.db").string(), SQLite::OPEN_READONLY, 10'000);
  std::uint64_t swept_at = 0;
  EXPECT_TRUE(wait_until(
      [&] {
        // A single statement reads both values from the same read snapshot.
        SQLite::Statement query(state,
                                "SELECT (SELECT applied FROM state), "
                                "(SELECT count(*) FROM message WHERE body = 'to be deleted')");
        EXPECT_TRUE(query.executeStep());
        swept_at = static_cast<std::uint64_t>(query.getColumn(0).getInt64());
        return query.getColumn(1).getInt() == 0 && swept_at >= deleted_at;
      },
      std::chrono::minutes(2)));
  return swept_at;
}

// Returns how many direct conversations the account with the session `token` can see.
int count_conversations_of(const Cluster& cluster, const std::string& token) {
  const auto client = cluster.client();
  client->set_token(token);
  const auto page = client->list_conversations({});
  EXPECT_TRUE(page.has_value()) << page.error().message;
  return page ? page->conversations_size() : -1;
}

// Counts the `sends` that were committed during the sweep that follows position `deleted_at`. The test cannot
// see which log entries are steps of the sweep, so every entry that is not a send counts as a step. The sweep
// has at least `steps` steps, so counting stops at step number `steps`.
std::uint64_t count_sends_between_steps(const std::vector<MessageRecord>& sends, std::uint64_t deleted_at,
                                        int steps) {
  std::uint64_t count = 0;
  int other_entries = 0;
  for (std::uint64_t position = deleted_at + 1; other_entries < steps; ++position) {
    if (std::ranges::find(sends, position, &MessageRecord::id) == sends.end()) {
      ++other_entries;
    } else if (other_entries > 0) {
      ++count;
    }
  }
  return count;
}

// Creates an account, sends it many messages from the session with the token `dan`, and deletes the new
// account. The cluster then sweeps the rows of those messages. Returns how many messages other users sent
// between the steps of the sweep.
std::uint64_t count_sends_during_sweep(Cluster& cluster, const std::string& dan, int round) {
  constexpr int kSenders = 16;
  constexpr int kMessages = 4'000;
  constexpr int kRowsPerCommand = 500;
  const int leader = cluster.wait_for_leader();
  const auto any_node = cluster.client();
  const std::string name = fmt::format("eve{}", round);
  const std::string eve = sign_up(*any_node, name);
  {
    std::vector<std::jthread> senders;
    for (int sender = 0; sender < kSenders; ++sender) {
      senders.emplace_back([&] {
        const auto client = cluster.client({leader});
        client->set_token(dan);
        for (int i = 0; i < kMessages / kSenders; ++i) {
          EXPECT_NE(send_text(*client, name, "to be deleted"), 0U);
        }
      });
    }
  }
  EXPECT_EQ(count_conversations_of(cluster, dan), 1);
  SendWorkload workload(cluster, fmt::format("ann{}", round), fmt::format("bob{}", round));
  workload.wait_for_more(5);
  any_node->set_token(eve);
  v1::DeleteAccountRequest delete_request;
  delete_request.set_password("correct horse");
  const auto outcome = any_node->delete_account(delete_request);
  const auto* const done = std::get_if<client::Done<v1::DeleteAccountResponse>>(&outcome);
  if (done == nullptr) {
    ADD_FAILURE() << "the account is not deleted";
    return 0;
  }
  const auto deleted_at = done->response.position();
  any_node->set_token(dan);
  EXPECT_EQ(inbox_of(*any_node).size(), 0U);
  EXPECT_EQ(count_conversations_of(cluster, dan), 0) << "the sender still sees the deleted messages";
  const std::uint64_t swept_at = wait_until_swept(cluster, leader, deleted_at);
  workload.wait_for_more(5);
  workload.finish();
  EXPECT_THAT(workload.errors(), ::testing::IsEmpty());
  const auto interleaved_sends = static_cast<std::uint64_t>(std::ranges::count_if(
      workload.acknowledged(),
      [&](const MessageRecord& message) { return message.id > deleted_at && message.id <= swept_at; }));
  fmt::print("{} messages were deleted within {} entries, {} of them sends of others\n", kMessages,
             swept_at - deleted_at, interleaved_sends);
  // The sweep needs at least this many entries, not counting the workload's sends.
  EXPECT_GE(swept_at - deleted_at - interleaved_sends, std::uint64_t{kMessages / kRowsPerCommand});
  return count_sends_between_steps(workload.acknowledged(), deleted_at, kMessages / kRowsPerCommand);
}

// J9: when an account with many received messages is deleted, the messages disappear for both sides at once.
// Their rows are swept in steps of at most 500, and other users' sends continue between the steps.
TEST(SafetySuite, J09_AccountWithManyMessagesIsDeletedInSteps) {
  Cluster cluster(3);
  cluster.wait_for_leader();
  const std::string dan = sign_up(*cluster.client(), "dan");
  bool has_interleaved_sends = false;
  // The test must see another user's send between two steps of the sweep. The sweep has only a few steps, and
  // on a busy machine it can finish before any send arrives, so the test tries several times.
  for (int round = 1; round <= 4 && !has_interleaved_sends && !HasFailure(); ++round) {
    has_interleaved_sends = count_sends_during_sweep(cluster, dan, round) > 0;
  }
  EXPECT_TRUE(has_interleaved_sends);
}

// J17: a flipped bit in the middle of the log stops the node, which logs the damaged file's name. The other
// nodes continue.
TEST(SafetySuite, J17_FlippedBitInLogStopsNodeAndNamesFile) {
  Cluster cluster(3);
  const int leader = cluster.wait_for_leader();
  const auto client = cluster.client();
  client->set_token(sign_up(*client, "ann"));
  std::uint64_t last = 0;
  for (int i = 0; i < 50; ++i) {
    last = send_text(*client, "ann", fmt::format("a body to be damaged {}", i));
    ASSERT_NE(last, 0U);
  }
  const int victim = cluster.all_but(leader)[0];
  cluster.wait_until_applied({victim}, last);
  cluster.stop(victim, SIGTERM);
  std::filesystem::path damaged;
  for (const auto& entry : std::filesystem::recursive_directory_iterator(cluster.data_folder(victim))) {
    if (!entry.is_regular_file() || entry.path().extension() != ".log") {
      continue;
    }
    std::fstream file(entry.path(), std::ios::in | std::ios::out | std::ios::binary);
    const std::string bytes{std::istreambuf_iterator<char>(file), {}};
    if (const auto at = bytes.find("a body to be damaged 20"); at != std::string::npos) {
      file.clear();
      file.seekp(static_cast<std::streamoff>(at));
      file.put(static_cast<char>(bytes[at] ^ 1));
      damaged = entry.path();
    }
  }
  ASSERT_FALSE(damaged.empty()) << "the log must contain the body";
  cluster.start(victim);
  ASSERT_TRUE(wait_until([&] { return !cluster.is_running(victim); })) << cluster.log(victim);
  EXPECT_THAT(cluster.log(victim), HasSubstr(damaged.filename().string()));
  EXPECT_THAT(cluster.log(victim), HasSubstr("--set-aside"));
  EXPECT_NE(send_text(*client, "ann", "the others go on"), 0U);
}

// J20: all addresses change between a stop and a start. The nodes must reconnect and keep every message.
TEST(SafetySuite, J20_ClusterKeepsAllMessagesWhenAllAddressesChange) {
  Cluster cluster(5);
  cluster.wait_for_leader();
  const std::string ann = sign_up(*cluster.client(), "ann");
  {
    const auto client = cluster.client();
    client->set_token(ann);
    for (int i = 0; i < 20; ++i) {
      ASSERT_NE(send_text(*client, "ann", fmt::format("message {}", i)), 0U);
    }
  }
  const auto before = inbox_of(cluster, {}, ann);
  cluster.stop_all(SIGTERM);
  cluster.change_all_addresses();
  cluster.start_all();
  cluster.wait_for_leader();
  for (const int node : cluster.ids()) {
    EXPECT_EQ(inbox_of(cluster, {node}, ann), before) << "node " << node;
  }
  EXPECT_EQ(before.size(), 20U);
}

}  // namespace
}  // namespace parley::testing
