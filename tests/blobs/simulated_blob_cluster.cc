#include "tests/blobs/simulated_blob_cluster.h"

#include <tuple>

#include "base/hex.h"

namespace parley::blobs::testing {
namespace {

using namespace std::chrono_literals;

std::string path_of(const Blob& blob) {
  const std::string name = base::to_hex(std::string(blob.hash.bytes.begin(), blob.hash.bytes.end()));
  return "data/blobs/" + name.substr(0, 2) + "/" + name;
}

sim::Duration random_delay(SimulatedCluster& cluster) {
  return cluster.rng.between(1ms, cluster.rng.chance(cluster.fault_percent) ? 4'000ms : 20ms);
}

}  // namespace

SimulatedNode::SimulatedNode(SimulatedCluster& cluster, std::uint32_t id, std::uint32_t count)
    : view{.cluster_id = {{1}}, .self = base::NodeId(id)}, cluster_(cluster) {
  for (std::uint32_t member = 1; member <= count; ++member) {
    view.voters.emplace(member);
  }
  view.others = view.voters;
  view.others.erase(view.self);
  wipe();
}

Time SimulatedNode::now() { return cluster_.now(); }

void SimulatedNode::with_service(const std::function<void(BlobService&)>& action) {
  if (!service_) {
    return;
  }
  action(*service_);
  const Time next = std::max(service_->step(), now() + 1ms);
  if (disk->is_dead()) {
    crash();
  } else if (next < wakes_at_) {
    wakes_at_ = next;
    cluster_.scheduler.after(std::chrono::ceil<sim::Duration>(next - now()), [this, next] {
      if (next == wakes_at_) {
        wakes_at_ = Time::max();
        with_service([](BlobService&) {});
      }
    });
  }
}

void SimulatedNode::start() {
  if (!service_) {
    ++process_run_;
    last_request_id_ = CorrelationId(cluster_.rng.next() >> 1U);
    cluster_.replays += journals().empty() ? 0U : 1U;
    service_.emplace(*disk, "data", static_cast<Environment&>(*this),
                     [this](Job work, Job then) { run_job(std::move(work), std::move(then)); });
    with_service([](BlobService& service) {
      service.checkpoint();
      service.scrubber().schedule_round();
    });
  }
}

void SimulatedNode::run_later(sim::Duration delay, Job job) {
  cluster_.scheduler.after(delay, [this, process_run = process_run_, job = std::move(job)]() mutable {
    if (process_run == process_run_) {
      with_service([&job](BlobService&) { job(); });
    }
  });
}

// Runs the two parts of a job: first `work`, and afterwards `then`, which handles the result on the blob
// thread. In a run with faults, each part starts after a random delay. Jobs therefore finish in any order,
// and other calls or a crash can happen between `work` and `then`.
void SimulatedNode::run_job(Job work, Job then) {
  const bool has_faults = cluster_.fault_percent > 0;
  run_later(has_faults ? cluster_.rng.between(1ms, 100ms) : write_delay,
            [this, has_faults, work = std::move(work), then = std::move(then)]() mutable {
              work();
              has_faults ? run_later(cluster_.rng.between(1ms, 100ms), std::move(then)) : then();
            });
}

void SimulatedNode::begin_catch_up() {
  with_service([](BlobService& service) { service.begin_catch_up(); });
}

void SimulatedNode::crash() {
  service_.reset();
  disk->kill();
  if (disk->is_dead() || cluster_.rng.chance(70)) {
    disk->crash();
  }
}

void SimulatedNode::wipe() {
  service_.reset();
  ++cluster_.wipes;
  disk = std::make_unique<sim::FaultyFileSystem>(cluster_.rng.next());
  std::ignore = wal::make_durable_folder(*disk, "data");
}

void SimulatedNode::damage(const Blob& blob) {
  if (has(blob)) {
    std::string bytes(blob.data.view());
    bytes[cluster_.rng.below(bytes.size())] ^= 1;
    disk->set_content(path_of(blob), bytes);
  }
}

bool SimulatedNode::has(const Blob& blob) const {
  return disk->has_file(path_of(blob)) && disk->content(path_of(blob)) == blob.data.view();
}

std::string SimulatedNode::journals() const {
  std::string contents;
  for (const char* const path : {"data/blobs/journal-0", "data/blobs/journal-1"}) {
    contents += disk->has_file(path) ? disk->content(path) : "";
  }
  return contents;
}

bool SimulatedNode::send(base::NodeId to, Message message) {
  SimulatedNode& other = cluster_.nodes.at(to.value() - 1);
  if (!other.service_ || disk->is_dead()) {
    return false;
  }
  other.incoming_blob_bytes += message.data_bytes();
  if (!is_cut_off && !other.is_cut_off && !cluster_.rng.chance(cluster_.fault_percent)) {
    cluster_.scheduler.after(
        random_delay(cluster_), [from = view.self, &other, message = std::move(message)] {
          other.with_service([&](BlobService& service) { service.on_message(from, message); });
        });
  }
  return true;
}

// Reads the state immediately, but delivers the result after a delay. This is the worst case for a
// linearizable read: the result misses every change that was made after the read began.
void SimulatedNode::read_referenced_blobs(unsigned first_bucket) {
  std::optional<base::ReferencedBlobs> referenced;
  if (!is_cut_off && !cluster_.rng.chance(cluster_.fault_percent)) {
    referenced = {.next_bucket = std::min(base::kBucketCount,
                                          first_bucket + 1 + static_cast<unsigned>(cluster_.rng.below(400)))};
    for (const auto& [hash, row] : cluster_.state) {
      if (hash.bytes.front() >= first_bucket && hash.bytes.front() < referenced->next_bucket) {
        referenced->blobs.push_back({.hash = hash, .is_stored = row.is_stored});
      }
    }
  }
  cluster_.scheduler.after(random_delay(cluster_), [this, process_run = process_run_, referenced] {
    if (process_run == process_run_) {
      with_service(
          [&referenced](BlobService& service) { service.scrubber().on_referenced_blobs(referenced); });
    }
  });
}

SimulatedCluster::SimulatedCluster(std::uint32_t count, std::uint64_t seed) : rng(seed) {
  for (std::uint32_t id = 1; id <= count; ++id) {
    nodes.emplace_back(*this, id, count).start();
  }
}

void SimulatedCluster::run_for(sim::Duration span) {
  bool is_over = false;
  scheduler.after(span, [&is_over] { is_over = true; });
  while (!is_over && scheduler.run_next()) {
  }
}

void SimulatedCluster::upload(SimulatedNode& node, const Blob& blob,
                              const std::function<void(const base::Result<void>&)>& done) {
  const std::uint64_t file = state.try_emplace(blob.hash, ++files).first->second.file;
  notify_state_changed();
  node.with_service([&](BlobService& service) {
    service.put(blob, now() + 9s,
                [this, hash = blob.hash, file, done, wipes_before = wipes](const base::Result<void>& result) {
                  // In a real cluster, a node whose disk was wiped returns as a new member, so a wipe changes
                  // the membership. If the membership changes during an upload, the real service layer stores
                  // the chunk again. An attempt during which a disk was wiped therefore does not count as a
                  // success.
                  if (result && wipes != wipes_before) {
                    done(std::unexpected(base::Error{.code = base::Code::unavailable}));
                    return;
                  }
                  if (result && state.contains(hash) && state[hash].file == file) {
                    state[hash].is_stored = true;
                    notify_state_changed();
                  }
                  done(result);
                });
  });
}

void SimulatedCluster::delete_from_state(const Blob& blob) {
  state.erase(blob.hash);
  notify_state_changed();
}

void SimulatedCluster::notify_state_changed() {
  for (SimulatedNode& node : nodes) {
    scheduler.after(random_delay(*this), [&node] {
      node.with_service([](BlobService& service) { service.scrubber().schedule_round(); });
    });
  }
}

}  // namespace parley::blobs::testing
