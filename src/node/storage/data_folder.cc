#include "node/storage/data_folder.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "chat/model/change_journal.h"
#include "chat/sqlite/checksum_vfs.h"
#include "node/log/timestamped_entry.h"
#include "node/storage/foreign_state_check.h"
#include "node/storage/snapshot_files.h"
#include "raft/codec.h"
#include "raft/membership.h"

namespace parley::node {
namespace {

// A checkpoint is due at the latest when SQLite's WAL fills 1/64 of the disk.
constexpr std::uint64_t kSqliteWalDiskDivisor = 64;

// Describes a state file to be renamed, so that it is kept but never used again.
struct SetAsideRequest {
  std::string state_file;
  const char* suffix;  // Appended to the file's name, followed by a number.
  const char* reason;
};

std::expected<void, std::string> set_state_aside(wal::FileSystem& files, const std::string& path,
                                                 const SetAsideRequest& request) {
  const auto names = files.list(path);
  if (!names) {
    return std::unexpected(names.error().describe());
  }
  std::size_t attempt = 0;
  const auto exists = [&](const std::string& name) {
    return std::ranges::find(*names, name) != names->end();
  };
  const auto target_name = [&] {
    return fmt::format("{}.{}-{}", request.state_file, request.suffix, attempt);
  };
  while (exists(target_name())) {
    ++attempt;
  }
  for (const char* suffix : {"", "-wal", "-shm", "-sums"}) {
    const std::string name = request.state_file + suffix;
    if (!exists(name)) {
      continue;
    }
    const std::string new_name = target_name() + suffix;
    if (auto done = files.rename(path + "/" + name, path + "/" + new_name); !done) {
      return std::unexpected(done.error().describe());
    }
    spdlog::warn("{}/{} {}; renamed it to {}", path, name, request.reason, new_name);
  }
  if (auto done = files.sync_folder(path); !done) {
    return std::unexpected(done.error().describe());
  }
  return {};
}

// Deletes the files that an earlier process run left behind when it ended during a snapshot transfer or a
// backup.
wal::DiskResult<void> remove_leftover_files(wal::FileSystem& files, const std::string& path,
                                            const std::string& live_state) {
  const auto names = files.list(path);
  if (!names) {
    return std::unexpected(names.error());
  }
  for (const std::string& name : *names) {
    if (is_leftover_file(name, live_state)) {
      if (auto removed = files.remove(path + "/" + name); !removed) {
        return removed;
      }
    }
  }
  return {};
}

std::expected<std::optional<raft::BootstrapRecord>, std::string> read_bootstrap_record(
    const wal::Log& log, const raft::RecoveredLog& recovered) {
  if (recovered.last.is_none()) {
    return std::nullopt;
  }
  if (!recovered.compaction.index.is_none()) {
    if (recovered.compaction.founding.cluster_id.is_none()) {
      return std::unexpected("the log has no cluster id");
    }
    return recovered.compaction.founding;
  }
  const auto entries = log.read(raft::Index(1), 1);
  if (!entries) {
    return std::unexpected(entries.error().describe());
  }
  if (entries->empty() || entries->front().index != raft::Index(1)) {
    return std::unexpected("the log does not begin with entry 1");
  }
  auto bootstrap = raft::decode_bootstrap_record(entries->front().data.view());
  if (!bootstrap) {
    return std::unexpected("cannot decode entry 1 of the log: " + bootstrap.error());
  }
  return std::move(*bootstrap);
}

chat::Timestamp newest_timestamp(const raft::RecoveredLog& log, chat::Timestamp state_timestamp) {
  for (auto entry = log.entries.rbegin(); entry != log.entries.rend(); ++entry) {
    if (entry->kind != raft::EntryKind::command) {
      continue;
    }
    const auto stamped = parse_timestamped_entry(entry->data.view());
    return stamped && stamped->stamp > state_timestamp ? stamped->stamp : state_timestamp;
  }
  return state_timestamp;
}

FolderOwner owner_of(const wal::Recovered& recovered, const std::optional<raft::BootstrapRecord>& bootstrap) {
  const raft::RecoveredLog& log = recovered.log;
  return {.incarnation = recovered.incarnation,
          .members = log.configurations.empty() ? log.compaction.configuration
                                                : log.configurations.back().configuration,
          .was_bootstrapped_alone = bootstrap && bootstrap->configuration.voters.size() == 1};
}

// Returns true if the state has applied no entry. A node leaves such an empty state file if it starts, and
// then stops again before the cluster has bootstrapped.
bool is_empty_state(const chat::StateOptions& options) {
  const auto opened = chat::StateMachine::open(options);
  return opened && (*opened)->applied().is_none();
}

// Called if the log has no entries. Any state file that is not empty then belongs to a log that was lost, and
// must not be used, because the entries of the new log may belong to a different history. Depending on
// `action`, this function either returns an error or renames each such file. The folder can hold several
// state files, and only the lost log recorded which of them was current. So the function deletes none of
// them.
std::expected<void, std::string> handle_lost_log(wal::FileSystem& files, const std::string& path,
                                                 chat::StateOptions state, LostLog action) {
  auto names = files.list(path);
  if (!names) {
    return std::unexpected(describe_folder_error(path, names.error()));
  }
  std::erase_if(*names, [&](const std::string& name) {
    state.path = path + "/" + name;
    return is_state_file(name) && is_empty_state(state);
  });
  if (auto refused = action == LostLog::refuse ? check_for_lost_log(path, *names) : std::nullopt) {
    return std::unexpected(*std::move(refused));
  }
  for (const std::string& name : *names) {
    if (!is_state_file(name)) {
      continue;
    }
    if (auto done = set_state_aside(
            files, path,
            {.state_file = name, .suffix = kLostLogSuffix, .reason = "belongs to a log that was lost"});
        !done) {
      return done;
    }
  }
  return {};
}

bool has_other_members(const DataFolder& folder) {
  const raft::RecoveredLog& log = folder.recovered.log;
  const raft::Configuration& members =
      log.configurations.empty() ? log.compaction.configuration : log.configurations.back().configuration;
  return raft::all_members(members).size() > 1;
}

chat::StateResult<std::unique_ptr<chat::StateMachine>> open_state_of_this_log(wal::FileSystem& files,
                                                                              const std::string& path,
                                                                              const std::string& state_file,
                                                                              const DataFolder& folder) {
  auto opened = chat::StateMachine::open(folder.state_options);
  // A damaged state is moved aside only if it can be rebuilt from the complete log or from a peer's snapshot.
  // Otherwise it is the only copy of the data, and stays in place.
  const bool can_be_rebuilt = folder.recovered.log.compaction.index.is_none() || has_other_members(folder);
  if (!opened && (opened.error().is_diverged || (opened.error().is_damaged && can_be_rebuilt))) {
    spdlog::warn("{}/{}: {}; renaming it to {}", path, state_file, opened.error().what, kQuarantinedFile);
    if (auto done = quarantine_state_file(files, path, state_file); !done) {
      return std::unexpected(chat::StateError{.what = done.error().describe()});
    }
    return chat::StateMachine::open(folder.state_options);
  }
  if (!opened ||
      !is_of_another_cluster((*opened)->applied(), (*opened)->cluster_id().value_or(base::ClusterId{}),
                             folder.cluster_id())) {
    return opened;
  }
  opened->reset();  // A database must not be renamed while a writer has it open.
  if (auto done = set_state_aside(files, path,
                                  {.state_file = state_file,
                                   .suffix = "of-another-cluster",
                                   .reason = "belongs to a different cluster than the log"});
      !done) {
    return std::unexpected(
        chat::StateError{.what = "it belongs to another cluster and cannot be moved aside: " + done.error()});
  }
  return chat::StateMachine::open(folder.state_options);
}

// Opens the state, and sets either `folder.state` or `folder.state_error`. An unusable state does not prevent
// the start, because the node can still store entries, vote and forward calls (rule 16). A state of another
// cluster is moved aside, and an empty state takes its place.
void open_state(DataFolder& folder, wal::FileSystem& files, const std::string& path,
                const std::string& state_file) {
  auto opened = open_state_of_this_log(files, path, state_file, folder);
  if (!opened) {
    folder.state_error = "cannot open the state: " + opened.error().what;
    return;
  }
  const base::Position applied = (*opened)->applied();
  if (applied < folder.recovered.log.compaction.index) {
    folder.state_error =
        fmt::format("the state is older than the log: it ends at entry {}, but the log begins after entry {}",
                    applied.value(), folder.recovered.log.compaction.index.value());
    return;
  }
  folder.state = std::move(*opened);
}

// Returns no addresses if the state cannot be read. The node can start without them, and the core loop
// repeats this read periodically.
std::vector<chat::NodeAddresses> read_announced_addresses(const chat::StateOptions& options) {
  const auto reader = chat::Reader::open(options);
  if (!reader || !(*reader)->begin()) {
    return {};
  }
  auto addresses = (*reader)->nodes();
  (*reader)->end();
  return std::move(addresses).value_or(std::vector<chat::NodeAddresses>());
}

// Sets the fields of `folder` that come from the state. If the state is unusable, only the log is used.
void read_startup_values(DataFolder& folder) {
  folder.applied_at_start = folder.state ? folder.state->applied() : folder.recovered.log.compaction.index;
  folder.last_timestamp = newest_timestamp(folder.recovered.log,
                                           folder.state ? folder.state->last_timestamp() : chat::Timestamp{});
  if (folder.state) {
    folder.announced_addresses = read_announced_addresses(folder.state_options);
  }
}

wal::DiskResult<void> create_marker_file(wal::FileSystem& files, const std::string& path, const char* name) {
  if (auto made = files.create(path + "/" + name); !made) {
    return std::unexpected(made.error());
  }
  return files.sync_folder(path);
}

// Carries out the wipe that kWipeMarkerFile requests. Deletes the log first and the state second, and only
// then renames that marker to kJoinMarkerFile. If a power failure interrupts the wipe, kWipeMarkerFile
// therefore still exists. The next start then repeats the wipe, and uses none of the old data.
wal::DiskResult<void> wipe_data_folder(wal::FileSystem& files, const std::string& path) {
  const std::string log = path + "/log";
  // Lock the log's folder first. A running node holds this lock, so nothing is deleted while the process that
  // wrote the marker is still running.
  const auto lock = files.lock_folder(log);
  if (!lock) {
    return std::unexpected(lock.error());
  }
  // The marker must be durable before anything is deleted. The process that wrote it may have failed to sync
  // it.
  if (auto synced = files.sync_folder(path); !synced) {
    return synced;
  }
  for (const std::string& folder : {log, path}) {
    const auto names = files.list(folder);
    if (!names) {
      return std::unexpected(names.error());
    }
    for (const std::string& name : *names) {
      if (folder == log ? name != "lock" : is_state_or_companion_file(name)) {
        if (auto removed = files.remove(folder + "/" + name); !removed) {
          return removed;
        }
      }
    }
    if (auto synced = files.sync_folder(folder); !synced) {
      return synced;
    }
  }
  if (auto renamed = files.rename(path + "/" + kWipeMarkerFile, path + "/" + kJoinMarkerFile); !renamed) {
    return renamed;
  }
  return files.sync_folder(path);
}

}  // namespace

wal::DiskResult<void> write_removed_marker(wal::FileSystem& files, const std::string& path) {
  return create_marker_file(files, path, kRemovedMarkerFile);
}

wal::DiskResult<void> clear_join_marker(wal::FileSystem& files, const std::string& path) {
  if (auto removed = files.remove(path + "/" + kJoinMarkerFile); !removed) {
    return removed;
  }
  return files.sync_folder(path);
}

wal::DiskResult<void> write_wipe_marker(wal::FileSystem& files, const std::string& path) {
  return create_marker_file(files, path, kWipeMarkerFile);
}

namespace {

std::optional<std::string> check_marker_files(wal::FileSystem& files, const std::string& path,
                                              const std::vector<std::string>& names) {
  const auto has = [&names](const char* name) { return std::ranges::find(names, name) != names.end(); };
  if (has(kRemovedMarkerFile)) {
    return fmt::format(
        "this node was removed from its cluster, and {} still contains its old data. To join again, start it "
        "with --join and either use a different --data or add --reset once to empty that folder. If systemd "
        "keeps restarting the node, run systemctl disable --now parleyd",
        path);
  }
  if (has(kRestoringFolder) && is_log_missing(files, path)) {
    // --restore refuses a folder that contains a state file, so that file must be moved first. Do not suggest
    // --reset then: the staging folder may be old, and the state may be the only copy of the chat.
    return fmt::format("a restore into {} did not finish; {}", path,
                       std::ranges::any_of(names, is_state_or_companion_file)
                           ? "run parleyd with --set-aside, and then run --restore again"
                           : "run --restore again, or abandon it with --reset");
  }
  return std::nullopt;
}

// Follows the instructions that an earlier process run has left in marker files. Returns the value for
// DataFolder::must_join, or the reason why the node must not start.
std::expected<bool, std::string> act_on_marker_files(wal::FileSystem& files, const std::string& path,
                                                     PendingWipe pending_wipe) {
  const auto names = files.list(path);
  if (!names) {
    // Do not report these errors here. The caller's Log::open() fails with the same error next, and
    // describe_log_error() then tells the operator what to check.
    if (std::ranges::contains(std::array{EACCES, EPERM, ENOTDIR}, names.error().errno_value)) {
      return false;
    }
    return std::unexpected(names.error().describe());
  }
  if (auto refused = check_marker_files(files, path, *names)) {
    return std::unexpected(*std::move(refused));
  }
  if (pending_wipe == PendingWipe::postpone || !std::ranges::contains(*names, kWipeMarkerFile)) {
    return std::ranges::contains(*names, kJoinMarkerFile);
  }
  spdlog::warn("{} has lost log entries that the other nodes have; emptying it so that this node can rejoin",
               path);
  if (auto emptied = wipe_data_folder(files, path); !emptied) {
    return std::unexpected(describe_folder_error(path, emptied.error()));
  }
  return true;
}

void limit_sqlite_wal(wal::FileSystem& files, const std::string& path, chat::StateOptions& state) {
  if (const auto usage = files.disk_space(path)) {
    state.checkpoint_wal_size_bytes =
        std::min(state.checkpoint_wal_size_bytes, usage->size_bytes / kSqliteWalDiskDivisor);
  }
}

// What the operator can do if the node cannot trust its log.
constexpr const char* kUnusableLogAdvice =
    "If the other nodes have a majority, run parleyd once with --set-aside and the node's usual --config or "
    "--data, and then start the node again. Unless its --join or --cluster already names another node, add "
    "its --id and --join, so that it does not begin a new chat. If the other nodes have no majority, start "
    "those that are stopped. If they are gone for good, or there is no other node, see \"Recover from a "
    "disaster\" in the manual.";

// Explains why the log in the data folder `path` could not be opened.
std::string describe_log_error(const std::string& path, const wal::OpenError& error) {
  if (error.damage) {
    return error.describe() + ". " + kUnusableLogAdvice;
  }
  return error.disk ? describe_folder_error(path, *error.disk) : error.describe();
}

}  // namespace

std::expected<DataFolder, std::string> open_data_folder(wal::FileSystem& files, const std::string& path,
                                                        wal::Options log_options, chat::StateOptions state,
                                                        const StartupIdentity& identity, OpenPolicy policy) {
  if (auto made = wal::make_durable_folder(files, path); !made) {
    return std::unexpected(describe_folder_error(path, made.error()));
  }
  limit_sqlite_wal(files, path, state);
  const auto must_join = act_on_marker_files(files, path, policy.pending_wipe);
  if (!must_join) {
    return std::unexpected(must_join.error());
  }
  auto opened = wal::Log::open(files, path + "/log", log_options);
  if (!opened) {
    return std::unexpected(describe_log_error(path, opened.error()));
  }
  DataFolder folder{
      .log = std::move(opened->log), .recovered = std::move(opened->recovered), .must_join = *must_join};
  auto bootstrap = read_bootstrap_record(folder.log, folder.recovered.log);
  if (!bootstrap) {
    return std::unexpected(bootstrap.error());
  }
  folder.bootstrap = std::move(*bootstrap);
  const FolderOwner owner = owner_of(folder.recovered, folder.bootstrap);
  if (auto refused = check_folder_owner(path, owner, identity)) {
    return std::unexpected(*std::move(refused));
  }
  if (const auto non_member_warning = check_listed_non_members(owner, identity)) {
    spdlog::warn("{}", *non_member_warning);
  }
  if (const auto loopback_warning = check_loopback_peer_address(owner, identity)) {
    spdlog::warn("{}", *loopback_warning);
  }
  if (folder.recovered.log.last.is_none()) {
    const LostLog action = folder.must_join ? LostLog::set_state_aside : policy.lost_log;
    if (auto done = handle_lost_log(files, path, state, action); !done) {
      return std::unexpected(done.error());
    }
  }
  const std::string& live = folder.state_file = folder.recovered.log.compaction.state_file;
  const std::string state_file = live.empty() ? kInitialStateFile : live;
  if (auto done = remove_leftover_files(files, path, state_file); !done) {
    return std::unexpected(describe_folder_error(path, done.error()));
  }
  folder.state_options = std::move(state);
  folder.state_options.disk = std::make_shared<chat::ChecksumVfs>(folder.state_options.vfs);
  folder.state_options.journal = std::make_shared<chat::ChangeJournal>();
  folder.state_options.path = path + "/" + state_file;
  open_state(folder, files, path, state_file);
  if (folder.state && folder.state->applied() > folder.recovered.log.last) {
    return std::unexpected(fmt::format(
        "{} has applied entry {}, but the log ends at entry {}; they do not belong together. If one of "
        "them was copied from elsewhere, put the original back. Otherwise, this node cannot use its data. {}",
        folder.state_options.path, folder.state->applied().value(), folder.recovered.log.last.value(),
        kUnusableLogAdvice));
  }
  read_startup_values(folder);
  return folder;
}

}  // namespace parley::node
