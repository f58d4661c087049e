// ChatWorker makes the blocking calls of `parley chat` on its own thread, so that the user can keep typing.
// It sends messages, marks messages as read, and fetches the history and the bots' slash commands, in the
// order of the requests.
//
// Call its methods on the main thread. The callbacks also run on the main thread, because the worker posts
// them to a Mailbox, which is that thread's task queue.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <functional>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "cli/chat/chat_transcript.h"
#include "cli/process/mailbox.h"
#include "client/client.h"

namespace parley::cli {

using SendOutcome = client::WriteOutcome<v1::SendMessageResponse>;

// True if `word` is a slash followed by `name`, ignoring case.
[[nodiscard]] bool is_slash_command_named(std::string_view word, std::string_view name);

struct ChatCallbacks {
  std::function<void(const std::string& body, const SendOutcome&)> on_sent;
  // Called when an attempt to send fails and will be retried: for the first failure, and again whenever the
  // outcome changes between refused and unknown.
  std::function<void(const std::string& body, const client::RetryInfo&)> on_retry;
  // Receives the messages oldest first.
  std::function<void(const base::Result<std::vector<v1::Message>>&)> on_history;
  std::function<void(const base::Result<std::vector<v1::SlashCommand>>&)> on_slash_commands;
  // Called instead of `on_sent` if send_slash_command() finds that no bot offers the command.
  std::function<void(const std::string& body)> on_unknown_command;
};

class ChatWorker {
 public:
  ChatWorker(client::Client& client, ChatParties parties, Mailbox& mailbox, ChatCallbacks callbacks);
  ~ChatWorker();
  ChatWorker(const ChatWorker&) = delete;
  ChatWorker& operator=(const ChatWorker&) = delete;

  // Cancels the running job and all queued jobs, and joins the thread. On return, the outcome of each send
  // has been posted to the mailbox. This object must stay alive until the mailbox has run all posted
  // callbacks. Jobs that are requested after stop() never run.
  void stop();

  void send(std::string body);
  // Sends `body`, which begins with a slash, only if a bot offers that command in this conversation.
  void send_slash_command(std::string body);
  void fetch_slash_commands();
  void mark_read(std::vector<std::uint64_t> ids);
  void fetch_history(std::int32_t count);

 private:
  using Job = std::function<void(const std::stop_token&)>;
  void enqueue(Job job);
  void run(const std::stop_token& stop);
  void send_now(const std::string& body, const std::stop_token& stop);
  [[nodiscard]] base::Result<std::vector<v1::SlashCommand>> list_slash_commands(const std::stop_token& stop);

  client::Client& client_;
  const ChatParties parties_;
  Mailbox& mailbox_;
  const ChatCallbacks callbacks_;
  std::mutex mutex_;
  std::condition_variable_any has_jobs_;
  std::deque<Job> jobs_;  // Guarded by mutex_.
  std::jthread thread_;
};

}  // namespace parley::cli
