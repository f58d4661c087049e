// SessionCache maps sessions to their accounts. A session's account never changes, so entries need no
// invalidation. An entry does not prove that the session still exists: the state machine checks that for each
// write, and each read checks it in its read snapshot (rule 4). Thread-safe. Internal to src/service.
#pragma once

#include <cstddef>
#include <cstring>
#include <mutex>
#include <optional>
#include <unordered_map>
#include <utility>

#include "chat/model/types.h"

namespace parley::service {

struct SessionHasher {
  std::size_t operator()(const chat::SessionHash& session) const noexcept {
    std::size_t first = 0;  // The key is already a hash, so its first bytes are enough.
    std::memcpy(&first, session.bytes.data(), sizeof(first));
    return first;
  }
};

class SessionCache {
 public:
  explicit SessionCache(std::size_t max_sessions) : max_per_generation_(max_sessions / 2 + 1) {}

  [[nodiscard]] std::optional<chat::AccountId> find(const chat::SessionHash& session) {
    const std::scoped_lock lock(mutex_);
    if (const auto found = young_.find(session); found != young_.end()) {
      return found->second;
    }
    const auto found = old_.find(session);
    if (found == old_.end()) {
      return std::nullopt;
    }
    const auto account = found->second;
    insert(session, account);
    return account;
  }

  void add(const chat::SessionHash& session, chat::AccountId account) {
    const std::scoped_lock lock(mutex_);
    insert(session, account);
  }

 private:
  using Generation = std::unordered_map<chat::SessionHash, chat::AccountId, SessionHasher>;

  // Approximates LRU eviction with two generations. When the young generation is full, it replaces the old
  // one. That evicts the sessions that were not used while the young generation was filling.
  void insert(const chat::SessionHash& session, chat::AccountId account) {
    if (young_.size() >= max_per_generation_) {
      old_ = std::exchange(young_, {});
    }
    young_.insert_or_assign(session, account);
  }

  const std::size_t max_per_generation_;
  std::mutex mutex_;
  Generation young_;
  Generation old_;
};

}  // namespace parley::service
