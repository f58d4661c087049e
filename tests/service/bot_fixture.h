// BotFixture extends RoomFixture with a bot that has a token and is a member of the room.
#pragma once

#include "tests/service/room_fixture.h"

namespace parley::test {

class BotFixture : public RoomFixture {
 public:
  BotFixture() {
    bot.id = call<v1::CreateBotResponse>(ann_, "name: 'ci'").position();
    bot_field = fmt::format("bot_id: {} ", bot.id);
    call<v1::SetBotRoomResponse>(ann_, bot_field + fmt::format("room_id: {}", room_));
    const auto created = call<v1::CreateBotTokenResponse>(ann_, bot_field + "label: 'laptop'");
    bot.token = created.token();
    token_id = created.position();
  }

  // Calls a method that must refuse one of the request's fields, and returns that field's name.
  [[nodiscard]] std::string invalid_field(const std::string& method, const std::string& text) const {
    const base::Error error = refusal(ann_, method, text);
    EXPECT_EQ(error.code, base::Code::invalid_argument) << method << " " << text << ": " << error.message;
    return error.field;
  }

  User bot{.name = "ci-bot"};
  std::string bot_field;  // The field of a request that names the bot, in protobuf's text format.
  std::uint64_t token_id = 0;
};

}  // namespace parley::test
