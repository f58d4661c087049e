// LiveStateFile records which file in the data folder holds the node's current state. When a snapshot is
// installed, a different file becomes the current one. Readers open the current file through this class, and
// do so again whenever generation() changes.
//
// Thread-safe. Only the apply thread calls the methods that are not const.
#pragma once

#include <atomic>
#include <cstdint>
#include <filesystem>
#include <memory>
#include <mutex>
#include <string>
#include <utility>

#include "chat/query/reader.h"
#include "chat/state_machine.h"

namespace parley::node {

// Returns the error for any attempt to use a state that differs from the majority's.
[[nodiscard]] chat::StateError diverged_state_error();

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
  [[nodiscard]] bool is_diverged() const {
    const std::scoped_lock lock(mutex_);
    return is_diverged_;
  }
  // Opens the current file for reading. Fails if the state has diverged.
  [[nodiscard]] chat::StateResult<std::unique_ptr<chat::Reader>> open_reader() const;

  void advance_generation() { generation_.fetch_add(1, std::memory_order_release); }
  // Records that the current file differs from the majority's state, and makes its readers close it. This
  // lasts until switch_to() is called or the process exits.
  void set_diverged();
  void switch_to(const std::string& file);

 private:
  mutable std::mutex mutex_;
  chat::StateOptions options_;  // Guarded by mutex_.
  bool is_diverged_ = false;    // Guarded by mutex_.
  std::atomic<std::uint64_t> generation_{0};
};

}  // namespace parley::node
