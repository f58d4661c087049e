// The service layer and the backup code store and fetch blobs through BlobRouter. If an ExternalStore (the
// interface to the file store) is attached, BlobRouter passes each call to it. Otherwise BlobRouter passes
// each call to the blob thread. Thread-safe.
#pragma once

#include <cstdint>
#include <optional>
#include <utility>

#include "node/files/blob_thread.h"

namespace parley::node {

class BlobRouter final : public BlobAccess {
 public:
  explicit BlobRouter(BlobThread& local) : local_(local) {}

  void put(blobs::Blob blob, Deadline deadline, blobs::PutDone done) override {
    target().put(std::move(blob), deadline, std::move(done));
  }
  void get(const base::BlobHash& hash, Deadline deadline, blobs::GetDone done) override {
    target().get(hash, deadline, std::move(done));
  }
  void survey(base::Position verify_position, Deadline deadline, blobs::SurveyDone done) override {
    target().survey(verify_position, deadline, std::move(done));
  }

  // `store` must exist until the replica has stopped.
  void attach(ExternalStore& store) { local_.placement().attach(&store); }
  // The blobs on the nodes' own disks.
  [[nodiscard]] BlobAccess& local() { return local_; }
  // Call this when the file storage record has changed, so that the node fetches or deletes blobs to match.
  void on_record_changed() { local_.schedule_round(); }
  // See BlobPlacement::surplus_blobs().
  [[nodiscard]] std::optional<std::uint64_t> surplus_blobs() const {
    return local_.placement().surplus_blobs();
  }

  // Pauses or resumes the deletion of blobs. A backup pauses the deletion, because a file may be deleted
  // after the backup has copied the state. That copy still refers to the file's chunks, so the backup needs
  // their blobs.
  void pause_deletion(bool is_paused) {
    local_.placement().set_backup_open(is_paused);
    local_.pause_deletion(is_paused);
  }
  [[nodiscard]] bool is_deletion_paused() const { return local_.placement().is_backup_open(); }

 private:
  [[nodiscard]] BlobAccess& target() {
    BlobAccess* const external = local_.placement().external();
    return external != nullptr ? *external : local();
  }

  BlobThread& local_;
};

}  // namespace parley::node
