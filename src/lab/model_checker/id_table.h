// Containers that are indexed by an enum class, so that the ids of different tables cannot be mixed up. Not
// thread-safe.
#pragma once

#include <boost/unordered/unordered_flat_map.hpp>
#include <cstddef>
#include <deque>
#include <utility>

namespace parley::lab::model_checker {

// Assigns consecutive ids to its values, starting at 0. References to the values stay valid while the table
// grows.
template <class Id, class Value>
class IdTable {
 public:
  Id add(Value value) {
    values_.push_back(std::move(value));
    return static_cast<Id>(values_.size() - 1);
  }
  [[nodiscard]] Value& operator[](Id id) { return values_[std::to_underlying(id)]; }
  [[nodiscard]] const Value& operator[](Id id) const { return values_[std::to_underlying(id)]; }
  [[nodiscard]] std::size_t size() const { return values_.size(); }

 private:
  std::deque<Value> values_;
};

// Gives each distinct key a number, counting from 0.
template <class Id, class Key>
class Interner {
 public:
  // Returns the key's id, and whether the key is new.
  std::pair<Id, bool> intern(const Key& key) {
    const auto [found, is_new] = ids_.try_emplace(key, static_cast<Id>(ids_.size()));
    return {found->second, is_new};
  }

 private:
  boost::unordered_flat_map<Key, Id> ids_;
};

}  // namespace parley::lab::model_checker
