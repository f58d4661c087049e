// Checks that a retry with the same request id returns the first result and has no second effect, at every
// node. The retries follow a lost reply, a change of leader, or a restart of all nodes. These are scenarios
// I1 and J5 of tests/scenarios.md.
#include <fmt/format.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <csignal>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <regex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "client/client.h"
#include "client/request_id_generator.h"
#include "client/watch.h"
#include "tests/process/support/cluster.h"
#include "tests/process/support/faulty_proxy.h"
#include "tests/process/support/send_workload.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::StartsWith;

// The name of the one write that the state machine refuses, so that the refusal is its stored result.
constexpr const char* kRefusedWrite = "SendMessage to nobody";

std::string new_request_id() { return client::RequestIdGenerator({}).generate(); }

// Formats the part of an outcome that a retry must repeat. Leaves out the session token and its expiry,
// because a retry gets new ones.
template <class Answer>
std::string describe_outcome(const client::WriteOutcome<Answer>& outcome) {
  if (const auto* const refused = std::get_if<client::Refused>(&outcome)) {
    return fmt::format("refused {} {} at {}", base::to_string(refused->error.code), refused->error.reason,
                       refused->error.position.value());
  }
  if (const auto* const unknown = std::get_if<client::Unknown>(&outcome)) {
    return "unknown: " + unknown->error.message;
  }
  Answer answer = std::get<client::Done<Answer>>(outcome).response;
  if constexpr (requires { answer.clear_token(); }) {
    answer.clear_token();
    answer.clear_expires_at();
  }
  return answer.ShortDebugString();
}

// Returns the last position in a string that describe_outcome() returned.
std::uint64_t position_in(const std::string& description) {
  static const std::regex pattern("(?:position: | at )(\\d+)");
  std::uint64_t position = 0;
  for (std::sregex_iterator match(description.begin(), description.end(), pattern);
       match != std::sregex_iterator(); ++match) {
    position = std::stoull((*match)[1].str());
  }
  return position;
}

// The session tokens of the accounts that the writes use, and the ids of two messages that bob has received.
struct Accounts {
  std::string prefix;  // Starts the name of each account.
  std::string ann;
  std::string bob;
  std::string logs_out;
  std::string changes_password;
  std::string deletes_account;
  std::uint64_t to_read = 0;
  std::uint64_t to_delete = 0;
};

Accounts create_accounts(client::Client& client, const std::string& prefix) {
  Accounts users{.prefix = prefix};
  users.ann = sign_up(client, prefix + "ann");
  users.bob = sign_up(client, prefix + "bob");
  users.logs_out = sign_up(client, prefix + "leaver");
  users.changes_password = sign_up(client, prefix + "changer");
  users.deletes_account = sign_up(client, prefix + "goner");
  client.set_token(users.ann);
  users.to_read = send_text(client, prefix + "bob", "to be read");
  users.to_delete = send_text(client, prefix + "bob", "to be deleted");
  return users;
}

// A write that can be sent repeatedly, always with the same request id.
struct Write {
  std::string name;
  std::string token;
  std::function<std::string(client::Client&)> attempt;
};

// Returns one write of each basic kind. LogIn is left out, because it has no request id and opens a new
// session each time.
std::vector<Write> all_writes(const Accounts& users) {
  v1::CreateAccountRequest create;
  create.set_name(users.prefix + "new");
  create.set_password("correct horse");
  create.set_request_id(new_request_id());
  v1::SendMessageRequest message;
  message.set_recipient(users.prefix + "bob");
  message.set_body("once");
  message.set_request_id(new_request_id());
  v1::SendMessageRequest to_nobody = message;
  to_nobody.set_recipient(users.prefix + "nobody");
  to_nobody.set_request_id(new_request_id());
  v1::MarkReadRequest read;
  read.add_message_ids(users.to_read);
  read.set_request_id(new_request_id());
  v1::DeleteMessagesRequest remove;
  remove.add_message_ids(users.to_delete);
  remove.set_request_id(new_request_id());
  v1::LogOutRequest log_out;
  log_out.set_request_id(new_request_id());
  v1::ChangePasswordRequest change;
  change.set_password("correct horse");
  change.set_new_password("battery staple");
  change.set_request_id(new_request_id());
  v1::DeleteAccountRequest delete_request;
  delete_request.set_password("correct horse");
  delete_request.set_request_id(new_request_id());
  return {
      {"CreateAccount", "",
       [=](client::Client& client) { return describe_outcome(client.create_account(create)); }},
      {"SendMessage", users.ann,
       [=](client::Client& client) { return describe_outcome(client.send_message(message)); }},
      {kRefusedWrite, users.ann,
       [=](client::Client& client) { return describe_outcome(client.send_message(to_nobody)); }},
      {"MarkRead", users.bob,
       [=](client::Client& client) { return describe_outcome(client.mark_read(read)); }},
      {"DeleteMessages", users.bob,
       [=](client::Client& client) { return describe_outcome(client.delete_messages(remove)); }},
      {"LogOut", users.logs_out,
       [=](client::Client& client) { return describe_outcome(client.log_out(log_out)); }},
      {"ChangePassword", users.changes_password,
       [=](client::Client& client) { return describe_outcome(client.change_password(change)); }},
      {"DeleteAccount", users.deletes_account,
       [=](client::Client& client) { return describe_outcome(client.delete_account(delete_request)); }},
  };
}

std::string send_at(const Cluster& cluster, int node, const Write& write) {
  const auto client = cluster.client({node});
  client->set_token(write.token);
  return write.attempt(*client);
}

// Returns the new session's token, or an empty string if the login did not succeed.
std::string log_in(client::Client& client, const std::string& name, const std::string& password) {
  v1::LogInRequest request;
  request.set_name(name);
  request.set_password(password);
  const auto outcome = client.log_in(request);
  const auto* const done = std::get_if<client::Done<v1::LogInResponse>>(&outcome);
  return done == nullptr ? "" : done->response.token();
}

bool is_valid_session(client::Client& client, const std::string& token) {
  client.set_token(token);
  return client.list_messages({}).has_value();
}

bool account_exists(client::Client& client, const std::string& name) {
  v1::GetAccountRequest request;
  request.set_name(name);
  return client.get_account(request).has_value();
}

// Returns whether every write of all_writes() has taken effect, and the sent message exists only once.
// kRefusedWrite is meant to be refused, and so has no effect to check.
bool all_writes_took_effect(client::Client& client, const Accounts& users) {
  if (is_valid_session(client, users.logs_out) || is_valid_session(client, users.deletes_account)) {
    return false;
  }
  client.set_token(users.bob);
  const auto inbox = client.list_messages({});
  return account_exists(client, users.prefix + "new") && !account_exists(client, users.prefix + "goner") &&
         inbox && inbox->messages_size() == 2 && inbox->messages(0).id() == users.to_read &&
         inbox->messages(0).read() && inbox->messages(1).body() == "once" &&
         log_in(client, users.prefix + "changer", "correct horse").empty() &&
         !log_in(client, users.prefix + "changer", "battery staple").empty();
}

// Sessions that are opened after the first attempts: for the account that logged out, for the account that
// changed its password, and for a new account that has taken the deleted account's name. The retries of
// LogOut, ChangePassword and DeleteAccount must not end these sessions.
struct NewSessions {
  std::string logs_out;
  std::string changes_password;
  std::string deletes_account;
  std::uint64_t position = 0;  // The position of a write made after all three sessions were opened.
};

NewSessions open_new_sessions(client::Client& client, const Accounts& users) {
  NewSessions sessions;
  sessions.logs_out = log_in(client, users.prefix + "leaver", "correct horse");
  sessions.changes_password = log_in(client, users.prefix + "changer", "battery staple");
  sessions.deletes_account = sign_up(client, users.prefix + "goner");
  client.set_token(users.bob);
  sessions.position = send_text(client, users.prefix + "ann", "all is done");
  EXPECT_NE(sessions.position, 0U);
  return sessions;
}

template <class Answer>
std::string describe_response(base::Result<Answer> answer) {
  if (!answer) {
    ADD_FAILURE() << answer.error().message;
    return answer.error().message;
  }
  answer->clear_as_of();
  return answer->ShortDebugString() + "\n";
}

// Returns, as text, the accounts, messages, conversations and unread counts that ann and bob can see.
std::string visible_state(client::Client& client, const Accounts& users) {
  v1::ListAccountsRequest accounts;
  accounts.set_pattern(users.prefix + "*");
  client.set_token(users.bob);
  std::string visible_state = describe_response(client.list_accounts(accounts));
  for (const std::string& token : {users.ann, users.bob}) {
    client.set_token(token);
    v1::ListMessagesRequest conversation;
    conversation.set_peer(users.prefix + (token == users.ann ? "bob" : "ann"));
    visible_state +=
        describe_response(client.list_messages({})) + describe_response(client.list_messages(conversation)) +
        describe_response(client.list_conversations({})) + describe_response(client.get_unread_counts({}));
  }
  return visible_state;
}

// Records a watch's events as text, except for heartbeats.
class EventRecorder final : public client::WatchHandler {
 public:
  void on_connected(const std::string&, std::uint64_t) override {}
  void on_event(const v1::WatchResponse& event) override {
    if (!event.has_heartbeat()) {
      add(event.has_message() ? event.message().body() : event.ShortDebugString());
    }
  }
  void on_resync() override { add("resync"); }
  void on_stream_error(const std::string&, const base::Error&) override {}
  void on_end(const base::Error& error) override { add("end: " + error.message); }

  [[nodiscard]] std::vector<std::string> all() const {
    const std::scoped_lock lock(mutex_);
    return all_;
  }

 private:
  void add(std::string event) {
    const std::scoped_lock lock(mutex_);
    all_.push_back(std::move(event));
  }
  mutable std::mutex mutex_;
  std::vector<std::string> all_;
};

class RetrySuite : public ::testing::Test {
 protected:
  [[nodiscard]] std::uint64_t applied_at(int node) {
    return cluster_.status(node).value_or(v1::GetStatusResponse()).applied_index();
  }

  // Retries every write at every node, and expects the same result as the first time. The map `first` holds
  // those original results, by the name of the write.
  void expect_first_results(const std::vector<Write>& writes,
                            const std::map<std::string, std::string>& first) const {
    for (const Write& write : writes) {
      const bool is_refused = first.at(write.name).starts_with("refused NOT_FOUND");
      EXPECT_EQ(is_refused, write.name == kRefusedWrite) << write.name << ": " << first.at(write.name);
      EXPECT_FALSE(first.at(write.name).starts_with("unknown")) << write.name << ": " << first.at(write.name);
      for (const int node : cluster_.ids()) {
        EXPECT_EQ(send_at(cluster_, node, write), first.at(write.name))
            << write.name << " again, at node " << node;
      }
    }
  }

  // Checks that the visible state still equals `before`, that the new sessions are still valid, and that ann
  // and bob have had no event since `sessions.position`. To check the last point, it sends one more message,
  // which must be the only event that their watches report.
  void expect_nothing_changed(const Accounts& users, const NewSessions& sessions,
                              const std::string& before) const {
    const auto client = cluster_.client();
    EXPECT_EQ(visible_state(*client, users), before);
    for (const std::string& token :
         {sessions.logs_out, sessions.changes_password, sessions.deletes_account}) {
      EXPECT_TRUE(is_valid_session(*client, token)) << (token == sessions.logs_out           ? "leaver"
                                                        : token == sessions.changes_password ? "changer"
                                                                                             : "goner");
    }
    client->set_token(users.ann);
    EXPECT_NE(send_text(*client, users.prefix + "bob", "the next event"), 0U);
    for (const std::string& token : {users.ann, users.bob}) {
      client->set_token(token);
      EventRecorder events;
      const client::Watch watch(*client, {.after_position = sessions.position}, events);
      EXPECT_TRUE(wait_until([&] {
        const auto all = events.all();
        return std::ranges::find(all, "the next event") != all.end();
      }));
      EXPECT_THAT(events.all(), ElementsAre("the next event")) << (token == users.ann ? "ann" : "bob");
    }
  }

  // Sends every write once, calls `fault`, and then retries every write at every node.
  void run(const std::string& prefix, const std::function<void()>& fault) {
    const auto any_node = cluster_.client();
    const Accounts users = create_accounts(*any_node, prefix);
    const auto writes = all_writes(users);
    const int leader = cluster_.wait_for_leader();
    std::map<std::string, std::string> first;
    for (const Write& write : writes) {
      first[write.name] = send_at(cluster_, leader, write);
    }
    ASSERT_TRUE(all_writes_took_effect(*any_node, users));
    const NewSessions sessions = open_new_sessions(*any_node, users);
    const std::string before = visible_state(*any_node, users);
    fault();
    cluster_.wait_for_leader();
    expect_first_results(writes, first);
    expect_nothing_changed(users, sessions, before);
  }

  // Sends every write to `node` through a proxy that drops the replies, with a separate client for each
  // write. `any_token` is any valid session token, which the clients need only to connect. Each Write
  // supplies its own token for the call.
  void send_with_lost_replies(int node, const std::vector<Write>& writes,
                              const std::string& any_token) const {
    FaultyProxy proxy(cluster_.client_address(node));
    client::ClientOptions options;
    options.servers = {proxy.address()};
    options.token = any_token;
    // Each write gets one attempt, during which the client keeps the connection open. The timeout is also the
    // node's deadline, so it must be long enough for every write to take effect on a busy machine.
    options.timeout = std::chrono::seconds(15);
    options.attempt_timeout = options.timeout;
    options.keepalive_interval = std::chrono::minutes(1);
    std::vector<std::unique_ptr<client::Client>> clients;
    for (const Write& write : writes) {
      clients.push_back(std::make_unique<client::Client>(options));
      // Connect before replies are dropped, so that the write itself reaches the node.
      EXPECT_TRUE(wait_until([&] { return clients.back()->get_status({}).has_value(); }));
      clients.back()->set_token(write.token);
    }
    proxy.drop_replies();
    std::vector<std::string> answers(writes.size());
    {
      std::vector<std::jthread> threads;
      for (std::size_t i = 0; i < writes.size(); ++i) {
        threads.emplace_back([&, i] { answers[i] = writes[i].attempt(*clients[i]); });
      }
    }
    EXPECT_THAT(answers, Each(StartsWith("unknown")));
  }

  void kill_leader_until_another_leads() {
    const int leader = cluster_.wait_for_leader();
    cluster_.stop(leader, SIGKILL);
    EXPECT_NE(cluster_.wait_for_leader(), leader);
    cluster_.start(leader);
  }

  Cluster cluster_{5};
};

TEST_F(RetrySuite, ReturnsFirstResultAfterLeaderChange) {
  run("l.", [this] { kill_leader_until_another_leads(); });
}

TEST_F(RetrySuite, ReturnsFirstResultAfterFullRestartWithNewLeader) {
  run("r.", [this] {
    const int leader = cluster_.wait_for_leader();
    cluster_.stop_all(SIGKILL);
    cluster_.start_all();
    if (cluster_.wait_for_leader() == leader) {
      kill_leader_until_another_leads();
    }
  });
}

TEST_F(RetrySuite, ReturnsFirstResultAtAnotherNodeAfterLostReply) {
  const auto any_node = cluster_.client();
  const Accounts users = create_accounts(*any_node, "p.");
  const auto writes = all_writes(users);
  const int leader = cluster_.wait_for_leader();
  const std::uint64_t before = applied_at(leader);
  const std::uint64_t term = cluster_.leader_term();
  send_with_lost_replies(leader, writes, users.bob);
  // A node refuses writes during a long election. The proxy drops those refusals too, so the clients do not
  // retry. The test must then send the writes again.
  if (cluster_.leader_term() != term && !all_writes_took_effect(*any_node, users)) {
    send_with_lost_replies(leader, writes, users.bob);
  }
  // Wait for the writes' effects rather than for a position, because maintenance entries also advance the
  // position.
  ASSERT_TRUE(wait_until([&] { return all_writes_took_effect(*any_node, users); }, std::chrono::minutes(2)));
  const NewSessions sessions = open_new_sessions(*any_node, users);
  const std::string seen = visible_state(*any_node, users);
  std::map<std::string, std::string> first;
  for (const Write& write : writes) {
    first[write.name] = send_at(cluster_, cluster_.any_follower(leader), write);
    EXPECT_GT(position_in(first[write.name]), before) << first[write.name];
    // If the retry returned the stored result, its position is that of the first attempt, which was applied
    // before the new sessions were opened. The refused write is exempt: it has no effect that the test could
    // wait for above, so its first attempt may have been applied later. expect_first_results() still shows
    // that its result is stored.
    EXPECT_TRUE(position_in(first[write.name]) < sessions.position || write.name == kRefusedWrite)
        << "the retry was executed again instead of returning the stored result: " << first[write.name];
  }
  expect_first_results(writes, first);
  expect_nothing_changed(users, sessions, seen);
}

// Scenario J5 of tests/scenarios.md. The retry of a send returns the first result even if the recipient has
// been deleted since.
TEST_F(RetrySuite, ReturnsFirstResultAfterRecipientIsDeleted) {
  const auto client = cluster_.client();
  const std::string ann = sign_up(*client, "ann");
  const std::string bob = sign_up(*client, "bob");
  v1::SendMessageRequest message;
  message.set_recipient("bob");
  message.set_body("once");
  message.set_request_id(new_request_id());
  client->set_token(ann);
  const auto outcome = client->send_message(message);
  const std::string first = describe_outcome(outcome);
  ASSERT_TRUE(std::holds_alternative<client::Done<v1::SendMessageResponse>>(outcome)) << first;
  client->set_token(bob);
  v1::DeleteAccountRequest delete_request;
  delete_request.set_password("correct horse");
  ASSERT_TRUE(std::holds_alternative<client::Done<v1::DeleteAccountResponse>>(
      client->delete_account(delete_request)));
  client->set_token(ann);
  EXPECT_EQ(describe_outcome(client->send_message(message)), first);
}

// Scenario J5 of tests/scenarios.md. A retry with a different password must reveal nothing about the first
// result.
TEST_F(RetrySuite, RejectsCreateAccountRetryWithDifferentPassword) {
  const auto client = cluster_.client();
  v1::CreateAccountRequest create;
  create.set_name("ann");
  create.set_password("correct horse");
  create.set_request_id(new_request_id());
  ASSERT_TRUE(
      std::holds_alternative<client::Done<v1::CreateAccountResponse>>(client->create_account(create)));
  create.set_password("battery staple");
  const std::uint64_t term = cluster_.leader_term();
  auto outcome = client->create_account(create);
  // An election can leave the outcome of an attempt unknown. The client then retries, and the retry is
  // refused for its wrong password. Such a refusal is not a stored result, so it does not show the client
  // what happened to the earlier attempt. The call thus ends as Unknown, and the test has to repeat it.
  if (std::holds_alternative<client::Unknown>(outcome) && cluster_.leader_term() != term) {
    outcome = client->create_account(create);
  }
  ASSERT_TRUE(std::holds_alternative<client::Refused>(outcome));
  EXPECT_EQ(std::get<client::Refused>(outcome).error.code, base::Code::invalid_argument);
  create.set_password("correct horse");
  EXPECT_TRUE(
      std::holds_alternative<client::Done<v1::CreateAccountResponse>>(client->create_account(create)));
}

TEST_F(RetrySuite, RejectsReusedRequestIdWithDifferentContent) {
  const auto client = cluster_.client();
  client->set_token(sign_up(*client, "ann"));
  v1::SendMessageRequest message;
  message.set_recipient("ann");
  message.set_body("one");
  message.set_request_id(new_request_id());
  ASSERT_TRUE(std::holds_alternative<client::Done<v1::SendMessageResponse>>(client->send_message(message)));
  message.set_body("another");
  const auto outcome = client->send_message(message);
  ASSERT_TRUE(std::holds_alternative<client::Refused>(outcome));
  EXPECT_EQ(std::get<client::Refused>(outcome).error.code, base::Code::invalid_argument);
}

}  // namespace
}  // namespace parley::testing
