#include "backup_repository/references.h"

#include <algorithm>
#include <iterator>

namespace parley::backup_repository {
namespace {

// Collects the ids of the data objects that backups refer to, but keeps only the ids within `range`. The
// collector stops reading indexes once the collected ids no longer fit in memory. The caller then splits the
// range, and collects each part separately.
class ReferenceCollector {
 public:
  ReferenceCollector(const Repository& repository, const ReferenceQuery& query, const IdRange& range)
      : repository_(repository), query_(query), range_(range) {}

  [[nodiscard]] const std::set<ObjectId>& ids() const { return ids_; }
  [[nodiscard]] bool is_too_large() const {
    return ids_.size() > query_.max_ids_in_memory && range_.can_split();
  }

  Result<void> add_backup(const std::string& name) {
    const auto manifest = repository_.read_manifest(name);
    if (!manifest) {
      return report(name, manifest.error());
    }
    add(manifest->state_pieces);
    for (const IndexReference& index : manifest->indexes) {
      add({&index.id, 1});
      if (is_too_large() || !range_.overlaps(index.first_key, index.last_key) ||
          !read_indexes_.insert(index.id).second) {
        continue;
      }
      if (const auto blobs = repository_.read_index(index.id)) {
        add(*blobs);
      } else if (auto tolerated = report(name, blobs.error()); !tolerated) {
        return tolerated;
      }
    }
    return {};
  }

 private:
  void add(std::span<const ObjectId> ids) {
    std::ranges::copy_if(ids, std::inserter(ids_, ids_.end()),
                         [this](const ObjectId& id) { return range_.contains(id); });
  }

  Result<void> report(const std::string& name, const Error& error) const {
    return error.is_data_loss() ? query_.on_loss(name, error) : std::unexpected(error);
  }

  const Repository& repository_;
  const ReferenceQuery& query_;
  const IdRange range_;
  std::set<ObjectId> ids_;
  std::set<ObjectId> read_indexes_;  // Backups share most indexes, and a collector reads each only once.
};

}  // namespace

Result<void> visit_references(const Repository& repository, const ReferenceQuery& query, const IdRange& range,
                              const ReferenceVisitor& visit) {
  Result<void> done;
  {
    ReferenceCollector collector(repository, query, range);
    for (const std::string& name : query.backup_names) {
      done = done && !collector.is_too_large() ? collector.add_backup(name) : done;
    }
    if (!done || !collector.is_too_large()) {
      return done ? visit(range, collector.ids()) : done;
    }
  }
  for (const IdRange& part : range.split()) {
    done = done ? visit_references(repository, query, part, visit) : done;
  }
  return done;
}

}  // namespace parley::backup_repository
