// Uploader is a simulated client that uploads files, and occasionally deletes a file. Each file consists of
// one chunk. An upload goes through one node, and takes the same steps as
// service/handlers/upload_download_handlers.cc does in a cluster without a file store. After a failure, the
// uploader starts over with a new file and a newly drawn node. Not thread-safe.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>

#include "sim/cluster/file_checker.h"

namespace parley::sim {

class Uploader {
 public:
  Uploader(SimulatedCluster& cluster, FileChecker& checker, Rng rng);

  void start() { begin_later(); }
  // Starts no further attempts. The current attempt may still finish.
  void stop() { is_stopping_ = true; }

 private:
  struct Upload {
    chat::FileId file;
    blobs::Blob chunk;
  };
  using OnDone = std::move_only_function<void(const chat::CommandResult&)>;

  // Ends the current upload attempt, so that late responses to it are ignored, and schedules the next
  // attempt.
  void begin_later();
  void begin();
  void create_account();
  void create_file();
  void store_chunk(const Upload& upload);
  // Calls `then` once this node knows the cluster's current configuration: at once on a leader, and after a
  // read barrier on any other node. If the upload attempt ends first, `then` is not called.
  void once_membership_is_current(std::move_only_function<void()> then);
  // `position` is the position of the entry that marked the chunk as stored.
  void acknowledge(const Upload& upload, base::Position position);
  void delete_oldest_file();
  // Submits the command, and calls `then` if it succeeds before the current upload attempt has ended.
  void write(const chat::Command& command, OnDone then);
  [[nodiscard]] chat::NoteChunk make_chunk_note(const Upload& upload, bool is_stored) const;
  [[nodiscard]] chat::RequestKey new_request();

  SimulatedCluster& cluster_;
  FileChecker& checker_;
  Rng rng_;
  chat::Principal self_;
  SimulatedNode* node_ = nullptr;  // The node that the current attempt uses.
  std::uint64_t attempt_ = 0;
  std::deque<Upload> acknowledged_;
  bool is_stopping_ = false;
};

}  // namespace parley::sim
