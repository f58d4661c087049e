// Logins provides the login key, and makes the requests to the single sign-on provider on worker threads.
// Thread-safe, except that only the thread that created it may call stop().
#pragma once

#include <mutex>
#include <set>
#include <stop_token>
#include <string>

#include "identity/oidc_client.h"
#include "operations/call_workers.h"
#include "operations/cluster/restore_guard.h"
#include "operations/integrations/key_store.h"
#include "outbound/concurrent_client.h"
#include "service/login_api.h"

namespace parley::operations {

class Logins final : public service::LoginApi {
 public:
  // `cluster` and `keys` must outlive this object.
  Logins(ClusterAccess& cluster, KeyStore& keys, const outbound::ClientOptions& outgoing);
  ~Logins() override { stop(); }
  Logins(const Logins&) = delete;
  Logins& operator=(const Logins&) = delete;

  // Cancels the requests in progress, refuses further calls, and waits for the worker threads.
  void stop();

  void get_key(node::Deadline deadline, Reply<service::LoginKey> reply) override;
  void check_provider(identity::OidcSettings settings, node::Deadline deadline, Reply<void> reply) override;
  void get_authorization_url(identity::OidcSettings settings, identity::LoginAttempt attempt,
                             node::Deadline deadline, Reply<std::string> reply) override;
  void redeem_code(identity::OidcSettings settings, identity::LoginAttempt attempt, std::string code,
                   std::string network, node::Deadline deadline, Reply<identity::Identity> reply) override;

 private:
  static constexpr std::size_t kProviderThreads = 4;
  static constexpr std::size_t kMaxCodesPerNetwork = 8;

  // A blocking Sender: it starts each request on a ConcurrentClient, and waits for the response. The simpler
  // outbound::Client is not used, because only ConcurrentClient trusts the CAs that the operator has added
  // for outgoing requests.
  class WaitingSender final : public outbound::Sender {
   public:
    explicit WaitingSender(const outbound::ClientOptions& options) : client_(options, kProviderThreads) {}
    [[nodiscard]] outbound::Result send(const outbound::Request& request,
                                        const std::stop_token& stop) override;

   private:
    outbound::ConcurrentClient client_;
  };

  // Runs `request(unix_ms)` on a worker thread, and converts its error for the API.
  template <class T>
  void ask_provider(node::Deadline deadline, Reply<T> reply, auto request);

  ClusterAccess& cluster_;
  KeyStore& keys_;
  WaitingSender sender_;
  identity::OidcClient oidc_{sender_, {}};
  std::stop_source stop_;
  std::mutex networks_mutex_;
  // Has one element for each redeem_code() in progress. Guarded by networks_mutex_.
  std::multiset<std::string> redeeming_networks_;
  // get_key() runs on key_workers_, and requests to the provider run on provider_workers_. The threads are
  // separate so that logins with a second factor, which need the login key, continue while the provider
  // hangs.
  CallWorkers key_workers_{"login-calls", 1, 1'024};
  CallWorkers provider_workers_{"sso-calls", kProviderThreads, 256};
};

}  // namespace parley::operations
