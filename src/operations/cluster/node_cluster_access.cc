#include "operations/cluster/node_cluster_access.h"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <utility>

#include "chat/commands/request_digest.h"

namespace parley::operations {
namespace {

// Long enough to wait out an election.
constexpr std::chrono::seconds kRecordCallTimeout{10};

node::Deadline record_call_deadline() { return std::chrono::steady_clock::now() + kRecordCallTimeout; }

Record to_task_record(chat::ClusterRecord record) {
  return {.name = std::move(record.name), .value = std::move(record.value), .version = record.version};
}

}  // namespace

// Turns the node's callbacks into blocking calls that stop() can end.
class NodeClusterAccess::Waiter : public std::enable_shared_from_this<Waiter> {
 public:
  // Calls `begin` with a callback, and returns the value that the callback receives. If a stop ends the wait,
  // the error has the outcome `outcome_if_stopped`.
  template <class T>
  [[nodiscard]] base::Result<T> call(base::Outcome outcome_if_stopped, const auto& begin) {
    base::Error stopped = base::refused(base::NodeProblem::shutting_down, "This node is shutting down.");
    std::unique_lock lock(mutex_);
    if (is_stopped_) {
      return std::unexpected(std::move(stopped));
    }
    lock.unlock();
    const auto slot = std::make_shared<std::optional<base::Result<T>>>();
    begin([self = shared_from_this(), slot](base::Result<T> result) {
      const std::scoped_lock slot_lock(self->mutex_);
      slot->emplace(std::move(result));
      self->changed_.notify_all();
    });
    lock.lock();
    changed_.wait(lock, [&] { return is_stopped_ || slot->has_value(); });
    if (slot->has_value()) {
      return std::move(**slot);
    }
    stopped.outcome = outcome_if_stopped;
    return std::unexpected(std::move(stopped));
  }

  void stop() {
    const std::scoped_lock lock(mutex_);
    is_stopped_ = true;
    changed_.notify_all();
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  bool is_stopped_ = false;
};

NodeClusterAccess::NodeClusterAccess(node::ChatNode& node)
    : node_(node),
      waiter_(std::make_shared<Waiter>()),
      requests_(node.status().self, node.direct_channel()) {}

NodeClusterAccess::~NodeClusterAccess() { stop(); }

void NodeClusterAccess::start() { requests_.start(); }

void NodeClusterAccess::stop() {
  // End the blocking calls first. requests_.stop() waits for the handlers of direct requests, and a handler
  // may be blocked in reading or writing a cluster record.
  waiter_->stop();
  requests_.stop();
}

node::NodeStatus NodeClusterAccess::status() const { return node_.status(); }

// Returns the median of the voters' clocks, or this node's own time while that median is unknown. The median
// keeps one node with a wrong clock from renewing certificates or pruning backups at the wrong time.
std::int64_t NodeClusterAccess::now_unix_s() const { return node_.server_time_unix_ms() / 1000; }

base::Result<void> NodeClusterAccess::visit_state(node::ReadMode mode,
                                                  std::function<void(chat::Reader&)> visit) {
  return waiter_->call<void>(base::Outcome::refused, [&](const auto& done) {
    node_.read(
        mode, record_call_deadline(),
        [done, visit = std::move(visit)](base::Result<chat::Reader*> reader, const node::AsOf&) {
          if (!reader) {
            done(std::unexpected(reader.error()));
          } else if ((*reader)->cluster_id().is_none()) {
            // A joining node's state is still empty. Fail, so that a task does not conclude that no records
            // exist.
            done(std::unexpected(base::refused(base::Code::unavailable, "NOT_FOUNDED",
                                               "This node has not received the cluster's state yet.")));
          } else {
            visit(**reader);
            done(base::Result<void>());
          }
        });
  });
}

base::Result<Record> NodeClusterAccess::read(std::string_view name, node::ReadMode mode) {
  return query_state<Record>(mode,
                             [wanted = std::string(name)](chat::Reader& reader) -> base::Result<Record> {
                               auto found = reader.record(wanted);
                               if (!found) {
                                 return std::unexpected(found.error());
                               }
                               return *found ? to_task_record(std::move(**found)) : Record{.name = wanted};
                             });
}

base::Result<std::vector<Record>> NodeClusterAccess::list(std::string_view prefix, node::ReadMode mode) {
  using Records = std::vector<Record>;
  return query_state<Records>(mode,
                              [wanted = std::string(prefix)](chat::Reader& reader) -> base::Result<Records> {
                                auto found = reader.records(wanted);
                                if (!found) {
                                  return std::unexpected(found.error());
                                }
                                Records records;
                                for (chat::ClusterRecord& record : *found) {
                                  records.push_back(to_task_record(std::move(record)));
                                }
                                return records;
                              });
}

base::Result<base::NodeId> NodeClusterAccess::highest_node_id() {
  // Consult the state as well as the current members, so that the ids of removed nodes count too. The state
  // keeps the addresses that a node has announced even after the node's removal.
  const auto announced = query_state<std::vector<chat::NodeAddresses>>(
      node::ReadMode::linearizable, [](chat::Reader& reader) { return reader.nodes(); });
  if (!announced) {
    return std::unexpected(announced.error());
  }
  const node::NodeStatus current = node_.status();
  base::NodeId highest = current.self;
  for (const chat::NodeAddresses& addresses : *announced) {
    highest = std::max(highest, addresses.node);
  }
  for (const node::MemberStatus& member : current.nodes) {
    highest = std::max(highest, member.id);
  }
  return highest;
}

// Fails unless all members support cluster records, because a WriteRecord command in the log would stop a
// member of an older release (rule 19). Either of these facts proves the support:
// - Every other member has sent this node a Hello that reports support for WriteRecord.
// - The state's format includes cluster records. A state reaches a format only after all members have
//   reported support for that format. This proof works even if a member is unreachable and has sent no Hello.
base::Result<void> NodeClusterAccess::check_records_supported() {
  constexpr chat::StateFormat kNeeded = chat::WriteRecord::kSinceFormat;
  if (node_.status().newest_common_command >= chat::newest_command_of(kNeeded)) {
    return {};
  }
  const auto format = query_state<chat::StateFormat>(node::ReadMode::linearizable,
                                                     [](chat::Reader& reader) { return reader.format(); });
  if (!format) {
    return std::unexpected(format.error());
  }
  if (*format < kNeeded) {
    return std::unexpected(base::refused(base::Code::failed_precondition, "UPGRADE_UNFINISHED",
                                         "This feature becomes available once every node runs this release. "
                                         "Upgrade, start or remove the remaining nodes."));
  }
  return {};
}

base::Result<chat::CommandResult> NodeClusterAccess::propose(const Record& record,
                                                             std::int64_t request_unix_ms) {
  std::array<std::uint8_t, 10> random{};
  randombytes_buf(random.data(), random.size());
  chat::WriteRecord command{.request = {.id = base::make_request_id(request_unix_ms, random)},
                            .name = record.name,
                            .value = record.value,
                            .expected_version = record.version};
  command.request.content_digest = chat::content_digest(command);
  return waiter_->call<chat::CommandResult>(base::Outcome::unknown, [&](const auto& done) {
    node_.write(std::move(command), record_call_deadline(), done);
  });
}

base::Result<base::Position> NodeClusterAccess::write(const Record& record) {
  if (const auto supported = check_records_supported(); !supported) {
    return std::unexpected(supported.error());
  }
  auto result = propose(record, node_.server_time_unix_ms());
  // A request id contains the time of its creation. After a clock has jumped, the state machine may refuse
  // the id as too old or too new. The refusal includes a time that the state machine accepts, so retry with a
  // new id that contains this time. The write cannot take effect twice, because it is a compare-and-set on
  // the record's version.
  const bool is_forgotten = result && result->verdict == chat::Verdict::request_id_forgotten;
  if (is_forgotten || (result && result->verdict == chat::Verdict::request_id_ahead)) {
    const base::Error first_error = chat::to_error(*result);
    result = propose(record, result->server_time_unix_ms);
    if (is_forgotten && (!result || result->verdict != chat::Verdict::done)) {
      // A forgotten request id leaves the first attempt's outcome unknown. That attempt may have taken
      // effect, so the failure of the retry must not be reported as a refusal.
      return std::unexpected(first_error);
    }
  }
  if (!result) {
    return std::unexpected(result.error());
  }
  if (result->verdict != chat::Verdict::done) {
    return std::unexpected(chat::to_error(*result));
  }
  return result->position;
}

base::Result<std::string> NodeClusterAccess::ask(base::NodeId to, std::string_view topic, std::string request,
                                                 std::chrono::milliseconds timeout) {
  return requests_.ask(to, topic, std::move(request), timeout);
}

void NodeClusterAccess::set_handler(std::string topic, PeerRequestHandler handler) {
  requests_.set_handler(std::move(topic), std::move(handler));
}

}  // namespace parley::operations
