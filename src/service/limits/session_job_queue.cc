#include "service/limits/session_job_queue.h"

#include <utility>

#include "node/util/thread_name.h"

namespace parley::service {

// Throughout this file, jobs are destroyed only while the mutex is not held. Destroying a job can end an API
// call, which runs the callback that delivers the call's result. Under the mutex, that callback would
// deadlock if it used this queue.

void SessionJobQueue::Permit::continue_with(Job job) {
  const std::scoped_lock lock(queue_->mutex_);
  if (!queue_->is_stopping_) {
    queue_->jobs_.at(session_).push_front(std::move(job));
  }
}

SessionJobQueue::SessionJobQueue() : thread_([this] { run(); }) {}

SessionJobQueue::~SessionJobQueue() { stop(); }

void SessionJobQueue::submit(const chat::SessionHash& session, Job job) {
  const std::scoped_lock lock(mutex_);
  if (is_stopping_) {
    return;
  }
  const auto [entry, is_new] = jobs_.try_emplace(session);
  entry->second.push_back(std::move(job));
  is_idle_ = false;
  if (is_new) {
    ready_.push_back(session);
    wake_.notify_one();
  }
}

bool SessionJobQueue::has_jobs_of(const chat::SessionHash& session) {
  const std::scoped_lock lock(mutex_);
  return jobs_.contains(session);
}

void SessionJobQueue::stop() {
  std::map<chat::SessionHash, std::list<Job>> dropped;
  {
    const std::scoped_lock lock(mutex_);
    is_stopping_ = true;
    dropped.swap(jobs_);
  }
  wake_.notify_one();
  if (thread_.joinable()) {
    thread_.join();
  }
}

void SessionJobQueue::run() {
  node::set_thread_name("prepare");
  while (true) {
    std::unique_lock lock(mutex_);
    wake_.wait(lock, [this] { return is_stopping_ || !ready_.empty(); });
    if (is_stopping_) {
      return;
    }
    const chat::SessionHash session = ready_.front();
    ready_.pop_front();
    std::list<Job>& waiting = jobs_.at(session);
    Job job = std::move(waiting.front());
    waiting.pop_front();
    lock.unlock();
    job(std::make_shared<Permit>(shared_from_this(), session));
  }
}

void SessionJobQueue::release(const chat::SessionHash& session) {
  const std::scoped_lock lock(mutex_);
  if (is_stopping_) {
    return;
  }
  if (jobs_.at(session).empty()) {
    jobs_.erase(session);
    is_idle_ = jobs_.empty();
  } else {
    ready_.push_back(session);
    wake_.notify_one();
  }
}

}  // namespace parley::service
