// Tests that the codec for plain imports agrees with the code that protobuf generates. A plain import is an
// ImportMessage command that has only text and no `details`.
#include "chat/commands/plain_import_codec.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <random>
#include <string>

#include "parley/internal/v1/command.pb.h"

namespace parley::chat {
namespace {

// Returns a message whose numbers are zero or have a random bit width.
ImportMessage random_plain_import(std::mt19937_64& random) {
  const auto number = [&]() -> std::uint64_t {
    const std::uint64_t shift = random() % 64;
    return random() % 3 == 0 ? 0 : random() >> shift;
  };
  return {.key = std::string(1 + random() % 20, 'k'),
          .fingerprint = static_cast<std::uint32_t>(number()),
          .scope = ConversationId(number()),
          .previous_key = std::string(random() % 3, 'p'),
          .conversation = ConversationId(number()),
          .sender = AccountId(number()),
          .sent_at_unix_ms = number(),
          .body = std::string(random() % 150, 'b')};
}

internal::v1::Command to_generated_command(const ImportMessage& message) {
  internal::v1::Command command;
  internal::v1::ImportMessage& out = *command.mutable_import_message();
  out.set_key(message.key);
  out.set_fingerprint(message.fingerprint);
  out.set_scope(message.scope.value());
  out.set_previous_key(message.previous_key);
  out.set_conversation(message.conversation.value());
  out.set_sender(message.sender.value());
  out.set_sent_at_unix_ms(message.sent_at_unix_ms);
  out.set_body(message.body);
  return command;
}

TEST(PlainImportCodec, WritesTheSameBytesAsProtobufAndReadsThemBack) {
  std::mt19937_64 random(1);
  for (int round = 0; round < 2'000; ++round) {
    const ImportMessage message = random_plain_import(random);
    const std::string bytes = encode_plain_import(message);
    ASSERT_EQ(bytes, to_generated_command(message).SerializeAsString()) << round;
    ASSERT_EQ(decode_plain_import(bytes), message) << round;
  }
}

// Nodes of other releases decode the same entries with the generated code, and must get the same commands.
TEST(PlainImportCodec, AcceptsOnlyBytesThatProtobufReadsAsTheSameCommand) {
  std::mt19937_64 random(2);
  int accepted = 0;
  for (int round = 0; round < 20'000; ++round) {
    std::string bytes = encode_plain_import(random_plain_import(random));
    const std::size_t at = random() % bytes.size();
    const std::size_t removed_bytes = random() % 3;
    const std::size_t added_bytes = random() % 3;
    bytes.replace(at, removed_bytes, added_bytes, static_cast<char>(random()));
    if (const auto message = decode_plain_import(bytes)) {
      ++accepted;
      internal::v1::Command command;
      ASSERT_TRUE(command.ParseFromString(bytes)) << round;
      ASSERT_EQ(command.SerializeAsString(), to_generated_command(*message).SerializeAsString()) << round;
    }
  }
  EXPECT_GT(accepted, 1'000);
}

TEST(PlainImportCodec, LeavesDetailsAndEmptyEntriesToTheGeneralCodec) {
  internal::v1::Command command = to_generated_command({.key = "k", .body = "b"});
  command.mutable_import_message()->mutable_details();
  EXPECT_FALSE(decode_plain_import(command.SerializeAsString()));
  EXPECT_FALSE(decode_plain_import(""));
}

}  // namespace
}  // namespace parley::chat
