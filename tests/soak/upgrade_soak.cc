// Upgrades a cluster from the last release to this build, under load. One test upgrades the nodes one by one,
// with a downgrade in between. The other upgrades a node that has fallen far behind. PARLEY_RELEASED is the
// path of the last release's parleyd.
#include <gtest/gtest.h>

#include <csignal>
#include <cstdlib>
#include <set>
#include <string>

#include "base/ensure.h"
#include "tests/process/api_cases/test_user.h"
#include "tests/process/support/cluster.h"
#include "tests/process/support/membership_helpers.h"
#include "tests/soak/support/soak_run.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

std::string released_program() {
  const char* const path = std::getenv("PARLEY_RELEASED");
  base::ensure(path != nullptr, "PARLEY_RELEASED names the parleyd of the last release");
  return path;
}

class Upgrade : public ::testing::Test {
 protected:
  void begin_with(int node, bool is_new) {
    if (is_new) {
      upgraded_.insert(node);
    } else {
      upgraded_.erase(node);
    }
    cluster_.start(node);
    wait_until_it_votes(cluster_, node);
  }
  void change(int node, bool is_new) {
    cluster_.stop(node, SIGTERM);
    begin_with(node, is_new);
    crowd_.wait_for_more(200);
    say("node {} is {}: {} sends, longest gap {} ms", node, is_new ? "upgraded" : "of the last release again",
        crowd_.acknowledged(), crowd_.take_longest_gap().count());
  }
  // Creates a file at node 1. Returns the reason if that fails, or else an empty string.
  std::string why_no_file() {
    const auto api = grpc_api(cluster_, {1});
    const World world{.api = api.get()};
    Person maker(world, "maker");
    EXPECT_TRUE(maker.sign_up() || maker.log_in());
    v1::CreateFileRequest request;
    request.set_name("empty");
    v1::CreateFileResponse response;
    const auto made = api->call("CreateFile", maker.token(), request, response);
    if (made) {
      return "";
    }
    return made.error().reason.empty() ? "the method is unknown" : made.error().reason;
  }
  void expect_nothing_lost(const std::string& name) {
    const Verdict verdict = conclude(cluster_, crowd_, cluster_.ids(), name);
    say("{} acknowledged; lost {}, doubled {}, reordered {}, diverged {}", crowd_.acknowledged(),
        verdict[Flaw::lost], verdict[Flaw::doubled], verdict[Flaw::reordered], verdict[Flaw::diverged]);
  }

  const RunOptions run_ = run_options(1);
  const std::string released_ = released_program();
  std::set<int> upgraded_;
  Cluster cluster_{{.nodes = 3, .program = [this](int node) {
                      return upgraded_.contains(node) ? program("parleyd").string() : released_;
                    }}};
  Crowd crowd_{cluster_, {.people = 16, .seed = run_.seed}};
};

TEST_F(Upgrade, RollingUpgradeWithDowngradeLosesNothing) {
  crowd_.wait_for_more(500);
  // If the last release supports files, they keep working during the upgrade. Otherwise they become available
  // once the last node is upgraded.
  const bool had_files = why_no_file().empty();
  change(1, true);
  change(2, true);
  EXPECT_EQ(why_no_file(), had_files ? "" : "UPGRADE_UNFINISHED");
  change(1, false);
  change(1, true);
  change(3, true);
  EXPECT_TRUE(wait_until([this] { return why_no_file().empty(); }));
  change(2, true);
  expect_nothing_lost("upgrade");
}

TEST_F(Upgrade, NodeWithOldReleaseDataCatchesUpWithUpgradedCluster) {
  crowd_.wait_for_more(500);
  cluster_.stop(3, SIGKILL);
  change(1, true);
  change(2, true);
  crowd_.wait_for_more(5'000);
  begin_with(3, true);
  expect_nothing_lost("upgrade-late");
}

}  // namespace
}  // namespace parley::testing
