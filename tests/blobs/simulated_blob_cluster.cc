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

sim::Duration delay_in(SimulatedCluster& cluster) {
  return cluster.rng.between(1ms, cluster.rng.chance(cluster.trouble_percent) ? 4'000ms : 20ms);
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

void SimulatedNode::act(const std::function<void(Keeper&)>& action) {
  if (!keeper_) {
    return;
  }
  action(*keeper_);
  const Time next = std::max(keeper_->step(), now() + 1ms);
  if (disk->is_dead()) {
    crash();
  } else if (next < wakes_at_) {
    wakes_at_ = next;
    cluster_.scheduler.after(std::chrono::ceil<sim::Duration>(next - now()), [this, next] {
      if (next == wakes_at_) {
        wakes_at_ = Time::max();
        act([](Keeper&) {});
      }
    });
  }
}

void SimulatedNode::start() {
  if (!keeper_) {
    ++life_;
    last_ask_ = AskId(cluster_.rng.next() >> 1U);
    keeper_.emplace(*disk, "data", static_cast<Ports&>(*this));
    act([](Keeper& keeper) { keeper.patrol().notice(); });
  }
}

void SimulatedNode::begin_catch_up() {
  act([](Keeper& keeper) { keeper.begin_catch_up(); });
}

void SimulatedNode::crash() {
  keeper_.reset();
  disk->kill();
  if (disk->is_dead() || cluster_.rng.chance(70)) {
    disk->crash();
  }
}

void SimulatedNode::wipe() {
  keeper_.reset();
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

bool SimulatedNode::send(base::NodeId to, Message message) {
  SimulatedNode& other = cluster_.nodes.at(to.value() - 1);
  if (!other.keeper_ || disk->is_dead()) {
    return false;
  }
  other.heard_bytes += message.data_bytes();
  if (!is_cut_off && !other.is_cut_off && !cluster_.rng.chance(cluster_.trouble_percent)) {
    cluster_.scheduler.after(delay_in(cluster_), [from = view.self, &other, message = std::move(message)] {
      other.act([&](Keeper& keeper) { keeper.on_message(from, message); });
    });
  }
  return true;
}

// Reads the state immediately, but delivers the result after a delay. The result is thus as old as a
// linearizable read allows.
void SimulatedNode::read_named(unsigned first_shelf) {
  std::optional<base::NamedBlobs> named;
  if (!is_cut_off && !cluster_.rng.chance(cluster_.trouble_percent)) {
    named = {.next_shelf =
                 std::min(base::kShelves, first_shelf + 1 + static_cast<unsigned>(cluster_.rng.below(400)))};
    for (const auto& [hash, row] : cluster_.state) {
      if (hash.bytes.front() >= first_shelf && hash.bytes.front() < named->next_shelf) {
        named->blobs.push_back({.hash = hash, .is_stored = row.is_stored});
      }
    }
  }
  cluster_.scheduler.after(delay_in(cluster_), [this, life = life_, named] {
    if (life == life_) {
      act([&named](Keeper& keeper) { keeper.patrol().on_named(named); });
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

void SimulatedCluster::upload(SimulatedNode& through, const Blob& blob,
                              const std::function<void(const base::Result<void>&)>& done) {
  const std::uint64_t file = state.try_emplace(blob.hash, ++files).first->second.file;
  tell_change();
  through.act([&](Keeper& keeper) {
    keeper.put(blob, now() + 9s,
               [this, hash = blob.hash, file, done, wipes_before = wipes](const base::Result<void>& end) {
                 if (end && wipes != wipes_before) {  // The service would store the chunk again.
                   done(std::unexpected(base::Error{.code = base::Code::unavailable}));
                   return;
                 }
                 if (end && state.contains(hash) && state[hash].file == file) {
                   state[hash].is_stored = true;
                   tell_change();
                 }
                 done(end);
               });
  });
}

void SimulatedCluster::forget(const Blob& blob) {
  state.erase(blob.hash);
  tell_change();
}

void SimulatedCluster::tell_change() {
  for (SimulatedNode& node : nodes) {
    scheduler.after(delay_in(*this), [&node] { node.act([](Keeper& keeper) { keeper.patrol().notice(); }); });
  }
}

}  // namespace parley::blobs::testing
