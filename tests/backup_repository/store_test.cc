// Tests the folder store, and the S3 store's requests, retries and error messages.
#include <gmock/gmock.h>

#include <filesystem>
#include <fstream>

#include "backup_repository/backup_writer.h"
#include "backup_repository/pruner.h"
#include "backup_repository/store/folder_store.h"
#include "backup_repository/store/s3_store.h"
#include "tests/backup_repository/fake_s3.h"
#include "tests/backup_repository/fake_source.h"
#include "tests/support/test_folder.h"

namespace parley::backup_repository {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Pair;

std::set<std::string> listed_names(ObjectStore& store, const std::string& prefix) {
  std::set<std::string> names;
  const auto collect = [&names](const ListedObject& object) {
    names.insert(object.name + " " + std::to_string(object.size_bytes));
    return Result<void>();
  };
  EXPECT_EQ(outcome_of(store.list(prefix, collect, {})), "success");
  return names;
}

void expect_behaves_like_a_store(ObjectStore& store) {
  EXPECT_THAT(listed_names(store, "data/"), IsEmpty());
  EXPECT_EQ(store.get("data/ab/1", {}).error().kind, ErrorKind::missing);
  for (const char* name : {"data/ab/1", "data/ab/2", "data/ac/1", "data/b0/1", "other", "data/ab/1"}) {
    EXPECT_EQ(outcome_of(store.put(name, std::string("a\0b", 3), {})), "success");
  }
  EXPECT_EQ(store.get("data/ab/1", {}), std::string("a\0b", 3));
  EXPECT_THAT(listed_names(store, "data/a"), ElementsAre("data/ab/1 3", "data/ab/2 3", "data/ac/1 3"));
  EXPECT_EQ(outcome_of(store.remove("data/ab/1", {})), "success");
  EXPECT_EQ(outcome_of(store.remove("data/ab/1", {})), "success");
  EXPECT_THAT(listed_names(store, "data/ab/"), ElementsAre("data/ab/2 3"));
  std::stop_source stop;
  stop.request_stop();
  EXPECT_EQ(store.put("late", "", stop.get_token()).error().kind, ErrorKind::stopped);
}

TEST(FolderStore, StoresListsAndRemovesPrivateFiles) {
  const test::TestFolder folder;
  FolderStore store(folder.path() + "/new/backups");
  expect_behaves_like_a_store(store);
  EXPECT_EQ(std::filesystem::status(store.location()).permissions(), std::filesystem::perms::owner_all);
  EXPECT_EQ(std::filesystem::status(folder.path() + "/new/backups/data/ab/2").permissions(),
            std::filesystem::perms::owner_read | std::filesystem::perms::owner_write);
}

TEST(FolderStore, NamesThePathThatItCannotWrite) {
  const test::TestFolder folder;
  std::ofstream(folder.path() + "/file") << "in the way";
  EXPECT_THAT(outcome_of(FolderStore(folder.path() + "/file/backups").put("a", "b", {})),
              HasSubstr("/file/backups: Not a directory"));
}

TEST(FolderStore, RefusesOnlyDataObjectsWhenTheDiskIsNearlyFull) {
  constexpr std::uint64_t kGiB = std::uint64_t{1} << 30U;
  const test::TestFolder folder;
  std::filesystem::space_info disk{.capacity = 100 * kGiB, .free = 9 * kGiB, .available = 3 * kGiB};
  FolderStore store(folder.path(), [&disk](const std::filesystem::path&) { return disk; });
  EXPECT_EQ(outcome_of(store.put("data/ab/1", "bytes", {})), "success");
  disk.available = (2 * kGiB) + (kGiB / 3);  // A node still accepts uploads at this level.
  const auto refused = store.put("data/ab/2", "bytes", {});
  ASSERT_THAT(outcome_of(refused), HasSubstr("lower backup-keep"));
  EXPECT_EQ(refused.error().kind, ErrorKind::no_space);
  EXPECT_THAT(listed_names(store, "data/"), ElementsAre("data/ab/1 5"));
  EXPECT_EQ(outcome_of(store.put("locks/1", "bytes", {})), "success");
  EXPECT_TRUE(measure_disk(folder.path()));
}

TEST(FolderStore, GarbageCollectionDeletesTheRemainsOfAnInterruptedWrite) {
  const test::TestFolder folder;
  const RepositoryAccess access{std::make_shared<FolderStore>(folder.path())};
  const auto repository = Repository::open_for_writing(access, {});
  const LockOwner owner{{.bytes = {1}}, [] { return 1'800'000'000; }};
  const FakeChat chat{"state", {"blob"}};
  FakeSource source(chat, owner.cluster_id, 1);
  ASSERT_EQ(outcome_of(write_backup(*repository, source, {.now_unix_s = owner.now_unix_s})), "success");
  const std::string remains =
      folder.path() + "/" + object_name(repository->codec().id_of(ObjectKind::blob, "blob")) + ".part-Ab12Cd";
  std::ofstream(remains) << "bl";
  EXPECT_EQ(collect_garbage(*repository, owner), 2U);
  EXPECT_FALSE(std::filesystem::exists(remains));
  EXPECT_TRUE(restore_fake_chat(access) == chat);
}

class S3StoreTest : public ::testing::Test {
 public:
  std::string outcome_when_server_returns(const outbound::Result& result) {
    s3.requests = 0;
    s3.intercept = [result](const outbound::Request&) { return result; };
    return outcome_of(store.list("backups/", [](const ListedObject&) { return Result<void>(); }, {}));
  }

  FakeS3 s3;
  S3Store store{{.location = {"bucket", "a b+ü~/"},
                 .endpoint = FakeS3::kEndpoint,
                 .region = "eu-1",
                 .credentials = {"id", "secret", "token"},
                 .first_retry_delay = std::chrono::milliseconds(0)},
                s3};
};

TEST_F(S3StoreTest, StoresListsInPagesAndRemoves) {
  s3.page_size = 2;
  expect_behaves_like_a_store(store);
}

TEST_F(S3StoreTest, SendsCanonicalUrlsAndThePayloadHash) {
  s3.page_size = 1;
  s3.objects = {{"a b+ü~/x/1", ""}, {"a b+ü~/x/2", ""}};
  std::vector<outbound::Request> sent;
  s3.intercept = [&sent](const outbound::Request& request) {
    sent.push_back(request);
    return std::nullopt;
  };
  listed_names(store, "x/");
  ASSERT_EQ(outcome_of(store.put("x/3", "abc", {})), "success");
  ASSERT_EQ(sent.size(), 3U);
  EXPECT_EQ(sent[1].url,
            "http://s3.invalid/bucket?continuation-token=a%20b%2B%C3%BC~%2Fx%2F2&list-type=2"
            "&prefix=a%20b%2B%C3%BC~%2Fx%2F");
  EXPECT_EQ(sent[2].url, "http://s3.invalid/bucket/a%20b%2B%C3%BC~/x/3");
  EXPECT_THAT(sent[2].headers,
              Contains(Pair("x-amz-content-sha256",
                            "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad")));
  EXPECT_THAT(sent[2].headers, Contains(Pair("x-amz-security-token", "token")));
}

TEST_F(S3StoreTest, RetriesOnlyTemporaryFailures) {
  s3.intercept = [this](const outbound::Request&) {
    return s3.requests < 3 ? std::optional<outbound::Result>(FakeS3::error(503, "SlowDown")) : std::nullopt;
  };
  EXPECT_EQ(outcome_of(store.put("name", "bytes", {})), "success");
  EXPECT_THAT(outcome_when_server_returns(std::unexpected(outbound::Failure{.message = "refused"})),
              HasSubstr("cannot reach the S3 server: refused"));
  EXPECT_EQ(s3.requests, 5U);
  EXPECT_THAT(outcome_when_server_returns(FakeS3::error(403, "AccessDenied")),
              HasSubstr("must allow listing"));
  EXPECT_EQ(s3.requests, 1U);
}

TEST_F(S3StoreTest, ErrorsNameTheirCause) {
  const std::vector<std::pair<outbound::Response, std::string>> cases = {
      {FakeS3::error(404, "NoSuchBucket"), "the bucket bucket does not exist"},
      {FakeS3::error(403, "InvalidAccessKeyId"), "does not know the access key id"},
      {FakeS3::error(403, "SignatureDoesNotMatch"), "rejected the secret access key"},
      {FakeS3::error(403, "RequestTimeTooSkewed"), "clock"},
      {{.status = 403, .headers = {{"date", "Mon, 01 Jan 2001 00:00:00 GMT"}}}, "clock"},
      {{.status = 400, .body = "<Error><Code>X</Code><Region>us-2</Region></Error>"}, "which should be us-2"},
      {{.status = 404, .body = "<html>Not found</html>"}, "does not come from an S3 server"},
      {FakeS3::error(400, "Odd\nCode"), "HTTP 400 Odd\\nCode: Sorry"}};
  for (const auto& [response, cause] : cases) {
    EXPECT_THAT(outcome_when_server_returns(response), HasSubstr(cause));
  }
}

TEST_F(S3StoreTest, DoubtfulListingIsAnErrorInsteadOfAShortList) {
  for (const std::string inner :
       {"", "<IsTruncated>true</IsTruncated>", "<IsTruncated>false</IsTruncated><Contents>",
        "<IsTruncated>false</IsTruncated><Contents><Key>k</Key></Contents>",
        "<IsTruncated>true</IsTruncated><NextContinuationToken>same</NextContinuationToken>"}) {
    const outbound::Response page{.status = 200,
                                  .body = "<ListBucketResult>" + inner + "</ListBucketResult>"};
    EXPECT_THAT(outcome_when_server_returns(page), HasSubstr("did not return a valid list")) << inner;
  }
}

}  // namespace
}  // namespace parley::backup_repository
