// Tests that the hand-written codec for a plain send (a SendMessage without files and mentions) agrees with
// the code that protobuf generates.
#include "chat/commands/plain_send_codec.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <random>
#include <string>

#include "parley/internal/v1/command.pb.h"

namespace parley::chat {
namespace {

// Returns a SendMessage in which each numeric field is either zero or a random number with a random bit
// width. The body's length is often near a value at which its varint length prefix needs one more byte.
SendMessage random_plain_send(std::mt19937_64& random) {
  const auto number = [&]() -> std::uint64_t {
    const std::uint64_t shift = random() % 64;
    return random() % 3 == 0 ? 0 : random() >> shift;
  };
  SendMessage send{.request = {.content_digest = number()},
                   .principal = {.account = AccountId(number())},
                   .recipient = std::string(random() % 3, 'r'),
                   .recipient_id = AccountId(number()),
                   .body = std::string(random() % 20 == 0 ? 16'200 + random() % 200 : random() % 150, 'b'),
                   .room = RoomId(number()),
                   .reply_to = MessageId(number()),
                   .thread = MessageId(number()),
                   .also_to_room = random() % 2 == 0};
  send.request.id.bytes.fill(static_cast<std::uint8_t>(random()));
  send.principal.session.bytes.fill(static_cast<std::uint8_t>(random()));
  return send;
}

std::string encode_with_generated_code(const SendMessage& send) {
  internal::v1::Command command;
  internal::v1::SendMessage& out = *command.mutable_send_message();
  out.mutable_request()->set_id(send.request.id.bytes.data(), send.request.id.bytes.size());
  out.mutable_request()->set_content_digest(send.request.content_digest);
  out.mutable_authority()->set_account(send.principal.account.value());
  out.mutable_authority()->set_session(send.principal.session.bytes.data(),
                                       send.principal.session.bytes.size());
  out.set_recipient(send.recipient);
  out.set_recipient_id(send.recipient_id.value());
  out.set_body(send.body);
  out.set_room(send.room.value());
  out.set_reply_to(send.reply_to.value());
  out.set_thread(send.thread.value());
  out.set_also_to_room(send.also_to_room);
  return command.SerializeAsString();
}

TEST(PlainSendCodec, WritesTheSameBytesAsProtobufAndReadsThemBack) {
  std::mt19937_64 random(1);
  for (int round = 0; round < 2'000; ++round) {
    const SendMessage send = random_plain_send(random);
    const std::string bytes = encode_plain_send(send);
    ASSERT_EQ(bytes, encode_with_generated_code(send)) << round;
    ASSERT_EQ(decode_plain_send(bytes), send) << round;
  }
}

// Nodes of other releases decode the same entries with the generated code, and must get the same commands.
TEST(PlainSendCodec, AcceptsOnlyBytesThatProtobufReadsAsTheSameCommand) {
  std::mt19937_64 random(2);
  int accepted = 0;
  for (int round = 0; round < 20'000; ++round) {
    std::string bytes = encode_plain_send(random_plain_send(random));
    const std::size_t at = random() % bytes.size();
    const std::size_t removed_bytes = random() % 3;
    const std::size_t added_bytes = random() % 3;
    bytes.replace(at, removed_bytes, added_bytes, static_cast<char>(random()));
    if (const auto send = decode_plain_send(bytes)) {
      ++accepted;
      internal::v1::Command command;
      ASSERT_TRUE(command.ParseFromString(bytes)) << round;
      ASSERT_EQ(command.SerializeAsString(), encode_with_generated_code(*send)) << round;
    }
  }
  EXPECT_GT(accepted, 1'000);
}

TEST(PlainSendCodec, LeavesPaddedLengthsToProtobuf) {
  std::string bytes = encode_plain_send({.body = "b"});
  ASSERT_TRUE(decode_plain_send(bytes));
  bytes[1] = static_cast<char>(static_cast<unsigned char>(bytes[1]) | 0x80U);
  bytes.insert(2, std::string("\x80\x80\x80\x80\x00", 5));
  EXPECT_FALSE(internal::v1::Command().ParseFromString(bytes));
  EXPECT_FALSE(decode_plain_send(bytes));
}

}  // namespace
}  // namespace parley::chat
