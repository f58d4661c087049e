// Limits the allocations, system calls and frames that a send or a read may cost. Unlike timings, these
// counts do not depend on how busy the machine is, so they reliably reveal a change that makes a call more
// expensive.
#include <fcntl.h>
#include <fmt/format.h>
#include <gtest/gtest.h>
#include <sys/mman.h>
#include <unistd.h>

#include <chrono>
#include <string>
#include <variant>
#include <vector>

#include "base/ensure.h"
#include "base/limits.h"
#include "tests/gateway/http_connection.h"
#include "tests/process/support/cluster.h"
#include "tests/process/support/cost_counters.h"
#include "tests/support/wait_until.h"

namespace parley::testing {
namespace {

using Clock = std::chrono::steady_clock;

struct Cost {
  double allocations = 0;
  double socket_calls = 0;
  double file_calls = 0;
  double frames = 0;
};

// Holds the counters of one node, and provides the command prefix that preloads the counting library.
class CountedNode {
 public:
  CountedNode() {
    const int file = ::open(path().c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    base::ensure(file >= 0 && ::ftruncate(file, sizeof(CostCounters)) == 0, "a file can be created");
    void* const memory = ::mmap(nullptr, sizeof(CostCounters), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    ::close(file);
    base::ensure(memory != MAP_FAILED, "a file can be mapped");
    page_ = static_cast<CostCounters*>(memory);
  }
  ~CountedNode() { ::munmap(page_, sizeof(CostCounters)); }
  CountedNode(const CountedNode&) = delete;
  CountedNode& operator=(const CountedNode&) = delete;

  [[nodiscard]] std::vector<std::string> wrapper() const {
    return {"env", "LD_PRELOAD=" + program("tests/libparley_count_preload.so").string(),
            std::string(kCostCountersVariable) + "=" + path()};
  }
  [[nodiscard]] Cost totals() const {
    return {.allocations = static_cast<double>(page_->allocations),
            .socket_calls = static_cast<double>(page_->socket_calls),
            .file_calls = static_cast<double>(page_->file_calls),
            .frames = static_cast<double>(page_->frames)};
  }

 private:
  [[nodiscard]] std::string path() const { return (folder_.path() / "page").string(); }
  TempFolder folder_;
  CostCounters* page_ = nullptr;
};

// Calls `operation` `count` times and returns the node's average cost per call. `idle` is the node's cost per
// second when idle, which is subtracted.
template <class Operation>
Cost cost_of(const CountedNode& node, int count, const Cost& idle, Operation operation) {
  const Cost before = node.totals();
  const Clock::time_point began = Clock::now();
  for (int i = 0; i < count; ++i) {
    operation();
  }
  const double seconds = std::chrono::duration<double>(Clock::now() - began).count();
  const Cost after = node.totals();
  const auto per_call = [&](double Cost::* kind) {
    return (after.*kind - before.*kind - idle.*kind * seconds) / count;
  };
  return {.allocations = per_call(&Cost::allocations),
          .socket_calls = per_call(&Cost::socket_calls),
          .file_calls = per_call(&Cost::file_calls),
          .frames = per_call(&Cost::frames)};
}

// Measures the cost per second of an idle node, which comes from heartbeats and ticks.
Cost idle_per_s(const CountedNode& node) {
  const Cost before = node.totals();
  const Clock::time_point began = Clock::now();
  EXPECT_TRUE(wait_until([&] { return node.totals().socket_calls > before.socket_calls + 200; }));
  const double seconds = std::chrono::duration<double>(Clock::now() - began).count();
  const Cost after = node.totals();
  return {.allocations = (after.allocations - before.allocations) / seconds,
          .socket_calls = (after.socket_calls - before.socket_calls) / seconds,
          .file_calls = (after.file_calls - before.file_calls) / seconds,
          .frames = (after.frames - before.frames) / seconds};
}

// Calls `operation` `count` times, and returns the cost of the call with the fewest allocations. That leaves
// out occasional background work, such as a round of the scrubber.
Cost cheapest_of(const CountedNode& node, int count, const auto& operation) {
  Cost cheapest = cost_of(node, 1, {}, operation);
  for (int i = 1; i < count; ++i) {
    const Cost cost = cost_of(node, 1, {}, operation);
    cheapest = cost.allocations < cheapest.allocations ? cost : cheapest;
  }
  return cheapest;
}

// One client uploads one full chunk at a time to a single node, then reads the chunks, and then downloads
// the whole file.
TEST(CostSuite, FileChunkStaysWithinAllocationAndSyscallBudget) {
  constexpr int kChunks = 40;
  const CountedNode node;
  Cluster cluster({.nodes = 1, .wrapper = [&node](int) { return node.wrapper(); }});
  const auto client = cluster.client({cluster.wait_for_leader()});
  v1::CreateAccountRequest account;
  account.set_name("ann");
  account.set_password("correct horse");
  const std::string token = std::get<0>(client->create_account(account)).response.token();
  client->set_token(token);
  v1::CreateFileRequest create;
  create.set_name("a");
  create.set_size_bytes(kChunks * base::kChunkBytes);
  v1::WriteFileRequest write;
  write.set_file_id(std::get<0>(client->write<v1::CreateFileResponse>(create)).response.file_id());
  const Cost per_write = cost_of(node, kChunks, {}, [&] {
    write.set_data(
        std::string(base::kChunkBytes, static_cast<char>(write.offset_bytes() / base::kChunkBytes)));
    EXPECT_TRUE(client->read<v1::WriteFileResponse>(write));
    write.set_offset_bytes(write.offset_bytes() + base::kChunkBytes);
  });
  v1::ReadFileRequest read;
  read.set_file_id(write.file_id());
  const Cost per_read = cost_of(node, kChunks, {}, [&] {
    EXPECT_TRUE(client->read<v1::ReadFileResponse>(read));
    read.set_offset_bytes(read.offset_bytes() + base::kChunkBytes);
  });
  const Cost per_download = cheapest_of(node, 5, [&] {
    test::HttpConnection connection(cluster.http_address(1).host, cluster.http_address(1).port);
    const auto reply = connection.round_trip("GET", fmt::format("/files/{}", write.file_id()),
                                             {{"Authorization", "Bearer " + token}});
    EXPECT_EQ(reply.body.size(), create.size_bytes());
  });
  fmt::print(
      "a chunk's write: {:.0f} allocations, {:.1f} calls of files; its read: {:.0f} and {:.1f}; "
      "its share of a download: {:.0f} and {:.1f}\n",
      per_write.allocations, per_write.file_calls, per_read.allocations, per_read.file_calls,
      per_download.allocations / kChunks, per_download.file_calls / kChunks);
  // The counts include the node's background work, so the limits leave a margin for a busy machine.
  EXPECT_LT(per_write.allocations, 900);
  EXPECT_LT(per_write.file_calls, 12);
  EXPECT_LT(per_read.allocations, 450);
  EXPECT_LT(per_read.file_calls, 4);
  EXPECT_LT(per_download.allocations / kChunks, 70);
  EXPECT_LT(per_download.file_calls / kChunks, 2);
}

// One client sends one message at a time. This is the most expensive case, because nothing is batched.
TEST(CostSuite, SendStaysWithinAllocationAndSyscallBudget) {
  std::vector<CountedNode> nodes(3);
  Cluster cluster({.nodes = 3, .wrapper = [&nodes](int node) {
                     return nodes.at(static_cast<std::size_t>(node - 1)).wrapper();
                   }});
  const int leader = cluster.wait_for_leader();
  const auto client = cluster.client({leader});
  v1::CreateAccountRequest account;
  account.set_name("ann");
  account.set_password("correct horse");
  const auto created = client->create_account(account);
  const auto* const done = std::get_if<client::Done<v1::CreateAccountResponse>>(&created);
  ASSERT_NE(done, nullptr);
  client->set_token(done->response.token());
  const auto send = [&client] {
    v1::SendMessageRequest message;
    message.set_recipient("ann");
    message.set_body(std::string(200, 'x'));
    EXPECT_TRUE(std::holds_alternative<client::Done<v1::SendMessageResponse>>(client->send_message(message)));
  };
  for (int i = 0; i < 50; ++i) {
    send();  // Warm up, so that one-time costs are not counted.
  }
  for (const int node : cluster.ids()) {
    const CountedNode& counted = nodes.at(static_cast<std::size_t>(node - 1));
    const Cost idle = idle_per_s(counted);
    const Cost per_send = cost_of(counted, 400, idle, send);
    fmt::print("node {}{}: {:.0f} allocations, {:.1f} calls of sockets, {:.1f} of files, {:.1f} frames\n",
               node, node == leader ? " leads" : "", per_send.allocations, per_send.socket_calls,
               per_send.file_calls, per_send.frames);
    EXPECT_LT(per_send.allocations, node == leader ? 210 : 90);
    EXPECT_LT(per_send.socket_calls, node == leader ? 28 : 15);
    EXPECT_LT(per_send.file_calls, 3);
    // The leader sends the client three frames (headers, message and trailers), and each follower two (the
    // entry and its commit).
    EXPECT_LT(per_send.frames, node == leader ? 9 : 3);
    EXPECT_GT(counted.totals().frames, 0);
  }
}

// Each call sends 500 messages to a single node, so the fixed costs of a call add little to each message.
TEST(CostSuite, BulkSendStaysWithinAllocationBudget) {
  constexpr int kMessagesPerCall = 500;
  const CountedNode counted;
  Cluster cluster({.nodes = 1, .wrapper = [&counted](int) { return counted.wrapper(); }});
  const auto client = cluster.client({cluster.wait_for_leader()});
  v1::CreateAccountRequest account;
  account.set_name("ann");
  account.set_password("correct horse");
  client->set_token(std::get<0>(client->create_account(account)).response.token());
  v1::SendMessagesRequest request;
  for (int i = 0; i < kMessagesPerCall; ++i) {
    v1::SendMessageRequest& message = *request.add_messages();
    message.set_recipient("ann");
    message.set_body(std::string(200, 'x'));
  }
  const Cost per_call =
      cost_of(counted, 10, {}, [&] { EXPECT_TRUE(client->read<v1::SendMessagesResponse>(request)); });
  fmt::print("a message of a bulk send: {:.1f} allocations\n", per_call.allocations / kMessagesPerCall);
  EXPECT_LT(per_call.allocations / kMessagesPerCall, 36);
}

// A page of recently listed messages comes from the readers' caches, so its cost hardly depends on its size.
TEST(CostSuite, ListOfRecentMessagesAllocatesNothingPerMessage) {
  const CountedNode counted;
  Cluster cluster({.nodes = 1, .wrapper = [&counted](int) { return counted.wrapper(); }});
  const auto client = cluster.client({cluster.wait_for_leader()});
  v1::CreateAccountRequest account;
  account.set_name("ann");
  account.set_password("correct horse");
  const auto created = client->create_account(account);
  const auto* const done = std::get_if<client::Done<v1::CreateAccountResponse>>(&created);
  ASSERT_NE(done, nullptr);
  client->set_token(done->response.token());
  for (int i = 0; i < 21; ++i) {
    v1::SendMessageRequest message;
    message.set_recipient("ann");
    message.set_body(std::string(200, 'x'));
    ASSERT_TRUE(std::holds_alternative<client::Done<v1::SendMessageResponse>>(client->send_message(message)));
  }
  const auto cost_of_page = [&](int page_size) {
    v1::ListMessagesRequest request;
    request.set_peer("ann");
    request.set_newest_first(true);
    request.set_page_size(page_size);
    return cost_of(counted, 400, {}, [&] {
      const auto page = client->list_messages(request);
      ASSERT_TRUE(page);
      EXPECT_EQ(page->messages_size(), page_size);
      EXPECT_FALSE(page->messages(0).request_id().empty());
    });
  };
  const Cost large = cost_of_page(20);
  const Cost small = cost_of_page(1);
  fmt::print("a list of 20 messages: {:.0f} allocations; of 1 message: {:.0f}\n", large.allocations,
             small.allocations);
  EXPECT_LT(large.allocations, small.allocations + 19);
  EXPECT_LT(large.allocations, 200);
}

}  // namespace
}  // namespace parley::testing
