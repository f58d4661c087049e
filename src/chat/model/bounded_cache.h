// BoundedCache is an approximate LRU cache of at most 2 × `limit` entries. Private to src/chat. Not
// thread-safe.
//
// New and recently used entries are in the young generation. When that generation is full, it replaces the
// old generation, whose entries are dropped. The cache only holds copies of database rows, so its owner must
// clear it when a rollback makes the copies invalid.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <utility>

namespace parley::chat {

template <class Key, class Value, class Hash = std::hash<Key>>
class BoundedCache {
 public:
  explicit BoundedCache(std::size_t limit) : limit_(limit) {}

  // Returns null if `key` is not cached. The pointer is valid until the next call of any method.
  [[nodiscard]] const Value* find(const Key& key) {
    if (const auto at = young_.find(key); at != young_.end()) {
      return &at->second;
    }
    const auto at = old_.find(key);
    if (at == old_.end()) {
      return nullptr;
    }
    Value value = std::move(at->second);
    old_.erase(at);
    return &put(key, std::move(value));
  }
  const Value& put(const Key& key, Value value) {
    if (young_.size() >= limit_) {
      old_ = std::move(young_);
      young_ = {};
    }
    old_.erase(key);
    return young_.insert_or_assign(key, std::move(value)).first->second;
  }
  void erase(const Key& key) {
    young_.erase(key);
    old_.erase(key);
  }
  void clear() {
    young_.clear();
    old_.clear();
  }

 private:
  std::size_t limit_;
  boost::unordered_flat_map<Key, Value, Hash> young_;
  boost::unordered_flat_map<Key, Value, Hash> old_;
};

}  // namespace parley::chat
