// Tests the API with a real gRPC client on loopback: calls, error details, streams, reflection, health
// checks, limits and shutdown.
#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <google/protobuf/descriptor.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <unistd.h>

#include <chrono>
#include <random>
#include <thread>

#include "base/limits.h"
#include "gateway/gateway.h"
#include "gateway/monitoring/metrics.h"
#include "parley/internal/v1/grpc_health.grpc.pb.h"
#include "parley/v1/api.grpc.pb.h"
#include "service/encoding/error_codec.h"
#include "tests/gateway/grpc_bidi_stream.h"
#include "tests/service/api.h"
#include "tests/support/wait_until.h"

namespace parley::test {
namespace {

using namespace std::chrono_literals;
using parley::testing::wait_until;
using ::testing::HasSubstr;

gateway::GatewayOptions loopback(const gateway::GatewayLimits& limits = {}) {
  return {.listen = {"127.0.0.1", 0}, .clients = {}, .advertise = {}, .limits = limits};
}

class GrpcApi : public ::testing::Test {
 protected:
  explicit GrpcApi(const gateway::GatewayLimits& limits = {},
                   service::ServiceOptions service = fast_service_options())
      : api_(std::move(service)) {
    auto started = gateway::Gateway::listen(loopback(limits));
    EXPECT_TRUE(started) << (started ? "" : started.error());
    server_ = *std::move(started);
    server_->serve(*api_.service, api_.node, metrics_);
    channel_ = grpc::CreateChannel(target(), grpc::InsecureChannelCredentials());
    accounts_ = v1::AccountService::NewStub(channel_);
    messages_ = v1::MessageService::NewStub(channel_);
    cluster_ = v1::ClusterService::NewStub(channel_);
  }

  [[nodiscard]] std::string target() const { return "127.0.0.1:" + std::to_string(server_->port()); }

  // Makes a unary call to `path` with `bytes` as the request message, which need not be valid.
  grpc::Status call_raw(const std::string& path, const std::string& bytes,
                        std::string* response_bytes = nullptr, const std::string& authorization = {}) {
    grpc::CompletionQueue queue;
    grpc::GenericStub stub(channel_);
    grpc::ClientContext context;
    if (!authorization.empty()) {
      context.AddMetadata("authorization", authorization);
    }
    const grpc::Slice slice(bytes);
    const grpc::ByteBuffer request(&slice, 1);
    grpc::ByteBuffer response;
    grpc::Status status;
    auto call = stub.PrepareUnaryCall(&context, path, request, &queue);
    call->StartCall();
    call->Finish(&response, &status, nullptr);
    void* tag = nullptr;
    bool ok = false;
    EXPECT_TRUE(queue.Next(&tag, &ok));
    grpc::Slice flat;
    if (response_bytes != nullptr && status.ok() && response.DumpToSingleSlice(&flat).ok()) {
      response_bytes->assign(reinterpret_cast<const char*>(flat.begin()), flat.size());
    }
    return status;
  }

  // Sends messages to `user`, whose watch nobody reads, until the events overflow gRPC's flow-control window
  // and the server's queue, and the server ends the watch.
  void overflow_watch(const User& user) {
    const std::string body(base::kMaxBodyBytes, 'x');
    EXPECT_TRUE(wait_until(
        [&] {
          (void)api_.send(user, user.name, body);
          return api_.node.watchers() == 0;
        },
        std::chrono::minutes(1), 0ms));
  }

  static void authorize(grpc::ClientContext& context, const User& user) {
    context.AddMetadata("authorization", user.authorization());
  }

  gateway::Metrics metrics_{"test"};
  Api api_;
  std::unique_ptr<gateway::Gateway> server_;
  std::shared_ptr<grpc::Channel> channel_;
  std::unique_ptr<v1::AccountService::Stub> accounts_;
  std::unique_ptr<v1::MessageService::Stub> messages_;
  std::unique_ptr<v1::ClusterService::Stub> cluster_;
};

base::Error details(const grpc::Status& status) {
  const auto error = service::decode_status_details(status.error_details());
  EXPECT_TRUE(error) << "no ErrorInfo with: " << status.error_message();
  return error.value_or(base::Error{});
}

TEST_F(GrpcApi, CreatesAccountAndSendsMessage) {
  v1::CreateAccountRequest create;
  create.set_name("alice");
  create.set_password("password one");
  v1::CreateAccountResponse created;
  {
    grpc::ClientContext context;
    ASSERT_TRUE(accounts_->CreateAccount(&context, create, &created).ok());
  }
  grpc::ClientContext context;
  context.AddMetadata("authorization", "Bearer " + created.token());
  v1::SendMessageRequest send;
  send.set_recipient("alice");
  send.set_body("hello");
  v1::SendMessageResponse sent;
  ASSERT_TRUE(messages_->SendMessage(&context, send, &sent).ok());
  EXPECT_EQ(sent.message().body(), "hello");
}

TEST_F(GrpcApi, ErrorDetailsContainErrorInfo) {
  grpc::ClientContext context;
  v1::LogInRequest request;
  request.set_name("two words");
  v1::LogInResponse response;
  const auto status = accounts_->LogIn(&context, request, &response);
  EXPECT_EQ(status.error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  const auto error = details(status);
  EXPECT_EQ(error.field, "name");
  EXPECT_THAT(error.limit, HasSubstr("1 to 32"));
  EXPECT_EQ(error.outcome, base::Outcome::refused);
  EXPECT_EQ(error.message, status.error_message());
}

TEST_F(GrpcApi, RoutesEveryMethodByName) {
  for (const auto& method : service::methods()) {
    const auto path = "/" + std::string(method.service) + "/" + std::string(method.name);
    const auto status = call_raw(path, "");
    EXPECT_EQ(status.ok(), test::accepts_empty_anonymous_call(method)) << path << " without a token";
    EXPECT_TRUE(status.ok() || !details(status).reason.empty()) << path;
  }
  const auto absent = call_raw("/parley.v1.MessageService/Absent", "");
  EXPECT_EQ(absent.error_code(), grpc::StatusCode::UNIMPLEMENTED);
}

TEST_F(GrpcApi, InvalidUtf8ErrorNamesTheField) {
  for (const auto& method : service::methods()) {
    const auto* type = google::protobuf::DescriptorPool::generated_pool()->FindMessageTypeByName(
        "parley.v1." + std::string(method.name) + "Request");
    for (int i = 0; i < type->field_count(); ++i) {
      const auto* field = type->field(i);
      if (field->type() != google::protobuf::FieldDescriptor::TYPE_STRING) {
        continue;
      }
      std::string bytes(1, static_cast<char>((field->number() << 3) | 2));
      bytes += "\x01\xff";
      const auto status = call_raw("/" + std::string(method.service) + "/" + std::string(method.name), bytes);
      EXPECT_EQ(status.error_code(), grpc::StatusCode::INVALID_ARGUMENT)
          << method.name << " " << field->name();
      EXPECT_THAT(status.error_message(), HasSubstr("UTF-8"));
      EXPECT_EQ(details(status).field, field->name());
    }
  }
}

TEST_F(GrpcApi, ReflectionListsTheServices) {
  GrpcBidiStream reflection(channel_);
  const auto listed = reflection.round_trip(reflection_request(7, "*"));
  ASSERT_TRUE(listed);
  for (const char* name : {"parley.v1.AccountService", "parley.v1.MessageService", "parley.v1.ClusterService",
                           "parley.v1.ActivityService", "parley.v1.OperationsService",
                           "parley.v1.PushService", "parley.v1.HookService", "parley.v1.IntegrationService",
                           "grpc.health.v1.Health", "grpc.reflection.v1alpha.ServerReflection"}) {
    EXPECT_THAT(*listed, HasSubstr(name));
  }
  EXPECT_TRUE(reflection.finish().ok());
}

TEST_F(GrpcApi, ReflectionReturnsDescriptorsWithTheirImports) {
  GrpcBidiStream reflection(channel_);
  const auto by_symbol = reflection.round_trip(reflection_request(4, "parley.v1.MessageService"));
  ASSERT_TRUE(by_symbol);
  for (const char* part : {"parley/v1/api.proto", "SendMessageRequest", "google/protobuf/timestamp.proto"}) {
    EXPECT_THAT(*by_symbol, HasSubstr(part));
  }
  const auto by_name = reflection.round_trip(reflection_request(3, "google/protobuf/timestamp.proto"));
  ASSERT_TRUE(by_name);
  EXPECT_THAT(*by_name, HasSubstr("nanos"));
  const auto absent = reflection.round_trip(reflection_request(4, "parley.v1.Nothing"));
  ASSERT_TRUE(absent);
  EXPECT_THAT(*absent, HasSubstr("Unknown file or symbol: parley.v1.Nothing."));
  const auto empty_request_reply = reflection.round_trip("");
  ASSERT_TRUE(empty_request_reply);
  EXPECT_THAT(*empty_request_reply, HasSubstr("request is empty"));
}

TEST_F(GrpcApi, ReflectionRejectsMalformedRequest) {
  GrpcBidiStream reflection(channel_);
  EXPECT_FALSE(reflection.round_trip("\x3a\x7f"));
  EXPECT_EQ(reflection.finish().error_code(), grpc::StatusCode::INVALID_ARGUMENT);
}

TEST_F(GrpcApi, ReflectionRejectsOversizedRequest) {
  GrpcBidiStream reflection(channel_);
  EXPECT_FALSE(reflection.round_trip(std::string(5 * base::kMaxRequestBytes, 'x')));
  const auto status = reflection.finish();
  EXPECT_EQ(status.error_code(), grpc::StatusCode::INVALID_ARGUMENT);
  EXPECT_EQ(details(status).reason, "REQUEST_TOO_LARGE");
}

TEST_F(GrpcApi, HealthCheckReportsServing) {
  std::string response_bytes;
  ASSERT_TRUE(call_raw("/grpc.health.v1.Health/Check", "", &response_bytes).ok());
  EXPECT_EQ(response_bytes, "\x08\x01");
}

grpc::Status check_health(const std::shared_ptr<grpc::Channel>& channel, const std::string& service,
                          grpc::health::v1::HealthCheckResponse& response) {
  const auto health = grpc::health::v1::Health::NewStub(channel);
  grpc::ClientContext context;
  grpc::health::v1::HealthCheckRequest request;
  request.set_service(service);
  return health->Check(&context, request, &response);
}

TEST_F(GrpcApi, HealthCheckAcceptsOnlyKnownServiceNames) {
  using grpc::health::v1::HealthCheckResponse;
  HealthCheckResponse response;
  ASSERT_TRUE(check_health(channel_, "parley.v1.MessageService", response).ok());
  EXPECT_EQ(response.status(), HealthCheckResponse::SERVING);
  EXPECT_EQ(check_health(channel_, "parley.v1.NoService", response).error_code(),
            grpc::StatusCode::NOT_FOUND);
}

TEST_F(GrpcApi, HealthWatchReportsNotServingOnShutdown) {
  using grpc::health::v1::HealthCheckResponse;
  const auto health = grpc::health::v1::Health::NewStub(channel_);
  grpc::ClientContext context;
  grpc::ClientContext context_of_unknown;
  grpc::health::v1::HealthCheckRequest request;
  const auto watch = health->Watch(&context, request);
  request.set_service("parley.v1.NoService");
  const auto unknown = health->Watch(&context_of_unknown, request);
  HealthCheckResponse response;
  ASSERT_TRUE(watch->Read(&response));
  EXPECT_EQ(response.status(), HealthCheckResponse::SERVING);
  ASSERT_TRUE(unknown->Read(&response));
  EXPECT_EQ(response.status(), HealthCheckResponse::SERVICE_UNKNOWN);
  std::thread stopping([this] { server_->stop(10s); });
  ASSERT_TRUE(watch->Read(&response));
  EXPECT_EQ(response.status(), HealthCheckResponse::NOT_SERVING);
  EXPECT_FALSE(watch->Read(&response));
  EXPECT_EQ(watch->Finish().error_code(), grpc::StatusCode::UNAVAILABLE);
  EXPECT_FALSE(unknown->Read(&response));
  EXPECT_EQ(unknown->Finish().error_code(), grpc::StatusCode::UNAVAILABLE);
  stopping.join();
}

// The server rejects these requests by the length in their envelope header, whichever method is called.
TEST_F(GrpcApi, OversizedRequestErrorStatesTheLimit) {
  for (const char* path : {"/parley.v1.MessageService/SendMessage", "/parley.v1.MessageService/Watch",
                           "/grpc.health.v1.Health/Check", "/grpc.health.v1.Health/Watch"}) {
    for (const std::size_t size_bytes :
         {base::kMaxRequestBytes + 1, 5 * base::kMaxRequestBytes, 65 * base::kMaxRequestBytes}) {
      const auto status = call_raw(path, std::string(size_bytes, 'x'));
      EXPECT_EQ(status.error_code(), grpc::StatusCode::INVALID_ARGUMENT) << path << " " << size_bytes;
      EXPECT_THAT(status.error_message(), HasSubstr(std::to_string(size_bytes)));
      EXPECT_THAT(status.error_message(), HasSubstr("at most 1048576"));
      const auto error = details(status);
      EXPECT_EQ(error.reason, "REQUEST_TOO_LARGE");
      EXPECT_EQ(error.outcome, base::Outcome::refused);
      EXPECT_THAT(error.limit, HasSubstr("1048576"));
    }
  }
  EXPECT_EQ(api_.service->open_streams(), 0U);
}

TEST_F(GrpcApi, GzipIsTheOnlyCompressionAndIsLimitedAfterInflating) {
  const User alice = api_.create_account("alice");
  const auto send = [&](grpc_compression_algorithm algorithm, std::size_t body_bytes) {
    grpc::ClientContext context;
    authorize(context, alice);
    context.set_compression_algorithm(algorithm);
    v1::SendMessageRequest request;
    request.set_recipient("alice");
    request.set_body(std::string(body_bytes, 'x'));
    v1::SendMessageResponse response;
    return messages_->SendMessage(&context, request, &response);
  };
  const auto writes = api_.node.writes();
  EXPECT_EQ(send(GRPC_COMPRESS_DEFLATE, base::kMaxBodyBytes).error_code(), grpc::StatusCode::UNIMPLEMENTED);
  EXPECT_EQ(details(send(GRPC_COMPRESS_GZIP, 2 * base::kMaxRequestBytes)).reason, "REQUEST_TOO_LARGE");
  EXPECT_EQ(api_.node.writes(), writes);
  EXPECT_TRUE(send(GRPC_COMPRESS_GZIP, base::kMaxBodyBytes).ok());
}

TEST_F(GrpcApi, ClientDeadlineReachesTheNodeAndEndsTheCall) {
  const User alice = api_.create_account("alice");
  const auto send = [&](std::chrono::milliseconds timeout) {
    grpc::ClientContext context;
    authorize(context, alice);
    context.set_deadline(std::chrono::system_clock::now() + timeout);
    v1::SendMessageRequest request;
    request.set_recipient("alice");
    request.set_body("hello");
    v1::SendMessageResponse response;
    return messages_->SendMessage(&context, request, &response).error_code();
  };
  ASSERT_EQ(send(50s), grpc::StatusCode::OK);  // The default deadline is 10 s, and the maximum is 60 s.
  EXPECT_GT(api_.node.last_write_deadline(), std::chrono::steady_clock::now() + 10s);
  EXPECT_LT(api_.node.last_write_deadline(), std::chrono::steady_clock::now() + 55s);
  api_.node.hold_requests(true);
  EXPECT_EQ(send(50ms), grpc::StatusCode::DEADLINE_EXCEEDED);
  api_.node.hold_requests(false);
}

int connect_to(std::uint16_t port) {
  const int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  EXPECT_EQ(connect(fd, reinterpret_cast<const sockaddr*>(&address), sizeof(address)), 0);
  return fd;
}

TEST_F(GrpcApi, SurvivesRandomBytesOnThePort) {
  std::mt19937 random(7);
  for (int round = 0; round < 50; ++round) {
    std::string bytes = round % 2 == 0 ? "" : "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
    for (int i = 0; i < 2'000; ++i) {
      bytes.push_back(static_cast<char>(random()));
    }
    const int fd = connect_to(server_->port());
    (void)!send(fd, bytes.data(), bytes.size(), MSG_NOSIGNAL);
    close(fd);
  }
  std::string response_bytes;
  EXPECT_TRUE(call_raw("/grpc.health.v1.Health/Check", "", &response_bytes).ok());
}

TEST_F(GrpcApi, WatchDeliversEventsAndEndsWhenClientCancels) {
  const User alice = api_.create_account("alice");
  {
    grpc::ClientContext context;
    authorize(context, alice);
    const auto stream = messages_->Watch(&context, v1::WatchRequest());
    v1::WatchResponse response;
    ASSERT_TRUE(stream->Read(&response));
    EXPECT_TRUE(response.has_heartbeat());
    const auto sent = api_.send(alice, "alice", "hello");
    ASSERT_TRUE(stream->Read(&response));
    EXPECT_EQ(response.position(), sent.id());
    context.TryCancel();
    EXPECT_FALSE(stream->Finish().ok());
  }
  EXPECT_TRUE(wait_until([&] { return api_.node.watchers() == 0; }));
}

// The server must flush replayed events immediately. If it failed to, its next keepalive ping would flush
// them and hide the failure. The test therefore sets a deadline that expires before that ping.
TEST_F(GrpcApi, ResumedWatchReplaysMissedMessagesImmediately) {
  const User alice = api_.create_account("alice");
  v1::WatchRequest from;
  from.set_after_position(api_.send(alice, "alice", "seen").id());
  const auto second = api_.send(alice, "alice", "missed");
  const auto third = api_.send(alice, "alice", "missed too");
  grpc::ClientContext context;
  authorize(context, alice);
  context.set_deadline(std::chrono::system_clock::now() + std::chrono::seconds(15));
  const auto stream = messages_->Watch(&context, from);
  v1::WatchResponse response;
  ASSERT_TRUE(stream->Read(&response));
  EXPECT_TRUE(response.has_heartbeat());
  ASSERT_TRUE(stream->Read(&response));
  EXPECT_EQ(response.position(), second.id());
  ASSERT_TRUE(stream->Read(&response));
  EXPECT_EQ(response.position(), third.id());
  context.TryCancel();
  EXPECT_FALSE(stream->Finish().ok());
}

TEST_F(GrpcApi, WatchWithoutTokenFailsWithReason) {
  grpc::ClientContext context;
  const auto stream = messages_->Watch(&context, v1::WatchRequest());
  v1::WatchResponse response;
  EXPECT_FALSE(stream->Read(&response));
  const auto status = stream->Finish();
  EXPECT_EQ(status.error_code(), grpc::StatusCode::UNAUTHENTICATED);
  EXPECT_EQ(details(status).reason, "TOKEN_MISSING");
}

TEST_F(GrpcApi, ServesManyConcurrentCalls) {
  const User alice = api_.create_account("alice");
  constexpr int kCalls = 500;
  grpc::CompletionQueue queue;
  std::vector<grpc::ClientContext> contexts(kCalls);
  std::vector<v1::SendMessageResponse> responses(kCalls);
  std::vector<grpc::Status> statuses(kCalls);
  std::vector<std::unique_ptr<grpc::ClientAsyncResponseReader<v1::SendMessageResponse>>> calls;
  v1::SendMessageRequest request;
  request.set_recipient("alice");
  request.set_body("hello");
  for (std::size_t i = 0; i < kCalls; ++i) {
    authorize(contexts[i], alice);
    calls.push_back(messages_->AsyncSendMessage(&contexts[i], request, &queue));
    calls.back()->Finish(&responses[i], &statuses[i], nullptr);
  }
  for (std::size_t i = 0; i < kCalls; ++i) {
    void* tag = nullptr;
    bool ok = false;
    ASSERT_TRUE(queue.Next(&tag, &ok));
  }
  for (const auto& status : statuses) {
    EXPECT_TRUE(status.ok()) << status.error_message();
  }
}

// The server must not treat many cancellations as an attack and close the connection that the watch uses.
TEST_F(GrpcApi, StreamSurvivesManyCancelledCallsOnItsConnection) {
  const User alice = api_.create_account("alice");
  grpc::ClientContext watching;
  authorize(watching, alice);
  const auto stream = messages_->Watch(&watching, v1::WatchRequest());
  v1::WatchResponse response;
  ASSERT_TRUE(stream->Read(&response));
  api_.node.hold_requests(true);
  v1::GetAccountRequest request;
  request.set_name("alice");
  for (int i = 0; i < 1'300; ++i) {
    grpc::CompletionQueue queue;
    grpc::ClientContext context;
    authorize(context, alice);
    v1::GetAccountResponse account;
    grpc::Status status;
    const auto call = accounts_->AsyncGetAccount(&context, request, &queue);
    call->Finish(&account, &status, nullptr);
    context.TryCancel();
    void* tag = nullptr;
    bool ok = false;
    ASSERT_TRUE(queue.Next(&tag, &ok));
    EXPECT_EQ(status.error_code(), grpc::StatusCode::CANCELLED);
  }
  api_.node.hold_requests(false);
  const auto sent = api_.send(alice, "alice", "still here");
  do {
    ASSERT_TRUE(stream->Read(&response));
  } while (response.position() != sent.id());
  watching.TryCancel();
  EXPECT_FALSE(stream->Finish().ok());
}

TEST_F(GrpcApi, StopEndsStreamsAndFailsPendingCalls) {
  const User alice = api_.create_account("alice");
  grpc::ClientContext watch_context;
  authorize(watch_context, alice);
  const auto stream = messages_->Watch(&watch_context, v1::WatchRequest());
  v1::WatchResponse response;
  ASSERT_TRUE(stream->Read(&response));
  api_.node.hold_requests(true);
  std::thread waiting([&] {
    grpc::ClientContext context;
    authorize(context, alice);
    v1::SendMessageRequest request;
    request.set_recipient("alice");
    request.set_body("hello");
    v1::SendMessageResponse sent;
    EXPECT_FALSE(messages_->SendMessage(&context, request, &sent).ok()) << "its node never answered";
  });
  ASSERT_TRUE(wait_until([&] { return api_.node.held_count() == 1; }));
  api_.service->begin_shutdown();
  server_->stop(100ms);
  waiting.join();
  while (stream->Read(&response)) {
  }
  EXPECT_EQ(stream->Finish().error_code(), grpc::StatusCode::UNAVAILABLE);
  // The node now responds to the held request. The server has stopped, and must drop that response safely.
  api_.node.hold_requests(false);
}

TEST_F(GrpcApi, DuringStartupHealthReportsNotServing) {
  auto listening = gateway::Gateway::listen(loopback());
  ASSERT_TRUE(listening);
  channel_ = grpc::CreateChannel("127.0.0.1:" + std::to_string((*listening)->port()),
                                 grpc::InsecureChannelCredentials());
  std::string response_bytes;
  ASSERT_TRUE(call_raw("/grpc.health.v1.Health/Check", "", &response_bytes).ok());
  EXPECT_EQ(response_bytes, "\x08\x02");
}

TEST_F(GrpcApi, ListenFailsIfPortIsInUse) {
  const auto second = gateway::Gateway::listen(
      {.listen = {"127.0.0.1", server_->port()}, .clients = {}, .advertise = {}, .limits = {}});
  ASSERT_FALSE(second);
  EXPECT_THAT(second.error(), HasSubstr(target()));
}

class SlowWatcher : public GrpcApi {
 protected:
  SlowWatcher() : GrpcApi({.cut_off_grace = 60s, .max_queued_events = 16}) {}
};

TEST_F(SlowWatcher, IsCutOffWithStreamTooSlowError) {
  const User alice = api_.create_account("alice");
  grpc::ClientContext context;
  authorize(context, alice);
  const auto stream = messages_->Watch(&context, v1::WatchRequest());
  ASSERT_TRUE(wait_until([&] { return api_.node.watchers() == 1; }));
  overflow_watch(alice);
  v1::WatchResponse response;
  std::uint64_t last = 0;
  while (stream->Read(&response)) {
    EXPECT_GT(response.position(), last) << "events before the end are in order";
    last = response.position();
  }
  const auto status = stream->Finish();
  EXPECT_EQ(status.error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
  EXPECT_EQ(details(status).reason, "STREAM_TOO_SLOW");
}

class StalledWatcher : public GrpcApi {
 protected:
  StalledWatcher() : GrpcApi({.cut_off_grace = 50ms, .max_queued_events = 16}) {}
};

TEST_F(StalledWatcher, IsCancelledAfterGracePeriod) {
  const User alice = api_.create_account("alice");
  grpc::ClientContext context;
  authorize(context, alice);
  const auto stream = messages_->Watch(&context, v1::WatchRequest());
  ASSERT_TRUE(wait_until([&] { return api_.node.watchers() == 1; }));
  overflow_watch(alice);
  EXPECT_TRUE(wait_until([&] { return api_.service->open_streams() == 0; })) << "nothing is kept for it";
  v1::WatchResponse response;
  while (stream->Read(&response)) {
  }
  EXPECT_FALSE(stream->Finish().ok());
}

// Provides a client that requests 1 MiB pages of messages but does not read them. Its HTTP/2 flow-control
// window fills up, so the responses stay in the server's memory.
class UnreadResponses : public GrpcApi {
 protected:
  explicit UnreadResponses(const gateway::GatewayLimits& limits = {.cut_off_grace = 60s})
      : GrpcApi(limits, options()) {
    const std::string body(base::kMaxBodyBytes, 'x');
    for (int i = 0; i < 64; ++i) {
      (void)api_.send(alice_, "alice", body);
    }
    grpc::ChannelArguments arguments;
    arguments.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);  // Keeps the HTTP/2 flow-control window small.
    stub_ = v1::MessageService::NewStub(
        grpc::CreateCustomChannel(target(), grpc::InsecureChannelCredentials(), arguments));
  }

  static service::ServiceOptions options() {
    auto options = fast_service_options();
    options.max_response_bytes_in_flight = 8UL * 1024 * 1024;
    return options;
  }

  // A call whose response body the client leaves unread until finish() is called. Before that, it reads only
  // the headers.
  struct UnreadCall {
    grpc::ClientContext context;
    grpc::CompletionQueue queue;
    v1::ListMessagesResponse response;
    grpc::Status status;
    std::unique_ptr<grpc::ClientAsyncResponseReader<v1::ListMessagesResponse>> call;

    [[nodiscard]] bool wait() {
      void* tag = nullptr;
      bool ok = false;
      return queue.Next(&tag, &ok) && ok;
    }
    [[nodiscard]] grpc::Status finish() {
      call->Finish(&response, &status, nullptr);
      EXPECT_TRUE(wait());
      return status;
    }
  };

  // Starts a call and waits for the headers of its response, which may be an error.
  [[nodiscard]] std::unique_ptr<UnreadCall> start_unread_call() const {
    auto unread = std::make_unique<UnreadCall>();
    authorize(unread->context, alice_);
    unread->call = stub_->PrepareAsyncListMessages(&unread->context, page(), &unread->queue);
    unread->call->StartCall();
    unread->call->ReadInitialMetadata(nullptr);
    (void)unread->wait();
    return unread;
  }

  [[nodiscard]] grpc::Status list() const {
    grpc::ClientContext context;
    authorize(context, alice_);
    v1::ListMessagesResponse response;
    return messages_->ListMessages(&context, page(), &response);
  }

  [[nodiscard]] grpc::Status send() const {
    grpc::ClientContext context;
    authorize(context, alice_);
    v1::SendMessageRequest request;
    request.set_recipient("alice");
    request.set_body("hello");
    v1::SendMessageResponse response;
    return messages_->SendMessage(&context, request, &response);
  }

  [[nodiscard]] static v1::ListMessagesRequest page() {
    v1::ListMessagesRequest request;
    request.set_page_size(base::kMaxPageSize);
    return request;
  }

  [[nodiscard]] std::size_t unread_bytes() const { return api_.service->load().response_bytes_in_flight; }

  const User alice_ = api_.create_account("alice");
  std::unique_ptr<v1::MessageService::Stub> stub_;
};

TEST_F(UnreadResponses, AreLimitedInTotalSize) {
  EXPECT_TRUE(list().ok());
  std::vector<std::unique_ptr<UnreadCall>> unread;
  for (int i = 0; i < 12; ++i) {
    unread.push_back(start_unread_call());
  }
  EXPECT_GT(unread_bytes(), 4UL * 1024 * 1024);
  EXPECT_LE(unread_bytes(), options().max_response_bytes_in_flight);
  const auto refused = list();
  EXPECT_EQ(refused.error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
  const auto error = details(refused);
  EXPECT_EQ(error.reason, "OVERLOADED");
  EXPECT_EQ(error.outcome, base::Outcome::refused);
  EXPECT_GT(error.retry_after_ms, 0U);
  EXPECT_TRUE(send().ok()) << "small responses have reserved memory";
  EXPECT_TRUE(unread.front()->finish().ok()) << "a client that resumes reading receives everything";
  EXPECT_GT(unread.front()->response.messages_size(), 50);
  for (const auto& pending : unread) {
    pending->context.TryCancel();
  }
  for (std::size_t i = 1; i < unread.size(); ++i) {
    EXPECT_FALSE(unread[i]->finish().ok());
  }
  EXPECT_TRUE(wait_until([&] { return unread_bytes() == 0; }));
  EXPECT_TRUE(list().ok());
}

class ResponseTimeout : public UnreadResponses {
 protected:
  ResponseTimeout() : UnreadResponses({.response_timeout = 300ms}) {}
};

TEST_F(ResponseTimeout, DropsUnreadResponse) {
  const auto unread = start_unread_call();
  EXPECT_TRUE(wait_until([&] { return unread_bytes() == 0; })) << "nothing is kept for it";
  EXPECT_FALSE(unread->finish().ok());
  EXPECT_TRUE(wait_until([&] { return send().ok(); })) << "others are answered in that time";
}

TEST_F(ResponseTimeout, DropsUnreadRestOfEndedStream) {
  const User bob = api_.create_account("bob");
  grpc::ClientContext context;
  authorize(context, bob);
  const auto stream = stub_->Watch(&context, v1::WatchRequest());
  ASSERT_TRUE(wait_until([&] { return api_.node.watchers() == 1; }));
  // Send enough to fill the HTTP/2 flow-control window, but not the server's queue for the watch.
  for (int i = 0; i < 16; ++i) {
    (void)api_.send(bob, "bob", std::string(base::kMaxBodyBytes, 'x'));
  }
  ASSERT_TRUE(wait_until([&] { return unread_bytes() > 0; }));
  EXPECT_EQ(api_.service->open_streams(), 1U);
  ASSERT_TRUE(api_.call<v1::LogOutResponse>(v1::LogOutRequest(), bob.authorization()));
  EXPECT_TRUE(wait_until([&] { return api_.service->open_streams() == 0; }));
  EXPECT_TRUE(wait_until([&] { return unread_bytes() == 0; }));
  v1::WatchResponse response;
  while (stream->Read(&response)) {
  }
  EXPECT_FALSE(stream->Finish().ok());
}

TEST_F(UnreadResponses, IncludeQueuedStreamEvents) {
  grpc::ClientContext context;
  authorize(context, alice_);
  const auto stream = stub_->Watch(&context, v1::WatchRequest());
  ASSERT_TRUE(wait_until([&] { return api_.node.watchers() == 1; }));
  std::size_t peak_bytes = 0;
  const std::string body(base::kMaxBodyBytes, 'x');
  EXPECT_TRUE(wait_until(
      [&] {
        (void)api_.send(alice_, "alice", body);
        peak_bytes = std::max(peak_bytes, unread_bytes());
        return api_.node.watchers() == 0;
      },
      std::chrono::minutes(1), 0ms));
  EXPECT_GT(peak_bytes, 100'000U);
  EXPECT_LT(peak_bytes, 1'000'000U) << "memory stays far below the normal limit of one stream";
  v1::WatchResponse response;
  while (stream->Read(&response)) {
  }
  EXPECT_EQ(details(stream->Finish()).reason, "STREAM_TOO_SLOW");
  EXPECT_TRUE(wait_until([&] { return unread_bytes() == 0; }));
}

class StreamLimits : public GrpcApi {
 protected:
  StreamLimits() : GrpcApi({.max_health_watches = 1, .max_reflection_streams = 1}) {}
};

TEST_F(StreamLimits, LimitHealthWatches) {
  const auto health = grpc::health::v1::Health::NewStub(channel_);
  grpc::health::v1::HealthCheckResponse response;
  {
    grpc::ClientContext context;
    const auto first = health->Watch(&context, {});
    ASSERT_TRUE(first->Read(&response));
    grpc::ClientContext context_of_second;
    const auto second = health->Watch(&context_of_second, {});
    EXPECT_FALSE(second->Read(&response));
    const auto status = second->Finish();
    EXPECT_EQ(status.error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
    EXPECT_EQ(details(status).reason, "TOO_MANY_STREAMS");
    EXPECT_TRUE(check_health(channel_, "", response).ok());
    context.TryCancel();
    EXPECT_FALSE(first->Finish().ok());
  }
  EXPECT_TRUE(wait_until([&] {
    grpc::ClientContext context;
    const auto later = health->Watch(&context, {});
    const bool is_accepted = later->Read(&response);
    context.TryCancel();
    (void)later->Finish();
    return is_accepted;
  }));
}

TEST_F(StreamLimits, LimitReflectionStreams) {
  GrpcBidiStream first(channel_);
  EXPECT_TRUE(first.round_trip(reflection_request(7, "*")));
  {
    GrpcBidiStream second(channel_);
    const auto status = second.finish();
    EXPECT_EQ(status.error_code(), grpc::StatusCode::RESOURCE_EXHAUSTED);
    EXPECT_EQ(details(status).reason, "TOO_MANY_STREAMS");
  }
  EXPECT_TRUE(first.finish().ok());
  EXPECT_TRUE(wait_until([&] { return GrpcBidiStream(channel_).finish().ok(); }));
}

class ReflectionWriteTimeout : public GrpcApi {
 protected:
  ReflectionWriteTimeout() : GrpcApi({.write_timeout = 300ms, .max_reflection_streams = 1}) {}
};

TEST_F(ReflectionWriteTimeout, EndsStreamThatClientDoesNotRead) {
  grpc::ChannelArguments arguments;
  arguments.SetInt(GRPC_ARG_HTTP2_BDP_PROBE, 0);  // Stop gRPC from enlarging the HTTP/2 flow-control window.
  // Retry if the machine pauses for so long that even the first response times out.
  std::optional<GrpcBidiStream> stalled;
  ASSERT_TRUE(wait_until([&] {
    stalled.emplace(grpc::CreateCustomChannel(target(), grpc::InsecureChannelCredentials(), arguments));
    return stalled->round_trip(reflection_request(7, "*")).has_value();
  })) << "it has the one place";
  for (int i = 0; i < 200; ++i) {  // The responses far exceed the HTTP/2 flow-control window.
    (void)stalled->write(reflection_request(4, "parley.v1.MessageService"));
  }
  EXPECT_TRUE(wait_until([&] { return GrpcBidiStream(channel_).finish().ok(); }));
  while (stalled->read()) {
  }
  EXPECT_FALSE(stalled->finish().ok());
}

// The write timeout applies to each response and not to the whole stream, so a stream whose client keeps
// reading must stay open. The test retries, in case a busy machine pauses the client for too long.
TEST_F(ReflectionWriteTimeout, KeepsStreamThatClientReads) {
  EXPECT_TRUE(wait_until([&] {
    GrpcBidiStream reflection(channel_);
    const auto end = std::chrono::steady_clock::now() + 1s;
    while (std::chrono::steady_clock::now() < end) {
      if (!reflection.round_trip(reflection_request(7, "*"))) {
        return false;
      }
    }
    return reflection.finish().ok();
  }));
}

}  // namespace
}  // namespace parley::test
