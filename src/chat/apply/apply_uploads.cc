// Applies the commands for uploads, pictures and file limits, and attaches files to messages.
#include "base/limits.h"
#include "chat/apply/command_executor.h"
#include "chat/apply/file_name_list.h"

namespace parley::chat {

CommandResult CommandExecutor::apply(const CreateFile& command) {
  const AccountId owner = command.principal.account;
  const FileMetadata& metadata = command.metadata;
  const FileSpace space = store_.files.space(owner);
  if (metadata.size_bytes > space.limits.file_bytes) {
    return refuse(Verdict::file_too_large);
  }
  if (space.account_used_bytes + charged_bytes(metadata) > space.limits.account_bytes) {
    return refuse(Verdict::account_quota_exceeded);
  }
  return create_file(owner, metadata, space);
}

CommandResult CommandExecutor::apply(const ImportFile& command) {
  if (!store_.accounts.find(command.owner)) {
    return refuse(Verdict::no_such_account);
  }
  return create_file(command.owner, command.metadata, store_.files.space(command.owner));
}

CommandResult CommandExecutor::create_file(AccountId owner, const FileMetadata& metadata,
                                           const FileSpace& space) {
  if (space.cluster_used_bytes + charged_bytes(metadata) > space.limits.cluster_bytes) {
    return refuse(Verdict::cluster_quota_exceeded);
  }
  const std::uint64_t unstored_bytes = metadata.size_bytes + metadata.preview_bytes;
  store_.files.insert({.file = {FileId(position_.value()), metadata},
                       .owner = owner,
                       .unstored_bytes = unstored_bytes,
                       .expires_ms = upload_expiry_ms(unstored_bytes)});
  return done(owner);
}

CommandResult CommandExecutor::apply(const NoteChunk& command) {
  if (!is_authorized(command.principal)) {
    return refuse(Verdict::session_ended);
  }
  auto row = find_own_file(command.file, command.principal.account);
  return row ? record_chunk(*std::move(row), command.number,
                            {command.hash, command.size_bytes, command.is_stored})
             : refuse(row.error());
}

CommandResult CommandExecutor::apply(const ImportChunk& command) {
  auto row = store_.files.find(command.file);
  return row ? record_chunk(*std::move(row), command.number,
                            {command.hash, command.size_bytes, command.is_stored})
             : refuse(Verdict::no_such_file);
}

CommandResult CommandExecutor::record_chunk(FileRow row, ChunkNumber number,
                                            const base::ReferencedBlob& blob) {
  if (blob.size_bytes == 0 || blob.size_bytes != chunk_size_bytes(row.file.metadata, number)) {
    return refuse(Verdict::no_such_chunk);
  }
  const auto recorded = store_.files.chunk(row.file.id, number);
  if (recorded && recorded->hash != blob.hash) {
    return refuse(Verdict::chunk_differs);
  }
  if (!recorded) {
    if (blob.is_stored) {
      // The command marks the chunk as stored, but no earlier command recorded the chunk's hash. The scrubber
      // may therefore have deleted the blob as unreferenced (rule 20).
      return refuse(Verdict::no_such_chunk);
    }
    store_.files.put_chunk(row.file.id, number, blob);
  } else if (blob.is_stored && !recorded->is_stored) {
    store_.files.put_chunk(row.file.id, number, blob);
    row.unstored_bytes -= blob.size_bytes;
    row.expires_ms = upload_expiry_ms(row.unstored_bytes);
    store_.files.update(row);
  }
  return done(row.owner);
}

std::int64_t CommandExecutor::upload_expiry_ms(std::uint64_t unstored_bytes) const {
  const bool expires_soon = unstored_bytes > 0 && has_format(StateFormat::v4_rule_changes);
  return now_ms() + (expires_soon ? kStalledUploadLifetime_ms : base::kUploadLifetime_ms);
}

CommandResult CommandExecutor::apply(const SetPicture& command) {
  if (store_.erasures.is_deleted(command.room)) {
    return refuse(Verdict::no_such_room);
  }
  const AccountId account = command.principal.account;
  const bool is_own = command.room.is_none();
  if (const auto membership = require_membership(store_, command.room, account);
      !is_own && (!membership || !has_owner_rights(store_, *membership))) {
    return refuse(membership ? Verdict::not_owner : membership.error());
  }
  const FileHolder picture_holder = is_own ? holder(account) : holder(command.room);
  if (store_.files.picture_of(picture_holder) == command.file) {
    return done(account);
  }
  const auto row = find_usable_file(command.file, account);
  if (!row && !command.file.is_none()) {
    return refuse(row.error());
  }
  if (row && !can_be_picture(row->file.metadata)) {
    return refuse(Verdict::not_a_picture);
  }
  store_.files.release_uses(picture_holder, now_ms());
  if (row) {
    store_.files.add_use(picture_holder, 0, *row, {});
  }
  return is_own ? done(command, EventRecord::ProfilePayload{})
                : done(command, EventRecord::RoomPayload{command.room});
}

CommandResult CommandExecutor::apply(const ImportPicture& command) {
  if (store_.erasures.is_deleted(command.room)) {
    return refuse(Verdict::no_such_room);
  }
  const AccountId owner = store_.files.find(command.file).value_or(FileRow()).owner;
  const auto row = find_usable_file(command.file, owner);
  if (!row || !can_be_picture(row->file.metadata)) {
    return refuse(row ? Verdict::not_a_picture : row.error());
  }
  const bool is_profile = command.room.is_none();
  if (is_profile ? !store_.is_alive(owner) : !store_.rooms.find(command.room)) {
    return refuse(is_profile ? Verdict::no_such_account : Verdict::no_such_room);
  }
  const FileHolder picture_holder = is_profile ? holder(owner) : holder(command.room);
  const ImportScope scope{ImportKeyKind::picture};
  if (store_.imports.has_key(scope, import_key_of(picture_holder))) {
    return done(owner);
  }
  store_.imports.insert_key(scope, import_key_of(picture_holder), {command.file.value()});
  if (store_.files.picture_of(picture_holder).is_none()) {
    store_.files.release_uses(picture_holder,
                              now_ms());  // A picture whose file was deleted still has its row.
    store_.files.add_use(picture_holder, 0, *row, {});
    record_event(is_profile ? EventRecord{.author = owner, .payload = EventRecord::ProfilePayload{}}
                            : EventRecord{.payload = EventRecord::RoomPayload{command.room}});
  }
  return done(owner);
}

CommandResult CommandExecutor::apply(const SetFileLimits& command) {
  if (!may_administer(command.principal)) {
    return refuse(Verdict::not_admin);
  }
  const AccountId actor = actor_of(command);
  const FileLimits before = store_.files.space({}).limits;
  const FileLimits after{command.file_bytes.value_or(before.file_bytes),
                         command.account_bytes.value_or(before.account_bytes),
                         command.cluster_bytes.value_or(before.cluster_bytes)};
  if (after != before) {
    store_.files.set_limits(after);
    append_audit_entry(AuditAction::set_file_limits, actor, {});
  }
  return done(actor);
}

std::expected<FileRow, Verdict> CommandExecutor::find_own_file(FileId id, AccountId account) {
  auto row = store_.files.find(id);
  if (!row || row->owner != account) {
    return std::unexpected(Verdict::no_such_file);
  }
  return *std::move(row);
}

std::expected<FileRow, Verdict> CommandExecutor::find_usable_file(FileId id, AccountId account) {
  auto row = find_own_file(id, account);
  if (row && row->unstored_bytes > 0) {
    return std::unexpected(Verdict::file_incomplete);
  }
  return row && row->uses >= base::kMaxFileUses ? std::unexpected(Verdict::too_many_uses) : row;
}

std::string CommandExecutor::attach_files(const std::vector<FileId>& ids, ConversationId conversation) {
  std::vector<File> files;
  for (std::size_t index = 0; index < ids.size(); ++index) {
    FileRow row = *store_.files.find(ids[index]);
    files.push_back(row.file);
    store_.files.add_use(holder(position_), index, std::move(row), conversation);
  }
  return join_file_names(files);
}

}  // namespace parley::chat
