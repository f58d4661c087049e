#include "cli/setup/undo_log.h"

#include <sys/stat.h>
#include <unistd.h>

#include <filesystem>
#include <set>

#include "base/os/atomic_file.h"
#include "base/os/read_file.h"

namespace parley::cli::setup {
namespace {

using Path = std::filesystem::path;

base::Result<void> file_result(std::string_view verb, const Path& path, const std::error_code& error) {
  if (error) {
    return refusal("FILE", "cannot " + std::string(verb) + " " + path.string() + ": " + error.message());
  }
  return {};
}

base::Result<void> set_file_owner(const std::string& path, ServiceUser owner) {
  if (::geteuid() == 0 && ::chown(path.c_str(), owner.user, owner.group) != 0) {
    return refusal("FILE", base::file_error("change the owner of", path).error());
  }
  return {};
}

base::Result<void> write_owned_file(const std::string& path, std::string_view contents, mode_t mode,
                                    ServiceUser owner) {
  auto file = base::AtomicFileWriter::create(path, mode);
  auto written = file ? file->write(contents) : std::unexpected(file.error());
  written = written ? file->commit() : written;
  return written ? set_file_owner(path, owner) : refusal("FILE", written.error());
}

base::Result<void> delete_path(const Path& path) {
  std::error_code error;
  std::filesystem::remove_all(path, error);
  return file_result("delete", path, error);
}

base::Result<void> rename_path(const Path& from, const Path& to) {
  std::error_code error;
  std::filesystem::rename(from, to, error);
  return file_result("move", from, error);
}

std::set<Path> list_folder(const Path& folder) {
  std::error_code ignored;
  return {std::filesystem::directory_iterator(folder, ignored), std::filesystem::directory_iterator()};
}

std::set<Path> list_two_levels(const Path& folder) {
  std::set<Path> paths;
  for (const Path& entry : list_folder(folder)) {
    paths.insert(entry);
    paths.merge(list_folder(entry));
  }
  return paths;
}

// Moves a file to another disk, where a rename cannot move it.
base::Result<void> copy_and_delete(const Path& from, const Path& to) {
  struct stat source{};
  const auto contents = base::read_regular_file(from);
  if (!contents || ::stat(from.c_str(), &source) != 0) {
    return refusal("FILE", "cannot move " + from.string() + ", because it is not a readable file");
  }
  if (::access(to.c_str(), F_OK) != 0) {
    const auto copied =
        write_owned_file(to, *contents, source.st_mode & 0777, {source.st_uid, source.st_gid});
    return copied ? delete_path(from) : copied;
  }
  // If `parleyd --set-aside` was interrupted while it copied this file, `to` is the original, and `from`
  // holds the part that was copied.
  return base::read_regular_file(to).value_or("").starts_with(*contents)
             ? delete_path(from)
             : refusal("FILE", "cannot move " + from.string() + ", because " + to.string() + " exists");
}

base::Result<void> move_to_any_disk(const Path& from, const Path& to) {
  std::error_code error;
  std::filesystem::rename(from, to, error);
  return error == std::errc::cross_device_link ? copy_and_delete(from, to) : file_result("move", from, error);
}

// Moves the contents of `from` into `to`, and deletes `from`. A subfolder that exists in both is merged
// rather than replaced, because the one in `to` may be a mount point, which a rename cannot replace.
base::Result<void> merge_folder(const Path& from, const Path& to) {
  std::error_code error;
  for (const Path& entry : list_folder(from)) {
    const Path target = to / entry.filename();
    if (auto moved =
            is_directory(target, error) ? merge_folder(entry, target) : move_to_any_disk(entry, target);
        !moved) {
      return moved;
    }
  }
  std::filesystem::remove(from, error);
  return file_result("delete", from, error);
}

}  // namespace

base::Result<void> UndoLog::make_folder(const std::string& path, mode_t mode, ServiceUser owner) {
  struct stat before{};
  if (::stat(path.c_str(), &before) == 0) {
    if (!S_ISDIR(before.st_mode)) {
      return refusal("FILE", path + " is not a folder");
    }
    if (before.st_uid == owner.user) {
      return {};
    }
    auto changed = set_file_owner(path, owner);
    if (changed) {
      on_undo([=] { return set_file_owner(path, {before.st_uid, before.st_gid}); });
    }
    return changed;
  }
  if (const Path parent = Path(path).parent_path(); !parent.empty() && ::access(parent.c_str(), F_OK) != 0) {
    if (auto made = make_folder(parent, 0755, {::geteuid(), ::getegid()}); !made) {
      return made;
    }
  }
  if (::mkdir(path.c_str(), mode) != 0) {
    return refusal("FILE", base::file_error("create", path).error());
  }
  on_undo([path] { return delete_path(path); });
  // The umask may have made mkdir() omit permissions that the service needs, so set the full mode.
  ::chmod(path.c_str(), mode);
  return set_file_owner(path, owner);
}

base::Result<void> UndoLog::write_file(const std::string& path, std::string_view contents, mode_t mode,
                                       ServiceUser owner) {
  std::error_code error;
  const std::string target = std::filesystem::weakly_canonical(path, error);
  if (error) {
    return file_result("write", path, error);
  }
  struct stat before{};
  const auto previous = base::read_regular_file(target);
  if (!previous && previous.error().kind != base::ReadFailure::Kind::not_found) {
    return refusal("FILE", "cannot replace " + path + ", because it is not a readable file");
  }
  ::stat(target.c_str(), &before);
  on_undo([=]() -> base::Result<void> {
    if (!previous) {
      return delete_path(target);
    }
    // Restore the old contents only if the file no longer holds them. If the write that is being undone
    // failed, for example on a full disk, the old contents are still in place, and writing them again could
    // fail too.
    return base::read_regular_file(target).value_or("") == *previous
               ? base::Result<void>()
               : write_owned_file(target, *previous, before.st_mode & 0777, {before.st_uid, before.st_gid});
  });
  return write_owned_file(target, contents, mode, owner);
}

base::Result<void> UndoLog::move(const std::string& from, const std::string& to) {
  if (::access(from.c_str(), F_OK) != 0) {
    return {};
  }
  auto moved = rename_path(from, to);
  if (moved) {
    on_undo([from, to] { return rename_path(to, from); });
  }
  return moved;
}

void UndoLog::delete_additions_on_undo(const std::string& folder) {
  on_undo([folder, before = list_two_levels(folder)]() -> base::Result<void> {
    for (const Path& path : list_two_levels(folder)) {
      if (auto deleted = before.contains(path) ? base::Result<void>() : delete_path(path); !deleted) {
        return deleted;
      }
    }
    return {};
  });
}

void UndoLog::move_back_on_undo(const std::string& subfolder) {
  on_undo([subfolder] { return merge_folder(subfolder, Path(subfolder).parent_path()); });
}

base::Result<void> UndoLog::undo() {
  for (; !steps_.empty(); steps_.pop_back()) {
    if (auto undone = steps_.back()(); !undone) {
      return undone;
    }
  }
  return {};
}

}  // namespace parley::cli::setup
