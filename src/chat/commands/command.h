// The commands that the log carries to the state machine, at most one in each entry. Applying a command must
// be deterministic and cheap, so all random or expensive work (request ids, token hashes, argon2id) is done
// before the command is proposed.
//
// Each command is a struct in the header of its subject, such as chat/commands/room_commands.h. Besides its
// data members, the struct has these parts:
// - kNumber is the command's field number in the `Command` message of command.proto.
// - kSinceFormat is the state format that introduced the command.
// - Fields gives each data member its field number in command.proto (chat/commands/field_list.h). Some
//   messages and fields keep an older name there.
// - validate() is optional. It makes the checks that are specific to this command. Each field also gets the
//   general checks for its type.
// - required_format() is optional. It returns the state format that the command needs, if that depends on the
//   fields' values. Without this function, the command needs kSinceFormat, or the format in its Origin if
//   that is newer. An Origin without a format counts as format 2.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <variant>

#include "chat/commands/access_control_commands.h"
#include "chat/commands/account_commands.h"
#include "chat/commands/activity_commands.h"
#include "chat/commands/bot_commands.h"
#include "chat/commands/cluster_commands.h"
#include "chat/commands/common_fields.h"
#include "chat/commands/erasure_commands.h"
#include "chat/commands/file_commands.h"
#include "chat/commands/hook_commands.h"
#include "chat/commands/import_commands.h"
#include "chat/commands/login_policy_and_factor_commands.h"
#include "chat/commands/message_commands.h"
#include "chat/commands/push_commands.h"
#include "chat/commands/room_commands.h"
#include "chat/commands/sso_commands.h"

namespace parley::chat {

// The commands in the order of their numbers: a command's kNumber is its index here plus 1.
using CommandVariant = std::variant<
    CreateAccount, LogIn, LogOut, ChangePassword, DeleteAccount, SendMessage, MarkRead, DeleteMessages, Sweep,
    Tick, AnnounceNode, RenewSession, CompareStates, WrongPassword, ResetPassword, EndSessions,
    SetRegistration, MakeLink, RevokeLink, SetStanding, CreateRoom, UpdateRoom, JoinOrLeave, ChangeMembers,
    SetMemberState, ChangeMessage, SetProfile, CreateFile, NoteChunk, DeleteFile, SetPicture, SetFileLimits,
    RaiseFormat, DeleteAccountFiles, MarkActivityRead, MarkUnread, FollowThread, MarkThreadRead, SaveMessage,
    SetConversationPreference, SetQuietHours, OpenGroup, SetDefaultRoom, SetChatName, WriteRecord, CreateBot,
    UpdateBot, DeleteBot, SetBotRoom, SetBotToken, CreateHook, UpdateHook, DeleteHook, PostHookMessage,
    SubscribePush, UnsubscribePush, EndReceiver, SetPushEnabled, SetRateLimits, StartImport, ImportAccount,
    LockForImport, ImportMessage, ImportMembers, UnlockAfterImport, ImportFile, ImportChunk, ImportPicture,
    SetLoginPolicy, AddSecondFactor, RemoveSecondFactors, SetRecoveryCodes, CompleteLogin, ApproveDeviceLogin,
    SetSsoProvider, LogInWithSso, SetSsoIdentity, RenameAccount, EraseAccount, DeleteRoom, SetRetention>;

// Holds any one command. Use it like a std::variant, with std::visit, std::get and std::get_if.
//
// Command is a class instead of an alias so that its special member functions can be defined once, in
// command.cc. For a variant of this size, they instantiate thousands of functions, which every source file
// that holds a Command would otherwise compile again.
class Command : public CommandVariant {
 public:
  using CommandVariant::CommandVariant;

  Command();
  Command(const Command& other);
  Command(Command&& other) noexcept;
  Command& operator=(const Command& other);
  Command& operator=(Command&& other) noexcept;
  ~Command();
};

// The number of the newest command in command.proto. A node stops applying when it encounters a command that
// it does not support. Each node therefore sends this number in its Hello, and a command is proposed only
// once all members support it (see node::NodeStatus).
inline constexpr std::uint32_t kNewestCommand = std::variant_size_v<CommandVariant>;

// Returns the state format that the command needs. If the state has an older format, applying the command
// upgrades the state to the needed format. Every node therefore upgrades at the same position (rule 19).
[[nodiscard]] StateFormat required_format(const Command& command);
// Returns the number of the newest command in `format`. A node that supports that command supports the
// format.
[[nodiscard]] std::uint32_t newest_command_of(StateFormat format);

// Serializes the command as a parley.internal.v1.Command. Aborts the process if check_well_formed() fails:
// the service should have refused such a request, and no node could apply the command.
[[nodiscard]] std::string encode(const Command& command);

// Parses and validates untrusted bytes. On failure, returns a description of the problem. The state machine
// treats an undecodable command as one from a newer release.
[[nodiscard]] std::expected<Command, std::string> decode_command(std::string_view bytes);

// Checks the requirements that do not depend on the state, such as lengths, limits and mandatory ids. On
// failure, returns a description of the first problem.
[[nodiscard]] std::expected<void, std::string> check_well_formed(const Command& command);

// These functions return nullptr if the command does not carry the field.
[[nodiscard]] const RequestKey* request_key(const Command& command);
[[nodiscard]] const Principal* principal_of(const Command& command);
[[nodiscard]] const Origin* origin(const Command& command);

}  // namespace parley::chat
