// WriteBatch collects the blobs that arrive together, and stores them in one call of the Store, which writes
// them concurrently. Passive. Used only on the blob thread.
#pragma once

#include <functional>
#include <utility>
#include <vector>

#include "blobs/store.h"

namespace parley::blobs {

class WriteBatch {
 public:
  using Done = std::move_only_function<void(PutResult)>;

  explicit WriteBatch(Store& store) : store_(store) {}

  // Adds a blob. The next flush() stores it, and then calls `done`.
  void add(Blob blob, Done done) {
    blobs_.push_back(std::move(blob));
    callbacks_.push_back(std::move(done));
  }
  [[nodiscard]] std::size_t size() const { return blobs_.size(); }

  void flush() {
    if (blobs_.empty()) {
      return;
    }
    const std::vector<PutResult> results = store_.put_all_if_space(std::exchange(blobs_, {}));
    std::vector<Done> callbacks = std::exchange(callbacks_, {});
    for (std::size_t index = 0; index < results.size(); ++index) {
      callbacks[index](results[index]);
    }
  }

 private:
  Store& store_;
  std::vector<Blob> blobs_;
  std::vector<Done> callbacks_;  // One for each element of `blobs_`.
};

}  // namespace parley::blobs
