// FailingVfs wraps SQLite's default VFS to simulate a full disk. After set_full(true), every write fails with
// SQLITE_FULL. The VFS is registered with SQLite under `name` for the lifetime of the object. Thread-safe.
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
  void set_full(bool full);

  struct State;

 private:
  std::unique_ptr<State> state_;
};

}  // namespace parley::node::testing
