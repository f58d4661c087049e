// Tests the notes below the table of `parley cluster status`, such as how many voters may fail.
#include "cli/cluster/cluster_status.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

namespace parley::cli {
namespace {

// Returns node 1's status of a cluster of three voters and one learner, in which `working_voters` voters are
// healthy.
v1::GetStatusResponse status_with_working_voters(std::uint32_t working_voters) {
  v1::GetStatusResponse status;
  status.set_node_id(1);
  for (std::uint32_t id = 1; id <= 4; ++id) {
    v1::Node& node = *status.add_nodes();
    node.set_id(id);
    node.set_suffrage(id == 4 ? v1::SUFFRAGE_LEARNER : v1::SUFFRAGE_VOTER);
    node.set_healthy(id <= working_voters);
  }
  return status;
}

// Returns the last note below the status table, for a command that has queried only node 1.
std::string note_with_working_voters(std::uint32_t working_voters) {
  const v1::GetStatusResponse status = status_with_working_voters(working_voters);
  return format_status_table(status, {{1, status}}, false).back();
}

TEST(ClusterStatus, NoteSaysHowManyVotersMayFailOrThatTheMajorityIsLost) {
  using ::testing::HasSubstr;
  EXPECT_THAT(note_with_working_voters(3), HasSubstr("the chat survives the loss of 1 of the voters"));
  EXPECT_THAT(note_with_working_voters(2), HasSubstr("the chat stops if one more voter fails"));
  EXPECT_THAT(
      note_with_working_voters(1),
      HasSubstr("only nodes 1, 2, 3 can vote, and fewer than a majority of the voters are known to work"));
}

// The other nodes report a node as healthy for a short time after it has stopped.
TEST(ClusterStatus, NoteDoesNotCountAVoterThatDidNotRespond) {
  const v1::GetStatusResponse status = status_with_working_voters(3);
  EXPECT_THAT(format_status_table(status, {{1, status}, {2, status}}, true).back(),
              ::testing::HasSubstr("the chat stops if one more voter fails"));
}

TEST(ClusterStatus, NoteNamesTheHealthyNodesThatTheCommandCouldNotQuery) {
  const v1::GetStatusResponse status = status_with_working_voters(3);
  EXPECT_THAT(format_status_table(status, {{1, status}}, true),
              ::testing::Contains(::testing::StartsWith("node 1 is in contact with nodes 2, 3, which")));
}

}  // namespace
}  // namespace parley::cli
