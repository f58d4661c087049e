// Runs the curl examples of the docs against a real cluster, and checks that their output matches the docs.
// An outdated example fails the test.
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <filesystem>
#include <string>
#include <vector>

#include "base/ensure.h"
#include "tests/cli/cli_runner.h"
#include "tests/process/support/cluster.h"
#include "tests/process/support/doc_examples.h"
#include "tests/support/read_file_or_empty.h"
#include "tests/support/test_environment.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

namespace fs = std::filesystem;
using ::testing::IsEmpty;
using ::testing::SizeIs;

constexpr int kFirstHttpPort = 8080;  // Node 1's HTTP port in the docs.

std::vector<fs::path> doc_pages() {
  const fs::path root = repository_root();
  std::vector<fs::path> doc_pages = {root / "README.md", root / "CONTRIBUTING.md"};
  for (const auto& entry : fs::recursive_directory_iterator(root / "docs")) {
    // The curl command in docs/operate/one-address.md is part of a setup that needs separate machines.
    // tests/operating/soak/manual_soak.py runs it.
    if (entry.path().extension() == ".md" && entry.path().stem() != "one-address") {
      doc_pages.push_back(entry.path());
    }
  }
  return doc_pages;
}

// Replaces the HTTP ports that the docs use (those of `./dev run`) with the ports of `cluster`.
std::string with_ports_of(const Cluster& cluster, std::string text) {
  for (const int node : cluster.ids()) {
    const std::string documented = fmt::format("localhost:{}", kFirstHttpPort + node - 1);
    const std::string real = fmt::format("localhost:{}", cluster.http_address(node).port);
    for (std::size_t at = 0; (at = text.find(documented, at)) != std::string::npos; at += real.size()) {
      text.replace(at, documented.size(), real);
    }
  }
  return text;
}

// Runs a page's commands against a new cluster, and describes each output that differs from the page.
std::vector<std::string> differences_from(const fs::path& path, std::vector<DocCommand> commands) {
  Cluster cluster(3);
  // Wait for the "ready" log lines instead of calling Cluster::wait_for_leader(), which registers an account.
  // The first account of a cluster becomes the admin, and the pages expect to create that account themselves.
  for (const int node : cluster.ids()) {
    EXPECT_TRUE(wait_until([&] { return cluster.log(node).contains("ready: "); }, std::chrono::minutes(2)))
        << "node " << node;
  }
  for (DocCommand& command : commands) {
    command.text = with_ports_of(cluster, command.text);
  }
  const TempFolder folder;
  const auto printed = run_doc_commands(commands, folder.path());
  std::vector<std::string> differences;
  for (std::size_t i = 0; i < printed.size(); ++i) {
    const DocCommand& command = commands[i];
    if (!is_as_documented(command.output, printed[i])) {
      differences.push_back(fmt::format("{}:{}: {}the page says:\n{}it printed:\n{}",
                                        path.filename().string(), command.line, command.text, command.output,
                                        printed[i]));
    }
  }
  return differences;
}

// The docs show the responses of a healthy cluster. On a busy machine, an election during an example can
// legitimately change its response, so each page gets several tries.
TEST(DocsSuite, EveryCurlExamplePrintsDocumentedOutput) {
  constexpr int kTries = 3;
  std::ptrdiff_t examples = 0;
  for (const fs::path& path : doc_pages()) {
    const DocPage page = read_doc_page(read_file_or_empty(path), "curl");
    EXPECT_THAT(page.errors, IsEmpty()) << path;
    if (page.commands.empty()) {
      continue;
    }
    auto differences = differences_from(path, page.commands);
    for (int tries = 1; tries < kTries && !differences.empty(); ++tries) {
      fmt::print("once more, after:\n{}\n", fmt::join(differences, "\n"));
      differences = differences_from(path, page.commands);
    }
    EXPECT_TRUE(differences.empty()) << fmt::format("{}", fmt::join(differences, "\n"));
    examples += std::ranges::count_if(
        page.commands, [](const DocCommand& command) { return command.text.contains("curl"); });
  }
  EXPECT_GT(examples, 9) << "most examples in the docs were not found";
}

TEST(DocsSuite, ParsesCommandsAndOutputFromMarkdown) {
  const DocPage page = read_doc_page(
      "text with curl\n"
      "```\n$ curl one \\\n     two\nout\n\nput\n$ A=1\n```\n"
      "```\n$ other\n```\n"
      "```sh\ncurl three\n```\n",
      "curl");
  ASSERT_THAT(page.commands, SizeIs(2));
  EXPECT_EQ(page.commands[0].line, 3);
  EXPECT_EQ(page.commands[0].text, "curl one \\\n     two\n");
  EXPECT_EQ(page.commands[0].output, "out\n\nput\n");
  EXPECT_EQ(page.commands[1].text, "A=1\n");
  EXPECT_EQ(page.commands[1].output, "");
  EXPECT_THAT(page.errors, ::testing::ElementsAre(::testing::StartsWith("line 14:")));
}

TEST(DocsSuite, OutputComparisonIgnoresOnlyVariableParts) {
  EXPECT_TRUE(is_as_documented("", ""));
  EXPECT_TRUE(is_as_documented(R"({"id":"7", "at":"2026-11-26T10:00:00.5Z",
                                   "asOf":{"ageMs":3}})",
                               R"({"id":"12345","at":"2027-01-01T00:00:00Z","asOf":{"ageMs":1200}})"));
  EXPECT_TRUE(
      is_as_documented(R"({"token":"…","position":"9"} …)", R"({"token":"abc","position":"11"}{"more"})"));
  EXPECT_TRUE(is_as_documented("HTTP 404", "\nHTTP 404\n"));
  EXPECT_FALSE(is_as_documented("HTTP 404", "HTTP 400"));
  EXPECT_FALSE(is_as_documented(R"({"read":true})", R"({"read":false})"));
  EXPECT_FALSE(is_as_documented(R"({"id":"7"})", R"({"id":"7","new":"8"})"));
  EXPECT_FALSE(is_as_documented("a … b … c", "a c"));
  EXPECT_FALSE(is_as_documented("", "curl: (7) Failed to connect"));
}

}  // namespace
}  // namespace parley::testing
