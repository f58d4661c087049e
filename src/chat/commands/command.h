// The commands that the log carries to the state machine, one in each entry. Applying a command must be
// deterministic and cheap, so all random or expensive work (request ids, token hashes, argon2id) is done
// before the command is proposed.
//
// The structs mirror the messages in command.proto, where some of them keep an older name.
// chat/commands/command_fields.h lists their fields in wire order.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "base/request_id.h"
#include "chat/model/access_types.h"
#include "chat/model/file_types.h"
#include "chat/model/room_types.h"
#include "chat/model/types.h"

namespace parley::chat {

// Identifies a write, so that a retry can be recognized (docs/api.md, Retries). The digest covers the
// request's content without passwords (chat/commands/request_digest.h). Reusing an id with a different digest
// is refused with INVALID_ARGUMENT.
struct RequestKey {
  base::RequestId id;
  std::uint64_t content_digest = 0;
  bool operator==(const RequestKey&) const = default;
};

// The account and session on whose behalf a command runs. The state machine checks the session again when it
// applies the command (rule 4).
struct Principal {
  AccountId account;
  SessionHash session;
  bool operator==(const Principal&) const = default;
};

struct CreateAccount {
  RequestKey request;
  std::string name;           // In lower case.
  std::string password_hash;  // In libsodium's string format for argon2id.
  SessionHash session;
  std::optional<Origin> origin;
  std::optional<LinkHash> invitation;
  bool operator==(const CreateAccount&) const = default;
};
// Opens a session. The password was verified before the proposal, against version `checked_version`. The API
// has no request id for a login, so the node generates one for each attempt. Otherwise a duplicate of this
// entry could reopen a session that has since ended.
struct LogIn {
  RequestKey request;
  AccountId account;
  PasswordVersion checked_version;
  SessionHash session;
  std::optional<Origin> origin;
  bool operator==(const LogIn&) const = default;
};
struct LogOut {
  RequestKey request;
  Principal principal;
  std::optional<Origin> origin;
  bool operator==(const LogOut&) const = default;
};
struct ChangePassword {
  RequestKey request;
  Principal principal;
  PasswordVersion checked_version;
  std::string new_password_hash;
  std::optional<Origin> origin;
  bool operator==(const ChangePassword&) const = default;
};
struct DeleteAccount {
  RequestKey request;
  Principal principal;
  PasswordVersion checked_version;
  std::optional<Origin> origin;
  bool operator==(const DeleteAccount&) const = default;
};
struct SendMessage {
  RequestKey request;
  Principal principal;
  std::string recipient;   // In lower case.
  AccountId recipient_id;  // If set, the name must still belong to this account (rule 17).
  std::string body;
  RoomId room;  // Set instead of `recipient` for a message to a room.
  MessageId reply_to;
  std::vector<FileId> files;  // The body may be empty if there are files.
  bool operator==(const SendMessage&) const = default;

  // Returns the oldest state format that supports all the fields in use.
  [[nodiscard]] StateFormat format() const {
    if (!files.empty()) {
      return StateFormat::files;
    }
    return room.is_none() && reply_to.is_none() ? StateFormat::first : StateFormat::teams;
  }
};
struct MarkRead {
  RequestKey request;
  Principal principal;
  std::vector<MessageId> message_ids;  // Between 1 and base::kMaxIdsPerRequest distinct ids.
  bool operator==(const MarkRead&) const = default;
};
// Deletes direct messages from the caller's own view. The other account still sees them.
struct DeleteMessages {
  RequestKey request;
  Principal principal;
  std::vector<MessageId> message_ids;
  bool operator==(const DeleteMessages&) const = default;
};
// Does a bounded amount of clean-up, such as deleting expired sessions, old stored results and the rows of
// deleted accounts (rule 9). The leader proposes one Sweep at a time while StateMachine::has_sweep_work() is
// true, and gives priority to clients' writes.
struct Sweep {
  bool operator==(const Sweep&) const = default;
};
// Advances cluster time. The leader proposes a Tick when something is due to expire and no client is writing.
struct Tick {
  bool operator==(const Tick&) const = default;
};
// Stores a node's addresses in the state, so that other nodes and clients can look them up.
struct AnnounceNode {
  base::NodeId node;
  base::Incarnation incarnation;
  std::string peer_address;
  std::string client_address;
  std::string http_address;
  bool operator==(const AnnounceNode&) const = default;
};
// Restarts the lifetime of a session that is in use. Has no effect if the session has ended, or if it was
// opened or renewed less than a day ago.
struct RenewSession {
  static constexpr std::uint32_t kNumber = 12;
  Principal principal;
  bool operator==(const RenewSession&) const = default;
};

// Makes all nodes compare their state hashes as of this entry (rule 13). Changes no rows.
struct CompareStates {
  static constexpr std::uint32_t kNumber = 13;
  bool operator==(const CompareStates&) const = default;
};

// Records a failed login. It is proposed instead of the command that the correct password would have
// produced, and carries that command's request key and principal. Correct and wrong passwords thus both go
// through the log, and a caller cannot learn that a password was wrong before the failure is counted (rule
// 18).
struct WrongPassword {
  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  LoginNameKey name;
  AccountId account;  // None if no account has the name.
  // Whether this command replaces a DeleteAccount. If so, it is also accepted while the disk is nearly full,
  // as the DeleteAccount would have been.
  bool is_for_deletion = false;
  bool operator==(const WrongPassword&) const = default;
};
// Sets a new password with a password reset link.
struct ResetPassword {
  RequestKey request;
  Origin origin;
  LinkHash link;
  std::string new_password_hash;
  bool operator==(const ResetPassword&) const = default;
};

// The next five commands are for admins. If `principal` is absent, the command comes from the operator, who
// has the rights of an admin.
struct EndSessions {
  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  std::optional<AccountRef> target;  // If absent, the caller's own account, which needs no admin rights.
  std::optional<SessionId> session;  // If absent, all sessions end except the caller's current one.
  bool operator==(const EndSessions&) const = default;
};
struct SetRegistration {
  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  Registration registration{};
  bool operator==(const SetRegistration&) const = default;
};
struct MakeLink {
  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  LinkHash hash;
  std::optional<AccountRef>
      reset_account;  // The account whose password the link resets. Absent for an invitation.
  std::uint32_t uses = 1;
  std::uint32_t days = 1;
  bool operator==(const MakeLink&) const = default;
};
struct RevokeLink {
  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  LinkId link;
  bool operator==(const RevokeLink&) const = default;
};
struct SetStanding {
  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  AccountRef target;
  Standing standing{};
  bool operator==(const SetStanding&) const = default;
};

struct CreateRoom {
  RequestKey request;
  Principal principal;
  NormalizedName name;
  std::string topic;
  bool by_invitation = false;
  bool hides_past = false;
  bool operator==(const CreateRoom&) const = default;
};
struct UpdateRoom {
  RequestKey request;
  Principal principal;
  RoomId room;
  std::optional<NormalizedName> name;
  std::optional<std::string> topic;
  std::optional<bool> by_invitation;
  std::optional<bool> archived;
  bool operator==(const UpdateRoom&) const = default;
};
struct JoinOrLeave {
  RequestKey request;
  Principal principal;
  RoomId room;
  bool joins = false;
  bool operator==(const JoinOrLeave&) const = default;
};
struct ChangeMembers {
  RequestKey request;
  Principal principal;
  RoomId room;
  MemberChange change{};
  std::vector<AccountId> accounts;
  bool operator==(const ChangeMembers&) const = default;
};
// Sets the caller's own read position or mute setting in a room. This is `set_seat` in command.proto.
struct SetMemberState {
  RequestKey request;
  Principal principal;
  RoomId room;
  std::optional<MessageId> read_up_to;  // A none id marks all messages as read.
  std::optional<bool> muted;
  bool operator==(const SetMemberState&) const = default;
};
struct ChangeMessage {
  RequestKey request;
  Principal principal;
  MessageId message;
  MessageChange change{};
  std::string text;  // The new body for an edit, or the emoji for a reaction.
  bool operator==(const ChangeMessage&) const = default;
};
struct SetProfile {
  RequestKey request;
  Principal principal;
  std::optional<NormalizedName> display_name;
  std::optional<std::string> about;
  bool operator==(const SetProfile&) const = default;
};

// Begins an upload, and reserves space for the whole file.
struct CreateFile {
  RequestKey request;
  Principal principal;
  FileMetadata metadata;
  bool operator==(const CreateFile&) const = default;
};
// Records the hash of a chunk. It is proposed twice for each chunk (rule 20): before the bytes are written to
// any disk, and again with `is_stored` once a majority of the voters has them. The command is idempotent, so
// it needs no request key.
struct NoteChunk {
  Principal principal;
  FileId file;
  ChunkNumber number;
  std::uint32_t size_bytes = 0;
  base::BlobHash hash;
  bool is_stored = false;
  bool operator==(const NoteChunk&) const = default;
};
struct DeleteFile {
  RequestKey request;
  Principal principal;
  FileId file;
  bool operator==(const DeleteFile&) const = default;
};
struct SetPicture {
  RequestKey request;
  Principal principal;
  RoomId room;  // None sets the caller's profile picture.
  FileId file;  // None removes the picture.
  bool operator==(const SetPicture&) const = default;
};
struct SetFileLimits {
  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  std::optional<std::uint64_t> file_bytes;
  std::optional<std::uint64_t> account_bytes;
  std::optional<std::uint64_t> cluster_bytes;
  bool operator==(const SetFileLimits&) const = default;
};

// Raises the state to `format` and does nothing else. The leader proposes this command once all members know
// the format, so that an upgraded chat gets the format's rules without any user's action.
struct RaiseFormat {
  StateFormat format = kNewestStateFormat;
  bool operator==(const RaiseFormat&) const = default;
};
// An admin or the operator deletes one file of an account, its unsent files, or all its files.
struct DeleteAccountFiles {
  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  AccountRef owner;            // If it has an id, this may be a deleted account.
  FileId file;                 // If set, only this file is deleted.
  bool includes_sent = false;  // Whether to delete the files that messages and pictures use, too.
  bool operator==(const DeleteAccountFiles&) const = default;
};

// The order must match command.proto: a command's field number there is its index here plus 1.
using Command = std::variant<CreateAccount, LogIn, LogOut, ChangePassword, DeleteAccount, SendMessage,
                             MarkRead, DeleteMessages, Sweep, Tick, AnnounceNode, RenewSession, CompareStates,
                             WrongPassword, ResetPassword, EndSessions, SetRegistration, MakeLink, RevokeLink,
                             SetStanding, CreateRoom, UpdateRoom, JoinOrLeave, ChangeMembers, SetMemberState,
                             ChangeMessage, SetProfile, CreateFile, NoteChunk, DeleteFile, SetPicture,
                             SetFileLimits, RaiseFormat, DeleteAccountFiles>;

// The number of the newest command in command.proto. A node stops applying when it encounters a command that
// it does not support. Each node therefore sends this number in its Hello, and a command is proposed only
// once all members support it (see node::NodeStatus).
inline constexpr std::uint32_t kNewestCommand = std::variant_size_v<Command>;

// Returns the state format that the command needs. Applying the command raises an older state to this format,
// which therefore happens at the same position on every node (rule 19).
[[nodiscard]] StateFormat required_format(const Command& command);
// Returns the number of the newest command in `format`. A node that supports that command supports the
// format.
[[nodiscard]] std::uint32_t newest_command_of(StateFormat format);

// Serializes the command as a parley.internal.v1.Command. Aborts the process if check_well_formed() fails:
// the service should have refused such a request, and no node could apply the command.
[[nodiscard]] std::string encode(const Command& command);

// Parses and validates untrusted bytes. On failure, returns a description of the problem. Callers treat an
// undecodable command as one from a newer release.
[[nodiscard]] std::expected<Command, std::string> decode_command(std::string_view bytes);

// Checks the requirements that do not depend on the state, such as lengths, limits and mandatory ids. On
// failure, returns a description of the first problem.
[[nodiscard]] std::expected<void, std::string> check_well_formed(const Command& command);

// These functions return nullptr if the command does not carry the field.
[[nodiscard]] const RequestKey* request_key(const Command& command);
[[nodiscard]] const Principal* principal_of(const Command& command);
[[nodiscard]] const Origin* origin(const Command& command);

}  // namespace parley::chat
