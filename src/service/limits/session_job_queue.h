// SessionJobQueue runs the jobs that resolve a message's mentions before its write is proposed. It has a
// thread of its own. The jobs therefore do not delay the network thread, which also runs consensus. The jobs
// of one session run one after the other, in order of arrival, and sessions take turns. The queue needs no
// limit of its own, because the node limits the number of calls in progress. Thread-safe.
#pragma once

#include <atomic>
#include <condition_variable>
#include <deque>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <thread>

#include "chat/model/types.h"

namespace parley::service {

class SessionJobQueue : public std::enable_shared_from_this<SessionJobQueue> {
 public:
  class Permit;
  using PermitPtr = std::shared_ptr<Permit>;
  using Job = std::move_only_function<void(const PermitPtr&)>;

  // Each job receives a Permit when it starts. While that Permit exists, the later jobs of the same session
  // do not start. A job that waits for a callback can therefore delay those jobs, by keeping its Permit until
  // the callback runs.
  class Permit {
   public:
    Permit(std::shared_ptr<SessionJobQueue> queue, const chat::SessionHash& session)
        : queue_(std::move(queue)), session_(session) {}
    ~Permit() { queue_->release(session_); }
    Permit(const Permit&) = delete;
    Permit& operator=(const Permit&) = delete;

    // Makes `job` the session's next job. It runs after this permit is destroyed.
    void continue_with(Job job);

   private:
    std::shared_ptr<SessionJobQueue> queue_;
    const chat::SessionHash session_;
  };

  SessionJobQueue();
  ~SessionJobQueue();
  SessionJobQueue(const SessionJobQueue&) = delete;
  SessionJobQueue& operator=(const SessionJobQueue&) = delete;

  void submit(const chat::SessionHash& session, Job job);
  // Returns true if no job is waiting or holds a permit. Takes no lock.
  [[nodiscard]] bool is_idle() const { return is_idle_.load(std::memory_order_acquire); }
  [[nodiscard]] bool has_jobs_of(const chat::SessionHash& session);
  // Joins the thread. Waiting and future jobs are destroyed without running. The owner must call this before
  // it releases the queue.
  void stop();

 private:
  void run();
  void release(const chat::SessionHash& session);

  std::mutex mutex_;
  std::condition_variable wake_;
  // The waiting jobs of each session. A session has an entry in this map while the session waits for its turn
  // in `ready_`, or while one of the session's jobs holds a Permit (see above).
  std::map<chat::SessionHash, std::list<Job>> jobs_;
  std::deque<chat::SessionHash> ready_;
  bool is_stopping_ = false;
  std::atomic<bool> is_idle_ = true;
  std::thread thread_;
};

}  // namespace parley::service
