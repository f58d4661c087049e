// Applies the commands that delete files. Deleting a file frees its space, removes its name from messages,
// and produces events for watchers.
#include <algorithm>
#include <utility>

#include "chat/apply/command_executor.h"
#include "chat/apply/file_name_list.h"

namespace parley::chat {

CommandResult CommandExecutor::apply(const DeleteFile& command) {
  const auto row = find_own_file(command.file, command.principal.account);
  if (!row) {
    return refuse(row.error());
  }
  if (has_format(StateFormat::v4_rule_changes)) {
    delete_file(*row, row->owner, &command.request);
  } else {
    store_.files.mark_deleted(*row);
  }
  return done(row->owner);
}

CommandResult CommandExecutor::apply(const DeleteAccountFiles& command) {
  if (!may_administer(command.principal)) {
    return refuse(Verdict::not_admin);
  }
  const auto owner = store_.find_including_deleted(command.owner);
  if (!owner) {
    return refuse(Verdict::no_such_account);
  }
  const AccountId actor = actor_of(command);
  if (command.file.is_none()) {
    // Queue a task that deletes all of the account's files or only the unsent ones, from the highest file id
    // downwards. Its cursor starts at this command's position, so files that are created later are kept.
    store_.tasks.put(
        {.kind = command.includes_sent ? TaskKind::delete_all_files : TaskKind::delete_unsent_files,
         .subject = owner->id.value(),
         .cursor = position_.value(),
         .actor = actor});
  } else if (const auto row = find_own_file(command.file, owner->id)) {
    delete_file(*row, actor, &command.request);
  } else {
    return refuse(row.error());
  }
  append_audit_entry(AuditAction::deleted_files, actor, owner->id);
  return done(actor);
}

// Marks the file as deleted, and immediately updates all messages that use it. The events that announce these
// changes to clients may follow later, from an `announce_deleted_file` task. The work is bounded (rule 9),
// because a file has at most base::kMaxFileUses holders.
void CommandExecutor::delete_file(const FileRow& row, AccountId actor, const RequestKey* request) {
  if (row.uses == 0) {
    store_.files.mark_deleted(row);
    return;
  }
  for (const FileHolder file_holder : store_.files.holders_of(row.file.id)) {
    remove_file_name(MessageId(file_holder.value()), row.file.id);
  }
  store_.files.mark_deleted(row);
  Task task{.kind = TaskKind::announce_deleted_file, .subject = row.file.id.value(), .actor = actor};
  if (request == nullptr || !announce_deleted_file(task, request->id)) {
    store_.tasks.put(task);
  }
}

void CommandExecutor::remove_file_name(MessageId id, FileId file) {
  const auto message = store_.messages.find(id);
  if (!message) {
    return;  // The file is an account's or a room's picture, or its message has been erased.
  }
  const std::vector<File> files = store_.files.used_by(holder(id));
  MessageDetailRow details = store_.details.find(id).value_or(MessageDetailRow{.message = id});
  // A message that was sent with files but without text has the list of the files' names as its body. Remove
  // the deleted file's name only from such a generated body. From format 5 on, text that the author typed
  // stays unchanged, even if it looks like that list.
  const bool has_caption = store_.details.has_caption(id);
  const bool is_typed =
      has_caption || (details.edited_at_unix_ms != 0 && has_format(StateFormat::v5_activity));
  if (const std::string body = without_file_name(message->body, files, file);
      !is_typed && body != message->body) {
    store_.messages.set_body(id, body);
  }
  if (const auto original = has_caption ? std::nullopt : store_.details.original_text(id)) {
    store_.details.set_original_text({original->replaced_at, without_file_name(original->body, files, file)});
  }
  // Raise the message's version, so that clients replace their copy of it. Of two copies, they keep the one
  // with the higher version.
  details.version = position_;
  store_.details.put(details);
}

bool CommandExecutor::announce_deleted_file(Task& task, const base::RequestId& request_id) {
  const std::vector<FileHolder> holders = store_.files.holders_of(FileId(task.subject));
  const auto next = std::ranges::upper_bound(holders, FileHolder(task.cursor));
  if (next == holders.end()) {
    return true;
  }
  task.cursor = next->value();
  if (const MessageId message(task.cursor); store_.messages.location(message)) {
    record_event({.author = task.actor,
                  .request_id = request_id,
                  .payload = EventRecord::MessagePayload{message, MessageChange::delete_file, {}}});
  } else if (const RoomId room(task.cursor); store_.rooms.find(room)) {
    record_event({.author = task.actor, .request_id = request_id, .payload = EventRecord::RoomPayload{room}});
  } else if (const AccountId account(task.cursor); store_.is_alive(account)) {
    // The file was this account's profile picture. A profile event reports the profile of its `author`, so
    // the author must be this account even if an admin deleted the file. The author's watchers see the
    // event's request id. Omit that id if an admin deleted the file, because it then belongs to another
    // account's write.
    record_event({.author = account,
                  .request_id = account == task.actor ? request_id : base::RequestId{},
                  .payload = EventRecord::ProfilePayload{}});
  }
  return *next == holders.back();
}

}  // namespace parley::chat
