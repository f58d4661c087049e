// FairQueue shares one thread's time evenly among clients (start-time fair queueing). The jobs of one client
// run in order. Among clients, the one that has recently used the least time runs next, so a client with
// cheap jobs does not wait behind another client's backlog. The owner provides the locking.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <optional>
#include <queue>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/strong_id.h"

namespace parley::gateway {

// Identifies one connection. The queue shares the thread's time evenly among these ids.
using ClientId = base::StrongId<struct ClientIdTag>;

template <class Job>
class FairQueue {
 public:
  [[nodiscard]] bool empty() const { return ready_.empty(); }

  void push(ClientId id, Job job) {
    if (clients_.size() >= sweep_at_size_) {
      forget_idle_clients();
    }
    Client& client = clients_[id];
    client.jobs.push_back(std::move(job));
    if (client.jobs.size() == 1 && id != running_) {
      client.virtual_time = std::max(client.virtual_time, virtual_time_);
      ready_.emplace(client.virtual_time, next_ticket_++, id);
    }
  }

  // Returns the next job, if any. The caller must call finish() before it takes another.
  [[nodiscard]] std::optional<Job> take() {
    if (ready_.empty()) {
      return std::nullopt;
    }
    running_ = std::get<ClientId>(ready_.top());
    ready_.pop();
    Client& client = clients_.at(running_);
    virtual_time_ = std::max(virtual_time_, client.virtual_time);
    std::optional<Job> job(std::move(client.jobs.front()));
    client.jobs.pop_front();
    return job;
  }

  // Returns true if more jobs are queued for the client whose job take() returned last.
  [[nodiscard]] bool has_jobs_of_running_client() const { return !clients_.at(running_).jobs.empty(); }

  // Charges the time that the last job took to its client.
  void finish(std::chrono::nanoseconds elapsed) {
    const ClientId id = std::exchange(running_, ClientId());
    Client& client = clients_.at(id);
    client.virtual_time += elapsed;
    // Advance the queue's own virtual time, at which new clients start, by the job's duration divided by the
    // number of active clients. If it stood still, an endless series of new clients would always rank ahead
    // of a client that has used some time, and starve it.
    virtual_time_ += elapsed / static_cast<std::int64_t>(ready_.size() + 1);
    if (!client.jobs.empty()) {
      ready_.emplace(client.virtual_time, next_ticket_++, id);
    }
  }

 private:
  static constexpr std::size_t kSmallestSweepSize = 256;

  struct Client {
    std::list<Job> jobs;
    // Grows by the thread time of each of this client's jobs. When an idle client gets a job, the value is
    // raised to at least the queue's virtual time. The client with the lowest value runs next.
    std::chrono::nanoseconds virtual_time{0};
  };
  // An entry in the queue of clients that have a job to run; the smallest entry runs next. It holds the
  // client's virtual time, a sequence number that orders equal times by arrival, and the client's id.
  using Ready = std::tuple<std::chrono::nanoseconds, std::uint64_t, ClientId>;

  void forget_idle_clients() {
    std::erase_if(clients_, [this](const auto& item) {
      return item.first != running_ && item.second.jobs.empty() && item.second.virtual_time <= virtual_time_;
    });
    sweep_at_size_ = std::max(kSmallestSweepSize, 2 * clients_.size());
  }

  std::unordered_map<ClientId, Client> clients_;
  std::priority_queue<Ready, std::vector<Ready>, std::greater<>> ready_;
  ClientId running_;
  // The thread time that a client would have used by now if it had always had a job waiting. When an idle
  // client submits a job, its own virtual time is raised to at least this value, so that it cannot save up
  // credit while idle.
  std::chrono::nanoseconds virtual_time_{0};
  std::uint64_t next_ticket_ = 0;
  std::size_t sweep_at_size_ = kSmallestSweepSize;
};

}  // namespace parley::gateway
