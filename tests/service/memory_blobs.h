// MemoryBlobs is the blob storage of LocalNode. It keeps blobs in a map instead of on disks and peers. Only
// one thread at a time may use it.
#pragma once

#include <map>

#include "node/api/chat_node.h"

namespace parley::test {

struct MemoryBlobs final : node::BlobAccess {
  void put(blobs::Blob blob, node::Deadline, blobs::PutDone done) override {
    if (put_result) {
      stored[blob.hash] = blob.data;
    }
    done(put_result);
  }
  void get(const base::BlobHash& hash, node::Deadline, blobs::GetDone done) override {
    if (refused_gets > 0) {
      --refused_gets;
      done(std::unexpected(base::Error{.code = base::Code::resource_exhausted}));
      return;
    }
    done(stored.contains(hash) ? base::Result<base::Payload>(stored[hash])
                               : std::unexpected(base::Error{.code = base::Code::data_loss}));
  }
  void survey(base::Position, node::Deadline, blobs::SurveyDone done) override { done(reports); }

  std::map<base::BlobHash, base::Payload> stored;
  base::Result<void> put_result;  // The result of every put(). If it is an error, nothing is stored.
  int refused_gets = 0;           // How many of the next get() calls fail with RESOURCE_EXHAUSTED.
  blobs::ScrubReports reports;    // The result of every survey().
};

}  // namespace parley::test
