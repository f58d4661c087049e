// FailingVfs wraps SQLite's default VFS to simulate a disk that is full or hangs. The VFS is registered with
// SQLite under `name` for the lifetime of the object. Thread-safe.
#pragma once

#include <memory>
#include <string>

namespace parley::node::testing {

class FailingVfs {
 public:
  explicit FailingVfs(std::string name);
  ~FailingVfs();
  FailingVfs(const FailingVfs&) = delete;
  FailingVfs& operator=(const FailingVfs&) = delete;

  [[nodiscard]] const std::string& name() const;
  // While the disk is full, every write fails with SQLITE_FULL.
  void set_full(bool full);
  // While the disk hangs, every write blocks.
  void set_hanging(bool hanging);

  struct State;

 private:
  std::unique_ptr<State> state_;
};

}  // namespace parley::node::testing
