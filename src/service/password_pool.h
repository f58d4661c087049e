// PasswordPool computes argon2id hashes on a few dedicated threads. Each job has a *suspicion*: a score that
// grows with the number of waiting jobs from its client's network and, for a verification, with that
// network's recent failed logins. The pool runs the job with the lowest suspicion first, so that a
// password-guessing attack mostly delays the attacker. The queue is bounded: when it overflows, the job with
// the highest suspicion is refused at once (P6).
//
// Thread-safe. Callbacks normally run on the pool's threads. If the queue overflows or a job arrives after
// stop(), the refused job's callback runs inside hash() or verify(). In an overflow, the refused job may
// belong to another caller. Internal to src/service.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/error.h"
#include "node/api/chat_node.h"
#include "service/service.h"

namespace parley::service {

// The client for which a job runs. It determines the job's priority.
struct Requester {
  std::string network;
  // The job's starting score. The pool adds one for each waiting job from the same network, and runs the job
  // with the lowest total first. For verify(), the caller derives this value from the network's recent failed
  // logins.
  std::size_t suspicion = 1;
  bool operator==(const Requester&) const = default;
};

class PasswordPool {
 public:
  PasswordPool(const PasswordCost& cost, std::size_t threads, std::size_t max_waiting);
  ~PasswordPool();
  PasswordPool(const PasswordPool&) = delete;
  PasswordPool& operator=(const PasswordPool&) = delete;

  using HashCallback = std::move_only_function<void(base::Result<std::string>)>;
  using VerifyCallback = std::move_only_function<void(base::Result<bool>)>;

  // Hashes `password`, and passes the result to `done` in libsodium's argon2id string format.
  void hash(std::string password, Requester requester, node::Deadline deadline, HashCallback done);
  // Checks whether `password` matches `hash`. Pass an empty `hash` for an account that does not exist or has
  // no password. That check always fails but takes the usual time, so timing does not reveal which accounts
  // exist.
  void verify(std::string hash, std::string password, Requester requester, node::Deadline deadline,
              VerifyCallback done);

  // Fails all waiting and future jobs with UNAVAILABLE, and joins the threads.
  void stop();

 private:
  struct Job {
    std::string hash;  // Used only for a verification.
    std::string password;
    Requester requester;
    node::Deadline deadline;
    HashCallback on_hashed;  // Exactly one of the two callbacks is set.
    VerifyCallback on_verified;
  };
  void submit(Job job);
  // Blocks until a job is available. Returns nullopt once the pool is stopped and the queue is empty.
  [[nodiscard]] std::optional<Job> wait_for_job();
  enum class Suspicion : bool { least, most };
  // Removes the job with the lowest or the highest suspicion from the queue. The jobs of one requester run in
  // order of arrival. The caller must hold mutex_.
  [[nodiscard]] Job take_job(Suspicion which);
  void run();
  void run_job(Job& job);

  const PasswordCost cost_;
  std::string dummy_hash_;  // The hash of a random password. It stands in for a missing account's hash.
  const std::size_t max_waiting_;
  std::mutex mutex_;
  std::condition_variable has_job_;
  std::vector<Job> jobs_;                       // Guarded by mutex_.
  std::atomic<std::int64_t> last_job_ms_{100};  // The latest job's duration, for estimating retry_after_ms.
  std::atomic<bool> stopping_{false};
  std::vector<std::thread> threads_;
};

}  // namespace parley::service
