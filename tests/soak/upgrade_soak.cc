// Upgrades a cluster from an older release to this build, under load. One test upgrades the nodes one by one,
// with a downgrade in between. The other upgrades a node that has fallen far behind. The environment variable
// PARLEY_RELEASED is the path of the old parleyd. `./dev soak upgrade` sets it, and docs/releases.md explains
// how to choose the release.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <cstdlib>
#include <set>
#include <string>

#include "base/ensure.h"
#include "tests/cli/cli_runner.h"
#include "tests/process/api_cases/test_user.h"
#include "tests/process/support/cluster.h"
#include "tests/process/support/membership_helpers.h"
#include "tests/soak/support/soak_run.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

std::string released_program() {
  const char* const path = std::getenv("PARLEY_RELEASED");
  base::ensure(path != nullptr, "PARLEY_RELEASED names the parleyd of an earlier release");
  return path;
}

class Upgrade : public ::testing::Test {
 protected:
  void start_version(int node, bool is_new) {
    if (is_new) {
      upgraded_.insert(node);
    } else {
      upgraded_.erase(node);
    }
    cluster_.start(node);
    wait_until_voter(cluster_, node);
  }
  void restart_with_version(int node, bool is_new) {
    cluster_.stop(node, SIGTERM);
    start_version(node, is_new);
    workload_.wait_for_more(200);
    print_progress("node {} is {}: {} sends, longest gap {} ms", node,
                   is_new ? "upgraded" : "back on the earlier release", workload_.acknowledged(),
                   workload_.take_longest_gap().count());
  }
  // Calls CreateFile at node 1. Returns the error's reason, or an empty string if the call succeeds.
  std::string create_file_error() {
    const auto api = grpc_api(cluster_, {1});
    const CaseContext context{.api = api.get()};
    TestUser uploader(context, "maker");
    EXPECT_TRUE(uploader.sign_up() || uploader.log_in());
    v1::CreateFileRequest request;
    request.set_name("empty");
    v1::CreateFileResponse response;
    const auto created = api->call("CreateFile", uploader.token(), request, response);
    if (created) {
      return "";
    }
    return created.error().reason.empty() ? "the method is unknown" : created.error().reason;
  }
  // Runs this build's `doctor` at `node`, in a cluster whose nodes run both releases.
  void expect_doctor_reaches_all_nodes(int node) {
    const CliResult doctor =
        CliRunner("").run({"cluster", "doctor", "--data", cluster_.data_folder(node).string()});
    EXPECT_THAT(doctor.out, ::testing::ContainsRegex("ok +ports +all are reachable")) << "at node " << node;
    EXPECT_THAT(doctor.out, ::testing::ContainsRegex("warning +versions")) << "at node " << node;
    EXPECT_EQ(doctor.err, "") << "at node " << node;
  }
  void expect_nothing_lost(const std::string& name) {
    const CheckResult result = finish_and_check(cluster_, workload_, cluster_.ids(), name);
    print_progress("{} acknowledged; lost {}, duplicated {}, reordered {}, diverged {}",
                   workload_.acknowledged(), result[Anomaly::lost], result[Anomaly::duplicated],
                   result[Anomaly::reordered], result[Anomaly::diverged]);
  }

  const SoakOptions soak_ = soak_options(1);
  const std::string released_ = released_program();
  std::set<int> upgraded_;
  Cluster cluster_{{.nodes = 3, .program = [this](int node) {
                      return upgraded_.contains(node) ? program("parleyd").string() : released_;
                    }}};
  MixedWorkload workload_{cluster_, {.users = 16, .seed = soak_.seed}};
};

TEST_F(Upgrade, RollingUpgradeWithDowngradeLosesNothing) {
  workload_.wait_for_more(500);
  // If the old release supports file uploads, CreateFile must keep working during the upgrade. If the old
  // release does not support them, CreateFile must be refused until all nodes are upgraded.
  const bool had_files = create_file_error().empty();
  restart_with_version(1, true);
  restart_with_version(2, true);
  EXPECT_EQ(create_file_error(), had_files ? "" : "UPGRADE_UNFINISHED");
  expect_doctor_reaches_all_nodes(1);
  expect_doctor_reaches_all_nodes(3);
  restart_with_version(1, false);
  restart_with_version(1, true);
  restart_with_version(3, true);
  EXPECT_TRUE(wait_until([this] { return create_file_error().empty(); }));
  restart_with_version(2, true);
  expect_nothing_lost("upgrade");
}

TEST_F(Upgrade, NodeWithOldReleaseDataCatchesUpWithUpgradedCluster) {
  workload_.wait_for_more(500);
  cluster_.stop(3, SIGKILL);
  restart_with_version(1, true);
  restart_with_version(2, true);
  workload_.wait_for_more(5'000);
  start_version(3, true);
  expect_nothing_lost("upgrade-late");
}

}  // namespace
}  // namespace parley::testing
