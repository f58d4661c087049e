// LiveStateFile records which file in the data folder holds the node's current state. The file changes when a
// snapshot is installed. Readers get the path here, and reopen the file whenever generation() changes.
//
// Thread-safe. Only the apply thread calls advance_generation() and switch_to().
#pragma once

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <mutex>
#include <string>
#include <utility>

#include "chat/state_machine.h"

namespace parley::node {

class LiveStateFile {
 public:
  explicit LiveStateFile(chat::StateOptions options) : options_(std::move(options)) {}

  [[nodiscard]] chat::StateOptions options() const {
    const std::scoped_lock lock(mutex_);
    return options_;
  }
  // Returns the path that `file` has in the state's folder.
  [[nodiscard]] std::string path_of(const std::string& file) const {
    return std::filesystem::path(options().path).replace_filename(file).string();
  }
  // When this number changes, a file that a reader opened earlier may no longer be the current state.
  [[nodiscard]] std::uint64_t generation() const { return generation_.load(std::memory_order_acquire); }

  void advance_generation() { generation_.fetch_add(1, std::memory_order_release); }
  void switch_to(const std::string& file) {
    std::string path = path_of(file);
    {
      const std::scoped_lock lock(mutex_);
      options_.path = std::move(path);
    }
    advance_generation();
  }

 private:
  mutable std::mutex mutex_;
  chat::StateOptions options_;  // Guarded by mutex_.
  std::atomic<std::uint64_t> generation_{0};
};

}  // namespace parley::node
