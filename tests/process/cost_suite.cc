// Checks that sending a message, reading, uploading and downloading each stay within a budget of allocations,
// system calls and frames. Unlike timings, these counts hardly depend on how busy the machine is, so they
// reliably reveal a change that makes a call more expensive.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <list>
#include <string>
#include <variant>
#include <vector>

#include "base/limits.h"
#include "tests/gateway/http_connection.h"
#include "tests/process/support/counted_cluster.h"

namespace parley::testing {
namespace {

constexpr std::size_t kSmallFileBytes = 2'000;
// The first blob in a bucket needs three folder syncs, and each later blob needs one. In these tests most
// blobs are the first in their bucket. The extra 0.4 allows for background work.
constexpr double kMaxFolderSyncsPerBlob = 3.4;

v1::SendMessageRequest message_to_self() {
  v1::SendMessageRequest message;
  message.set_recipient("ann");
  message.set_body(std::string(200, 'x'));
  return message;
}

void send_to_self(client::Client& client) {
  EXPECT_TRUE(
      std::holds_alternative<client::Done<v1::SendMessageResponse>>(client.send_message(message_to_self())));
}

std::uint64_t create_file(client::Client& client, std::size_t size_bytes) {
  v1::CreateFileRequest request;
  request.set_name("a");
  request.set_size_bytes(size_bytes);
  return std::get<0>(client.write<v1::CreateFileResponse>(request)).response.file_id();
}

// Returns a request whose data differs from that of every other chunk, because a node stores equal chunks
// only once.
v1::WriteFileRequest unique_chunk(std::uint64_t file_id, std::uint64_t offset_bytes, std::size_t size_bytes) {
  v1::WriteFileRequest request;
  request.set_file_id(file_id);
  request.set_offset_bytes(offset_bytes);
  request.set_data(fmt::format("{:<{}}", fmt::format("{} {}", file_id, offset_bytes), size_bytes));
  return request;
}

// Creates a file of `chunks` full chunks. Each call of write_next_chunk() uploads one of them.
struct LargeUpload {
  LargeUpload(client::Client& uploader, int chunks)
      : client(uploader),
        file_id(create_file(uploader, static_cast<std::size_t>(chunks) * base::kChunkBytes)) {}

  void write_next_chunk() {
    EXPECT_TRUE(client.read<v1::WriteFileResponse>(unique_chunk(file_id, written_bytes, base::kChunkBytes)));
    written_bytes += base::kChunkBytes;
  }

  client::Client& client;
  std::uint64_t file_id;
  std::uint64_t written_bytes = 0;
};

// One client uploads one full chunk at a time to a single node, then reads the chunks, and then downloads
// the whole file.
TEST(CostSuite, FileChunkStaysWithinAllocationAndSyscallBudget) {
  constexpr int kChunks = 40;
  const CountedCluster counted(1);
  const CountedNode& node = counted.node(1);
  LargeUpload upload(*counted.client, kChunks);
  const Cost per_write = average_cost(node, kChunks, [&] { upload.write_next_chunk(); });
  v1::ReadFileRequest read;
  read.set_file_id(upload.file_id);
  const Cost per_read = average_cost(node, kChunks, [&] {
    EXPECT_TRUE(counted.client->read<v1::ReadFileResponse>(read));
    read.set_offset_bytes(read.offset_bytes() + base::kChunkBytes);
  });
  const auto download = [&] {
    const base::Address address = counted.cluster.http_address(1);
    test::HttpConnection connection(address.host, address.port);
    const auto reply = connection.round_trip("GET", fmt::format("/files/{}", upload.file_id),
                                             {{"Authorization", "Bearer " + counted.token}});
    EXPECT_EQ(reply.body.size(), upload.written_bytes);
  };
  const Cost per_downloaded_chunk = lowest_of(5, [&] { return average_cost(node, 1, download); }) / kChunks;
  print_cost("writing a chunk", per_write);
  print_cost("reading a chunk", per_read);
  print_cost("one chunk of a download", per_downloaded_chunk);
  // The counts include the node's background work. On a busy machine a measurement takes longer and includes
  // more of that work, so the limits leave a margin.
  EXPECT_LT(per_write.allocations, 900);
  EXPECT_LT(per_write.file_calls, 12);
  EXPECT_LT(per_write.folder_syncs, kMaxFolderSyncsPerBlob);
  EXPECT_LT(per_read.allocations, 450);
  EXPECT_LT(per_read.file_calls, 4);
  EXPECT_LT(per_downloaded_chunk.allocations, 70);
  EXPECT_LT(per_downloaded_chunk.file_calls, 2);
  EXPECT_LT(per_downloaded_chunk.socket_calls, 8);
  EXPECT_LT(per_downloaded_chunk.metadata_calls, 2);
  EXPECT_EQ(per_downloaded_chunk.folder_syncs, 0);
}

// One client uploads one full chunk at a time to the leader, which copies each chunk to two followers.
TEST(CostSuite, ReplicatedChunkStaysWithinAllocationAndSyscallBudget) {
  static constexpr int kChunks = 60;
  const auto costs = measure_without_election([](const CountedCluster& counted) {
    LargeUpload upload(*counted.client, kChunks);
    return median_cost_at_each_node(counted, kChunks, [&] { upload.write_next_chunk(); });
  });
  for (const auto& [is_leader, per_chunk] : costs) {
    print_cost(is_leader ? "a chunk at the leader" : "a chunk at a follower", per_chunk);
    // The counts include the heartbeats during an upload. On a busy machine an upload takes longer and
    // includes more heartbeats, so the limits leave a margin.
    EXPECT_LT(per_chunk.allocations, is_leader ? 1100 : 600);
    EXPECT_LT(per_chunk.socket_calls, is_leader ? 120 : 70);
    EXPECT_LT(per_chunk.file_calls, 8);
    EXPECT_LT(per_chunk.folder_syncs, kMaxFolderSyncsPerBlob);
    EXPECT_LT(per_chunk.metadata_calls, 12);
  }
}

// Creates `count` small files on a single node, and writes the content of each file over a new connection.
// Returns the average cost of one such connection and write. The node is frozen while the requests are sent,
// so that they arrive together however slow the test is.
Cost cost_of_simultaneous_small_files(CountedCluster& counted, int count) {
  std::vector<std::string> bodies;
  for (int i = 0; i < count; ++i) {
    const std::uint64_t file_id = create_file(*counted.client, kSmallFileBytes);
    bodies.push_back(unique_chunk(file_id, 0, kSmallFileBytes).SerializeAsString());
  }
  const test::Headers headers = {{"Authorization", "Bearer " + counted.token},
                                 {"Content-Type", "application/proto"}};
  counted.cluster.freeze(1);
  const Cost before = counted.node(1).totals();
  const base::Address address = counted.cluster.http_address(1);
  std::list<test::HttpConnection> connections;
  for (const std::string& body : bodies) {
    const auto& connection = connections.emplace_back(address.host, address.port);
    EXPECT_TRUE(connection.request("POST", "/parley.v1.FileService/WriteFile", headers, body));
  }
  counted.cluster.thaw(1);
  for (test::HttpConnection& connection : connections) {
    EXPECT_EQ(connection.read_reply().value_or(test::HttpReply()).status, 200);
  }
  return (counted.node(1).totals() - before) / count;
}

// Small files that arrive together share the syncs of a journal, instead of needing two syncs each.
TEST(CostSuite, SmallFileStaysWithinAllocationAndSyscallBudget) {
  CountedCluster counted(1);
  const Cost alone = lowest_of(20, [&] { return cost_of_simultaneous_small_files(counted, 1); });
  const Cost together = lowest_of(5, [&] { return cost_of_simultaneous_small_files(counted, 64); });
  print_cost("a small file alone", alone);
  print_cost("one of 64 small files", together);
  // These two checks fail if the counting library no longer intercepts the functions that the node uses.
  EXPECT_GE(alone.folder_syncs, 1);
  EXPECT_GE(alone.metadata_calls, 2);
  EXPECT_LT(alone.allocations, 400);
  EXPECT_LT(alone.socket_calls, 28);
  EXPECT_LT(alone.file_calls, 8);
  EXPECT_LT(alone.folder_syncs, kMaxFolderSyncsPerBlob);
  EXPECT_LT(alone.metadata_calls, 10);
  EXPECT_LT(together.allocations, 220);
  EXPECT_LT(together.socket_calls, 8);
  EXPECT_LT(together.file_calls, 2);
  EXPECT_LT(together.folder_syncs, 0.5);
  EXPECT_LT(together.metadata_calls, 6);
}

// One client sends one message at a time. This is the most expensive case, because nothing is batched.
TEST(CostSuite, SendStaysWithinAllocationAndSyscallBudget) {
  const auto costs = measure_without_election([](const CountedCluster& counted) {
    const auto send = [&counted] { send_to_self(*counted.client); };
    for (int i = 0; i < 50; ++i) {
      send();  // Warm up, so that one-time costs are not counted.
    }
    return average_cost_at_each_node(counted, 400, send);
  });
  for (const auto& [is_leader, per_send] : costs) {
    print_cost(is_leader ? "a send at the leader" : "a send at a follower", per_send);
    EXPECT_LT(per_send.allocations, is_leader ? 210 : 90);
    EXPECT_LT(per_send.socket_calls, is_leader ? 28 : 15);
    EXPECT_LT(per_send.file_calls, 3);
    EXPECT_LT(per_send.folder_syncs + per_send.metadata_calls, 0.7);
    // The leader sends the client three frames (headers, message and trailers). It sends each follower two
    // frames (the entry and its commit).
    EXPECT_LT(per_send.frames, is_leader ? 9 : 3);
    EXPECT_GT(per_send.frames, 0);
  }
}

// Each call sends 500 messages to a single node, so the fixed costs of a call add little to each message.
TEST(CostSuite, BulkSendStaysWithinAllocationAndSyscallBudget) {
  constexpr int kMessagesPerCall = 500;
  const CountedCluster counted(1);
  v1::SendMessagesRequest request;
  for (int i = 0; i < kMessagesPerCall; ++i) {
    *request.add_messages() = message_to_self();
  }
  const auto send = [&] { EXPECT_TRUE(counted.client->read<v1::SendMessagesResponse>(request)); };
  const Cost per_call = average_cost(counted.node(1), 10, send);
  print_cost("a call with 500 messages", per_call);
  EXPECT_LT(per_call.allocations / kMessagesPerCall, 36);
  // The node makes its system calls per group of messages, not per message.
  const Cost per_message =
      lowest_of(10, [&] { return average_cost(counted.node(1), 1, send); }) / kMessagesPerCall;
  print_cost("one message of the cheapest call", per_message);
  EXPECT_LT(per_message.socket_calls, 0.6);
  EXPECT_LT(per_message.file_calls, 0.15);
  EXPECT_LT(per_message.folder_syncs + per_message.metadata_calls, 0.05);
}

// A page of recently listed messages comes from the readers' caches, so its cost hardly depends on its size.
TEST(CostSuite, ListOfRecentMessagesAllocatesNothingPerMessageAndReadsNoFile) {
  const CountedCluster counted(1);
  for (int i = 0; i < 21; ++i) {
    send_to_self(*counted.client);
  }
  const auto list = [&counted](int page_size) {
    v1::ListMessagesRequest request;
    request.set_peer("ann");
    request.set_newest_first(true);
    request.set_page_size(page_size);
    const auto page = counted.client->list_messages(request);
    ASSERT_TRUE(page);
    EXPECT_EQ(page->messages_size(), page_size);
    EXPECT_FALSE(page->messages(0).request_id().empty());
  };
  const CountedNode& node = counted.node(1);
  const Cost large = average_cost(node, 400, [&] { list(20); });
  const Cost small = average_cost(node, 400, [&] { list(1); });
  // A node does part of a read's work after it has responded, so measuring a single read would miss that
  // part. Each sample therefore covers five consecutive reads, so that it misses at most the late work of the
  // last read.
  const Cost cheapest = lowest_of(40, [&] { return average_cost(node, 5, [&] { list(20); }); });
  print_cost("a list of 20 messages", large);
  print_cost("a list of 1 message", small);
  print_cost("the cheapest list of 20 messages", cheapest);
  EXPECT_LT(large.allocations, small.allocations + 19);
  EXPECT_LT(large.allocations, 200);
  EXPECT_LT(cheapest.socket_calls, 7.5);
  EXPECT_EQ(cheapest.file_calls, 0);
  EXPECT_LT(cheapest.metadata_calls, 2.5);  // SQLite locks and unlocks the state for each read transaction.
}

}  // namespace
}  // namespace parley::testing
