#include "operations/file_store/store_connection.h"

#include <spdlog/spdlog.h>

#include <chrono>
#include <memory>

namespace parley::operations {
namespace {

constexpr std::chrono::seconds kProbeTimeout{5};
constexpr std::chrono::minutes kProbeInterval{1};
constexpr std::chrono::minutes kUploadProblemLifetime{10};
// S3Store makes up to five attempts at a request to an unreachable store, and triples the pause each time.
// The four pauses therefore add up to two seconds: 50 + 150 + 450 + 1,350 ms.
constexpr std::chrono::milliseconds kFirstStoreRetryDelay{50};

node::Deadline probe_deadline() { return std::chrono::steady_clock::now() + kProbeTimeout; }

}  // namespace

OpenStore StoreConnection::opener(std::optional<node::Deadline> deadline) {
  return [this, deadline](const node::FileStorageRecord& record) { return open(record, deadline); };
}

StoreConnection::Options StoreConnection::load_options() const {
  auto options = backup_repository::load_s3_options(settings_);
  if (!options) {
    return std::unexpected(store_unavailable(options.error().key + ": " + options.error().message));
  }
  options->first_retry_delay = kFirstStoreRetryDelay;
  return *std::move(options);
}

base::Result<ChunkStore> StoreConnection::open(const node::FileStorageRecord& record,
                                               std::optional<node::Deadline> deadline) {
  if (record.phase == node::FilePhase::on_nodes) {
    return open_with(load_options(), record, deadline);
  }
  const auto last_probe = [this] {
    const std::scoped_lock lock(mutex_);
    return probed_;
  };
  auto options = last_probe();
  if (!options) {
    probe(record);
    options = last_probe();
  }
  return options ? open_with(*std::move(options), record, deadline)
                 : std::unexpected(store_unavailable("the store has not been checked yet"));
}

base::Result<ChunkStore> StoreConnection::open_with(Options options, const node::FileStorageRecord& record,
                                                    std::optional<node::Deadline> deadline) const {
  if (!options) {
    return std::unexpected(options.error());
  }
  options->deadline = deadline;
  return ChunkStore(std::make_shared<backup_repository::S3Store>(*std::move(options), sender_), record,
                    stop_);
}

void StoreConnection::probe(const node::FileStorageRecord& record) {
  is_suspected_ = false;
  Options options = load_options();
  if (const auto store = open_with(options, record, probe_deadline())) {
    if (const auto marker = store->get_marker(); !marker) {
      options = std::unexpected(marker.error());
    }
  }
  const std::scoped_lock lock(mutex_);
  const bool was_down = probed_ && !*probed_;
  if (options && was_down) {
    spdlog::info("the file store works again");
    upload_problem_.clear();
  } else if (!options && !was_down && !stop_.stop_requested()) {
    spdlog::warn("cannot use the file store, so uploads and downloads may fail: {}", options.error().message);
  }
  next_probe_at_ = options ? std::chrono::steady_clock::now() + kProbeInterval : node::Deadline();
  probed_ = std::move(options);
}

base::Result<void> StoreConnection::test_access(const node::FileStorageRecord& record,
                                                const std::string& marker) {
  const auto store = open_with(load_options(), record, probe_deadline());
  const auto found = store ? store->get_marker() : std::unexpected(store.error());
  if (!found || *found != marker) {
    return std::unexpected(found ? store_unavailable("its store is not the same as the leader's; check "
                                                     "file-store and s3-endpoint")
                                 : found.error());
  }
  const auto listed = store->list(0);
  return listed ? store->put_marker(marker) : std::unexpected(listed.error());
}

void StoreConnection::reset() {
  const std::scoped_lock lock(mutex_);
  probed_.reset();
  next_probe_at_ = {};
  upload_problem_.clear();
}

bool StoreConnection::is_probe_due() const {
  const std::scoped_lock lock(mutex_);
  return is_suspected_ || next_probe_at_ <= std::chrono::steady_clock::now();
}

void StoreConnection::set_upload_problem(std::string problem) {
  const std::scoped_lock lock(mutex_);
  upload_problem_ = std::move(problem);
  upload_problem_expires_at_ = std::chrono::steady_clock::now() + kUploadProblemLifetime;
}

std::string StoreConnection::problem() const {
  const std::scoped_lock lock(mutex_);
  if (probed_ && !*probed_) {
    return probed_->error().message;
  }
  const bool is_recent = std::chrono::steady_clock::now() < upload_problem_expires_at_;
  return is_recent && !upload_problem_.empty() ? "its last upload failed: " + upload_problem_ : "";
}

}  // namespace parley::operations
