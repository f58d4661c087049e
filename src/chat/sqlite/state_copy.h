// StateCopy copies the state to a new file with SQLite's online backup API. The copy proceeds in steps
// between the commits of the writing connection. SQLite also applies those commits to the pages that are
// already copied, so the finished file holds the state as of the last commit. If the source rolls back,
// SQLite restarts the copy. Private to src/chat. Used only on the apply thread.
#pragma once

#include <SQLiteCpp/Backup.h>

#include <cstdint>
#include <future>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>

#include "base/os/file_descriptor.h"
#include "chat/sqlite/sqlite.h"

namespace parley::chat {

class StateCopy {
 public:
  // Throws if the destination file already exists or cannot be created.
  StateCopy(SQLite::Database& source, const StateOptions& destination);
  StateCopy(const StateCopy&) = delete;
  StateCopy& operator=(const StateCopy&) = delete;
  // Deletes the destination file unless the copy is complete.
  ~StateCopy();

  // Copies up to `max_pages` pages. Returns true once the copy is complete and its file is closed. The source
  // must have no open transaction.
  //
  // Throws if a write to the destination fails. A commit of the source also writes to the destination, to
  // update the pages that are already copied. If such a write has failed, this method throws too. Neither
  // failure affects the source.
  [[nodiscard]] bool step(int max_pages);

 private:
  // Starts a write-back if one is due. In a write-back, another thread writes the newly copied pages of the
  // destination file from the kernel's page cache to the disk.
  void write_back_new_pages();
  // Waits for the write-back in progress, if there is one, and throws if it has failed.
  void finish_write_back();

  StateOptions destination_;
  std::unique_ptr<SQLite::Database> file_;
  // Uses two SQLite connections, `file_` and the source, and must be destroyed before both.
  std::optional<SQLite::Backup> backup_;
  // The destination file, opened again because SQLite does not expose its own descriptor. There is no
  // descriptor if the file is on a simulated disk.
  base::FileDescriptor descriptor_;
  std::int64_t write_back_end_ = 0;  // The offset in the file at which the latest write-back ends.
  std::stop_source stop_write_back_;
  std::future<int> write_back_;  // Yields an errno or zero. Must be destroyed before `descriptor_`.
  bool is_complete_ = false;
};

}  // namespace parley::chat
