// Tests the commands that start an import and import a picture. tests/importer covers the other import
// commands.
#include <gtest/gtest.h>

#include "tests/chat/chat_harness.h"

namespace parley::chat::testing {
namespace {

FileId import_image(ChatHarness& harness, AccountId owner) {
  const FileId file(harness.apply(ImportFile{owner, {"face.png", "image/png", 1}}).position.value());
  for (const bool is_stored : {false, true}) {
    EXPECT_EQ(harness.apply(ImportChunk{file, ChunkNumber(1), 1, {}, is_stored}).verdict, Verdict::done);
  }
  return file;
}

TEST(ImportCommands, StartOfAnImportIsInTheAuditLog) {
  ChatHarness harness;
  harness.apply(StartImport{});
  EXPECT_EQ(harness.read().audit_log(true, {}).value().items.at(0).action, AuditAction::started_import);
}

TEST(ImportCommands, RepeatedImportDoesNotBringBackARemovedPicture) {
  ChatHarness harness;
  const User ann = harness.create_account("ann");
  const auto picture = [&] { return harness.read().profiles({ann.id}).value().at(0).picture; };
  harness.apply(StartImport{});
  const FileId imported = import_image(harness, ann.id);
  harness.apply(ImportPicture{.file = imported});
  EXPECT_EQ(picture(), imported);

  harness.apply_as<SetPicture>(ann, RoomId(), FileId());
  harness.apply(StartImport{});
  EXPECT_EQ(harness.apply(ImportPicture{.file = import_image(harness, ann.id)}).verdict, Verdict::done);
  EXPECT_EQ(picture(), FileId());
}

}  // namespace
}  // namespace parley::chat::testing
