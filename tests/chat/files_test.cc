// Tests the state machine's records of files: chunks, quotas, read permissions and expiry.
#include <gmock/gmock.h>

#include "chat/model/text_normalization.h"
#include "tests/chat/chat_harness.h"

namespace parley::chat {
namespace {

class Files : public ::testing::Test {
 protected:
  void TearDown() override { EXPECT_EQ(harness_.machine().rehash_some(100'000), RehashStatus::agrees); }

  CommandResult create(std::uint64_t size_bytes, std::uint32_t preview_bytes = 0,
                       const char* type = "image/png") {
    return harness_.apply_as<CreateFile>(ann_, FileMetadata{"a.png", type, size_bytes, 0, 0, preview_bytes});
  }
  static FileId id_of(const CommandResult& created) { return FileId(created.position.value()); }
  Verdict note_chunk(FileId file, std::uint32_t number, std::uint32_t size_bytes, bool is_stored,
                     std::uint8_t content = 0) {
    const base::BlobHash hash{
        {static_cast<std::uint8_t>(number), static_cast<std::uint8_t>(number >> 8U), content}};
    return harness_.apply(NoteChunk{ann_.principal(), file, ChunkNumber(number), size_bytes, hash, is_stored})
        .verdict;
  }
  // Records the chunk's hash and then marks the chunk as stored. Then repeats both steps, as a retry would.
  void store_chunk(FileId file, std::uint32_t number, std::uint32_t size_bytes = base::kChunkBytes) {
    for (const bool is_stored : {false, true, false, true}) {
      ASSERT_EQ(note_chunk(file, number, size_bytes, is_stored), Verdict::done);
    }
  }
  FileId upload(const char* type = "image/png") {
    const FileId file = id_of(create(5, 0, type));
    store_chunk(file, 1, 5);
    return file;
  }
  CommandResult send(const testing::User& from, const testing::User& to, std::vector<FileId> files) {
    return harness_.apply_as<SendMessage>(from, to.name, to.id, "", RoomId(), MessageId(), std::move(files));
  }
  bool can_read(const testing::User& user, FileId file) {
    return harness_.read().chunk(user.id, file, ChunkNumber(1)).has_value();
  }
  void advance_and_sweep(std::int64_t time_ms) {
    harness_.sweep_all();
    harness_.timestamp().cluster_time_ms += time_ms;
    harness_.apply(Tick{});
    harness_.sweep_all();
  }
  std::size_t blob_count() { return harness_.read().referenced_blobs(0)->blobs.size(); }
  Verdict set_limits(const testing::User& user, FileLimits to) {
    return harness_.apply_as<SetFileLimits>(user, Origin{}, to.file_bytes, to.account_bytes, to.cluster_bytes)
        .verdict;
  }

  testing::ChatHarness harness_;
  testing::User admin_ = harness_.create_account("admin");
  testing::User ann_ = harness_.create_account("ann");
  testing::User bob_ = harness_.create_account("bob");
};

TEST_F(Files, FileCanBeSentOnlyAfterAllChunksAreStored) {
  const FileId file = id_of(create(2 * base::kChunkBytes + 1, 7));
  EXPECT_EQ(note_chunk(file, 3, 1, true), Verdict::no_such_chunk);
  EXPECT_EQ(note_chunk(file, 3, 2, false), Verdict::no_such_chunk);
  EXPECT_EQ(note_chunk(file, 4, 0, false), Verdict::no_such_chunk);
  store_chunk(file, 3, 1);
  store_chunk(file, 1);
  EXPECT_EQ(note_chunk(file, 3, 1, false, 9), Verdict::chunk_differs);
  EXPECT_EQ(note_chunk(file, 2, base::kChunkBytes, false), Verdict::done);
  EXPECT_EQ(harness_.read().file(ann_.id, file)->written_bytes, base::kChunkBytes);
  store_chunk(file, 2);
  EXPECT_EQ(send(ann_, bob_, {file}).verdict, Verdict::file_incomplete);
  EXPECT_FALSE(can_read(ann_, file));
  store_chunk(file, 0, 7);
  const CommandResult sent = send(ann_, bob_, {file, upload()});
  EXPECT_EQ(harness_.apply_again(sent.position.value()).message, sent.message);
  ASSERT_EQ(harness_.messages(bob_).size(), 1U);
  EXPECT_EQ(harness_.messages(bob_).front().body, "a.png, a.png");
  EXPECT_EQ(send(bob_, admin_, {file}).verdict, Verdict::no_such_file);
  EXPECT_TRUE(can_read(bob_, file) && !can_read(admin_, file));
}

TEST_F(Files, FileExpiresSomeTimeAfterItsLastUse) {
  const FileId file = upload();
  const FileId unsent = upload();
  const MessageId first = send(ann_, bob_, {file}).message.id;
  const MessageId second = send(ann_, admin_, {file}).message.id;
  harness_.apply_as<ChangeMessage>(ann_, second, MessageChange::retract);
  EXPECT_FALSE(can_read(admin_, file));
  harness_.delete_messages(ann_, {first});
  advance_and_sweep(base::kUploadLifetime_ms - 1'000);
  EXPECT_TRUE(can_read(ann_, unsent));
  advance_and_sweep(1'000);
  EXPECT_TRUE(can_read(bob_, file) && !can_read(ann_, unsent));
  EXPECT_EQ(blob_count(), 1U);
  harness_.delete_account(bob_);
  advance_and_sweep(base::kUnusedFileLifetime_ms);
  EXPECT_EQ(blob_count(), 0U);
  EXPECT_EQ(harness_.read().file_space(ann_.id)->cluster_used_bytes, 0U);
}

TEST_F(Files, QuotaIsChargedAndFreedAtOnceWhileRowsAreSweptInSteps) {
  constexpr std::uint64_t kLarge = 600 * base::kChunkBytes;
  EXPECT_EQ(create(25'000'001).verdict, Verdict::file_too_large);
  EXPECT_EQ(set_limits(ann_, {}), Verdict::not_admin);
  set_limits(admin_, {kLarge, kLarge + 4'095, kLarge + 4'096});
  const FileId file = id_of(create(kLarge));
  EXPECT_EQ(create(0).verdict, Verdict::account_quota_exceeded);
  EXPECT_EQ(harness_.apply_as<CreateFile>(bob_, FileMetadata{"b", "", 4'097}).verdict,
            Verdict::cluster_quota_exceeded);
  for (std::uint32_t number = 1; number <= 600; ++number) {
    store_chunk(file, number);
  }
  send(ann_, bob_, {file});
  EXPECT_EQ(blob_count(), 600U);
  EXPECT_EQ(harness_.apply_as<DeleteFile>(bob_, file).verdict, Verdict::no_such_file);
  harness_.apply_as<DeleteFile>(ann_, file);
  EXPECT_EQ(harness_.messages(bob_).front().details->files, std::vector{File{file}});
  EXPECT_EQ(create(kLarge).verdict, Verdict::done);
  EXPECT_EQ(harness_.sweep_all(), 2U);
  EXPECT_EQ(blob_count(), 0U);
  EXPECT_EQ(harness_.read().file_space(ann_.id)->account_used_bytes, kLarge);
}

TEST_F(Files, PictureIsVisibleToThoseWhoSeeItsProfileOrRoom) {
  const FileId avatar = upload();
  const FileId room_picture = upload();
  const RoomId room(harness_.apply_as<CreateRoom>(ann_, NormalizedName{"r", "r"}, "", true).position.value());
  harness_.apply_as<ChangeMembers>(ann_, room, MemberChange::add, std::vector{bob_.id});
  EXPECT_EQ(harness_.apply_as<SetPicture>(ann_, RoomId(), upload("image/svg+xml")).verdict,
            Verdict::not_a_picture);
  harness_.apply_as<SetPicture>(ann_, RoomId(), avatar);
  harness_.apply_as<SetPicture>(ann_, room, room_picture);
  EXPECT_EQ(std::get<RoomChanged>(harness_.events.back()->payload).picture, room_picture);
  EXPECT_EQ(harness_.apply_as<SetPicture>(bob_, room).verdict, Verdict::not_owner);
  advance_and_sweep(base::kUploadLifetime_ms);
  EXPECT_EQ(harness_.read().profiles({ann_.id})->front().picture, avatar);
  EXPECT_TRUE(can_read(admin_, avatar) && can_read(bob_, room_picture) && !can_read(admin_, room_picture));
  harness_.apply_as<SetPicture>(ann_, room);
  harness_.delete_account(ann_);
  advance_and_sweep(base::kUnusedFileLifetime_ms);
  EXPECT_EQ(blob_count(), 0U);
}

TEST(FileNames, StripPathsAndReplaceControlCharacters) {
  EXPECT_EQ(check_file_name("C:\\Users\\ann/ Übersicht 1.pdf\r\n"), "Übersicht 1.pdf");
  EXPECT_EQ(check_file_name("a\r\nb\x1b.txt"), "a__b_.txt");
  for (const std::string& wrong : std::vector<std::string>{"", " ", "..", "a/", std::string(256, 'x')}) {
    EXPECT_FALSE(check_file_name(wrong)) << wrong;
  }
}

}  // namespace
}  // namespace parley::chat
