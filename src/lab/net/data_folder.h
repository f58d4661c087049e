// DataFolder holds one server's SQLite database, and locks it against other processes. The file `identity`
// records the protocol and the server that own the folder, so that no other server opens the database and
// misreads it. Not thread-safe.
#pragma once

#include <expected>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>

#include "base/os/file_descriptor.h"
#include "lab/net/server_list.h"
#include "lab/protocol/protocol.h"

namespace parley::lab {

class DataFolder {
 public:
  // Creates the folder if it does not exist. The error is a message for the user.
  [[nodiscard]] static std::expected<DataFolder, std::string> open(const std::filesystem::path& path,
                                                                   std::string_view protocol,
                                                                   ServerId server);
  DataFolder(DataFolder&&) noexcept;
  ~DataFolder();

  [[nodiscard]] SQLite::Database& database() const { return *database_; }

  // A server that joins a cluster stores the cluster's addresses, so that it can restart even while the
  // server named by --join is down. The list is empty if none has been stored.
  [[nodiscard]] std::expected<ServerList, std::string> joined_servers() const;
  [[nodiscard]] std::expected<void, std::string> store_joined_servers(const ServerList& servers) const;

 private:
  DataFolder(std::filesystem::path path, base::FileDescriptor lock,
             std::unique_ptr<SQLite::Database> database);

  std::filesystem::path path_;
  base::FileDescriptor lock_;
  std::unique_ptr<SQLite::Database> database_;
};

}  // namespace parley::lab
