#include "backup_repository/repository_lock.h"

#include <fmt/format.h>
#include <sodium.h>

#include <cstdlib>
#include <optional>

#include "backup_repository/store/text.h"
#include "base/hex.h"
#include "base/text/parse_decimal.h"

namespace parley::backup_repository {
namespace {

constexpr std::int64_t kLockRefreshInterval_s = 5 * 60;
constexpr std::int64_t kLockAbandonedAfter_s = 30 * 60;

struct ParsedLockName {
  LockKind kind = LockKind::write;
  std::int64_t written_unix_s = 0;
  base::ClusterId cluster_id;
};

// Parses "locks/KIND-TIME-CLUSTER-RANDOM". Also accepts the temporary file that an interrupted write of a
// lock leaves in a folder, so that such a file is deleted like any abandoned lock.
std::optional<ParsedLockName> parse_lock_name(std::string_view name) {
  const auto parts = split_at("/-", name);
  if (parts.size() < 5 || (parts[1] != "write" && parts[1] != "collect")) {
    return std::nullopt;
  }
  const auto written_unix_s = base::parse_decimal<std::int64_t>(parts[2]);
  const auto cluster_id = base::parse_cluster_id(parts[3]);
  if (!written_unix_s || !cluster_id) {
    return std::nullopt;
  }
  return ParsedLockName{parts[1] == "write" ? LockKind::write : LockKind::collect, *written_unix_s,
                        *cluster_id};
}

}  // namespace

Result<std::unique_ptr<RepositoryLock>> RepositoryLock::acquire(const Repository& repository, LockKind kind,
                                                                LockOwner owner) {
  constexpr int kMaxRounds = 4;
  auto lock = std::make_unique<RepositoryLock>(repository, kind, std::move(owner));
  if (const auto written = lock->write_lock_object(); !written) {
    return std::unexpected(written.error());
  }
  // After deleting a lock that seemed abandoned, list the locks again. Its owner may only have been slow, and
  // may just have written a new lock object in keep_alive().
  for (int round = 0; round < kMaxRounds; ++round) {
    const auto has_deleted = lock->inspect_other_locks();
    if (!has_deleted) {
      return std::unexpected(has_deleted.error());
    }
    if (!*has_deleted) {
      return lock;
    }
    lock->has_found_abandoned_lock_ = true;
  }
  return fail("cannot delete the abandoned locks in " + repository.store().location() + "/locks");
}

RepositoryLock::~RepositoryLock() {
  repository_.clean_up(name_);
  for (const std::string& old_name : old_names_) {
    repository_.clean_up(old_name);
  }
}

Result<void> RepositoryLock::confirm() const { return confirm_exists(name_); }

Result<void> RepositoryLock::keep_alive() {
  if (std::abs(owner_.now_unix_s() - written_unix_s_) < kLockRefreshInterval_s) {
    return {};
  }
  // Renew the lock by writing a new object, and then checking that the old one still exists. Overwriting the
  // old object would hide that another process had deleted it as abandoned.
  const std::string& old_name = old_names_.emplace_back(name_);
  auto done = write_lock_object();
  done = done ? confirm_exists(old_name) : done;
  done = done ? repository_.store().remove(old_name, repository_.stop()) : done;
  if (done) {
    old_names_.pop_back();
  }
  return done;
}

Result<void> RepositoryLock::write_lock_object() {
  written_unix_s_ = owner_.now_unix_s();
  name_ = fmt::format("locks/{}-{}-{}-{:08x}", kind_ == LockKind::write ? "write" : "collect",
                      written_unix_s_, base::to_string(owner_.cluster_id), randombytes_random());
  return repository_.store().put(name_, "Parley is using this repository.\n", repository_.stop());
}

Result<bool> RepositoryLock::inspect_other_locks() const {
  ObjectStore& store = repository_.store();
  bool has_deleted = false;
  const auto inspect = [&](const ListedObject& object) -> Result<void> {
    const auto other = parse_lock_name(object.name);
    if (!other || object.name == name_) {
      return {};
    }
    if (other->cluster_id == owner_.cluster_id ||
        std::abs(owner_.now_unix_s() - other->written_unix_s) > kLockAbandonedAfter_s) {
      has_deleted = true;
      return store.remove(object.name, repository_.stop());
    }
    if (kind_ == LockKind::write && other->kind == LockKind::write) {
      return {};
    }
    return fail(ErrorKind::busy,
                fmt::format("another cluster ({}) is using {}; its lock expires within 30 minutes if it has "
                            "stopped",
                            base::to_string(other->cluster_id), store.location()));
  };
  const auto listed = store.list("locks/", inspect, repository_.stop());
  return listed ? Result<bool>(has_deleted) : std::unexpected(listed.error());
}

Result<void> RepositoryLock::confirm_exists(const std::string& name) const {
  const auto stored = repository_.store().get(name, repository_.stop());
  if (!stored && stored.error().is_data_loss()) {
    return fail(
        fmt::format("this node lost its lock on {}: another node took over, or the location was emptied",
                    repository_.store().location()));
  }
  return stored ? Result<void>() : std::unexpected(stored.error());
}

}  // namespace parley::backup_repository
