// Runs the blob, search and backup threads concurrently with all other threads, also while nodes are wiped
// and restarted. The main purpose is to let ThreadSanitizer check these threads.
#include <gtest/gtest.h>

#include <future>
#include <thread>

#include "backup/backup_format.h"
#include "blobs/store.h"
#include "node/files/blob_router.h"
#include "tests/node/support/test_cluster.h"
#include "tests/support/wait_until.h"

namespace parley::node::testing {
namespace {

using parley::testing::wait_until;

Deadline in_ten_seconds() { return std::chrono::steady_clock::now() + std::chrono::seconds(10); }

// Repeats the asynchronous operation `start(done)` until it succeeds, and returns its value. Fails the test
// if the operation does not succeed in time.
template <class T>
T retry_until_ok(const auto& start) {
  base::Result<T> answer;
  const bool is_answered = wait_until([&] {
    std::promise<base::Result<T>> promise;
    auto future = promise.get_future();
    start([promise = std::move(promise)](base::Result<T> result) mutable {
      promise.set_value(std::move(result));
    });
    answer = future.get();
    return answer.has_value();
  });
  EXPECT_TRUE(is_answered) << answer.error().message;
  return std::move(answer).value();
}

// Unpacks a backup as it arrives, and passes the summary of its contents to `done`.
class CheckedBackup final : public BackupSink {
 public:
  explicit CheckedBackup(std::move_only_function<void(base::Result<backup::Contents>)> done)
      : done_(std::move(done)) {}

  bool is_backlogged() override { return false; }
  bool on_piece(std::string bytes, base::Position, bool) override {
    return unpacker_.feed(bytes).has_value();
  }
  void on_end(const base::Result<void>& end) override {
    end ? done_(unpacker_.finish().value()) : done_(std::unexpected(end.error()));
  }

 private:
  std::move_only_function<void(base::Result<backup::Contents>)> done_;
  backup::Unpacker unpacker_{[](auto&&...) { return backup::Status(); }};
};

// Discards a backup, and reports whether it was complete and not marked as stale.
class FreshnessSink final : public BackupSink {
 public:
  std::future<bool> is_fresh() { return is_fresh_.get_future(); }

  bool is_backlogged() override { return false; }
  bool on_piece(std::string, base::Position, bool is_stale) override {
    is_stale_ = is_stale;
    return true;
  }
  void on_end(const base::Result<void>& end) override { is_fresh_.set_value(end && !is_stale_); }

 private:
  std::promise<bool> is_fresh_;
  bool is_stale_ = false;
};

// Acts like a client that has disconnected, and reports the error with which its backup ends.
class DisconnectedSink final : public BackupSink {
 public:
  std::future<std::string> error_message() { return error_message_.get_future(); }

  bool is_backlogged() override { return false; }
  bool on_piece(std::string bytes, base::Position, bool) override {
    EXPECT_TRUE(bytes.empty()) << "the backup was completed for a client that had gone";
    return false;
  }
  void on_end(const base::Result<void>& end) override {
    error_message_.set_value(end ? "" : end.error().message);
  }

 private:
  std::promise<std::string> error_message_;
};

class FilesTest : public ::testing::Test {
 protected:
  void SetUp() override {
    cluster_.start_all();
    static_cast<void>(cluster_.wait_for_leader());
    cluster_.wait_until_caught_up();
    anna_ = cluster_.make_user(1, "anna");
    ASSERT_TRUE(
        wait_until([&] { return cluster_.node(1).status().newest_common_command == chat::kNewestCommand; }));
  }

  static blobs::Blob blob_of(const std::string& name) { return blobs::make_blob("the bytes of " + name); }

  base::Position write(std::uint32_t node_id, const chat::Command& command) {
    const auto result = retry_until_ok<chat::CommandResult>(
        [&](auto done) { cluster_.node(node_id).write(command, in_ten_seconds(), std::move(done)); });
    EXPECT_EQ(result.verdict, chat::Verdict::done);
    return result.position;
  }

  // Uploads a file with one chunk in the same steps as the service layer (rule 20), and sends it in a
  // message.
  chat::FileId send(std::uint32_t node_id, const std::string& name) {
    const blobs::Blob blob = blob_of(name);
    const chat::Principal anna{anna_.account, anna_.session};
    const auto size_bytes = static_cast<std::uint32_t>(blob.data.size_bytes());
    const chat::FileId file(
        write(node_id, chat::CreateFile{cluster_.new_request(), anna, {name, "text/plain", size_bytes}})
            .value());
    write(node_id, chat::NoteChunk{anna, file, chat::ChunkNumber(1), size_bytes, blob.hash, false});
    retry_until_ok<void>(
        [&](auto done) { cluster_.node(node_id).blobs().put(blob, in_ten_seconds(), std::move(done)); });
    write(node_id, chat::NoteChunk{anna, file, chat::ChunkNumber(1), size_bytes, blob.hash, true});
    chat::SendMessage message = cluster_.message(anna_, anna_, "attached");
    message.files = {file};
    write(node_id, message);
    return file;
  }

  // Expects that node `id` can read the file's blob, and that a search there finds the file by its name.
  void expect_file_at(std::uint32_t id, const std::string& name) {
    const blobs::Blob blob = blob_of(name);
    EXPECT_EQ(retry_until_ok<base::Payload>([&](auto done) {
                cluster_.node(id).blobs().get(blob.hash, in_ten_seconds(), std::move(done));
              }),
              blob.data);
    EXPECT_TRUE(wait_until([&] {
      return retry_until_ok<SearchResults>([&](auto done) {
               cluster_.node(id).search({anna_.session,
                                         chat::parse_search(name, 0).value(),
                                         {},
                                         in_ten_seconds(),
                                         std::move(done)});
             }).hits.items.size() == 1;
    })) << name;
  }

  backup::Contents back_up(std::uint32_t id) {
    return retry_until_ok<backup::Contents>(
        [&](auto done) { cluster_.node(id).back_up(std::make_shared<CheckedBackup>(std::move(done))); });
  }

  // Returns whether every node reports that it should have `count` blobs, and that no blob is missing.
  bool do_all_nodes_have_blobs(std::uint64_t count) {
    const base::Position position = write(1, cluster_.message(anna_, anna_, "now"));
    const auto reports = retry_until_ok<blobs::ScrubReports>(
        [&](auto done) { cluster_.node(1).blobs().survey(position, in_ten_seconds(), std::move(done)); });
    return std::ranges::count_if(reports, [&](const auto& node_report) {
             const blobs::ScrubReport report = node_report.second.value_or(blobs::ScrubReport());
             return report.is_finished && report.blobs == count && report.missing == 0;
           }) == cluster_.size();
  }

  TestCluster cluster_{3, [](ReplicaOptions& options) { options.has_search = true; }};
  TestUser anna_;
};

TEST_F(FilesTest, UploadsSearchesAndBackupsRunConcurrently) {
  constexpr std::uint32_t kEach = 8;
  {
    std::vector<std::jthread> clients;
    for (std::uint32_t id = 1; id <= 3; ++id) {
      clients.emplace_back([this, id] {
        for (std::uint32_t number = 0; number < kEach; ++number) {
          const std::string name = "file" + std::to_string(100 * id + number);
          send(id, name);
          expect_file_at(id % 3 + 1, name);
          const backup::Contents contents = back_up(id);
          EXPECT_GT(contents.blobs, number);
          EXPECT_EQ(contents.missing_blobs, 0U);
        }
      });
    }
  }
  EXPECT_TRUE(wait_until([&] { return do_all_nodes_have_blobs(3UL * kEach); }));
}

TEST_F(FilesTest, CancelledBackupEndsBeforeItsCopyIsVerified) {
  const auto sink = std::make_shared<DisconnectedSink>();
  auto error_message = sink->error_message();
  cluster_.node(1).back_up(sink);
  EXPECT_EQ(error_message.get(), "The backup failed: it was cancelled.");
  EXPECT_FALSE(cluster_.node(1).blob_router().is_deletion_paused());
}

TEST_F(FilesTest, BackupPausesDeletionBeforeItsReadBarrierHasPassed) {
  const BlobRouter& blobs = cluster_.node(1).blob_router();
  cluster_.stop(2);
  cluster_.stop(3);
  const auto sink = std::make_shared<FreshnessSink>();
  auto is_fresh = sink->is_fresh();
  cluster_.node(1).back_up(sink);
  ASSERT_TRUE(wait_until([&] { return blobs.is_deletion_paused(); }));
  // Deletion is now paused. The backup's read barrier cannot have succeeded yet, because it needs a majority.
  // Start node 2, and check that the backup is not marked as stale. That shows that the barrier succeeded,
  // and thus that the pause came before the barrier's success.
  cluster_.start(2);
  EXPECT_TRUE(is_fresh.get());
  EXPECT_FALSE(blobs.is_deletion_paused());
}

TEST_F(FilesTest, RepeatedlyWipedNodeFetchesAllBlobs) {
  constexpr std::uint32_t kKept = 4;
  for (std::uint32_t number = 0; number < kKept; ++number) {
    send(1, "kept" + std::to_string(number));
    const chat::FileId file = send(2, "gone" + std::to_string(number));
    write(1, chat::DeleteFile{cluster_.new_request(), {anna_.account, anna_.session}, file});
    cluster_.kill(3);
    cluster_.wipe(3);
    cluster_.start(3);
  }
  EXPECT_TRUE(wait_until([&] { return do_all_nodes_have_blobs(kKept); }));
  cluster_.wait_until_caught_up();
  cluster_.stop(1);
  cluster_.stop(2);
  for (std::uint32_t number = 0; number < kKept; ++number) {
    expect_file_at(3, "kept" + std::to_string(number));
  }
}

}  // namespace
}  // namespace parley::node::testing
