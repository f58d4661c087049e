// Integrations owns the components of a node that handle Web Push and outgoing webhooks
// (integrations/README.md), and uses them to implement the service layer's IntegrationsApi. Its KeyStore also
// provides the login key.
//
// Thread-safe, except that only the thread that created it may call start(), request_stop() and stop().
#pragma once

#include <cstddef>
#include <memory>
#include <mutex>
#include <optional>
#include <vector>

#include "base/net/ip_network.h"
#include "operations/call_workers.h"
#include "operations/cluster/task_thread.h"
#include "operations/integrations/delivery_task.h"
#include "operations/integrations/push_test_notification_sender.h"
#include "service/integrations_api.h"

namespace parley::operations {

struct IntegrationsSettings {
  KeyStoreSettings keys;
  // The operator's contact address, which push services require. If it is unset, a placeholder address is
  // sent.
  std::optional<web_push::Contact> push_contact;
  std::vector<base::IpNetwork> allowed_networks;  // The setting `outgoing-allow`.
  delivery::Limits limits;
};

class Integrations final : public service::IntegrationsApi {
 public:
  // The constructor sets handlers for direct requests. ClusterAccess::set_handler() must be called before the
  // node's background tasks start, so construct this object before then. The first three arguments must
  // outlive this object. Do not destroy this object until `sender` has finished all requests.
  Integrations(ClusterAccess& cluster, ChatAccess& chat, outbound::ConcurrentSender& sender,
               IntegrationsSettings settings);
  ~Integrations() override { stop(); }
  Integrations(const Integrations&) = delete;
  Integrations& operator=(const Integrations&) = delete;

  // Starts the threads of the delivery task and the key store.
  void start();
  // Asks those threads to stop, without waiting for them.
  void request_stop();
  // Refuses further calls, and waits for all threads.
  void stop();
  // Makes the delivery task run now.
  void wake();

  void get_push_key(node::Deadline deadline, Reply<std::string> reply) override;
  void get_signing_secret(const chat::LinkHash& salt, node::Deadline deadline,
                          Reply<std::string> reply) override;
  void send_test_push(chat::PushSubscription subscription, node::Deadline deadline,
                      Reply<service::DeliveryAttempt> reply) override;
  void list_deliveries(chat::HookId hook, node::Deadline deadline,
                       Reply<v1::ListDeliveriesResponse> reply) override;
  void record_post(chat::HookId hook, service::DeliveryAttempt attempt) override;
  [[nodiscard]] std::expected<void, std::string> check_url(const std::string& url) const override;

  [[nodiscard]] KeyStore& keys() { return keys_; }
  [[nodiscard]] service::DeliveryMetrics metrics() const { return monitor_.metrics(); }
  // Asks the leader for the doctor's findings about delivery, because only the leader delivers pushes and
  // webhook calls. Blocks for up to a second. Sets only the response's `findings` field, which holds a single
  // warning if the leader does not respond, and is empty if this node knows of no leader.
  [[nodiscard]] v1::GetHealthResponse findings();
  // See KeyStore::replace_if_unreadable(). Blocks.
  [[nodiscard]] base::Result<bool> replace_unreadable_keys() { return keys_.replace_if_unreadable(); }

 private:
  [[nodiscard]] DeliveryContext context(ChatAccess& chat, outbound::ConcurrentSender& sender);
  // Returns this node's findings as a serialized GetHealthResponse. This is the handler for the direct
  // request that findings() sends to the leader.
  [[nodiscard]] base::Result<std::string> encode_own_findings();

  ClusterAccess& cluster_;
  const IntegrationsSettings settings_;
  // These two members are declared before `delivery_`, so that they are destroyed after it. The callbacks of
  // `delivery_` use them until it is destroyed.
  std::mutex thread_mutex_;
  std::unique_ptr<TaskThread> delivery_thread_;  // Guarded by thread_mutex_.
  KeyStore keys_;
  DeliveryHistory history_;
  DeliveryMonitor monitor_{history_};
  DeliveryTask delivery_;
  PushTestNotificationSender test_pushes_;
  std::unique_ptr<TaskThread> keys_thread_;
  CallWorkers key_workers_{"push-calls", 2, 1'024};
  // list_deliveries() has its own threads. It sends a request to every other member, and waits up to 2
  // seconds if a member hangs. That wait must not delay the calls that `key_workers_` serves.
  CallWorkers history_workers_{"history-calls", 2, 64};
};

}  // namespace parley::operations
