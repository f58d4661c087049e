#include "node/files/blob_thread.h"

#include <spdlog/spdlog.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/limits.h"
#include "node/files/blob_membership.h"
#include "node/util/thread_name.h"

namespace parley::node {
namespace {

constexpr std::size_t kMaxBlobPuts = 128;
constexpr std::size_t kMaxBlobGets = 512;
// The number of permits for messages from peers. A message takes one permit, plus one for each 4 KiB of data.
constexpr std::size_t kMaxBlobMessages = 4'096;
constexpr std::size_t kMaxBlobTasks = 2 * (kMaxBlobPuts + kMaxBlobGets + kMaxBlobMessages);
constexpr std::chrono::seconds kBlobDiskCheckInterval{1};
constexpr std::size_t kBlobReadThreads = 4;
constexpr std::chrono::milliseconds kBlobTaskSlice{1};

// Takes a permit and calls `operation(callback)`. The callback holds the permit, and passes the operation's
// result to `done`. If no permit is available, this function calls `done` with RESOURCE_EXHAUSTED instead.
void with_blob_permit(const std::shared_ptr<Permits>& permits, auto done, auto operation) {
  auto permit = Permit::try_acquire(permits);
  if (!permit) {
    auto error = base::refused(base::Code::resource_exhausted, "OVERLOADED",
                               "This node is busy: too many file transfers are in progress. Try again.");
    error.retry_after_ms = 100;
    done(std::unexpected(std::move(error)));
    return;
  }
  operation([permit = *std::move(permit), done = std::move(done)](auto result) mutable {
    done(std::move(result));
  });
}

}  // namespace

BlobThread::BlobThread(ChatNode& node, Transport& transport, const PeerFormats& formats,
                       wal::FileSystem& files, const std::string& data_folder, std::uint64_t seed)
    : node_(node),
      transport_(transport),
      formats_(formats),
      put_permits_(std::make_shared<Permits>(kMaxBlobPuts)),
      get_permits_(std::make_shared<Permits>(kMaxBlobGets)),
      message_permits_(std::make_shared<Permits>(kMaxBlobMessages)),
      tasks_("blobs", kMaxBlobTasks),
      blob_files_(files, data_folder),
      read_pool_("blob-read", kBlobReadThreads, kMaxBlobGets),
      write_pool_("blob-write", blobs::WriteQueue::kMaxJobs, blobs::WriteQueue::kMaxJobs),
      last_request_id_(seed >> 1U),
      service_(
          std::in_place, files, data_folder, static_cast<blobs::Environment&>(*this),
          [this](blobs::Job work, blobs::Job then) { run_write_job(std::move(work), std::move(then)); }) {}

void BlobThread::start() {
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

void BlobThread::stop() {
  thread_.request_stop();
  tasks_.close();
  thread_ = {};
  read_pool_.stop();
  std::ignore = tasks_.pop_all();
  service_.reset();
}

void BlobThread::run(const std::stop_token& stop) {
  set_thread_name("blobs");
  service_->checkpoint();
  std::deque<Task> tasks;
  for (blobs::Time next = service_->step(); !stop.stop_requested(); next = step()) {
    if (tasks.empty()) {
      tasks = tasks_.pop_all_until(next);
    }
    members_.reset();
    // Run several queued tasks in a row, so that step() can batch their writes and messages. Stop after
    // kBlobTaskSlice, because tasks may block on the disk. Messages to peers are flushed only after this
    // loop, so a long run of tasks would delay the responses of the tasks that have already run.
    for (const blobs::Time end = now() + kBlobTaskSlice; !tasks.empty() && now() < end; tasks.pop_front()) {
      tasks.front()();
    }
    flush_transport();
  }
  write_pool_.stop();
  service_->checkpoint();
}

void BlobThread::run_write_job(blobs::Job work, blobs::Job then) {
  BlobDiskPool::Job job = [this, work = std::move(work), then = std::move(then)]() mutable {
    work();
    post(std::move(then));
  };
  if (!write_pool_.try_run(job)) {
    job();
  }
}

blobs::Time BlobThread::step() {
  if (readiness_.take_request()) {
    service_->begin_catch_up();
  }
  const bool has_files = changed_at_ != 0;
  if (has_files && next_disk_check_ <= now()) {
    next_disk_check_ = now() + kBlobDiskCheckInterval;
    is_disk_full_ = !service_->inspect_disk();
  }
  const blobs::Time next = service_->step();
  flush_transport();
  missing_blobs_ = service_->scrubber().missing_count();
  readiness_.set_behind(service_->is_behind());
  return has_files ? std::min(next, next_disk_check_) : next;
}

void BlobThread::fill_status(NodeStatus& status) const {
  status.blob_state = readiness_.state(status.as_of.age_ms);
  status.missing_blobs = missing_blobs_;
  status.is_blob_disk_full = is_disk_full_ && placement_.stores_uploads();
}

void BlobThread::post(Task task) { std::ignore = tasks_.try_push(std::move(task)); }

void BlobThread::post_call(const std::shared_ptr<Permits>& permits, auto done, auto operation) {
  with_blob_permit(permits, std::move(done), [this, &operation](auto respond) {
    post([operation = std::move(operation), respond = std::move(respond)]() mutable {
      operation(std::move(respond));
    });
  });
}

void BlobThread::put(blobs::Blob blob, Deadline deadline, blobs::PutDone done) {
  post_call(put_permits_, std::move(done), [this, blob = std::move(blob), deadline](blobs::PutDone respond) {
    placement_.forget_count();
    service_->put(blob, deadline, std::move(respond));
  });
}

void BlobThread::get(const base::BlobHash& hash, Deadline deadline, blobs::GetDone done) {
  with_blob_permit(get_permits_, std::move(done), [this, &hash, deadline](blobs::GetDone respond) {
    // Read the blob on a pool thread. If the blob is missing or damaged, pass the request to the blob thread.
    BlobDiskPool::Job job = [this, hash, deadline, respond = std::move(respond)]() mutable {
      if (auto data = blob_files_.read(hash); data && !data->empty()) {
        respond(*std::move(data));
        return;
      }
      post([this, hash, deadline, respond = std::move(respond)]() mutable {
        service_->get(hash, deadline, std::move(respond));
      });
    };
    if (!read_pool_.try_run(job)) {
      post(std::move(job));
    }
  });
}

void BlobThread::survey(base::Position verify_position, Deadline deadline, blobs::SurveyDone done) {
  // If `verify_position` is none, the members check which blobs they have, but do not verify the contents.
  // The reports must describe the current blobs, so `is_fresh` makes each member start a new scrubber round.
  //
  // A node of an older release ignores `is_fresh`. It starts a new round only if `ScrubRequest::position` is
  // higher than in earlier requests. That field is therefore set to the position at which the set of blobs
  // last changed, so that such a node starts a new round if the set has changed since the last request.
  const blobs::ScrubRequest check =
      verify_position.is_none()
          ? blobs::ScrubRequest{.position = base::Position(changed_at_), .is_fresh = true}
          : blobs::ScrubRequest{.position = verify_position, .verifies_contents = true};
  if (check.position.is_none()) {
    done({});
    return;
  }
  post_call(get_permits_, std::move(done), [this, check, deadline](blobs::SurveyDone respond) {
    service_->survey(check, deadline, std::move(respond));
  });
}

void BlobThread::on_message(base::NodeId from, blobs::Message message) {
  if (auto permit =
          Permit::try_acquire(message_permits_, 1 + message.data_bytes() / base::kMinChargedBytes)) {
    post([this, from, message = std::move(message), permit = *std::move(permit)] {
      if (std::holds_alternative<blobs::PutRequest>(message.body)) {
        placement_.forget_count();
      }
      service_->on_message(from, message);
    });
  }
}

void BlobThread::on_blobs_changed(base::Position position) {
  changed_at_ = position.value();
  if (!is_change_queued_.exchange(true)) {
    post([this] {
      is_change_queued_ = false;
      if (placement_.needs_rounds()) {
        service_->scrubber().schedule_round();
      }
    });
  }
}

void BlobThread::schedule_round() {
  if (!is_round_queued_.exchange(true)) {
    post([this] {
      is_round_queued_ = false;
      service_->scrubber().schedule_round();
    });
  }
}

void BlobThread::on_link_changed() {
  if (changed_at_ != 0 && !is_link_change_queued_.exchange(true)) {
    post([this] {
      is_link_change_queued_ = false;
      service_->scrubber().on_links_changed();
    });
  }
}

void BlobThread::on_status(const NodeStatus& status, std::optional<std::uint32_t> age_ms) {
  if (readiness_.observe(status, age_ms)) {
    post([] {});  // Wakes the blob thread, so that step() starts the requested catch-up.
  }
}

void BlobThread::pause_deletion(bool is_paused) {
  post([this, is_paused] { service_->scrubber().suspend_deletion(is_paused); });
}

const blobs::Members& BlobThread::members() {
  if (!members_) {
    members_ = blob_members_of(node_.status());
  }
  return *members_;
}

bool BlobThread::send(base::NodeId to, blobs::Message message) {
  if (!formats_.peers_supporting(chat::StateFormat::v3_files).contains(to) ||
      !transport_.send(to, std::move(message))) {
    return false;
  }
  has_unflushed_messages_ = true;
  return true;
}

void BlobThread::flush_transport() {
  if (std::exchange(has_unflushed_messages_, false)) {
    transport_.flush();
  }
}

void BlobThread::read_referenced_blobs(unsigned first_bucket) {
  node_.read(
      ReadMode::linearizable, now() + std::chrono::milliseconds(base::kDefaultDeadline_ms),
      [this, first_bucket](const base::Result<chat::Reader*>& reader, const AsOf&) {
        auto read = reader ? read_chunk_range(**reader, first_bucket) : std::unexpected(reader.error());
        post([this, range = std::move(read)]() mutable { placement_.on_range(std::move(range), *service_); });
      });
}

void BlobThread::warn(const std::string& message) {
  if (next_warning_at_ <= now()) {
    next_warning_at_ = now() + std::chrono::minutes(1);
    spdlog::warn("{}", message);
  }
}

}  // namespace parley::node
