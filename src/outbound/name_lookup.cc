#include "outbound/name_lookup.h"

#include <condition_variable>
#include <memory>
#include <mutex>
#include <optional>
#include <system_error>
#include <thread>

namespace parley::outbound {
namespace {

struct PendingLookup {
  std::mutex mutex;
  std::condition_variable_any finished;
  std::optional<std::vector<std::string>> addresses;
};

}  // namespace

std::expected<std::vector<std::string>, Failure> look_up_name(const Lookup& lookup, const std::string& host,
                                                              std::chrono::steady_clock::time_point deadline,
                                                              const std::stop_token& stop) {
  const auto pending = std::make_shared<PendingLookup>();
  try {
    std::thread([pending, lookup, host] {
      auto addresses = lookup(host);
      const std::scoped_lock lock(pending->mutex);
      pending->addresses = std::move(addresses);
      pending->finished.notify_all();
    }).detach();
  } catch (const std::system_error& error) {
    return std::unexpected(Failure{FailureKind::unreachable, "cannot look up " + host + ": " + error.what()});
  }
  std::unique_lock lock(pending->mutex);
  if (!pending->finished.wait_until(lock, stop, deadline, [&] { return pending->addresses.has_value(); })) {
    return std::unexpected(stop.stop_requested()
                               ? Failure{FailureKind::cancelled, "the request to " + host + " was cancelled"}
                               : Failure{FailureKind::timed_out, "the DNS lookup of " + host + " timed out"});
  }
  if (pending->addresses->empty()) {
    return std::unexpected(Failure{FailureKind::unreachable, "DNS returned no address for " + host});
  }
  return *pending->addresses;
}

}  // namespace parley::outbound
