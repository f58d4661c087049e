// Tests the findings and remedies that `parley cluster doctor` derives from the nodes' reports.
#include "health/diagnosis.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

namespace parley::health {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

// Diagnoses two healthy nodes and `third`, and returns the findings that are not OK. A "!" after the subject
// marks an error, and a ":" marks a warning.
std::string problems_with(const NodeReport& third) {
  std::string all;
  for (const Finding& finding : diagnose(
           {{.id = 1, .report = NodeReport()}, {.id = 2, .report = NodeReport()}, {.id = 3, .report = third}},
           true)) {
    EXPECT_EQ(finding.remedy.empty(), finding.health == Health::ok) << finding.description;
    if (finding.health != Health::ok) {
      all += finding.subject + (finding.health == Health::wrong ? "! " : ": ") + finding.description;
    }
  }
  return all;
}

TEST(Diagnosis, SuggestsReplacingNodeOnlyIfMajorityIsReachable) {
  const auto proposes_replace = [](bool is_writable) {
    const std::vector<NodeObservation> nodes = {{.id = 1, .report = NodeReport()},
                                                {.id = 2, .report = NodeReport{.is_writable = is_writable}},
                                                {.id = 3, .closed_ports = {"--peer 192.0.2.3:7701"}}};
    return std::ranges::any_of(diagnose(nodes, is_writable),
                               [](const Finding& finding) { return finding.remedy.contains("replace"); });
  };
  EXPECT_TRUE(proposes_replace(true));
  EXPECT_FALSE(proposes_replace(false));
}

// If a majority restarts from old copies of its data, the node with the newer data aborts. To the other
// nodes, that node looks like any other stopped node.
TEST(Diagnosis, WarnsThatAStoppedNodeMayHaveTheOnlyCopyBeforeSuggestingToGiveItUp) {
  const std::vector<NodeObservation> nodes = {{.id = 1, .report = NodeReport()},
                                              {.id = 2, .report = NodeReport()},
                                              {.id = 3, .closed_ports = {"--peer 192.0.2.3:7701"}}};
  for (const bool is_ca_rotating : {false, true}) {
    const std::string remedy = diagnose(nodes, true, {}, is_ca_rotating).at(1).remedy;
    EXPECT_THAT(remedy.substr(0, remedy.find("parley cluster")),
                AllOf(HasSubstr("do not wipe this node"), HasSubstr("do not replace or remove")));
  }
}

TEST(Diagnosis, DoesNotClaimThatANodeRunsIfItMayHaveJustStopped) {
  const auto remedy = [](const std::optional<NodeReport>& report) {
    return diagnose({{.id = 1,
                      .closed_ports = {"--peer 192.0.2.1:7701"},
                      .is_in_contact = true,
                      .report = report}},
                    true)
        .at(1)
        .remedy;
  };
  EXPECT_THAT(remedy(NodeReport()), HasSubstr("is running"));
  EXPECT_THAT(remedy(std::nullopt), AllOf(HasSubstr("if it has just stopped"), Not(HasSubstr("is running"))));
}

TEST(Diagnosis, CountsTheReachableVotersOnlyIfTheyAreTooFew) {
  const auto description = [](bool is_second_in_contact) {
    return diagnose({{.id = 1, .report = NodeReport{.is_writable = false}},
                     {.id = 2, .is_in_contact = is_second_in_contact},
                     {.id = 3},
                     {.id = 4, .is_voter = false, .report = NodeReport{.is_writable = false}}},
                    false)
        .front()
        .description;
  };
  EXPECT_THAT(description(false), testing::EndsWith("reachable voters: 1 of 3, but a majority needs 2"));
  EXPECT_THAT(description(true), testing::EndsWith("does not accept writes"));
}

TEST(Diagnosis, NamesTheNodesThatAPassedCheckDidNotCover) {
  const auto about_files = [](const std::optional<NodeReport>& others) {
    const std::vector<Finding> findings = diagnose(
        {{.id = 1, .report = NodeReport()}, {.id = 2, .report = others}, {.id = 3, .report = others}}, true);
    const auto found = std::ranges::find(findings, "files", &Finding::subject);
    return found == findings.end() ? std::string() : found->description;
  };
  EXPECT_EQ(about_files(NodeReport()), "no node is missing an uploaded file");
  EXPECT_EQ(about_files(std::nullopt),
            "no node is missing an uploaded file (nodes 2, 3 could not be checked)");
}

TEST(Diagnosis, ReportsEachProblemWithItsNode) {
  EXPECT_EQ(
      problems_with({.free_bytes = 2e9, .mean_sync_s = 0.01, .clock_ahead_s = 4, .certificate_left_s = 2e6}),
      "");
  EXPECT_EQ(problems_with({.free_bytes = 500 << 20}), "disk: node 3 has 500 MiB free");
  EXPECT_EQ(problems_with({.is_disk_full = true, .free_bytes = 5 << 20}), "disk! node 3 has 5 MiB free");
  EXPECT_EQ(problems_with({.mean_sync_s = 0.2}), "disk: node 3 takes 200 ms per disk write");
  EXPECT_EQ(problems_with({.missing_chunks = 40}), "files! node 3 is missing about 40 file chunks");
  EXPECT_EQ(problems_with({.is_file_disk_full = true}), "files! node 3 has no free space for more files");
  EXPECT_EQ(problems_with({.clock_ahead_s = -60}), "clock: node 3 is 60 s behind this machine");
  EXPECT_EQ(problems_with({.certificate_left_s = -1}), "certificates! node 3 has an expired certificate");
  EXPECT_EQ(problems_with({.accepts_plaintext = true}),
            "certificates: node 3 accepts unencrypted connections from other machines");
  EXPECT_EQ(problems_with({.uncovered_host_name = "a.example"}),
            "certificates: node 3 has a certificate that is not valid for a.example");
  EXPECT_TRUE(problems_with({.version = "9.0"}).ends_with("on nodes 1, 2; 9.0 on node 3"));
  EXPECT_EQ(problems_with({.is_writable = false}),
            "majority: working voters: 2 of 3; one more failure will stop the chat");
}

// Returns the findings about certificates for nodes with these reports. The nodes' ids start at 1.
std::vector<Finding> certificate_findings(const std::vector<NodeReport>& reports,
                                          bool is_ca_rotating = false) {
  std::vector<NodeObservation> nodes;
  nodes.reserve(reports.size());
  for (const NodeReport& report : reports) {
    nodes.push_back({.id = static_cast<std::uint32_t>(nodes.size() + 1), .report = report});
  }
  std::vector<Finding> findings = diagnose(nodes, true, {}, is_ca_rotating);
  std::erase_if(findings, [](const Finding& finding) { return finding.subject != "certificates"; });
  return findings;
}

TEST(Diagnosis, AdvisesCreatingOnlyOneCaWhileTlsIsTurnedOn) {
  const NodeReport without_tls{.accepts_plaintext = true};
  const NodeReport with_tls{.certificate_left_s = 2e6, .accepts_plaintext = true};
  EXPECT_THAT(certificate_findings({without_tls, without_tls}).at(1).remedy,
              HasSubstr("DOMAIN on one machine only"));
  const std::vector<Finding> findings = certificate_findings({without_tls, with_tls});
  EXPECT_THAT(findings.at(0).remedy, AllOf(HasSubstr("parley cluster code DIR on node 2's machine"),
                                           HasSubstr("join-tls"), Not(HasSubstr("init-tls"))));
  EXPECT_THAT(findings.at(1).remedy, HasSubstr("with the same CA"));
}

TEST(Diagnosis, ReportsDifferentCasExceptDuringARotation) {
  const NodeReport first{.certificate_left_s = 2e6, .ca_fingerprint_hex = "ffffffff00"};
  const NodeReport second{.certificate_left_s = 2e6, .ca_fingerprint_hex = "aaaaaaaa00"};
  const NodeReport unknown{.certificate_left_s = 2e6};
  EXPECT_THAT(certificate_findings({first, second, second}).at(0).description,
              HasSubstr("node 1 (SHA-256 ffffffff...); nodes 2, 3 (SHA-256 aaaaaaaa...)"));
  EXPECT_EQ(certificate_findings({first, second, second}, true).at(0).health, Health::ok);
  EXPECT_EQ(certificate_findings({first, first, unknown}).at(0).health, Health::ok);
}

TEST(Diagnosis, SaysHowToGetACertificateForAnUncoveredName) {
  EXPECT_THAT(certificate_findings({{.uncovered_host_name = "a.example"}}).at(0).remedy,
              HasSubstr("--acme or --certificate"));
  EXPECT_THAT(certificate_findings({{.uncovered_host_name = "a.example", .uses_acme = true}}).at(0).remedy,
              HasSubstr("wait for the public certificate"));
}

TEST(Diagnosis, NamesTheNewestVersionDuringAnUpgrade) {
  const Finding versions =
      diagnose({{.id = 1, .report = NodeReport{.version = "0.10.20280101000000+gabcdef0"}},
                {.id = 2, .report = NodeReport{.version = "0.1.0"}},
                {.id = 3, .report = NodeReport{.version = "0.9.20270101000000+g1234567"}}},
               true)
          .back();
  EXPECT_EQ(versions.health, Health::warning);
  EXPECT_EQ(versions.remedy, "upgrade the other nodes to 0.10.20280101000000+gabcdef0, one at a time");
}

TEST(Diagnosis, MentionsRecoveryOnlyIfNoMajorityRunsWithTheClustersData) {
  const auto mentions_recovery = [](const std::optional<NodeReport>& second) {
    return diagnose({{.id = 1, .report = NodeReport{.is_writable = false}},
                     {.id = 2, .report = second},
                     {.id = 3}},
                    false)
        .front()
        .remedy.contains("--recover-alone");
  };
  EXPECT_TRUE(mentions_recovery(std::nullopt));
  EXPECT_TRUE(mentions_recovery(NodeReport{.is_in_other_cluster = true}));
  EXPECT_TRUE(mentions_recovery(NodeReport{.is_writable = false, .has_no_cluster = true}));
  EXPECT_FALSE(mentions_recovery(NodeReport{.is_writable = true}));
  EXPECT_FALSE(mentions_recovery(NodeReport{.is_writable = false}));
}

TEST(Diagnosis, ReportsAProblemOfASharedAddressOnceWithoutBlamingTheMembers) {
  const auto about_ports = [](const AddressProblem& problem) {
    std::vector<Finding> findings =
        diagnose({{.id = 1, .report = NodeReport(), .address_problems = {problem}},
                  {.id = 2, .report = NodeReport(), .address_problems = {problem}}},
                 true);
    EXPECT_EQ(std::ranges::count(findings, "ports", &Finding::subject), 1);
    EXPECT_EQ(findings.at(1).health, Health::wrong);
    return findings.at(1).description + " -> " + findings.at(1).remedy;
  };
  EXPECT_THAT(
      about_ports({"--advertise-http", "a.example:443", AddressProblem::RemovedNode{"192.0.2.4", 4}}),
      AllOf(HasSubstr("a.example:443 of nodes 1, 2 leads through 192.0.2.4 to node 4"),
            HasSubstr("no longer a member"), HasSubstr("stop node 4"), HasSubstr("--advertise-http")));
  EXPECT_THAT(
      about_ports({"--advertise-http", "a.example:443", AddressProblem::UnknownHost{"192.0.2.4"}}),
      AllOf(HasSubstr("its host 192.0.2.4"), HasSubstr("a machine that was removed"), HasSubstr("proxy")));
}

TEST(Diagnosis, ReportsRemovalOnlyIfNoWritableNodeListsTheLocalNode) {
  const auto is_removed = [](const NodeReport& first, const NodeReport& second) {
    return diagnose_removal({{.id = 1, .report = first}, {.id = 2, .report = second}, {.id = 3}}, 3)
        .has_value();
  };
  const NodeReport omits{.member_ids = {1, 2}};
  const NodeReport cut_off{.is_writable = false, .member_ids = {1, 2}};
  EXPECT_TRUE(is_removed(omits, omits));
  EXPECT_TRUE(is_removed(omits, {.is_writable = false, .member_ids = {1, 2, 3}}));
  EXPECT_FALSE(is_removed(omits, {.member_ids = {1, 2, 3}}));
  EXPECT_FALSE(is_removed(cut_off, cut_off));
  EXPECT_FALSE(is_removed(cut_off, {.is_in_other_cluster = true, .member_ids = {2}}));
  EXPECT_FALSE(is_removed({}, {})) << "the reports list no members";
}

TEST(Diagnosis, SaysOnlyOnceThatNodeIsNotAMember) {
  EXPECT_EQ(diagnose_non_member("this node is not a member of a cluster yet").description,
            "the node on this machine is not a member of a cluster yet");
  EXPECT_EQ(diagnose_non_member("waiting for node 3").description,
            "the node on this machine is not a member of a cluster yet: waiting for node 3");
}

TEST(Diagnosis, OmitsProblemThatAnotherProblemExplains) {
  const NodeReport report{.problems = {"no leader", "no space", "no leader: node 2 is down"}};
  const std::vector<Finding> findings = diagnose({{.id = 1, .report = report}}, false);
  const auto found = std::ranges::find(findings, "nodes", &Finding::subject);
  ASSERT_NE(found, findings.end());
  EXPECT_EQ(found->description, "node 1 reports: no space; no leader: node 2 is down");
}

// `parley cluster replace` leaves the lost node in the cluster as a learner.
TEST(Diagnosis, SuggestsReplacingAnUnreachableLearnerInsteadOfAddingNodes) {
  const std::vector<Finding> findings =
      diagnose({{.id = 1, .report = NodeReport{}},
                {.id = 2, .report = NodeReport{}},
                {.id = 3, .is_voter = false, .closed_ports = {"--peer 192.0.2.3:7701"}}},
               true);
  EXPECT_EQ(findings.at(0).remedy,
            "start the missing nodes; replace a node only if its machine or its data is permanently lost");
  EXPECT_TRUE(findings.at(1).remedy.contains("parley cluster invite --id 3")) << findings.at(1).remedy;
}

TEST(Diagnosis, SuggestsStartingNodesOnlyIfThatCanRestoreTheMajority) {
  const auto remedy = [](const std::optional<NodeReport>& third) {
    return diagnose({{.id = 1, .report = NodeReport{.is_writable = false}},
                     {.id = 2, .report = NodeReport{.is_writable = false, .has_no_cluster = true}},
                     {.id = 3, .report = third}},
                    false)
        .front()
        .remedy;
  };
  EXPECT_TRUE(remedy(std::nullopt).starts_with("start the missing nodes"));
  EXPECT_TRUE(remedy(std::nullopt).contains("check the network")) << "node 3 may only be cut off";
  EXPECT_TRUE(remedy(NodeReport{.is_writable = false, .has_no_cluster = true})
                  .contains("without this cluster's data"));
}

}  // namespace
}  // namespace parley::health
