// ChatHarness drives one real state machine in a temporary folder, in place of a cluster. It assigns
// positions, timestamps, session hashes and request ids. It also keeps every entry in an in-memory log, so
// that a test can simulate a crash and replay the log, or apply an entry a second time.
//
// Used only on the test's thread.
#pragma once

#include <gtest/gtest.h>

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/request_id.h"
#include "chat/commands/command.h"
#include "chat/commands/request_digest.h"
#include "chat/model/format_limits.h"
#include "chat/query/reader.h"
#include "chat/state_machine.h"
#include "tests/support/test_folder.h"

namespace parley::chat::testing {

// One entry of the in-memory log.
struct Entry {
  Timestamp timestamp;
  std::string command;  // The encoded command. Empty for an entry without one, such as the bootstrap entry.
};

// An account together with one of its sessions.
struct User {
  AccountId id;
  std::string name;
  SessionHash session;
  PasswordVersion version{1};
  [[nodiscard]] Principal principal() const { return {.account = id, .session = session}; }
};

// Returns all rows of the SQLite database at `path` as sorted text, omitting the `excluded_tables`.
[[nodiscard]] std::string dump(const std::string& path, const std::vector<std::string>& excluded_tables = {});

class ChatHarness {
 public:
  // Opens an empty state and applies the bootstrap entry. `vfs` names a SQLite VFS; empty means the default.
  explicit ChatHarness(FormatLimits limits = {}, std::string vfs = {});

  [[nodiscard]] StateMachine& machine() { return *machine_; }
  [[nodiscard]] const StateOptions& options() const { return options_; }
  [[nodiscard]] const FormatLimits& limits() const { return limits_; }
  [[nodiscard]] std::string path() const { return options_.path; }
  [[nodiscard]] const std::vector<Entry>& log() const { return log_; }
  // The result of each log entry, as returned when the entry was first applied.
  [[nodiscard]] const std::vector<CommandResult>& results() const { return results_; }
  [[nodiscard]] Position position() const { return Position(log_.size()); }

  // Closes and reopens the state, as after a crash. Uncommitted changes are lost.
  void crash_and_reopen();
  // Applies the log entries that the state is missing, and expects the same results as the first time.
  void replay();

  // The timestamp that the following commands get. Tests modify it to advance the clocks.
  [[nodiscard]] Timestamp& timestamp() { return timestamp_; }
  [[nodiscard]] RequestKey new_request_key();  // A new request id. apply() fills in the content digest.
  [[nodiscard]] SessionHash new_session();
  // Returns a new request id whose embedded time is `unix_ms`.
  [[nodiscard]] base::RequestId request_id_at(std::int64_t unix_ms);

  // Fills in the command's content digest, appends the command to the log and applies it. Its events are
  // appended to `events`. Aborts if the state machine returns an error.
  CommandResult apply(const Command& command);
  // Copies the command that the log has at position `entry`, appends the copy to the log, and applies the
  // copy. This imitates a forwarded write that is resent.
  CommandResult apply_again(std::size_t entry);
  // Like apply(), but returns an error of the state machine instead of aborting.
  StateResult<AppliedCommand> try_apply(const Command& command);

  // Applies a command of type `Kind` as `user`. `fields` are the command's fields after the request key and
  // the principal.
  template <class Kind>
  CommandResult apply_as(const User& user, auto... fields) {
    return apply(Kind{new_request_key(), user.principal(), std::move(fields)...});
  }
  CommandResult send_to_room(const User& user, RoomId room, const std::string& body,
                             MessageId reply_to = {}) {
    return apply_as<SendMessage>(user, "", AccountId(), body, room, reply_to);
  }

  // Shorthands for common commands. create_account() and send() expect success. The others return the result
  // for the test to check.
  User create_account(const std::string& name);
  MessageId send(const User& from, const User& to, const std::string& body = "hello");
  CommandResult try_send(const User& from, const std::string& to, const std::string& body = "hello");
  CommandResult mark_read(const User& reader, const std::vector<MessageId>& message_ids);
  CommandResult delete_messages(const User& user, const std::vector<MessageId>& message_ids);
  CommandResult delete_account(const User& user);
  // Gives `user` a new session hash and applies a LogIn command for it.
  CommandResult log_in(User& user);
  // Applies Sweep commands until no clean-up work is left, and returns how many were needed.
  std::size_t sweep_all();

  // Commits, and returns dump() of the state.
  [[nodiscard]] std::string dump_state(const std::vector<std::string>& excluded_tables = {});
  // Commits, starts a new read snapshot on the harness's Reader, and returns that Reader. This ends the
  // snapshot from any earlier call.
  [[nodiscard]] Reader& read();
  [[nodiscard]] std::vector<MessageId> message_ids(const User& user, MessageQuery query = {});
  [[nodiscard]] std::vector<Message> messages(const User& user, MessageQuery query = {});

  std::vector<SharedEvent> events;  // The events of all commands applied so far.

 private:
  void open();

  test::TestFolder folder_;
  StateOptions options_;
  FormatLimits limits_;
  std::vector<Entry> log_;
  std::vector<CommandResult> results_;
  Timestamp timestamp_{.cluster_time_ms = 1'000, .wall_unix_ms = 1'800'000'000'000};
  std::uint64_t counter_ = 0;
  std::unique_ptr<Reader> reader_;
  std::unique_ptr<StateMachine> machine_;
};

// Returns a query for the direct conversation with the account named `peer`.
[[nodiscard]] MessageQuery conversation_with(const std::string& peer);

}  // namespace parley::chat::testing
