// Tests calls and watches whose server list includes foreign servers: ports that are not client ports, and
// nodes of another cluster.
#include "client/foreign_servers.h"

#include <gmock/gmock.h>
#include <grpcpp/security/server_credentials.h>
#include <grpcpp/server_builder.h>
#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <variant>
#include <vector>

#include "client/client.h"
#include "client/grpc_error.h"
#include "client/watch.h"
#include "tests/client/line_log.h"
#include "tests/client/scripted_server.h"
#include "tests/support/wait_until.h"

namespace parley::client {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::AllOf;
using testing::dead_address;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using testing::refused_status;
using testing::Script;
using testing::ScriptedServer;
using ::testing::SizeIs;

// A gRPC server that, like a peer port, has none of the methods that the tests call.
class PeerPort {
 public:
  PeerPort() {
    grpc::ServerBuilder builder;
    builder.RegisterService(&other_);
    builder.AddChannelArgument(GRPC_ARG_ALLOW_REUSEPORT, 0);
    builder.AddListeningPort("127.0.0.1:0", grpc::InsecureServerCredentials(), &port_);
    server_ = builder.BuildAndStart();
  }
  ~PeerPort() { server_->Shutdown(std::chrono::system_clock::now()); }
  PeerPort(const PeerPort&) = delete;
  PeerPort& operator=(const PeerPort&) = delete;

  [[nodiscard]] base::Address address() const { return {"127.0.0.1", static_cast<std::uint16_t>(port_)}; }

 private:
  v1::ClusterService::Service other_;
  int port_ = 0;
  std::unique_ptr<grpc::Server> server_;
};

// A fake node that answers sends, account lookups and watches with one fixed status. If that status is OK, a
// watch gets one heartbeat and stays open. The node records the request ids of the sends.
class FixedStatusNode {
 public:
  explicit FixedStatusNode(grpc::Status status) : status_(std::move(status)) {}

  [[nodiscard]] Script script() {
    Script script;
    script.send_message = [this](grpc::ServerContext&, const v1::SendMessageRequest& request,
                                 v1::SendMessageResponse&) {
      const std::scoped_lock lock(mutex_);
      ids_.push_back(request.request_id());
      return status_;
    };
    script.get_account = [this](grpc::ServerContext&, const v1::GetAccountRequest&, v1::GetAccountResponse&) {
      ++reads_;
      return status_;
    };
    script.watch = [this](grpc::ServerContext& context, const v1::WatchRequest&,
                          grpc::ServerWriter<v1::WatchResponse>& writer) {
      if (!status_.ok()) {
        return status_;
      }
      v1::WatchResponse response;
      response.set_position(7);
      response.mutable_heartbeat()->set_writable(true);
      writer.Write(response);
      EXPECT_TRUE(testing::wait_until([&] { return context.IsCancelled(); }));
      return grpc::Status(grpc::StatusCode::CANCELLED, "");
    };
    return script;
  }
  [[nodiscard]] std::vector<std::string> ids() const {
    const std::scoped_lock lock(mutex_);
    return ids_;
  }
  [[nodiscard]] int reads() const { return reads_; }

 private:
  const grpc::Status status_;
  std::atomic<int> reads_ = 0;
  mutable std::mutex mutex_;
  std::vector<std::string> ids_;
};

grpc::Status foreign_token_status() {
  v1::ErrorInfo info;
  info.set_reason("TOKEN_MALFORMED");
  info.set_outcome(v1::OUTCOME_REFUSED);
  return testing::error_status(grpc::StatusCode::UNAUTHENTICATED,
                               "The token is not one of this cluster; log in again.", info);
}

// Returns options with which the first attempt goes to the first server, and failed servers are never
// skipped.
ClientOptions options_without_skipping(std::vector<base::Address> servers) {
  ClientOptions options;
  options.servers = std::move(servers);
  options.token = "of-our-cluster";
  options.timeout = seconds(600);  // Longer than a test may run.
  // Tests count attempts, so use long timeouts that a slow machine cannot exceed.
  options.connect_timeout = options.attempt_timeout = options.keepalive_interval = seconds(20);
  options.first_server = 0;
  options.skip_times = {.initial = milliseconds(0), .max = milliseconds(0)};
  return options;
}

v1::SendMessageRequest request_to_bob() {
  v1::SendMessageRequest request;
  request.set_recipient("bob");
  request.set_body("hello");
  return request;
}

// Expects `outcome` to be Refused, and returns its error.
base::Error expect_refused(const WriteOutcome<v1::SendMessageResponse>& outcome) {
  const auto* const refused = std::get_if<Refused>(&outcome);
  EXPECT_NE(refused, nullptr) << "index " << outcome.index();
  return refused == nullptr ? base::Error{} : refused->error;
}

// Cancels a call once the given number of attempts have failed.
class StopAfter {
 public:
  explicit StopAfter(int attempts) : attempts_(attempts) {}
  [[nodiscard]] CallOptions call() {
    return {.stop = stop_.get_token(), .on_retry = [this](const RetryInfo& retry) {
              if (retry.attempts >= attempts_) {
                stop_.request_stop();
              }
            }};
  }

 private:
  const int attempts_;
  std::stop_source stop_;
};

TEST(ForeignServers, FailsOverFromPeerPortWithSameRequestId) {
  FixedStatusNode node(grpc::Status::OK);
  const PeerPort peer;
  const ScriptedServer server(node.script());
  for (int attempt = 0; attempt < 4; ++attempt) {
    Client client(options_without_skipping({peer.address(), server.address()}));
    std::vector<RetryInfo> retries;
    auto request = request_to_bob();
    request.set_request_id("01890a5d-ac96-774c-bcce-b302099a8057");
    const auto outcome =
        client.send_message(request, {.on_retry = [&](const RetryInfo& retry) { retries.push_back(retry); }});
    EXPECT_TRUE(std::holds_alternative<Done<v1::SendMessageResponse>>(outcome));
    ASSERT_THAT(retries, SizeIs(1));
    EXPECT_EQ(retries[0].error.outcome, base::Outcome::refused) << "the request had no effect on that server";
    EXPECT_TRUE(client.get_account({}).has_value());
  }
  EXPECT_THAT(node.ids(), AllOf(SizeIs(4), Each("01890a5d-ac96-774c-bcce-b302099a8057")));
}

TEST(ForeignServers, ExplainsAnHttpStatusFromAReverseProxy) {
  const auto message_for = [](const std::string& http_status) {
    const grpc::Status status(grpc::StatusCode::UNKNOWN, "Received http2 header with status: " + http_status);
    return to_attempt_error(status, "proxy:443").error.message;
  };
  EXPECT_THAT(message_for("415"), AllOf(HasSubstr("proxy:443"), HasSubstr("does not forward gRPC")));
  EXPECT_THAT(message_for("503"), HasSubstr("found no working node"));
}

TEST(ForeignServers, RefusesCallIfAllServersArePeerPorts) {
  const PeerPort first;
  const PeerPort second;
  Client client(options_without_skipping({first.address(), second.address()}));
  const base::Error error = expect_refused(client.send_message(request_to_bob()));
  EXPECT_EQ(error.reason, kNoClientPortReason);
  EXPECT_EQ(error.outcome, base::Outcome::refused);
  EXPECT_THAT(error.message, HasSubstr(base::to_string(first.address()) + " does not serve clients"));
  const auto result = client.get_account({});
  ASSERT_FALSE(result.has_value());
  EXPECT_EQ(result.error().reason, kNoClientPortReason);
}

TEST(ForeignServers, PeerPortNeverTurnsUnknownIntoRefused) {
  FixedStatusNode lost({grpc::StatusCode::UNAVAILABLE, "the reply was lost"});
  const ScriptedServer server(lost.script());
  const PeerPort peer;
  Client client(options_without_skipping({server.address(), peer.address()}));
  StopAfter two(2);
  const auto outcome = client.send_message(request_to_bob(), two.call());
  const auto* const unknown = std::get_if<Unknown>(&outcome);
  ASSERT_NE(unknown, nullptr);
  EXPECT_EQ(unknown->error.message, "the reply was lost");
  EXPECT_THAT(lost.ids(), ElementsAre(unknown->request_id));
}

// The client's gRPC library reports an unparsable response as UNIMPLEMENTED, the same code that a peer port
// returns. But here the node has executed the write, so the outcome must be unknown and not refused.
TEST(ForeignServers, UnparsableResponseIsNotMistakenForPeerPort) {
  Script script;
  script.send_message = [](grpc::ServerContext&, const v1::SendMessageRequest&,
                           v1::SendMessageResponse& response) {
    response.mutable_message()->set_body("no text \xff");
    return grpc::Status::OK;
  };
  const ScriptedServer server(script);
  Client client(options_without_skipping({server.address()}));
  EXPECT_TRUE(std::holds_alternative<Unknown>(client.send_message(request_to_bob())));
}

TEST(ForeignServers, UnimplementedErrorFromNodeIsFinal) {
  FixedStatusNode first(refused_status(grpc::StatusCode::UNIMPLEMENTED, ""));
  FixedStatusNode second(grpc::Status::OK);
  const ScriptedServer first_server(first.script());
  const ScriptedServer second_server(second.script());
  Client client(options_without_skipping({first_server.address(), second_server.address()}));
  EXPECT_EQ(expect_refused(client.send_message(request_to_bob())).reason, "SCRIPTED");
  EXPECT_THAT(second.ids(), SizeIs(0));
}

TEST(ForeignServers, FailsOverFromNodeOfAnotherCluster) {
  FixedStatusNode other(foreign_token_status());
  FixedStatusNode ours(grpc::Status::OK);
  const ScriptedServer first(other.script());
  const ScriptedServer second(ours.script());
  for (int attempt = 0; attempt < 4; ++attempt) {
    Client client(options_without_skipping({first.address(), second.address()}));
    EXPECT_TRUE(std::holds_alternative<Done<v1::SendMessageResponse>>(client.send_message(request_to_bob())));
    EXPECT_TRUE(client.get_account({}).has_value());
  }
  EXPECT_THAT(other.ids(), SizeIs(4));
  EXPECT_EQ(other.reads(), 4);
}

TEST(ForeignServers, PrefersNodeErrorToPeerPortErrorIfAllAreForeign) {
  FixedStatusNode other(foreign_token_status());
  const ScriptedServer first(other.script());
  const ScriptedServer second(other.script());
  const PeerPort peer;
  Client client(options_without_skipping({first.address(), second.address(), peer.address()}));
  const CallOptions call{.unreachable_timeout = milliseconds(0)};
  const base::Error error = expect_refused(client.send_message(request_to_bob(), call));
  EXPECT_EQ(error.code, base::Code::unauthenticated);
  EXPECT_EQ(error.reason, "TOKEN_MALFORMED");
  EXPECT_THAT(other.ids(), SizeIs(2)) << "each server was tried once";
  const auto result = client.get_account({}, call);
  ASSERT_FALSE(result.has_value());
  EXPECT_EQ(result.error().reason, "TOKEN_MALFORMED");
  EXPECT_EQ(other.reads(), 2);
}

// The only node that responds belongs to another cluster, and rejects the token with TOKEN_MALFORMED. The
// server list also contains a dead node. The client must not report TOKEN_MALFORMED, because the dead node
// may belong to the client's cluster and may come back.
TEST(ForeignServers, ReportsNoConnectionIfOnlyOwnNodeIsDead) {
  FixedStatusNode other(foreign_token_status());
  const ScriptedServer first(other.script());
  const base::Address dead = dead_address();
  const PeerPort peer;
  Client client(options_without_skipping({first.address(), dead, peer.address()}));
  const CallOptions call{.unreachable_timeout = milliseconds(0)};
  const base::Error error = expect_refused(client.send_message(request_to_bob(), call));
  EXPECT_EQ(error.code, base::Code::unavailable);
  EXPECT_EQ(error.reason, "NO_CONNECTION");
  EXPECT_THAT(error.message, HasSubstr(base::to_string(dead)));
  EXPECT_THAT(error.message,
              HasSubstr(base::to_string(first.address()) + " responded: The token is not one"));
  EXPECT_THAT(error.message, HasSubstr(base::to_string(peer.address()) + " does not serve clients"));
}

TEST(ForeignServers, ReportsOwnNodeErrorWhicheverServerWasTriedLast) {
  FixedStatusNode other(foreign_token_status());
  FixedStatusNode ours(refused_status(grpc::StatusCode::RESOURCE_EXHAUSTED, "too much to do"));
  const ScriptedServer first(other.script());
  const ScriptedServer second(ours.script());
  for (const int attempts : {2, 3}) {
    Client client(options_without_skipping({first.address(), second.address()}));
    StopAfter write(attempts);
    EXPECT_EQ(expect_refused(client.send_message(request_to_bob(), write.call())).message, "too much to do");
  }
  for (const int attempts : {2, 3}) {
    Client client(options_without_skipping({first.address(), second.address()}));
    StopAfter read(attempts);
    const auto result = client.get_account({}, read.call());
    ASSERT_FALSE(result.has_value());
    EXPECT_EQ(result.error().message, "too much to do");
  }
}

// Records a watch's connections and errors as lines of text.
class WatchLog final : public WatchHandler, public testing::LineLog {
 public:
  WatchLog() : LineLog(seconds(60)) {}

  void on_connected(const std::string& server, std::uint64_t) override { add("connected " + server); }
  void on_event(const v1::WatchResponse&) override {}
  void on_resync() override {}
  void on_stream_error(const std::string&, const base::Error& error) override {
    add("trouble " + error.reason);
  }
  void on_end(const base::Error& error) override { add("end " + error.reason); }
};

TEST(ForeignServers, WatchFailsOverToNodeOfOwnCluster) {
  FixedStatusNode other(foreign_token_status());
  FixedStatusNode ours(grpc::Status::OK);
  const PeerPort peer;
  const ScriptedServer first(other.script());
  const ScriptedServer second(ours.script());
  Client client(options_without_skipping({peer.address(), first.address(), second.address()}));
  WatchLog watch_log;
  const Watch watch(client, {}, watch_log);
  const std::string connected = "connected " + base::to_string(second.address());
  EXPECT_THAT(watch_log.wait_for(connected),
              ElementsAre("trouble NO_CLIENT_PORT", "trouble TOKEN_MALFORMED", connected));
}

TEST(ForeignServers, WatchEndsIfAllServersAreForeign) {
  FixedStatusNode other(foreign_token_status());
  const PeerPort peer;
  const ScriptedServer first(other.script());
  Client client(options_without_skipping({first.address(), peer.address()}));
  WatchLog watch_log;
  const Watch watch(client, {}, watch_log);
  EXPECT_THAT(watch_log.wait_for("end TOKEN_MALFORMED"),
              ElementsAre("trouble TOKEN_MALFORMED", "end TOKEN_MALFORMED"));
}

}  // namespace
}  // namespace parley::client
