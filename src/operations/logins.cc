#include "operations/logins.h"

#include <algorithm>
#include <future>
#include <type_traits>
#include <utility>

#include "service/common_errors.h"

namespace parley::operations {

Logins::Logins(ClusterAccess& cluster, KeyStore& keys, const outbound::ClientOptions& outgoing)
    : cluster_(cluster), keys_(keys), sender_(outgoing) {}

void Logins::stop() {
  stop_.request_stop();
  key_workers_.stop();
  provider_workers_.stop();
}

outbound::Result Logins::WaitingSender::send(const outbound::Request& request, const std::stop_token& stop) {
  std::promise<outbound::Result> promise;
  std::future<outbound::Result> response = promise.get_future();
  client_.start(request, stop, [promise = std::move(promise)](outbound::Result result) mutable {
    promise.set_value(std::move(result));
  });
  return response.get();
}

void Logins::get_key(node::Deadline deadline, Reply<service::LoginKey> reply) {
  serve_call(key_workers_, deadline, std::move(reply), [this]() -> base::Result<service::LoginKey> {
    // Every handler passes a read barrier before it asks for the key, so the local state is current.
    const auto keys = keys_.get(node::ReadMode::stale);
    if (!keys) {
      return std::unexpected(keys.error());
    }
    service::LoginKey key;
    std::ranges::copy((*keys)->login_key(), key.bytes.begin());
    return key;
  });
}

// A failure of the provider is not reported as Code::unavailable. Clients would take that code for a failure
// of this node, and would retry until their deadline instead of showing the cause.
template <class T>
void Logins::ask_provider(node::Deadline deadline, Reply<T> reply, auto request) {
  serve_call(provider_workers_, deadline, std::move(reply),
             [this, request = std::move(request)]() -> base::Result<T> {
               const auto is_rehearsal = RestoreGuard(cluster_).is_rehearsal();
               if (!is_rehearsal) {
                 return std::unexpected(is_rehearsal.error());
               }
               if (*is_rehearsal) {
                 return std::unexpected(base::refused(
                     base::Code::failed_precondition, "SSO_UNAVAILABLE",
                     "This chat was restored from a backup, and does not contact the single sign-on provider "
                     "until the operator runs parley cluster confirm-restore."));
               }
               identity::Result<T> result = request(cluster_.now_unix_s() * 1'000);
               if (!result) {
                 const bool is_temporary = result.error().kind == identity::ErrorKind::unavailable;
                 return std::unexpected(base::refused(base::Code::failed_precondition,
                                                      is_temporary ? "SSO_UNAVAILABLE" : "SSO_REJECTED",
                                                      result.error().message));
               }
               if constexpr (std::is_void_v<T>) {
                 return {};
               } else {
                 return *std::move(result);
               }
             });
}

void Logins::check_provider(identity::OidcSettings settings, node::Deadline deadline, Reply<void> reply) {
  ask_provider<void>(deadline, std::move(reply), [this, settings](std::int64_t unix_ms) {
    return oidc_.check(settings, unix_ms, stop_.get_token());
  });
}

void Logins::get_authorization_url(identity::OidcSettings settings, identity::LoginAttempt attempt,
                                   node::Deadline deadline, Reply<std::string> reply) {
  ask_provider<std::string>(deadline, std::move(reply), [this, settings, attempt](std::int64_t unix_ms) {
    return oidc_.authorization_url(settings, attempt, unix_ms, stop_.get_token());
  });
}

void Logins::redeem_code(identity::OidcSettings settings, identity::LoginAttempt attempt, std::string code,
                         std::string network, node::Deadline deadline, Reply<identity::Identity> reply) {
  std::unique_lock lock(networks_mutex_);
  if (redeeming_networks_.count(network) >= kMaxCodesPerNetwork) {
    lock.unlock();
    reply(std::unexpected(service::overloaded()));
    return;
  }
  const auto entry = redeeming_networks_.insert(std::move(network));
  lock.unlock();
  auto release_and_reply = [this, entry,
                            reply = std::move(reply)](base::Result<identity::Identity> result) mutable {
    {
      const std::scoped_lock release_lock(networks_mutex_);
      redeeming_networks_.erase(entry);
    }
    reply(std::move(result));
  };
  ask_provider<identity::Identity>(deadline, std::move(release_and_reply),
                                   [this, settings, attempt, code](std::int64_t unix_ms) {
                                     return oidc_.redeem(settings, attempt, code, unix_ms, stop_.get_token());
                                   });
}

}  // namespace parley::operations
