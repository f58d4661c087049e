// SqliteDisk is an SQLite VFS that keeps SQLite's files on a FaultyFileSystem. The state then suffers the
// same lost writes, torn writes and lack of space as the log, at the speed of memory.
//
// Locks and shared memory work only between the connections of one simulated process, which must all be
// closed before the next process starts. The object must outlive its connections. Not thread-safe.
#pragma once

#include <memory>
#include <string>

#include "sim/environment/faulty_file_system.h"

namespace parley::sim {

class SqliteDisk {
 public:
  explicit SqliteDisk(FaultyFileSystem& files);
  ~SqliteDisk();
  SqliteDisk(const SqliteDisk&) = delete;
  SqliteDisk& operator=(const SqliteDisk&) = delete;

  // Returns the name of the VFS, for chat::StateOptions::vfs.
  [[nodiscard]] const std::string& vfs() const;
  // While `is_full` is true, SQLite can neither create files nor write new data. The log is unaffected, as if
  // it had its own disk.
  void set_full(bool is_full);
  // Makes the next sync of any of SQLite's files fail.
  void fail_next_sync();

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace parley::sim
