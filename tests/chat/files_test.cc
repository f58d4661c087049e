// Tests the state machine's records of files: chunks, quotas, read permissions and expiry.
#include <gmock/gmock.h>

#include "chat/model/text_normalization.h"
#include "tests/chat/chat_harness.h"

namespace parley::chat {
namespace {

class Files : public ::testing::Test {
 protected:
  void TearDown() override { EXPECT_EQ(world_.machine().recount_some(100'000), Recount::agrees); }

  CommandResult create(std::uint64_t size_bytes, std::uint32_t preview_bytes = 0,
                       const char* type = "image/png") {
    return world_.act<CreateFile>(ann_, FileLabel{"a.png", type, size_bytes, 0, 0, preview_bytes});
  }
  static FileId id_of(const CommandResult& created) { return FileId(created.position.value()); }
  Verdict note(FileId file, std::uint32_t number, std::uint32_t size_bytes, bool is_stored,
               std::uint8_t content = 0) {
    const base::BlobHash hash{
        {static_cast<std::uint8_t>(number), static_cast<std::uint8_t>(number >> 8U), content}};
    return world_.apply(NoteChunk{ann_.authority(), file, ChunkNumber(number), size_bytes, hash, is_stored})
        .verdict;
  }
  // Records the chunk's hash and then marks the chunk as stored. Each step is repeated, as by a retry.
  void write(FileId file, std::uint32_t number, std::uint32_t size_bytes = base::kChunkBytes) {
    for (const bool is_stored : {false, true, false, true}) {
      ASSERT_EQ(note(file, number, size_bytes, is_stored), Verdict::done);
    }
  }
  FileId upload(const char* type = "image/png") {
    const FileId file = id_of(create(5, 0, type));
    write(file, 1, 5);
    return file;
  }
  CommandResult send(const testing::User& from, const testing::User& to, std::vector<FileId> files) {
    return world_.act<SendMessage>(from, to.name, to.id, "", RoomId(), MessageId(), std::move(files));
  }
  bool reads(const testing::User& user, FileId file) {
    return world_.read().chunk(user.id, file, ChunkNumber(1)).has_value();
  }
  void pass(std::int64_t time_ms) {
    world_.sweep_all();
    world_.stamp().cluster_time_ms += time_ms;
    world_.apply(Tick{});
    world_.sweep_all();
  }
  std::size_t blobs() { return world_.read().blobs(0)->blobs.size(); }
  Verdict limit(const testing::User& user, FileLimits to) {
    return world_.act<SetFileLimits>(user, Origin{}, to.file_bytes, to.account_bytes, to.cluster_bytes)
        .verdict;
  }

  testing::World world_;
  testing::User admin_ = world_.create("admin");
  testing::User ann_ = world_.create("ann");
  testing::User bob_ = world_.create("bob");
};

TEST_F(Files, FileCanBeSentOnlyAfterAllChunksAreStored) {
  const FileId file = id_of(create(2 * base::kChunkBytes + 1, 7));
  EXPECT_EQ(note(file, 3, 1, true), Verdict::no_such_chunk);
  EXPECT_EQ(note(file, 3, 2, false), Verdict::no_such_chunk);
  EXPECT_EQ(note(file, 4, 0, false), Verdict::no_such_chunk);
  write(file, 3, 1);
  write(file, 1);
  EXPECT_EQ(note(file, 3, 1, false, 9), Verdict::chunk_differs);
  EXPECT_EQ(note(file, 2, base::kChunkBytes, false), Verdict::done);
  EXPECT_EQ(world_.read().file(ann_.id, file)->written_bytes, base::kChunkBytes);
  write(file, 2);
  EXPECT_EQ(send(ann_, bob_, {file}).verdict, Verdict::file_incomplete);
  EXPECT_FALSE(reads(ann_, file));
  write(file, 0, 7);
  const CommandResult sent = send(ann_, bob_, {file, upload()});
  EXPECT_EQ(world_.apply_again(sent.position.value()).message, sent.message);
  ASSERT_EQ(world_.messages(bob_).size(), 1U);
  EXPECT_EQ(world_.messages(bob_).front().body, "a.png, a.png");
  EXPECT_EQ(send(bob_, admin_, {file}).verdict, Verdict::no_such_file);
  EXPECT_TRUE(reads(bob_, file) && !reads(admin_, file));
}

TEST_F(Files, FileExpiresSomeTimeAfterItsLastUse) {
  const FileId file = upload();
  const FileId unsent = upload();
  const MessageId first = send(ann_, bob_, {file}).message.id;
  const MessageId second = send(ann_, admin_, {file}).message.id;
  world_.act<ChangeMessage>(ann_, second, MessageChange::retract);
  EXPECT_FALSE(reads(admin_, file));
  world_.erase(ann_, {first});
  pass(base::kUploadLifetime_ms - 1'000);
  EXPECT_TRUE(reads(ann_, unsent));
  pass(1'000);
  EXPECT_TRUE(reads(bob_, file) && !reads(ann_, unsent));
  EXPECT_EQ(blobs(), 1U);
  world_.erase_account(bob_);
  pass(base::kUnusedFileLifetime_ms);
  EXPECT_EQ(blobs(), 0U);
  EXPECT_EQ(world_.read().file_space(ann_.id)->cluster_used_bytes, 0U);
}

TEST_F(Files, QuotaIsChargedAndFreedAtOnceWhileRowsAreSweptInSteps) {
  constexpr std::uint64_t kLarge = 600 * base::kChunkBytes;
  EXPECT_EQ(create(25'000'001).verdict, Verdict::file_too_large);
  EXPECT_EQ(limit(ann_, {}), Verdict::not_admin);
  limit(admin_, {kLarge, kLarge + 4'095, kLarge + 4'096});
  const FileId file = id_of(create(kLarge));
  EXPECT_EQ(create(0).verdict, Verdict::account_full);
  EXPECT_EQ(world_.act<CreateFile>(bob_, FileLabel{"b", "", 4'097}).verdict, Verdict::cluster_full);
  for (std::uint32_t number = 1; number <= 600; ++number) {
    write(file, number);
  }
  send(ann_, bob_, {file});
  EXPECT_EQ(blobs(), 600U);
  EXPECT_EQ(world_.act<DeleteFile>(bob_, file).verdict, Verdict::no_such_file);
  world_.act<DeleteFile>(ann_, file);
  EXPECT_EQ(world_.messages(bob_).front().details->files, std::vector{File{file}});
  EXPECT_EQ(create(kLarge).verdict, Verdict::done);
  EXPECT_EQ(world_.sweep_all(), 2U);
  EXPECT_EQ(blobs(), 0U);
  EXPECT_EQ(world_.read().file_space(ann_.id)->account_used_bytes, kLarge);
}

TEST_F(Files, PictureIsVisibleToThoseWhoSeeItsProfileOrRoom) {
  const FileId face = upload();
  const FileId sign = upload();
  const RoomId room(world_.act<CreateRoom>(ann_, FoldedName{"r", "r"}, "", true).position.value());
  world_.act<ChangeMembers>(ann_, room, MemberChange::add, std::vector{bob_.id});
  EXPECT_EQ(world_.act<SetPicture>(ann_, RoomId(), upload("image/svg+xml")).verdict, Verdict::no_picture);
  world_.act<SetPicture>(ann_, RoomId(), face);
  world_.act<SetPicture>(ann_, room, sign);
  EXPECT_EQ(std::get<RoomChanged>(world_.events.back()->what).picture, sign);
  EXPECT_EQ(world_.act<SetPicture>(bob_, room).verdict, Verdict::not_owner);
  pass(base::kUploadLifetime_ms);
  EXPECT_EQ(world_.read().profiles({ann_.id})->front().picture, face);
  EXPECT_TRUE(reads(admin_, face) && reads(bob_, sign) && !reads(admin_, sign));
  world_.act<SetPicture>(ann_, room);
  world_.erase_account(ann_);
  pass(base::kUnusedFileLifetime_ms);
  EXPECT_EQ(blobs(), 0U);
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
