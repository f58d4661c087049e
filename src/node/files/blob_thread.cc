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
// A message takes one permit, plus one for each 4 KiB of data.
constexpr std::size_t kMaxBlobMessages = 4'096;
constexpr std::size_t kMaxBlobTasks = 2 * (kMaxBlobPuts + kMaxBlobGets + kMaxBlobMessages);
constexpr std::chrono::seconds kInspectBlobDiskEvery{1};

}  // namespace

BlobThread::BlobThread(ChatNode& node, Transport& transport, const PeerFormats& formats,
                       wal::FileSystem& files, const std::string& data_folder, std::uint64_t seed)
    : node_(node),
      transport_(transport),
      formats_(formats),
      put_places_(std::make_shared<Places>(kMaxBlobPuts)),
      get_places_(std::make_shared<Places>(kMaxBlobGets)),
      message_places_(std::make_shared<Places>(kMaxBlobMessages)),
      tasks_("blobs", kMaxBlobTasks),
      last_ask_(seed >> 1U),
      keeper_(std::in_place, files, data_folder, static_cast<blobs::Ports&>(*this)) {}

void BlobThread::begin() {
  thread_ = std::jthread([this](const std::stop_token& stop) { run(stop); });
}

void BlobThread::stop() {
  thread_.request_stop();
  tasks_.close();
  thread_ = {};
  std::ignore = tasks_.pop_all();
  keeper_.reset();
}

void BlobThread::run(const std::stop_token& stop) {
  name_this_thread("blobs");
  std::deque<Task> tasks;
  for (blobs::Time next = blobs::Time::max(); !stop.stop_requested(); next = step()) {
    if (tasks.empty()) {
      tasks = tasks_.pop_all_until(next);
    }
    members_.reset();
    // Run only one task between steps. Each task may wait for the disk, and a response should not have to
    // wait for all queued tasks.
    if (!tasks.empty()) {
      tasks.front()();
      tasks.pop_front();
    }
  }
}

blobs::Time BlobThread::step() {
  if (readiness_.take_request()) {
    keeper_->begin_catch_up();
  }
  const bool has_files = changed_at_ != 0;
  if (has_files && inspects_disk_at_ <= now()) {
    inspects_disk_at_ = now() + kInspectBlobDiskEvery;
    is_disk_full_ = !keeper_->inspect_disk();
  }
  const blobs::Time next = keeper_->step();
  lacking_ = keeper_->patrol().lacking();
  readiness_.set_behind(keeper_->is_behind());
  return has_files ? std::min(next, inspects_disk_at_) : next;
}

void BlobThread::describe(NodeStatus& status) const {
  status.blob_state = readiness_.state(status.as_of.age_ms);
  status.lacking_blobs = lacking_;
  status.is_blob_disk_full = is_disk_full_;
}

void BlobThread::post(Task task) { std::ignore = tasks_.try_push(std::move(task)); }

void BlobThread::post_call(const std::shared_ptr<Places>& places, auto done, auto begin) {
  auto place = Place::take(places);
  if (!place) {
    auto error = base::refused(base::Code::resource_exhausted, "OVERLOADED",
                               "This node has too many files on their way. Try again.");
    error.retry_after_ms = 100;
    done(std::unexpected(std::move(error)));
    return;
  }
  auto answer = [place = *std::move(place), done = std::move(done)](auto result) mutable {
    done(std::move(result));
  };
  post([begin = std::move(begin), answer = std::move(answer)]() mutable { begin(std::move(answer)); });
}

void BlobThread::put(blobs::Blob blob, Deadline deadline, blobs::PutDone done) {
  post_call(put_places_, std::move(done), [this, blob = std::move(blob), deadline](blobs::PutDone answer) {
    keeper_->put(blob, deadline, std::move(answer));
  });
}

void BlobThread::get(const base::BlobHash& hash, Deadline deadline, blobs::GetDone done) {
  post_call(get_places_, std::move(done), [this, hash, deadline](blobs::GetDone answer) {
    keeper_->get(hash, deadline, std::move(answer));
  });
}

void BlobThread::survey(base::Position read_for, Deadline deadline, blobs::SurveyDone done) {
  // A fresh check carries a position for nodes of older releases, which ignore `is_fresh`.
  const blobs::Check check = read_for.is_none()
                                 ? blobs::Check{.position = base::Position(changed_at_), .is_fresh = true}
                                 : blobs::Check{.position = read_for, .reads_all = true};
  if (check.position.is_none()) {
    done({});
    return;
  }
  post_call(get_places_, std::move(done), [this, check, deadline](blobs::SurveyDone answer) {
    keeper_->survey(check, deadline, std::move(answer));
  });
}

void BlobThread::on_message(base::NodeId from, blobs::Message message) {
  if (auto place = Place::take(message_places_, 1 + message.data_bytes() / base::kMinChargedBytes)) {
    post([this, from, message = std::move(message), place = *std::move(place)] {
      keeper_->on_message(from, message);
    });
  }
}

void BlobThread::on_changed(base::Position position) {
  changed_at_ = position.value();
  if (!has_news_.exchange(true)) {
    post([this] {
      has_news_ = false;
      keeper_->patrol().notice();
    });
  }
}

void BlobThread::on_link_changed() {
  if (changed_at_ != 0 && !has_link_news_.exchange(true)) {
    post([this] {
      has_link_news_ = false;
      keeper_->patrol().hurry();
    });
  }
}

void BlobThread::on_status(const NodeStatus& status, std::optional<std::uint32_t> age_ms) {
  if (readiness_.observe(status, age_ms)) {
    post([] {});  // Wakes the blob thread, so that step() starts the requested catch-up.
  }
}

void BlobThread::hold(bool is_held) {
  post([this, is_held] { keeper_->patrol().hold(is_held); });
}

const blobs::Members& BlobThread::members() {
  if (!members_) {
    members_ = blob_members_of(node_.status());
  }
  return *members_;
}

bool BlobThread::send(base::NodeId to, blobs::Message message) {
  if (!formats_.who_know(chat::StateFormat::files).contains(to) || !transport_.send(to, std::move(message))) {
    return false;
  }
  transport_.flush();
  return true;
}

void BlobThread::read_named(unsigned first_shelf) {
  node_.read(ReadMode::linearizable, now() + std::chrono::milliseconds(base::kDefaultDeadline_ms),
             [this, first_shelf](const base::Result<chat::Reader*>& reader, const AsOf&) {
               auto named = reader ? (*reader)->blobs(first_shelf) : std::unexpected(reader.error());
               post([this, named = named ? std::optional(*std::move(named)) : std::nullopt] {
                 keeper_->patrol().on_named(named);
               });
             });
}

void BlobThread::warn(const std::string& what) {
  if (warns_from_ <= now()) {
    warns_from_ = now() + std::chrono::minutes(1);
    spdlog::warn("{}", what);
  }
}

}  // namespace parley::node
