#include "backup_repository/verifier.h"

#include <mutex>
#include <set>
#include <vector>

#include "backup_repository/parallel.h"
#include "backup_repository/references.h"

namespace parley::backup_repository {
namespace {

class Verifier {
 public:
  Verifier(const Repository& repository, std::span<const std::string> backup_names,
           const VerifyOptions& options)
      : repository_(repository), backup_names_(backup_names), options_(options) {}

  Result<Verification> run() {
    const auto done = visit_references(repository_, query_for(backup_names_), IdRange(),
                                       [this](const IdRange& range, const std::set<ObjectId>& ids) {
                                         return check_range(range, {ids.begin(), ids.end()});
                                       });
    if (!done) {
      return std::unexpected(done.error());
    }
    // Count at least one damaged object for each damaged backup. check_range() counts only data objects, so
    // a backup whose manifest was lost would otherwise have a count of 0.
    for (auto& [name, damage] : result_.damaged_backups) {
      damage.objects = std::max<std::uint64_t>(damage.objects, 1);
    }
    for (const std::string& name : backup_names_) {
      if (const auto checked = recheck_manifest(name); !checked) {
        return std::unexpected(checked.error());
      }
    }
    if (!backup_names_.empty() && result_.deleted_backups.size() == backup_names_.size()) {
      return fail(ErrorKind::missing, "the backups that were being verified no longer exist in " +
                                          repository_.store().location() +
                                          "; they may have been pruned, or the location may be unavailable");
    }
    return result_;
  }

 private:
  // Reads a backup's manifest again after all objects have been read, to see whether the backup still exists.
  Result<void> recheck_manifest(const std::string& name) {
    const auto manifest = repository_.read_manifest(name);
    if (manifest) {
      if (const std::uint64_t missing = manifest->summary.contents.missing_blobs; missing > 0) {
        result_.missing_blobs[name] = missing;
      }
    } else if (manifest.error().kind == ErrorKind::missing) {
      result_.damaged_backups.erase(name);
      result_.deleted_backups.insert(name);
    } else if (manifest.error().kind == ErrorKind::damaged) {
      result_.damaged_manifests.insert(name);
      result_.damaged_backups.try_emplace(name,
                                          BackupDamage{.objects = 1, .example = manifest.error().message});
    } else {
      return std::unexpected(manifest.error());
    }
    return {};
  }

  ReferenceQuery query_for(std::span<const std::string> names) {
    const auto note_loss = [this](const std::string& name, const Error& loss) {
      result_.damaged_backups[name].example = loss.message;
      return Result<void>();
    };
    return {names, note_loss, options_.max_ids_in_memory};
  }

  Result<void> check_range(const IdRange& range, const std::vector<ObjectId>& ids) {
    std::mutex mutex;  // Guards `lost` and `result_`.
    std::map<ObjectId, std::string> lost;
    auto done = for_each_in_parallel(ids.size(), [&](std::size_t i) -> Result<void> {
      const auto contents = repository_.read_object(ids[i]);
      if (!contents && !contents.error().is_data_loss()) {
        return std::unexpected(contents.error());
      }
      const std::scoped_lock lock(mutex);
      ++result_.checked_objects;
      if (contents) {
        result_.checked_bytes += contents->size();
      } else {
        lost.emplace(ids[i], contents.error().message);
      }
      if (options_.on_progress) {
        options_.on_progress(result_.checked_bytes);
      }
      return {};
    });
    for (const std::string& name : backup_names_) {
      done = done && !lost.empty() ? count_losses_of(name, range, lost) : done;
    }
    return done;
  }

  Result<void> count_losses_of(const std::string& name, const IdRange& range,
                               const std::map<ObjectId, std::string>& lost) {
    const auto count = [&](const IdRange& /*part*/, const std::set<ObjectId>& ids) {
      for (const auto& [id, message] : lost) {
        if (ids.contains(id)) {
          BackupDamage& damage = result_.damaged_backups[name];
          damage = {damage.objects + 1, message};
        }
      }
      return Result<void>();
    };
    return visit_references(repository_, query_for({&name, 1}), range, count);
  }

  const Repository& repository_;
  const std::span<const std::string> backup_names_;
  const VerifyOptions& options_;
  Verification result_;
};

}  // namespace

Result<Verification> verify_backups(const Repository& repository, std::span<const std::string> backup_names,
                                    const VerifyOptions& options) {
  return Verifier(repository, backup_names, options).run();
}

}  // namespace parley::backup_repository
