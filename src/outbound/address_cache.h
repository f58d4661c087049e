// AddressCache resolves host names in the background and remembers their addresses, so that ConcurrentClient,
// which runs all its requests on one thread, never waits for DNS. The host names come from users, who could
// supply any number of them. The cache therefore limits its entries and its lookup threads. Thread-safe.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "outbound/name_lookup.h"

namespace parley::outbound {

class AddressCache {
 public:
  using Time = std::chrono::steady_clock::time_point;
  using Addresses = std::vector<std::string>;

  static constexpr std::size_t kMaxHosts = 1'024;
  static constexpr std::size_t kMaxRunningLookups = 256;

  // `on_lookup_finished` runs on the lookup's thread, but never after this object is destroyed. It must not
  // block or call find(). A lookup cannot be cancelled, so `lookup` may still be running after this object is
  // destroyed.
  AddressCache(
      Lookup lookup, std::function<void()> on_lookup_finished,
      std::function<Time()> clock = [] { return std::chrono::steady_clock::now(); });
  ~AddressCache();
  AddressCache(const AddressCache&) = delete;
  AddressCache& operator=(const AddressCache&) = delete;

  // Returns the host's addresses, or an empty list if no lookup has found any. Returns nullopt if the caller
  // must wait for a lookup. In that case, call find() again after `on_lookup_finished` has run.
  //
  // After a successful lookup, the behavior depends on how long ago that lookup finished:
  // - Less than one minute: find() returns the cached addresses.
  // - Between one and ten minutes: find() returns the cached addresses, and starts a lookup to refresh them.
  // - Ten minutes or more: find() starts a new lookup, and the caller must wait for it.
  //
  // If a lookup fails, the previous addresses stay in use, however old they are, so that deliveries continue
  // during an outage of DNS.
  [[nodiscard]] std::optional<Addresses> find(const std::string& host);

 private:
  struct Shared;
  const std::shared_ptr<Shared> shared_;  // The lookup threads share the ownership.
};

}  // namespace parley::outbound
