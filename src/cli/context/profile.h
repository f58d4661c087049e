// A profile holds what `parley` stores between commands: the servers, the account, its token and the TLS
// settings. Each profile is the file $XDG_CONFIG_HOME/parley/NAME.toml, by default in ~/.config/parley. The
// file has mode 0600, and its folder has mode 0700.
//
// Used only on the main thread.
#pragma once

#include <cstdint>
#include <expected>
#include <filesystem>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/os/atomic_file.h"

namespace parley::cli {

struct Profile {
  std::vector<std::string> servers;  // Each has the form HOST:PORT.
  std::string account;               // The account's name. Empty if not logged in.
  std::uint64_t account_id = 0;
  std::string token;
  bool tls = false;
  std::string ca_pem;  // The trusted CA certificates in PEM. If empty, the system's CAs are trusted.
  bool operator==(const Profile&) const = default;
};

// Returns $XDG_CONFIG_HOME/parley or ~/.config/parley. Fails if neither XDG_CONFIG_HOME nor HOME is usable.
[[nodiscard]] std::expected<std::filesystem::path, std::string> profile_folder();

// A valid name has 1 to 32 characters from a-z A-Z 0-9 _ - and the dot, and does not start with a dot.
[[nodiscard]] bool is_profile_name(std::string_view name);

// A temporary file that reserves disk space for the next version of a profile, in the profile's folder. A
// command creates the file before it sends a request such as a login, so that a full disk is detected before
// that request takes effect. The destructor deletes the file unless commit() succeeded.
class ReservedProfileFile {
 public:
  // Writes `profile`, syncs it and atomically replaces the old profile. Call at most once.
  [[nodiscard]] std::expected<void, std::string> commit(const Profile& profile);

 private:
  friend class ProfileStore;
  explicit ReservedProfileFile(base::AtomicFileWriter file) : file_(std::move(file)) {}

  base::AtomicFileWriter file_;
};

class ProfileStore {
 public:
  ProfileStore(std::filesystem::path folder, const std::string& name);

  [[nodiscard]] const std::filesystem::path& file() const { return file_; }
  // Returns an empty profile if the file does not exist. Fails if the file is unreadable or invalid.
  [[nodiscard]] std::expected<Profile, std::string> load() const;
  // Creates the profile folder if necessary, and checks that it is writable.
  [[nodiscard]] std::expected<void, std::string> prepare() const;
  // Creates and syncs a temporary file that is big enough to hold `largest`. Fails if the disk is full.
  [[nodiscard]] std::expected<ReservedProfileFile, std::string> reserve_file(const Profile& largest) const;

 private:
  std::filesystem::path folder_;
  std::filesystem::path file_;
};

}  // namespace parley::cli
