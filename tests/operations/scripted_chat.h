// Stand-ins for the chat's state and for the receivers, with which tests drive the delivery task on a
// FakeCluster. Only one thread may use them at a time.
#pragma once

#include <algorithm>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "operations/integrations/chat_access.h"
#include "outbound/sender.h"
#include "tests/operations/fake_cluster.h"
#include "tests/web_push/rfc_example.h"

namespace parley::operations {

// A chat with one receiver, to which every message is due.
class ScriptedChat final : public ChatAccess {
 public:
  struct Reply {
    chat::PostHookMessage command;
    node::WriteCallback done;
  };

  explicit ScriptedChat(FakeCluster& cluster) : cluster_(cluster) {}

  void add_hook() {
    add_receiver(chat::ReceiverKind::hook);
    hook = {.id = receiver.id,
            .version = receiver.version,
            .kind = chat::HookKind::outgoing,
            .bot = receiver.account,
            .url = "https://receiver.test/secret"};
  }
  void add_subscription(const std::string& server_key) {
    add_receiver(chat::ReceiverKind::push);
    const web_push::Subscription browser = web_push::rfc_example::subscription();
    subscription = {.id = receiver.id,
                    .version = receiver.version,
                    .account = receiver.account,
                    .target = {.endpoint = "https://push.test/secret",
                               .public_key = browser.public_key(),
                               .auth_secret = browser.auth_secret(),
                               .server_key = server_key,
                               .app_url = "https://chat.test/"}};
  }
  // Each message gets a conversation of its own, so that pushes are neither combined nor delayed.
  chat::MessageId send(const std::string& body) {
    const std::uint64_t position = append_entry().value();
    messages_.push_back({.id = chat::MessageId(position),
                         .conversation = chat::ConversationId(position),
                         .sender_name = "ann",
                         .body = body,
                         .sent_at_unix_ms = time.unix_ms});
    return messages_.back().id;
  }

  [[nodiscard]] delivery::Now now() const override { return time; }
  [[nodiscard]] bool is_online(chat::AccountId /*account*/) const override { return false; }

  [[nodiscard]] base::Result<chat::ScanResult> scan(const chat::ScanRequest& request) override {
    ++scan_count;
    const base::Position applied(cluster_.node(1).status().applied_index);
    chat::ScanResult result{.after = request.after,
                            .through = request.until.value_or(applied),
                            .applied = applied,
                            .receivers_version = receiver.version,
                            .receivers = std::vector<chat::Receiver>{receiver}};
    for (const chat::Message& message : messages_) {
      const base::Position position(message.id.value());
      if (position > result.after && position <= result.through) {
        ++result.message_count;
        if (is_nothing_due) {
          continue;
        }
        result.notices.push_back({.account = subscription.account,
                                  .hook = hook.id,
                                  .notice = {.conversation = message.conversation,
                                             .first = position,
                                             .last = position,
                                             .first_unix_ms = message.sent_at_unix_ms,
                                             .last_unix_ms = message.sent_at_unix_ms,
                                             .newest = {message.id}}});
      }
    }
    return result;
  }

  [[nodiscard]] std::vector<base::Result<Due>> find_due(
      const std::vector<delivery::Attempt>& attempts) override {
    std::vector<base::Result<Due>> due_items;
    for (const delivery::Attempt& attempt : attempts) {
      const chat::MessageId id = attempt.notices.front().newest.front();
      const chat::Message& message = *std::ranges::find(messages_, id, &chat::Message::id);
      if (is_state_unreadable) {
        due_items.emplace_back(
            std::unexpected(base::refused(base::NodeProblem::state_unreadable, "No state.")));
      } else if (is_everything_read) {
        due_items.emplace_back(Due());
      } else if (receiver.kind == chat::ReceiverKind::push) {
        due_items.emplace_back(Due(chat::DuePush{.subscription = subscription, .message = message}));
      } else {
        due_items.emplace_back(Due(chat::DueCall{.hook = hook, .message = message}));
      }
    }
    return due_items;
  }

  [[nodiscard]] std::vector<chat::AccountId> online_members(chat::AccountId /*author*/,
                                                            chat::ConversationId /*conversation*/) override {
    return {chat::AccountId(77)};
  }
  void post_reply(const chat::PostHookMessage& command, node::WriteCallback done) override {
    replies.push_back({command, std::move(done)});
  }
  void end_receiver(const chat::EndReceiver& command) override { ended.push_back(command); }

  delivery::Now time{.steady_ms = 1'000'000, .unix_ms = FakeCluster::kStartTime_s * 1'000};
  chat::Receiver receiver;
  chat::Hook hook;
  chat::PushSubscription subscription;
  int scan_count = 0;
  bool is_nothing_due = false;  // Makes the scans find no notices.
  bool is_everything_read = false;
  bool is_state_unreadable = false;
  std::deque<Reply> replies;  // The writes that wait for the test to give them a result.
  std::vector<chat::EndReceiver> ended;

 private:
  // Advances the fake cluster's log, and returns the new position.
  base::Position append_entry() {
    cluster_.put("test/entry", "x");
    return cluster_.record("test/entry").version;
  }
  void add_receiver(chat::ReceiverKind kind) {
    const base::Position position = append_entry();
    receiver = {.id = chat::ReceiverId(position.value()),
                .version = position,
                .kind = kind,
                .account = chat::AccountId(1)};
  }

  FakeCluster& cluster_;
  std::vector<chat::Message> messages_;
};

// Records requests instead of sending them. A request hangs until the test responds to it.
class RecordingSender final : public outbound::ConcurrentSender {
 public:
  struct Sent {
    outbound::Request request;
    std::stop_token stop;
    Done done;

    [[nodiscard]] std::string header(std::string_view name) const {
      return outbound::Response{.headers = request.headers}.header(name).value_or("");
    }
  };

  void start(outbound::Request request, std::stop_token stop, Done done) override {
    sent.push_back({std::move(request), std::move(stop), std::move(done)});
  }
  // Responds to the newest request.
  void respond(outbound::Response response) { sent.back().done(std::move(response)); }

  std::deque<Sent> sent;
};

}  // namespace parley::operations
