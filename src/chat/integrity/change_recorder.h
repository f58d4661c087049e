// ChangeRecorder collects the changes of the open transaction for the ChangeJournal. It learns of them from
// SQLite's preupdate hook, which reports every changed row, so no command can change a row unnoticed. The
// recorder ignores changes that cannot make a Reader's caches stale. For any other change, it either records
// which cached rows are affected, or marks all cached rows as invalid.
//
// Private to src/chat. Used only on the apply thread.
#pragma once

#include <memory>
#include <utility>

#include "chat/model/change_journal.h"
#include "chat/tables/row_hash.h"

struct sqlite3;

namespace parley::chat {

class ChangeRecorder {
 public:
  // Records nothing if `journal` is null.
  ChangeRecorder(sqlite3* db, std::shared_ptr<ChangeJournal> journal)
      : db_(db), journal_(std::move(journal)) {}

  // Discards the recorded changes. Call it after opening the state and after a rollback.
  void reset(Position committed) { changes_ = {.from = committed}; }
  // Records the change of one row. Must be called from SQLite's preupdate hook. `operation` is SQLITE_INSERT,
  // SQLITE_UPDATE or SQLITE_DELETE. `hint` describes the change (see RowHint), and may be null.
  void record(ReplicatedTable table, int operation, const RowHint* hint);
  // Appends the recorded changes to the journal, as the commit of all entries up to `applied`.
  void publish(Position applied);

 private:
  enum class Version : std::uint8_t { before, after };

  void record_message(int operation, const RowHint* hint);
  void record_row_of_message(int operation);
  // These functions read from the row that the preupdate hook is reporting. If SQLite cannot provide a value,
  // they mark the transaction as invalidating all cached rows.
  [[nodiscard]] std::uint64_t column(Version version, int index);
  [[nodiscard]] MessageLocation location(Version version);

  sqlite3* db_;
  std::shared_ptr<ChangeJournal> journal_;
  CommitChanges changes_;
};

}  // namespace parley::chat
