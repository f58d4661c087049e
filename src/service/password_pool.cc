#include "service/password_pool.h"

#include <sodium.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <cstdio>
#include <map>
#include <optional>
#include <ranges>
#include <string_view>
#include <utility>

#include "base/base64.h"
#include "base/ensure.h"

namespace parley::service {
namespace {

// Returns the hash in libsodium's string format, or an empty string if there is not enough memory.
std::string argon2id(std::string_view password, const PasswordCost& cost) {
  std::array<char, crypto_pwhash_STRBYTES> text{};
  const int failed = crypto_pwhash_str_alg(text.data(), password.data(), password.size(), cost.passes,
                                           cost.memory_size_bytes, crypto_pwhash_ALG_ARGON2ID13);
  return failed == 0 ? std::string(text.data()) : std::string();
}

// The length of the HASH part below, after base64 decoding. libsodium has no public constant for it.
constexpr std::size_t kArgon2Output_bytes = 32;

// The parts of a hash in libsodium's format, "$argon2id$v=19$m=65536,t=2,p=1$SALT$HASH".
struct Argon2id {
  PasswordCost cost;
  std::array<unsigned char, crypto_pwhash_SALTBYTES> salt{};
  std::array<unsigned char, kArgon2Output_bytes> hash{};
};

std::optional<Argon2id> parse_argon2id(const std::string& text) {
  Argon2id parts;
  unsigned long long memory_kib = 0;
  unsigned long long passes = 0;
  int end = 0;
  // sscanf() does not report a number that is too large, but stores the type's maximum instead.
  // NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): crypto_pwhash() rejects that maximum
  if (std::sscanf(text.c_str(), "$argon2id$v=19$m=%llu,t=%llu,p=1$%n", &memory_kib, &passes, &end) != 2 ||
      end == 0) {
    return std::nullopt;
  }
  const std::string_view rest = std::string_view(text).substr(static_cast<std::size_t>(end));
  const std::size_t split = rest.find('$');
  constexpr auto kVariant = base::Base64Variant::standard_unpadded;
  if (split == std::string_view::npos ||
      !base::from_base64_into(parts.salt, rest.substr(0, split), kVariant) ||
      !base::from_base64_into(parts.hash, rest.substr(split + 1), kVariant)) {
    return std::nullopt;
  }
  parts.cost = {.passes = passes, .memory_size_bytes = static_cast<std::size_t>(memory_kib) * 1024};
  return parts;
}

// Returns whether `password` matches the hash in `text`, or nullopt if there is not enough memory to check.
// The hash is recomputed and compared here, because crypto_pwhash_str_verify() reports a mismatch and a
// failed allocation with the same result and errno.
std::optional<bool> password_matches(const std::string& text, std::string_view password) {
  const auto parts = parse_argon2id(text);
  if (!parts) {
    return false;
  }
  std::array<unsigned char, kArgon2Output_bytes> computed{};
  if (crypto_pwhash(computed.data(), computed.size(), password.data(), password.size(), parts->salt.data(),
                    parts->cost.passes, parts->cost.memory_size_bytes, crypto_pwhash_ALG_ARGON2ID13) != 0) {
    return std::nullopt;
  }
  return sodium_memcmp(computed.data(), parts->hash.data(), computed.size()) == 0;
}

base::Error out_of_memory_error() {
  return base::refused(base::Code::resource_exhausted, "OUT_OF_MEMORY",
                       "This node is out of memory; try again, or use another node.");
}

base::Error pool_stopped_error() {
  return base::refused(base::NodeProblem::shutting_down, "This node is shutting down; try another node.");
}

}  // namespace

PasswordPool::PasswordPool(const PasswordCost& cost, std::size_t threads, std::size_t max_waiting)
    : cost_(cost), max_waiting_(max_waiting) {
  base::ensure(sodium_init() >= 0, "libsodium failed to initialize");
  std::array<char, 32> random{};
  randombytes_buf(random.data(), random.size());
  dummy_hash_ = argon2id({random.data(), random.size()}, cost_);
  base::ensure(!dummy_hash_.empty(), "not enough memory to hash a password at startup");
  for (std::size_t i = 0; i < std::max<std::size_t>(threads, 1); ++i) {
    threads_.emplace_back([this] { run(); });
  }
}

PasswordPool::~PasswordPool() { stop(); }

void PasswordPool::stop() {
  {
    const std::scoped_lock lock(mutex_);
    stopping_ = true;
  }
  has_job_.notify_all();
  for (auto& thread : threads_) {
    if (thread.joinable()) {
      thread.join();
    }
  }
}

void PasswordPool::hash(std::string password, Requester requester, node::Deadline deadline,
                        HashCallback done) {
  submit(Job{{}, std::move(password), std::move(requester), deadline, std::move(done), {}});
}

void PasswordPool::verify(std::string hash, std::string password, Requester requester,
                          node::Deadline deadline, VerifyCallback done) {
  submit(Job{std::move(hash), std::move(password), std::move(requester), deadline, {}, std::move(done)});
}

void PasswordPool::submit(Job job) {
  if (const std::scoped_lock lock(mutex_); !stopping_) {
    jobs_.push_back(std::move(job));
    if (jobs_.size() <= max_waiting_) {
      has_job_.notify_one();
      return;
    }
    job = take_job(Suspicion::most);
  }
  base::Error error = pool_stopped_error();
  if (!stopping_) {
    error = base::refused(base::Code::resource_exhausted, "TOO_MANY_PASSWORDS",
                          "This node is handling too many logins; try again.");
    const auto wait_ms =
        last_job_ms_ * static_cast<std::int64_t>(max_waiting_) / static_cast<std::int64_t>(threads_.size());
    error.retry_after_ms = static_cast<std::uint32_t>(std::clamp<std::int64_t>(wait_ms / 2, 50, 10'000));
  }
  if (job.on_hashed) {
    job.on_hashed(std::unexpected(std::move(error)));
  } else {
    job.on_verified(std::unexpected(std::move(error)));
  }
}

PasswordPool::Job PasswordPool::take_job(Suspicion which) {
  std::map<std::string_view, std::size_t> waiting;
  for (const Job& job : jobs_) {
    ++waiting[job.requester.network];
  }
  const auto rank = [&waiting](const Job& job) {
    return job.requester.suspicion + waiting[job.requester.network];
  };
  auto newest_first = std::views::reverse(jobs_);
  // Among requesters with equal rank, the requester that has the newest job goes first. An attacker's network
  // that has no failed logins yet ranks the same as a real user's network. If ties were broken by order of
  // arrival, the user would wait behind a whole burst of jobs from such networks.
  const auto chosen =
      which == Suspicion::least
          ? std::ranges::find(jobs_, std::ranges::min_element(newest_first, {}, rank)->requester,
                              &Job::requester)
          : std::prev(std::ranges::max_element(newest_first, {}, rank).base());
  Job job = std::move(*chosen);
  jobs_.erase(chosen);
  return job;
}

std::optional<PasswordPool::Job> PasswordPool::wait_for_job() {
  std::unique_lock lock(mutex_);
  has_job_.wait(lock, [this] { return stopping_ || !jobs_.empty(); });
  return jobs_.empty() ? std::nullopt : std::optional(take_job(Suspicion::least));
}

void PasswordPool::run() {
  while (auto job = wait_for_job()) {
    run_job(*job);
    sodium_memzero(job->password.data(), job->password.size());
  }
}

void PasswordPool::run_job(Job& job) {
  const auto begin = std::chrono::steady_clock::now();
  std::optional<base::Error> failed;
  if (stopping_) {
    failed = pool_stopped_error();
  } else if (begin >= job.deadline) {
    failed = base::refused(base::Code::deadline_exceeded, "DEADLINE_EXCEEDED",
                           "This node was too busy to check the password in time; try again.");
  }
  if (job.on_verified) {
    if (failed) {
      job.on_verified(std::unexpected(*std::move(failed)));
      return;
    }
    const std::string& hash = job.hash.empty() ? dummy_hash_ : job.hash;
    const auto is_match = password_matches(hash, job.password);
    job.on_verified(is_match ? base::Result<bool>(*is_match && !job.hash.empty())
                             : std::unexpected(out_of_memory_error()));
  } else {
    std::string hash = failed ? std::string() : argon2id(job.password, cost_);
    if (!failed && hash.empty()) {
      failed = out_of_memory_error();
    }
    job.on_hashed(failed ? base::Result<std::string>(std::unexpected(*std::move(failed))) : std::move(hash));
  }
  const auto elapsed =
      std::chrono::duration_cast<std::chrono::milliseconds>(std::chrono::steady_clock::now() - begin);
  last_job_ms_ = std::max<std::int64_t>(elapsed.count(), 1);
}

}  // namespace parley::service
