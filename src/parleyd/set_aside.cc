#include "parleyd/set_aside.h"

#include <fmt/chrono.h>
#include <fmt/format.h>

#include <cerrno>
#include <ctime>
#include <ranges>
#include <set>
#include <span>
#include <system_error>
#include <tuple>

#include "blobs/store.h"

namespace parley::parleyd {
namespace {

using Path = std::filesystem::path;

wal::DiskResult<void> as_disk_result(const char* operation, const Path& path, const std::error_code& error) {
  if (error) {
    return std::unexpected(
        wal::DiskError{.operation = operation, .path = path, .errno_value = error.value()});
  }
  return {};
}

std::string unused_aside_name(const Path& data_folder) {
  const std::string stem =
      fmt::format("{}{:%Y%m%d-%H%M%S}", kSetAsidePrefix, fmt::gmtime(std::time(nullptr)));
  std::string name = stem;
  std::error_code ignored;
  for (int attempt = 2; exists(data_folder / name, ignored); ++attempt) {
    name = fmt::format("{}-{}", stem, attempt);
  }
  return name;
}

// Replaces the empty folder `aside`/blobs by a link to a new folder on the disk that holds the blobs.
wal::DiskResult<void> link_to_blob_disk(wal::FileSystem& files, const Path& aside) {
  const Path store = aside.parent_path() / blobs::kFolder;
  if (auto made = wal::make_durable_folder(files, store / aside.filename()); !made) {
    return made;
  }
  const Path link = aside / blobs::kFolder;
  std::error_code error;
  std::filesystem::remove(link, error);
  if (!error) {
    std::filesystem::create_directory_symlink(Path("..") / blobs::kFolder / aside.filename(), link, error);
  }
  return as_disk_result("link", link, error);
}

wal::DiskResult<void> move_by_copying(wal::FileSystem& files, const Path& from, const Path& to) {
  std::error_code error;
  std::filesystem::copy_file(from, to, error);
  auto done = as_disk_result("copy", from, error)
                  .and_then([&] { return files.open(to); })
                  .and_then([](const auto& copy) { return copy->sync_data(); })
                  .and_then([&] { return files.sync_folder(to.parent_path()); });
  if (done) {
    return files.remove(from);
  }
  if (error != std::errc::file_exists) {
    std::ignore = files.remove(to);  // An incomplete copy must not be mistaken for the file.
  }
  return done;
}

wal::DiskResult<void> move_entry(wal::FileSystem& files, const Path& from, const Path& to,
                                 const Path& aside) {
  auto done = files.rename(from, to);
  if (done || done.error().errno_value != EXDEV) {
    return done;
  }
  if (to.parent_path() != aside / blobs::kFolder) {
    // The rename failed because `from` is on another disk than `to`. Apart from the blobs, only the log can
    // be on a separate disk, and the log is small enough to copy.
    return move_by_copying(files, from, to);
  }
  done = link_to_blob_disk(files, aside);
  return done ? files.rename(from, to) : done;
}

// Reverses the moves of the entries in `moved`, and removes `aside` and its subfolders if they are then
// empty. The entries return in the opposite order, so an interruption leaves the same result as an
// interrupted move_aside().
wal::DiskResult<void> move_back(wal::FileSystem& files, const Path& aside, std::span<const Path> moved) {
  for (const Path& entry : std::views::reverse(moved)) {
    const Path from = aside / entry.lexically_relative(aside.parent_path());
    auto done = files.rename(from, entry);
    if (!done && done.error().errno_value == EXDEV) {
      done = move_by_copying(files, from, entry);
    }
    if (done = done ? files.sync_folder(entry.parent_path()) : done; !done) {
      return done;
    }
  }
  std::error_code ignored;
  const Path on_blob_disk = aside.parent_path() / blobs::kFolder / aside.filename();
  for (const Path& folder : {aside / "log", aside / blobs::kFolder, on_blob_disk, aside}) {
    std::filesystem::remove(folder, ignored);
  }
  return {};
}

}  // namespace

std::expected<std::filesystem::path, std::string> move_aside(wal::FileSystem& files, const Path& data_folder,
                                                             const std::vector<Path>& entries) {
  Path aside = data_folder / unused_aside_name(data_folder);
  auto done = wal::make_durable_folder(files, aside);
  std::set<Path> targets = {aside};
  std::set<Path> sources;
  std::size_t moved_count = 0;
  for (const Path& entry : entries) {
    const Path to = aside / entry.lexically_relative(data_folder);
    sources.insert(entry.parent_path());
    if (done && targets.insert(to.parent_path()).second) {
      done = wal::make_durable_folder(files, to.parent_path());
    }
    if (done) {
      done = move_entry(files, entry, to, aside);
      moved_count += done ? 1U : 0U;
    }
  }
  for (const auto* folders : {&targets, &sources}) {
    for (const Path& folder : *folders) {
      done = done ? files.sync_folder(folder) : done;
    }
  }
  if (done) {
    return aside;
  }
  std::string message = fmt::format("cannot move the data to {}: {}; nothing was deleted", aside.string(),
                                    done.error().describe());
  // Do not leave the data split between two folders. The node would start without its uploaded files, and a
  // second attempt would put the rest of the data into a third folder.
  if (const auto reversed = move_back(files, aside, std::span(entries).first(moved_count)); !reversed) {
    message += fmt::format(
        ". Some data is still in {} and could not be moved back ({}). Move that data to {} "
        "before you start the node or try again",
        aside.string(), reversed.error().describe(), data_folder.string());
  }
  return std::unexpected(std::move(message));
}

}  // namespace parley::parleyd
