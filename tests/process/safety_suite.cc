// Tests those safety scenarios (section J of tests/scenarios.md) that need real processes. Each test's name
// starts with its scenario id.
#include <SQLiteCpp/SQLiteCpp.h>
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>

#include <algorithm>
#include <atomic>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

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
  ASSERT_NE(send_note(*client, "ann", "X"), 0U);
  cluster.stop(c, SIGKILL);
  cluster.wipe(c);
  cluster.stop(a, SIGKILL);
  cluster.thaw(b);
  cluster.start(c);
  // C logs that it is waiting to be admitted, and B has no majority without C's vote.
  ASSERT_TRUE(wait_until([&] {
    return cluster.log(c).contains(fmt::format("a node {} is a member already", c));
  })) << cluster.log(c);
  const auto there = cluster.client({b, c});
  there->set_token(ann);
  v1::SendMessageRequest note;
  note.set_recipient("ann");
  note.set_body("Y");
  EXPECT_FALSE(std::holds_alternative<Sent>(there->send_message(note, {.timeout = std::chrono::seconds(6)})));
  // Once A is back, X is still there, and C is admitted as a new member and receives X.
  cluster.start(a);
  cluster.wait_for_leader_among({a, b});
  cluster.wait_for_leader();
  for (const int node : {a, b, c}) {
    const auto messages = inbox_of(cluster, {node}, ann);
    ASSERT_FALSE(messages.empty()) << "node " << node;
    EXPECT_EQ(messages.front().body, "X") << "node " << node;
  }
}

// J1: while one node is missing, the cluster does not bootstrap, and the log names the missing node.
TEST(SafetySuite, J01_BootstrapWaitsForMissingNodeAndNamesIt) {
  Cluster cluster({.nodes = 3, .start_now = false});
  cluster.start(1);
  cluster.start(2);
  ASSERT_TRUE(wait_until([&] { return cluster.log(1).contains("waiting for node 3"); })) << cluster.log(1);
  EXPECT_FALSE(cluster.log(1).contains(" leads")) << cluster.log(1);
  cluster.start(3);
  cluster.wait_for_leader();
}

// J1: nodes with different --cluster lists refuse each other, and both sides log which node has which list.
TEST(SafetySuite, J01_MismatchedClusterListsAreRefused) {
  Cluster cluster({.nodes = 3, .start_now = false});
  cluster.start(1);
  cluster.start(2);
  cluster.start_with_other_list(3);
  const std::string list = cluster.members_list({1, 2, 3});
  const std::string other_list = cluster.members_list({2, 3});
  const auto says = [&](int node, const std::string& what) { return cluster.log(node).contains(what); };
  for (const int node : {1, 2}) {
    // The node that accepts the connection refuses it, and the connecting node receives the reason.
    const std::string refused = fmt::format(
        "the --cluster lists differ: node 3 has \"{}\", node {} has \"{}\"", other_list, node, list);
    EXPECT_TRUE(wait_until([&] { return says(node, "not taken in by node 3: " + refused); }))
        << cluster.log(node);
    EXPECT_TRUE(wait_until([&] { return says(3, "is refused: " + refused); })) << cluster.log(3);
  }
  // If several nodes refuse a node, its log names only one of them.
  const auto says_by_whom = [&](int by) {
    return says(
        3, fmt::format("not taken in by node {0}: the --cluster lists differ: node {0} has \"{1}\", node 3 "
                       "has \"{2}\"",
                       by, list, other_list));
  };
  EXPECT_TRUE(wait_until([&] { return says_by_whom(1) || says_by_whom(2); })) << cluster.log(3);
  for (const int node : cluster.ids()) {
    EXPECT_TRUE(cluster.is_running(node)) << "node " << node;
    EXPECT_FALSE(says(node, " leads")) << cluster.log(node);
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
  const auto everywhere = cluster.client();
  [[maybe_unused]] const std::string ann = sign_up(*everywhere, "ann");
  for (int round = 0; round < 10; ++round) {
    v1::LogInRequest log_in;
    log_in.set_name("ann");
    log_in.set_password("correct horse");
    const auto session = everywhere->log_in(log_in);
    ASSERT_TRUE(std::holds_alternative<client::Done<v1::LogInResponse>>(session));
    const std::string token = std::get<client::Done<v1::LogInResponse>>(session).answer.token();
    const auto here = cluster.client({1 + round % 3});
    const auto there = cluster.client({1 + (round + 1) % 3});
    here->set_token(token);
    there->set_token(token);
    // A new token is valid at once on another node (scenario I5).
    ASSERT_TRUE(there->list_messages({}).has_value());
    ASSERT_TRUE(std::holds_alternative<client::Done<v1::LogOutResponse>>(here->log_out({})));
    const auto read = there->list_messages({});
    ASSERT_FALSE(read.has_value());
    EXPECT_EQ(base::to_string(read.error().code), "UNAUTHENTICATED");
    v1::SendMessageRequest note;
    note.set_recipient("ann");
    note.set_body("after");
    const auto write = there->send_message(note);
    ASSERT_TRUE(std::holds_alternative<client::Refused>(write));
    EXPECT_EQ(base::to_string(std::get<client::Refused>(write).error.code), "UNAUTHENTICATED");
  }
}

// J4: of several concurrent changes of one password, exactly one succeeds.
TEST(SafetySuite, J04_OnlyOneConcurrentPasswordChangeSucceeds) {
  Cluster cluster(3);
  cluster.wait_for_leader();
  const auto everywhere = cluster.client();
  for (int round = 0; round < 5; ++round) {
    const std::string name = fmt::format("ann{}", round);
    const std::string token = sign_up(*everywhere, name);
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
      EXPECT_EQ(std::holds_alternative<client::Done<v1::LogInResponse>>(everywhere->log_in(log_in)) ? 1 : 0,
                done[static_cast<std::size_t>(racer)]);
    }
  }
}

// J4: logins with the old password race with a password change. Once the change is done, all sessions that
// they opened must be invalid, and the old password must be refused.
TEST(SafetySuite, J04_LoginRacingPasswordChangeLeavesNoValidSession) {
  Cluster cluster(3);
  cluster.wait_for_leader();
  const auto everywhere = cluster.client();
  for (int round = 0; round < 3; ++round) {
    v1::LogInRequest log_in;
    log_in.set_name(fmt::format("ann{}", round));
    log_in.set_password("correct horse");
    const std::string token = sign_up(*everywhere, log_in.name());
    std::vector<std::vector<std::string>> opened(3);  // The tokens that the logins returned, for each node.
    std::atomic<int> tries = 0;
    std::atomic<bool> is_changed = false;
    {
      std::vector<std::jthread> racers;
      for (std::size_t racer = 0; racer < opened.size(); ++racer) {
        racers.emplace_back([&, racer] {
          const auto client = cluster.client({static_cast<int>(racer) + 1});
          bool was_changed = false;
          // Stay well below the limit of 20 sessions per account. Otherwise the session that changes the
          // password would be evicted as the oldest. A login that the client retries may open two sessions.
          for (int number = 1; !was_changed; ++number) {
            if (number > 3) {
              EXPECT_TRUE(wait_until([&] { return is_changed.load(); }, std::chrono::minutes(2)));
            }
            // Once `was_changed` is set, this is the last try, and it starts after the change is done.
            was_changed = is_changed || number > 3;
            const auto outcome = client->log_in(log_in);
            const auto* const done = std::get_if<client::Done<v1::LogInResponse>>(&outcome);
            EXPECT_FALSE(was_changed && done != nullptr) << "the old password opened a session";
            if (done != nullptr) {
              opened[racer].push_back(done->answer.token());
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
        everywhere->set_token(old);
        const auto read = everywhere->list_messages({});
        ASSERT_FALSE(read.has_value()) << "a session of the old password lives";
        EXPECT_EQ(base::to_string(read.error().code), "UNAUTHENTICATED");
      }
    }
    EXPECT_GT(sessions, 0U);
  }
}

// Waits until `node` has swept all messages of the account that was deleted at position `deleted_at`, and
// returns the node's applied position at that time.
std::uint64_t position_without_rows(const Cluster& cluster, int node, std::uint64_t deleted_at) {
  SQLite::Database state((cluster.data_folder(node) / "state.db").string(), SQLite::OPEN_READONLY, 10'000);
  std::uint64_t swept_at = 0;
  EXPECT_TRUE(wait_until(
      [&] {
        // A single statement reads both values from the same read snapshot.
        SQLite::Statement look(state,
                               "SELECT (SELECT applied FROM state), "
                               "(SELECT count(*) FROM message WHERE body = 'to be deleted')");
        EXPECT_TRUE(look.executeStep());
        swept_at = static_cast<std::uint64_t>(look.getColumn(0).getInt64());
        return look.getColumn(1).getInt() == 0 && swept_at >= deleted_at;
      },
      std::chrono::minutes(2)));
  return swept_at;
}

// Fills an account's inbox and deletes the account. Returns how many messages other users sent between the
// deletion and the end of the sweep.
std::uint64_t sends_while_an_account_is_swept(Cluster& cluster, const std::string& dan, int round) {
  constexpr int kSenders = 16;
  constexpr int kMessages = 4'000;
  constexpr int kRowsOfACommand = 500;
  const int leader = cluster.wait_for_leader();
  const auto everywhere = cluster.client();
  const std::string name = fmt::format("eve{}", round);
  const std::string eve = sign_up(*everywhere, name);
  {
    std::vector<std::jthread> senders;
    for (int sender = 0; sender < kSenders; ++sender) {
      senders.emplace_back([&] {
        const auto client = cluster.client({leader});
        client->set_token(dan);
        for (int i = 0; i < kMessages / kSenders; ++i) {
          EXPECT_NE(send_note(*client, name, "to be deleted"), 0U);
        }
      });
    }
  }
  Talk talk(cluster, fmt::format("ann{}", round), fmt::format("bob{}", round));
  talk.wait_for_more(5);
  everywhere->set_token(eve);
  v1::DeleteAccountRequest gone;
  gone.set_password("correct horse");
  const auto outcome = everywhere->delete_account(gone);
  const auto* const done = std::get_if<client::Done<v1::DeleteAccountResponse>>(&outcome);
  if (done == nullptr) {
    ADD_FAILURE() << "the account is not deleted";
    return 0;
  }
  const auto deleted_at = done->answer.position();
  everywhere->set_token(dan);
  EXPECT_EQ(inbox_of(*everywhere).size(), 0U);
  const std::uint64_t swept_at = position_without_rows(cluster, leader, deleted_at);
  talk.wait_for_more(5);
  talk.finish();
  EXPECT_THAT(talk.complaints(), ::testing::IsEmpty());
  const auto meanwhile =
      static_cast<std::uint64_t>(std::ranges::count_if(talk.acknowledged(), [&](const Acknowledged& message) {
        return message.id > deleted_at && message.id <= swept_at;
      }));
  fmt::print("{} messages were deleted within {} entries, {} of them sends of others\n", kMessages,
             swept_at - deleted_at, meanwhile);
  // The sweep needs at least this many entries, not counting the workload's sends.
  EXPECT_GE(swept_at - deleted_at - meanwhile, std::uint64_t{kMessages / kRowsOfACommand});
  return meanwhile;
}

// J9: when an account with many received messages is deleted, the messages disappear for both sides at once.
// Their rows are swept in steps of at most 500, and other users' sends continue between the steps.
TEST(SafetySuite, J09_AccountWithManyMessagesIsDeletedInSteps) {
  Cluster cluster(3);
  cluster.wait_for_leader();
  const std::string dan = sign_up(*cluster.client(), "dan");
  bool others_went_on = false;
  // The sweep has few steps, and on a busy machine it can finish before another send arrives. So try several
  // times.
  for (int round = 1; round <= 4 && !others_went_on && !HasFailure(); ++round) {
    others_went_on = sends_while_an_account_is_swept(cluster, dan, round) > 0;
  }
  EXPECT_TRUE(others_went_on);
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
    last = send_note(*client, "ann", fmt::format("a body to be damaged {}", i));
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
  ASSERT_FALSE(damaged.empty()) << "the log holds the body";
  cluster.start(victim);
  ASSERT_TRUE(wait_until([&] { return !cluster.is_running(victim); })) << cluster.log(victim);
  EXPECT_THAT(cluster.log(victim), HasSubstr(damaged.filename().string()));
  EXPECT_NE(send_note(*client, "ann", "the others go on"), 0U);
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
      ASSERT_NE(send_note(*client, "ann", fmt::format("message {}", i)), 0U);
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
