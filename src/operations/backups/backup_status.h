// The state of the scheduled backups, as the API reports it. A time of 0 means "never".
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/ids.h"

namespace parley::operations {

// One repository to which the cluster has written backups. Nodes that share a bucket or a network folder
// share a repository. With a folder on each machine's own disk, every node that has made a backup has its
// own.
struct BackupPlace {
  base::NodeId node;  // The node that last wrote to the repository.
  std::string location;
  // How many backups of this cluster and its predecessors the repository held after that write.
  std::uint32_t backups = 0;
  std::string newest_name;
  std::int64_t newest_unix_s = 0;
};

struct BackupStatus {
  std::string location;  // Empty if this node has no backup settings.
  std::uint64_t interval_s = 0;
  bool is_encrypted = false;
  std::int64_t scheduled_since_unix_s = 0;  // When this cluster first attempted a backup.
  std::string last_good_name;
  std::int64_t last_good_unix_s = 0;
  base::NodeId last_good_node;
  std::uint64_t last_good_written_bytes = 0;
  // A problem that the last successful backup found but that did not make it fail, and the remedy. Usually
  // empty.
  std::string warning;
  std::int64_t next_unix_s = 0;
  base::NodeId running_node;
  std::string last_error;
  std::uint64_t finished_attempts = 0;
  std::vector<BackupPlace> places;  // The backup repositories in use, the most recently written first.
};

}  // namespace parley::operations
