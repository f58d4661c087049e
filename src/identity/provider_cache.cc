#include "identity/provider_cache.h"

#include <algorithm>
#include <cstdlib>

namespace parley::identity {
namespace {

// A key that the provider has withdrawn stays trusted for at most this long.
constexpr std::int64_t kCacheLifetimeMs = 10 * 60 * 1000;
constexpr std::size_t kMaxCachedProviders = 4;

}  // namespace

Result<Provider> ProviderCache::get(const ProviderHttp& http, const std::string& issuer,
                                    std::int64_t unix_ms) {
  {
    const std::scoped_lock lock(mutex_);
    const auto found = entries_.find(issuer);
    // std::abs() also makes the entry expire if the clock has been set far back.
    if (found != entries_.end() && std::abs(unix_ms - found->second.fetched_unix_ms) < kCacheLifetimeMs) {
      return found->second.provider;
    }
  }
  return refresh(http, issuer, unix_ms);
}

Result<Provider> ProviderCache::refresh(const ProviderHttp& http, const std::string& issuer,
                                        std::int64_t unix_ms) {
  auto provider = discover_provider(http, issuer);
  if (provider) {
    const std::scoped_lock lock(mutex_);
    if (!entries_.contains(issuer) && entries_.size() == kMaxCachedProviders) {
      entries_.erase(std::ranges::min_element(
          entries_, {}, [](const auto& entry) { return entry.second.fetched_unix_ms; }));
    }
    entries_[issuer] = {.provider = *provider, .fetched_unix_ms = unix_ms};
  }
  return provider;
}

}  // namespace parley::identity
