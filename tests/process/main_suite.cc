// Runs the API test cases against five real nodes. Each case runs through the leader and through a follower,
// over gRPC, Connect with JSON, and Connect with protobuf.
#include <gtest/gtest.h>

#include <csignal>
#include <memory>
#include <string>
#include <tuple>

#include "tests/process/api_cases/api_cases.h"
#include "tests/process/support/cluster.h"

namespace parley::testing {
namespace {

enum class EntryNode : bool { leader, follower };

struct DialectParam {
  std::string name;
  std::string prefix;  // Starts the account names, because all dialects share one cluster.
  ApiFactory api;
};

class MainSuite : public ::testing::TestWithParam<std::tuple<DialectParam, EntryNode>> {
 protected:
  static std::shared_ptr<Cluster>& cluster() {
    static std::shared_ptr<Cluster> cluster;
    return cluster;
  }
  static void SetUpTestSuite() { cluster() = std::make_shared<Cluster>(5); }
  static void TearDownTestSuite() { cluster().reset(); }

  // Runs the case called `name`. If the leader changes meanwhile, the case runs through a node with another
  // role than the test's name says, which is harmless.
  void run(const std::string& name) {
    const int leader = cluster()->wait_for_leader();
    const auto& [dialect, entry_node] = GetParam();
    const bool is_leader = entry_node == EntryNode::leader;
    const auto api = dialect.api(*cluster(), {is_leader ? leader : cluster()->any_follower(leader)});
    const CaseContext context{.api = api.get()};
    for (const Case& test_case : all_cases(context, dialect.prefix + (is_leader ? "l." : "f."))) {
      if (test_case.name != name) {
        continue;
      }
      for (const Step& step : test_case.steps) {
        SCOPED_TRACE(test_case.name + ": " + step.name);
        step.run();
        ASSERT_FALSE(HasFatalFailure());
      }
      return;
    }
    FAIL() << "there is no case " << name;
  }
};

#define PARLEY_MAIN_CASE(name) \
  TEST_P(MainSuite, name) { run(#name); }
PARLEY_MAIN_CASE(Create)
PARLEY_MAIN_CASE(LogIn)
PARLEY_MAIN_CASE(ChangePassword)
PARLEY_MAIN_CASE(LookUp)
PARLEY_MAIN_CASE(ListByGlob)
PARLEY_MAIN_CASE(DeleteAccount)
PARLEY_MAIN_CASE(Send)
PARLEY_MAIN_CASE(List)
PARLEY_MAIN_CASE(PagesWhileMessagesComeAndGo)
PARLEY_MAIN_CASE(UnreadCounts)
PARLEY_MAIN_CASE(MarkRead)
PARLEY_MAIN_CASE(Delete)
PARLEY_MAIN_CASE(Team)
PARLEY_MAIN_CASE(Activity)
PARLEY_MAIN_CASE(Threads)
PARLEY_MAIN_CASE(PreferencesAndGroups)
#undef PARLEY_MAIN_CASE

// Fails if a case is added without being listed above.
TEST(MainCases, ListsAllCases) { EXPECT_EQ(all_cases(CaseContext{}, "x").size(), 16U); }

std::string name_of(const ::testing::TestParamInfo<MainSuite::ParamType>& dialect) {
  return std::get<0>(dialect.param).name +
         (std::get<1>(dialect.param) == EntryNode::leader ? "ThroughTheLeader" : "ThroughAFollower");
}

const DialectParam kGrpc{"Grpc", "m", grpc_api};
const DialectParam kConnectJson{"ConnectJson", "j", connect_json_api};
const DialectParam kConnectProto{"ConnectProto", "p", connect_proto_api};

// The default run covers each dialect and each role at least once. The remaining combinations are long tests.
INSTANTIATE_TEST_SUITE_P(Api, MainSuite,
                         ::testing::Values(std::tuple(kGrpc, EntryNode::leader),
                                           std::tuple(kConnectJson, EntryNode::follower),
                                           std::tuple(kConnectProto, EntryNode::follower)),
                         name_of);
INSTANTIATE_TEST_SUITE_P(Long, MainSuite,
                         ::testing::Values(std::tuple(kGrpc, EntryNode::follower),
                                           std::tuple(kConnectJson, EntryNode::leader),
                                           std::tuple(kConnectProto, EntryNode::leader)),
                         name_of);

}  // namespace
}  // namespace parley::testing
