// Tests rule 16 of docs/protocol.md. A node whose state is unusable forwards most calls that need the state
// to the leader's service. The node handles all remaining calls itself, and never forwards a call that a peer
// has already forwarded.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <future>
#include <string>
#include <vector>

#include "tests/service/api.h"
#include "tests/service/service_calls.h"

namespace parley::test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr std::string_view kMessages = "parley.v1.MessageService";

// A follower whose state is unusable. Its linearizable reads fail, and its writes go to `leader`. Its stale
// reads use the leader's state, which a test can freeze to make them lag.
class BrokenNode : public node::ChatNode {
 public:
  explicit BrokenNode(LocalNode& leader) : leader_(leader) {}

  void write(chat::Command command, node::Deadline deadline, node::WriteCallback done) override {
    leader_.write(std::move(command), deadline, std::move(done));
  }
  void read(node::ReadMode mode, node::Deadline deadline, node::ReadCallback done) override {
    if (mode == node::ReadMode::stale && !unreadable) {
      leader_.read(mode, deadline, std::move(done));
      return;
    }
    const auto problem = unreadable ? base::NodeProblem::state_unreadable : base::NodeProblem::state_failed;
    done(std::unexpected(base::refused(problem, "The disk is full.")), {});
  }
  [[nodiscard]] std::unique_ptr<node::Subscription> watch(const node::WatchStart& start,
                                                          std::shared_ptr<node::WatchSink> sink) override {
    return leader_.watch(start, std::move(sink));
  }
  void call_leader(node::CallToLeader call, node::ApiCallback done) override {
    forwarded_calls.push_back(call);
    if (forced_response) {
      done(*forced_response);
      return;
    }
    leader_.api_handler()->on_call(std::move(call.call), call.deadline, std::move(done));
  }
  void set_api_handler(std::weak_ptr<node::ApiHandler> handler) override { api_handler = std::move(handler); }
  void run_admin_operation(node::AdminOperation, node::Deadline, node::AdminCallback done) override {
    done(node::AdminRefused{node::AdminRefusal::not_leader});
  }
  void back_up(std::shared_ptr<node::BackupSink>) override {}
  [[nodiscard]] node::BlobAccess& blobs() override { return leader_.blobs(); }
  [[nodiscard]] node::NodeStatus status() const override { return leader_.status(); }
  [[nodiscard]] std::optional<chat::TokenKey> token_key() const override { return leader_.token_key(); }
  [[nodiscard]] std::int64_t server_time_unix_ms() const override { return leader_.server_time_unix_ms(); }

  bool unreadable = false;  // If true, stale reads fail too.
  // If set, forwarded calls get this instead of the leader's response.
  std::optional<base::Result<std::string>> forced_response;
  std::vector<node::CallToLeader> forwarded_calls;
  std::weak_ptr<node::ApiHandler> api_handler;

 private:
  LocalNode& leader_;
};

base::Result<std::string> call_at(service::Service& service, std::string_view method,
                                  std::string_view request, const std::string& authorization) {
  return call_service_raw(service, std::string(method), request, {.authorization = authorization});
}

class CallForwarding : public ::testing::Test {
 protected:
  template <class Response, class Request>
  base::Result<Response> call(const Request& request, const std::string& authorization = {}) {
    return call_service<Response>(service_, request, {.authorization = authorization});
  }
  // Passes a call to `handler`, as a node does with a call that a peer has forwarded.
  static base::Result<std::string> deliver_forwarded_call(const std::shared_ptr<node::ApiHandler>& handler,
                                                          node::ApiCall call) {
    std::promise<base::Result<std::string>> promise;
    auto future = promise.get_future();
    handler->on_call(std::move(call), std::chrono::steady_clock::now() + std::chrono::seconds(10),
                     [&](base::Result<std::string> result) { promise.set_value(std::move(result)); });
    return future.get();
  }
  // Parses the request of the forwarded call with the given index.
  template <class Request>
  Request forwarded_request(std::size_t index) {
    Request request;
    EXPECT_TRUE(request.ParseFromString(std::string(node_.forwarded_calls.at(index).call.request.view())));
    return request;
  }

  Api leader_;
  User alice_ = leader_.create_account("alice");
  BrokenNode node_{leader_.node};
  service::Service service_{node_, fast_service_options()};
};

template <class Request>
Request with_name(const std::string& name) {
  Request request;
  request.set_name(name);
  return request;
}

TEST_F(CallForwarding, ForwardsLinearizableReadsToTheLeader) {
  static_cast<void>(leader_.send(alice_, "alice", "a note"));
  const auto same_as_the_leader = [&](std::string_view method, const google::protobuf::Message& request) {
    const auto before = node_.forwarded_calls.size();
    const auto bytes = request.SerializeAsString();
    const auto here = call_at(service_, method, bytes, alice_.authorization());
    ASSERT_TRUE(here) << method << ": " << here.error().message;
    EXPECT_EQ(here, call_at(*leader_.service, method, bytes, alice_.authorization())) << method;
    ASSERT_THAT(node_.forwarded_calls, SizeIs(before + 1)) << method;
    const auto& call = node_.forwarded_calls.back();
    EXPECT_EQ(call.call.method, Api::service_of_method(std::string(method)) + "/" + std::string(method));
    EXPECT_EQ(call.call.request.view(), bytes);
    EXPECT_FALSE(call.is_write);
    EXPECT_TRUE(call.is_idempotent);
  };
  same_as_the_leader("GetAccount", with_name<v1::GetAccountRequest>("alice"));
  same_as_the_leader("ListAccounts", v1::ListAccountsRequest());
  same_as_the_leader("ListMessages", v1::ListMessagesRequest());
  same_as_the_leader("ListConversations", v1::ListConversationsRequest());
  same_as_the_leader("GetUnreadCounts", v1::GetUnreadCountsRequest());
  EXPECT_EQ(leader_.node.calls_to_leader(), 0U) << "the leader does not forward calls";
}

TEST_F(CallForwarding, DoesNotForwardCallsThatItCanHandleLocally) {
  v1::ListMessagesRequest stale;
  stale.set_stale(true);
  EXPECT_TRUE(call<v1::ListMessagesResponse>(stale, alice_.authorization()));
  EXPECT_TRUE(call<v1::GetStatusResponse>(v1::GetStatusRequest(), alice_.authorization()));
  v1::SendMessageRequest send;
  send.set_recipient("alice");
  send.set_body("forwarded as a write");
  EXPECT_TRUE(call<v1::SendMessageResponse>(send, alice_.authorization()));
  v1::CreateAccountRequest create = with_name<v1::CreateAccountRequest>("bob");
  create.set_password("password one");
  EXPECT_TRUE(call<v1::CreateAccountResponse>(create));
  EXPECT_FALSE(
      call<v1::GetAccountResponse>(with_name<v1::GetAccountRequest>("not a name"), alice_.authorization()));
  EXPECT_FALSE(call<v1::ListMessagesResponse>(v1::ListMessagesRequest(), "Bearer garbage"));
  EXPECT_THAT(node_.forwarded_calls, IsEmpty());
}

TEST_F(CallForwarding, ForwardsStaleReadsWhenTheStateIsUnreadable) {
  node_.unreadable = true;
  v1::ListMessagesRequest stale;
  stale.set_stale(true);
  const auto page = call<v1::ListMessagesResponse>(stale, alice_.authorization());
  ASSERT_TRUE(page) << page.error().message;
  EXPECT_TRUE(page->as_of().has_age_ms());
  EXPECT_TRUE(forwarded_request<v1::ListMessagesRequest>(0).stale());
}

TEST_F(CallForwarding, PasswordsAreCheckedAtTheLeader) {
  v1::LogInRequest log_in = with_name<v1::LogInRequest>("alice");
  log_in.set_password(alice_.password);
  const auto session = call<v1::LogInResponse>(log_in);
  ASSERT_TRUE(session) << session.error().message;
  EXPECT_TRUE(node_.forwarded_calls.at(0).is_write);
  EXPECT_FALSE(node_.forwarded_calls.at(0).is_idempotent) << "a login is not idempotent";
  v1::ChangePasswordRequest change;
  change.set_password(alice_.password);
  change.set_new_password("password two");
  EXPECT_TRUE(call<v1::ChangePasswordResponse>(change, "Bearer " + session->token()));
  const auto wrong = call<v1::LogInResponse>(log_in);
  ASSERT_FALSE(wrong);
  EXPECT_EQ(wrong.error().code, base::Code::unauthenticated);
  EXPECT_EQ(wrong.error().outcome, base::Outcome::refused);
  v1::DeleteAccountRequest remove;
  remove.set_password("password two");
  EXPECT_TRUE(call<v1::DeleteAccountResponse>(remove, "Bearer " + session->token()));
  ASSERT_THAT(node_.forwarded_calls, SizeIs(4));
  EXPECT_TRUE(node_.forwarded_calls[1].is_idempotent && node_.forwarded_calls[3].is_idempotent);
}

// The session is opened after this node's state stopped advancing, so this node cannot authenticate it.
TEST_F(CallForwarding, ForwardsWriteOfAnUnknownSessionAsACallWithARequestId) {
  leader_.node.freeze_stale_reads(true);
  v1::LogInRequest log_in = with_name<v1::LogInRequest>("alice");
  log_in.set_password(alice_.password);
  const auto session = call<v1::LogInResponse>(log_in);
  ASSERT_TRUE(session);
  const std::string authorization = "Bearer " + session->token();
  v1::SendMessageRequest send;
  send.set_recipient("alice");
  send.set_body("once");
  const auto sent = call<v1::SendMessageResponse>(send, authorization);
  ASSERT_TRUE(sent) << sent.error().message;
  ASSERT_THAT(node_.forwarded_calls, SizeIs(2));
  EXPECT_TRUE(node_.forwarded_calls[1].is_idempotent);
  const auto forwarded_send = forwarded_request<v1::SendMessageRequest>(1);
  EXPECT_FALSE(forwarded_send.request_id().empty()) << "this node generated a request id";
  EXPECT_EQ(forwarded_send.request_id(), sent->message().request_id());
  // Forwarding the call again, as after a change of leader, returns the result of the same write.
  v1::SendMessageResponse again;
  const auto bytes = deliver_forwarded_call(leader_.node.api_handler(), node_.forwarded_calls[1].call);
  ASSERT_TRUE(bytes && again.ParseFromString(*bytes));
  EXPECT_EQ(again.position(), sent->position());
  send.set_request_id(fresh_request_id(leader_.node));
  EXPECT_TRUE(call<v1::SendMessageResponse>(send, authorization));
  EXPECT_EQ(forwarded_request<v1::SendMessageRequest>(2).request_id(), send.request_id())
      << "the client's request id is kept";
  leader_.node.freeze_stale_reads(false);
}

// A retry of CreateAccount must be checked against the password of the account that the first attempt created
// (rule 5). This node's state is unusable, so the node forwards the retry to the leader.
TEST_F(CallForwarding, ForwardsRetriedCreateAccountToTheLeader) {
  v1::CreateAccountRequest create = with_name<v1::CreateAccountRequest>("bob");
  create.set_password("password one");
  create.set_request_id(fresh_request_id(leader_.node));
  const auto first = call<v1::CreateAccountResponse>(create);
  ASSERT_TRUE(first);
  ASSERT_THAT(node_.forwarded_calls, IsEmpty());
  const auto again = call<v1::CreateAccountResponse>(create);
  ASSERT_TRUE(again) << again.error().message;
  EXPECT_EQ(again->position(), first->position());
  ASSERT_THAT(node_.forwarded_calls, SizeIs(1));
  EXPECT_TRUE(node_.forwarded_calls[0].may_have_happened) << "this node has proposed the write";
  // If the receiving node's state is unusable too, the outcome must be unknown rather than refused.
  const auto at_broken_node = deliver_forwarded_call(node_.api_handler.lock(), node_.forwarded_calls[0].call);
  ASSERT_FALSE(at_broken_node);
  EXPECT_TRUE(node::is_state_broken(at_broken_node.error()));
  EXPECT_EQ(at_broken_node.error().outcome, base::Outcome::unknown);
}

TEST_F(CallForwarding, DoesNotForwardACallThatAPeerForwarded) {
  const node::ApiCall read{.method = "parley.v1.MessageService/ListMessages",
                           .request = {},
                           .authorization = alice_.authorization()};
  const auto answered = deliver_forwarded_call(leader_.node.api_handler(), read);
  EXPECT_TRUE(answered) << answered.error().message;
  const auto at_broken_node = deliver_forwarded_call(node_.api_handler.lock(), read);
  ASSERT_FALSE(at_broken_node);
  EXPECT_EQ(at_broken_node.error().reason, "STATE_FAILED");
  EXPECT_EQ(at_broken_node.error().outcome, base::Outcome::refused);
  EXPECT_THAT(node_.forwarded_calls, IsEmpty());
}

TEST_F(CallForwarding, RejectsForwardedCallsThatAreNodeLocalUnknownOrMalformed) {
  for (const char* method :
       {"parley.v1.ClusterService/GetStatus", "parley.v1.ClusterService/WatchStatus",
        "parley.v1.MessageService/Watch", "parley.v1.MessageService/Nothing", "nothing", ""}) {
    const auto refused =
        deliver_forwarded_call(leader_.node.api_handler(),
                               {.method = method, .request = {}, .authorization = alice_.authorization()});
    ASSERT_FALSE(refused) << method;
    EXPECT_EQ(refused.error().code, base::Code::unimplemented) << method;
  }
  const auto garbage =
      deliver_forwarded_call(leader_.node.api_handler(), {.method = "parley.v1.MessageService/ListMessages",
                                                          .request = base::Payload("\xff\xff"),
                                                          .authorization = alice_.authorization()});
  ASSERT_FALSE(garbage);
  EXPECT_EQ(garbage.error().code, base::Code::invalid_argument);
}

TEST_F(CallForwarding, StatusAndStreamsFailInsteadOfBeingForwarded) {
  leader_.node.freeze_stale_reads(true);
  v1::LogInRequest log_in = with_name<v1::LogInRequest>("alice");
  log_in.set_password(alice_.password);
  const auto session = leader_.call<v1::LogInResponse>(log_in);
  ASSERT_TRUE(session);
  const std::string authorization = "Bearer " + session->token();
  const auto status = call<v1::GetStatusResponse>(v1::GetStatusRequest(), authorization);
  ASSERT_FALSE(status);
  EXPECT_EQ(status.error().reason, "STATE_FAILED");
  const auto recorder = std::make_shared<StreamRecorder>();
  const auto watch = service_.open(*service::find_method(kMessages, "Watch"), "",
                                   {.authorization = authorization}, recorder);
  const auto end = recorder->wait_for_end();
  ASSERT_TRUE(end) << "a watch whose session cannot be looked up does not hang";
  EXPECT_EQ(end->reason, "STATE_FAILED");
  EXPECT_THAT(node_.forwarded_calls, IsEmpty());
  leader_.node.freeze_stale_reads(false);
}

TEST_F(CallForwarding, ReturnsForwardingErrorsWithoutRetrying) {
  const auto lost = base::outcome_unknown(base::Code::unavailable, "LEADER_LOST", "Its answer did not come.");
  node_.forced_response = std::unexpected(lost);
  v1::LogInRequest log_in = with_name<v1::LogInRequest>("alice");
  log_in.set_password(alice_.password);
  const auto answer = call<v1::LogInResponse>(log_in);
  ASSERT_FALSE(answer);
  EXPECT_EQ(answer.error(), lost);
  EXPECT_EQ(service_.load().calls_in_flight, 0U);
  // The service forwards a call only once, even if the response says that the leader's state is unusable too.
  node_.forced_response = std::unexpected(base::refused(base::NodeProblem::state_failed, "It leads."));
  EXPECT_FALSE(call<v1::ListMessagesResponse>(v1::ListMessagesRequest(), alice_.authorization()));
  EXPECT_THAT(node_.forwarded_calls, SizeIs(2));
}

TEST_F(CallForwarding, ForwardedCallIsCountedOnlyAtTheOriginalNode) {
  std::vector<std::string> at_leader;
  std::vector<std::string> here;
  const auto options_recording_to = [](std::vector<std::string>& names) {
    auto options = fast_service_options();
    options.on_response = [&names](const service::MethodInfo& method, base::Code, std::chrono::nanoseconds) {
      names.emplace_back(method.name);
    };
    return options;
  };
  service::Service leader(leader_.node, options_recording_to(at_leader));
  service::Service origin(node_, options_recording_to(here));
  EXPECT_TRUE(call_at(origin, "ListMessages", "", alice_.authorization()));
  EXPECT_THAT(here, ElementsAre("ListMessages"));
  EXPECT_THAT(at_leader, IsEmpty());
}

// This node cannot validate fields that its release does not define, so it does not forward them.
TEST_F(CallForwarding, DropsUnknownFieldsBeforeForwarding) {
  v1::SendMessageRequest send;
  send.set_recipient("alice");
  send.set_body("padded");
  std::string bytes = send.SerializeAsString();
  const std::size_t padding = base::kMaxRequestBytes - bytes.size() - 6;
  bytes += "\xfa\x7f";  // The tag of field 2047, length-delimited.
  for (std::size_t rest = padding; true; rest >>= 7U) {
    bytes += static_cast<char>((rest & 0x7fU) | (rest > 0x7fU ? 0x80U : 0U));
    if (rest <= 0x7fU) {
      break;
    }
  }
  bytes.append(padding, 'p');
  ASSERT_LE(bytes.size(), base::kMaxRequestBytes);
  node_.unreadable = true;  // The session lookup fails, so the call is forwarded.
  const auto sent = call_at(service_, "SendMessage", bytes, alice_.authorization());
  EXPECT_TRUE(sent) << sent.error().message;
  ASSERT_THAT(node_.forwarded_calls, SizeIs(1));
  EXPECT_LT(node_.forwarded_calls[0].call.request.size_bytes(), 200U);
}

}  // namespace
}  // namespace parley::test
