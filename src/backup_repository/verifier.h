// Verifies backups by reading every object that they refer to. An object that several backups share is
// checked once. Nothing here writes to the repository.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>

#include "backup_repository/repository.h"

namespace parley::backup_repository {

struct BackupDamage {
  std::uint64_t objects = 0;  // How many of the backup's objects are damaged or missing.
  std::string example;        // Describes one of them.
};

struct Verification {
  std::uint64_t checked_objects = 0;
  std::uint64_t checked_bytes = 0;
  std::map<std::string, BackupDamage> damaged_backups;  // By the backup's name.
  // The names of the damaged backups whose manifest is damaged. No later backup repairs a manifest.
  std::set<std::string> damaged_manifests;
  // For each incomplete backup, the number of blobs that the chat could not supply when the backup was made.
  std::map<std::string, std::uint64_t> missing_blobs;
  // The backups that were deleted during the verification, normally by pruning. They do not count as damaged.
  std::set<std::string> deleted_backups;
};

struct VerifyOptions {
  // If set, receives the number of bytes checked so far. Calls never overlap.
  std::function<void(std::uint64_t checked_bytes)> on_progress;
  std::size_t max_ids_in_memory = kMaxIdsInMemory;
};

// Verifies the named backups. Any damage is reported in the Verification. An error means that the
// verification could not be completed, for example because all the named backups disappeared meanwhile.
[[nodiscard]] Result<Verification> verify_backups(const Repository& repository,
                                                  std::span<const std::string> backup_names,
                                                  const VerifyOptions& options = {});

}  // namespace parley::backup_repository
