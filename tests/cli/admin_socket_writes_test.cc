// Tests the request ids of the writes that `parley admin` sends through the admin socket.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "tests/cli/admin_socket_fixture.h"

namespace parley::testing {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

class CliAdminSocketWrites : public AdminSocketFixture {};

// Returns the request id that follows `prefix` in `text`, or an empty string if `prefix` is missing.
std::string request_id_after(const std::string& prefix, const std::string& text) {
  constexpr std::size_t kUuidLength = 36;
  const std::size_t start = text.find(prefix);
  return start == std::string::npos ? "" : text.substr(start + prefix.size(), kUuidLength);
}

TEST_F(CliAdminSocketWrites, RetryWithThePrintedRequestIdDoesNotUndoALaterChange) {
  api_.node.lose_next_reply();
  const auto unknown = run_as_operator({"admin", "registration", "open"});
  EXPECT_EQ(unknown.exit_code, 4) << unknown.err;
  const std::string request_id = request_id_after("--request-id ", unknown.err);
  ASSERT_NE(request_id, "") << unknown.err;

  ASSERT_EQ(run_as_operator({"admin", "registration", "closed"}).exit_code, 0);
  const auto retry = run_as_operator({"admin", "registration", "open", "--request-id", request_id});
  EXPECT_EQ(retry.exit_code, 0) << retry.err;
  EXPECT_THAT(run_as_operator({"admin", "registration", "--json"}).out, HasSubstr("REGISTRATION_CLOSED"));
}

TEST_F(CliAdminSocketWrites, OutcomeStaysUnknownIfTheRetryCannotReachTheLog) {
  api_.node.lose_next_reply();
  const auto unknown = run_as_operator({"admin", "registration", "open"});
  const std::string request_id = request_id_after("--request-id ", unknown.err);

  api_.node.refuse_writes(base::refused(base::Code::unavailable, "SHUTTING_DOWN", "The node is stopping."));
  const auto retry = run_as_operator({"admin", "registration", "open", "--request-id", request_id});
  EXPECT_EQ(retry.exit_code, 4) << retry.err;
  EXPECT_THAT(retry.err, HasSubstr("--request-id " + request_id));
  EXPECT_EQ(run_as_operator({"admin", "registration", "open"}).exit_code, 3);
}

TEST_F(CliAdminSocketWrites, RequestIdOfADifferentWriteIsRefused) {
  api_.node.lose_next_reply();
  const auto unknown = run_as_operator({"admin", "registration", "open"});
  const std::string request_id = request_id_after("--request-id ", unknown.err);

  const auto other =
      run_as_operator({"admin", "registration", "closed", "--request-id", request_id, "--json"});
  EXPECT_EQ(other.exit_code, 1) << other.err;
  EXPECT_THAT(other.err, HasSubstr("REQUEST_ID_REUSED"));
}

TEST_F(CliAdminSocketWrites, RetryOfACompletedDeletionExplainsWhyTheNameIsGone) {
  v1::CreateRoomRequest room;
  room.set_name("old");
  ASSERT_TRUE(api_.call<v1::CreateRoomResponse>(room, api_.create_account("ann").authorization()));
  ASSERT_EQ(run_as_operator({"admin", "bot", "create", "old"}).exit_code, 0);
  for (std::vector<std::string> command : {std::vector<std::string>{"admin", "delete-room", "old", "--yes"},
                                           {"admin", "bot", "delete", "old"}}) {
    api_.node.lose_next_reply();
    const auto unknown = run_as_operator(command);
    ASSERT_EQ(unknown.exit_code, 4) << unknown.err;
    EXPECT_THAT(run_as_operator(command).err, Not(HasSubstr("earlier attempt")));

    command.insert(command.end(), {"--request-id", request_id_after("--request-id ", unknown.err)});
    EXPECT_THAT(run_as_operator(command).err, HasSubstr("may have taken effect, for example by deleting"));
  }
}

TEST_F(CliAdminSocketWrites, JsonErrorForAnUnknownOutcomeHasTheRequestId) {
  api_.node.lose_next_reply();
  const auto unknown = run_as_operator({"admin", "registration", "open", "--json"});
  EXPECT_EQ(unknown.exit_code, 4) << unknown.err;
  EXPECT_NE(request_id_after(R"("requestId":")", unknown.err), "") << unknown.err;
}

TEST_F(CliAdminSocketWrites, WriteSucceedsIfTheLocalClockIsAheadOfTheCluster) {
  api_.node.advance_clock_ms(-std::chrono::milliseconds(std::chrono::hours(1)).count());
  const auto result = run_as_operator({"admin", "registration", "closed"});
  EXPECT_EQ(result.exit_code, 0) << result.err;
  EXPECT_THAT(run_as_operator({"admin", "registration", "--json"}).out, HasSubstr("REGISTRATION_CLOSED"));
}

}  // namespace
}  // namespace parley::testing
