// Repository gives checked access to the backups at one location. It knows the objects' names, and decodes
// and verifies whatever it reads. docs/backup-repository.md describes the layout. The methods block, and are
// thread-safe.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "backup_repository/format/manifest.h"
#include "backup_repository/format/object_codec.h"
#include "backup_repository/settings.h"
#include "backup_repository/store/object_store.h"

namespace parley::backup_repository {

// How many object ids an operation holds in memory at once (see IdRange). They occupy about 15 MB.
inline constexpr std::size_t kMaxIdsInMemory = 200'000;

struct ListedBackup {
  std::string name;
  Result<BackupSummary> summary;  // An error if the manifest is damaged.
};

// Returns a new name such as "2027-01-15-080000-5f3a9c1e": the time in UTC, and random digits.
[[nodiscard]] std::string make_backup_name(std::int64_t unix_s);
// Returns the name of the object that holds a backup's manifest.
[[nodiscard]] std::string manifest_object_name(std::string_view backup_name);

// Returns true if `store` holds a repository that opens without a key. After ErrorKind::wrong_key, this shows
// whether the operator needs another key or none.
[[nodiscard]] bool is_unencrypted_repository(std::shared_ptr<ObjectStore> store);

struct BackupInFolder {
  std::string folder;  // The repository's folder.
  std::string name;
};

// Identifies the backup whose manifest is the file `path`, or returns nullopt if `path` is not a manifest in
// a repository. An operator can easily mistake a manifest for a backup file.
[[nodiscard]] std::optional<BackupInFolder> find_backup_of_manifest(const std::string& path);

class Repository {
 public:
  // Opens an existing repository, and writes nothing. Fails with ErrorKind::missing if there is none. The
  // Repository keeps `stop`, so a stop request also cancels its later reads and writes, except for
  // clean_up().
  [[nodiscard]] static Result<Repository> open(const RepositoryAccess& access, std::stop_token stop);
  // Like open(), but creates the repository if there is none, and repairs its descriptor. Writes nothing if
  // the key is wrong.
  [[nodiscard]] static Result<Repository> open_for_writing(const RepositoryAccess& access,
                                                           std::stop_token stop);

  [[nodiscard]] ObjectStore& store() const { return *store_; }
  [[nodiscard]] const ObjectCodec& codec() const { return codec_; }
  [[nodiscard]] const std::stop_token& stop() const { return stop_; }
  // Set if the descriptor object was missing or damaged, so that open() had to use the copy in a manifest.
  [[nodiscard]] const std::optional<Error>& descriptor_damage() const { return descriptor_damage_; }

  // Returns the names of all backups, without reading their manifests.
  [[nodiscard]] Result<std::vector<std::string>> backup_names() const;
  // Returns all backups, newest first. Backups are sorted by the times in their names. A clock can be wrong,
  // however. So if two backups come from the same cluster and have intact manifests, their log positions
  // decide their order.
  [[nodiscard]] Result<std::vector<ListedBackup>> list_backups() const;
  [[nodiscard]] Result<Manifest> read_manifest(const std::string& backup_name) const;
  [[nodiscard]] Result<std::string> read_object(const ObjectId& id) const;
  [[nodiscard]] Result<std::vector<ObjectId>> read_index(const ObjectId& id) const;

  // Fails if the store now holds the descriptor of a different repository. That happens when two chats create
  // a repository in the same location at the same time. A backup that was written with the replaced
  // descriptor could not be read.
  [[nodiscard]] Result<void> confirm_descriptor() const;

  // After writing, each of these two methods reads the object back and compares it with what was written.
  // write_object() returns the stored size in bytes.
  [[nodiscard]] Result<void> write_manifest(const std::string& backup_name, const Manifest& manifest) const;
  [[nodiscard]] Result<std::uint64_t> write_object(const ObjectId& id, std::string_view contents,
                                                   Compression compression) const;
  // Tries to remove the object `name` from the store, and ignores a failure. The removal has a timeout of 10
  // seconds, or of 1 second if a stop was requested before this call. A stop request during the call has no
  // effect. The timeout cannot interrupt the system calls of a FolderStore, so this call can take longer.
  void clean_up(const std::string& name) const;

  // A backup normally trusts most of the blobs that are stored already. After damage was found, a full check
  // is requested by writing a small object (the marker) to the repository. The next backup of each chat in
  // the repository then reads all its blobs, and replaces damaged ones. A chat is identified by its `origin`
  // (see BackupSummary).
  [[nodiscard]] Result<void> request_full_check() const;
  [[nodiscard]] Result<bool> is_full_check_requested(const base::ClusterId& origin) const;
  // Clears the request for one chat, and deletes the marker if no other chat still has to do its check.
  [[nodiscard]] Result<void> clear_full_check_request(const base::ClusterId& origin) const;

 private:
  Repository(std::shared_ptr<ObjectStore> store, const ObjectCodec& codec, std::stop_token stop)
      : store_(std::move(store)), codec_(codec), stop_(std::move(stop)) {}
  [[nodiscard]] Result<void> put_and_verify(const std::string& name, std::string_view bytes) const;

  std::shared_ptr<ObjectStore> store_;
  ObjectCodec codec_;
  std::stop_token stop_;
  std::optional<Error> descriptor_damage_;
};

}  // namespace parley::backup_repository
