// Implements the commands of the golden scripts. The comment above a handler gives the command's syntax.
//
// Every command accepts quiet=1, which suppresses its output except for failed invariant checks. If no node
// is named, `tick`, `output`, `persist`, `stabilize` and the commands that print state act on all running
// nodes. In the output, "3/2" means index 3 and term 2, "t2" is a message's term, and "#3" is the number of a
// storage batch.
#include "scripted_cluster.h"

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "raft/codec.h"
#include "raft/diagnostics/describe.h"
#include "raft/diagnostics/invariants.h"
#include "raft/index_math.h"
#include "raft/internal/core_state.h"

namespace parley::raft::testing {

const std::map<std::string, ScriptedCluster::Handler>& ScriptedCluster::handlers() {
  static const std::map<std::string, Handler> kHandlers = {
      {"cluster", &ScriptedCluster::cluster},
      {"add-node", &ScriptedCluster::add_node},
      {"set-log", &ScriptedCluster::set_log},
      {"crash", &ScriptedCluster::crash},
      {"restart", &ScriptedCluster::restart},
      {"campaign", &ScriptedCluster::call},
      {"forget-leader", &ScriptedCluster::call},
      {"step-down", &ScriptedCluster::call},
      {"may-campaign", &ScriptedCluster::call},
      {"may-defer-commit-notice", &ScriptedCluster::call},
      {"transfer", &ScriptedCluster::call},
      {"read", &ScriptedCluster::call},
      {"bootstrap", &ScriptedCluster::call},
      {"propose", &ScriptedCluster::propose},
      {"propose-configuration", &ScriptedCluster::propose_configuration},
      {"tick", &ScriptedCluster::tick},
      {"compact", &ScriptedCluster::compact},
      {"install", &ScriptedCluster::install},
      {"fetch", &ScriptedCluster::fetch},
      {"output", &ScriptedCluster::output},
      {"persist", &ScriptedCluster::persist},
      {"report-persisted", &ScriptedCluster::report_persisted},
      {"apply", &ScriptedCluster::apply},
      {"deliver", &ScriptedCluster::deliver},
      {"drop", &ScriptedCluster::drop},
      {"reorder", &ScriptedCluster::reorder},
      {"duplicate", &ScriptedCluster::duplicate},
      {"isolate", &ScriptedCluster::isolate},
      {"heal", &ScriptedCluster::isolate},
      {"stabilize", &ScriptedCluster::stabilize},
      {"status", &ScriptedCluster::show},
      {"log", &ScriptedCluster::show},
      {"progress", &ScriptedCluster::show},
      {"disk", &ScriptedCluster::show},
      {"applied", &ScriptedCluster::show},
      {"network", &ScriptedCluster::show},
  };
  return kHandlers;
}

std::string ScriptedCluster::run(const std::string& line) {
  const Command command = Command::parse(line);
  const auto handler = handlers().find(command.name);
  if (handler == handlers().end()) {
    throw std::invalid_argument("no such command: " + command.name);
  }
  const std::string printed = (this->*handler->second)(command);
  return (command.has("quiet") ? "" : printed) + std::exchange(violations_, "") + check_invariants();
}

ScriptNode& ScriptedCluster::node(const std::string& word) {
  const auto found = nodes_.find(word);
  if (found == nodes_.end()) {
    throw std::invalid_argument("no such node: " + word);
  }
  return found->second;
}

Core& ScriptedCluster::core(const std::string& word) {
  ScriptNode& named = node(word);
  if (!named.core) {
    throw std::invalid_argument("crashed: " + word);
  }
  return *named.core;
}

std::vector<std::string> ScriptedCluster::names(const Command& command) const {
  if (!command.words.empty()) {
    return command.words;
  }
  std::vector<std::string> all;
  for (const auto& [name, node] : nodes_) {
    if (node.core) {
      all.push_back(name);
    }
  }
  return all;
}

// ---- Commands that create, crash and restart nodes ----

// `cluster voters=1,2,3 [learners=4] [election=N heartbeat=N max_...=N cached=N] [empty=1]` creates the
// nodes. Each has already stored and applied entry 1, unless `empty` is given.
std::string ScriptedCluster::cluster(const Command& command) {
  defaults_.timing.election_timeout_ticks = static_cast<std::uint32_t>(command.number("election", 5));
  defaults_.timing.heartbeat_ticks = static_cast<std::uint32_t>(command.number("heartbeat", 1));
  defaults_.flow = parse_flow(command, defaults_.flow);
  cached_entries_ = command.number("cached", cached_entries_);
  const Configuration configuration = parse_configuration(command);
  BootstrapRecord record{.configuration = configuration, .state_seed = std::string(32, 's')};
  record.configuration.leaves_joint_by_itself = false;
  bootstrap_record_ = record;
  for (const std::string& name :
       split(command.text("voters", "") + "," + command.text("learners", ""), ',')) {
    ScriptNode& created = nodes_[name];
    created.config = defaults_;
    created.config.self = parse_member(name);
    if (!command.has("empty")) {
      created.disk.hard_state.term = Term(1);
      created.disk.store({.entries = {{.index = Index(1),
                                       .term = Term(1),
                                       .kind = EntryKind::founding,
                                       .data = Payload(encode(record))}}});
      created.applied = created.disk.entries();
      created.applied_index = Index(1);
      committed_.emplace(Index(1), created.applied.front());
    }
    start(created, 1);
  }
  return "";
}

// `add-node 4` starts a node with an empty log. It does not change the configuration.
std::string ScriptedCluster::add_node(const Command& command) {
  for (const std::string& name : command.words) {
    ScriptNode& created = nodes_[name];
    created.config = defaults_;
    created.config.self = parse_member(name);
    start(created, 1);
  }
  return "";
}

// `set-log 1 terms=1,1,2 [term=3]` stores one entry for each of the listed terms, starting at index 2, and
// restarts the node. `term` is the node's current term, by default the term of the last entry.
std::string ScriptedCluster::set_log(const Command& command) {
  ScriptNode& changed = node(command.words.at(0));
  StorageBatch batch{.hard_state = HardState{}};
  Index index(1);
  for (const std::string& term : split(command.text("terms", ""), ',')) {
    index = index.next();
    batch.entries.push_back(
        {.index = index, .term = Term(std::stoull(term)), .data = Payload(fmt::format("t{}", term))});
    batch.hard_state->term = batch.entries.back().term;
  }
  batch.hard_state->term =
      Term(command.number("term", std::max<std::uint64_t>(1, batch.hard_state->term.value())));
  changed.disk.store(batch);
  previous_cores_.erase(command.words.at(0));
  start(changed, 1);
  return "";
}

void ScriptedCluster::start(ScriptNode& started, std::uint64_t seed) const {
  started.config.seed = seed;
  started.writes.clear();
  started.fetches.clear();
  started.snapshot.reset();
  started.core.emplace(started.config, started.disk.recover(cached_entries_), started.applied_index);
}

// Completes the write of the oldest pending batch, without notifying the core.
void ScriptedCluster::store(ScriptNode& node) {
  node.disk.store(node.writes.front());
  if (node.writes.front().installed) {
    node.applied_before_install.reset();
  }
  node.writes.pop_front();
}

// `crash 1 [stored=N]` destroys the core and discards its pending batches. With `stored`, the first N batches
// reach the disk before the crash, without the core being notified.
std::string ScriptedCluster::crash(const Command& command) {
  for (const std::string& name : command.words) {
    ScriptNode& crashing = node(name);
    for (std::uint64_t left = command.number("stored", 0); left > 0 && !crashing.writes.empty(); --left) {
      store(crashing);
    }
    if (crashing.applied_before_install) {
      crashing.applied = *std::exchange(crashing.applied_before_install, std::nullopt);
      crashing.applied_index = crashing.applied.empty() ? Index() : crashing.applied.back().index;
    }
    crashing.core.reset();
    crashing.writes.clear();
    previous_cores_.erase(name);
  }
  return "";
}

// `restart 1 [lose=N]` starts a new core from the node's disk. With `lose`, the state machine loses its last
// N applied entries, as a real one can because it commits lazily. Entries up to the compaction point are
// never lost.
std::string ScriptedCluster::restart(const Command& command) {
  for (const std::string& name : command.words) {
    ScriptNode& started = node(name);
    const std::uint64_t lost = std::min(command.number("lose", 0), started.applied_index.value());
    started.applied_index =
        std::max(started.disk.compaction.index, Index(started.applied_index.value() - lost));
    std::erase_if(started.applied, [&](const Entry& entry) { return entry.index > started.applied_index; });
    previous_cores_.erase(name);
    start(started, started.config.seed + 1);
  }
  return "";
}

// ---- Commands that call a core ----

// Handles the commands that map directly to one method of Core, such as `campaign 1` and `transfer 1 to=2`.
std::string ScriptedCluster::call(const Command& command) {
  Core& called = core(command.words.at(0));
  if (command.name == "campaign") {
    called.campaign();
  }
  if (command.name == "forget-leader") {
    called.forget_leader();
  }
  if (command.name == "step-down") {
    called.step_down();
  }
  if (command.name == "may-defer-commit-notice") {
    called.may_defer_commit_notice(command.text("allowed", "true") == "true");
  }
  if (command.name == "may-campaign") {
    called.may_campaign(command.text("allowed", "true") == "true");
  }
  if (command.name == "transfer") {
    called.transfer_leadership(parse_member(command.text("to", "")), command.has("by_order"));
  }
  if (command.name == "read") {
    const std::uint64_t id = command.number("id", 1);
    reads_[{command.words.at(0), id}] = committed_.empty() ? Index() : committed_.rbegin()->first;
    called.read(id);
  }
  if (command.name == "bootstrap") {
    Configuration configuration = parse_configuration(command);
    configuration.leaves_joint_by_itself = false;
    bootstrap_record_ = {.configuration = configuration, .state_seed = std::string(32, 's')};
    called.bootstrap(bootstrap_record_);
  }
  return "";
}

// `propose 1 text [count=N size=N]` proposes `count` entries, each padded to `size` bytes.
std::string ScriptedCluster::propose(const Command& command) {
  const std::string name = command.words.size() > 1 ? command.words.at(1) : "x";
  std::string printed;
  const std::uint64_t count = command.number("count", 1);
  for (std::uint64_t i = 0; i < count; ++i) {
    std::string text = count > 1 ? fmt::format("{}{}", name, i) : name;
    text.resize(std::max<std::size_t>(text.size(), command.number("size", 0)), '.');
    const auto index = core(command.words.at(0)).propose(Payload(text));
    if (!index) {
      printed += "refused: " + describe(index.error()) + "\n";
    }
  }
  return printed;
}

// `propose-configuration 1 voters=1,2,3 [learners=4] [auto=false]` proposes a membership change. With
// `auto=false`, the leader does not leave the joint configuration by itself.
std::string ScriptedCluster::propose_configuration(const Command& command) {
  const auto index = core(command.words.at(0)).propose_configuration(parse_configuration(command));
  return index ? "" : fmt::format("refused, {}: {}\n", describe(index.error().error), index.error().why);
}

// `tick 1 [times=N]` advances the clocks of the given nodes.
std::string ScriptedCluster::tick(const Command& command) {
  for (const std::string& name : names(command)) {
    for (std::uint64_t i = 0; i < command.number("times", 1); ++i) {
      core(name).tick();
    }
  }
  return "";
}

// `compact 1 [index=N] [waits=true] [disk=later]` compacts the log up to `index`, by default the applied
// index.
// - `waits=true`: if a follower is still receiving a snapshot, the log keeps the entries after that snapshot.
// - `disk=later`: only the core is notified of the compaction. The disk keeps the entries until the next
//   `compact` command without this option.
std::string ScriptedCluster::compact(const Command& command) {
  ScriptNode& compacting = node(command.words.at(0));
  Index index(command.number("index", compacting.applied_index.value()));
  if (command.has("waits")) {
    index = std::min(index, compacting.core->needed_after_snapshot().value_or(index));
  }
  if (index <= compacting.disk.compaction.index) {
    return "";
  }
  const CompactionPoint point{.index = index,
                              .term = compacting.core->term_at(index).value(),
                              .configuration = compacting.core->configuration_at(index),
                              .founding = bootstrap_record_,
                              .state_file = "state of " + command.words.at(0)};
  compacting.core->compacted(point);
  if (!command.has("disk")) {
    compacting.disk.compact(point);
  }
  return "";
}

// `install 2 [as_of=N]` completes the transfer of a snapshot that the leader has offered and the node has
// then requested. With `as_of`, the snapshot is at index N, which may be later than the index in the offer.
std::string ScriptedCluster::install(const Command& command) {
  ScriptNode& installing = node(command.words.at(0));
  if (!installing.snapshot) {
    return "nothing was offered\n";
  }
  SnapshotWanted wanted = *std::exchange(installing.snapshot, std::nullopt);
  if (wanted.point.founding != bootstrap_record_) {
    violations_ += "BROKEN: the snapshot offer lacks the bootstrap record\n";
    return "";
  }
  if (!wanted.point.state_file.empty()) {
    violations_ += "BROKEN: the snapshot offer names another node's state file\n";
    return "";
  }
  if (command.has("as_of")) {
    const Core& source = core(std::to_string(wanted.from.id.value()));
    wanted.point.index = Index(command.number("as_of", 0));
    wanted.point.term = source.term_at(wanted.point.index).value();
    wanted.point.configuration = source.configuration_at(wanted.point.index);
  }
  if (!installing.core->install(wanted.point)) {
    return "no longer wanted\n";
  }
  std::erase_if(installing.applied,
                [&](const Entry& entry) { return entry.index > installing.applied_index; });
  if (!installing.applied_before_install) {
    installing.applied_before_install = installing.applied;
  }
  installing.applied.clear();
  for (const auto& [index, entry] : committed_) {
    if (index <= wanted.point.index) {
      installing.applied.push_back(entry);
    }
  }
  installing.applied_index = wanted.point.index;
  return "";
}

// `fetch 1 [hold=true|false]` completes the core's pending reads from disk. While `hold` is true, `stabilize`
// does not complete them.
std::string ScriptedCluster::fetch(const Command& command) {
  ScriptNode& reading = node(command.words.at(0));
  if (command.has("hold")) {
    reading.holds_fetches = command.text("hold", "") == "true";
  }
  for (const FetchRequest& request : std::exchange(reading.fetches, {})) {
    reading.core->fetched(request, reading.disk.read(request.first, request.max_size_bytes));
  }
  return "";
}

// ---- Commands that drive the disks, the state machines and the network ----

std::string ScriptedCluster::take_messages(ScriptNode& from, Output& output) {
  std::string printed;
  for (Message& message : output.messages) {
    printed += "  send " + describe(message) + "\n";
    if (!isolated_.contains(from.config.self.id) && !isolated_.contains(message.to.id)) {
      network_.push_back(std::move(message));
    }
  }
  return printed;
}

// Takes and prints the core's output. Queues the batch, the messages and the fetch requests from that output,
// and applies its committed entries.
std::string ScriptedCluster::take_output(ScriptNode& from) {
  Output output = from.core->take_output();
  if (output.empty()) {
    return "";
  }
  std::string printed = describe(from.config.self) + " output:\n";
  if (output.leadership_changed) {
    const auto leader = from.core->leader();
    printed += fmt::format("  {} term={} leader={}\n", describe(from.core->role()), from.core->term().value(),
                           leader ? describe(*leader) : "none");
  }
  if (output.store) {
    printed += "  store " + describe(*output.store) + "\n";
    from.writes.push_back(std::move(*output.store));
  }
  printed += take_messages(from, output);
  for (const Entry& entry : output.committed) {
    printed += "  committed " + describe(entry) + "\n";
    const auto [known, is_new] = committed_.emplace(entry.index, entry);
    if (!is_new && known->second != entry) {
      violations_ += "BROKEN: two entries were committed at one index\n";
    }
    from.applied.push_back(entry);
  }
  if (!output.committed.empty() && !from.holds_apply) {
    from.applied_index = output.committed.back().index;
    from.core->applied(from.applied_index);
  }
  for (const ReadReady& read : output.reads) {
    const Index acknowledged = reads_[{describe(from.config.self).substr(1), read.read_id}];
    if (read.index && *read.index < acknowledged) {
      violations_ += "BROKEN: a stale read\n";
    }
    printed += read.index ? fmt::format("  read {} at {}\n", read.read_id, read.index->value())
                          : fmt::format("  read {} failed\n", read.read_id);
  }
  for (FetchRequest& request : output.fetches) {
    printed += fmt::format("  fetch from {} for {}\n", request.first.value(), describe(request.peer));
    from.fetches.push_back(std::move(request));
  }
  if (output.snapshot) {
    printed += fmt::format("  wants snapshot {}/{} from {}\n", output.snapshot->point.index.value(),
                           output.snapshot->point.term.value(), describe(output.snapshot->from));
    from.snapshot = std::move(output.snapshot);
  }
  return printed;
}

std::string ScriptedCluster::output(const Command& command) {
  std::string printed;
  for (const std::string& name : names(command)) {
    printed += take_output(node(name));
  }
  return printed.empty() ? "nothing\n" : printed;
}

// `persist 1 [count=N]` completes the first N pending batches in order, by default all of them.
std::string ScriptedCluster::persist(const Command& command) {
  std::string printed;
  for (const std::string& name : names(command)) {
    ScriptNode& writing = node(name);
    for (std::uint64_t left = command.number("count", writing.writes.size()); left > 0; --left) {
      if (writing.writes.empty()) {
        throw std::invalid_argument("too few pending batches: " + name);
      }
      const std::uint64_t number = writing.writes.front().number;
      store(writing);
      writing.core->persisted(number);
      printed += fmt::format("{} stored #{}\n", describe(writing.config.self), number);
    }
  }
  return printed;
}

// `report-persisted 1 number=N` only calls Core::persisted(), to simulate a repeated or late notification.
std::string ScriptedCluster::report_persisted(const Command& command) {
  core(command.words.at(0)).persisted(command.number("number", 0));
  return "";
}

// `apply 1 [hold=true|false] [up_to=N]` reports an applied index to the core. Normally every committed entry
// is reported as applied at once. After `hold=true`, the index stays where it is until `up_to` sets it, a
// snapshot is installed, or `hold=false` ends the hold.
std::string ScriptedCluster::apply(const Command& command) {
  ScriptNode& applying = node(command.words.at(0));
  if (command.has("hold")) {
    applying.holds_apply = command.text("hold", "") == "true";
  }
  const Index given = applying.core->machine().unapplied.last_delivered();
  if (command.has("up_to")) {
    applying.applied_index = Index(command.number("up_to", 0));
  }
  if (!applying.holds_apply) {
    applying.applied_index = given;
  }
  applying.core->applied(applying.applied_index);
  return "";
}

bool ScriptedCluster::matches(const Message& message, const Command& command) const {
  if (command.has("from") && message.from != parse_member(command.text("from", ""))) {
    return false;
  }
  if (command.has("to") && message.to != parse_member(command.text("to", ""))) {
    return false;
  }
  if (command.has("kind")) {
    const std::string words = describe(message);
    const std::string kind = " " + command.text("kind", "") + " ";
    return (words + " ").contains(kind);
  }
  return true;
}

// `deliver [from=] [to=] [kind=] [count=N]` delivers the first N matching messages in order, by default all
// of them. `kind` matches a message whose description contains that word. `drop` takes the same options.
std::string ScriptedCluster::deliver(const Command& command) {
  std::string printed;
  std::uint64_t left = command.number("count", network_.size());
  std::deque<Message> waiting = std::exchange(network_, {});
  for (Message& message : waiting) {
    const std::string name = describe(message.to).substr(1);
    if (left == 0 || !matches(message, command)) {
      network_.push_back(std::move(message));
      continue;
    }
    --left;
    printed += "deliver " + describe(message) + "\n";
    if (const auto to = nodes_.find(name); to != nodes_.end() && to->second.core) {
      to->second.core->step(message);
    }
  }
  return printed;
}

std::string ScriptedCluster::drop(const Command& command) {
  std::string printed;
  std::uint64_t left = command.number("count", network_.size());
  std::erase_if(network_, [&](const Message& message) {
    if (left == 0 || !matches(message, command)) {
      return false;
    }
    --left;
    printed += "drop " + describe(message) + "\n";
    return true;
  });
  return printed;
}

// `reorder [from=] [to=] [kind=]` reverses the order of the matching messages.
std::string ScriptedCluster::reorder(const Command& command) {
  std::vector<std::size_t> positions;
  for (std::size_t i = 0; i < network_.size(); ++i) {
    if (matches(network_[i], command)) {
      positions.push_back(i);
    }
  }
  for (std::size_t i = 0; i < positions.size() / 2; ++i) {
    std::swap(network_[positions[i]], network_[positions[positions.size() - 1 - i]]);
  }
  return fmt::format("{} reversed\n", positions.size());
}

// `duplicate [from=] [to=] [kind=]` adds a copy of each matching message to the end of the queue.
std::string ScriptedCluster::duplicate(const Command& command) {
  std::vector<Message> copies;
  std::ranges::copy_if(network_, std::back_inserter(copies),
                       [&](const Message& message) { return matches(message, command); });
  network_.insert(network_.end(), copies.begin(), copies.end());
  return fmt::format("{} doubled\n", copies.size());
}

// `isolate 1` drops all messages to and from the node, including queued messages. `heal` ends all isolation.
std::string ScriptedCluster::isolate(const Command& command) {
  if (command.name == "heal") {
    isolated_.clear();
  }
  for (const std::string& name : command.words) {
    const NodeId id = node(name).config.self.id;
    isolated_.insert(id);
    std::erase_if(network_,
                  [&](const Message& message) { return message.from.id == id || message.to.id == id; });
  }
  return "";
}

// `stabilize [nodes...] [until=leader]` takes outputs, completes disk operations and delivers messages for
// the given nodes until nothing is left to do. With `until`, it stops as soon as the number of leaders among
// these nodes has grown, before the new leader's first output is taken.
std::string ScriptedCluster::stabilize(const Command& command) {
  std::string printed;
  const std::vector<std::string> among = names(command);
  const auto is_among = [&](const Message& message) {
    return std::ranges::find(among, describe(message.to).substr(1)) != among.end();
  };
  const auto leads = [&](const std::string& name) { return core(name).role() == Role::leader; };
  const auto leaders_before = std::ranges::count_if(among, leads);
  for (int round = 0; round < 1000; ++round) {
    if (command.has("until") && std::ranges::count_if(among, leads) > leaders_before) {
      return printed;
    }
    bool moved = false;
    for (const std::string& name : among) {
      ScriptNode& moving = node(name);
      const std::string node_output = take_output(moving);
      moved |= !node_output.empty();
      printed += node_output;
      while (!moving.writes.empty()) {
        const std::uint64_t number = moving.writes.front().number;
        store(moving);
        moving.core->persisted(number);
      }
      if (moving.holds_fetches) {
        continue;
      }
      for (const FetchRequest& request : std::exchange(moving.fetches, {})) {
        moved = true;
        moving.core->fetched(request, moving.disk.read(request.first, request.max_size_bytes));
      }
    }
    std::deque<Message> waiting = std::exchange(network_, {});
    for (Message& message : waiting) {
      if (!is_among(message)) {
        network_.push_back(std::move(message));
        continue;
      }
      moved = true;
      core(describe(message.to).substr(1)).step(message);
    }
    if (!moved) {
      return printed.empty() ? "nothing\n" : printed;
    }
  }
  violations_ += "BROKEN: it never comes to rest\n";
  return printed;
}

// ---- Commands that print state ----

// `network` prints the queued messages. `status`, `log`, `progress`, `disk` and `applied` each print that
// part of the state of the given nodes.
std::string ScriptedCluster::show(const Command& command) {
  std::string printed;
  if (command.name == "network") {
    for (const Message& message : network_) {
      printed += describe(message) + "\n";
    }
    return printed.empty() ? "empty\n" : printed;
  }
  for (const std::string& name : names(command)) {
    ScriptNode& shown = node(name);
    const std::string self = describe(shown.config.self);
    if (command.name == "status") {
      printed += self + ": " + describe(shown.core->status()) + "\n";
    }
    if (command.name == "progress") {
      printed += describe_progress(*shown.core);
    }
    if (command.name == "disk") {
      printed += self + ": " + describe(shown.disk.hard_state) + "\n";
      for (const Entry& entry : shown.disk.entries()) {
        printed += "  " + describe(entry) + "\n";
      }
    }
    if (command.name == "applied") {
      printed += self + ":";
      for (const Entry& entry : shown.applied) {
        if (entry.kind == EntryKind::command) {
          printed += " " + describe(entry);
        }
      }
      printed += "\n";
    }
    if (command.name == "log") {
      printed += self + ":";
      for (Index at(1); at <= shown.core->last_index(); at = at.next()) {
        if (const auto term = shown.core->term_at(at)) {
          printed += fmt::format(" {}/{}", at.value(), term->value());
        }
      }
      printed += "\n";
    }
  }
  return printed;
}

// ---- Invariants ----

// Checks log matching (Raft thesis 3.5): if two logs have the same term at an index, they also agree at all
// earlier indexes.
void ScriptedCluster::check_log_matching(const Core& one, const Core& other, std::string& violations) const {
  bool agreed = false;
  for (Index at = std::min(one.last_index(), other.last_index()); !at.is_none(); at = previous_index(at)) {
    const auto left = one.term_at(at);
    const auto right = other.term_at(at);
    if (!left || !right) {
      return;
    }
    if (agreed && *left != *right) {
      violations += fmt::format("BROKEN: logs do not match at {}\n", at.value());
    }
    agreed = agreed || *left == *right;
  }
}

std::string ScriptedCluster::check_invariants() {
  std::string violations;
  for (const auto& [name, node] : nodes_) {
    if (!node.core) {
      continue;
    }
    for (const std::string& rule : broken_invariants(*node.core)) {
      violations += "BROKEN at " + name + ": " + rule + "\n";
    }
    if (const auto previous = previous_cores_.find(name); previous != previous_cores_.end()) {
      for (const std::string& rule : broken_changes(previous->second, *node.core)) {
        violations += "BROKEN at " + name + ": " + rule + "\n";
      }
    }
    previous_cores_.insert_or_assign(name, *node.core);
    if (node.core->role() == Role::leader) {
      const auto [leader, is_new] = leaders_.emplace(node.core->term(), node.config.self);
      if (leader->second != node.config.self) {
        violations += "BROKEN: two leaders in one term\n";
      }
      for (const auto& [index, entry] : committed_) {
        if (!is_new || index < node.core->machine().log.compaction().index) {
          continue;
        }
        if (node.core->term_at(index) != entry.term) {
          violations += "BROKEN: a new leader lacks a committed entry\n";
        }
      }
    }
    for (const auto& [other_name, other] : nodes_) {
      if (other.core && name < other_name) {
        check_log_matching(*node.core, *other.core, violations);
      }
    }
  }
  return violations;
}

}  // namespace parley::raft::testing
