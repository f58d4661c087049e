// Reader answers queries from a read-only connection to the state.
//
// All queries between begin() and end() see the same read snapshot, so the check of a caller's token and the
// caller's queries use the same state (rule 4). Only one thread may use a Reader at a time. An open read
// snapshot keeps SQLite from restarting its WAL, so end() must follow soon after begin(). The longest query
// is a search, which has a time limit of 2 seconds for each page.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/error.h"
#include "base/request_id.h"
#include "chat/commands/command.h"
#include "chat/model/cluster_record.h"
#include "chat/model/command_result.h"
#include "chat/model/delivery_types.h"
#include "chat/model/erasure_types.h"
#include "chat/model/event.h"
#include "chat/model/format_limits.h"
#include "chat/model/import_types.h"
#include "chat/model/integration_types.h"
#include "chat/model/session_token.h"
#include "chat/model/state_types.h"
#include "chat/model/types.h"
#include "chat/tables/logins/login_views.h"

namespace parley::chat {

class MessagePageWriter;  // Defined in chat/query/message_page_writer.h.

struct SessionInfo {
  AccountId account;
  std::string account_name;
  bool is_renewable = false;  // RenewSession would extend the session.
  // Whether the session has ever been renewed, or comes from a device login. Either proves that all members
  // supported the RenewSession command at that time. SessionRenewer uses this flag, because a node may
  // propose that command only if all members support it.
  bool was_renewed = false;
  StateFormat format = StateFormat::v1;  // The state format of the read snapshot.
};
// The data that is needed to verify a password. Argon2id takes tens of milliseconds, and a read snapshot must
// be brief. The caller therefore takes this copy of the data, and verifies the password outside any read
// snapshot.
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
  std::int32_t page_size = 0;  // Zero selects the default; values above the maximum are capped.
  std::string page_token;      // Empty for the first page.
};
template <class T>
struct Page {
  std::vector<T> items;
  std::string next_page_token;  // Empty on the last page.
};
// Selects the messages of one conversation, given by either `peer` or `conversation`. If neither is set, the
// query selects the caller's inbox: the messages received in all direct conversations.
struct MessageQuery {
  std::string peer;             // The name of the other account in a direct conversation.
  ConversationId conversation;  // A direct conversation or a room.
  bool unread_only = false;
  bool newest_first = false;
  PageRequest page;
  MessageId beyond;  // If set, the first page starts after this message, in the order of the list.
  bool pinned_only = false;
  // If set, selects the replies in this message's thread. The query then needs no `peer` or `conversation`.
  MessageId thread;
  bool hide_thread_replies = false;  // Leaves out thread-only replies.
  // If present, replaces `beyond`: the first page starts at the first message that was sent at or after this
  // time. With `newest_first`, it starts at the last message before this time. Ignored if the query selects
  // the inbox.
  std::optional<std::int64_t> start_at_unix_ms;
  bool include_joins = false;
  bool preview = false;              // Lets a non-member read a public room that does not hide its past.
  bool only_thread_replies = false;  // Selects only the replies that `hide_thread_replies` leaves out.
};
struct MessagePage : Page<Message> {
  // With `include_joins`, the newest kMaxJoinsPerPage join notices in the range of positions that the page
  // covers, oldest first.
  std::vector<JoinNotice> joins;
};
struct RoomOptions {
  // Whether each room's unread counts and last message leave out thread-only replies.
  bool hide_thread_replies = false;
  // Whether a lookup by name also finds a room that had the name before it was renamed.
  bool match_former_name = false;
};
struct ActivityPage {
  Page<ActivityItem> page;
  std::uint32_t unread_count = 0;  // The unread items on all pages.
};
struct ConversationSummary {
  ConversationId id;
  std::string peer_name;
  bool is_peer_deleted = false;  // The peer's account is deleted.
  Message last_message;
  std::uint32_t unread_count = 0;
};
struct UnreadCount {
  ConversationId conversation;
  std::string peer_name;
  std::uint32_t unread_count = 0;
};
struct UnreadPage {
  Page<UnreadCount> page;
  std::uint64_t total = 0;  // The unread messages in all direct conversations, not only on this page.
};

// The events of all accounts in a range of positions. Each event's audience determines who may see it.
struct Replay {
  // In position order. Events with the same position have disjoint audiences.
  std::vector<SharedEvent> events;
  Position through;  // `events` is complete up to this position; the next query continues here.
};

class Reader {
 public:
  [[nodiscard]] static StateResult<std::unique_ptr<Reader>> open(const StateOptions& options);
  [[nodiscard]] static StateResult<std::unique_ptr<Reader>> open_for_test(const StateOptions& options,
                                                                          const FormatLimits& limits);
  ~Reader();
  Reader(const Reader&) = delete;
  Reader& operator=(const Reader&) = delete;

  // Starts a read snapshot that contains everything that the state machine has committed.
  [[nodiscard]] StateResult<void> begin();
  void end();
  // Whether a read snapshot is open. A disk error in a query can make SQLite end the snapshot early. All
  // queries then fail until the caller has called end() and begin().
  [[nodiscard]] bool has_snapshot() const;
  [[nodiscard]] Position applied() const;            // The last position that the snapshot contains.
  [[nodiscard]] base::ClusterId cluster_id() const;  // None before the bootstrap entry is applied.
  [[nodiscard]] std::optional<TokenKey> token_key() const;
  [[nodiscard]] StateFormat format() const;

  // The queries below may only be called between begin() and end(). They return a base::Error for an invalid
  // request, such as a bad page token, a bad pattern or an unknown account. A disk or SQLite failure is
  // returned as Code::unavailable with the reason STATE_UNREADABLE.
  //
  // session() returns nullopt if the session is unknown or expired, or if its account is deleted. It also
  // accepts the hash of a bot's token, unless the bot is disabled.
  [[nodiscard]] base::Result<std::optional<SessionInfo>> session(const SessionHash& hash);
  // Both functions return nullopt if the account is unknown or deleted, or if it has no password because it
  // is a bot, is an unclaimed imported account, or uses only single sign-on.
  [[nodiscard]] base::Result<std::optional<Credentials>> credentials(std::string_view name);
  [[nodiscard]] base::Result<std::optional<Credentials>> credentials(AccountId account);
  [[nodiscard]] base::Result<Account> account(std::string_view name);  // NOT_FOUND if the name is unknown.
  [[nodiscard]] base::Result<Page<Account>> accounts(AccountId caller, std::string_view glob,
                                                     const PageRequest& page);
  [[nodiscard]] base::Result<MessagePage> messages(AccountId caller, const MessageQuery& query);
  // Like messages(), but passes the messages to `writer` and leaves the result's `items` empty. This is much
  // faster for messages that were listed recently, because the Reader caches their encoded form.
  [[nodiscard]] base::Result<MessagePage> write_messages(AccountId caller, const MessageQuery& query,
                                                         MessagePageWriter& writer);
  [[nodiscard]] base::Result<Page<ConversationSummary>> conversations(AccountId caller,
                                                                      const PageRequest& page);
  [[nodiscard]] base::Result<UnreadPage> unread_counts(AccountId caller, const PageRequest& page);
  [[nodiscard]] base::Result<std::vector<NodeAddresses>> nodes();

  // Returns a message with its edit history. For a message in a room, the result also says how many members
  // have read the message, and names at most kMaxNamesShown of those members.
  [[nodiscard]] base::Result<MessageWithHistory> message(AccountId caller, MessageId id,
                                                         bool preview = false);
  // Returns the conversation of a message that the caller can see.
  [[nodiscard]] base::Result<ConversationId> conversation_of(AccountId caller, MessageId id);
  // Returns, in id order, all members of one of the caller's rooms or direct conversations.
  [[nodiscard]] base::Result<std::vector<AccountId>> conversation_members(AccountId caller,
                                                                          ConversationId id);
  // Looks up a room by `id`. If `id` is none, uses `key` instead, which is the room's name in normalized
  // form. If `caller` is none, the query is for the operator, who can look up any room that is not deleted.
  [[nodiscard]] base::Result<RoomView> room(AccountId caller, RoomId id, const std::string& key,
                                            const RoomOptions& options = {});
  // For a bot, lists only the rooms of which it is a member, whatever `joined_only` says.
  [[nodiscard]] base::Result<Page<RoomView>> rooms(AccountId caller, bool joined_only,
                                                   const PageRequest& page, const RoomOptions& options = {});
  [[nodiscard]] base::Result<Page<MemberView>> members(AccountId caller, RoomId room,
                                                       const PageRequest& page);
  [[nodiscard]] base::Result<std::vector<Profile>> profiles(const std::vector<AccountId>& accounts);
  // Returns the profiles whose name or display name contains `search_text`. The comparison ignores case,
  // accents, spaces and punctuation (see display_name_key()). Omits deleted accounts.
  [[nodiscard]] base::Result<Page<Profile>> search_profiles(std::string_view search_text,
                                                            const PageRequest& page);

  [[nodiscard]] base::Result<ActivityPage> activity(AccountId caller, bool unread_only,
                                                    const PageRequest& page);
  // `id` is the thread's first message or one of its replies.
  [[nodiscard]] base::Result<ThreadView> thread(AccountId caller, MessageId id);
  [[nodiscard]] base::Result<Page<Message>> saved_messages(AccountId caller, const PageRequest& page);
  [[nodiscard]] base::Result<Preferences> preferences(AccountId caller);

  // With `room_preview`, file() and chunk() also find the files that were sent to a room which the caller may
  // read without joining it.
  [[nodiscard]] base::Result<FileView> file(AccountId caller, FileId id, bool room_preview = false);
  // Returns the hash of a chunk, or nullopt if the file has no such chunk. Fails if the upload is incomplete.
  [[nodiscard]] base::Result<std::optional<base::BlobHash>> chunk(AccountId caller, FileId id,
                                                                  ChunkNumber number,
                                                                  bool room_preview = false);
  // Returns the messages that have files, newest first. Uses only `peer`, `conversation` and `page` of
  // `query`. If neither `peer` nor `conversation` is set, searches all of the caller's conversations.
  [[nodiscard]] base::Result<Page<Message>> messages_with_files(AccountId caller, const MessageQuery& query);
  [[nodiscard]] base::Result<Page<File>> uploads(AccountId caller, const PageRequest& page);
  [[nodiscard]] base::Result<FileSpace> file_space(AccountId caller);
  // file_usage() and account_files() are only for admins. They check no access rights, because the service
  // does.
  [[nodiscard]] base::Result<Page<FileUsage>> file_usage(const PageRequest& page);
  [[nodiscard]] base::Result<Page<AccountFile>> account_files(const AccountRef& owner,
                                                              const PageRequest& page);
  // Returns the blobs that the state references, bucket by bucket, starting at `first_bucket`. It never
  // returns part of a bucket, and stops after the bucket that brings the result to 2,000 blobs or more.
  [[nodiscard]] base::Result<base::ReferencedBlobs> referenced_blobs(unsigned first_bucket);
  // Returns at most `limit` files that contain one of these blobs, in order of id. Checks no access rights.
  [[nodiscard]] base::Result<std::vector<OwnedFile>> files_with_blobs(
      const std::vector<base::BlobHash>& hashes, std::size_t limit);

  // The queries from here to failed_login_budget() check no access rights. The service decides whether the
  // caller may see the results.
  [[nodiscard]] base::Result<Registration> registration();
  [[nodiscard]] base::Result<ChatInfo> chat_info();
  [[nodiscard]] base::Result<std::optional<ClusterRecord>> record(const std::string& name);
  // Returns the cluster records whose names begin with `prefix`, in order of name.
  [[nodiscard]] base::Result<std::vector<ClusterRecord>> records(const std::string& prefix);
  [[nodiscard]] base::Result<Standing> standing(AccountId account);
  // Returns the invitation links and password reset links that have not expired. An invitation lists the
  // rooms that the invited account will join. That list omits the rooms that are hidden from `viewer`. If
  // `viewer` is none, the caller is the operator, who sees every room that is not deleted.
  [[nodiscard]] base::Result<std::vector<Link>> links(AccountId viewer);
  [[nodiscard]] base::Result<Link> link(const LinkHash& hash);
  [[nodiscard]] base::Result<std::vector<SessionView>> sessions(AccountId account);
  [[nodiscard]] base::Result<Page<AuditEntry>> audit_log(bool admins_only, const PageRequest& page);
  // Predicts whether `command` will be refused, so that the service need not hash a password for it.
  // `command` must be CreateAccount or ResetPassword. For CreateAccount, checks the login policy, the
  // registration setting and the invitation. For ResetPassword, checks only the link. A retry whose result is
  // stored always passes.
  [[nodiscard]] base::Result<Verdict> precheck_access(const Command& command);
  [[nodiscard]] base::Result<LoginLimitStatus> failed_login_budget(LoginNameKey name, AccountId account,
                                                                   const Origin& from);

  // The queries about bots, hooks and push. They do not check whether the caller is an admin. In the results
  // of bots() and hooks(), a room that is hidden from `viewer` has an empty name. If `viewer` is none, the
  // caller is the operator, who sees all names.
  [[nodiscard]] base::Result<bool> is_bot(AccountId account);
  [[nodiscard]] base::Result<std::vector<Bot>> bots(AccountId viewer);  // Omits deleted bots.
  [[nodiscard]] base::Result<std::vector<HookView>> hooks(AccountId viewer);
  // Returns the incoming hook whose token has the hash `secret`, even if the hook is disabled.
  [[nodiscard]] base::Result<std::optional<Hook>> incoming_hook(const LinkHash& secret);
  // Returns the enabled slash commands that work in `conversation`, in order of name. Fails if `caller` is
  // not in that conversation. Only admins may see a hook's URL and secret, so those fields are empty.
  [[nodiscard]] base::Result<std::vector<HookView>> slash_commands(AccountId caller,
                                                                   ConversationId conversation);
  // Returns the account's push subscriptions whose sessions have not expired, oldest first.
  [[nodiscard]] base::Result<std::vector<PushDevice>> push_devices(AccountId account);
  [[nodiscard]] base::Result<IntegrationSettings> integration_settings();

  // The queries of the importer. They check no access rights.
  //
  // Returns one item for each key, in the same order.
  [[nodiscard]] base::Result<std::vector<ImportedItem>> imported_items(const ImportScope& scope,
                                                                       const std::vector<std::string>& keys);
  [[nodiscard]] base::Result<std::optional<ImportTarget>> import_target(const ConversationSelector& selector);
  [[nodiscard]] base::Result<std::vector<ConversationId>> import_locks();

  // Lists the deleted accounts of people, in id order.
  [[nodiscard]] base::Result<Page<DeletedAccount>> deleted_accounts(const PageRequest& page);
  // Returns the retention period that applies to the room, or to the chat if `room` is none. 0 means forever.
  [[nodiscard]] base::Result<std::uint32_t> retention_days(RoomId room);
  // Lists the rooms that have their own period and that `viewer` can see. `viewer` is none for the operator.
  [[nodiscard]] base::Result<Page<RoomRetention>> room_retentions(AccountId viewer, const PageRequest& page);

  // The queries for second factors and single sign-on (docs/login-design.md).
  [[nodiscard]] base::Result<LoginSettings> login_settings();
  [[nodiscard]] base::Result<LoginMethods> login_methods(AccountId account);
  // These two functions return nullopt if the ticket or the session is unknown or has expired.
  [[nodiscard]] base::Result<std::optional<LoginTicket>> login_ticket(const TicketHash& hash);
  [[nodiscard]] base::Result<std::optional<SessionLogin>> session_login(const SessionHash& hash);

  // The queries that the leader uses to deliver pushes and to call hooks (docs/delivery.md).
  //
  // Finds the subscriptions and hooks that must be notified of the sends and edits in a range of positions.
  [[nodiscard]] base::Result<ScanResult> scan(const ScanRequest& request);
  // These two functions check, just before a delivery, that it is still due, and return its content. They
  // return nullopt if it is not, for example because the message has been read or retracted since the scan.
  [[nodiscard]] base::Result<std::optional<DuePush>> due_push(SubscriptionId id,
                                                              const std::vector<Notice>& notices);
  [[nodiscard]] base::Result<std::optional<DueCall>> due_call(HookId id, MessageId message);

  // Returns the stored result for the command's request id, if that result belongs to the command's account
  // or session. The state stores only some fields of a result, so the others are rebuilt from `command`. If
  // the id was used for a write with different content, the verdict is Verdict::request_id_reused.
  //
  // So that a retry gets the same result as the first attempt (rule 5), the service calls this function:
  // - before it verifies a write's password;
  // - before it refuses a write without proposing it, for example because the session has ended.
  //
  // The service must look up the session and the stored result in the same read snapshot, so that both
  // lookups see the same state.
  [[nodiscard]] base::Result<std::optional<CommandResult>> stored_result(const Command& command);

  // Returns the events of all accounts in a range of positions, so that one scan can serve all resuming
  // watches. The range starts just after the position `after`. It ends at `until` or at the last position in
  // the current read snapshot, whichever comes first.
  //
  // One call reads at most `limit` message rows and at most `limit` event rows, so it may cover only a part
  // of the range (see Replay::through). A `limit` above 1,000 is treated as 1,000. Returns nullopt if `after`
  // is too old to replay. A watch that resumes from such a position must be sent a resync.
  [[nodiscard]] base::Result<std::optional<Replay>> events_between(Position after, Position until,
                                                                   std::size_t limit);
  // Like events_between(), but for a single account. Returns at most `limit` events, oldest first. If the
  // result has fewer than `limit` events, the current read snapshot has no further events for the account.
  [[nodiscard]] base::Result<std::optional<std::vector<SharedEvent>>> account_events_after(AccountId account,
                                                                                           Position after,
                                                                                           std::size_t limit);
  // The lowest value of `after` from which events can still be replayed.
  [[nodiscard]] base::Result<Position> oldest_replayable();

 private:
  friend class SearchIndex;
  struct State;
  explicit Reader(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace parley::chat
