// What is done to the files of snapshots, beside the log and the live state. Made by the core loop; done by
// node/snapshot_files.h on a thread of its own, since a state may be large. Names are those of files in the
// data folder. Owned by: nobody, values.
#pragma once

#include <cstdint>
#include <string>
#include <variant>

#include "base/payload.h"
#include "node/peer_message.h"
#include "raft/types.h"

namespace parley::node {

// Reads a piece of a copy of the state and sends it.
struct GivePiece {
  raft::Member to;
  std::string file;
  SnapshotPiece piece;  // without its data
};
// Writes a piece of another node's state. The first one begins the file anew.
struct KeepPiece {
  std::uint64_t snapshot_id = 0;
  std::uint64_t offset_bytes = 0;
  base::Payload data;
};
// All pieces are there: verifies the file, syncs it, and gives it the name that the log will know it by.
struct PlaceState {
  std::string file;
  raft::CompactionPoint point;
};
// With what SQLite keeps beside it.
struct DropState {
  std::string file;
};
// Keeps a state that was given up, for people to look at: the last one alone.
struct SetStateAside {
  std::string file;
};
using SnapshotJob = std::variant<GivePiece, KeepPiece, PlaceState, DropState, SetStateAside>;

// What came of it, for the core loop.
struct PieceKept {
  std::uint64_t snapshot_id = 0;
  std::uint64_t end_bytes = 0;
};
struct StatePlaced {
  PlaceState what;
};
// A job on another node's state: nothing of it is kept.
struct TakingFailed {
  std::string why;
};
// The id of a copy that is for a backup, and gives way to one for another node.
inline constexpr std::uint64_t kBackupCopy = UINT64_MAX;
// Of the apply thread, on StatePorts::copy_state. No position: it could not be made.
struct StateCopied {
  std::uint64_t id = 0;
  base::Position position;
  std::uint64_t size_bytes = 0;  // if it could not be made: for which there is no room
  std::string why;               // it could not be made
};

}  // namespace parley::node
