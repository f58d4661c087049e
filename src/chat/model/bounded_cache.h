// BoundedCache is an approximate LRU cache. Each entry has a weight, which is 1 by default, and the total
// weight is at most about 2 × `limit`. Private to src/chat. Not thread-safe.
//
// The cache consists of two maps, called generations. New and recently used entries are in the young
// generation. When the young generation's weight reaches `limit`, the old generation is dropped, and the
// young generation becomes the old one.
//
// The cache holds only data that comes from the database. A rollback of the database can make that data
// invalid, and the cache's owner must then clear the cache.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <utility>

namespace parley::chat {

struct UnitWeight {
  std::size_t operator()(const auto& /*value*/) const { return 1; }
};

template <class Key, class Value, class Hash = std::hash<Key>, class Weight = UnitWeight>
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
  // Like find(), but does not count as a use of the entry. The caller may modify the value, but must not
  // change its weight.
  [[nodiscard]] Value* peek(const Key& key) {
    if (const auto at = young_.find(key); at != young_.end()) {
      return &at->second;
    }
    const auto at = old_.find(key);
    return at == old_.end() ? nullptr : &at->second;
  }
  const Value& put(const Key& key, Value value) {
    if (young_weight_ >= limit_) {
      old_ = std::move(young_);
      young_ = {};
      young_weight_ = 0;
    }
    erase(key);
    young_weight_ += Weight{}(value);
    return young_.emplace(key, std::move(value)).first->second;
  }
  void erase(const Key& key) {
    if (const auto at = young_.find(key); at != young_.end()) {
      young_weight_ -= Weight{}(at->second);
      young_.erase(at);
    }
    old_.erase(key);
  }
  void clear() {
    young_.clear();
    old_.clear();
    young_weight_ = 0;
  }

 private:
  std::size_t limit_;
  std::size_t young_weight_ = 0;
  boost::unordered_flat_map<Key, Value, Hash> young_;
  boost::unordered_flat_map<Key, Value, Hash> old_;
};

}  // namespace parley::chat
