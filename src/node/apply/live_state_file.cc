#include "node/apply/live_state_file.h"

namespace parley::node {

chat::StateError diverged_state_error() {
  return {.what = "this node's state differs from the majority's and will be replaced by a snapshot",
          .is_diverged = true};
}

chat::StateResult<std::unique_ptr<chat::Reader>> LiveStateFile::open_reader() const {
  std::unique_lock lock(mutex_);
  if (is_diverged_) {
    return std::unexpected(diverged_state_error());
  }
  const chat::StateOptions current = options_;
  lock.unlock();  // Opening the file waits for the disk.
  return chat::Reader::open(current);
}

void LiveStateFile::set_diverged() {
  {
    const std::scoped_lock lock(mutex_);
    is_diverged_ = true;
  }
  advance_generation();
}

void LiveStateFile::switch_to(const std::string& file) {
  std::string path = path_of(file);
  {
    const std::scoped_lock lock(mutex_);
    options_.path = std::move(path);
    is_diverged_ = false;
  }
  advance_generation();
}

}  // namespace parley::node
