#include "outbound/address_cache.h"

#include <algorithm>
#include <map>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>

namespace parley::outbound {
namespace {

constexpr std::chrono::seconds kRefreshAfterSuccess{60};
constexpr std::chrono::seconds kRefreshAfterFailure{2};
// If a host's last lookup finished longer ago than this, its cached addresses may well be wrong, so a request
// does not use them and waits for a new DNS lookup.
constexpr std::chrono::seconds kMaxAddressAge{600};

}  // namespace

struct AddressCache::Shared : std::enable_shared_from_this<Shared> {
  struct Entry {
    Addresses addresses;
    std::optional<Time> looked_up_at;  // When the last lookup finished.
    bool has_lookup_failed = false;
    bool is_lookup_running = false;
  };

  // The caller of the next two methods holds the mutex.
  void start_lookup(const std::string& host) {
    if (running_lookups >= kMaxRunningLookups) {
      return;
    }
    try {
      std::thread([self = shared_from_this(), host] { self->store(host, self->lookup(host)); }).detach();
    } catch (const std::system_error&) {
      return;  // The thread could not be created. The next call of find() tries again.
    }
    if (!entries.contains(host) && entries.size() >= kMaxHosts) {
      evict_oldest();
    }
    entries[host].is_lookup_running = true;
    ++running_lookups;
  }

  // Removes the entry whose last lookup is the oldest. Entries with a running lookup sort last, and fewer
  // than kMaxHosts lookups can run at once, so such an entry is never removed.
  void evict_oldest() {
    entries.erase(std::ranges::min_element(entries, {}, [](const auto& named) {
      return std::pair(named.second.is_lookup_running, named.second.looked_up_at);
    }));
  }

  void store(const std::string& host, Addresses found) {
    const std::scoped_lock lock(mutex);
    if (!on_lookup_finished) {
      return;
    }
    Entry& entry = entries[host];
    entry.has_lookup_failed = found.empty();
    if (!found.empty()) {
      entry.addresses = std::move(found);
    }
    entry.looked_up_at = clock();
    entry.is_lookup_running = false;
    --running_lookups;
    on_lookup_finished();
  }

  Lookup lookup;
  std::mutex mutex;  // Guards the members below.
  // Called after each DNS lookup. The cache's destructor clears it, because a lookup can outlive the cache.
  std::function<void()> on_lookup_finished;
  std::function<Time()> clock;
  std::map<std::string, Entry> entries;
  std::size_t running_lookups = 0;
};

AddressCache::AddressCache(Lookup lookup, std::function<void()> on_lookup_finished,
                           std::function<Time()> clock)
    : shared_(std::make_shared<Shared>()) {
  shared_->lookup = std::move(lookup);
  shared_->on_lookup_finished = std::move(on_lookup_finished);
  shared_->clock = std::move(clock);
}

AddressCache::~AddressCache() {
  const std::scoped_lock lock(shared_->mutex);
  shared_->on_lookup_finished = nullptr;
}

std::optional<AddressCache::Addresses> AddressCache::find(const std::string& host) {
  const std::scoped_lock lock(shared_->mutex);
  const auto found = shared_->entries.find(host);
  if (found == shared_->entries.end()) {
    shared_->start_lookup(host);
    return std::nullopt;
  }
  const Shared::Entry& entry = found->second;
  if (!entry.looked_up_at) {
    return std::nullopt;
  }
  const auto age = shared_->clock() - *entry.looked_up_at;
  if (age < (entry.has_lookup_failed ? kRefreshAfterFailure : kRefreshAfterSuccess)) {
    return entry.addresses;
  }
  if (!entry.is_lookup_running) {
    shared_->start_lookup(host);
  }
  return !entry.addresses.empty() && age < kMaxAddressAge ? std::optional(entry.addresses) : std::nullopt;
}

}  // namespace parley::outbound
