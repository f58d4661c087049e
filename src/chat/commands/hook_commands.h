// The commands that manage hooks, and the command that posts a hook's message. If the optional principal of a
// command is absent, the command comes from the operator, who has the rights of an admin.
// chat/commands/command.h explains the parts of a command.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "base/limits.h"
#include "chat/commands/command_validator.h"
#include "chat/commands/common_fields.h"
#include "chat/commands/field_list.h"
#include "chat/model/access_types.h"
#include "chat/model/activity_types.h"
#include "chat/model/integration_types.h"
#include "chat/model/types.h"

namespace parley::chat {

// Creates a hook, whose id is the position of this command. The struct Hook describes the fields.
struct CreateHook {
  static constexpr std::uint32_t kNumber = 51;
  static constexpr StateFormat kSinceFormat = StateFormat::v7_integrations;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  HookKind kind{};
  AccountId bot;
  RoomId room;
  std::string command;
  std::string description;
  std::string url;
  bool mentions_only = false;
  LinkHash secret;

  using Fields =
      FieldList<Field<1, &CreateHook::request>, Field<2, &CreateHook::principal>,
                Field<3, &CreateHook::origin>, Field<4, &CreateHook::kind>, Field<5, &CreateHook::bot>,
                Field<6, &CreateHook::room>, Field<7, &CreateHook::command>,
                Field<8, &CreateHook::description>, Field<9, &CreateHook::url>,
                Field<10, &CreateHook::mentions_only>, Field<11, &CreateHook::secret>>;
  bool operator==(const CreateHook&) const = default;

  void validate(CommandValidator& validator) const {
    const bool is_incoming = kind == HookKind::incoming;
    validator.require(kind >= HookKind::incoming && kind <= HookKind::command, "the kind of hook is unknown");
    validator.require(!is_incoming || !room.is_none(), "an incoming hook needs a room");
    validator.require(url.empty() == is_incoming && is_valid_text(url, kMaxUrlBytes),
                      "the URL is invalid for this kind of hook");
    validator.require(kind == HookKind::command ? is_valid_command_name(command) : command.empty(),
                      "the command's name is invalid for this kind of hook");
    validator.require(!mentions_only || kind == HookKind::outgoing,
                      "only an outgoing hook can be limited to mentions");
    validator.require_line(description);
  }
};

// Changes a hook. An absent field stays unchanged.
struct UpdateHook {
  static constexpr std::uint32_t kNumber = 52;
  static constexpr StateFormat kSinceFormat = StateFormat::v7_integrations;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  HookId hook;
  std::optional<std::string> description;
  std::optional<std::string> url;  // Ignored for an incoming hook.
  std::optional<bool> enabled;
  std::optional<LinkHash> secret;

  using Fields = FieldList<Field<1, &UpdateHook::request>, Field<2, &UpdateHook::principal>,
                           Field<3, &UpdateHook::origin>, Field<4, &UpdateHook::hook>,
                           Field<5, &UpdateHook::description>, Field<6, &UpdateHook::url>,
                           Field<7, &UpdateHook::enabled>, Field<8, &UpdateHook::secret>>;
  bool operator==(const UpdateHook&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(!url || (!url->empty() && is_valid_text(*url, kMaxUrlBytes)),
                      "the hook's URL is empty, too long or not UTF-8");
    validator.require_line(description.value_or(""));
  }
};

// Deletes a hook. Its bot and its messages stay.
struct DeleteHook {
  static constexpr std::uint32_t kNumber = 53;
  static constexpr StateFormat kSinceFormat = StateFormat::v7_integrations;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  HookId hook;

  using Fields = FieldList<Field<1, &DeleteHook::request>, Field<2, &DeleteHook::principal>,
                           Field<3, &DeleteHook::origin>, Field<4, &DeleteHook::hook>>;
  bool operator==(const DeleteHook&) const = default;
};

// Sends a message as a hook's bot. The message is either a post to an incoming hook, or a reply that a node
// has taken from the HTTP response to the call of an outgoing hook or a slash command.
struct PostHookMessage {
  static constexpr std::uint32_t kNumber = 54;
  static constexpr StateFormat kSinceFormat = StateFormat::v7_integrations;

  RequestKey request;
  HookId hook;
  // The hash of the token that the sender used. The state machine checks it again, because an admin may have
  // rotated the token after the node looked the hook up. Ignored for a reply.
  LinkHash secret;
  std::uint64_t key = 0;  // The hash_idempotency_key() of the message's idempotency key, or 0 if it has none.
  std::string body;
  std::optional<Mentions> mentions;  // As in SendMessage.
  MessageId answers;                 // For a reply, the message that caused the call. Otherwise none.
  // Whether a reply goes only to the author of `answers`, as a direct message, instead of to the room.
  bool is_private = false;

  using Fields = FieldList<Field<1, &PostHookMessage::request>, Field<2, &PostHookMessage::hook>,
                           Field<3, &PostHookMessage::secret>, Field<4, &PostHookMessage::key>,
                           Field<5, &PostHookMessage::body>, Field<6, &PostHookMessage::mentions>,
                           Field<7, &PostHookMessage::answers>, Field<8, &PostHookMessage::is_private>>;
  bool operator==(const PostHookMessage&) const = default;

  [[nodiscard]] bool is_reply() const { return !answers.is_none(); }

  void validate(CommandValidator& validator) const {
    validator.require(!body.empty() && is_valid_text(body, base::kMaxBodyBytes),
                      "the message body is empty, too long or not UTF-8");
    validator.require(is_reply() || !is_private, "only a reply can be private");
  }
};

}  // namespace parley::chat
