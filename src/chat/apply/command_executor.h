// CommandExecutor applies one command at one log position. It changes the tables, and produces the command's
// result and events. Its decisions depend only on the state and the command. StateMachine::apply() creates a
// new executor for each command, on the apply thread. Private to chat.
//
// The methods are defined in several .cc files, by subject. Errors from SQLite propagate as exceptions.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "chat/apply/addressees.h"
#include "chat/apply/row_budget.h"
#include "chat/commands/command.h"
#include "chat/model/command_result.h"
#include "chat/model/event.h"
#include "chat/model/format_limits.h"
#include "chat/tables/store.h"
#include "chat/tables/visibility_and_views.h"

namespace parley::chat {

class CommandExecutor {
 public:
  // `store.state_row` must already contain the command's timestamp.
  CommandExecutor(Store& store, const FormatLimits& limits, Position position)
      : store_(store), limits_(limits), position_(position) {}

  // Applies the command. For a command with a request key, the steps follow rule 5: look for a stored result,
  // check that the request id is neither too old nor too new, check the caller and the rate limit, execute
  // the command, and store the result unless its verdict applies only to this attempt (see is_final()).
  [[nodiscard]] CommandResult run(const Command& command);
  [[nodiscard]] std::vector<SharedEvent> take_events() { return std::move(events_); }

 private:
  // Helpers for all commands (chat/apply/command_executor.cc).
  [[nodiscard]] CommandResult execute(const Command& command);
  // Executes the command if the principal is authorized, may run the command, and is within its rate limit.
  [[nodiscard]] CommandResult execute_as(const Principal& principal, const Command& command);
  // Whether the principal has an unexpired session, or is an enabled bot with one of its tokens.
  [[nodiscard]] bool is_authorized(const Principal& principal);
  [[nodiscard]] bool has_session(const Principal& principal);
  [[nodiscard]] CommandResult refuse(Verdict verdict) const;
  [[nodiscard]] CommandResult done(AccountId account) const;
  [[nodiscard]] std::int64_t now_ms() const { return store_.state_row.timestamp.cluster_time_ms; }
  [[nodiscard]] std::int64_t wall_unix_ms() const { return store_.state_row.timestamp.wall_unix_ms; }
  [[nodiscard]] bool has_format(StateFormat format) const { return store_.format >= format; }
  // Returns the account of the command's principal, or none if the command comes from the operator.
  [[nodiscard]] static AccountId actor_of(const auto& command) {
    return command.principal.value_or(Principal{}).account;
  }

  // Retries and stored results (chat/apply/request_deduplication.cc).
  [[nodiscard]] CommandResult execute_once(const RequestKey& key, const Command& command);
  [[nodiscard]] Verdict check_request_id_window(const base::RequestId& id) const;
  void store_result(const RequestKey& key, const Command& command, const CommandResult& result);
  void forget_excess_results();
  void forget_result(const StoredResultTable::Key& key);

  // Events (chat/apply/emit_events.cc).
  //
  // Produces an event for current watchers, without storing it in table `event`.
  void emit_event(std::vector<AccountId> audience, AccountId author, const RequestKey* request,
                  decltype(Event::payload) payload, RoomMemberList room_members = {});
  // Stores the event for later replay, and produces it for current watchers. A command may call this only
  // once, because table `event` can hold only one row for each position.
  void record_event(EventRecord event);
  // Records `payload` as the event of `command`, and returns a successful result.
  [[nodiscard]] CommandResult done(const auto& command, decltype(EventRecord::payload)&& payload) {
    record_event({.author = command.principal.account,
                  .request_id = command.request.id,
                  .payload = std::move(payload)});
    return done(command.principal.account);
  }
  void emit_sessions_ended(AccountId account, std::vector<SessionHash> sessions, const SessionHash& kept);

  // Accounts, sessions and profiles (chat/apply/apply_accounts_and_sessions.cc).
  [[nodiscard]] CommandResult apply(const CreateAccount& command);
  [[nodiscard]] CommandResult apply(const LogIn& command);
  [[nodiscard]] CommandResult apply(const LogOut& command);
  [[nodiscard]] CommandResult apply(const ChangePassword& command);
  [[nodiscard]] CommandResult apply(const DeleteAccount& command);
  [[nodiscard]] CommandResult apply(const AnnounceNode& command);
  [[nodiscard]] CommandResult apply(const RenewSession& command);
  [[nodiscard]] CommandResult apply(const SetProfile& command);
  // Inserts a new person's account, and counts one use of the invitation. `password_hash` is empty for single
  // sign-on.
  AccountRow register_account(const std::string& name, const std::string& password_hash,
                              const std::optional<LinkRow>& invitation);
  // Inserts a session for the account, and ends older sessions if the account has too many. `logged_in_ms` is
  // the cluster time of the login, from which a maximum session lifetime counts. `deadline` ends the session
  // at a fixed time, even if the session is renewed.
  [[nodiscard]] CommandResult open_session(const AccountRow& account, const SessionHash& hash,
                                           std::int64_t logged_in_ms,
                                           const std::optional<SessionDeadline>& deadline = {});
  // Deletes a person's or a bot's account. The audit log records `actor` as the account that did this.
  void delete_account(AccountId account, AccountId actor, AuditAction action = AuditAction::deleted_account);
  // Notifies the next batch of accounts that had a direct conversation with the deleted account. Returns
  // whether all of them have now been notified.
  [[nodiscard]] bool notify_peers_of_deletion(AccountDeletion& deletion);

  // A node verifies a password before it proposes the command. This function decides whether that
  // verification is still valid. Returns `done` unless the login rate limit is reached (rule 18), the
  // password has changed, or the account was deleted (rule 4).
  [[nodiscard]] Verdict recheck_password(const std::optional<AccountRow>& account,
                                         PasswordVersion checked_version);
  // Erases the session with its device row, its deadline and its push subscription. Returns the number of
  // rows deleted.
  std::size_t erase_session(const SessionRow& session);
  void end_all_sessions(AccountId account, const SessionHash& kept);

  // Failed logins, password resets and admin commands (chat/apply/apply_access_control.cc).
  [[nodiscard]] CommandResult apply(const WrongPassword& command);
  [[nodiscard]] CommandResult apply(const ResetPassword& command);
  [[nodiscard]] CommandResult apply(const EndSessions& command);
  [[nodiscard]] CommandResult apply(const SetRegistration& command);
  [[nodiscard]] CommandResult apply(const MakeLink& command);
  [[nodiscard]] CommandResult apply(const RevokeLink& command);
  [[nodiscard]] CommandResult apply(const SetStanding& command);
  [[nodiscard]] CommandResult apply(const SetChatName& command);
  // Whether the caller is an admin or the operator. The operator's commands have no principal.
  [[nodiscard]] bool may_administer(const std::optional<Principal>& principal);
  // Returns `done` unless the account must remain an admin, because it is the emergency admin or the last
  // admin.
  [[nodiscard]] Verdict check_may_lose_admin_rights(AccountId account);
  // Makes the account ordinary, an admin or disabled. Also revokes the links that the account created, and
  // the links that reset its password.
  void set_standing(AccountId account, Standing standing);
  void append_audit_entry(AuditAction action, AccountId actor, AccountId subject, LinkId link = {});
  void append_room_audit_entry(AuditAction action, AccountId actor, RoomId room);
  // `object` is the id of the bot's token, hook or room that the action concerns.
  void append_bot_audit_entry(AuditAction action, AccountId actor, AccountId bot, std::uint64_t object);
  // Adds the command's position, time and origin to `entry`, and appends it to the audit log.
  void complete_and_append(AuditEntry entry);

  // The login policy and login tickets (chat/apply/apply_login_policy_and_tickets.cc).
  [[nodiscard]] CommandResult apply(const SetLoginPolicy& command);
  [[nodiscard]] CommandResult apply(const CompleteLogin& command);
  [[nodiscard]] CommandResult apply(const ApproveDeviceLogin& command);
  // Uses up the second factor in the command: a TOTP code, a recovery code or a passkey signature. If the
  // TOTP code is wrong, adds one to the account's number of wrong codes instead.
  [[nodiscard]] Verdict use_second_factor(AccountId account, const CompleteLogin& command);
  [[nodiscard]] bool is_recent_login(const Principal& principal);
  // Returns the target if the caller is an admin or the operator, and the target is another person.
  [[nodiscard]] std::expected<AccountId, Verdict> other_person_to_administer(
      const std::optional<Principal>& principal, const AccountRef& target);

  // Adding and removing second factors (chat/apply/apply_second_factors.cc).
  [[nodiscard]] CommandResult apply(const AddSecondFactor& command);
  [[nodiscard]] CommandResult apply(const RemoveSecondFactors& command);
  [[nodiscard]] CommandResult apply(const SetRecoveryCodes& command);
  // Returns the account that gets the factor, if the caller has a recent login or a suitable login ticket.
  [[nodiscard]] std::expected<AccountId, Verdict> account_to_enroll(const AddSecondFactor& command);

  // Single sign-on (chat/apply/apply_sso.cc).
  [[nodiscard]] CommandResult apply(const SetSsoProvider& command);
  [[nodiscard]] CommandResult apply(const LogInWithSso& command);
  [[nodiscard]] CommandResult apply(const SetSsoIdentity& command);
  // Creates an account for an identity that has none, if the rules for registration allow that.
  [[nodiscard]] std::expected<AccountId, Verdict> register_with_sso(const LogInWithSso& command,
                                                                    const SsoProvider& provider);
  // Gives or removes admin rights according to `is_admin`, which says whether the person's SSO claims match
  // the rule in `SsoProvider.admin_rule`. Changes nothing if `is_admin` is nullopt, or if
  // check_may_lose_admin_rights() refuses. Returns the audit action if the account changed.
  std::optional<AuditAction> follow_admin_rule(AccountId account, std::optional<bool> is_admin);
  // Returns the account that the command links or unlinks, if the caller may do that.
  [[nodiscard]] std::expected<AccountId, Verdict> account_to_link(const SetSsoIdentity& command,
                                                                  Position provider_version);

  // Sending messages, marking them as read and deleting them (chat/apply/apply_messages.cc).
  [[nodiscard]] CommandResult apply(const SendMessage& command);
  [[nodiscard]] CommandResult apply(const MarkRead& command);
  [[nodiscard]] CommandResult apply(const DeleteMessages& command);
  // Hides a direct message from `account`, and erases the message if no other account can see it. Returns
  // true if the message was a direct message that `account` could see.
  [[nodiscard]] bool delete_from_view(const MessageLocation& location, AccountId account);
  [[nodiscard]] CommandResult send_to_room(const SendMessage& command);
  // Inserts the rows of a new message. `thread` is the first message of its thread, if any. Returns the
  // message in the form that its event needs.
  [[nodiscard]] Message insert_message(const SendMessage& command, ConversationId conversation, Lane lane,
                                       const std::optional<MessageRow>& thread);
  // Stores the quote, thread and mentions of a new message, and notifies its addressees. Returns these
  // details together with the files that attach_files() has attached, or null if the message has none.
  [[nodiscard]] SharedDetails insert_details(const SendMessage& command, const MessageLocation& location,
                                             const std::optional<MessageRow>& thread);
  // erase_message() erases a direct message's own row, and leaves the message's details to a later Sweep,
  // which calls erase_details(). Both functions return the number of rows changed.
  std::size_t erase_message(MessageId id);
  std::size_t erase_details(MessageId id);

  // Edits, retractions, reactions and pins (chat/apply/apply_edits_reactions_pins.cc).
  using ChangeResult = std::expected<bool, Verdict>;  // False if the message was already as requested.
  [[nodiscard]] CommandResult apply(const ChangeMessage& command);
  [[nodiscard]] ChangeResult edit_or_retract(const ChangeMessage& command, const MessageRow& message,
                                             MessageDetailRow& details);
  void retract_mentions(const MessageRow& message, MessageDetailRow& details);
  void edit_mentions(const Mentions& found, const MessageRow& message, MessageDetailRow& details);
  // Adds or removes the caller's reaction. The same emoji can be spelled with or without a Unicode variation
  // selector (see reaction_key()). If the message already has a reaction with another spelling of the emoji,
  // this function sets `emoji` to that spelling.
  [[nodiscard]] ChangeResult change_reaction(const ChangeMessage& command, std::string& emoji);
  [[nodiscard]] ChangeResult change_pin(const ChangeMessage& command, ConversationId conversation,
                                        MessageDetailRow& details);
  [[nodiscard]] Verdict check_pin_limits(AccountId account, ConversationId conversation);

  // Threads (chat/apply/apply_threads.cc).
  [[nodiscard]] CommandResult apply(const FollowThread& command);
  [[nodiscard]] CommandResult apply(const MarkThreadRead& command);
  // Returns the first message of the thread that the command replies in. Returns nullopt if the message
  // `command.thread` is not in this conversation, or is hidden from the command's sender. In a room, a
  // thread's first message counts as visible if the sender can see any reply. Call this function only after
  // checking that the sender is in the conversation.
  [[nodiscard]] std::optional<MessageRow> find_thread_for(const SendMessage& command,
                                                          ConversationId conversation);
  void add_to_thread(const MessageRow& first, const Addressees& reply);
  // Returns the account's membership in the room that contains the thread. Returns nullopt unless the thread
  // is in a room and the account can see its first message or a reply.
  [[nodiscard]] std::optional<RoomMembership> membership_for_thread(MessageId thread, AccountId account);

  // Marking activity items as read, and messages as unread (chat/apply/apply_activity.cc).
  [[nodiscard]] CommandResult apply(const MarkActivityRead& command);
  [[nodiscard]] CommandResult apply(const MarkUnread& command);
  [[nodiscard]] ChangeResult mark_direct_message_unread(AccountId account, const MessageLocation& location);
  [[nodiscard]] ChangeResult mark_unread_in_room(AccountId account, const MessageLocation& location);

  // Saved messages and preferences (chat/apply/apply_preferences.cc).
  [[nodiscard]] CommandResult apply(const SaveMessage& command);
  [[nodiscard]] CommandResult apply(const SetConversationPreference& command);
  [[nodiscard]] CommandResult apply(const SetQuietHours& command);

  // Rooms and their members (chat/apply/apply_rooms.cc).
  [[nodiscard]] CommandResult apply(const CreateRoom& command);
  [[nodiscard]] CommandResult apply(const UpdateRoom& command);
  [[nodiscard]] CommandResult apply(const JoinOrLeave& command);
  [[nodiscard]] CommandResult apply(const ChangeMembers& command);
  [[nodiscard]] CommandResult apply(const SetMemberState& command);
  // Adds `accounts` to the room. `added_by` is the member who adds them. There are limits on the number of
  // rooms to which one member may add another user. Those limits do not apply if `added_by` is none.
  //
  // add_members() and set_owners() both modify the vector `accounts`: they keep only the accounts that they
  // actually change.
  [[nodiscard]] Verdict add_members(const Room& room, std::vector<AccountId>& accounts, AccountId added_by);
  // add_members() calls check_new_members() and then insert_members(). check_new_members() checks the limits,
  // and does not change the state. It also shortens `accounts` to the accounts that are not yet members.
  [[nodiscard]] Verdict check_new_members(const Room& room, std::vector<AccountId>& accounts,
                                          AccountId added_by);
  void insert_members(const Room& room, const std::vector<AccountId>& accounts, AccountId added_by);
  [[nodiscard]] Verdict set_owners(RoomId room, std::vector<AccountId>& accounts, bool are_owners);
  // Removes the accounts from the room, and appoints a new owner if necessary. Records no event.
  void remove_members(RoomId room, const std::vector<AccountId>& accounts);
  // Returns at most `limit` members who can own the room. The current owners come first, and then the other
  // members. Both parts are sorted by time of joining. Bots are left out. From state format 4 on, disabled or
  // deleted accounts are left out too.
  [[nodiscard]] std::vector<RoomMembership> owner_candidates(RoomId room, std::size_t limit);
  // Ensures that the room has an owner who is not disabled, by promoting the first of owner_candidates()
  // unless that member already is an owner. Does nothing for a group, or if there is no candidate. Returns
  // the new owner, or none if nobody was promoted.
  AccountId ensure_owner(RoomId room);

  // Groups (chat/apply/apply_groups.cc).
  [[nodiscard]] CommandResult apply(const OpenGroup& command);
  [[nodiscard]] std::string group_name(const Room& group, AccountId caller);

  // Default rooms and the rooms of invitations (chat/apply/apply_automatic_joins.cc).
  [[nodiscard]] CommandResult apply(const SetDefaultRoom& command);
  [[nodiscard]] bool may_invite_to_all(const std::vector<RoomId>& rooms, AccountId creator);
  // Queues a task that adds a new account to the default rooms and to the rooms of its invitation.
  void queue_joins(AccountId account, const std::optional<LinkRow>& invitation);
  // Each of these two functions adds a batch of accounts to one room, and returns whether its task is
  // finished.
  [[nodiscard]] bool join_pending_rooms(std::size_t& budget);
  [[nodiscard]] bool fill_default_room(Task& task, std::size_t& budget);
  // Adds the accounts to the room, and records one event for all of them. Skips bots, and accounts that are
  // disabled, deleted or already members, or that would exceed a limit. Does nothing if the room is archived,
  // or is private and has no members.
  void join_automatically(const Room& room, std::vector<AccountId> accounts, AccountId actor);

  // Uploads, attachments and pictures (chat/apply/apply_uploads.cc).
  [[nodiscard]] CommandResult apply(const CreateFile& command);
  [[nodiscard]] CommandResult apply(const NoteChunk& command);
  [[nodiscard]] CommandResult apply(const SetPicture& command);
  [[nodiscard]] CommandResult apply(const SetFileLimits& command);
  [[nodiscard]] CommandResult apply(const ImportFile& command);
  [[nodiscard]] CommandResult apply(const ImportChunk& command);
  [[nodiscard]] CommandResult apply(const ImportPicture& command);
  // Creates the file unless it would exceed the cluster's limit on file space.
  [[nodiscard]] CommandResult create_file(AccountId owner, const FileMetadata& metadata,
                                          const FileSpace& space);
  [[nodiscard]] CommandResult record_chunk(FileRow row, ChunkNumber number, const base::ReferencedBlob& blob);
  [[nodiscard]] std::expected<FileRow, Verdict> find_own_file(FileId id, AccountId account);
  // Like find_own_file(), but also requires that the upload is complete, and that fewer than
  // base::kMaxFileUses messages, accounts and rooms use the file.
  [[nodiscard]] std::expected<FileRow, Verdict> find_usable_file(FileId id, AccountId account);
  // Attaches the files to the message being sent. Returns the list of their names.
  [[nodiscard]] std::string attach_files(const std::vector<FileId>& ids, ConversationId conversation);
  // Returns the cluster time at which a file expires, provided that no further chunk arrives and nothing uses
  // the file.
  [[nodiscard]] std::int64_t upload_expiry_ms(std::uint64_t unstored_bytes) const;

  // Deleting files (chat/apply/apply_file_deletion.cc).
  [[nodiscard]] CommandResult apply(const DeleteFile& command);
  [[nodiscard]] CommandResult apply(const DeleteAccountFiles& command);
  // Deletes the file. Each holder (a message, account or room that used the file) gets one event. A log
  // position can have only one stored event, so a task records the events in later commands. If `request` is
  // not null, the current command records the first of these events itself, with the id of that request.
  void delete_file(const FileRow& row, AccountId actor, const RequestKey* request);
  void remove_file_name(MessageId id, FileId file);
  // Records the event for the deleted file's next holder (a message, account or room that used the file), and
  // advances the task's cursor. Returns true once all holders have been handled.
  [[nodiscard]] bool announce_deleted_file(Task& task, const base::RequestId& request_id);

  // Tasks (chat/apply/sweep_tasks.cc).
  //
  // Queues the work that follows when an account is deleted, disabled or enabled again.
  void queue_account_tasks(AccountId account);
  void sweep_tasks(std::size_t& budget);
  // The next four functions advance the task within the row budget, and return whether the task is finished.
  [[nodiscard]] bool advance_task(Task& task, std::size_t& budget);
  [[nodiscard]] bool ensure_owners(Task& task, std::size_t& budget);
  [[nodiscard]] bool delete_files(Task& task, std::size_t& budget);
  [[nodiscard]] bool review_accounts(Task& task, std::size_t& budget);
  void announce_owner(const Task& task);

  // Cluster records (chat/apply/apply_cluster_records.cc).
  [[nodiscard]] CommandResult apply(const WriteRecord& command);

  // Bots and their tokens (chat/apply/apply_bots.cc).
  [[nodiscard]] CommandResult apply(const CreateBot& command);
  [[nodiscard]] CommandResult apply(const UpdateBot& command);
  [[nodiscard]] CommandResult apply(const DeleteBot& command);
  [[nodiscard]] CommandResult apply(const SetBotRoom& command);
  [[nodiscard]] CommandResult apply(const SetBotToken& command);
  // Returns `done` if a bot may run the command with one of its tokens. Room memberships are not checked
  // here, because each command checks them in the same way for bots and people.
  [[nodiscard]] Verdict check_bot_may_run(AccountId bot, const Command& command);
  [[nodiscard]] bool contains_bot(const std::vector<AccountId>& accounts);
  // Returns the bot if the caller is an admin or the operator, and the bot is not deleted.
  [[nodiscard]] std::expected<BotRow, Verdict> bot_to_administer(const std::optional<Principal>& principal,
                                                                 AccountId bot);
  [[nodiscard]] Verdict add_bot_to_room(const SetBotRoom& command);

  // Hooks (chat/apply/apply_hooks.cc).
  [[nodiscard]] CommandResult apply(const CreateHook& command);
  [[nodiscard]] CommandResult apply(const UpdateHook& command);
  [[nodiscard]] CommandResult apply(const DeleteHook& command);
  [[nodiscard]] CommandResult apply(const PostHookMessage& command);
  // Returns the hook if the caller is an admin or the operator, and the hook exists.
  [[nodiscard]] std::expected<Hook, Verdict> hook_to_administer(const std::optional<Principal>& principal,
                                                                HookId id);
  // Every change to a hook goes through these two functions, which keep the hook's version and the receivers
  // version (chat/tables/integrations/integration_setting_table.h) up to date.
  void put_hook(Hook hook);
  void erase_hook(const Hook& hook);
  [[nodiscard]] Verdict send_hook_message(const Hook& hook, const PostHookMessage& command);

  // Push subscriptions (chat/apply/apply_push.cc).
  [[nodiscard]] CommandResult apply(const SubscribePush& command);
  [[nodiscard]] CommandResult apply(const UnsubscribePush& command);
  [[nodiscard]] CommandResult apply(const EndReceiver& command);
  [[nodiscard]] CommandResult apply(const SetPushEnabled& command);
  // Returns the number of subscriptions deleted, which is 0 or 1.
  std::size_t erase_subscription_of(const SessionHash& session);
  void erase_subscription(SubscriptionId id);

  // Rate limits for sending (chat/apply/apply_send_rate_limits.cc).
  [[nodiscard]] CommandResult apply(const SetRateLimits& command);
  // Executes the command unless it would exceed the account's rate limit. Only a successful SendMessage or
  // ChangeMessage is counted against the limit. A ChangeMessage that retracts a message is exempt.
  [[nodiscard]] CommandResult execute_within_rate_limit(const Command& command, AccountId account,
                                                        const RateLimit& limit);
  // Checks whether one more write is within the limit, without changing the state. Fails with `rate_limited`
  // if the write would exceed the limit. Otherwise returns the send budget that the caller must store once
  // the write has succeeded, or nullopt if there is no limit.
  [[nodiscard]] std::expected<std::optional<SendBudget>, Verdict> check_rate_limit(BudgetOwner owner,
                                                                                   const RateLimit& limit);

  // Importing accounts and conversations (chat/apply/apply_imports.cc).
  [[nodiscard]] CommandResult apply(const StartImport& command);
  [[nodiscard]] CommandResult apply(const ImportAccount& command);
  [[nodiscard]] CommandResult apply(const LockForImport& command);
  [[nodiscard]] CommandResult apply(const ImportMembers& command);
  [[nodiscard]] CommandResult apply(const UnlockAfterImport& command);
  [[nodiscard]] Verdict create_imported_account(const ImportAccount& command);
  // Returns the conversation to import into when the command's import key is new. If a conversation with the
  // command's room name or accounts exists, takes over that conversation. Otherwise creates a conversation.
  // Fails with `import_conflict` if can_be_taken_over() rejects the existing conversation.
  [[nodiscard]] std::expected<ConversationId, Verdict> create_or_take_over(const LockForImport& command);

  // Importing messages (chat/apply/apply_imported_messages.cc).
  [[nodiscard]] CommandResult apply(const ImportMessage& command);
  [[nodiscard]] Verdict check_imported_message(const ImportMessage& command);

  // Renaming, erasure and retention (chat/apply/erasure/apply_erasure.cc).
  [[nodiscard]] CommandResult apply(const RenameAccount& command);
  [[nodiscard]] CommandResult apply(const EraseAccount& command);
  [[nodiscard]] CommandResult apply(const DeleteRoom& command);
  [[nodiscard]] CommandResult apply(const SetRetention& command);
  // Both of these functions return whether the task is finished.
  // - advance_erasure() runs one step of ErasureTasks, and records the step's event, if any.
  // - rename_groups() updates each group name that lists a renamed or erased account. A group's name lists
  //   the names of its accounts, including accounts that have left.
  [[nodiscard]] bool advance_erasure(Task& task, std::size_t& budget);
  [[nodiscard]] bool rename_groups(Task& task, std::size_t& budget);
  // Queues the task for a retention pass, if a pass is due (chat/apply/erasure/message_expiry.cc).
  void begin_retention_pass_if_due();

  // Maintenance commands (chat/apply/apply_sweep.cc). Each `budget` is the number of rows that the Sweep may
  // still touch.
  [[nodiscard]] CommandResult apply(const RaiseFormat& command);
  [[nodiscard]] CommandResult apply(const Sweep& command);
  [[nodiscard]] CommandResult apply(const Tick& command);
  [[nodiscard]] CommandResult apply(const CompareStates& command);
  void sweep_rows_and_tasks(std::size_t& budget);
  void sweep_deferred_changes(std::size_t budget);
  void sweep_sessions(std::size_t& budget);
  void sweep_deleted_accounts(std::size_t& budget);
  void sweep_results(std::size_t& budget);
  [[nodiscard]] bool clear_conversations(AccountDeletion& deletion, std::size_t& budget);
  [[nodiscard]] bool clear_conversation(AccountId deleted_account, const DirectConversationRow& member,
                                        std::size_t& budget);

  Store& store_;
  const FormatLimits& limits_;
  Position position_;
  // The client that the command came from. Null if the command does not record that.
  const Origin* origin_ = nullptr;
  std::vector<SharedEvent> events_;
  // True once this command has written a row to table `event`, which can hold only one row for each position.
  bool has_recorded_event_ = false;
};

// Whether a Sweep would have anything to do now.
[[nodiscard]] bool has_sweep_work(Store& store, const FormatLimits& limits);
// Returns the cluster time at which a Sweep next has an expired row to delete or a retention pass to start,
// or nullopt if neither will happen.
[[nodiscard]] std::optional<std::int64_t> next_expiry_ms(Store& store);

}  // namespace parley::chat
