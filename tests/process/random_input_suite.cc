// Sends seeded random input to a real cluster. Each request is built by fill_valid(), has one field or byte
// mutated, and goes to the next node in turn. No node may crash, and a refused request may change nothing but
// the stored results and the records of failed logins.
#include <SQLiteCpp/SQLiteCpp.h>
#include <fmt/format.h>
#include <google/protobuf/descriptor.h>
#include <google/protobuf/stubs/logging.h>
#include <gtest/gtest.h>

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "client/request_id_generator.h"
#include "tests/process/api_cases/result_assertions.h"
#include "tests/process/api_cases/test_user.h"
#include "tests/process/support/cluster.h"
#include "tests/process/support/raw_api.h"
#include "tests/support/mutator.h"
#include "tests/support/state_rows.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using google::protobuf::Message;
using google::protobuf::MethodDescriptor;

constexpr std::uint32_t kSeed = 20'261'121;
constexpr int kRoundsPerMethod = 24;

std::vector<const MethodDescriptor*> all_methods() {
  std::vector<const MethodDescriptor*> methods;
  const auto* file = v1::SendMessageRequest::descriptor()->file();
  for (int i = 0; i < file->service_count(); ++i) {
    for (int j = 0; j < file->service(i)->method_count(); ++j) {
      methods.push_back(file->service(i)->method(j));
    }
  }
  return methods;
}

class RandomInputSuite : public ::testing::TestWithParam<const MethodDescriptor*> {
 protected:
  static void SetUpTestSuite() {
    google::protobuf::SetLogHandler(nullptr);
    shared_cluster = std::make_unique<Cluster>(3);
    shared_cluster->wait_for_leader();
    // Each node writes its row of the `node` table once. Wait for those rows, so that they do not look like
    // the effect of a request.
    for (const int node : shared_cluster->ids()) {
      const auto state = open_state(node);
      EXPECT_TRUE(wait_until([&] {
        return state->execAndGet("SELECT count(*) FROM node").getInt() == shared_cluster->size();
      })) << "node "
          << node;
    }
  }
  static void TearDownTestSuite() { shared_cluster.reset(); }

  [[nodiscard]] static std::unique_ptr<SQLite::Database> open_state(int node) {
    return std::make_unique<SQLite::Database>((shared_cluster->data_folder(node) / "state.db").string(),
                                              SQLite::OPEN_READONLY, 10'000);
  }

  RandomInputSuite() {
    for (const int node : shared_cluster->ids()) {
      apis_.push_back(grpc_api(*shared_cluster, {node}));
      raw_apis_.push_back(raw_grpc_api(*shared_cluster, node));
      states_.push_back(open_state(node));
    }
  }

  [[nodiscard]] ApiUnderTest& api(int node) { return *apis_[static_cast<std::size_t>(node - 1)]; }

  [[nodiscard]] RawApi& raw_api(int node) { return *raw_apis_[static_cast<std::size_t>(node - 1)]; }

  void renew_user() {
    static int number = 0;
    context_.api = apis_.front().get();
    user_ = std::make_unique<TestUser>(context_, fmt::format("mallory{}", ++number));
    PARLEY_ASSERT_OK(user_->sign_up());
    const auto sent = user_->send(user_->name(), "before");
    PARLEY_ASSERT_OK(sent);
    message_id_ = sent->id();
  }

  // Returns the node's rows once it has applied all earlier acknowledged writes and has no deleted account
  // left to sweep.
  [[nodiscard]] std::vector<std::string> rows_at(int node) {
    auto& state = *states_[static_cast<std::size_t>(node - 1)];
    EXPECT_TRUE(wait_until([&] {
      // A linearizable read makes the node commit its applied entries to state.db.
      v1::GetAccountRequest request;
      request.set_name(user_->name());
      v1::GetAccountResponse found;
      return api(node).call("GetAccount", user_->token(), request, found).has_value() &&
             state.execAndGet("SELECT count(*) FROM deletion").getInt() == 0;
    }));
    return rows_unaffected_by_refusals(state);
  }

  // Sends a truncated field tag, which no method can decode. This gives every method at least one refusal.
  // Mutations cannot guarantee one, because some requests have no fields or accept any value.
  void expect_undecodable_request_is_refused(const MethodDescriptor& method) {
    const auto response = raw_api(1).call_bytes(method.service()->full_name(), method.name(), user_->token(),
                                                "\xff", std::chrono::seconds(60));
    ASSERT_FALSE(response.has_value()) << "an undecodable request was accepted";
    EXPECT_TRUE(response.error().outcome == base::Outcome::refused) << response.error().message;
  }

  static std::unique_ptr<Cluster> shared_cluster;

  CaseContext context_;
  std::vector<std::unique_ptr<ApiUnderTest>> apis_;  // These three vectors are indexed by node id - 1.
  std::vector<std::unique_ptr<RawApi>> raw_apis_;
  std::vector<std::unique_ptr<SQLite::Database>> states_;
  std::unique_ptr<TestUser> user_;
  std::uint64_t message_id_ = 0;
};

std::unique_ptr<Cluster> RandomInputSuite::shared_cluster;

TEST_P(RandomInputSuite, RefusedRequestsChangeNothing) {
  const MethodDescriptor& method = *GetParam();
  Mutator mutator(kSeed + static_cast<std::uint32_t>(method.full_name().size()) +
                  100U * static_cast<std::uint32_t>(method.index()));
  ASSERT_NO_FATAL_FAILURE(renew_user());
  auto rows = rows_at(1);
  // A random request can start a watch at a position that the log has not reached. Such a watch correctly
  // waits for that position, so streaming methods get a short timeout.
  const std::chrono::milliseconds limit = std::chrono::seconds(method.server_streaming() ? 1 : 60);
  int decoded = 0;
  int refused = 0;
  int unknown = 0;
  for (int round = 0; round < kRoundsPerMethod; ++round) {
    const int node = 1 + round % shared_cluster->size();
    const std::unique_ptr<Message> message(
        google::protobuf::MessageFactory::generated_factory()->GetPrototype(method.input_type())->New());
    fill_valid(*message, {.name = user_->name(),
                          .password = user_->password(),
                          .account_id = user_->id(),
                          .message_id = message_id_,
                          .request_id = client::RequestIdGenerator({}).generate()});
    std::string bytes;
    if (mutator.below(3) == 0) {
      bytes = message->SerializeAsString();
      mutator.mutate_byte(bytes);
    } else {
      mutator.mutate(*message);
      bytes = message->SerializePartialAsString();
    }
    decoded += std::unique_ptr<Message>(message->New())->ParseFromString(bytes) ? 1 : 0;
    const auto response =
        raw_api(node).call_bytes(method.service()->full_name(), method.name(), user_->token(), bytes, limit);
    if (!response) {
      EXPECT_NE(base::to_string(response.error().code), "INTERNAL") << response.error().message;
      EXPECT_NE(response.error().message, "");
    }
    if (!response && response.error().outcome == base::Outcome::refused) {
      ++refused;
      EXPECT_EQ(rows_at(node), rows) << method.name() << ", round " << round << ": "
                                     << response.error().message;
      continue;
    }
    // The mutated request was still valid, or its outcome is unknown (as after a change of leader). Either
    // way it may have changed rows, so read them again.
    unknown += response ? 0 : 1;
    if (!user_->unread_counts().has_value()) {
      ASSERT_NO_FATAL_FAILURE(renew_user());
    }
    rows = rows_at(node);
  }
  expect_undecodable_request_is_refused(method);  // The last loop below checks that no row has changed.
  // At most a quarter of the outcomes may be unknown. Streams are exempt from this limit, because a stream
  // without events ends with its timeout, which counts as unknown.
  EXPECT_TRUE(method.server_streaming() || unknown <= kRoundsPerMethod / 4) << unknown << " are unknown";
  EXPECT_GE(10 * decoded, 3 * kRoundsPerMethod) << "too many inputs fail to decode";
  for (const int node : shared_cluster->ids()) {
    EXPECT_TRUE(shared_cluster->is_running(node)) << "node " << node;
    EXPECT_EQ(rows_at(node), rows) << "node " << node;
  }
  RecordProperty("decoded", decoded);
  RecordProperty("refused", refused);
}

INSTANTIATE_TEST_SUITE_P(RandomInputSuite, RandomInputSuite, ::testing::ValuesIn(all_methods()),
                         [](const auto& info) { return info.param->name(); });

}  // namespace
}  // namespace parley::testing
