// Tests writing, restoring, verifying and pruning backups, under interruptions, damage and concurrent use.
#include <gmock/gmock.h>

#include <algorithm>
#include <atomic>

#include "backup_repository/backup_writer.h"
#include "backup_repository/pruner.h"
#include "backup_repository/store/s3_store.h"
#include "backup_repository/verifier.h"
#include "tests/backup_repository/fake_s3.h"
#include "tests/backup_repository/fake_source.h"

namespace parley::backup_repository {
namespace {

using ::testing::AnyOf;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Key;
using ::testing::Not;
using ::testing::UnorderedElementsAre;

constexpr base::ClusterId kOurCluster{.bytes = {1}};
constexpr base::ClusterId kOtherCluster{.bytes = {2}};
constexpr RetentionPolicy kKeepOne{.recent = 1, .daily = 0, .weekly = 0, .monthly = 0};
constexpr RetentionPolicy kKeepThreeDays{.recent = 0, .daily = 3, .weekly = 0, .monthly = 0};
constexpr const char* kSecret = "correct horse battery staple";

class RepositoryTest : public ::testing::Test {
 public:
  [[nodiscard]] Repository open() const { return Repository::open_for_writing(access, {}).value(); }
  [[nodiscard]] LockOwner owner(base::ClusterId cluster = kOurCluster) {
    return {cluster, [this] { return now_unix_s.load(); }};
  }

  Result<WrittenBackup> write_from(const Repository& repository, FakeSource& source) {
    now_unix_s += 60;
    auto written = write_backup(repository, source,
                                {.origin = source.contents().cluster_id,
                                 .node = base::NodeId(1),
                                 .now_unix_s = owner().now_unix_s,
                                 .spot_check = spot_check,
                                 .max_ids_in_memory = max_ids});
    spot_check = written ? written->spot_check : spot_check;
    return written;
  }
  Result<WrittenBackup> write(const FakeChat& chat, base::ClusterId cluster = kOurCluster) {
    FakeSource source(chat, cluster, 1);
    const auto repository = Repository::open_for_writing(access, {});
    return repository ? write_from(*repository, source) : std::unexpected(repository.error());
  }

  // Sets the clock to `day`, writes a backup of the fake chat `monday`, and returns the backup's name. Each
  // call uses a higher log position than the previous call, even if `day` is earlier.
  std::string write_on_day(int day, base::ClusterId cluster = kOurCluster) {
    now_unix_s = time_on_day(day);
    FakeSource source(monday, cluster, ++position);
    const WriteOptions options{.origin = kOtherCluster, .now_unix_s = owner().now_unix_s};
    return write_backup(open(), source, options).value().name;
  }
  static std::int64_t time_on_day(std::int64_t day) { return 1'800'000'000 + (day * 86'400); }

  Result<std::uint64_t> prune_all_but(const std::string& name, const Repository& repository) {
    const auto pruned = prune_backups(repository, kKeepOne, {kOurCluster}, name);
    return pruned ? collect_garbage(repository, owner(), max_ids) : std::unexpected(pruned.error());
  }

  [[nodiscard]] Verification verify(const Repository& repository) const {
    return verify_backups(repository, repository.backup_names().value(), {.max_ids_in_memory = max_ids})
        .value();
  }
  void expect_restores(const std::string& name, const FakeChat& chat) const {
    const auto restored = restore_fake_chat(access, name);
    ASSERT_EQ(outcome_of(restored), "success");
    EXPECT_TRUE(*restored == chat);
  }
  [[nodiscard]] std::size_t count_objects(std::string_view prefix) const {
    return static_cast<std::size_t>(std::ranges::count_if(
        s3.objects, [prefix](const auto& object) { return object.first.starts_with(prefix); }));
  }
  std::string& stored_blob(const std::string& blob) {
    return s3.objects.at(object_name(open().codec().id_of(ObjectKind::blob, blob)));
  }
  // Lets `count` more requests succeed, and fails all later ones, as if the process had died.
  void cut_off_after(std::uint64_t count) {
    s3.intercept = [count, seen = std::make_shared<std::atomic<std::uint64_t>>()](const outbound::Request&) {
      return ++*seen > count ? std::optional<outbound::Result>(FakeS3::error(403, "CutOff")) : std::nullopt;
    };
  }
  // Runs `action` once, just before the first request with this method whose URL contains `text`.
  void before_request(const std::string& method, const std::string& text,
                      const std::function<void()>& action) {
    s3.intercept = [=, has_run = std::make_shared<std::atomic<bool>>()](const outbound::Request& request) {
      if (request.method == method && request.url.contains(text) && !has_run->exchange(true)) {
        action();
      }
      return std::nullopt;
    };
  }

  FakeS3 s3;
  RepositoryAccess access{
      std::make_shared<S3Store>(S3Options{.location = {"bucket"}, .endpoint = FakeS3::kEndpoint}, s3)};
  std::atomic<std::int64_t> now_unix_s{1'800'000'000};
  std::uint64_t position = 0;
  SpotCheckProgress spot_check;
  std::size_t max_ids = kMaxIdsInMemory;
  const FakeChat monday{"monday's state", numbered_blobs(0, 4)};
  const FakeChat tuesday{"tuesday's state", numbered_blobs(2, 4)};
};

TEST_F(RepositoryTest, RestoresEachBackupAndPicksTheNewestByDefault) {
  FakeChat large{std::string((2 * kStatePieceBytes) + 5, 's'), numbered_blobs(0, 3)};
  const std::string first = write(large)->name;
  ASSERT_EQ(outcome_of(write(tuesday)), "success");
  expect_restores(first, large);
  expect_restores("", tuesday);
  EXPECT_THAT(outcome_of(restore_fake_chat(access, "monday")), HasSubstr("has no backup named monday"));
  EXPECT_EQ(count_objects("locks/"), 0U);
}

TEST_F(RepositoryTest, SecondBackupOfUnchangedFilesTransfersUnderOnePercentAndReadsNoBlob) {
  const FakeChat chat{"state", numbered_blobs(0, 256, 40'000)};
  ASSERT_EQ(outcome_of(write(chat)), "success");
  s3.transferred_bytes = 0;
  FakeSource source(chat, kOurCluster, 2);
  EXPECT_EQ(write_from(open(), source)->summary.added_bytes, 0U);
  EXPECT_LT(s3.transferred_bytes, 256 * 40'000 / 100);
  EXPECT_EQ(source.blob_reads, 0);
}

TEST_F(RepositoryTest, WorksInRangesWhenTheIdsDoNotFitInMemory) {
  max_ids = 8;
  s3.page_size = 7;
  const FakeChat before{"before", numbered_blobs(0, 150)};
  const FakeChat after{"after", numbered_blobs(100, 150)};
  ASSERT_EQ(outcome_of(write(before)), "success");
  FakeSource source(after, kOurCluster, 2);
  const std::string name = write_from(open(), source)->name;
  EXPECT_EQ(source.blob_reads, 100);
  ASSERT_EQ(outcome_of(prune_all_but(name, open())), "success");
  expect_restores(name, after);
  const std::size_t needed = 150 + 1 + open().read_manifest(name)->indexes.size();
  EXPECT_EQ(count_objects("data/"), needed);
  EXPECT_EQ(verify(open()).checked_objects, needed);
}

TEST_F(RepositoryTest, ScansTheBlobsOnlyAsOftenAsMemoryRequires) {
  const FakeChat chat{"state", numbered_blobs(0, 160)};
  for (const auto& [limit, scans] : {std::pair(160U, 1), {159U, 2}, {40U, 4}}) {
    max_ids = limit;
    s3.objects.clear();
    FakeSource source(chat, kOurCluster, 1);
    expect_restores(write_from(open(), source).value().name, chat);
    EXPECT_EQ(source.blob_scans, scans) << limit;
    EXPECT_EQ(write_from(open(), source).value().summary.added_bytes, 0U);
    EXPECT_EQ(source.blob_reads, 160);
  }
}

TEST_F(RepositoryTest, BackupFromAClockThatWasAheadIsNotRestoredByDefault) {
  write_on_day(400, kOtherCluster);
  const std::string corrected = write_on_day(1, kOtherCluster);
  EXPECT_EQ(choose_backup(open(), ""), corrected);
  const std::string after_restore = write_on_day(2);
  EXPECT_EQ(choose_backup(open(), ""), after_restore);
}

TEST_F(RepositoryTest, BackupFromAClockThatWasAheadDisplacesNoOtherAndExpires) {
  const auto prune_after = [this](const std::string& name) {
    EXPECT_EQ(outcome_of(prune_backups(open(), kKeepThreeDays, {kOurCluster}, name)), "success");
    return open().backup_names().value();
  };
  const std::string first = write_on_day(1);
  const std::string misdated = write_on_day(400);
  const std::string second = write_on_day(2);
  const std::string third = write_on_day(3);
  EXPECT_THAT(prune_after(third), UnorderedElementsAre(first, misdated, second, third));
  const std::string fourth = write_on_day(4);
  EXPECT_THAT(prune_after(fourth), UnorderedElementsAre(second, third, fourth));
}

TEST_F(RepositoryTest, ClockThatIsBehindDoesNotMakeAllEarlierBackupsExpire) {
  write_on_day(1);
  const std::string second = write_on_day(2);
  const std::string third = write_on_day(3);
  const std::string misdated = write_on_day(-400);
  ASSERT_EQ(outcome_of(prune_backups(open(), kKeepThreeDays, {kOurCluster}, misdated)), "success");
  EXPECT_THAT(open().backup_names().value(), UnorderedElementsAre(second, third, misdated));
  EXPECT_EQ(choose_backup(open(), ""), misdated);
}

TEST_F(RepositoryTest, MisdatedBackupDoesNotMakeAPredecessorSeemToBeRunning) {
  write_on_day(400, kOtherCluster);
  const std::string theirs = write_on_day(1, kOtherCluster);
  const std::string ours = write_on_day(2);
  ASSERT_EQ(outcome_of(prune_backups(open(), kKeepOne, {kOurCluster, {kOtherCluster}, time_on_day(2)}, ours,
                                     PredecessorProtection::newest_backup)),
            "success");
  EXPECT_THAT(open().backup_names().value(), ElementsAre(ours, theirs));
}

TEST_F(RepositoryTest, InterruptionAtEveryRequestOfABackupDamagesNoEarlierBackup) {
  const std::string first = write(monday)->name;
  const auto original = s3.objects;
  std::uint64_t allowed = 0;
  for (bool is_complete = false; !is_complete; ++allowed) {
    SCOPED_TRACE(allowed);
    s3.objects = original;
    cut_off_after(allowed);
    const auto interrupted_backup = write(tuesday);
    is_complete = interrupted_backup.has_value();
    EXPECT_THAT(outcome_of(interrupted_backup), AnyOf("success", HasSubstr("CutOff")));
    s3.intercept = nullptr;
    expect_restores(first, monday);
    EXPECT_THAT(verify(open()).damaged_backups, IsEmpty());
    const std::string next = write(monday).value().name;
    ASSERT_EQ(outcome_of(prune_all_but(next, open())), "success");
    EXPECT_EQ(s3.objects.size(), original.size());
  }
  EXPECT_GT(allowed, 15U);
}

TEST_F(RepositoryTest, InterruptionAtEveryRequestOfPruningLeavesOnlyIntactBackups) {
  ASSERT_EQ(outcome_of(write(monday)), "success");
  const std::string kept = write(tuesday)->name;
  const Repository repository = open();
  const auto original = s3.objects;
  std::uint64_t allowed = 0;
  for (bool is_complete = false; !is_complete; ++allowed) {
    s3.objects = original;
    cut_off_after(allowed);
    is_complete = prune_all_but(kept, repository).has_value();
    s3.intercept = nullptr;
    EXPECT_THAT(verify(repository).damaged_backups, IsEmpty()) << allowed;
    expect_restores(kept, tuesday);
  }
  EXPECT_GT(allowed, 15U);
  EXPECT_EQ(count_objects("data/"), 6U);  // Four blobs, the state and the index.
}

TEST_F(RepositoryTest, InterruptedBackupIsResumedWithoutReadingItsBlobsAgain) {
  s3.intercept = [](const outbound::Request& request) {
    return request.url.contains("/backups/") ? std::optional<outbound::Result>(FakeS3::error(403, "CutOff"))
                                             : std::nullopt;
  };
  EXPECT_THAT(outcome_of(write(monday)), HasSubstr("CutOff"));
  s3.intercept = nullptr;
  FakeSource source(monday, kOurCluster, 2);
  expect_restores(write_from(open(), source)->name, monday);
  EXPECT_EQ(source.blob_reads, 0);
}

TEST_F(RepositoryTest, WrongKeyIsDetectedBeforeAnythingIsWritten) {
  access.secret = kSecret;
  const std::string name = write(monday)->name;
  for (const bool has_descriptor : {true, false}) {
    if (!has_descriptor) {
      s3.objects.erase("parley-repository");
    }
    const auto original = s3.objects;
    access.secret = "another secret of enough length";
    EXPECT_THAT(outcome_of(write(tuesday)), HasSubstr("wrong key"));
    EXPECT_THAT(outcome_of(restore_fake_chat(access)), HasSubstr("wrong key"));
    access.secret.clear();
    EXPECT_THAT(outcome_of(write(tuesday)), HasSubstr("are encrypted, but backup-key-file is not set"));
    EXPECT_TRUE(s3.objects == original);
  }
  access.secret = kSecret;
  expect_restores(name, monday);
}

TEST_F(RepositoryTest, KeyIsRefusedForUnencryptedBackups) {
  ASSERT_EQ(outcome_of(write(monday)), "success");
  access.secret = kSecret;
  EXPECT_THAT(outcome_of(write(monday)), HasSubstr("are not encrypted"));
}

TEST_F(RepositoryTest, EncryptionHidesContentsAndHashes) {
  access.secret = kSecret;
  ASSERT_EQ(outcome_of(write(monday)), "success");
  const auto first = std::exchange(s3.objects, {});
  ASSERT_EQ(outcome_of(write(monday)), "success");
  for (const auto& [name, bytes] : first) {
    EXPECT_THAT(bytes, Not(AnyOf(HasSubstr("blob "), HasSubstr("monday"))));
    EXPECT_EQ(s3.objects.contains(name), name == "parley-repository") << name;
  }
}

class FlippedBitTest : public RepositoryTest, public ::testing::WithParamInterface<const char*> {};
INSTANTIATE_TEST_SUITE_P(PlainAndEncrypted, FlippedBitTest, ::testing::Values("", kSecret));

TEST_P(FlippedBitTest, EveryByteOfEveryObjectIsProtected) {
  access.secret = GetParam();
  const std::string backup = write(monday)->name;
  const Repository repository = open();
  for (auto& [name, bytes] : s3.objects) {
    for (std::size_t at = 0; at < bytes.size(); ++at) {
      bytes[at] ^= static_cast<char>(1U << (at % 8));
      const auto id = parse_object_name(name);
      const std::string outcome = id ? outcome_of(repository.read_object(*id))
                                  : name == "parley-repository"
                                      ? outcome_of(decode_descriptor(bytes))
                                      : outcome_of(repository.read_manifest(backup));
      EXPECT_THAT(outcome, HasSubstr("does not match")) << name << " at " << at;
      bytes[at] ^= static_cast<char>(1U << (at % 8));
    }
  }
}

TEST_P(FlippedBitTest, DamageInADataObjectIsReportedAndThenRepaired) {
  access.secret = GetParam();
  const FakeChat chat{"state", numbered_blobs(0, 1)};
  const std::string backup = write(chat)->name;
  const Repository repository = open();
  ASSERT_EQ(count_objects("data/"), 3U);
  const auto original = s3.objects;
  for (const auto& [name, bytes] : original) {
    if (!name.starts_with("data/")) {
      continue;
    }
    s3.objects[name].back() ^= 1;
    EXPECT_THAT(outcome_of(restore_fake_chat(access, backup)), HasSubstr(name + " is damaged"));
    EXPECT_THAT(verify(repository).damaged_backups[backup].example, HasSubstr(name + " is damaged"));
    ASSERT_EQ(outcome_of(repository.request_full_check()), "success");
    FakeSource source(chat, kOurCluster, 2);
    EXPECT_EQ(write_from(repository, source)->repaired_objects, 1U);
    EXPECT_THAT(verify(repository).damaged_backups, IsEmpty());
    EXPECT_EQ(repository.is_full_check_requested(kOurCluster), false);
  }
}

TEST_P(FlippedBitTest, DamagedDescriptorIsRecoveredFromAManifest) {
  access.secret = GetParam();
  const std::string backup = write(monday)->name;
  const std::string intact = s3.objects["parley-repository"];
  s3.objects["parley-repository"][11] ^= 1;
  EXPECT_THAT(Repository::open(access, {})->descriptor_damage()->message,
              HasSubstr("parley-repository is damaged"));
  expect_restores(backup, monday);
  ASSERT_EQ(outcome_of(write(monday)), "success");
  EXPECT_EQ(s3.objects["parley-repository"], intact);
}

TEST_F(RepositoryTest, DamagedManifestIsNeitherRestoredSilentlyNorPrunedNorSwept) {
  const std::string first = write(monday)->name;
  const std::string second = write(tuesday)->name;
  s3.objects[manifest_object_name(second)].back() ^= 1;
  EXPECT_THAT(outcome_of(restore_fake_chat(access)), HasSubstr("add --restore-name " + first));
  expect_restores(first, monday);
  EXPECT_THAT(verify(open()).damaged_backups, ElementsAre(Key(second)));
  const std::string newest = write(monday)->name;
  EXPECT_THAT(outcome_of(prune_all_but(newest, open())), HasSubstr("to give up that backup, delete"));
  s3.objects[manifest_object_name(second)].back() ^= 1;
  expect_restores(second, tuesday);
}

TEST_F(RepositoryTest, VerificationNamesOnlyTheAffectedBackupsAndForceRestoresTheRest) {
  const std::string first = write(monday)->name;
  ASSERT_EQ(outcome_of(write(tuesday)), "success");
  stored_blob("blob 0") = stored_blob("blob 1");  // An intact object under the wrong name.
  EXPECT_THAT(verify(open()).damaged_backups, ElementsAre(Key(first)));
  EXPECT_THAT(outcome_of(restore_fake_chat(access, first)), HasSubstr("--force"));
  EXPECT_EQ(restore_fake_chat(access, first, LostBlobs::skip)->blobs, numbered_blobs(1, 3));
}

TEST_F(RepositoryTest, NextBackupReplacesMissingAndTruncatedBlobs) {
  const std::string first = write(monday)->name;
  stored_blob("blob 0").pop_back();
  s3.objects.erase(object_name(open().codec().id_of(ObjectKind::blob, "blob 1")));
  ASSERT_EQ(outcome_of(write(monday)), "success");
  expect_restores(first, monday);
}

TEST_F(RepositoryTest, SpotCheckFindsARottenBlobWithinOneRoundAndTriggersAFullCheck) {
  const FakeChat chat{"state", numbered_blobs(0, 4, 256)};
  const Repository repository = open();
  FakeSource source(chat, kOurCluster, 1);
  const std::string first = write_from(repository, source)->name;
  // Damage the blob with the highest id. The spot check proceeds in order of id, so it reaches that blob
  // last.
  const auto id_of = [&](const std::string& blob) {
    return repository.codec().id_of(ObjectKind::blob, blob);
  };
  stored_blob(std::ranges::max(chat.blobs, {}, id_of))[5] ^= 1;
  int backups = 1;
  while (backups < 300 && write_from(repository, source)->repaired_objects == 0) {
    ++backups;
  }
  EXPECT_EQ(backups, 256);
  EXPECT_EQ(repository.is_full_check_requested(kOurCluster), true);
  expect_restores(first, chat);
}

TEST_F(RepositoryTest, BackupThatRepairsDamageAndThenFailsStillRequestsAFullCheck) {
  ASSERT_EQ(outcome_of(write(monday)), "success");
  const Repository repository = open();
  s3.objects.at(object_name(repository.codec().id_of(ObjectKind::state_piece, monday.state))).back() ^= 1;
  const std::string new_blob = object_name(repository.codec().id_of(ObjectKind::blob, "new blob"));
  s3.intercept = [&new_blob](const outbound::Request& request) {
    return request.url.contains(new_blob) ? std::optional<outbound::Result>(FakeS3::error(403, "Denied"))
                                          : std::nullopt;
  };
  ASSERT_THAT(outcome_of(write({monday.state, {"new blob"}})), HasSubstr("Denied"));
  EXPECT_EQ(repository.is_full_check_requested(kOurCluster), true);
}

TEST_F(RepositoryTest, BackupFailsIfAnotherChatCreatedTheRepositoryAtTheSameTime) {
  // The other chat also found no descriptor, and writes its own after ours.
  const Repository ours = open();
  s3.objects.erase("parley-repository");
  ASSERT_EQ(outcome_of(write(tuesday, kOtherCluster)), "success");

  FakeSource source(monday, kOurCluster, 1);
  EXPECT_THAT(outcome_of(write_from(ours, source)), HasSubstr("was replaced"));
  const auto retried = write(monday);
  ASSERT_EQ(outcome_of(retried), "success");
  expect_restores(retried->name, monday);
  EXPECT_THAT(verify(open()).damaged_backups, IsEmpty());
}

TEST_F(RepositoryTest, BlobThatDisappearsAndCannotBeReplacedDoesNotCountAsRepaired) {
  ASSERT_EQ(outcome_of(write(monday)), "success");
  const Repository repository = open();
  ASSERT_EQ(outcome_of(repository.request_full_check()), "success");
  const std::string name = object_name(repository.codec().id_of(ObjectKind::blob, "blob 2"));
  s3.intercept = [&name](const outbound::Request& request) {
    return request.url.contains(name) ? std::optional<outbound::Result>(FakeS3::error(404, "NoSuchKey"))
                                      : std::nullopt;
  };
  FakeSource source(monday, kOurCluster, 2);
  source.lost_blobs = {"blob 2"};
  const auto written = write_from(repository, source);
  ASSERT_EQ(outcome_of(written), "success");
  EXPECT_EQ(written->summary.contents.missing_blobs, 1U);
  EXPECT_EQ(written->repaired_objects, 0U);
}

TEST_F(RepositoryTest, DamagedBlobThatTheChatCannotSupplyAtFirstIsRepairedByALaterBackup) {
  const std::string first = write(monday)->name;
  stored_blob("blob 2")[5] ^= 1;
  ASSERT_EQ(outcome_of(open().request_full_check()), "success");
  FakeSource source(monday, kOurCluster, 2);
  source.lost_blobs = {"blob 2"};
  EXPECT_EQ(write_from(open(), source)->summary.contents.missing_blobs, 1U);

  EXPECT_EQ(write(monday)->repaired_objects, 1U);
  expect_restores(first, monday);
  EXPECT_EQ(count_objects("full-check-requested"), 0U);
}

TEST_F(RepositoryTest, EachChatThatSharesTheLocationDoesItsOwnFullCheck) {
  const std::string ours = write(monday)->name;
  ASSERT_EQ(outcome_of(write(tuesday, kOtherCluster)), "success");
  stored_blob("blob 0")[5] ^= 1;  // Only our chat has this blob.
  ASSERT_EQ(outcome_of(open().request_full_check()), "success");

  EXPECT_EQ(write(tuesday, kOtherCluster)->repaired_objects, 0U);
  EXPECT_EQ(open().is_full_check_requested(kOtherCluster), false);
  EXPECT_EQ(write(monday)->repaired_objects, 1U);
  expect_restores(ours, monday);
  EXPECT_EQ(count_objects("full-check-requested"), 0U);
}

TEST_F(RepositoryTest, FullCheckSucceedsAlthoughTheManifestOfAnotherChatMayNotBeRead) {
  const std::string theirs = write(tuesday, kOtherCluster)->name;
  ASSERT_EQ(outcome_of(open().request_full_check()), "success");
  s3.intercept = [&theirs](const outbound::Request& request) {
    return request.url.contains(theirs) ? std::optional<outbound::Result>(FakeS3::error(403, "AccessDenied"))
                                        : std::nullopt;
  };
  ASSERT_EQ(outcome_of(write(monday)), "success");
  EXPECT_EQ(open().is_full_check_requested(kOurCluster), false);
  EXPECT_EQ(open().is_full_check_requested(kOtherCluster), true);
}

TEST_F(RepositoryTest, BackupThatIsPrunedDuringVerificationCountsAsNeitherIntactNorDamaged) {
  const std::string first = write(monday)->name;
  const std::string second = write(tuesday)->name;
  const Repository repository = open();
  before_request("GET", "data/",
                 [&] { EXPECT_EQ(outcome_of(prune_all_but(second, repository)), "success"); });
  const Verification verification = verify(repository);
  EXPECT_THAT(verification.damaged_backups, IsEmpty());
  EXPECT_THAT(verification.deleted_backups, ElementsAre(first));
}

TEST_F(RepositoryTest, VerificationFailsIfAllBackupsDisappearMeanwhile) {
  const std::vector names{write(monday)->name, write(tuesday)->name};
  const Repository repository = open();
  before_request("GET", "data/", [&] { s3.objects.clear(); });
  EXPECT_THAT(outcome_of(verify_backups(repository, names)), HasSubstr("no longer exist"));
}

TEST_F(RepositoryTest, BackupFailsIfTheStoreDamagesWhatItIsGiven) {
  const std::string first = write(monday)->name;
  s3.intercept = [this](outbound::Request request) -> std::optional<outbound::Result> {
    if (!request.body.contains("blob 5")) {
      return std::nullopt;
    }
    request.body.replace(request.body.find("blob 5"), 1, "B");
    return s3.send(request, {});
  };
  EXPECT_THAT(outcome_of(write(tuesday)), HasSubstr("when it was read back"));
  EXPECT_THAT(open().backup_names().value(), ElementsAre(first));
  s3.intercept = nullptr;
  expect_restores(write(tuesday)->name, tuesday);
}

TEST_F(RepositoryTest, IncompleteBackupDoesNotDisplaceTheLastCompleteOne) {
  const std::string complete = write(monday)->name;
  FakeSource source(tuesday, kOurCluster, 2);
  // "blob 2" is in the repository already, so only "blob 5" will be missing.
  source.lost_blobs = {"blob 2", "blob 5"};
  const auto incomplete = write_from(open(), source);
  EXPECT_EQ(incomplete->summary.contents.missing_blobs, 1U);
  EXPECT_THAT(verify(open()).missing_blobs, ElementsAre(::testing::Pair(incomplete->name, 1U)));
  ASSERT_EQ(outcome_of(prune_all_but(incomplete->name, open())), "success");
  expect_restores(complete, monday);
}

TEST_F(RepositoryTest, PruningSparesOtherClustersAndForeignFiles) {
  const std::string theirs = write(monday, kOtherCluster)->name;
  s3.objects["data/notes.txt"] = s3.objects["backups/notes.txt"] = s3.objects["locks/door"] = "not Parley's";
  ASSERT_EQ(outcome_of(write(monday)), "success");
  const std::string ours = write(tuesday)->name;
  ASSERT_EQ(outcome_of(prune_all_but(ours, open())), "success");
  EXPECT_THAT(open().backup_names().value(), ElementsAre(ours, theirs));
  expect_restores(theirs, monday);
  EXPECT_EQ(count_objects("data/notes") + count_objects("backups/notes") + count_objects("locks/"), 3U);
  EXPECT_THAT(outcome_of(restore_fake_chat(access)), HasSubstr("2 different chats"));
}

TEST_F(RepositoryTest, PredecessorsBackupsArePrunedOnlyIfItHasStopped) {
  ASSERT_EQ(outcome_of(write(monday, kOtherCluster)), "success");
  ASSERT_EQ(outcome_of(write(monday, kOtherCluster)), "success");
  const std::string ours = write(monday)->name;
  const auto deleted_if_replaced_ago = [&](std::int64_t ago_s) {
    const Ownership ownership{kOurCluster, {kOtherCluster}, now_unix_s - ago_s};
    return prune_backups(open(), kKeepOne, ownership, ours, PredecessorProtection::newest_backup)->deleted;
  };
  EXPECT_EQ(deleted_if_replaced_ago(90), 0U);
  // Only one of the predecessor's two backups is deleted, because its newest backup is protected.
  EXPECT_EQ(deleted_if_replaced_ago(0), 1U);
}

TEST_F(RepositoryTest, ProtectedBackupsOfAPredecessorOutlastThePolicy) {
  const std::string older = write_on_day(1, kOtherCluster);
  const std::string newer = write_on_day(2, kOtherCluster);
  const std::string ours = write_on_day(3);
  const auto names_after_pruning = [&](PredecessorProtection protection) {
    const Ownership ownership{kOurCluster, {kOtherCluster}, time_on_day(3)};
    EXPECT_EQ(outcome_of(prune_backups(open(), kKeepOne, ownership, ours, protection)), "success");
    return open().backup_names().value();
  };
  EXPECT_THAT(names_after_pruning(PredecessorProtection::all_backups),
              UnorderedElementsAre(older, newer, ours));
  EXPECT_THAT(names_after_pruning(PredecessorProtection::newest_backup), UnorderedElementsAre(newer, ours));
  EXPECT_THAT(names_after_pruning(PredecessorProtection::none), ElementsAre(ours));
}

TEST_F(RepositoryTest, CollectionWaitsForAnotherClustersUnfinishedBackup) {
  ASSERT_EQ(outcome_of(write(monday)), "success");
  std::string collection;
  before_request("PUT", "backups/", [&] { collection = outcome_of(collect_garbage(open(), owner())); });
  const std::string theirs = write(tuesday, kOtherCluster).value().name;
  EXPECT_THAT(collection, HasSubstr("another cluster"));
  expect_restores(theirs, tuesday);
}

TEST_F(RepositoryTest, WriterThatStallsUntilItsLockIsDeletedPublishesNothing) {
  const std::string first = write(monday)->name;
  for (const base::ClusterId& writer : {kOurCluster, kOtherCluster}) {
    before_request("PUT", "backups/", [&] {
      now_unix_s += writer == kOurCluster ? 0 : 3'600;
      EXPECT_GT(collect_garbage(open(), owner()).value(), 0U);
    });
    EXPECT_THAT(outcome_of(write(tuesday, writer)), HasSubstr("lost its lock"));
    EXPECT_THAT(open().backup_names().value(), ElementsAre(first));
  }
}

TEST_F(RepositoryTest, CollectorThatLostItsLockDeletesNothingMore) {
  const std::string first = write(monday)->name;
  ASSERT_EQ(outcome_of(write(tuesday)), "success");
  s3.objects.erase(manifest_object_name(first));
  std::string revived;
  // Just before the collector lists the data objects, write a new backup. That backup reuses objects which no
  // manifest referred to when the collector read the manifests.
  before_request("GET", "prefix=data", [&] { revived = write(monday).value().name; });
  EXPECT_THAT(outcome_of(collect_garbage(open(), owner())), HasSubstr("lost its lock"));
  expect_restores(revived, monday);
}

TEST_F(RepositoryTest, LockThatIsKeptAliveDoesNotExpire) {
  const Repository repository = open();
  const auto lock = RepositoryLock::acquire(repository, LockKind::write, owner(kOtherCluster));
  for (int step = 0; step < 4; ++step) {
    now_unix_s += 20 * 60;
    ASSERT_EQ(outcome_of((*lock)->keep_alive()), "success");
    EXPECT_THAT(outcome_of(collect_garbage(repository, owner())), HasSubstr("another cluster"));
  }
  now_unix_s += 31 * 60;
  EXPECT_EQ(outcome_of(collect_garbage(repository, owner())), "success");
  EXPECT_THAT(outcome_of((*lock)->keep_alive()), HasSubstr("lost its lock"));
}

// A lock that stayed behind would block the garbage collection of other clusters for 30 minutes.
TEST_F(RepositoryTest, FailedRenewalLeavesNoLockBehind) {
  const Repository repository = open();
  for (const std::string failing_method : {"PUT", "GET", "DELETE"}) {
    SCOPED_TRACE(failing_method);
    auto lock = RepositoryLock::acquire(repository, LockKind::write, owner(kOtherCluster)).value();
    now_unix_s += 10 * 60;
    s3.intercept = [&](const outbound::Request& request) {
      return request.method == failing_method ? std::optional<outbound::Result>(FakeS3::error(403, "Denied"))
                                              : std::nullopt;
    };
    EXPECT_FALSE(lock->keep_alive());
    s3.intercept = nullptr;
    lock.reset();
    EXPECT_EQ(count_objects("locks/"), 0U);
  }
}

}  // namespace
}  // namespace parley::backup_repository
