// RepositoryLock keeps garbage collection from deleting objects that an unfinished backup relies on, also
// when different clusters share a location. There are two kinds of lock. Writing a backup takes a shared lock
// (LockKind::write), which any number of clusters can hold at once. Garbage collection takes an exclusive
// lock (LockKind::collect).
//
// Each lock is stored as an object in the repository, under "locks/". A process first creates its own lock
// and then lists the others, so of two processes that start together at least one sees the other. A process
// that dies leaves its lock behind, so others delete locks that seem abandoned. That is safe even if the
// owner is only slow, because an owner calls confirm() before it relies on its lock, and gives up if the
// object is gone.
//
// Not thread-safe.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "backup_repository/repository.h"
#include "base/ids.h"

namespace parley::backup_repository {

enum class LockKind : std::uint8_t { write, collect };

struct LockOwner {
  // The cluster that takes the lock. Within a cluster, only the node that holds the backup lease takes a
  // lock. Any other lock with the same cluster id is therefore left over from earlier work, and acquire()
  // deletes it as abandoned.
  base::ClusterId cluster_id;
  std::function<std::int64_t()> now_unix_s;
};

class RepositoryLock {
 public:
  // Fails with ErrorKind::busy if another cluster holds a conflicting lock. `repository` must outlive the
  // lock.
  [[nodiscard]] static Result<std::unique_ptr<RepositoryLock>> acquire(const Repository& repository,
                                                                       LockKind kind, LockOwner owner);
  // Use acquire(). The constructor is public only for std::make_unique.
  RepositoryLock(const Repository& repository, LockKind kind, LockOwner owner)
      : repository_(repository), kind_(kind), owner_(std::move(owner)) {}
  ~RepositoryLock();
  RepositoryLock(const RepositoryLock&) = delete;
  RepositoryLock& operator=(const RepositoryLock&) = delete;

  // Checks that this lock is still held. Fails if another process has deleted the lock's object from the
  // repository.
  [[nodiscard]] Result<void> confirm() const;
  // Renews the lock if a renewal is due, and otherwise returns at once. Call this regularly, so that other
  // clusters do not treat the lock as abandoned. After a failure, the caller must stop relying on the lock.
  [[nodiscard]] Result<void> keep_alive();
  // True if acquire() deleted an abandoned lock, whose owner may have left unused objects behind.
  [[nodiscard]] bool has_found_abandoned_lock() const { return has_found_abandoned_lock_; }

 private:
  // Writes a lock object with the current time in its name, and makes it the one that this lock owns.
  [[nodiscard]] Result<void> write_lock_object();
  // Deletes abandoned locks, and returns whether there were any. Fails with ErrorKind::busy if another
  // cluster holds a conflicting lock.
  [[nodiscard]] Result<bool> inspect_other_locks() const;
  [[nodiscard]] Result<void> confirm_exists(const std::string& name) const;

  const Repository& repository_;
  const LockKind kind_;
  const LockOwner owner_;
  std::string name_;
  // Old lock objects that remain because a renewal failed. The destructor deletes them.
  std::vector<std::string> old_names_;
  std::int64_t written_unix_s_ = 0;
  bool has_found_abandoned_lock_ = false;
};

}  // namespace parley::backup_repository
