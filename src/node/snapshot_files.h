// SnapshotFiles: does the jobs on files of snapshots: copies of this node's state that are given to others,
// and the state that it takes from another. Passive. Owned by: the snapshot thread (in the simulator: the
// node), which alone calls it.
#pragma once

#include <memory>
#include <stop_token>
#include <string>
#include <utility>
#include <variant>

#include "node/snapshot_job.h"
#include "wal/file_system.h"

namespace parley::node {

// Left by a node that was removed from its cluster.
inline constexpr const char* kRemovedFile = "removed";
// chat::SearchIndex
inline constexpr const char* kSearchFile = "search.db";
// Left by a node whose log had lost some: what else is there is of no use.
inline constexpr const char* kBeginAnewFile = "begin-anew";
// What became of that, once the folder is empty, until the cluster is heard: it must not found another.
inline constexpr const char* kJoinsFile = "joins";
// A folder in which a backup becomes a node's data. They move up when they are whole, the log last.
inline constexpr const char* kRestoringFolder = "restoring";
// As long as no other has taken its place.
inline constexpr const char* kFirstStateFile = "state.db";
// What is kept of one that was given up.
inline constexpr const char* kGivenUpFile = "state.db.given-up";
// Nobody may have it open who writes. Whoever reads it goes on reading it.
[[nodiscard]] wal::DiskResult<void> set_given_up_aside(wal::FileSystem& files, const std::string& folder,
                                                       const std::string& file);
// By its name a node's state, live or not.
[[nodiscard]] bool is_state(const std::string& file);
// The same, or what SQLite keeps beside one.
[[nodiscard]] bool is_of_state(const std::string& file);
// A file of the data folder that is neither the live state nor the log: left over from a process that ended
// while it gave or took a snapshot.
[[nodiscard]] bool is_left_over(const std::string& file, const std::string& live_state);
// Of the state after the one in `live_state`: "state.db", "state-2.db", "state-3.db" …
[[nodiscard]] std::string next_state_file(const std::string& live_state);

class SnapshotFiles {
 public:
  // `sqlite_vfs`: that of the state.
  SnapshotFiles(wal::FileSystem& files, std::string folder, std::string sqlite_vfs)
      : files_(files), folder_(std::move(folder)), sqlite_vfs_(std::move(sqlite_vfs)) {}

  // A piece to be sent, or news for the core loop; nothing: a copy that cannot be read, or was dropped.
  struct ToSend {
    raft::Member to;
    SnapshotPiece piece;
  };
  using Outcome = std::variant<std::monostate, ToSend, PieceKept, StatePlaced, TakingFailed>;
  // `stop`: nobody waits for a long job any more.
  [[nodiscard]] Outcome run(SnapshotJob job, const std::stop_token& stop = {});

 private:
  [[nodiscard]] Outcome run_one(GivePiece& give, const std::stop_token& stop);
  [[nodiscard]] Outcome run_one(KeepPiece& keep, const std::stop_token& stop);
  [[nodiscard]] Outcome run_one(PlaceState& place, const std::stop_token& stop);
  [[nodiscard]] Outcome run_one(DropState& drop, const std::stop_token& stop);
  [[nodiscard]] Outcome run_one(SetStateAside& aside, const std::stop_token& stop);
  [[nodiscard]] std::string path_of(const std::string& file) const { return folder_ + "/" + file; }
  void remove_with_companions(const std::string& file);
  [[nodiscard]] wal::DiskResult<void> find_room() const;

  wal::FileSystem& files_;
  const std::string folder_;
  const std::string sqlite_vfs_;
  std::unique_ptr<wal::File> incoming_;
  std::string giving_;  // the name of what given_ has open
  std::unique_ptr<wal::File> given_;
};

}  // namespace parley::node
