// Caches the results of OpenID Connect discovery (a provider's endpoints and keys) for a few issuers. Private
// to this layer, and thread-safe. No lock is held during a request to the provider. Otherwise a slow provider
// would keep other threads waiting for the lock, and such a wait cannot be cancelled.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <string>

#include "identity/discovery.h"

namespace parley::identity {

class ProviderCache {
 public:
  // Fetches the provider unless a recent result is cached.
  [[nodiscard]] Result<Provider> get(const ProviderHttp& http, const std::string& issuer,
                                     std::int64_t unix_ms);
  [[nodiscard]] Result<Provider> refresh(const ProviderHttp& http, const std::string& issuer,
                                         std::int64_t unix_ms);

 private:
  struct Entry {
    Provider provider;
    std::int64_t fetched_unix_ms = 0;
  };

  std::mutex mutex_;
  std::map<std::string, Entry> entries_;  // By issuer. Guarded by mutex_.
};

}  // namespace parley::identity
