// StateHashReader reads the applied position and the state hash from a node's state file, for the checkers.
// It uses its own SQLite connection, and holds no read snapshot between calls. Not thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "chat/state_machine.h"

namespace parley::sim {

class StateHashReader {
 public:
  struct CommittedState {
    chat::Position applied;
    chat::StateHash hash;
  };

  explicit StateHashReader(chat::StateOptions state);
  ~StateHashReader();
  StateHashReader(const StateHashReader&) = delete;
  StateHashReader& operator=(const StateHashReader&) = delete;

  // Returns the applied position and the state hash, as of the last SQLite transaction that the node
  // committed. Returns nullopt if the file cannot be read now or its hash is not up to date.
  [[nodiscard]] std::optional<CommittedState> read();
  [[nodiscard]] bool is_open() const { return connection_ != nullptr; }
  // Closes the connection, so that the next read() opens `state`. Call this when the state file may have been
  // replaced.
  void reopen(chat::StateOptions state);

 private:
  struct Connection;
  chat::StateOptions state_;
  std::unique_ptr<Connection> connection_;
};

}  // namespace parley::sim
