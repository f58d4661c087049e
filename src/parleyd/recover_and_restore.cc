#include "parleyd/recover_and_restore.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <ctime>

#include "backup_repository/backup_reader.h"
#include "base/text/count_with_noun.h"
#include "node/recovery/recover_alone.h"
#include "node/recovery/restore_backup.h"
#include "outbound/client.h"
#include "parleyd/member_probe.h"
#include "raft/membership.h"
#include "wal/file_system.h"

namespace parley::parleyd {
namespace {

constexpr const char* kConfirmationAdvice =
    "The new cluster counts as a rehearsal, so it makes no scheduled backups, and contacts no service "
    "except to read from a file store. If it replaces the old cluster, start it, check it with parley "
    "cluster doctor, and then run parley cluster confirm-restore. If the cluster cannot decrypt its keys for "
    "push, webhooks and logins, confirm-restore replaces them.\n";

// Returns advice on removing the setting `cluster`, or an empty string if this node does not have it. That
// setting also supplies the node's own peer address, so the operator must set `peer` in its place. Otherwise
// the node would use a loopback address.
std::string advice_for_cluster_list(const Options& options) {
  if (!options.has_cluster_list) {
    return {};
  }
  std::string settings = fmt::format("`peer = \"{}\"`", base::to_string(options.peer));
  if (options.advertise_peer != options.peer) {
    settings += fmt::format(" and `advertise-peer = \"{}\"`", base::to_string(options.advertise_peer));
  }
  return fmt::format(
      "The setting `cluster` names the old members, so remove it from every node. It also supplies each "
      "node's own peer address. Without it, this node needs {}, and each other node needs its own address.\n",
      settings);
}

void print_recovery_summary(const Options& options, const node::RecoverySummary& survival) {
  std::vector<std::uint32_t> nodes;
  for (const raft::Member& member : raft::all_members(survival.members)) {
    nodes.push_back(member.id.value());
  }
  fmt::print(
      "Node {} belonged to the cluster of nodes {}. Its data ends at entry {}, written {:%Y-%m-%d %H:%M:%S} "
      "UTC.\n",
      options.id.value(), fmt::join(nodes, ", "), survival.last_index.value(),
      fmt::gmtime(static_cast<std::time_t>(survival.last_write_unix_ms / 1'000)));
  for (const raft::DurablePosition& durable_position : survival.members_ahead) {
    const bool is_own = durable_position.member.id == options.id;
    fmt::print("{} had at least {} more entries, which are lost{}.\n",
               is_own ? "This data is an old copy: the node"
                      : fmt::format("Node {}", durable_position.member.id.value()),
               durable_position.index.value() - survival.last_index.value(), is_own ? "" : " with it");
  }
  fmt::print(
      "Writes that the other nodes acknowledged after this node's last entry are lost, "
      "and so are recent files that had not reached this node.\n");
  std::fflush(stdout);
}

std::string describe_probed(const ProbedMember& other, std::uint64_t applied_here) {
  if (other.peer_address.empty()) {
    return "was not contacted, because its address is not known";
  }
  const std::string at = "at " + other.peer_address;
  switch (other.state) {
    case MemberState::unreachable:
      return at + " does not respond";
    case MemberState::without_our_data:
      return at + " no longer has this cluster's data";
    case MemberState::in_other_writable_cluster:
      return at + " belongs to another cluster, which accepts writes";
    case MemberState::unidentified:
      return at + " responds, but did not report its cluster id";
    case MemberState::running:
      break;
  }
  return fmt::format("{} is running{}, and has applied entry {} (this node: {})", at,
                     other.accepts_writes ? " and accepts writes" : "", other.applied, applied_here);
}

// Prints the state of the other members. Returns false if the recovery must not continue.
bool check_majority_is_gone(wal::FileSystem& files, const Options& options) {
  const auto probe = probe_cluster(files, options);
  if (!probe) {
    return true;  // The folder is unusable. Continue, so that the recovery reports why.
  }
  for (const ProbedMember& other : probe->others) {
    fmt::print("Node {} {}.\n", other.member.id.value(), describe_probed(other, probe->applied));
  }
  std::fflush(stdout);
  if (options.force) {
    return true;
  }
  if (!probe->has_state && std::ranges::any_of(probe->others, [](const ProbedMember& other) {
        return other.peer_address.empty();
      })) {
    fmt::print(
        stderr,
        "--recover-alone: this command cannot check whether the other nodes are running, because this "
        "node's state, which holds their addresses, is missing or damaged. If the cluster still "
        "works, start this node without --recover-alone, and it rejoins the others. If the majority is lost, "
        "recover a node that has its state, or stop the other nodes and add --force.\nNothing was "
        "changed.\n");
    return false;
  }
  if (!probe->has_majority() &&
      std::ranges::count(probe->others, MemberState::in_other_writable_cluster, &ProbedMember::state) > 0) {
    fmt::print(stderr,
               "--recover-alone: a former member is running another cluster. If that cluster is this chat "
               "after a recovery or a restore, a second recovery would split the chat in two, so let this "
               "node join that cluster instead; see \"Recover from a disaster\" in the manual. Otherwise "
               "stop that member or add --force.\nNothing was changed.\n");
    return false;
  }
  if (!probe->has_majority()) {
    return true;
  }
  if (std::ranges::none_of(probe->others, &ProbedMember::accepts_writes) &&
      std::ranges::count(probe->others, MemberState::unidentified, &ProbedMember::state) > 0) {
    fmt::print(stderr,
               "--recover-alone: enough nodes respond to form a majority, so a recovery could split the chat "
               "in two. This command cannot tell whether they still have their data. If they do, start "
               "this node without --recover-alone, and it rejoins them. If they have lost their data, stop "
               "them or add --force.\nNothing was changed.\n");
    return false;
  }
  fmt::print(stderr,
             "--recover-alone: the cluster still has a majority, so a recovery would split the chat in two. "
             "Start this node without --recover-alone, and it rejoins the others. To create a separate chat "
             "anyway, stop the other nodes or add --force.\nNothing was changed.\n");
  return false;
}

using RestoreOutcome = std::expected<backup::Contents, std::string>;

RestoreOutcome restore_from_file(const Options& options) {
  if (const auto scheduled = backup_repository::find_backup_of_manifest(options.restore_file)) {
    return std::unexpected(
        fmt::format("{} is only a part of a scheduled backup; to restore that backup, use --restore {} "
                    "--restore-name {}",
                    options.restore_file, scheduled->folder, scheduled->name));
  }
  if (!options.restore_name.empty()) {
    return std::unexpected(options.restore_file +
                           " is not a folder or an s3:// address, which --restore-name needs");
  }
  fmt::print("Reading {} and checking every row.\n", options.restore_file);
  std::fflush(stdout);
  return node::restore_backup(*wal::make_posix_file_system(), options.restore_file, options.data_folder,
                              options.id);
}

std::string explain_wrong_key(const backup_repository::RepositoryAccess& access) {
  if (backup_repository::is_unencrypted_repository(access.store)) {
    return fmt::format(
        "the backups in {} are not encrypted; leave out --backup-key-file, and remove any backup-key-file "
        "from the settings",
        access.store->location());
  }
  return fmt::format("the backups in {} {}; give their key with --backup-key-file FILE",
                     access.store->location(),
                     access.secret.empty() ? "are encrypted" : "were encrypted with another key");
}

// Restores a scheduled backup from a folder or a bucket. The repository is opened first, so that a wrong key
// or location does not even create the data folder.
RestoreOutcome restore_from_repository(const Options& options) {
  backup_repository::RepositorySettings settings = options.repository_settings;
  settings.location = options.restore_file;
  outbound::Client client(options.outgoing);
  const auto access = backup_repository::prepare_access(settings, client);
  const auto repository =
      access ? backup_repository::Repository::open(*access, {}) : std::unexpected(access.error());
  if (access && !repository && repository.error().kind == backup_repository::ErrorKind::wrong_key) {
    return std::unexpected(explain_wrong_key(*access));
  }
  const auto name = repository ? backup_repository::choose_backup(*repository, options.restore_name)
                               : std::unexpected(repository.error());
  if (!name) {
    return std::unexpected(name.error().message);
  }
  fmt::print("Reading the backup {} from {} and checking every row.\n", *name, access->store->location());
  std::fflush(stdout);
  const auto read = [&](const backup::Unpacker::Sink& sink) -> RestoreOutcome {
    using backup_repository::LostBlobs;
    const auto contents = backup_repository::read_backup(*repository, *name, sink,
                                                         options.force ? LostBlobs::skip : LostBlobs::fail);
    return contents ? RestoreOutcome(*contents) : std::unexpected(contents.error().message);
  };
  return node::restore_backup(*wal::make_posix_file_system(), node::BackupReader{"the backup " + *name, read},
                              options.data_folder, options.id);
}

}  // namespace

int recover_alone(const Options& options) {
  const auto files = wal::make_posix_file_system();
  if (!check_majority_is_gone(*files, options)) {
    return EXIT_FAILURE;
  }
  const auto done = node::recover_alone(
      *files, {.data_folder = options.data_folder, .id = options.id},
      [&](const node::RecoverySummary& survival) { print_recovery_summary(options, survival); });
  if (!done) {
    fmt::print(stderr, "--recover-alone: {}\nThe node was not recovered.\n", done.error());
    return EXIT_FAILURE;
  }
  fmt::print(
      "Node {} is now a single-node cluster with a new cluster id. Start it without --recover-alone. To add "
      "a remaining node of the old cluster, start that node once with --reset, which sets its data aside, "
      "and with --join and the address of this node. Until then keep the old nodes stopped, because a "
      "majority of them would continue as a second chat.\n{}{}",
      options.id.value(), advice_for_cluster_list(options), kConfirmationAdvice);
  return EXIT_SUCCESS;
}

int restore(const Options& options) {
  const auto contents = backup_repository::is_repository_location(options.restore_file)
                            ? restore_from_repository(options)
                            : restore_from_file(options);
  if (!contents) {
    fmt::print(stderr, "--restore: {}\n", contents.error());
    return EXIT_FAILURE;
  }
  fmt::print("Restored: {}.\n", backup::describe(*contents));
  if (contents->missing_blobs > 0) {
    // `parley setup` recognizes this line by its first word.
    fmt::print(
        "Warning: the backup lacks {} of its {}, so some uploaded files may be lost. Keep any "
        "old data folders and file store, because they may have the only copies. `parley cluster verify` "
        "lists the affected files.\n",
        contents->missing_blobs, base::count_with_noun(contents->blobs, "file chunk"));
  }
  fmt::print(
      "Accounts, passwords and sessions have also returned to the time of the backup.\nNode "
      "{} is now a single-node cluster with a new cluster id. Start it without --restore, --cluster and "
      "--join, then start the other nodes with --join and an empty data folder.\n{}{}",
      options.id.value(), advice_for_cluster_list(options), kConfirmationAdvice);
  return EXIT_SUCCESS;
}

}  // namespace parley::parleyd
