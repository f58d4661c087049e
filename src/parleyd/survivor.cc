#include "parleyd/survivor.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <cstdio>
#include <cstdlib>
#include <ctime>

#include "node/lone_survivor.h"
#include "node/restore.h"
#include "raft/membership.h"
#include "wal/file_system.h"

namespace parley::parleyd {
namespace {

void tell(const Options& options, const node::Survival& survival) {
  std::vector<std::uint32_t> nodes;
  for (const raft::Member& member : raft::all_members(survival.members)) {
    nodes.push_back(member.id.value());
  }
  fmt::print(
      "Node {} was one of the cluster of nodes {}. Its data ends at entry {}, written {:%Y-%m-%d %H:%M:%S} "
      "UTC.\n",
      options.id.value(), fmt::join(nodes, ", "), survival.end.value(),
      fmt::gmtime(static_cast<std::time_t>(survival.written_at_unix_ms / 1'000)));
  for (const raft::StoredPlace& place : survival.had_more) {
    const bool is_own = place.member.id == options.id;
    fmt::print(
        "{} had at least {} entries more, which are lost{}.\n",
        is_own ? "This data is an older copy: the node" : fmt::format("Node {}", place.member.id.value()),
        place.index.value() - survival.end.value(), is_own ? "" : " with it");
  }
  fmt::print("Whatever the others acknowledged after that is lost.\n");
  std::fflush(stdout);
}

}  // namespace

int recover_alone(const Options& options) {
  const auto files = wal::make_posix_file_system();
  const auto done = node::go_on_alone(*files, {.data_folder = options.data_folder, .id = options.id},
                                      [&](const node::Survival& survival) { tell(options, survival); });
  if (!done) {
    fmt::print(stderr, "--recover-alone: {}\nNothing was changed.\n", done.error());
    return EXIT_FAILURE;
  }
  fmt::print(
      "Node {} is a cluster of its own now, under a new id. Start it as ever, without --recover-alone. The "
      "old "
      "cluster's other nodes are no part of it: where one still exists, start it with --reset once, and with "
      "--join and the address of this node.\n",
      options.id.value());
  return EXIT_SUCCESS;
}

int restore(const Options& options) {
  fmt::print("Reading {}, and checking every row.\n", options.restore_file);
  std::fflush(stdout);
  const auto contents =
      node::restore(*wal::make_posix_file_system(), options.restore_file, options.data_folder, options.id);
  if (!contents) {
    fmt::print(stderr, "--restore: {}\n", contents.error());
    return EXIT_FAILURE;
  }
  fmt::print(
      "Restored: {}.\nAccounts, passwords and sessions are those of that time, too.\nNode {} is a cluster of "
      "its own, under a new id. Start it without --restore and --cluster; start the others with an empty "
      "--data and --join.\n",
      backup::describe(*contents), options.id.value());
  return EXIT_SUCCESS;
}

}  // namespace parley::parleyd
