#include "chat/sqlite/state_copy.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <unistd.h>

#include <cerrno>
#include <cstring>

#include "chat/sqlite/write_back.h"

namespace parley::chat {

StateCopy::StateCopy(SQLite::Database& source, const StateOptions& destination)
    : destination_(destination),
      file_(create_copy_destination(destination)),
      descriptor_(destination.vfs.empty() ? ::open(destination.path.c_str(), O_RDONLY | O_CLOEXEC) : -1) {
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
    write_back_new_pages();
    return false;
  }
  backup_.reset();
  file_.reset();
  is_complete_ = true;
  return true;
}

// Starts writing the newly copied pages to the disk. Otherwise they would collect in the page cache, and the
// kernel would later write hundreds of megabytes at once. The previous part must finish first, which keeps
// the disk's queue short even if the disk is slower than the copying.
void StateCopy::write_back_new_pages() {
  if (descriptor_.fd() < 0) {
    return;
  }
  const ::off_t new_bytes = ::lseek(descriptor_.fd(), 0, SEEK_END) - written_back_bytes_;
  if (new_bytes < kWriteBackPartBytes) {
    return;
  }
  int error = write_back(descriptor_.fd(), 0, written_back_bytes_, SYNC_FILE_RANGE_WAIT_BEFORE);
  if (error == 0) {
    error = write_back(descriptor_.fd(), written_back_bytes_, new_bytes, SYNC_FILE_RANGE_WRITE);
  }
  if (error != 0) {
    throw StateException{{.what = "cannot write " + destination_.path + ": " + std::strerror(error),
                          .is_disk_full = error != EIO}};
  }
  written_back_bytes_ += new_bytes;
}

}  // namespace parley::chat
