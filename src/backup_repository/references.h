// Finds the data objects that backups refer to, in bounded memory. Verification checks each of these objects
// once, however many backups share it. Garbage collection deletes all other data objects.
#pragma once

#include <cstddef>
#include <functional>
#include <set>
#include <span>
#include <string>

#include "backup_repository/repository.h"

namespace parley::backup_repository {

struct ReferenceQuery {
  std::span<const std::string> backup_names;
  // Called when a manifest or an index is missing or damaged, so that some references of the backup are
  // unknown. If the callback returns an error, visit_references() stops and returns that error.
  std::function<Result<void>(const std::string& backup_name, const Error& loss)> on_loss;
  std::size_t max_ids_in_memory = kMaxIdsInMemory;
};

// Receives all ids within `range` that the backups refer to.
using ReferenceVisitor = std::function<Result<void>(const IdRange& range, const std::set<ObjectId>& ids)>;

// Divides `range` into parts whose ids fit in memory, and calls `visit` for each part.
[[nodiscard]] Result<void> visit_references(const Repository& repository, const ReferenceQuery& query,
                                            const IdRange& range, const ReferenceVisitor& visit);

}  // namespace parley::backup_repository
