#include "lab/net/data_folder.h"

#include <SQLiteCpp/Database.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>

#include <cerrno>
#include <system_error>
#include <utility>

#include "base/os/atomic_file.h"
#include "base/os/read_file.h"
#include "base/text/trim_and_split.h"

namespace parley::lab {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kIdentityFile = "identity";
constexpr std::string_view kDatabaseFile = "chat.db";
constexpr std::string_view kJoinedServersFile = "servers";

std::expected<void, std::string> write_line_file(const fs::path& path, const std::string& line) {
  auto file = base::AtomicFileWriter::create(path);
  if (!file) {
    return std::unexpected(file.error());
  }
  const auto written = file->write(line + "\n");
  return written ? file->commit() : written;
}

std::expected<base::FileDescriptor, std::string> create_and_lock_folder(const fs::path& path) {
  std::error_code error;
  if (fs::create_directories(path, error)) {
    fs::permissions(path, fs::perms::owner_all, error);
  }
  if (error) {
    return std::unexpected(fmt::format("cannot create the folder {}: {}", path.string(), error.message()));
  }
  base::FileDescriptor folder(::open(path.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (folder.fd() < 0) {
    return base::file_error("open", path);
  }
  if (::flock(folder.fd(), LOCK_EX | LOCK_NB) == 0) {
    return folder;
  }
  if (errno != EWOULDBLOCK) {
    return base::file_error("lock", path);
  }
  return std::unexpected(fmt::format(
      "another process is using {}; stop it, or choose another folder with --data", path.string()));
}

std::expected<void, std::string> write_identity(const fs::path& path, const std::string& identity) {
  if (!fs::is_empty(path)) {
    return std::unexpected(
        fmt::format("{} contains other files; choose a new or empty folder with --data", path.string()));
  }
  return write_line_file(path / kIdentityFile, identity);
}

std::expected<void, std::string> check_identity(const fs::path& path, const std::string& identity) {
  const auto stored = base::read_text_file(path / kIdentityFile);
  if (!stored) {
    return std::unexpected(stored.error());
  }
  if (base::trimmed(*stored) != identity) {
    return std::unexpected(fmt::format("{} belongs to {}, not to {}; choose another folder with --data",
                                       path.string(), base::trimmed(*stored), identity));
  }
  return {};
}

}  // namespace

std::expected<DataFolder, std::string> DataFolder::open(const fs::path& path, std::string_view protocol,
                                                        ServerId server) {
  auto lock = create_and_lock_folder(path);
  if (!lock) {
    return std::unexpected(lock.error());
  }
  const std::string identity = fmt::format("server {} of {}", server.value(), protocol);
  const auto claimed =
      fs::exists(path / kIdentityFile) ? check_identity(path, identity) : write_identity(path, identity);
  if (!claimed) {
    return std::unexpected(claimed.error());
  }
  const std::string file = path / kDatabaseFile;
  try {
    auto database = std::make_unique<SQLite::Database>(file, SQLite::OPEN_READWRITE | SQLite::OPEN_CREATE);
    // With SQLite's WAL, a commit takes one sync, and a student can query the database while the server runs.
    database->exec("PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL");
    return DataFolder(path, std::move(*lock), std::move(database));
  } catch (const SQLite::Exception& error) {
    return std::unexpected(fmt::format("cannot open {}: {}", file, error.what()));
  }
}

std::expected<ServerList, std::string> DataFolder::joined_servers() const {
  const fs::path file = path_ / kJoinedServersFile;
  if (!fs::exists(file)) {
    return ServerList{};
  }
  const auto text = base::read_text_file(file);
  if (!text) {
    return std::unexpected(text.error());
  }
  auto servers = parse_server_list(*text);
  if (!servers) {
    return std::unexpected(fmt::format("{}: {}", file.string(), servers.error()));
  }
  return servers;
}

std::expected<void, std::string> DataFolder::store_joined_servers(const ServerList& servers) const {
  return write_line_file(path_ / kJoinedServersFile, format_server_list(servers));
}

DataFolder::DataFolder(fs::path path, base::FileDescriptor lock, std::unique_ptr<SQLite::Database> database)
    : path_(std::move(path)), lock_(std::move(lock)), database_(std::move(database)) {}
DataFolder::DataFolder(DataFolder&&) noexcept = default;
DataFolder::~DataFolder() = default;

}  // namespace parley::lab
