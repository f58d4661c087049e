// Store: one node's blobs, each the file blobs/XX/HASH of its data folder. It keeps no list of them in
// memory, and touches no disk before it is used. Owned by: the keeper, or a restore. One thread.
#pragma once

#include <bitset>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "blobs/message.h"
#include "wal/file_system.h"

namespace parley::blobs {

inline constexpr const char* kFolder = "blobs";

// Of a name in that folder.
[[nodiscard]] bool is_in_store(const std::string& name);
[[nodiscard]] Blob make_blob(std::string data);
[[nodiscard]] bool is_whole(const Blob& blob);

class Store {
 public:
  Store(wal::FileSystem& files, const std::string& data_folder)
      : files_(files), data_folder_(data_folder), folder_(data_folder + "/" + kFolder) {}

  // On stable storage when it returns. What seems to be there is written again: it may be damaged, or never
  // synced.
  [[nodiscard]] wal::DiskResult<void> put(const Blob& blob);
  // The same, where that leaves log and state their room.
  [[nodiscard]] Kept keep(const Blob& blob);
  [[nodiscard]] bool has_room();
  // Empty: it is missing or damaged. A damaged one stays until a good one comes: it may be the last.
  [[nodiscard]] base::Payload get(const base::BlobHash& hash);
  [[nodiscard]] bool is_damaged(const base::BlobHash& hash) const { return damaged_.contains(hash); }
  // In order.
  [[nodiscard]] std::vector<base::BlobHash> list(unsigned shelf);

  // Rule 21: what is put between the first two is spared by collect().
  void begin_collecting() { spared_.emplace(); }
  void end_collecting() { spared_.reset(); }
  void collect(const base::BlobHash& hash);

  // Marks the folder as this cluster's. False: it has another's blobs too, of which this state knows nothing.
  [[nodiscard]] bool claim(const base::ClusterId& cluster_id);
  // Returns true once when the mark of claim() has disappeared: the folder was emptied, or its disk was
  // swapped, while this process ran.
  [[nodiscard]] bool detect_emptied_folder();
  // Before the same data go on under another id.
  [[nodiscard]] wal::DiskResult<void> unclaim(const base::ClusterId& cluster_id);

  // For the operator: the last thing that went wrong since this was asked; empty: nothing.
  [[nodiscard]] std::string take_trouble();

 private:
  [[nodiscard]] std::string shelf_path(unsigned shelf) const;
  [[nodiscard]] std::string path_of(const base::BlobHash& hash) const;
  [[nodiscard]] wal::DiskResult<void> write(const Blob& blob);

  wal::FileSystem& files_;
  const std::string data_folder_;
  const std::string folder_;
  std::bitset<base::kShelves> durable_shelves_;
  std::optional<std::set<base::BlobHash>> spared_;
  std::set<base::BlobHash> damaged_;
  std::string mark_;  // the name of the mark that claim() last saw in the folder; empty if it saw none
  std::string trouble_;
};

}  // namespace parley::blobs
