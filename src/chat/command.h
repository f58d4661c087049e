// Commands: what the log carries to the state machine, one command an entry. Everything that is random or
// costly (ids, token hashes, argon2id) was done before the proposal. Owned by: nobody, values. Any thread.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/ids.h"
#include "base/uuid7.h"
#include "chat/access.h"
#include "chat/files.h"
#include "chat/rooms.h"
#include "chat/types.h"

namespace parley::chat {

// Names a write for retries (docs/api.md, Retries). The digest is of the request without passwords, in the
// canonical form that chat/request_digest.h defines: the same id with another digest is INVALID_ARGUMENT.
struct RequestKey {
  base::RequestId id;
  std::uint64_t content_digest = 0;
  bool operator==(const RequestKey&) const = default;
};

// Who asks. Checked again at apply (rule 4).
struct Authority {
  AccountId account;
  SessionHash session;
  bool operator==(const Authority&) const = default;
};

struct CreateAccount {
  RequestKey request;
  std::string name;           // folded to lower case
  std::string password_hash;  // libsodium's argon2id string
  SessionHash session;
  std::optional<Origin> origin;
  std::optional<LinkHash> invitation;
  bool operator==(const CreateAccount&) const = default;
};
// The password was checked against this version. The API gives a log-in no request_id; the node makes one for
// each attempt all the same, so that the same bytes proposed twice never bring an ended session back.
struct LogIn {
  RequestKey request;
  AccountId account;
  PasswordVersion checked;
  SessionHash session;
  std::optional<Origin> origin;
  bool operator==(const LogIn&) const = default;
};
struct LogOut {
  RequestKey request;
  Authority authority;
  std::optional<Origin> origin;
  bool operator==(const LogOut&) const = default;
};
struct ChangePassword {
  RequestKey request;
  Authority authority;
  PasswordVersion checked;
  std::string new_password_hash;
  std::optional<Origin> origin;
  bool operator==(const ChangePassword&) const = default;
};
struct DeleteAccount {
  RequestKey request;
  Authority authority;
  PasswordVersion checked;
  std::optional<Origin> origin;
  bool operator==(const DeleteAccount&) const = default;
};
struct SendMessage {
  RequestKey request;
  Authority authority;
  std::string recipient;   // folded to lower case
  AccountId recipient_id;  // none: whoever has the name
  std::string body;
  RoomId room;  // instead of a recipient
  MessageId reply_to;
  std::vector<FileId> files;  // with them the body may be empty
  bool operator==(const SendMessage&) const = default;

  // The oldest that knows it.
  [[nodiscard]] StateFormat format() const {
    if (!files.empty()) {
      return StateFormat::files;
    }
    return room.is_none() && reply_to.is_none() ? StateFormat::first : StateFormat::teams;
  }
};
struct MarkRead {
  RequestKey request;
  Authority authority;
  std::vector<MessageId> message_ids;  // 1 to kMaxIdsPerRequest, each once
  bool operator==(const MarkRead&) const = default;
};
struct DeleteMessages {
  RequestKey request;
  Authority authority;
  std::vector<MessageId> message_ids;
  bool operator==(const DeleteMessages&) const = default;
};
// A bounded step of clearing up: rows of deleted accounts, expired sessions, forgotten results (rule 9).
// Proposed by the leader's node while StateMachine::has_sweep_work, one in flight, and only while no client's
// write waits.
struct Sweep {
  bool operator==(const Sweep&) const = default;
};
// Lets cluster time pass when something is due and nobody writes.
struct Tick {
  bool operator==(const Tick&) const = default;
};
// A node's addresses, so that everybody (and every client) can be told them.
struct AnnounceNode {
  base::NodeId node;
  base::Incarnation incarnation;
  std::string peer_address;
  std::string client_address;
  std::string http_address;
  bool operator==(const AnnounceNode&) const = default;
};
// The session was used: it lives on from now, unless it has ended, or was renewed less than a day ago.
struct RenewSession {
  static constexpr std::uint32_t kNumber = 12;
  Authority authority;
  bool operator==(const RenewSession&) const = default;
};

// All nodes compare what they have as of this entry (rule 13). It changes no row.
struct CompareStates {
  static constexpr std::uint32_t kNumber = 13;
  bool operator==(const CompareStates&) const = default;
};

// Stands in for the command that the right password would have led to, with its request and authority. Both
// take one way through the log, so nobody learns that a guess was wrong before it is counted (rule 18).
struct WrongPassword {
  RequestKey request;
  std::optional<Authority> authority;
  Origin origin;
  NameKey name;
  AccountId account;             // none: nobody has the name
  bool is_for_deletion = false;  // which a full disk lets through
  bool operator==(const WrongPassword&) const = default;
};
struct ResetPassword {
  RequestKey request;
  Origin origin;
  LinkHash link;
  std::string new_password_hash;
  bool operator==(const ResetPassword&) const = default;
};

// What admins do. Without an authority it is the operator's word.
struct EndSessions {
  RequestKey request;
  std::optional<Authority> authority;
  Origin origin;
  std::optional<Whom> whom;          // nothing: oneself, as everybody may
  std::optional<SessionId> session;  // nothing: all but the authority's
  bool operator==(const EndSessions&) const = default;
};
struct SetRegistration {
  RequestKey request;
  std::optional<Authority> authority;
  Origin origin;
  Registration registration{};
  bool operator==(const SetRegistration&) const = default;
};
struct MakeLink {
  RequestKey request;
  std::optional<Authority> authority;
  Origin origin;
  LinkHash hash;
  std::optional<Whom> resets;  // nothing: an invitation
  std::uint32_t uses = 1;
  std::uint32_t days = 1;
  bool operator==(const MakeLink&) const = default;
};
struct RevokeLink {
  RequestKey request;
  std::optional<Authority> authority;
  Origin origin;
  LinkId link;
  bool operator==(const RevokeLink&) const = default;
};
struct SetStanding {
  RequestKey request;
  std::optional<Authority> authority;
  Origin origin;
  Whom whom;
  Standing standing{};
  bool operator==(const SetStanding&) const = default;
};

struct CreateRoom {
  RequestKey request;
  Authority authority;
  FoldedName name;
  std::string topic;
  bool by_invitation = false;
  bool hides_past = false;
  bool operator==(const CreateRoom&) const = default;
};
struct UpdateRoom {
  RequestKey request;
  Authority authority;
  RoomId room;
  std::optional<FoldedName> name;
  std::optional<std::string> topic;
  std::optional<bool> by_invitation;
  std::optional<bool> archived;
  bool operator==(const UpdateRoom&) const = default;
};
struct JoinOrLeave {
  RequestKey request;
  Authority authority;
  RoomId room;
  bool joins = false;
  bool operator==(const JoinOrLeave&) const = default;
};
struct ChangeMembers {
  RequestKey request;
  Authority authority;
  RoomId room;
  MemberChange change{};
  std::vector<AccountId> accounts;
  bool operator==(const ChangeMembers&) const = default;
};
struct SetSeat {
  RequestKey request;
  Authority authority;
  RoomId room;
  std::optional<MessageId> read_up_to;  // none: all
  std::optional<bool> muted;
  bool operator==(const SetSeat&) const = default;
};
struct ChangeMessage {
  RequestKey request;
  Authority authority;
  MessageId message;
  MessageChange change{};
  std::string text;  // the new body, or the emoji
  bool operator==(const ChangeMessage&) const = default;
};
struct SetProfile {
  RequestKey request;
  Authority authority;
  std::optional<FoldedName> display_name;
  std::optional<std::string> about;
  bool operator==(const SetProfile&) const = default;
};

struct CreateFile {
  RequestKey request;
  Authority authority;
  FileLabel label;
  bool operator==(const CreateFile&) const = default;
};
// Once before its bytes go to any disk, and once when a majority has them (rule 20). Twice is as good as
// once.
struct NoteChunk {
  Authority authority;
  FileId file;
  ChunkNumber number;
  std::uint32_t size_bytes = 0;
  base::BlobHash hash;
  bool is_stored = false;
  bool operator==(const NoteChunk&) const = default;
};
struct DeleteFile {
  RequestKey request;
  Authority authority;
  FileId file;
  bool operator==(const DeleteFile&) const = default;
};
struct SetPicture {
  RequestKey request;
  Authority authority;
  RoomId room;  // none: one's own
  FileId file;  // none: no picture
  bool operator==(const SetPicture&) const = default;
};
struct SetFileLimits {
  RequestKey request;
  std::optional<Authority> authority;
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
  std::optional<Authority> authority;
  Origin origin;
  Whom owner;                  // with an id, this may be a deleted account
  FileId file;                 // if set, only this file is deleted
  bool includes_sent = false;  // also deletes the files that messages and pictures use
  bool operator==(const DeleteAccountFiles&) const = default;
};

// In the order of their numbers, from 1.
using Command =
    std::variant<CreateAccount, LogIn, LogOut, ChangePassword, DeleteAccount, SendMessage, MarkRead,
                 DeleteMessages, Sweep, Tick, AnnounceNode, RenewSession, CompareStates, WrongPassword,
                 ResetPassword, EndSessions, SetRegistration, MakeLink, RevokeLink, SetStanding, CreateRoom,
                 UpdateRoom, JoinOrLeave, ChangeMembers, SetSeat, ChangeMessage, SetProfile, CreateFile,
                 NoteChunk, DeleteFile, SetPicture, SetFileLimits, RaiseFormat, DeleteAccountFiles>;

// The number (parley.internal.v1.Command) of the newest command. A node that meets one that it does not know
// stops applying: so each says in its Hello what it knows, and a command is proposed only once all members
// know it (node::NodeStatus::newest_common_command).
inline constexpr std::uint32_t kNewestCommand = std::variant_size_v<Command>;

// The first command that needs a format brings the state to it, on every node at the same position (rule 19).
[[nodiscard]] StateFormat format_of(const Command& command);
// Who knows this command knows the format.
[[nodiscard]] std::uint32_t newest_command_of(StateFormat format);

// The bytes of a log entry (parley.internal.v1.Command). Stops the process if the command breaks a limit of
// the format (well_formed): the service has refused that, and no node could apply it.
[[nodiscard]] std::string encode(const Command& command);

// Foreign bytes; the error says what was wrong. What does not decode is a command of a newer format, not of
// ours.
[[nodiscard]] std::expected<Command, std::string> decode_command(std::string_view bytes);

// What the format demands of every command: lengths, limits, ids that are not none. The error says what was
// wrong.
[[nodiscard]] std::expected<void, std::string> well_formed(const Command& command);

// The request's key, authority and origin, for the commands that carry one.
[[nodiscard]] const RequestKey* request_key(const Command& command);
[[nodiscard]] const Authority* authority(const Command& command);
[[nodiscard]] const Origin* origin(const Command& command);

}  // namespace parley::chat
