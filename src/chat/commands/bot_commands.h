// The commands with which an admin manages bots and rate limits. If a command's principal is absent, the
// command comes from the operator, who has the rights of an admin. chat/commands/command.h explains the parts
// of a command.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "chat/commands/command_validator.h"
#include "chat/commands/common_fields.h"
#include "chat/commands/field_list.h"
#include "chat/model/access_types.h"
#include "chat/model/account_names.h"
#include "chat/model/integration_types.h"
#include "chat/model/types.h"

namespace parley::chat {

// Creates a bot, which is an account without a password. The bot's id is the position of this command.
struct CreateBot {
  static constexpr std::uint32_t kNumber = 46;
  static constexpr StateFormat kSinceFormat = StateFormat::v7_integrations;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  std::string name;  // In lower case, and including kBotSuffix.
  std::string about;
  bool starts_conversations = false;

  using Fields = FieldList<Field<1, &CreateBot::request>, Field<2, &CreateBot::principal>,
                           Field<3, &CreateBot::origin>, Field<4, &CreateBot::name>,
                           Field<5, &CreateBot::about>, Field<6, &CreateBot::starts_conversations>>;
  bool operator==(const CreateBot&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(is_valid_name(name) && name.ends_with(kBotSuffix), "the bot's name is invalid");
    validator.require_line(about);
  }
};

// Changes a bot's settings. An absent field stays unchanged.
struct UpdateBot {
  static constexpr std::uint32_t kNumber = 47;
  static constexpr StateFormat kSinceFormat = StateFormat::v7_integrations;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  AccountId bot;
  std::optional<std::string> about;
  std::optional<bool> starts_conversations;

  using Fields = FieldList<Field<1, &UpdateBot::request>, Field<2, &UpdateBot::principal>,
                           Field<3, &UpdateBot::origin>, Field<4, &UpdateBot::bot>,
                           Field<5, &UpdateBot::about>, Field<6, &UpdateBot::starts_conversations>>;
  bool operator==(const UpdateBot&) const = default;

  void validate(CommandValidator& validator) const { validator.require_line(about.value_or("")); }
};

// Deletes a bot with its tokens and hooks.
struct DeleteBot {
  static constexpr std::uint32_t kNumber = 48;
  static constexpr StateFormat kSinceFormat = StateFormat::v7_integrations;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  AccountId bot;

  using Fields = FieldList<Field<1, &DeleteBot::request>, Field<2, &DeleteBot::principal>,
                           Field<3, &DeleteBot::origin>, Field<4, &DeleteBot::bot>>;
  bool operator==(const DeleteBot&) const = default;
};

// Adds a bot to a room, or removes it. The command handles only one room, because the change to each room
// needs its own stored event and its own entry in the audit log. Both are identified by the command's
// position, so a command can create only one of each.
struct SetBotRoom {
  static constexpr std::uint32_t kNumber = 49;
  static constexpr StateFormat kSinceFormat = StateFormat::v7_integrations;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  AccountId bot;
  RoomId room;
  bool remove = false;

  using Fields = FieldList<Field<1, &SetBotRoom::request>, Field<2, &SetBotRoom::principal>,
                           Field<3, &SetBotRoom::origin>, Field<4, &SetBotRoom::bot>,
                           Field<5, &SetBotRoom::room>, Field<6, &SetBotRoom::remove>>;
  bool operator==(const SetBotRoom&) const = default;
};

// Creates, rotates or revokes one of a bot's tokens:
// - With only `hash`, it creates a token, whose id is the position of this command.
// - With `token` and `hash`, it gives that token a new secret, and keeps the token's id and label.
// - With only `token`, it revokes that token.
struct SetBotToken {
  static constexpr std::uint32_t kNumber = 50;
  static constexpr StateFormat kSinceFormat = StateFormat::v7_integrations;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  AccountId bot;
  TokenId token;
  std::optional<SessionHash> hash;  // The hash of the new secret, which has the format of a session token.
  std::string label;                // Used only for a new token.

  using Fields =
      FieldList<Field<1, &SetBotToken::request>, Field<2, &SetBotToken::principal>,
                Field<3, &SetBotToken::origin>, Field<4, &SetBotToken::bot>, Field<5, &SetBotToken::token>,
                Field<6, &SetBotToken::hash>, Field<7, &SetBotToken::label>>;
  bool operator==(const SetBotToken&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(hash || !token.is_none(), "the command has neither a token id nor a new secret");
    validator.require(is_valid_text(label, kMaxBytesPerChar * kMaxTokenLabelChars),
                      "the token's label is too long or not UTF-8");
  }
};

// Changes how fast bots, incoming hooks and people may send. An absent limit stays unchanged.
struct SetRateLimits {
  static constexpr std::uint32_t kNumber = 59;
  static constexpr StateFormat kSinceFormat = StateFormat::v7_integrations;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  std::optional<RateLimit> bots;  // For each bot and each incoming hook.
  std::optional<RateLimit> people;

  using Fields = FieldList<Field<1, &SetRateLimits::request>, Field<2, &SetRateLimits::principal>,
                           Field<3, &SetRateLimits::origin>, Field<4, &SetRateLimits::bots>,
                           Field<5, &SetRateLimits::people>>;
  bool operator==(const SetRateLimits&) const = default;
};

}  // namespace parley::chat
