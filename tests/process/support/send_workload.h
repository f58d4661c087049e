// SendWorkload generates traffic while a test injects faults. On a background thread, one account sends
// numbered messages to another, one at a time. After each send, the recipient reads its newest message to
// check that the read is linearizable. The workload records the acknowledged messages and the longest time
// that one send and read took.
//
// This header also declares small helpers that sign up, send a message and read an inbox.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <thread>
#include <vector>

#include "client/client.h"
#include "tests/process/support/cluster.h"

namespace parley::testing {

struct MessageRecord {
  std::uint64_t id = 0;
  std::string body;
  bool operator==(const MessageRecord&) const = default;
};

// Prints the message in GoogleTest's failure output.
void PrintTo(const MessageRecord& message, std::ostream* out);

class SendWorkload {
 public:
  // Creates both accounts and starts sending. The names must not exist in the cluster yet.
  SendWorkload(const Cluster& cluster, const std::string& sender, const std::string& recipient);
  SendWorkload(std::unique_ptr<client::Client> sender_client, std::unique_ptr<client::Client> reader_client,
               const std::string& sender, const std::string& recipient);
  ~SendWorkload();  // Calls finish().
  SendWorkload(const SendWorkload&) = delete;
  SendWorkload& operator=(const SendWorkload&) = delete;

  // Returns the number of messages acknowledged so far.
  [[nodiscard]] std::uint64_t count() const { return count_.load(); }
  // Waits until `more` further messages are acknowledged. Fails the test after two minutes.
  void wait_for_more(std::uint64_t more) const;
  // Completes the current send and stops the thread.
  void finish();

  // The next three accessors may be called only after finish().
  [[nodiscard]] const std::vector<MessageRecord>& acknowledged() const { return acknowledged_; }
  [[nodiscard]] std::chrono::milliseconds longest_gap() const { return longest_gap_; }
  // Describes each send that did not succeed, and each read that failed or returned the wrong message.
  [[nodiscard]] const std::vector<std::string>& errors() const { return errors_; }

  [[nodiscard]] const std::string& sender_token() const { return sender_token_; }
  [[nodiscard]] const std::string& recipient_token() const { return recipient_token_; }

 private:
  void run(const std::stop_token& stop);
  void send_one(std::uint64_t number);

  std::string recipient_;
  std::string sender_token_;
  std::string recipient_token_;
  std::unique_ptr<client::Client> client_;
  std::unique_ptr<client::Client> reader_;
  std::vector<MessageRecord> acknowledged_;
  std::vector<std::string> errors_;
  std::chrono::milliseconds longest_gap_{0};
  std::atomic<std::uint64_t> count_{0};
  std::jthread thread_;
};

// Creates an account with the password "correct horse" and returns its session token.
[[nodiscard]] std::string sign_up(client::Client& client, const std::string& name);

// Sends a message. Returns its position, or 0 if the send was not acknowledged.
[[nodiscard]] std::uint64_t send_text(client::Client& client, const std::string& to, const std::string& body);

// Returns the direct messages in an account's inbox, oldest first. The second overload reads the inbox of
// `token`'s account through `nodes`.
[[nodiscard]] std::vector<MessageRecord> inbox_of(client::Client& client);
[[nodiscard]] std::vector<MessageRecord> inbox_of(const Cluster& cluster, const std::vector<int>& nodes,
                                                  const std::string& token);

}  // namespace parley::testing
