// PushAndHookSender carries out the dispatcher's attempts. For each attempt, it checks that the push or the
// call to a hook is still due, sends the HTTP request, and determines the outcome. If a hook's response
// contains a reply, PushAndHookSender also writes that reply to the chat as a message from the hook's bot.
//
// Only the delivery task's thread may use it. Requests and writes finish on other threads, whose callbacks
// just queue the result for take_finished().
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <stop_token>
#include <string_view>
#include <vector>

#include "delivery/types.h"
#include "operations/integrations/chat_access.h"
#include "operations/integrations/delivery_history.h"
#include "operations/integrations/delivery_monitor.h"
#include "operations/integrations/key_store.h"
#include "outbound/sender.h"
#include "web_push/notification.h"

namespace parley::operations {

// The parts of a node that delivery uses. They must outlive every object that receives this struct.
struct DeliveryContext {
  ClusterAccess& cluster;
  ChatAccess& chat;
  KeyStore& keys;
  outbound::ConcurrentSender& sender;
  DeliveryHistory& history;
  DeliveryMonitor& monitor;
  // Makes the delivery task run soon. Any thread may call `wake`. The function must not block.
  std::function<void()> wake;
};

struct FinishedAttempt {
  std::uint64_t id = 0;
  delivery::Outcome outcome = delivery::Outcome::failed;
  std::int64_t retry_after_ms = 0;  // The wait that the receiver asked for, or 0.
};

class PushAndHookSender {
 public:
  PushAndHookSender(DeliveryContext context, const base::ClusterId& cluster_id);
  // Cancels the requests in flight. Their attempts get no outcome.
  ~PushAndHookSender();
  PushAndHookSender(const PushAndHookSender&) = delete;
  PushAndHookSender& operator=(const PushAndHookSender&) = delete;

  // Starts the attempts. Blocks while it reads their messages from the state, but does not wait for any
  // response. take_finished() returns the outcomes.
  void start(const std::vector<delivery::Attempt>& attempts);
  // Processes the responses that have arrived, and returns the attempts that have finished since the last
  // call. Every attempt is returned exactly once.
  [[nodiscard]] std::vector<FinishedAttempt> take_finished();

 private:
  class Mailbox;
  struct Running {
    std::uint64_t id = 0;
    chat::Receiver receiver;
    Due due;
    std::int64_t newest_unix_ms = 0;  // When the newest message of the attempt was sent or edited.
    std::int64_t started_steady_ms = 0;
    web_push::SizeLimit size_limit = web_push::SizeLimit::normal;
    service::DeliveryAttempt report;  // The attempt's entry for the recent deliveries.
  };

  // Sets `keys_` to the keys that the due pushes and calls must be signed with.
  [[nodiscard]] base::Result<void> load_keys(const std::vector<base::Result<Due>>& due_items);
  void send(const Running& running, outbound::Request request);
  void send_push(Running& running);
  void on_response(Running& running, const outbound::Result& result);
  void on_push_response(Running& running, const outbound::Result& result);
  void on_call_response(Running& running, const outbound::Result& result);
  void post_reply(Running& running, const outbound::Response& response);
  void on_reply_written(Running& running, const base::Result<chat::CommandResult>& result);
  // Reports the attempt's outcome, and destroys `running`.
  void finish(Running& running, delivery::Outcome outcome, std::string_view problem = {},
              std::int64_t retry_after_s = 0);

  const DeliveryContext context_;
  const base::ClusterId cluster_id_;
  // The queue in which the callbacks of requests and writes leave their results. The callbacks share its
  // ownership, because they can outlive this object.
  const std::shared_ptr<Mailbox> mailbox_;
  std::stop_source cancellation_;
  KeysPtr keys_;
  std::map<std::uint64_t, Running> running_;  // By attempt id.
  std::vector<FinishedAttempt> finished_;
};

}  // namespace parley::operations
