// SimulatedServer is one machine: an in-memory database that survives crashes, and a replica that does not.
// Not thread-safe.
#pragma once

#include <memory>
#include <vector>

#include "lab/protocol/protocol.h"
#include "lab/simulation/run_record.h"

namespace parley::lab {

class ChatStore;
class SimulatedNetwork;

// Returns the ids of all simulated servers, in order.
[[nodiscard]] std::vector<ServerId> simulated_server_ids();

class SimulatedServer {
 public:
  // The server is down until start().
  SimulatedServer(ServerId id, const Protocol& protocol, SimulatedNetwork& network);
  SimulatedServer(const SimulatedServer&) = delete;
  SimulatedServer& operator=(const SimulatedServer&) = delete;
  ~SimulatedServer();

  void start();
  void crash();

  [[nodiscard]] ServerId id() const { return id_; }
  [[nodiscard]] bool is_running() const { return replica_ != nullptr; }
  // The messages in the database, which can be inspected even while the server is down.
  [[nodiscard]] std::vector<ChatMessage> messages() const;
  // The number of rows that have been inserted, updated or deleted in the database so far.
  [[nodiscard]] int changed_rows() const;
  [[nodiscard]] ServerState state() const;

 private:
  ServerId id_;
  const Protocol& protocol_;
  SimulatedNetwork& network_;
  std::unique_ptr<SQLite::Database> database_;
  // Lets the simulator read the database. This pointer is null until the first start, because a ChatStore
  // creates its tables, and the replica must find an empty database at its first start.
  std::unique_ptr<ChatStore> inspected_store_;
  std::unique_ptr<Replica> replica_;
};

}  // namespace parley::lab
