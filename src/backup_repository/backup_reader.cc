#include "backup_repository/backup_reader.h"

#include <fmt/format.h>

#include <algorithm>
#include <mutex>
#include <set>
#include <vector>

#include "backup_repository/parallel.h"

namespace parley::backup_repository {
namespace {

// Returns for each chat the name of its newest backup whose manifest is intact.
std::vector<std::string> newest_of_each_chat(const std::vector<ListedBackup>& backups) {
  std::set<base::ClusterId> origins;
  std::vector<std::string> names;
  for (const ListedBackup& backup : backups) {
    if (backup.summary && origins.insert(backup.summary->origin).second) {
      names.push_back(backup.name);
    }
  }
  return names;
}

Result<void> read_state_pieces(const Repository& repository, const Manifest& manifest,
                               const backup::Unpacker::Sink& sink) {
  const backup::Contents& contents = manifest.summary.contents;
  std::uint64_t offset_bytes = 0;
  for (const ObjectId& id : manifest.state_pieces) {
    const auto piece = repository.read_object(id);
    if (!piece) {
      return std::unexpected(piece.error());
    }
    if (piece->size() != std::min(kStatePieceBytes, contents.state_bytes - offset_bytes)) {
      return fail(ErrorKind::damaged, "a piece of the backup's state has the wrong size");
    }
    if (const auto accepted = sink(*piece, offset_bytes, contents); !accepted) {
      return fail(accepted.error());
    }
    offset_bytes += piece->size();
  }
  return {};
}

}  // namespace

Result<std::string> choose_backup(const Repository& repository, const std::string& name) {
  const std::string location = repository.store().location();
  const auto backups = repository.list_backups();
  if (!backups) {
    return std::unexpected(backups.error());
  }
  if (backups->empty()) {
    return fail(ErrorKind::missing, location + " holds no backups");
  }
  if (!name.empty()) {
    if (std::ranges::find(*backups, name, &ListedBackup::name) == backups->end()) {
      return fail(ErrorKind::missing, fmt::format("{} has no backup named {}; its newest backup is {}",
                                                  location, name, backups->front().name));
    }
    return name;
  }
  const std::vector<std::string> choices = newest_of_each_chat(*backups);
  if (const auto& newest = backups->front().summary; !newest) {
    return fail(
        ErrorKind::damaged,
        newest.error().message +
            (choices.empty() ? "" : "; to use an earlier backup, add --restore-name " + choices.front()));
  }
  if (choices.size() > 1) {
    return fail(
        fmt::format("{} holds the backups of {} different chats, so choose one with --restore-name; "
                    "their newest backups are {}",
                    location, choices.size(), fmt::join(choices, " and ")));
  }
  return choices.front();
}

Result<backup::Contents> read_backup(const Repository& repository, const std::string& name,
                                     const backup::Unpacker::Sink& sink, LostBlobs lost_blobs) {
  const auto manifest = repository.read_manifest(name);
  if (!manifest) {
    return std::unexpected(manifest.error());
  }
  backup::Contents contents = manifest->summary.contents;
  const auto tolerate = [lost_blobs](const Error& error) -> Result<void> {
    if (!error.is_data_loss()) {
      return std::unexpected(error);
    }
    return lost_blobs == LostBlobs::skip
               ? Result<void>()
               : fail(error.kind,
                      error.message + "; this affects only uploaded files, and --force restores the rest");
  };
  std::mutex mutex;  // Guards `sink` and `delivered_blobs`.
  std::uint64_t delivered_blobs = 0;
  const auto deliver = [&](const ObjectId& id) -> Result<void> {
    const auto blob = repository.read_object(id);
    if (!blob) {
      return tolerate(blob.error());
    }
    const std::scoped_lock lock(mutex);
    ++delivered_blobs;
    const auto accepted = sink(*blob, contents.state_bytes, contents);
    return accepted ? Result<void>() : fail(accepted.error());
  };
  auto done = read_state_pieces(repository, *manifest, sink);
  for (std::size_t i = 0; done && i < manifest->indexes.size(); ++i) {
    const auto ids = repository.read_index(manifest->indexes[i].id);
    done = ids ? for_each_in_parallel(ids->size(), [&](std::size_t blob) { return deliver((*ids)[blob]); })
               : tolerate(ids.error());
  }
  if (!done) {
    return std::unexpected(done.error());
  }
  contents.missing_blobs = contents.blobs - std::min(contents.blobs, delivered_blobs);
  return contents;
}

}  // namespace parley::backup_repository
