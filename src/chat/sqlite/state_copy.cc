#include "chat/sqlite/state_copy.h"

#include <fcntl.h>
#include <sqlite3.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstring>
#include <functional>
#include <system_error>

#include "chat/sqlite/write_back.h"

namespace parley::chat {

StateCopy::StateCopy(SQLite::Database& source, const StateOptions& destination)
    : destination_(destination),
      file_(create_copy_destination(destination)),
      descriptor_(destination.vfs.empty() ? ::open(destination.path.c_str(), O_RDONLY | O_CLOEXEC) : -1) {
  backup_.emplace(*file_, source);
}

StateCopy::~StateCopy() {
  stop_write_back_.request_stop();
  backup_.reset();
  file_.reset();
  if (!is_complete_) {
    remove_file(destination_);
  }
}

bool StateCopy::step(int max_pages) {
  // If a database is locked, executeStep() returns SQLITE_BUSY instead of throwing. In that case it has
  // copied nothing, and the next step tries again.
  if (backup_->executeStep(max_pages) != SQLITE_DONE) {
    write_back_new_pages();
    return false;
  }
  // The copy need not be durable, so the kernel may write any remaining pages later.
  stop_write_back_.request_stop();
  finish_write_back();
  backup_.reset();
  file_.reset();
  is_complete_ = true;
  return true;
}

// Starts writing the newly copied pages to the disk. Otherwise they would collect in the page cache, and the
// kernel would later write hundreds of megabytes at once. Another thread does the writing, so that a slow
// disk does not delay the applying of entries.
void StateCopy::write_back_new_pages() {
  if (descriptor_.fd() < 0 ||
      (write_back_.valid() && write_back_.wait_for(std::chrono::seconds(0)) != std::future_status::ready)) {
    return;
  }
  finish_write_back();
  const ::off_t end = ::lseek(descriptor_.fd(), 0, SEEK_END);
  if (end - write_back_end_ < kWriteBackPartBytes) {
    return;
  }
  try {
    write_back_ = std::async(std::launch::async, write_back_in_parts, std::cref(descriptor_), write_back_end_,
                             end, stop_write_back_.get_token());
  } catch (const std::system_error&) {
    return;  // The process has reached its limit on threads. The next step tries again.
  }
  write_back_end_ = end;
}

void StateCopy::finish_write_back() {
  if (const int error = write_back_.valid() ? write_back_.get() : 0; error != 0) {
    throw StateException{{.what = "cannot write " + destination_.path + ": " + std::strerror(error),
                          .is_disk_full = error != EIO}};
  }
}

}  // namespace parley::chat
