#include "client/client.h"

#include <google/protobuf/message_lite.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <random>
#include <string>
#include <type_traits>
#include <utility>

#include "base/ensure.h"
#include "base/limits.h"
#include "base/request_too_large.h"
#include "base/threads/interruptible_sleep.h"
#include "client/client_impl.h"
#include "client/grpc_error.h"
#include "client/request_id_field.h"
#include "client/unary_call.h"

namespace parley::client {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

// If all attempts of a write were refused so far, the write is retried only if more than this time remains
// until the call's deadline. An attempt with less time could time out, and turn a definite refusal into an
// unknown outcome.
constexpr milliseconds kMinAttemptTime{100};

std::size_t first_server(const ClientOptions& options) {
  return options.first_server ? *options.first_server : std::random_device{}();
}

base::Error no_connection_error(const std::string& server) {
  return base::refused(base::Code::unavailable, "NO_CONNECTION", "cannot connect to " + server);
}

// Rejects an oversized request before it is sent, so that the outcome is a definite refusal. gRPC's own size
// error would leave the outcome unknown, because gRPC reports the same error for an oversized response.
std::optional<base::Error> check_request_size(const google::protobuf::MessageLite& request) {
  const std::size_t size_bytes = request.ByteSizeLong();
  if (size_bytes <= base::kMaxRequestBytes) {
    return std::nullopt;
  }
  return base::request_too_large(size_bytes);
}

}  // namespace

Client::Impl::Impl(ClientOptions options)
    : options_(std::move(options)),
      request_ids_(options_.unix_ms),
      servers_(options_.servers.size(), first_server(options_), options_.skip_times),
      token_(options_.token) {
  for (const base::Address& address : options_.servers) {
    connections_.push_back(std::make_unique<Connection>(
        address, Keepalive{.interval = options_.keepalive_interval, .timeout = options_.keepalive_timeout},
        resolver_, options_.tls));
  }
}

std::size_t Client::Impl::pick_server(std::optional<std::size_t> avoid) {
  const std::scoped_lock lock(mutex_);
  return servers_.pick(steady_clock::now(), avoid);
}

void Client::Impl::record_health(std::size_t server, bool is_healthy) {
  const std::scoped_lock lock(mutex_);
  if (is_healthy) {
    servers_.record_success(server);
  } else {
    servers_.record_failure(server, steady_clock::now());
  }
}

void Client::Impl::authorize(grpc::ClientContext& context) const {
  if (const std::string token = this->token(); !token.empty()) {
    context.AddMetadata("authorization", "Bearer " + token);
  }
}

std::optional<base::Error> Client::Impl::check_cluster(const std::string& cluster_id) {
  const std::scoped_lock lock(mutex_);
  if (cluster_id_.empty()) {
    cluster_id_ = cluster_id;
  }
  if (cluster_id.empty() || cluster_id_ == cluster_id) {
    return std::nullopt;
  }
  return base::refused(base::Code::failed_precondition, "OTHER_CLUSTER",
                       "these servers belong to different clusters: " + cluster_id_ + " and " + cluster_id);
}

void Client::Impl::set_token(std::string token) {
  const std::scoped_lock lock(mutex_);
  token_ = std::move(token);
}

std::string Client::Impl::token() const {
  const std::scoped_lock lock(mutex_);
  return token_;
}

std::string Client::Impl::cluster_id() const {
  const std::scoped_lock lock(mutex_);
  return cluster_id_;
}

FailoverState Client::Impl::new_failover_state(const CallOptions& call) const {
  return FailoverState(connections_.size(),
                       {.deadline = steady_clock::now() + call.timeout.value_or(options_.timeout),
                        .unreachable_timeout = call.unreachable_timeout});
}

std::optional<AttemptError> Client::Impl::run_attempt(FailoverState& failover, const CallOptions& call,
                                                      const Message& request, Message& response) {
  // Avoid the server of this call's previous attempt, so that a retry does not wait for a server that has
  // just failed.
  const std::size_t server = pick_server(failover.last_server());
  const milliseconds attempt_timeout =
      options_.attempt_timeout * (1 << std::min(failover.attempt_count(), 5));
  failover.begin_attempt(server);
  const auto now = steady_clock::now();
  const Connection& connection = *connections_[server];
  const ConnectResult connected =
      connection.connect(std::min(failover.connect_deadline(), now + options_.connect_timeout));
  if (connected != ConnectResult::connected) {
    record_health(server, false);
    return failover.record_failure(
        {.error = no_connection_error(connection.name()), .delivery = Delivery::not_sent},
        connected == ConnectResult::refused, steady_clock::now());
  }
  grpc::ClientContext context;
  context.set_deadline(to_grpc_deadline(std::min(failover.deadline(), now + attempt_timeout)));
  authorize(context);
  const std::stop_callback cancel(call.stop, [&context] { context.TryCancel(); });
  const grpc::Status status = call_unary(connection.channel(), context, request, response);
  if (status.ok()) {
    record_health(server, true);
    return std::nullopt;
  }
  AttemptError failure = to_attempt_error(status, connection.name());
  const bool is_healthy = failure.delivery == Delivery::answered && !failure.is_foreign;
  // Do not count a failure against the server if the caller's cancellation may have caused it.
  if (is_healthy || failure.is_foreign || !call.stop.stop_requested()) {
    record_health(server, is_healthy);
  }
  return failover.record_failure(std::move(failure), false, steady_clock::now());
}

std::optional<base::Error> Client::Impl::unreachable_error(const FailoverState& failover) const {
  if (!failover.is_cluster_unreachable(steady_clock::now())) {
    return std::nullopt;
  }
  std::string tried;
  std::string foreign_errors;
  for (std::size_t server = 0; server < connections_.size(); ++server) {
    const std::string& name = connections_[server]->name();
    tried += (tried.empty() ? "" : ", ") + name;
    if (const base::Error* const foreign_error = failover.foreign_servers().find_error(server)) {
      foreign_errors += "; " + (foreign_error->reason == kNoClientPortReason ? "" : name + " responded: ") +
                        foreign_error->message;
    }
  }
  return base::refused(base::Code::unavailable, "NO_CONNECTION",
                       "no node answers; tried " + tried + foreign_errors);
}

bool Client::Impl::wait_for_retry(const FailoverState& failover, const CallOptions& call,
                                  const base::Error& error) const {
  if (call.stop.stop_requested()) {
    return false;
  }
  if (call.on_retry) {
    call.on_retry({.server = connections_[*failover.last_server()]->name(),
                   .error = error,
                   .attempts = failover.attempt_count()});
  }
  const auto next = failover.next_attempt_time(steady_clock::now(), milliseconds(error.retry_after_ms));
  if (!next) {
    return false;
  }
  return base::sleep_unless_stopped(*next - steady_clock::now(), call.stop);
}

UntypedOutcome Client::Impl::write(Message& request, Message& response, const CallOptions& call) {
  RequestIdField request_id(request, request_ids_);
  if (auto refusal = check_request_size(request)) {
    if (!call.previously_unknown) {
      return Refused{*std::move(refusal)};
    }
    refusal->outcome = base::Outcome::unknown;  // The earlier call with this request id is still unresolved.
    return Unknown{.error = *std::move(refusal), .request_id = request_id.value()};
  }
  WriteOutcomeTracker tracker(call.previously_unknown, request_id.generated_unix_ms());
  FailoverState failover = new_failover_state(call);
  while (true) {
    const auto failure = run_attempt(failover, call, request, response);
    if (!failure) {
      return {};
    }
    // A wrong password ends a login even if an earlier attempt's outcome is unknown. That attempt had the
    // same password, so it is treated as refused too. Each further attempt would only count towards the login
    // rate limit.
    if (request.GetDescriptor() == v1::LogInRequest::descriptor() &&
        failure->error.reason == "WRONG_NAME_OR_PASSWORD") {
      return Refused{failure->error};
    }
    const RetryDecision next = request_id.is_taken_by_another_request(failure->error)
                                   ? tracker.on_request_id_reused(failure->error)
                                   : tracker.on_error(*failure);
    failover.set_min_attempt_time(tracker.is_unknown() ? milliseconds(0) : kMinAttemptTime);
    if (failure->error.server_time_unix_ms != 0) {
      request_ids_.set_server_time(failure->error.server_time_unix_ms);
    }
    if (auto unreachable = unreachable_error(failover); unreachable && !tracker.is_unknown()) {
      return Refused{*std::move(unreachable)};
    }
    if (next == RetryDecision::stop || (tracker.is_unknown() && !call.retries_unknown_outcome) ||
        !wait_for_retry(failover, call, tracker.error())) {
      break;
    }
    if (next == RetryDecision::retry_with_new_id) {
      request_id.generate();
    }
  }
  if (tracker.is_unknown()) {
    return Unknown{.error = failover.error_to_report(tracker.error()), .request_id = request_id.value()};
  }
  return Refused{failover.error_to_report(tracker.error())};
}

std::optional<base::Error> Client::Impl::read(const Message& request, Message& response,
                                              const CallOptions& call) {
  if (auto refusal = check_request_size(request)) {
    return refusal;
  }
  FailoverState failover = new_failover_state(call);
  while (true) {
    const auto failure = run_attempt(failover, call, request, response);
    if (!failure) {
      const auto* const as_of = response.GetDescriptor()->FindFieldByName("as_of");
      return as_of == nullptr ? std::nullopt
                              : check_cluster(dynamic_cast<const v1::AsOf&>(
                                                  response.GetReflection()->GetMessage(response, as_of))
                                                  .cluster_id());
    }
    base::Error error = failure->error;
    error.outcome = base::Outcome::refused;  // A read changes nothing, so its outcome is never unknown.
    if (auto unreachable = unreachable_error(failover)) {
      return unreachable;
    }
    if (!is_retryable(*failure) || !wait_for_retry(failover, call, error)) {
      return failover.error_to_report(std::move(error));
    }
  }
}

Client::Client(ClientOptions options) : impl_(std::make_unique<Impl>(std::move(options))) {}
Client::~Client() = default;

void Client::set_token(std::string token) { impl_->set_token(std::move(token)); }
std::string Client::token() const { return impl_->token(); }
std::string Client::cluster_id() const { return impl_->cluster_id(); }
std::size_t Client::server_count() const { return impl_->options().servers.size(); }

UntypedOutcome Client::write_into(Impl::Message& response, Impl::Message& request, const CallOptions& call) {
  return impl_->write(request, response, call);
}

std::optional<base::Error> Client::read_into(Impl::Message& response, const Impl::Message& request,
                                             const CallOptions& call) {
  return impl_->read(request, response, call);
}

// NOLINTBEGIN(bugprone-macro-parentheses): the arguments are types and names, which cannot be parenthesized
#define PARLEY_CLIENT_WRITE(name, Method)                                                                 \
  WriteOutcome<v1::Method##Response> Client::name(v1::Method##Request request, const CallOptions& call) { \
    return write<v1::Method##Response>(std::move(request), call);                                         \
  }
#define PARLEY_CLIENT_READ(name, Method)                                              \
  base::Result<v1::Method##Response> Client::name(const v1::Method##Request& request, \
                                                  const CallOptions& call) {          \
    return read<v1::Method##Response>(request, call);                                 \
  }
// NOLINTEND(bugprone-macro-parentheses)

PARLEY_CLIENT_WRITE(create_account, CreateAccount)
PARLEY_CLIENT_WRITE(log_in, LogIn)
PARLEY_CLIENT_WRITE(log_out, LogOut)
PARLEY_CLIENT_WRITE(change_password, ChangePassword)
PARLEY_CLIENT_WRITE(delete_account, DeleteAccount)
PARLEY_CLIENT_WRITE(send_message, SendMessage)
PARLEY_CLIENT_WRITE(mark_read, MarkRead)
PARLEY_CLIENT_WRITE(delete_messages, DeleteMessages)
PARLEY_CLIENT_READ(get_account, GetAccount)
PARLEY_CLIENT_READ(list_accounts, ListAccounts)
PARLEY_CLIENT_READ(list_messages, ListMessages)
PARLEY_CLIENT_READ(list_conversations, ListConversations)
PARLEY_CLIENT_READ(get_unread_counts, GetUnreadCounts)
PARLEY_CLIENT_READ(get_status, GetStatus)

#undef PARLEY_CLIENT_WRITE
#undef PARLEY_CLIENT_READ

}  // namespace parley::client
