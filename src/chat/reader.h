// Reader: queries on a read-only connection to the state file. Between begin() and end() it sees one
// snapshot, in which the token is checked together with the data (rule 4). Owned by: the node's pool of
// readers. One thread at a time; no snapshot is held for more than 1 s.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/uuid7.h"
#include "chat/command.h"
#include "chat/event.h"
#include "chat/result.h"
#include "chat/state_machine.h"
#include "chat/token.h"
#include "chat/types.h"

namespace parley::chat {

struct SessionInfo {
  AccountId account;
  std::string account_name;
  bool is_renewable = false;                // RenewSession would extend it
  bool was_renewed = false;                 // so every member of this cluster knew RenewSession
  StateFormat format = StateFormat::first;  // of the snapshot
};
// For checking a password (outside any snapshot: argon2id takes tens of ms).
struct Credentials {
  Account account;
  std::string password_hash;
  PasswordVersion version;
};
struct NodeAddresses {
  base::NodeId node;
  base::Incarnation incarnation;
  std::string peer_address;
  std::string client_address;
  std::string http_address;
};
struct PageRequest {
  std::int32_t page_size = 0;  // 0: the default; above the maximum: the maximum
  std::string page_token;      // empty: the first page
};
template <class T>
struct Page {
  std::vector<T> items;
  std::string next_page_token;  // empty: no more
};
struct MessageQuery {
  std::string peer;             // empty and no conversation: the inbox
  ConversationId conversation;  // instead of peer
  bool unread_only = false;
  bool newest_first = false;
  PageRequest page;
  MessageId beyond;  // where the first page begins
  bool pinned_only = false;
};
struct ConversationRow {
  ConversationId id;
  std::string peer_name;
  bool peer_gone = false;
  Message last_message;
  std::uint32_t unread_count = 0;
};
struct UnreadRow {
  ConversationId conversation;
  std::string peer_name;
  std::uint32_t unread_count = 0;
};
struct UnreadPage {
  Page<UnreadRow> page;
  std::uint64_t total = 0;
};

// A stretch of the event stream, for everybody: who may see an event is its audience.
struct Replay {
  std::vector<SharedEvent> events;  // after `after`, up to `through`, in order; several of one position have
                                    // disjoint audiences
  Position through;                 // all events up to here are in it; go on from here
};

class Reader {
 public:
  [[nodiscard]] static StateResult<std::unique_ptr<Reader>> open(const StateOptions& options);
  [[nodiscard]] static StateResult<std::unique_ptr<Reader>> open_for_test(const StateOptions& options,
                                                                          const FormatLimits& limits);
  ~Reader();
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;

  // A new snapshot: everything that the state machine has committed.
  [[nodiscard]] StateResult<void> begin();
  void end();
  [[nodiscard]] Position applied() const;            // of the snapshot
  [[nodiscard]] base::ClusterId cluster_id() const;  // none: not founded yet
  [[nodiscard]] std::optional<TokenKey> token_key() const;
  [[nodiscard]] StateFormat format() const;

  // All below: only between begin() and end(). base::Error for what the caller asked wrongly (page token,
  // glob, nobody there); a StateError of the disk is thrown up as Code::unavailable with reason
  // STATE_UNREADABLE.
  [[nodiscard]] base::Result<std::optional<SessionInfo>> session(const SessionHash& hash);
  [[nodiscard]] base::Result<std::optional<Credentials>> credentials(std::string_view name);
  [[nodiscard]] base::Result<std::optional<Credentials>> credentials(AccountId account);
  [[nodiscard]] base::Result<Account> account(std::string_view name);  // NOT_FOUND
  [[nodiscard]] base::Result<Page<Account>> accounts(AccountId caller, std::string_view glob,
                                                     const PageRequest& page);
  [[nodiscard]] base::Result<Page<Message>> messages(AccountId caller, const MessageQuery& query);
  [[nodiscard]] base::Result<Page<ConversationRow>> conversations(AccountId caller, const PageRequest& page);
  [[nodiscard]] base::Result<UnreadPage> unread_counts(AccountId caller, const PageRequest& page);
  [[nodiscard]] base::Result<std::vector<NodeAddresses>> nodes();

  [[nodiscard]] base::Result<MessageStory> message(AccountId caller, MessageId id);
  // By its id, or without one by the key of its name.
  [[nodiscard]] base::Result<RoomView> room(AccountId caller, RoomId id, const std::string& key);
  [[nodiscard]] base::Result<Page<RoomView>> rooms(AccountId caller, bool joined_only,
                                                   const PageRequest& page);
  [[nodiscard]] base::Result<Page<MemberView>> members(AccountId caller, RoomId room,
                                                       const PageRequest& page);
  [[nodiscard]] base::Result<std::vector<Profile>> profiles(const std::vector<AccountId>& accounts);
  [[nodiscard]] base::Result<Page<Profile>> people(std::string_view typed, const PageRequest& page);

  [[nodiscard]] base::Result<FileView> file(AccountId caller, FileId id);
  // Of a complete file. Nothing: it has no such chunk.
  [[nodiscard]] base::Result<std::optional<base::BlobHash>> chunk(AccountId caller, FileId id,
                                                                  ChunkNumber number);
  // Newest first; of the query count peer, conversation and page.
  [[nodiscard]] base::Result<Page<Message>> messages_with_files(AccountId caller, const MessageQuery& query);
  [[nodiscard]] base::Result<Page<File>> uploads(AccountId caller, const PageRequest& page);
  [[nodiscard]] base::Result<FileSpace> file_space(AccountId caller);
  // The service checks that the caller of these two queries is an admin.
  [[nodiscard]] base::Result<Page<FileUsage>> file_usage(const PageRequest& page);
  [[nodiscard]] base::Result<Page<AccountFile>> account_files(const Whom& owner, const PageRequest& page);
  // As many shelves as make some thousands.
  [[nodiscard]] base::Result<base::NamedBlobs> blobs(unsigned first_shelf);
  // Returns at most `limit` files that contain one of these blobs, in order of id. Checks no access rights.
  [[nodiscard]] base::Result<std::vector<OwnedFile>> files_with_blobs(
      const std::vector<base::BlobHash>& hashes, std::size_t limit);

  // Whether the caller may see these is for the service to say.
  [[nodiscard]] base::Result<Registration> registration();
  [[nodiscard]] base::Result<Standing> standing(AccountId account);
  [[nodiscard]] base::Result<std::vector<Link>> links();
  [[nodiscard]] base::Result<Link> link(const LinkHash& hash);
  [[nodiscard]] base::Result<std::vector<SessionView>> sessions(AccountId account);
  [[nodiscard]] base::Result<Page<AuditEntry>> audit_log(bool admins_only, const PageRequest& page);
  // What apply would say now, before a password is hashed in vain. `command`: CreateAccount or ResetPassword.
  [[nodiscard]] base::Result<Verdict> admission(const Command& command);
  [[nodiscard]] base::Result<GuessBudget> guess_budget(NameKey name, AccountId account, const Origin& from);

  // Rule 5: the remembered result of this command's request_id, if its account or its session hash matches;
  // to be looked up in one snapshot with the failing check of token or password. Rebuilt for the given
  // request.
  [[nodiscard]] base::Result<std::optional<CommandResult>> remembered(const Command& command);

  // Watch replay, one scan for all resuming watchers: events after `after`, up to `until` or the snapshot,
  // found in at most `limit` rows (and never more than 1,000). Nothing: too old, send a resync.
  [[nodiscard]] base::Result<std::optional<Replay>> events_between(Position after, Position until,
                                                                   std::size_t limit);
  // The same for one account, by a seek into each of its conversations: its events after `after`, oldest
  // first, at most `limit`; fewer: there are no more in this snapshot.
  [[nodiscard]] base::Result<std::optional<std::vector<SharedEvent>>> events_after(AccountId account,
                                                                                   Position after,
                                                                                   std::size_t limit);
  // The oldest `after` that can be resumed from.
  [[nodiscard]] base::Result<Position> oldest_replayable();

 private:
  friend class SearchIndex;
  struct State;
  explicit Reader(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace parley::chat
