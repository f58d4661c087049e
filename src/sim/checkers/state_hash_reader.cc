#include "sim/checkers/state_hash_reader.h"

#include <SQLiteCpp/Database.h>
#include <SQLiteCpp/Exception.h>
#include <SQLiteCpp/Statement.h>

#include <utility>

namespace parley::sim {

struct StateHashReader::Connection {
  explicit Connection(const chat::StateOptions& state)
      : db(state.path, SQLite::OPEN_READONLY, 0, state.vfs),
        query(db, "SELECT applied, hash_version, hash, hash_position FROM state") {}

  SQLite::Database db;
  SQLite::Statement query;
};

StateHashReader::StateHashReader(chat::StateOptions state) : state_(std::move(state)) {}

StateHashReader::~StateHashReader() = default;

void StateHashReader::reopen(chat::StateOptions state) {
  connection_.reset();
  state_ = std::move(state);
}

std::optional<StateHashReader::CommittedState> StateHashReader::read() {
  try {
    if (!connection_) {
      connection_ = std::make_unique<Connection>(state_);
    }
    SQLite::Statement& query = connection_->query;
    std::optional<CommittedState> committed;
    if (query.executeStep() && query.getColumn(1).getInt64() != 0 &&
        query.getColumn(0).getInt64() == query.getColumn(3).getInt64()) {
      committed = {.applied = chat::Position(static_cast<std::uint64_t>(query.getColumn(0).getInt64())),
                   .hash = {.version = query.getColumn(1).getInt64(),
                            .value = static_cast<std::uint64_t>(query.getColumn(2).getInt64())}};
    }
    query.reset();
    return committed;
  } catch (const SQLite::Exception&) {
    connection_.reset();
    return std::nullopt;
  }
}

}  // namespace parley::sim
