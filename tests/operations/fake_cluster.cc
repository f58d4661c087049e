#include "tests/operations/fake_cluster.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/ensure.h"
#include "chat/model/cluster_record.h"

namespace parley::operations {
namespace {

constexpr std::size_t kMaxFakeRequestBytes = 64 * 1024;

std::unexpected<base::Error> fake_refusal(base::Code code, std::string_view reason) {
  return std::unexpected(base::refused(code, std::string(reason), "The fake cluster refused the call."));
}

std::unexpected<base::Error> fake_timeout() {
  return std::unexpected(
      base::outcome_unknown(base::Code::deadline_exceeded, "DEADLINE", "The fake cluster did not respond."));
}

}  // namespace

class FakeCluster::Node final : public ClusterAccess {
 public:
  Node(FakeCluster& cluster, base::NodeId id) : cluster_(cluster), id_(id) {}

  [[nodiscard]] node::NodeStatus status() const override {
    std::unique_lock lock(cluster_.mutex_);
    const bool is_writable = cluster_.check_access(*this, node::ReadMode::linearizable).has_value();
    const base::NodeId leader = is_alive ? cluster_.leader_ : base::NodeId();
    node::NodeStatus status{
        .cluster_id = cluster_.cluster_id_,
        .self = id_,
        .is_leader = leader == id_,
        .term = cluster_.term_,
        .leader = leader,
        .commit_index = cluster_.position_.value(),
        .applied_index = cluster_.position_.value(),
        .writable = is_writable,
        .newest_common_command = chat::kNewestCommand,
        .as_of = {.position = cluster_.position_, .age_ms = 0, .cluster_id = cluster_.cluster_id_},
        .is_removed = !is_member};
    for (const auto& [id, other] : cluster_.nodes_) {
      if (!other->is_member) {
        continue;
      }
      const std::string host = "node" + std::to_string(id.value()) + ".invalid";
      status.nodes.push_back({.id = id,
                              .is_leader = id == leader,
                              .peer_address = host + ":7100",
                              .client_address = host + ":7000",
                              .http_address = host + ":443",
                              .match_index = cluster_.position_.value(),
                              .last_contact_ms = other->is_alive ? 0U : 60'000U,
                              .healthy = other->is_alive,
                              .incarnation = base::Incarnation(id.value())});
      if (other->is_older_release) {
        status.newest_common_command = chat::newest_command_of(chat::StateFormat::v4_rule_changes);
      }
    }
    status.newest_common_command_of_seen = status.newest_common_command;
    const auto edit = cluster_.edit_status_;
    lock.unlock();
    if (edit) {
      edit(status);
    }
    return status;
  }

  [[nodiscard]] std::int64_t now_unix_s() const override { return cluster_.now_unix_s(); }

  [[nodiscard]] base::Result<Record> read(std::string_view name, node::ReadMode mode) override {
    const auto records = list(name, mode);
    if (!records) {
      return std::unexpected(records.error());
    }
    return !records->empty() && records->front().name == name ? records->front()
                                                              : Record{.name = std::string(name)};
  }

  [[nodiscard]] base::Result<std::vector<Record>> list(std::string_view prefix,
                                                       node::ReadMode mode) override {
    const std::scoped_lock lock(cluster_.mutex_);
    if (const auto allowed = cluster_.check_access(*this, mode); !allowed) {
      return std::unexpected(allowed.error());
    }
    std::vector<Record> found;
    for (const auto& [name, record] : frozen&& mode == node::ReadMode::stale ? *frozen : cluster_.records_) {
      if (name.starts_with(prefix)) {
        found.push_back(record);
      }
    }
    return found;
  }

  [[nodiscard]] base::Result<base::Position> write(const Record& record) override {
    if (!chat::is_valid_record_name(record.name) || record.value.size() > chat::kMaxRecordValueBytes) {
      return fake_refusal(base::Code::invalid_argument, "INVALID_RECORD");
    }
    std::unique_lock lock(cluster_.mutex_);
    if (const auto allowed = cluster_.check_access(*this, node::ReadMode::linearizable); !allowed) {
      return std::unexpected(allowed.error());
    }
    if (std::ranges::any_of(cluster_.nodes_, [](const auto& other) {
          return other.second->is_member && other.second->is_older_release;
        })) {
      return fake_refusal(base::Code::failed_precondition, "UPGRADE_UNFINISHED");
    }
    WriteFault fault = WriteFault::none;
    if (cluster_.faults_left_ > 0) {
      --cluster_.faults_left_;
      fault = cluster_.next_fault_;
    } else if (const auto hook = cluster_.on_write_) {
      lock.unlock();
      fault = hook(id_, record);
      lock.lock();
    }
    if (fault == WriteFault::refused) {
      return fake_refusal(base::Code::unavailable, "NO_LEADER");
    }
    if (fault == WriteFault::unknown_lost) {
      return fake_timeout();
    }
    const auto written = cluster_.compare_and_set(record);
    return fault == WriteFault::unknown_applied ? fake_timeout() : written;
  }

  [[nodiscard]] base::Result<base::NodeId> highest_node_id() override {
    const std::scoped_lock lock(cluster_.mutex_);
    if (const auto allowed = cluster_.check_access(*this, node::ReadMode::linearizable); !allowed) {
      return std::unexpected(allowed.error());
    }
    return cluster_.nodes_.rbegin()->first;
  }

  [[nodiscard]] base::Result<std::string> ask(base::NodeId to, std::string_view topic, std::string request,
                                              std::chrono::milliseconds /*timeout*/) override {
    if (request.size() > kMaxFakeRequestBytes) {
      return fake_refusal(base::Code::invalid_argument, "REQUEST_TOO_LARGE");
    }
    std::unique_lock lock(cluster_.mutex_);
    const auto hook = cluster_.on_ask_;
    lock.unlock();
    if (hook && !hook(id_, to, topic)) {
      return fake_timeout();
    }
    lock.lock();
    const auto found = cluster_.nodes_.find(to);
    if (found == cluster_.nodes_.end() || !found->second->is_member) {
      return fake_refusal(base::Code::not_found, "NOT_MEMBER");
    }
    const Node& target = *found->second;
    if (!is_alive || !is_member || !target.is_alive) {
      return fake_refusal(base::Code::unavailable, "NOT_REACHED");
    }
    const auto entry = target.handlers_.find(topic);
    if (target.is_older_release || entry == target.handlers_.end()) {
      return fake_refusal(base::Code::unimplemented,
                          target.is_older_release ? "OLDER_RELEASE" : "NO_HANDLER");
    }
    const PeerRequestHandler handler = entry->second;
    lock.unlock();
    auto response = handler(id_, request);
    if (response && response->size() > kMaxFakeRequestBytes) {
      return fake_refusal(base::Code::internal, "RESPONSE_TOO_LARGE");
    }
    return response;
  }

  void set_handler(std::string topic, PeerRequestHandler handler) override {
    const std::scoped_lock lock(cluster_.mutex_);
    handlers_.insert_or_assign(std::move(topic), std::move(handler));
  }

  // The cluster's lock protects these members.
  bool is_alive = true;
  bool is_member = true;
  bool is_older_release = false;
  std::optional<Records> frozen;

 private:
  FakeCluster& cluster_;
  const base::NodeId id_;
  std::map<std::string, PeerRequestHandler, std::less<>> handlers_;
};

FakeCluster::FakeCluster(std::uint32_t size) {
  for (std::uint32_t id = 1; id <= size; ++id) {
    add_member(id);
  }
}

FakeCluster::~FakeCluster() = default;

FakeCluster::Node& FakeCluster::find_node(base::NodeId id) const {
  const auto found = nodes_.find(id);
  base::ensure(found != nodes_.end(), "the fake cluster has no node with this id");
  return *found->second;
}

base::Result<void> FakeCluster::check_access(const Node& node, node::ReadMode mode) const {
  if (!node.is_alive || !node.is_member) {
    return std::unexpected(base::refused(base::NodeProblem::shutting_down, "This node is shutting down."));
  }
  int alive_minus_dead = 0;
  for (const auto& [id, other] : nodes_) {
    if (other->is_member) {
      alive_minus_dead += other->is_alive ? 1 : -1;
    }
  }
  const bool has_leader = !leader_.is_none() && find_node(leader_).is_alive && alive_minus_dead > 0;
  if (mode == node::ReadMode::linearizable && !has_leader) {
    return std::unexpected(base::refused(base::NodeProblem::no_leader, "The cluster has no leader."));
  }
  return {};
}

base::Result<base::Position> FakeCluster::compare_and_set(const Record& record) {
  position_ = position_.next();
  const auto found = records_.find(record.name);
  if (record.version != (found == records_.end() ? base::Position() : found->second.version)) {
    return fake_refusal(base::Code::aborted, kRecordChanged);
  }
  if (found == records_.end() && std::cmp_greater_equal(records_.size(), chat::kMaxRecords)) {
    return fake_refusal(base::Code::resource_exhausted, "TOO_MANY_RECORDS");
  }
  writes_.push_back({.name = record.name, .value = record.value, .version = position_});
  records_[record.name] = writes_.back();
  return position_;
}

ClusterAccess& FakeCluster::node(std::uint32_t id) {
  const std::scoped_lock lock(mutex_);
  return find_node(base::NodeId(id));
}

void FakeCluster::set_leader(std::uint32_t id) {
  const std::scoped_lock lock(mutex_);
  leader_ = base::NodeId(id);
  ++term_;
}

void FakeCluster::kill(std::uint32_t id) {
  const std::scoped_lock lock(mutex_);
  find_node(base::NodeId(id)).is_alive = false;
  if (leader_.value() == id) {
    leader_ = {};
  }
}

void FakeCluster::revive(std::uint32_t id) {
  const std::scoped_lock lock(mutex_);
  find_node(base::NodeId(id)).is_alive = true;
}

void FakeCluster::add_member(std::uint32_t id) {
  const std::scoped_lock lock(mutex_);
  const auto added = nodes_.try_emplace(base::NodeId(id), std::make_unique<Node>(*this, base::NodeId(id)));
  added.first->second->is_member = true;
}

void FakeCluster::remove_member(std::uint32_t id) {
  const std::scoped_lock lock(mutex_);
  find_node(base::NodeId(id)).is_member = false;
  if (leader_.value() == id) {
    leader_ = {};
  }
}

void FakeCluster::set_older_release(std::uint32_t id, bool is_older) {
  const std::scoped_lock lock(mutex_);
  find_node(base::NodeId(id)).is_older_release = is_older;
}

void FakeCluster::freeze_stale_reads(std::uint32_t id, bool is_frozen) {
  const std::scoped_lock lock(mutex_);
  find_node(base::NodeId(id)).frozen = is_frozen ? std::optional(records_) : std::nullopt;
}

void FakeCluster::edit_status(std::function<void(node::NodeStatus&)> edit) {
  const std::scoped_lock lock(mutex_);
  edit_status_ = std::move(edit);
}

void FakeCluster::restore() {
  put(std::string(chat::kRehearsalRecord), "1");
  const std::scoped_lock lock(mutex_);
  ++cluster_id_.bytes.front();
}

std::int64_t FakeCluster::now_unix_s() const {
  const std::scoped_lock lock(mutex_);
  return now_unix_s_;
}

void FakeCluster::set_time(std::int64_t unix_s) {
  const std::scoped_lock lock(mutex_);
  now_unix_s_ = unix_s;
}

void FakeCluster::advance(std::chrono::seconds duration) {
  const std::scoped_lock lock(mutex_);
  now_unix_s_ += duration.count();
}

void FakeCluster::fail_next_writes(WriteFault fault, int count) {
  const std::scoped_lock lock(mutex_);
  next_fault_ = fault;
  faults_left_ = count;
}

void FakeCluster::on_write(std::function<WriteFault(base::NodeId, const Record&)> hook) {
  const std::scoped_lock lock(mutex_);
  on_write_ = std::move(hook);
}

void FakeCluster::on_ask(std::function<bool(base::NodeId, base::NodeId, std::string_view)> hook) {
  const std::scoped_lock lock(mutex_);
  on_ask_ = std::move(hook);
}

Record FakeCluster::record(std::string_view name) const {
  const std::scoped_lock lock(mutex_);
  const auto found = records_.find(name);
  return found == records_.end() ? Record{.name = std::string(name)} : found->second;
}

void FakeCluster::put(const std::string& name, std::string value) {
  const std::scoped_lock lock(mutex_);
  position_ = position_.next();
  records_[name] = {.name = name, .value = std::move(value), .version = position_};
}

std::vector<Record> FakeCluster::writes() const {
  const std::scoped_lock lock(mutex_);
  return writes_;
}

}  // namespace parley::operations
