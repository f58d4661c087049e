// The handlers for bots and their tokens: CreateBot, UpdateBot, DeleteBot, ListBots, SetBotRoom,
// CreateBotToken, RotateBotToken and RevokeBotToken.
#include <string>
#include <string_view>
#include <utility>

#include "base/text/trim_and_split.h"
#include "chat/model/integration_types.h"
#include "chat/model/text_normalization.h"
#include "service/auth/authorized_reads.h"
#include "service/auth/authorized_writes.h"
#include "service/auth/password_verification.h"
#include "service/encoding/api_conversion.h"
#include "service/handlers.h"
#include "service/handlers/integration_calls.h"

namespace parley::service {
namespace {

constexpr const char* kBotNameLengthRule =
    "A bot's name must have 1 to 28 characters before its ending \"-bot\".";

// Returns the account name of a new bot: `typed` in lower case, with the suffix that marks bots.
base::Result<std::string> check_bot_name(std::string_view typed) {
  auto name = chat::check_name(base::trimmed(typed));
  if (!name) {
    if (base::trimmed(typed).size() > base::kMaxNameBytes) {
      name.error().message = kBotNameLengthRule;
    }
    return name;
  }
  if (!name->ends_with(chat::kBotSuffix)) {
    *name += chat::kBotSuffix;
  }
  if (name->size() == chat::kBotSuffix.size() || name->size() > base::kMaxNameBytes) {
    auto error = base::refused(base::Code::invalid_argument, "INVALID_NAME", kBotNameLengthRule);
    error.field = "name";
    error.limit = "1 to 28 characters before -bot";
    return std::unexpected(std::move(error));
  }
  return name;
}

void fill_bot(const chat::Bot& bot, v1::Bot& out) {
  out.set_id(bot.id.value());
  out.set_name(bot.name);
  out.set_about(bot.about);
  out.set_starts_conversations(bot.starts_conversations);
  out.set_disabled(bot.is_disabled);
  for (const chat::BotRoom& room : bot.rooms) {
    v1::BotRoom& out_room = *out.add_rooms();
    out_room.set_id(room.id.value());
    out_room.set_name(room.name);
  }
  for (const chat::BotToken& token : bot.tokens) {
    v1::BotToken& out_token = *out.add_tokens();
    out_token.set_id(token.id.value());
    out_token.set_label(token.label);
    set_time(*out_token.mutable_issued_at(), token.issued_at_unix_ms);
  }
}

// Generates a token's secret, and sends the secret in the response. The log stores only the secret's hash.
void issue_bot_token(const auto& call, chat::SetBotToken command) {
  const auto token = new_token(call->node());
  if (fail_if_error(*call, token)) {
    return;
  }
  command.hash = token->hash;
  write_admin_command(call, {}, std::move(command),
                      [call, secret = token->text](const chat::CommandResult& result) {
                        call->response().set_token(secret);
                        call->response().set_position(result.position.value());
                        call->succeed();
                      });
}

}  // namespace

void create_bot(const CallPtr<v1::CreateBotRequest, v1::CreateBotResponse>& call) {
  const auto& request = call->request();
  const auto name = check_bot_name(request.name());
  const auto about = chat::check_line(request.about(), "about", base::kMaxLineChars);
  if (fail_if_error(*call, name, about)) {
    return;
  }
  const chat::CreateBot command{
      .name = *name, .about = *about, .starts_conversations = request.starts_conversations()};
  write_admin_command(call, request.request_id(), command,
                      [call, command](const chat::CommandResult& result) {
                        fill_bot({.id = chat::AccountId(result.position.value()),
                                  .name = command.name,
                                  .about = command.about,
                                  .starts_conversations = command.starts_conversations},
                                 *call->response().mutable_bot());
                        call->response().set_position(result.position.value());
                        call->succeed();
                      });
}

void update_bot(const CallPtr<v1::UpdateBotRequest, v1::UpdateBotResponse>& call) {
  const auto& request = call->request();
  const auto about = chat::check_line(request.about(), "about", base::kMaxLineChars);
  if (!fail_if_error(*call, check_required_id("bot_id", request.bot_id()), about)) {
    write_admin_command(
        call, chat::UpdateBot{.bot = chat::AccountId(request.bot_id()),
                              .about = optional_if(request.has_about(), *about),
                              .starts_conversations = optional_if(request.has_starts_conversations(),
                                                                  request.starts_conversations())});
  }
}

void delete_bot(const CallPtr<v1::DeleteBotRequest, v1::DeleteBotResponse>& call) {
  if (!fail_if_error(*call, check_required_id("bot_id", call->request().bot_id()))) {
    write_admin_command(call, chat::DeleteBot{.bot = chat::AccountId(call->request().bot_id())});
  }
}

void list_bots(const CallPtr<v1::ListBotsRequest, v1::ListBotsResponse>& call) {
  read_as_admin_viewer(call, [call](chat::Reader& reader, chat::AccountId viewer, const node::AsOf& as_of) {
    if (const auto bots = reader.bots(viewer); !fail_if_error(*call, bots)) {
      for (const chat::Bot& bot : *bots) {
        fill_bot(bot, *call->response().add_bots());
      }
      call->succeed(as_of);
    }
  });
}

void set_bot_room(const CallPtr<v1::SetBotRoomRequest, v1::SetBotRoomResponse>& call) {
  const auto& request = call->request();
  if (!fail_if_error(*call, check_required_id("bot_id", request.bot_id()),
                     check_required_id("room_id", request.room_id()))) {
    write_admin_command(call, chat::SetBotRoom{.bot = chat::AccountId(request.bot_id()),
                                               .room = chat::RoomId(request.room_id()),
                                               .remove = request.remove()});
  }
}

void create_bot_token(const CallPtr<v1::CreateBotTokenRequest, v1::CreateBotTokenResponse>& call) {
  const auto& request = call->request();
  const auto label = chat::check_line(request.label(), "label", chat::kMaxTokenLabelChars);
  if (!fail_if_error(*call, check_required_id("bot_id", request.bot_id()), label)) {
    issue_bot_token(call, {.bot = chat::AccountId(request.bot_id()), .label = *label});
  }
}

void rotate_bot_token(const CallPtr<v1::RotateBotTokenRequest, v1::RotateBotTokenResponse>& call) {
  const auto& request = call->request();
  if (!fail_if_error(*call, check_required_id("bot_id", request.bot_id()),
                     check_required_id("token_id", request.token_id()))) {
    issue_bot_token(call,
                    {.bot = chat::AccountId(request.bot_id()), .token = chat::TokenId(request.token_id())});
  }
}

void revoke_bot_token(const CallPtr<v1::RevokeBotTokenRequest, v1::RevokeBotTokenResponse>& call) {
  const auto& request = call->request();
  if (!fail_if_error(*call, check_required_id("bot_id", request.bot_id()),
                     check_required_id("token_id", request.token_id()))) {
    // A command without a hash revokes the token.
    write_admin_command(call, chat::SetBotToken{.bot = chat::AccountId(request.bot_id()),
                                                .token = chat::TokenId(request.token_id())});
  }
}

}  // namespace parley::service
