#include "tests/service/local_node.h"

#include <algorithm>
#include <chrono>
#include <set>
#include <utility>
#include <variant>

#include "base/ensure.h"
#include "base/hex.h"

namespace parley::test {
namespace {

base::ClusterId test_cluster() {
  base::ClusterId id;
  id.bytes.fill(7);
  return id;
}

template <class T>
T must(chat::StateResult<T> result) {
  if (!result) {
    base::stop_process(result.error().what);
  }
  if constexpr (!std::is_void_v<T>) {
    return *std::move(result);
  }
}

}  // namespace

class LocalNode::LocalSubscription : public node::Subscription {
 public:
  LocalSubscription(LocalNode& node, std::uint64_t id) : node_(node), id_(id) {}
  ~LocalSubscription() override { node_.drop_watcher(id_); }
  LocalSubscription(const LocalSubscription&) = delete;
  LocalSubscription& operator=(const LocalSubscription&) = delete;

 private:
  LocalNode& node_;
  const std::uint64_t id_;
};

LocalNode::LocalNode(const std::string& folder, bool bootstrapped)
    : state_path_(folder + "/state.db"), state_(must(chat::StateMachine::open({.path = state_path_}))) {
  if (bootstrapped) {
    must(state_->apply_bootstrap(base::Position(1), test_cluster(), std::string(32, 's')));
    must(state_->commit());
  }
}

LocalNode::~LocalNode() = default;

void LocalNode::write(chat::Command command, node::Deadline deadline, node::WriteCallback done) {
  const std::scoped_lock lock(mutex_);
  last_write_deadline_ = deadline;
  if (hold_) {
    held_.emplace_back([this, command = std::move(command), done = std::move(done)]() mutable {
      write_locked(command, std::move(done));
    });
    return;
  }
  write_locked(command, std::move(done));
}

void LocalNode::write_locked(const chat::Command& command, node::WriteCallback done) {
  if (refusal_) {
    done(std::unexpected(*refusal_));
    return;
  }
  if (auto before = std::exchange(before_next_write_, nullptr)) {
    before();
  }
  ++writes_;
  const auto position = state_->applied().next();
  const chat::Timestamp stamp{clock_ms_.load() + static_cast<std::int64_t>(position.value()),
                              server_time_unix_ms()};
  auto applied = must(state_->apply(position, stamp, chat::encode(command)));
  must(state_->commit());
  publish_events(applied.events);
  if (std::exchange(lose_next_reply_, false)) {
    done(std::unexpected(
        base::outcome_unknown(base::Code::unavailable, "LEADER_LOST", "The reply was lost.")));
  } else {
    done(std::move(applied.result));
  }
}

void LocalNode::read(node::ReadMode mode, node::Deadline, node::ReadCallback done) {
  const std::scoped_lock lock(mutex_);
  if (mode == node::ReadMode::linearizable) {
    ++linearizable_reads_;
    if (hold_) {
      held_.emplace_back(
          [this, mode, done = std::move(done)]() mutable { read_locked(mode, std::move(done)); });
      return;
    }
  }
  read_locked(mode, std::move(done));
}

void LocalNode::read_locked(node::ReadMode mode, node::ReadCallback done) {
  if (mode == node::ReadMode::stale && frozen_reader_) {
    done(frozen_reader_.get(), as_of());
    return;
  }
  auto reader = take_reader();
  must(reader->begin());
  done(reader.get(), as_of());
  reader->end();
  free_readers_.push_back(std::move(reader));
}

std::unique_ptr<chat::Reader> LocalNode::take_reader() {
  if (free_readers_.empty()) {
    return must(chat::Reader::open({.path = state_path_}));
  }
  auto reader = std::move(free_readers_.back());
  free_readers_.pop_back();
  return reader;
}

std::unique_ptr<node::Subscription> LocalNode::watch(const node::WatchStart& start,
                                                     std::shared_ptr<node::WatchSink> sink) {
  const std::scoped_lock lock(mutex_);
  const auto id = next_watcher_++;
  bool stays_open = true;
  if (!start.cluster_id.empty() && start.cluster_id != base::to_string(test_cluster())) {
    stays_open = sink->on_resync(base::Position(1));
  }
  stays_open = stays_open && sink->on_heartbeat(as_of().position, as_of(), true);
  if (stays_open && start.after) {
    auto reader = take_reader();
    must(reader->begin());
    const auto events = reader->account_events_after(start.account, *start.after, 1'000);
    reader->end();
    free_readers_.push_back(std::move(reader));
    base::ensure(events && *events, "a test resumes within the horizon");
    for (const auto& event : **events) {
      stays_open = stays_open && sink->on_event(event);
    }
  }
  if (stays_open) {
    watchers_.emplace(id, Watcher{start, std::move(sink)});
  }
  return std::make_unique<LocalSubscription>(*this, id);
}

void LocalNode::publish_events(const std::vector<chat::SharedEvent>& events) {
  for (const auto& event : events) {
    for (auto item = watchers_.begin(); item != watchers_.end();) {
      const auto& [start, sink] = item->second;
      if (!event->is_for(start.account)) {
        ++item;
        continue;
      }
      bool stays_open = true;
      if (const auto* ended = std::get_if<chat::SessionsEnded>(&event->payload)) {
        const bool all = ended->sessions.empty() && start.session != ended->kept;
        stays_open = !all && std::ranges::find(ended->sessions, start.session) == ended->sessions.end();
        if (!stays_open) {
          sink->on_end(base::refused(base::Code::unauthenticated, "SESSION_ENDED", "The session has ended."));
        }
      } else {
        stays_open = sink->on_event(event);
      }
      item = stays_open ? std::next(item) : watchers_.erase(item);
    }
  }
}

bool LocalNode::is_online(chat::AccountId account) const {
  const std::scoped_lock lock(mutex_);
  return std::ranges::any_of(watchers_,
                             [account](const auto& item) { return item.second.start.account == account; });
}

void LocalNode::publish_typing(const node::TypingNotice& notice) {
  const std::scoped_lock lock(mutex_);
  for (const auto& [id, watcher] : watchers_) {
    if (std::ranges::count(notice.recipients, watcher.start.account) > 0) {
      watcher.sink->on_typing(notice);
    }
  }
}

void LocalNode::heartbeat() {
  const std::scoped_lock lock(mutex_);
  std::erase_if(watchers_, [this](auto& item) {
    return !item.second.sink->on_heartbeat(as_of().position, as_of(), true);
  });
}

void LocalNode::drop_watcher(std::uint64_t id) {
  const std::scoped_lock lock(mutex_);
  watchers_.erase(id);
}

void LocalNode::call_leader(node::CallToLeader, node::ApiCallback done) {
  ++calls_to_leader_;
  done(std::unexpected(base::refused(base::NodeProblem::state_failed, "This node leads.")));
}

void LocalNode::set_api_handler(std::weak_ptr<node::ApiHandler> handler) {
  const std::scoped_lock lock(mutex_);
  api_handler_ = std::move(handler);
}

void LocalNode::run_admin_operation(node::AdminOperation operation, node::Deadline,
                                    node::AdminCallback done) {
  std::function<node::AdminOutcome(const node::AdminOperation&)> handler;
  {
    const std::scoped_lock lock(mutex_);
    handler = admin_handler_;
  }
  done(handler ? handler(operation) : node::AdminRefused{node::AdminRefusal::not_leader});
}

void LocalNode::set_admin_handler(std::function<node::AdminOutcome(const node::AdminOperation&)> handler) {
  const std::scoped_lock lock(mutex_);
  admin_handler_ = std::move(handler);
}

std::shared_ptr<node::ApiHandler> LocalNode::api_handler() const {
  const std::scoped_lock lock(mutex_);
  return api_handler_.lock();
}

node::NodeStatus LocalNode::status() const {
  const std::scoped_lock lock(mutex_);
  node::NodeStatus status;
  status.cluster_id = test_cluster();
  status.self = base::NodeId(1);
  status.is_leader = true;
  status.term = 1;
  status.leader = base::NodeId(1);
  status.commit_index = state_->applied().value();
  status.applied_index = state_->applied().value();
  status.nodes = {
      {.id = base::NodeId(1), .is_leader = true, .peer_address = "127.0.0.1:7701", .healthy = true}};
  status.writable = true;
  status.newest_common_command = chat::kNewestCommand;
  status.newest_common_command_of_seen = chat::kNewestCommand;
  status.acknowledged_writes = writes_;
  status.leader_changes = {
      {.term = 1, .leader = base::NodeId(1), .at_unix_ms = 1'700'000'000'000, .gap_ms = 12}};
  status.as_of = as_of();
  if (adjust_status_) {
    adjust_status_(status);
  }
  return status;
}

node::AsOf LocalNode::as_of() const { return {state_->applied(), 0, test_cluster()}; }

std::optional<chat::TokenKey> LocalNode::token_key() const {
  const std::scoped_lock lock(mutex_);
  return state_->token_key();
}

std::int64_t LocalNode::server_time_unix_ms() const {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return std::chrono::duration_cast<std::chrono::milliseconds>(now).count() + clock_ms_;
}

void LocalNode::lose_next_reply() {
  const std::scoped_lock lock(mutex_);
  lose_next_reply_ = true;
}

void LocalNode::refuse_writes(std::optional<base::Error> error) {
  const std::scoped_lock lock(mutex_);
  refusal_ = std::move(error);
}

void LocalNode::hold_requests(bool hold) {
  std::vector<std::move_only_function<void()>> released;
  {
    const std::scoped_lock lock(mutex_);
    hold_ = hold;
    if (!hold) {
      released.swap(held_);
    }
  }
  for (auto& task : released) {
    const std::scoped_lock lock(mutex_);
    task();
  }
}

void LocalNode::freeze_stale_reads(bool freeze) {
  const std::scoped_lock lock(mutex_);
  if (freeze) {
    frozen_reader_ = take_reader();
    must(frozen_reader_->begin());
  } else if (frozen_reader_) {
    frozen_reader_->end();
    free_readers_.push_back(std::move(frozen_reader_));
  }
}

void LocalNode::before_next_write(std::function<void()> action) {
  const std::scoped_lock lock(mutex_);
  before_next_write_ = std::move(action);
}

void LocalNode::adjust_status(std::function<void(node::NodeStatus&)> adjust) {
  const std::scoped_lock lock(mutex_);
  adjust_status_ = std::move(adjust);
}

std::size_t LocalNode::held_count() const {
  const std::scoped_lock lock(mutex_);
  return held_.size();
}

std::size_t LocalNode::watchers() const {
  const std::scoped_lock lock(mutex_);
  return watchers_.size();
}

std::size_t LocalNode::watching_connections() const {
  const std::scoped_lock lock(mutex_);
  std::set<std::uint64_t> ids;
  for (const auto& [id, watcher] : watchers_) {
    ids.insert(watcher.start.connection_id);
  }
  return ids.size();
}

}  // namespace parley::test
