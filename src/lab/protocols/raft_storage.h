// RaftStorage uses a Raft replica's database to store everything that the replica must not forget: the log,
// the term and the vote, the chat, the index of the last applied entry, and each client's latest response.
#pragma once

#include <map>
#include <vector>

#include "lab/chat/chat_store.h"
#include "lab/chat/statement_cache.h"
#include "raft/types.h"

namespace parley::lab::raft_adapter {

class RaftStorage {
 public:
  explicit RaftStorage(SQLite::Database& database);

  [[nodiscard]] raft::RecoveredLog recover();
  // Stores the batch in one transaction. Returns the number of entries that it overwrote or discarded.
  int store(const raft::StorageBatch& batch);

  // Applies committed entries in one transaction, and returns the response to each command among them.
  // `entries` must not be empty.
  std::map<raft::Index, Response> apply(const std::vector<raft::Entry>& entries);
  [[nodiscard]] raft::Index applied() const { return applied_; }
  [[nodiscard]] Response read(const Request& request) { return chat_.execute(request); }

 private:
  Response apply_command(const raft::Entry& entry);

  ChatStore chat_;
  StatementCache sql_;
  raft::Index applied_;
};

}  // namespace parley::lab::raft_adapter
