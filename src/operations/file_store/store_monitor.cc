#include "operations/file_store/store_monitor.h"

namespace parley::operations {

std::chrono::milliseconds StoreMonitor::run_once(const std::stop_token& /*stop*/) {
  const auto view = cluster_.read_view(node::ReadMode::stale);
  if (!view) {
    return std::chrono::seconds(1);
  }
  {
    const std::scoped_lock lock(mutex_);
    record_ = view->record;
  }
  if (std::exchange(version_, view->version) != view->version) {
    on_change_();
  }
  if (connection_ == nullptr) {
    return std::chrono::seconds(5);
  }
  if (view->record.phase == node::FilePhase::on_nodes) {
    connection_->reset();
  } else if (connection_->is_probe_due()) {
    connection_->probe(view->record);
  }
  return std::chrono::milliseconds(500);
}

std::optional<node::FileStorageRecord> StoreMonitor::record() const {
  const std::scoped_lock lock(mutex_);
  return record_;
}

std::optional<node::FilePhase> StoreMonitor::phase() const {
  const std::scoped_lock lock(mutex_);
  return record_ ? std::optional(record_->phase) : std::nullopt;
}

}  // namespace parley::operations
