// IntegrationClient is a simulated client that checks that the commands for bots, hooks, push subscriptions
// and rate limits take effect exactly once. It also checks these promises:
//   - A post with an idempotency key creates one message, although each attempt has a new request id.
//   - A token stops working when it is rotated or revoked, and so does the former secret of an incoming hook.
//   - A push subscription ends with its session.
//
// Not thread-safe.
#pragma once

#include <deque>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/cluster/sequential_client.h"

namespace parley::sim {

class IntegrationClient final : public SequentialClient {
 public:
  IntegrationClient(SimulatedCluster& cluster, Rng rng) : SequentialClient(cluster, rng, "integration") {}

  // Returns true once the setup has put a row into each table for bots, hooks and push.
  [[nodiscard]] bool is_set_up() const { return !setup_end_.is_none(); }

 private:
  // The state that the commands change.
  struct View {
    std::vector<chat::Bot> bots;  // Without the times at which the tokens were issued.
    std::vector<chat::Hook> hooks;
    std::set<chat::SessionHash> working_tokens;
    std::optional<chat::PushSubscription> subscription;
    std::vector<chat::Receiver> receivers;
    chat::IntegrationSettings settings;
    std::deque<std::string> newest_messages;  // The bodies of the room's newest messages, newest first.
    bool operator==(const View&) const = default;
  };

  bool continue_setup() override;
  void change_state() override;
  base::Result<bool> has_expected_state(chat::Reader& reader, const SimulatedNode& node) override;
  [[nodiscard]] base::Result<View> read_view(chat::Reader& reader) const;
  [[nodiscard]] std::vector<chat::Receiver> expected_receivers() const;

  void create_bot(const std::string& name);
  void toggle_room(chat::Bot& bot);
  void change_second_bot();
  void change_token();
  void send_as_bot();
  void create_hook(chat::HookKind kind);
  // Runs a command that changes `hook`, and expects that the hook gets a new version.
  void write_hook_change(const chat::Command& command, chat::Hook& hook);
  void change_hooks();
  void post();
  void repeat_post();
  // Sends `post` with a new request id for each attempt. That imitates a program that retries its HTTP
  // request to an incoming hook: a node generates a new request id for each of those requests.
  void send_post(const chat::PostHookMessage& post, chat::Verdict expected);
  void subscribe();
  void change_subscription();
  void change_settings();
  // Returns a new message body, and records it in `expected_` as the room's newest message.
  [[nodiscard]] std::string expect_new_message();

  // The first bot owns the tokens and hooks. The client never deletes that bot or the incoming hook.
  [[nodiscard]] chat::Bot& first_bot() { return expected_.bots.front(); }
  [[nodiscard]] chat::Hook& incoming_hook() { return expected_.hooks.front(); }

  chat::Principal person_;  // The session is none while the person is logged out.
  chat::RoomId room_;
  chat::MessageId question_;                  // The person's message that the outgoing hook replies to.
  std::vector<chat::SessionHash> tokens_;     // All secrets that the first bot's tokens have had.
  std::vector<chat::PostHookMessage> posts_;  // The successful posts to the incoming hook.
  base::Position setup_end_;                  // The position of the setup's last command.
  View expected_;  // What a read of the state should return once the command in progress has been applied.
};

}  // namespace parley::sim
