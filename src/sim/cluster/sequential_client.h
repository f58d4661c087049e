// SequentialClient is the base of the simulated clients that check that commands take effect exactly once.
//
// Such a client runs one command at a time with accounts of its own, so it always knows what their state must
// be, and can compare that with the state of a random node. Now and then it sends an earlier command again,
// as a client would after a lost response. Such a retry must return the first result, and must not undo the
// commands that followed. Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "sim/cluster/simulated_cluster.h"

namespace parley::sim {

class SequentialClient {
 public:
  virtual ~SequentialClient() = default;
  SequentialClient(const SequentialClient&) = delete;
  SequentialClient& operator=(const SequentialClient&) = delete;

  void start();
  // Lets the client finish its current operation, and then compare the state for the last time.
  void stop() { is_stopping_ = true; }
  [[nodiscard]] bool is_idle() const { return !is_running_; }

 protected:
  using OnResult = std::function<void(const chat::CommandResult&)>;
  using MakeCommand = std::function<chat::Command()>;

  // `name` identifies the client in the trace and in reports of violations. It is also the prefix of the
  // client's event counters, such as "<name>_compared".
  SequentialClient(SimulatedCluster& cluster, Rng rng, std::string name)
      : cluster_(cluster), rng_(rng), name_(std::move(name)) {}

  // Runs a new command, which must succeed. `on_done` may be empty.
  void write(const chat::Command& command, OnResult on_done = {});
  // Like write(), but calls `make_command` for each attempt, and requires the verdict `expected`.
  void write_expecting(chat::Verdict expected, const MakeCommand& make_command, OnResult on_done = {});
  void create_account(chat::Principal& principal, const std::string& name);
  // Keeps the commands that have completed so far from being sent again.
  void forget_completed_writes() { completed_.clear(); }
  [[nodiscard]] chat::RequestKey new_request();
  [[nodiscard]] chat::SessionHash new_session();
  // Returns a number that no earlier operation of this client has used. It also changes with each retry.
  [[nodiscard]] std::uint64_t operation_number() const { return attempt_; }

  SimulatedCluster& cluster_;
  Rng rng_;

 private:
  struct CompletedWrite {
    chat::Command command;
    chat::CommandResult result;
  };
  using OnAnswer = std::function<void(const CompletedWrite&)>;

  // Sends the next command of the setup. Returns false if the setup is complete.
  [[nodiscard]] virtual bool continue_setup() = 0;
  // Sends one random command, and updates the expected state.
  virtual void change_state() = 0;
  // Returns whether `reader`, which reads the state of `node`, shows the expected state.
  [[nodiscard]] virtual base::Result<bool> has_expected_state(chat::Reader& reader,
                                                              const SimulatedNode& node) = 0;

  void begin_later();
  void begin();
  void repeat_earlier_write();
  void send_until_answered(const MakeCommand& make_command, const OnAnswer& on_answer);
  void compare_state();
  // Increments `attempt_`, so that the responses to earlier attempts are ignored. Calls `retry` after
  // `delay`, unless this method has been called again by then.
  void retry_after(Duration delay, std::function<void()> retry);

  const std::string name_;
  std::vector<CompletedWrite> completed_;
  std::uint64_t attempt_ = 0;
  bool is_running_ = false;
  bool is_stopping_ = false;
};

}  // namespace parley::sim
