#include "chat/sqlite/state_copy.h"

#include <sqlite3.h>

namespace parley::chat {

StateCopy::StateCopy(SQLite::Database& source, const StateOptions& destination)
    : destination_(destination), file_(create_copy_destination(destination)) {
  backup_.emplace(*file_, source);
}

StateCopy::~StateCopy() {
  backup_.reset();
  file_.reset();
  if (!is_complete_) {
    remove_file(destination_);
  }
}

bool StateCopy::step(int max_pages) {
  // SQLiteCpp returns SQLITE_BUSY instead of throwing. Nothing was copied then, and the next step retries.
  if (backup_->executeStep(max_pages) != SQLITE_DONE) {
    return false;
  }
  backup_.reset();
  file_.reset();
  is_complete_ = true;
  return true;
}

}  // namespace parley::chat
