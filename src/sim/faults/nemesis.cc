#include "sim/faults/nemesis.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace parley::sim {
namespace {

constexpr Duration kSlowestLink{150'000};
constexpr Duration kLongStallMin{1'000'000};
constexpr Duration kLongStallMax{5'000'000};
constexpr Duration kPatienceOfSigterm{500'000};
constexpr Duration kLook{1'000};
constexpr Duration kYoung{8'000};
constexpr Duration kForGood{600'000'000};

}  // namespace

const std::vector<ShippedNemesis::Deed>& ShippedNemesis::all_deeds() {
  using N = ShippedNemesis;
  static const std::vector<Deed> deeds = {
      {"killed", 1, &N::kill},
      {"killed_leader", 1, &N::kill_leader},
      {"killed_young_leaders", 1, &N::kill_young_leaders},
      {"killed_in_restart", 1, &N::die_in_restart},
      {"doomed", 1, &N::die_at_work},
      {"doomed_in_snapshot", 2, &N::die_in_snapshot},
      {"asked_to_stop", 1, &N::ask_to_stop},
      {"power_failed", 1, &N::fail_power},
      {"power_failed_leader", 1, &N::fail_power_of_leader},
      {"power_failed_everywhere", 1, &N::fail_all_power},
      {"power_failed_among_absent", 3, &N::fail_power_among_the_absent},
      {"wiped", 3, &N::wipe},
      {"old_copy_put_back", 3, &N::put_old_copy_back},
      {"frozen", 1, &N::freeze},
      {"frozen_leader", 1, &N::freeze_leader},
      {"cut_off", 2, &N::cut_off_one},
      {"cut_one_way", 2, &N::cut_one_way},
      {"cut_off_leader_with_few", 3, &N::cut_off_leader_with_few},
      {"cut_in_two", 2, &N::cut_in_two},
      {"cut_but_for_a_bridge", 3, &N::leave_a_bridge},
      {"cut_but_for_two_leaves", 4, &N::leave_two_leaves},
      {"links_slow", 2, &N::slow_links},
      {"links_lossy", 2, &N::lossy_links},
      {"links_full", 2, &N::narrow_links},
      {"connections_reset", 2, &N::reset_connections},
      {"messages_doubled", 2, &N::double_messages},
      {"disk_stalled", 1, &N::stall_disk},
      {"disk_stalled_for_long", 1, &N::stall_disk_for_long},
      {"state_disk_full", 1, &N::fill_state_disk},
      {"state_sync_failed", 1, &N::fail_state_sync},
      {"clock_fast", 1, &N::clock_fast},
      {"clock_slow", 1, &N::clock_slow},
      {"wall_clock_moved", 1, &N::move_wall_clock},
      {"node_added", 2, &N::add_node, true},
      {"node_removed", 3, &N::remove_node, true},
      {"leadership_transferred", 2, &N::transfer_leadership, true},
  };
  return deeds;
}

std::vector<std::string_view> ShippedNemesis::kinds(std::size_t nodes) {
  std::vector<std::string_view> names;
  for (const Deed& deed : all_deeds()) {
    if (deed.nodes <= nodes) {
      names.push_back(deed.name);
    }
  }
  return names;
}

ShippedNemesis::ShippedNemesis(ShippedCluster& cluster, Operator& the_operator, Rng rng,
                               const NemesisOptions& options)
    : world_(cluster.world),
      nodes_(cluster.nodes),
      operator_(the_operator),
      rng_(rng),
      old_copies_(cluster, the_operator, Rng(rng_.next())),
      most_deeds_(options.most_deeds),
      pause_max_(rng_.between(Duration(50'000), Duration(400'000))),
      longest_(rng_.coin() ? Duration(300'000) : Duration(2'500'000)) {
  for (const Deed& deed : all_deeds()) {
    if (deed.nodes <= nodes_.size() && rng_.coin() && (options.changes_members || !deed.changes_members)) {
      deeds_of_run_.push_back(deed);
    }
  }
}

void ShippedNemesis::start() {
  world_.scheduler.after(rng_.between(Duration(0), pause_max_), [this] {
    if (!has_stopped_ && deeds_ < most_deeds_ && !deeds_of_run_.empty()) {
      act();
      start();
    }
  });
}

void ShippedNemesis::act() {
  if (old_copies_.wants_peace()) {
    return;
  }
  const Deed& deed = rng_.pick(deeds_of_run_);
  world_.story.tell("-- {}", deed.name);
  if ((this->*deed.act)()) {
    ++deeds_;
    ++counts_[std::string(deed.name)];
  }
}

void ShippedNemesis::later(Scheduler::Action undo) {
  world_.scheduler.after(span(), [this, undo = std::move(undo)]() mutable {
    if (!has_stopped_) {
      undo();
    }
  });
}

ShippedNode* ShippedNemesis::leader() const {
  ShippedNode* found = nullptr;
  for (const auto& node : nodes_) {
    if (node->runs() && node->status().is_leader &&
        (found == nullptr || node->status().term > found->status().term)) {
      found = node.get();
    }
  }
  return found;
}

ShippedNode& ShippedNemesis::leader_or_any() {
  ShippedNode* const at = rng_.coin() ? leader() : nullptr;
  return at != nullptr ? *at : *any();
}

// ---- Process faults ----

bool ShippedNemesis::end(ShippedNode* node, Death how) {
  if (node == nullptr || !node->runs()) {
    return false;
  }
  world_.story.tell_of(node->id(), "{}", how == Death::killed ? "is killed" : "has no power");
  node->die(how);
  restart_later(*node);
  return true;
}

void ShippedNemesis::restart_later(ShippedNode& node) {
  later([&node] {
    if (!node.runs()) {
      node.start();
    }
  });
}

// Each short-lived leader leaves entries on only some of the nodes, which a later leader must keep or
// overwrite (Raft thesis, figure 3.7).
bool ShippedNemesis::kill_young_leaders() {
  const ShippedNode* const old = leader();
  hunt(rng_.between(2, 5), old == nullptr ? 0 : old->status().term, world_.scheduler.now() + longest_);
  return true;
}

void ShippedNemesis::hunt(std::uint64_t times, std::uint64_t term, Time until) {
  world_.scheduler.after(kLook, [this, times, term, until] {
    ShippedNode* const found = leader();
    if (has_stopped_ || times == 0 || world_.scheduler.now() > until) {
      return;
    }
    if (found == nullptr || found->status().term <= term) {
      hunt(times, term, until);
      return;
    }
    world_.scheduler.after(rng_.between(Duration(0), kYoung), [this, found] {
      if (!has_stopped_ && !old_copies_.wants_peace()) {
        end(found, Death::killed);
      }
    });
    hunt(times - 1, found->status().term, until);
  });
}

bool ShippedNemesis::fail_all_power() {
  for (const auto& node : nodes_) {
    end(node.get(), Death::power_failed);
  }
  return true;
}

// Cuts one node's power and makes some other nodes unreachable. Anything that the node promised before the
// failure may then be known only to nodes that cannot be asked for a while.
bool ShippedNemesis::fail_power_among_the_absent() {
  ShippedNode* const victim = &leader_or_any();
  if (!end(victim, Death::power_failed)) {
    return false;
  }
  for (std::size_t absent = 0; absent < nodes_.size() / 2; ++absent) {
    ShippedNode* const other = any();
    if (other == victim) {
      continue;
    }
    if (rng_.coin()) {
      hang(other);
    } else {
      cut_unless([](std::size_t from, std::size_t to) { return from != 0 && to != 0; }, other);
    }
  }
  return true;
}

bool ShippedNemesis::die_in_restart() {
  ShippedNode* const node = any();
  if (node->runs()) {
    node->die(Death::killed);
  }
  world_.story.tell_of(node->id(), "is killed, and will be again while it starts");
  later([this, node] {
    if (!node->runs()) {
      node->start_in_vain(rng_.coin() ? Death::killed : Death::power_failed);
      world_.story.tell_of(node->id(), "died while it started");
    }
    restart_later(*node);
  });
  return true;
}

bool ShippedNemesis::doom(ShippedNode& node, DiskWork work) {
  if (!node.runs()) {
    return false;
  }
  node.die_while(work, rng_.coin() ? Death::killed : Death::power_failed);
  old_copies_.expect_death(world_.scheduler.now() + longest_);
  world_.scheduler.after(longest_, [this, &node] {
    if (!has_stopped_) {
      node.spare();
    }
  });
  return true;
}

bool ShippedNemesis::die_at_work() {
  static const std::vector works = {DiskWork::writes_log, DiskWork::compacts_log, DiskWork::commits_state};
  return doom(leader_or_any(), rng_.pick(works));
}

// Arms the crash on all nodes, because any of them may be the next to receive a snapshot.
bool ShippedNemesis::die_in_snapshot() {
  const DiskWork work = rng_.coin() ? DiskWork::takes_snapshot : DiskWork::installs_snapshot;
  for (const auto& node : nodes_) {
    doom(*node, work);
  }
  return true;
}

bool ShippedNemesis::ask_to_stop() {
  ShippedNode& node = leader_or_any();
  if (!node.runs()) {
    return false;
  }
  world_.story.tell_of(node.id(), "is asked to stop");
  node.prepare_stop();
  old_copies_.expect_death(world_.scheduler.now() + kPatienceOfSigterm);
  // A graceful shutdown cannot be cancelled, so the process must end even if the nemesis has stopped by then.
  world_.scheduler.after(rng_.between(Duration(0), kPatienceOfSigterm), [this, &node] {
    if (node.runs()) {
      node.die(Death::killed);
    }
    if (has_stopped_) {
      node.start();
    } else {
      restart_later(node);
    }
  });
  return true;
}

bool ShippedNemesis::wipe() {
  std::vector<ShippedNode*> candidates;
  for (const auto& node : nodes_) {
    if (operator_.may_lose(*node)) {
      candidates.push_back(node.get());
    }
  }
  if (candidates.empty()) {
    return false;
  }
  ShippedNode& node = *rng_.pick(candidates);
  operator_.replace_disk(node);
  restart_later(node);
  return true;
}

bool ShippedNemesis::hang(ShippedNode* node) {
  if (node == nullptr || !node->runs()) {
    return false;
  }
  const Duration time = span();
  world_.story.tell_of(node->id(), "hangs for {} ms", time.count() / 1'000);
  node->freeze(time);
  return true;
}

// ---- Network faults ----

void ShippedNemesis::cut_unless(const Allowed& allowed, const ShippedNode* first) {
  std::vector<const ShippedNode*> order;
  for (const auto& node : nodes_) {
    order.push_back(node.get());
  }
  rng_.shuffle(order);
  if (first != nullptr) {
    std::swap(order.front(), *std::ranges::find(order, first));
  }
  world_.links.mend_all();
  for (std::size_t from = 0; from < order.size(); ++from) {
    for (std::size_t to = 0; to < order.size(); ++to) {
      if (from != to && !allowed(from, to)) {
        world_.links.cut(order[from]->id(), order[to]->id());
        world_.story.tell_of(order[from]->id(), "is not heard by {}", order[to]->id().value());
      }
    }
  }
  later([this, number = ++cuts_] {
    if (number == cuts_) {
      world_.story.tell("links are whole again");
      world_.links.mend_all();
    }
  });
}

bool ShippedNemesis::cut_off_one() {
  cut_unless([](std::size_t from, std::size_t to) { return from != 0 && to != 0; }, &leader_or_any());
  return true;
}

bool ShippedNemesis::cut_one_way() {
  const bool speaks = rng_.coin();
  const std::size_t size = rng_.between(1, nodes_.size() - 1);
  cut_unless(
      [speaks, size](std::size_t from, std::size_t to) {
        const bool crosses = (from < size) != (to < size);
        return !crosses || (from < size) == speaks;
      },
      &leader_or_any());
  return true;
}

bool ShippedNemesis::cut_off_leader_with_few() {
  const ShippedNode* const old = leader();
  if (old == nullptr) {
    return false;
  }
  const std::size_t few = rng_.between(1, (nodes_.size() - 1) / 2);
  cut_unless([few](std::size_t from, std::size_t to) { return (from < few) == (to < few); }, old);
  return true;
}

bool ShippedNemesis::cut_in_two() {
  const std::size_t size = rng_.between(1, nodes_.size() - 1);
  cut_unless([size](std::size_t from, std::size_t to) { return (from < size) == (to < size); });
  return true;
}

// Splits the cluster into two halves that are connected only through node 0.
bool ShippedNemesis::leave_a_bridge() {
  const std::size_t half = nodes_.size() / 2;
  cut_unless([half](std::size_t from, std::size_t to) {
    return from == 0 || to == 0 || (from <= half) == (to <= half);
  });
  return true;
}

// Node 0 can reach only node 2, and node 1 can reach only node 3. All other nodes are fully connected.
bool ShippedNemesis::leave_two_leaves() {
  cut_unless([](std::size_t from, std::size_t to) {
    const auto [low, high] = std::minmax(from, to);
    return low >= 2 || high == low + 2;
  });
  return true;
}

bool ShippedNemesis::spoil(std::uint64_t loss_percent) {
  const ShippedNode& node = leader_or_any();
  const Duration delay_max = rng_.between(Duration(1'000), kSlowestLink);
  const bool is_of_all = rng_.coin();
  const base::NodeId one = any()->id();
  for (const auto& other : nodes_) {
    if (other->id() != node.id() && (is_of_all || other->id() == one)) {
      world_.links.spoil(node.id(), other->id(), delay_max, loss_percent);
      world_.links.spoil(other->id(), node.id(), delay_max, loss_percent);
    }
  }
  world_.story.tell_of(node.id(), "has links that take {} ms more and lose {} %", delay_max.count() / 1'000,
                       loss_percent);
  later([this, number = ++cuts_] {
    if (number == cuts_) {
      world_.links.mend_all();
    }
  });
  return true;
}

// Shrinks a node's send queues, so that at most the first two messages of each loop iteration are sent.
bool ShippedNemesis::narrow_links() {
  const ShippedNode& node = leader_or_any();
  const std::size_t most = rng_.between(0, 2);
  for (const auto& other : nodes_) {
    if (other->id() != node.id() && rng_.chance(70)) {
      world_.links.narrow(node.id(), other->id(), most);
    }
  }
  world_.story.tell_of(node.id(), "has links that take {} messages at once", most);
  later([this, number = ++cuts_] {
    if (number == cuts_) {
      world_.links.mend_all();
    }
  });
  return true;
}

bool ShippedNemesis::reset_connections() {
  const ShippedNode& node = leader_or_any();
  const ShippedNode* const other = any();
  if (other == &node) {
    return false;
  }
  world_.story.tell_of(node.id(), "loses its connections with {}", other->id().value());
  world_.links.reset(node.id(), other->id());
  return true;
}

// A real connection never duplicates or reorders messages. The Raft core must tolerate both anyway, because
// another transport might do so.
bool ShippedNemesis::double_messages() {
  const ShippedNode& node = leader_or_any();
  const std::uint64_t percent = rng_.between(5, 50);
  for (const auto& other : nodes_) {
    if (other->id() != node.id()) {
      world_.links.echo(node.id(), other->id(), percent);
      world_.links.echo(other->id(), node.id(), percent);
    }
  }
  world_.story.tell_of(node.id(), "has links that bring {} % of what the cores say late, or twice", percent);
  later([this, number = ++cuts_] {
    if (number == cuts_) {
      world_.links.mend_all();
    }
  });
  return true;
}

// ---- Disk and clock faults ----

bool ShippedNemesis::stall_disk() {
  leader_or_any().stall_disk(span());
  return true;
}

bool ShippedNemesis::stall_disk_for_long() {
  leader_or_any().stall_disk(rng_.between(kLongStallMin, kLongStallMax));
  return true;
}

bool ShippedNemesis::fill_state_disk() {
  ShippedNode& node = leader_or_any();
  world_.story.tell_of(node.id(), "has no space left for its state");
  node.fill_state_disk(true);
  later([this, &node] {
    world_.story.tell_of(node.id(), "has space again");
    node.fill_state_disk(false);
  });
  return true;
}

// A power failure follows the failed sync. It loses the data of that sync, unless the node has written the
// data again by then.
bool ShippedNemesis::fail_state_sync() {
  ShippedNode& node = leader_or_any();
  world_.story.tell_of(node.id(), "has a state whose next sync fails");
  node.fail_state_sync();
  later([this, &node] { end(&node, Death::power_failed); });
  return true;
}

bool ShippedNemesis::change_speed(std::uint64_t percent) {
  ShippedNode* const node = any();
  world_.story.tell_of(node->id(), "has a clock that runs at {} %", percent);
  node->set_speed(static_cast<std::int64_t>(percent));
  later([node] { node->set_speed(100); });
  return true;
}

bool ShippedNemesis::move_wall_clock() {
  any()->move_wall_clock(std::chrono::milliseconds(rng_.below(20'000)) - std::chrono::seconds(10));
  return true;
}

// ---- Healing ----

void ShippedNemesis::heal(ShippedNode& node) {
  node.stall_disk(Duration(0));
  node.fill_state_disk(false);
  node.set_speed(100);
  node.thaw();
  if (!node.runs()) {
    node.start();
  }
}

// Leaves armed crashes in place, because most snapshots are transferred after healing. Each such crash fires
// once, and the node restarts soon.
void ShippedNemesis::heal_all() {
  world_.story.tell("== healed");
  world_.links.mend_all();
  for (const auto& node : nodes_) {
    heal(*node);
  }
}

void ShippedNemesis::let_live() {
  for (const auto& node : nodes_) {
    node->spare();
  }
}

std::vector<ShippedNode*> ShippedNemesis::spare_majority() {
  std::vector<ShippedNode*> well = operator_.draw_majority();
  world_.story.tell("== {} of {} nodes are well", well.size(), nodes_.size());
  for (const ShippedNode* const node : well) {
    world_.story.tell_of(node->id(), "is well");
  }
  world_.links.mend_all();
  for (ShippedNode* const node : well) {
    heal(*node);
  }
  for (const auto& node : nodes_) {
    if (std::ranges::find(well, node.get()) != well.end()) {
      continue;
    }
    const std::uint64_t how = rng_.below(5);
    if (how == 0) {
      node->die(Death::killed);
    } else if (how == 1) {
      node->freeze(kForGood);
    }
    for (const auto& other : nodes_) {
      if (other != node && how != 2) {
        world_.links.cut(node->id(), other->id());
      }
      if (other != node && how != 3) {
        world_.links.cut(other->id(), node->id());
      }
    }
  }
  return well;
}

}  // namespace parley::sim
