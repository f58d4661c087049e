// Service implements the API independently of the transport. It authenticates callers, validates requests,
// enforces limits and calls the node. Requests and responses are serialized protobuf messages.
//
// Create the Service after the node, and destroy it after the gateway has stopped. It is thread-safe, and
// handling a call never blocks the calling thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/error.h"
#include "base/limits.h"
#include "node/api/chat_node.h"
#include "service/limits/response_budget.h"
#include "service/method.h"

namespace parley::service {

class ChunkReader;
struct FileRead;
class IntegrationsApi;
class LoginApi;
class OperationsApi;
struct OperationsMetrics;

// Runs tasks in order on its own thread. post() never blocks. The transport supplies an executor, so that the
// responses to writes are built on the transport's thread instead of on the node's threads.
class Executor {
 public:
  virtual ~Executor() = default;
  virtual void post(std::move_only_function<void()> task) = 0;
};

// What the transport knows about a call, apart from the request itself.
struct CallContext {
  std::string authorization;  // The Authorization header ("Bearer TOKEN"), or empty.
  // The deadline that the client asked for. The service may still shorten it.
  std::optional<node::Deadline> deadline;
  // Continues the call on the transport's thread, for example once a write has its result. If null, the call
  // continues on the thread that produced the result.
  std::shared_ptr<Executor> executor;
  // True if another node forwarded the call, for example because its own state is unusable. The call is not
  // forwarded again, and only the forwarding node counts it in its metrics.
  bool is_forwarded = false;
  // True if the caller is an operator, which means that the call arrived on the admin socket of this node or
  // of the forwarding node. Set only if the method's MethodInfo has is_node_local, is_admin_operation or
  // is_account_related. An operator needs no token for the methods that manage the cluster, or for those that
  // otherwise require an admin's account.
  bool is_operator = false;
  // The client's IP address and user agent. Set only for writes with MethodInfo::is_account_related.
  std::string address;
  std::string user_agent;
  std::uint64_t connection_id = 0;  // Equal for the calls that share a connection.
};

// Receives the serialized response or the error. It is called once, on any thread. The EncodedResponse counts
// against the response budget until that object is destroyed. The transport must keep the object until the
// bytes have been written, so that the budget covers all unsent bytes.
using ReplyCallback = std::move_only_function<void(base::Result<EncodedResponse>)>;

// The transport's end of a server stream. The service calls it from one thread at a time, and never after
// finish(). Its methods must not block, and must not destroy the StreamHandle.
class ReplyStream {
 public:
  virtual ~ReplyStream() = default;
  // Passes the response budget to the stream, before any other method is called. An implementation that can
  // queue much data must count the queued bytes against this budget.
  virtual void use_budget(std::shared_ptr<ResponseBudget> /*budget*/) {}
  // Queues a response. Returns false if the queue is full, the client is gone or the transport has ended the
  // stream. After a false result the service calls finish(), unless the response is allowed to be lost. For
  // example, a typing notice may be lost.
  [[nodiscard]] virtual bool send(std::string message) = 0;
  // Returns the number of queued responses, so that a producer that is able to pause can apply backpressure.
  [[nodiscard]] virtual std::size_t waiting_messages() { return 0; }
  virtual void finish(const base::Error& status) = 0;
};

// Keeps a stream open. Destroying the handle ends the stream, and the ReplyStream receives no further calls.
// Do not destroy it from inside a ReplyStream method.
class StreamHandle {
 public:
  virtual ~StreamHandle() = default;
};

// The cost parameters of argon2id. The defaults, 2 passes and 64 MiB, are libsodium's "interactive" limits.
// Only tests may use less.
struct PasswordCost {
  std::uint64_t passes = 2;
  std::size_t memory_size_bytes = 64UL * 1024 * 1024;
};

// Called for each completed unary call, with its status code and duration, unless another node forwarded the
// call. It runs on any thread and must not block.
using ResponseObserver =
    std::function<void(const MethodInfo& method, base::Code code, std::chrono::nanoseconds elapsed)>;

struct ServiceOptions {
  std::string version;  // The version that GetStatus reports.
  PasswordCost password_cost;
  std::size_t password_threads = 1;  // Each busy thread uses password_cost.memory_size_bytes.
  // The most passwords that may wait to be hashed. If one more arrives, a call fails with RESOURCE_EXHAUSTED.
  // That need not be the newest call: PasswordPool picks a call from the client network that has the highest
  // count of waiting passwords and recent failed logins.
  std::size_t max_waiting_passwords = 64;
  std::size_t max_calls_in_flight = 20'000;  // Further unary calls fail with RESOURCE_EXHAUSTED.
  std::size_t max_request_bytes_in_flight = 128UL * 1024 * 1024;
  // The limit on the total size of the responses and stream messages that clients have not read yet. Beyond
  // this limit, read-only calls fail with RESOURCE_EXHAUSTED, and streams with a backlog are cut off.
  // Completed writes still get their responses. The unread responses to writes are also counted separately,
  // and new writes are accepted until that separate total reaches the limit. See ResponseBudget.
  std::size_t max_response_bytes_in_flight = 256UL * 1024 * 1024;
  std::size_t max_streams = 60'000;
  std::size_t max_cached_sessions = 100'000;
  // How often a session that is in use is checked for whether it needs renewal.
  std::chrono::milliseconds session_check_interval = std::chrono::hours(1);
  ResponseObserver on_response;  // Optional. Used for metrics.
  // Serves OperationsService, and must outlive the Service. If null, the methods of OperationsService are
  // unimplemented.
  OperationsApi* operations = nullptr;
  // Must outlive the Service. If null, the methods that need keys or outgoing requests are unimplemented.
  IntegrationsApi* integrations = nullptr;
  // Must outlive the Service. If null, single sign-on, the enrollment of second factors and logins with an
  // authenticator app are unimplemented.
  LoginApi* logins = nullptr;
};

// The work that the service currently has in progress.
struct ServiceLoad {
  std::size_t calls_in_flight = 0;  // Counts only unary calls.
  std::size_t request_bytes_in_flight = 0;
  std::size_t response_bytes_in_flight = 0;
  std::size_t open_streams = 0;
};

class Service {
 public:
  Service(node::ChatNode& node, ServiceOptions options);
  // Blocks until the password hashes that are being computed have finished. An API call that is still waiting
  // for the node keeps the Service::State alive, and may complete after the destructor has returned.
  ~Service();
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;

  // Starts a call of a unary method. `done` is called exactly once, possibly before this function returns.
  void call(MethodId method, std::string_view request, CallContext context, ReplyCallback done);

  // Opens a stream of a server-streaming method. Errors are reported through `stream->finish()`.
  [[nodiscard]] std::unique_ptr<StreamHandle> open(MethodId method, std::string_view request,
                                                   CallContext context, std::shared_ptr<ReplyStream> stream);

  // Returns a reader for a download (see handlers/chunk_reader.h).
  [[nodiscard]] std::shared_ptr<ChunkReader> read_file(FileRead read);

  // Ends every stream with UNAVAILABLE and refuses new calls. A node calls this before it stops its
  // background tasks, gateway and replica.
  void begin_shutdown();

  // Returns the number of server streams whose resources have not been released yet.
  [[nodiscard]] std::size_t open_streams() const;

  [[nodiscard]] ServiceLoad load() const;

  [[nodiscard]] OperationsMetrics operations_metrics() const;

  // Returns the response budget, so that the gateway can also count the responses that it generates itself
  // against that memory limit.
  [[nodiscard]] std::shared_ptr<ResponseBudget> response_budget() const;

  struct State;

 private:
  std::shared_ptr<State> state_;
  // Handles the calls that peers forward to this node. The node holds only a weak pointer to the handler, so
  // the node stops using the handler once the Service is destroyed.
  std::shared_ptr<node::ApiHandler> forwarded_call_handler_;
};

}  // namespace parley::service
