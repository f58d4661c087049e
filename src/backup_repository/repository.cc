#include "backup_repository/repository.h"

#include <fmt/chrono.h>
#include <sodium.h>

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <future>
#include <map>
#include <tuple>

#include "backup_repository/store/s3_address.h"
#include "base/hex.h"

namespace parley::backup_repository {
namespace {

constexpr const char* kDescriptorName = "parley-repository";
constexpr const char* kFullCheckMarkerName = "full-check-requested";
constexpr const char* kFullCheckMarkerText = "Damage was found. The next backup checks all its objects.\n";
constexpr std::string_view kManifestFolder = "backups/";
// The form of a backup's name, in which 0 stands for any hex digit. The part before the last hyphen is the
// date and time of the backup.
constexpr std::string_view kBackupNamePattern = "0000-00-00-000000-00000000";

// The full-check marker is an object that requests a full check from every chat that shares the repository.
// Returns the line that a chat appends to the marker after finishing its check. `origin` identifies the chat:
// it is the id of the cluster that made the chat's first scheduled backup.
std::string checked_line(const base::ClusterId& origin) {
  return "checked " + base::to_string(origin) + "\n";
}

bool is_backup_name(std::string_view name) {
  return std::ranges::equal(name, kBackupNamePattern, [](char c, char expected) {
    return expected == '-' ? c == '-' : std::string_view("0123456789abcdef").contains(c);
  });
}

// Adds the object's full name to an error of the codec.
std::unexpected<Error> about_object(const ObjectStore& store, const std::string& name, const Error& error) {
  return fail(error.kind, fmt::format("{}/{}{}: {}", store.location(), name,
                                      error.kind == ErrorKind::damaged ? " is damaged" : "", error.message));
}

// Returns the backups' names, sorted by the time in the name, latest first.
Result<std::vector<std::string>> list_backup_names(ObjectStore& store, const std::stop_token& stop) {
  std::vector<std::string> names;
  const auto collect = [&names](const ListedObject& object) {
    if (std::string name = object.name.substr(kManifestFolder.size()); is_backup_name(name)) {
      names.push_back(std::move(name));
    }
    return Result<void>();
  };
  if (const auto listed = store.list(std::string(kManifestFolder), collect, stop); !listed) {
    return std::unexpected(listed.error());
  }
  std::ranges::sort(names, std::greater());
  return names;
}

// Decodes the first `size_bytes` of an object as a descriptor.
Result<Descriptor> read_descriptor_from(ObjectStore& store, const std::string& name, std::size_t size_bytes,
                                        const std::stop_token& stop) {
  const auto bytes = store.get(name, stop);
  if (!bytes) {
    return std::unexpected(bytes.error());
  }
  auto descriptor = decode_descriptor(std::string_view(*bytes).substr(0, size_bytes));
  return descriptor ? descriptor : about_object(store, name, descriptor.error());
}

// Returns the message for a location that has no repository. The usual cause is a mistake in the path.
std::string describe_missing_repository(const std::string& location) {
  const bool is_bucket = is_s3_location(location);
  if (std::error_code ignored; !is_bucket && !std::filesystem::exists(location, ignored)) {
    return location + " does not exist; check the path, and that its disk is mounted";
  }
  return fmt::format(
      "{} holds no backups; if they are in a {} above or below it, name the one that contains {}", location,
      is_bucket ? "prefix" : "folder",
      std::string(is_bucket ? "the object " : "the file ") + kDescriptorName);
}

// Reads the descriptor from a manifest, for use when the descriptor object is missing or damaged. Every
// manifest begins with a copy of it, so that losing that object does not make the backups unreadable.
Result<Descriptor> recover_descriptor(ObjectStore& store, const Error& damage, const std::stop_token& stop) {
  const auto names = list_backup_names(store, stop);
  if (!names) {
    return std::unexpected(names.error());
  }
  for (const std::string& name : *names) {
    auto copy = read_descriptor_from(store, manifest_object_name(name), kDescriptorBytes, stop);
    if (copy || !copy.error().is_data_loss()) {
      return copy;
    }
  }
  return names->empty()
             ? fail(ErrorKind::missing, describe_missing_repository(store.location()))
             : fail(ErrorKind::damaged, damage.message + ", and no backup has an intact copy of it");
}

// Sorts the backups by the time in their names, and by log position within one second. A clock can be wrong,
// but a cluster's log position only grows, so the backups of one cluster must stay in log order. To keep that
// order, a backup is sorted as if its time were no later than the time of any backup of the same cluster with
// a higher position. For example, a backup from 11:00 at position 100 is treated as being from 10:00 if the
// backup at position 200 is from 10:00.
void sort_newest_first(std::vector<ListedBackup>& backups) {
  std::ranges::stable_sort(backups, std::greater(), [](const ListedBackup& backup) {
    return backup.summary ? backup.summary->contents.position.value() : UINT64_MAX;
  });
  std::map<base::ClusterId, std::string> earliest_of_cluster;
  std::map<std::string, std::string> time_of_backup;
  for (const ListedBackup& backup : backups) {
    std::string time = backup.name.substr(0, kBackupNamePattern.rfind('-'));
    if (backup.summary) {
      std::string& earliest =
          earliest_of_cluster.try_emplace(backup.summary->contents.cluster_id, time).first->second;
      earliest = std::min(earliest, time);
      time = earliest;
    }
    time_of_backup[backup.name] = std::move(time);
  }
  std::ranges::stable_sort(backups, std::greater(), [&time_of_backup](const ListedBackup& backup) {
    return std::string_view(time_of_backup.at(backup.name));
  });
}

}  // namespace

std::string make_backup_name(std::int64_t unix_s) {
  return fmt::format("{:%Y-%m-%d-%H%M%S}-{:08x}", fmt::gmtime(static_cast<std::time_t>(unix_s)),
                     randombytes_random());
}

std::string manifest_object_name(std::string_view backup_name) {
  return std::string(kManifestFolder).append(backup_name);
}

bool is_unencrypted_repository(std::shared_ptr<ObjectStore> store) {
  return Repository::open({.store = std::move(store)}, {}).has_value();
}

std::optional<BackupInFolder> find_backup_of_manifest(const std::string& path) {
  std::error_code ignored;
  const std::filesystem::path file = std::filesystem::canonical(path, ignored);
  const std::filesystem::path folder = file.parent_path().parent_path();
  const std::string name = file.filename();
  if (!is_backup_name(name) || file != folder / manifest_object_name(name) ||
      !std::filesystem::exists(folder / kDescriptorName, ignored)) {
    return std::nullopt;
  }
  return BackupInFolder{folder, name};
}

Result<Repository> Repository::open(const RepositoryAccess& access, std::stop_token stop) {
  auto descriptor = read_descriptor_from(*access.store, kDescriptorName, kMaxObjectBytes, stop);
  std::optional<Error> damage;
  if (!descriptor && descriptor.error().is_data_loss()) {
    damage = descriptor.error();
    descriptor = recover_descriptor(*access.store, *damage, stop);
  }
  if (!descriptor) {
    return std::unexpected(descriptor.error());
  }
  const auto codec = ObjectCodec::unlock(*descriptor, access.secret);
  if (!codec) {
    return fail(codec.error().kind, "cannot use " + access.store->location() + ": " + codec.error().message);
  }
  Repository repository(access.store, *codec, std::move(stop));
  repository.descriptor_damage_ = std::move(damage);
  return repository;
}

Result<Repository> Repository::open_for_writing(const RepositoryAccess& access, std::stop_token stop) {
  auto repository = open(access, stop);
  if (!repository && repository.error().kind == ErrorKind::wrong_key) {
    return fail(ErrorKind::wrong_key, repository.error().message +
                                          "; set backup-key-file as it was when those backups were made, or "
                                          "choose a new location with backup-to");
  }
  if (!repository && repository.error().kind == ErrorKind::missing) {
    const auto codec = ObjectCodec::create(access.secret);
    if (!codec) {
      return fail("cannot use " + access.store->location() + ": " + codec.error().message);
    }
    repository = Repository(access.store, *codec, std::move(stop));
  } else if (!repository || !repository->descriptor_damage_) {
    return repository;
  }
  const auto written =
      repository->put_and_verify(kDescriptorName, encode_descriptor(repository->codec_.descriptor()));
  return written ? repository : std::unexpected(written.error());
}

Result<std::vector<std::string>> Repository::backup_names() const {
  return list_backup_names(*store_, stop_);
}

Result<std::vector<ListedBackup>> Repository::list_backups() const {
  const auto names = backup_names();
  if (!names) {
    return std::unexpected(names.error());
  }
  std::vector<ListedBackup> backups;
  for (const std::string& name : *names) {
    const auto manifest = read_manifest(name);
    if (manifest) {
      backups.push_back({name, manifest->summary});
    } else if (manifest.error().kind == ErrorKind::damaged) {
      backups.push_back({name, std::unexpected(manifest.error())});
    } else if (manifest.error().kind != ErrorKind::missing) {  // A missing one was pruned a moment ago.
      return std::unexpected(manifest.error());
    }
  }
  sort_newest_first(backups);
  return backups;
}

Result<Manifest> Repository::read_manifest(const std::string& backup_name) const {
  const std::string name = manifest_object_name(backup_name);
  const auto stored = store_->get(name, stop_);
  if (!stored) {
    return std::unexpected(stored.error());
  }
  if (!stored->starts_with(encode_descriptor(codec_.descriptor()))) {
    return about_object(*store_, name, {ErrorKind::damaged, "its header does not match the repository"});
  }
  const auto contents = codec_.decode(name, std::string_view(*stored).substr(kDescriptorBytes));
  if (!contents) {
    return about_object(*store_, name, contents.error());
  }
  auto manifest = decode_manifest(*contents);
  if (!manifest) {
    return about_object(*store_, name, {ErrorKind::damaged, "it is malformed"});
  }
  return *std::move(manifest);
}

Result<std::string> Repository::read_object(const ObjectId& id) const {
  const std::string name = object_name(id);
  auto stored = store_->get(name, stop_);
  if (!stored) {
    return stored;
  }
  auto contents = codec_.decode(name, *stored);
  if (!contents) {
    return about_object(*store_, name, contents.error());
  }
  return contents;
}

Result<std::vector<ObjectId>> Repository::read_index(const ObjectId& id) const {
  const auto contents = read_object(id);
  if (!contents) {
    return std::unexpected(contents.error());
  }
  auto ids = decode_index(*contents);
  if (!ids) {
    return about_object(*store_, object_name(id), {ErrorKind::damaged, "it is not an index"});
  }
  return *std::move(ids);
}

Result<void> Repository::confirm_descriptor() const {
  const auto stored = read_descriptor_from(*store_, kDescriptorName, kMaxObjectBytes, stop_);
  if (!stored) {
    // A lost descriptor does no harm, because every manifest begins with a copy of it.
    return stored.error().is_data_loss() ? Result<void>() : std::unexpected(stored.error());
  }
  if (encode_descriptor(*stored) != encode_descriptor(codec_.descriptor())) {
    return fail(
        fmt::format("{}/{} was replaced during the backup, probably because another chat began to use this "
                    "location at the same time; chats can share a location only if they have the same "
                    "backup-key-file, or none",
                    store_->location(), kDescriptorName));
  }
  return {};
}

Result<void> Repository::write_manifest(const std::string& backup_name, const Manifest& manifest) const {
  const std::string name = manifest_object_name(backup_name);
  const std::string stored = encode_descriptor(codec_.descriptor()) +
                             codec_.encode(name, encode_manifest(manifest), Compression::none);
  return stored.size() <= kMaxObjectBytes ? put_and_verify(name, stored)
                                          : fail("the chat is too large for the format of the backups");
}

Result<std::uint64_t> Repository::write_object(const ObjectId& id, std::string_view contents,
                                               Compression compression) const {
  const std::string name = object_name(id);
  const std::string stored = codec_.encode(name, contents, compression);
  const auto written = put_and_verify(name, stored);
  return written ? Result<std::uint64_t>(stored.size()) : std::unexpected(written.error());
}

Result<void> Repository::put_and_verify(const std::string& name, std::string_view bytes) const {
  // Write the object and read it back, and try once more if the bytes differ. A difference need not be
  // damage: another writer may have just stored the same contents, encrypted with another nonce.
  for (int attempt = 0; attempt < 2; ++attempt) {
    if (auto written = store_->put(name, bytes, stop_); !written) {
      return written;
    }
    const auto stored = store_->get(name, stop_);
    if (stored && *stored == bytes) {
      return {};
    }
    if (!stored && !stored.error().is_data_loss()) {
      return std::unexpected(stored.error());
    }
  }
  // Request a full check, because the next backup would otherwise trust the damaged object.
  std::ignore = request_full_check();
  return fail(
      ErrorKind::damaged,
      fmt::format("{}/{} was damaged or missing when it was read back after writing; check the storage",
                  store_->location(), name));
}

void Repository::clean_up(const std::string& name) const {
  constexpr std::chrono::seconds kTimeout{10};
  constexpr std::chrono::seconds kTimeoutAfterStop{1};
  std::stop_source timeout;
  auto removal =
      std::async(std::launch::async, [&] { std::ignore = store_->remove(name, timeout.get_token()); });
  removal.wait_for(stop_.stop_requested() ? kTimeoutAfterStop : kTimeout);
  timeout.request_stop();
}

Result<void> Repository::request_full_check() const {
  return store_->put(kFullCheckMarkerName, kFullCheckMarkerText, stop_);
}

Result<bool> Repository::is_full_check_requested(const base::ClusterId& origin) const {
  const auto marker = store_->get(kFullCheckMarkerName, stop_);
  if (!marker && !marker.error().is_data_loss()) {
    return std::unexpected(marker.error());
  }
  return marker ? !marker->contains(checked_line(origin)) : marker.error().kind == ErrorKind::damaged;
}

Result<void> Repository::clear_full_check_request(const base::ClusterId& origin) const {
  // The list of backups shows which chats use this repository. If listing fails, keep the marker, because
  // another chat may still have to do its full check.
  const auto backups = list_backups();
  const std::string marker =
      store_->get(kFullCheckMarkerName, stop_).value_or(kFullCheckMarkerText) + checked_line(origin);
  const bool have_all_checked =
      backups && std::ranges::all_of(*backups, [&marker](const ListedBackup& backup) {
        return !backup.summary || marker.contains(checked_line(backup.summary->origin));
      });
  return have_all_checked ? store_->remove(kFullCheckMarkerName, stop_)
                          : store_->put(kFullCheckMarkerName, marker, stop_);
}

}  // namespace parley::backup_repository
