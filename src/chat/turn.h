// Private to chat: one command being applied at one position. Decides from state and command alone.
// Owned by: StateMachine::apply, for one call.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "chat/command.h"
#include "chat/event.h"
#include "chat/format_limits.h"
#include "chat/result.h"
#include "chat/store.h"
#include "chat/views.h"

namespace parley::chat {

class Turn {
 public:
  // `store.row` already holds this command's stamp.
  Turn(Store& store, const FormatLimits& limits, Position position)
      : store_(store), limits_(limits), position_(position) {}

  // The order of rule 5: the look-up of request_id, its window, authority, the decision, the result row.
  [[nodiscard]] CommandResult run(const Command& command);
  [[nodiscard]] std::vector<SharedEvent> take_events() { return std::move(events_); }

 private:
  // turn.cc
  [[nodiscard]] CommandResult decide(const Command& command);
  [[nodiscard]] CommandResult with_request(const RequestKey& key, const Command& command);
  [[nodiscard]] Verdict check_window(const base::RequestId& id) const;
  [[nodiscard]] bool is_authorized(const Authority& authority);
  [[nodiscard]] CommandResult refuse(Verdict verdict) const;
  [[nodiscard]] CommandResult done(AccountId account) const;
  void remember(const RequestKey& key, const Command& command, const CommandResult& result);
  void forget_beyond_limit();
  void forget(const ResultTable::Key& key);
  [[nodiscard]] std::int64_t now_ms() const { return store_.row.stamp.cluster_time_ms; }
  [[nodiscard]] std::int64_t wall_unix_ms() const { return store_.row.stamp.wall_unix_ms; }
  [[nodiscard]] bool has_format(StateFormat format) const { return store_.format >= format; }
  [[nodiscard]] static std::size_t spend(std::size_t budget, std::size_t cost) {
    return budget - std::min(budget, cost);
  }

  // turn_events.cc
  void emit(std::vector<AccountId> audience, AccountId author, const RequestKey* request,
            decltype(Event::what) what, Listeners room = {});
  void record(EventRecord event);
  // Records what `command` has done.
  [[nodiscard]] CommandResult done(const auto& command, decltype(EventRecord::what)&& what) {
    record({.author = command.authority.account, .request_id = command.request.id, .what = std::move(what)});
    return done(command.authority.account);
  }
  void end_sessions(AccountId account, std::vector<SessionHash> sessions, const SessionHash& kept);

  // turn_accounts.cc
  [[nodiscard]] CommandResult apply(const CreateAccount& command);
  [[nodiscard]] CommandResult apply(const LogIn& command);
  [[nodiscard]] CommandResult apply(const LogOut& command);
  [[nodiscard]] CommandResult apply(const ChangePassword& command);
  [[nodiscard]] CommandResult apply(const DeleteAccount& command);
  [[nodiscard]] CommandResult apply(const AnnounceNode& command);
  [[nodiscard]] CommandResult apply(const RenewSession& command);
  [[nodiscard]] CommandResult apply(const SetProfile& command);
  [[nodiscard]] CommandResult open_session(const AccountRow& account, const SessionHash& hash);
  // The next step of telling the peers; whether all have been told.
  [[nodiscard]] bool tell_peers(Deletion& deletion);

  // Rule 18, and rule 4: `done`, or why the password that was checked does not count.
  [[nodiscard]] Verdict judge_password(const std::optional<AccountRow>& account, PasswordVersion checked);
  // How many rows.
  std::size_t erase_session(const SessionRow& session);
  void end_all_sessions(AccountId account, const SessionHash& kept);

  // turn_access.cc
  [[nodiscard]] CommandResult apply(const WrongPassword& command);
  [[nodiscard]] CommandResult apply(const ResetPassword& command);
  [[nodiscard]] CommandResult apply(const EndSessions& command);
  [[nodiscard]] CommandResult apply(const SetRegistration& command);
  [[nodiscard]] CommandResult apply(const MakeLink& command);
  [[nodiscard]] CommandResult apply(const RevokeLink& command);
  [[nodiscard]] CommandResult apply(const SetStanding& command);
  [[nodiscard]] bool may_administer(const std::optional<Authority>& who);
  // Whether the account must remain an admin because no other admin exists.
  [[nodiscard]] bool is_last_admin(AccountId account);
  void set_standing(AccountId account, Standing standing);
  void audit(Action action, AccountId actor, AccountId subject, LinkId link = {});

  // turn_messages.cc
  [[nodiscard]] CommandResult apply(const SendMessage& command);
  [[nodiscard]] CommandResult apply(const MarkRead& command);
  [[nodiscard]] CommandResult apply(const DeleteMessages& command);
  [[nodiscard]] bool delete_from_view(const MessagePlace& place, AccountId account);
  [[nodiscard]] CommandResult send_to_room(const SendMessage& command);
  // Writes its rows; as its event shows it.
  [[nodiscard]] Message append(const SendMessage& command, ConversationId conversation, Lane lane,
                               const std::vector<AccountId>& mentioned);
  [[nodiscard]] std::vector<AccountId> mentioned_by(const SendMessage& command, const Listeners& members);
  // How many rows.
  std::size_t erase_message(MessageId id);
  std::size_t erase_details(MessageId id);

  // turn_changes.cc
  using Changed = std::expected<bool, Verdict>;  // false: it was so already
  [[nodiscard]] CommandResult apply(const ChangeMessage& command);
  [[nodiscard]] Changed rewrite(const ChangeMessage& command, const MessageRow& message, DetailRow& details);
  [[nodiscard]] Changed react(const ChangeMessage& command);
  [[nodiscard]] Changed pin(const ChangeMessage& command, ConversationId conversation, DetailRow& details);
  [[nodiscard]] Verdict check_pin_limits(AccountId account, ConversationId conversation);

  // turn_rooms.cc
  [[nodiscard]] CommandResult apply(const CreateRoom& command);
  [[nodiscard]] CommandResult apply(const UpdateRoom& command);
  [[nodiscard]] CommandResult apply(const JoinOrLeave& command);
  [[nodiscard]] CommandResult apply(const ChangeMembers& command);
  [[nodiscard]] CommandResult apply(const SetSeat& command);
  // Each leaves in `accounts` those for whom something has changed.
  // `added_by` is none where the limits on adding other people do not apply.
  [[nodiscard]] Verdict add_members(const Room& room, std::vector<AccountId>& accounts, AccountId added_by);
  [[nodiscard]] Verdict set_owners(RoomId room, std::vector<AccountId>& accounts, bool are_owners);
  void remove_members(RoomId room, const std::vector<AccountId>& accounts);
  // Returns the members who can own the room: owners first, then the others, each by time of joining.
  [[nodiscard]] std::vector<Seat> owner_candidates(RoomId room, std::size_t limit);
  // Makes the first candidate an owner unless a candidate already is one. Returns the new owner, or none.
  AccountId ensure_owner(RoomId room);

  // turn_files.cc
  [[nodiscard]] CommandResult apply(const CreateFile& command);
  [[nodiscard]] CommandResult apply(const NoteChunk& command);
  [[nodiscard]] CommandResult apply(const SetPicture& command);
  [[nodiscard]] CommandResult apply(const SetFileLimits& command);
  [[nodiscard]] std::expected<FileRow, Verdict> own_file(FileId id, AccountId account);
  // Whole, and not used too often.
  [[nodiscard]] std::expected<FileRow, Verdict> usable_file(FileId id, AccountId account);
  // Gives its files to the message of this position. Their names.
  [[nodiscard]] std::string attach(const SendMessage& command, ConversationId conversation);
  // Returns when the file expires if no further chunk arrives and nothing uses the file.
  [[nodiscard]] std::int64_t upload_expiry_ms(std::uint64_t unstored_bytes) const;

  // turn_file_deletion.cc
  [[nodiscard]] CommandResult apply(const DeleteFile& command);
  [[nodiscard]] CommandResult apply(const DeleteAccountFiles& command);
  // With a `request`, the first event is part of this command. All other events are left to a task.
  void delete_file(const FileRow& row, AccountId actor, const RequestKey* request);
  void remove_file_name(MessageId id, FileId file);
  // Records the event for the file's next holder. Returns whether all holders have their event.
  [[nodiscard]] bool announce_deleted_file(Task& task, const base::RequestId& request_id);

  // turn_tasks.cc
  // Queues the work that follows when an account is deleted, disabled or enabled again.
  void queue_account_tasks(AccountId account);
  void sweep_tasks(std::size_t& budget);
  // These functions advance the task's cursor within the budget, and return whether the task is finished.
  [[nodiscard]] bool advance(Task& task, std::size_t& budget);
  [[nodiscard]] bool ensure_owners(Task& task, std::size_t& budget);
  [[nodiscard]] bool delete_files(Task& task, std::size_t& budget);
  [[nodiscard]] bool review_accounts(Task& task, std::size_t& budget);

  // turn_sweep.cc
  [[nodiscard]] CommandResult apply(const RaiseFormat& command);
  [[nodiscard]] CommandResult apply(const Sweep& command);
  [[nodiscard]] CommandResult apply(const Tick& command);
  [[nodiscard]] CommandResult apply(const CompareStates& command);
  void sweep_sessions(std::size_t& budget);
  void sweep_deletions(std::size_t& budget);
  void sweep_results(std::size_t& budget);
  [[nodiscard]] bool sweep_deletion(Deletion& deletion, std::size_t& budget);
  [[nodiscard]] bool clear_conversation(AccountId gone, const MemberRow& member, std::size_t& budget);

  Store& store_;
  const FormatLimits& limits_;
  Position position_;
  const Origin* origin_ = nullptr;  // of the command, if it has one
  std::vector<SharedEvent> events_;
  bool has_record_ = false;  // table `event` takes only one row for each position
};

// What a sweep would do now, and when something will next be due.
[[nodiscard]] bool has_sweep_work(Store& store, const FormatLimits& limits);
[[nodiscard]] std::optional<std::int64_t> next_expiry_ms(Store& store);

}  // namespace parley::chat
