// Tests file deletion in state format 4 and later: which files are deleted, what remains of a deleted
// file, and which accounts receive events about the deletion.
#include <gmock/gmock.h>

#include <string>
#include <tuple>
#include <vector>

#include "chat/search/search_index.h"
#include "tests/chat/chat_harness.h"

namespace parley::chat {
namespace {

class FileDeletion : public ::testing::Test {
 protected:
  void TearDown() override { EXPECT_EQ(harness_.machine().rehash_some(100'000), RehashStatus::agrees); }

  FileId reserve(const testing::User& user, const std::string& name, std::uint64_t size_bytes) {
    const CommandResult created =
        harness_.apply_as<CreateFile>(user, FileMetadata{name, "image/png", size_bytes});
    EXPECT_EQ(created.verdict, Verdict::done);
    return FileId(created.position.value());
  }
  void store_chunk(const testing::User& user, FileId file, std::uint32_t number, std::uint32_t size_bytes) {
    for (const bool is_stored : {false, true}) {
      harness_.apply(NoteChunk{user.principal(), file, ChunkNumber(number), size_bytes, {}, is_stored});
    }
  }
  FileId upload(const testing::User& user, const std::string& name) {
    const FileId file = reserve(user, name, 1);
    store_chunk(user, file, 1, 1);
    return file;
  }
  MessageId send(const testing::User& from, std::vector<FileId> files, const std::string& body = {}) {
    return harness_
        .apply_as<SendMessage>(from, cy_.name, cy_.id, body, RoomId(), MessageId(), std::move(files))
        .message.id;
  }
  Verdict delete_as(const testing::User& user, const AccountRef& owner, FileId file, bool includes_sent) {
    return harness_.apply_as<DeleteAccountFiles>(user, Origin{}, owner, file, includes_sent).verdict;
  }
  void advance_and_sweep(std::int64_t time_ms) {
    harness_.timestamp().cluster_time_ms += time_ms;
    harness_.apply(Tick{});
    harness_.sweep_all();
  }
  std::vector<FileId> files_of(const testing::User& user) {
    const auto page = harness_.read().account_files({user.name, user.id}, {.page_size = 500}).value();
    std::vector<FileId> ids;
    for (const AccountFile& file : page.items) {
      ids.push_back(file.id);
    }
    return ids;
  }
  std::string body_of(MessageId id) { return harness_.read().message(cy_.id, id)->message.body; }
  std::size_t count_hits(const std::string& words) {
    Reader& reader = harness_.read();
    auto progress = index_.advance(reader);
    for (int step = 1; step < 100 && progress != SearchIndex::Progress::complete; ++step) {
      progress = index_.advance(reader);
    }
    EXPECT_TRUE(progress.has_value() && *progress != SearchIndex::Progress::behind)
        << "the search index has not caught up with the state";
    return index_.find(reader, cy_.id, *parse_search(words, 0), {})->items.size();
  }

  testing::ChatHarness harness_;
  testing::User admin_ = harness_.create_account("admin");
  testing::User ann_ = harness_.create_account("ann");
  testing::User bob_ = harness_.create_account("bob");
  testing::User cy_ = harness_.create_account("cy");
  SearchIndex index_{""};
};

TEST_F(FileDeletion, DeletedAndDisabledAccountsLoseTheirUnsentFiles) {
  harness_.apply(RaiseFormat{});
  const std::vector sent = {upload(ann_, "a"), upload(bob_, "b")};
  send(ann_, {sent[0]});
  send(bob_, {sent[1]});
  harness_.apply_as<SetPicture>(ann_, RoomId(), upload(ann_, "face"));
  for (int i = 0; i < 150; ++i) {
    reserve(ann_, "reserved", 25'000'000);
    upload(bob_, "unsent");
  }
  harness_.delete_account(ann_);
  harness_.apply_as<SetStanding>(admin_, Origin{}, AccountRef{"bob"}, Standing::disabled);
  EXPECT_GT(harness_.sweep_all(), 2U) << "300 files need several steps";
  EXPECT_EQ(files_of(ann_), std::vector{sent[0]});
  EXPECT_EQ(files_of(bob_), std::vector{sent[1]});
  EXPECT_EQ(harness_.read().file_space({})->cluster_used_bytes, 2 * base::kMinChargedBytes);
}

TEST_F(FileDeletion, UpgradeDeletesUnsentFilesOfAlreadyDeletedOrDisabledAccounts) {
  for (const testing::User& user : {ann_, bob_, cy_}) {
    reserve(user, "reserved", 1);
  }
  harness_.delete_account(ann_);
  harness_.apply_as<SetStanding>(admin_, Origin{}, AccountRef{"bob"}, Standing::disabled);
  harness_.sweep_all();
  EXPECT_EQ(harness_.read().file_usage({})->items.size(), 3U);
  harness_.apply(RaiseFormat{});
  harness_.sweep_all();
  EXPECT_THAT(harness_.read().file_usage({})->items,
              ::testing::ElementsAre(::testing::Field(&FileUsage::name, "cy")));
}

// When a file in a message is deleted, an event must announce the deletion, because the search index relies
// on that event to remove the file's name. One Sweep records at most one such event. Sweeps therefore stay
// urgent, which means frequent even under load, until every deletion has been announced.
TEST_F(FileDeletion, SweepsAreUrgentUntilEveryDeletionIsAnnounced) {
  harness_.apply(RaiseFormat{});
  for (const char* name : {"a", "b", "c"}) {
    send(ann_, {upload(ann_, name)});
  }
  harness_.sweep_all();
  ASSERT_EQ(delete_as(admin_, {"ann"}, FileId(), true), Verdict::done);
  for (int announcement = 0; announcement < 3; ++announcement) {
    EXPECT_TRUE(harness_.machine().has_urgent_sweep_work()) << "before announcement " << announcement;
    harness_.apply(Sweep{});
  }
  harness_.sweep_all();
  EXPECT_FALSE(harness_.machine().has_urgent_sweep_work());
}

TEST_F(FileDeletion, AnUploadWithoutProgressExpiresSoon) {
  const FileId of_format_3 = reserve(ann_, "old", 1);
  harness_.apply(RaiseFormat{});
  const FileId complete = upload(ann_, "complete");
  const FileId slow = reserve(ann_, "slow", 3 * base::kChunkBytes);
  reserve(ann_, "stalled", 1);
  advance_and_sweep(kStalledUploadLifetime_ms - 1);
  store_chunk(ann_, slow, 1, base::kChunkBytes);
  advance_and_sweep(1);
  EXPECT_EQ(files_of(ann_), (std::vector{slow, complete, of_format_3}));
  store_chunk(ann_, slow, 1, base::kChunkBytes);  // Repeating a chunk does not count as progress.
  advance_and_sweep(kStalledUploadLifetime_ms - 1);
  EXPECT_EQ(files_of(ann_), (std::vector{complete, of_format_3}));
}

TEST_F(FileDeletion, TypedTextStaysEvenIfItLooksLikeTheListOfNames) {
  harness_.apply(RaiseFormat{StateFormat::v5_activity});
  const std::vector files = {upload(ann_, "a"), upload(ann_, "b")};
  const MessageId generated = send(ann_, files);
  const MessageId caption = send(ann_, files, "a, b");
  const MessageId edited = send(ann_, files);
  harness_.apply_as<ChangeMessage>(ann_, edited, MessageChange::edit, "first a, b, then c");
  for (const FileId file : files) {
    harness_.apply_as<DeleteFile>(ann_, file);
  }
  EXPECT_EQ(body_of(generated), "(file deleted), (file deleted)");
  EXPECT_EQ(body_of(caption), "a, b");
  EXPECT_EQ(body_of(edited), "first a, b, then c");
}

TEST_F(FileDeletion, AnAdminDeletesOneFileTheUnsentFilesOrAllFiles) {
  const std::vector files = {upload(ann_, "one"), upload(ann_, "unsent"), upload(ann_, "secret")};
  const MessageId message = send(ann_, {files[0], files[2]});
  EXPECT_EQ(delete_as(bob_, {"ann"}, {}, true), Verdict::not_admin);
  EXPECT_EQ(delete_as(admin_, {"ann", bob_.id}, {}, true), Verdict::no_such_account);
  EXPECT_EQ(delete_as(admin_, {"bob"}, files[0], false), Verdict::no_such_file);

  EXPECT_EQ(delete_as(admin_, {"ann"}, files[0], false), Verdict::done);
  EXPECT_EQ(std::get<MessageChanged>(harness_.events.back()->payload).actor_name, "admin");
  EXPECT_EQ(files_of(ann_), (std::vector{files[2], files[1]}));

  EXPECT_EQ(delete_as(admin_, {"ann"}, {}, false), Verdict::done);
  const FileId later = upload(ann_, "later");
  harness_.sweep_all();
  EXPECT_EQ(files_of(ann_), (std::vector{later, files[2]}));

  harness_.delete_account(ann_);
  EXPECT_EQ(delete_as(admin_, {"ann"}, {}, true), Verdict::no_such_account);
  EXPECT_EQ(delete_as(admin_, {"ann", ann_.id}, {}, true), Verdict::done);
  const AuditEntry entry = harness_.read().audit_log(true, {})->items.front();
  EXPECT_EQ(std::tuple(entry.action, entry.actor, entry.subject),
            std::tuple(AuditAction::deleted_files, admin_.id, ann_.id));
  harness_.sweep_all();
  EXPECT_EQ(harness_.read().file_space({})->cluster_used_bytes, 0U);
  EXPECT_EQ(body_of(message), "(file deleted), (file deleted)");
}

TEST_F(FileDeletion, RemovesTheFileNameFromBodiesEditHistoryAndSearch) {
  const FileId file = upload(ann_, "layoffs.xlsx");
  const FileId other = upload(ann_, "menu, wine.pdf");
  const MessageId alone = send(ann_, {file});
  const MessageId listed = send(ann_, {other, file});
  const MessageId with_text = send(ann_, {file}, "see this");
  harness_.apply_as<ChangeMessage>(ann_, send(ann_, {file}), MessageChange::edit, "edited");
  harness_.apply(RaiseFormat{});
  harness_.sweep_all();
  EXPECT_EQ(count_hits("layoffs"), 4U);

  harness_.apply_as<DeleteFile>(ann_, file);
  EXPECT_FALSE(harness_.dump_state().contains("layoffs")) << "no sweep is needed for the rows";
  EXPECT_EQ(body_of(alone), "(file deleted)");
  EXPECT_EQ(body_of(listed), "menu, wine.pdf, (file deleted)");
  EXPECT_EQ(body_of(with_text), "see this");
  harness_.sweep_all();
  EXPECT_EQ(count_hits("layoffs"), 0U);
  EXPECT_EQ(count_hits("wine"), 1U);
  harness_.apply_as<DeleteFile>(ann_, other);
  EXPECT_EQ(body_of(listed), "(file deleted), (file deleted)");
}

TEST_F(FileDeletion, EveryMessageProfileAndRoomWithTheFileGetsOneEvent) {
  harness_.apply(RaiseFormat{});
  const FileId file = upload(ann_, "sign.png");
  const RoomId room(harness_.apply_as<CreateRoom>(ann_, NormalizedName{"r", "r"}).position.value());
  harness_.apply_as<SetPicture>(ann_, RoomId(), file);
  harness_.apply_as<SetPicture>(ann_, room, file);
  const std::vector messages = {send(ann_, {file}), send(ann_, {file})};
  harness_.events.clear();
  const Position deleted_at = harness_.apply_as<DeleteFile>(ann_, file).position;
  harness_.sweep_all();

  ASSERT_EQ(harness_.events.size(), 4U);
  EXPECT_TRUE(std::get<ProfileChanged>(harness_.events[0]->payload).profile.picture.is_none());
  EXPECT_TRUE(std::get<RoomChanged>(harness_.events[1]->payload).picture.is_none());
  for (std::size_t i = 0; i < messages.size(); ++i) {
    const Event& event = *harness_.events[2 + i];
    const auto& changed = std::get<MessageChanged>(event.payload);
    EXPECT_EQ(changed.change, MessageChange::delete_file);
    EXPECT_EQ(changed.message.id, messages[i]);
    EXPECT_EQ(changed.message.details->version, deleted_at);
    EXPECT_TRUE(changed.message.details->files.front().is_deleted());
    EXPECT_TRUE(event.is_for(cy_.id) && !event.is_for(bob_.id));
  }
  const auto replayed = harness_.read().account_events_after(ann_.id, Position(deleted_at.value() - 1), 10);
  EXPECT_EQ((*replayed)->size(), 4U);
}

}  // namespace
}  // namespace parley::chat
