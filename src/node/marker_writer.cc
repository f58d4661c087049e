#include "node/marker_writer.h"

#include <spdlog/spdlog.h>

#include "node/util/thread_name.h"

namespace parley::node {

void MarkerWriter::start(Update update) {
  thread_ = std::jthread([this, update, previous_thread = std::move(thread_)]() mutable {
    set_thread_name("marker");
    previous_thread = {};
    if (auto written = update(files_, data_folder_); !written) {
      spdlog::warn("node {}: {}", self_.value(), written.error().describe());
    }
  });
}

}  // namespace parley::node
