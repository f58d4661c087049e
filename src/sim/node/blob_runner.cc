#include "sim/node/blob_runner.h"

#include <algorithm>
#include <utility>

#include "base/limits.h"
#include "node/files/blob_membership.h"

namespace parley::sim {
namespace {

constexpr Duration kBlobTaskDelay{100};
// The shortest time after which one step of the blob service schedules the next. It stands in for the disk's
// latency. If steps took no time, every catch-up would be too short for faults to hit it.
constexpr Duration kBlobStepTime{2'000};

}  // namespace

BlobRunner::BlobRunner(Process& process, wal::FileSystem& disk, const std::string& data_folder,
                       std::uint64_t seed)
    : process_(process),
      last_ask_(seed >> 1U),
      blob_service_(disk, data_folder, static_cast<blobs::Environment&>(*this),
                    [this](blobs::Job work, blobs::Job then) {
                      post([this, work = std::move(work), then = std::move(then)]() mutable {
                        work();
                        post(std::move(then));
                      });
                    }) {
  blob_service_.checkpoint();
}

void BlobRunner::post(std::move_only_function<void()> task) {
  process_.schedule(kBlobTaskDelay, [this, task = std::move(task)]() mutable {
    members_.reset();
    task();
    step();
  });
}

void BlobRunner::step() {
  if (readiness_.take_request()) {
    blob_service_.begin_catch_up();
  }
  const blobs::Time next = std::max(blob_service_.step(), now() + kBlobStepTime);
  missing_blobs_ = blob_service_.scrubber().missing_count();
  readiness_.set_behind(blob_service_.is_behind());
  if (next < wakes_at_) {
    wakes_at_ = next;
    process_.schedule(std::chrono::ceil<Duration>(next - now()), [this, next] {
      if (next == wakes_at_) {
        wakes_at_ = blobs::Time::max();
        members_.reset();
        step();
      }
    });
  }
}

void BlobRunner::put(const blobs::Blob& blob, Duration timeout, blobs::PutDone done) {
  post([this, blob, timeout, done = std::move(done)]() mutable {
    blob_service_.put(blob, now() + timeout, std::move(done));
  });
}

void BlobRunner::survey(Duration timeout, blobs::SurveyDone done) {
  post([this, timeout, done = std::move(done)]() mutable {
    blob_service_.survey({.is_fresh = true}, now() + timeout, std::move(done));
  });
}

void BlobRunner::on_message(base::NodeId from, blobs::Message message) {
  post([this, from, message = std::move(message)] { blob_service_.on_message(from, message); });
}

void BlobRunner::on_changed() {
  has_files_ = true;
  post([this] { blob_service_.scrubber().schedule_round(); });
}

void BlobRunner::on_link_changed() {
  if (has_files_) {
    post([this] { blob_service_.scrubber().on_links_changed(); });
  }
}

void BlobRunner::on_status(const node::NodeStatus& status, std::optional<std::uint32_t> age_ms) {
  if (readiness_.observe(status, age_ms)) {
    post([] {});
  }
}

void BlobRunner::describe(node::NodeStatus& status) const {
  status.blob_state = readiness_.state(status.as_of.age_ms);
  status.missing_blobs = missing_blobs_;
}

const blobs::Members& BlobRunner::members() {
  if (!members_) {
    members_ = node::blob_members_of(process_.status());
  }
  return *members_;
}

bool BlobRunner::send(base::NodeId to, blobs::Message message) {
  return formats_.peers_supporting(chat::StateFormat::v3_files).contains(to) &&
         process_.send_now(to, std::move(message));
}

void BlobRunner::read_referenced_blobs(unsigned first_bucket) {
  process_.read(node::ReadMode::linearizable, std::chrono::milliseconds(base::kDefaultDeadline_ms),
                [this, first_bucket](const base::Result<chat::Reader*>& reader, const node::AsOf&) {
                  auto named =
                      reader ? (*reader)->referenced_blobs(first_bucket) : std::unexpected(reader.error());
                  post([this, named = named ? std::optional(*std::move(named)) : std::nullopt] {
                    blob_service_.scrubber().on_referenced_blobs(named);
                  });
                });
}

}  // namespace parley::sim
