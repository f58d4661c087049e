#include "sim/cluster/uploader.h"

#include <fmt/format.h>

#include <array>
#include <cstring>
#include <utility>

#include "blobs/store.h"

namespace parley::sim {
namespace {

constexpr Duration kLongestUploadPause{200'000};
constexpr Duration kUploadStepTimeout{600'000};
constexpr Duration kUploadTimeout{1'500'000};
constexpr std::uint64_t kDeletionsPercent = 15;
// The uploader stops for the rest of the run once it has this many files. The cap is needed because some runs
// use tiny limits for Raft's flow control. With the smallest of those limits, a node applies entries more
// slowly than uploads add them, and would not become ready while the uploads continue.
constexpr std::size_t kMaxUploadedFiles = 80;

}  // namespace

Uploader::Uploader(SimulatedCluster& cluster, FileChecker& checker, Rng rng)
    : cluster_(cluster), checker_(checker), rng_(rng) {}

void Uploader::begin_later() {
  cluster_.scheduler.after(rng_.between(Duration(0), kLongestUploadPause), [this, attempt = ++attempt_] {
    if (attempt == attempt_ && !is_stopping_ && acknowledged_.size() < kMaxUploadedFiles) {
      begin();
    }
  });
}

void Uploader::begin() {
  node_ = rng_.pick(cluster_.nodes).get();
  if (!node_->is_running()) {
    begin_later();
    return;
  }
  // A node that crashes never responds, so each attempt needs a timeout.
  cluster_.scheduler.after(kUploadTimeout, [this, attempt = attempt_] {
    if (attempt == attempt_) {
      begin_later();
    }
  });
  if (self_.account.is_none()) {
    create_account();
  } else if (!acknowledged_.empty() && rng_.chance(kDeletionsPercent)) {
    delete_oldest_file();
  } else {
    create_file();
  }
}

chat::RequestKey Uploader::new_request() {
  const std::uint64_t number = rng_.next();
  std::array<std::uint8_t, 10> random{};
  std::memcpy(random.data() + 2, &number, sizeof number);
  return {.id = base::make_request_id(cluster_.context.wall_clock().count(), random),
          .content_digest = number};
}

void Uploader::write(const chat::Command& command, OnDone then) {
  node_->write(command, kUploadStepTimeout,
               [this, attempt = attempt_,
                then = std::move(then)](const base::Result<chat::CommandResult>& result) mutable {
                 if (attempt != attempt_) {
                   return;
                 }
                 if (result && result->verdict == chat::Verdict::done) {
                   then(*result);
                 } else {
                   begin_later();
                 }
               });
}

// An earlier attempt may have succeeded unnoticed, so each attempt takes a new name and session.
void Uploader::create_account() {
  self_.session.bytes.fill(UINT8_MAX);
  std::memcpy(self_.session.bytes.data(), &attempt_, sizeof attempt_);
  write(chat::CreateAccount{.request = new_request(),
                            .name = fmt::format("uploader-{}", attempt_),
                            .password_hash = "$argon2id$fake",
                            .session = self_.session},
        [this](const chat::CommandResult& result) {
          self_.account = result.account;
          begin_later();
        });
}

chat::NoteChunk Uploader::make_chunk_note(const Upload& upload, bool is_stored) const {
  return {self_,
          upload.file,
          chat::ChunkNumber(1),
          static_cast<std::uint32_t>(upload.chunk.data.size_bytes()),
          upload.chunk.hash,
          is_stored};
}

void Uploader::create_file() {
  const blobs::Blob chunk = blobs::make_blob(fmt::format("chunk {}", attempt_));
  write(chat::CreateFile{new_request(), self_, {"notes.txt", "text/plain", chunk.data.size_bytes()}},
        [this, chunk](const chat::CommandResult& created) {
          const Upload upload{chat::FileId(created.position.value()), chunk};
          write(make_chunk_note(upload, false),
                [this, upload](const chat::CommandResult&) { store_chunk(upload); });
        });
}

void Uploader::store_chunk(const Upload& upload) {
  auto on_noted = [this, upload,
                   changes_before = node_->status().configuration_changes](const chat::CommandResult& noted) {
    once_membership_is_current([this, upload, changes_before, position = noted.position] {
      if (node_->status().configuration_changes == changes_before) {
        acknowledge(upload, position);
      } else {
        store_chunk(upload);
      }
    });
  };
  node_->put_blob(upload.chunk, kUploadStepTimeout,
                  [this, upload, attempt = attempt_,
                   on_noted = std::move(on_noted)](const base::Result<void>& stored) mutable {
                    if (attempt != attempt_) {
                      return;
                    }
                    if (stored) {
                      write(make_chunk_note(upload, true), std::move(on_noted));
                    } else {
                      begin_later();
                    }
                  });
}

void Uploader::once_membership_is_current(std::move_only_function<void()> then) {
  if (node_->status().is_leader) {
    then();
    return;
  }
  node_->read(kUploadStepTimeout, [this, attempt = attempt_, then = std::move(then)](
                                      const base::Result<chat::Reader*>& reader, const node::AsOf&) mutable {
    if (attempt != attempt_) {
      return;
    }
    if (reader) {
      then();
    } else {
      begin_later();
    }
  });
}

void Uploader::acknowledge(const Upload& upload, base::Position position) {
  cluster_.trace.record_for(node_->id(), "acknowledges \"{}\"", upload.chunk.data.view());
  cluster_.history.count_event("chunk_acknowledged");
  checker_.on_acknowledged(upload.chunk, voters_of(node_->status()), position);
  acknowledged_.push_back(upload);
  begin_later();
}

void Uploader::delete_oldest_file() {
  const Upload upload = acknowledged_.front();
  acknowledged_.pop_front();
  checker_.on_deleting(upload.chunk);
  write(chat::DeleteFile{new_request(), self_, upload.file},
        [this](const chat::CommandResult&) { begin_later(); });
}

}  // namespace parley::sim
