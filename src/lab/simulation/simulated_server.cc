#include "lab/simulation/simulated_server.h"

#include <SQLiteCpp/Database.h>
#include <sqlite3.h>

#include <mutex>

#include "lab/chat/chat_store.h"
#include "lab/simulation/simulated_network.h"

namespace parley::lab {
namespace {

std::unique_ptr<SQLite::Database> open_memory_database() {
  // Turn off SQLite's memory statistics. They take a global mutex in every allocation, which would serialise
  // parallel runs. If the process has already used SQLite, sqlite3_config() has no effect. The statistics
  // then stay on, which only costs speed.
  static std::once_flag configured;
  std::call_once(configured, [] { sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0); });
  return std::make_unique<SQLite::Database>(":memory:",
                                            SQLITE_OPEN_READWRITE | SQLITE_OPEN_CREATE | SQLITE_OPEN_NOMUTEX);
}

}  // namespace

std::vector<ServerId> simulated_server_ids() {
  std::vector<ServerId> ids;
  for (std::uint32_t id = 1; id <= kSimulatedServers; ++id) {
    ids.emplace_back(id);
  }
  return ids;
}

SimulatedServer::SimulatedServer(ServerId id, const Protocol& protocol, SimulatedNetwork& network)
    : id_(id), protocol_(protocol), network_(network), database_(open_memory_database()) {}

SimulatedServer::~SimulatedServer() = default;

void SimulatedServer::start() {
  replica_ = protocol_.make_replica({.self = id_,
                                     .servers = simulated_server_ids(),
                                     .environment = network_.environment_of(id_),
                                     .database = *database_});
  network_.connect(id_, *replica_);
  replica_->start();
  if (!inspected_store_) {
    inspected_store_ = std::make_unique<ChatStore>(*database_);
  }
}

void SimulatedServer::crash() {
  network_.disconnect(id_);
  replica_.reset();
}

std::vector<ChatMessage> SimulatedServer::messages() const {
  return inspected_store_ ? inspected_store_->all_messages() : std::vector<ChatMessage>();
}

int SimulatedServer::changed_rows() const { return database_->getTotalChanges(); }

ServerState SimulatedServer::state() const {
  return {.id = id_,
          .is_running = is_running(),
          .believes_it_leads = is_running() && replica_->leader() == id_,
          .messages = messages()};
}

}  // namespace parley::lab
