// Applies the commands for uploads, pictures and file limits, and attaches files to messages.
#include "base/limits.h"
#include "chat/apply/command_executor.h"
#include "chat/apply/file_name_list.h"

namespace parley::chat {

CommandResult Turn::apply(const CreateFile& command) {
  const AccountId owner = command.authority.account;
  const FileLabel& label = command.label;
  const FileSpace space = store_.files.space(owner);
  if (label.size_bytes > space.limits.file_bytes) {
    return refuse(Verdict::file_too_large);
  }
  if (space.account_used_bytes + charged_bytes(label) > space.limits.account_bytes) {
    return refuse(Verdict::account_full);
  }
  if (space.cluster_used_bytes + charged_bytes(label) > space.limits.cluster_bytes) {
    return refuse(Verdict::cluster_full);
  }
  const std::uint64_t unstored_bytes = label.size_bytes + label.preview_bytes;
  store_.files.insert({.file = {FileId(position_.value()), label},
                       .owner = owner,
                       .unstored_bytes = unstored_bytes,
                       .expires_ms = upload_expiry_ms(unstored_bytes)});
  return done(owner);
}

CommandResult Turn::apply(const NoteChunk& command) {
  if (!is_authorized(command.authority)) {
    return refuse(Verdict::session_ended);
  }
  auto row = own_file(command.file, command.authority.account);
  if (!row) {
    return refuse(row.error());
  }
  if (command.size_bytes == 0 || command.size_bytes != bytes_of_chunk(row->file.label, command.number)) {
    return refuse(Verdict::no_such_chunk);
  }
  const auto known = store_.files.chunk(command.file, command.number);
  if (known && known->hash != command.hash) {
    return refuse(Verdict::chunk_differs);
  }
  if (!known) {
    if (command.is_stored) {
      // The chunk's hash was never recorded, so the scrubber may already have deleted its blob (rule 20).
      return refuse(Verdict::no_such_chunk);
    }
    store_.files.put_chunk(command.file, command.number, {command.hash, command.size_bytes, false});
  } else if (command.is_stored && !known->is_stored) {
    store_.files.put_chunk(command.file, command.number, {command.hash, command.size_bytes, true});
    row->unstored_bytes -= command.size_bytes;
    row->expires_ms = upload_expiry_ms(row->unstored_bytes);
    store_.files.update(*row);
  }
  return done(row->owner);
}

std::int64_t Turn::upload_expiry_ms(std::uint64_t unstored_bytes) const {
  const bool expires_soon = unstored_bytes > 0 && has_format(StateFormat::fourth);
  return now_ms() + (expires_soon ? kStalledUploadLifetime_ms : base::kUploadLifetime_ms);
}

CommandResult Turn::apply(const SetPicture& command) {
  const AccountId account = command.authority.account;
  const bool is_own = command.room.is_none();
  if (const auto seat = seat_in(store_, command.room, account); !is_own && (!seat || !owns(store_, *seat))) {
    return refuse(seat ? Verdict::not_owner : seat.error());
  }
  const Holder whose = is_own ? holder(account) : holder(command.room);
  if (store_.files.picture_of(whose) == command.file) {
    return done(account);
  }
  const auto row = usable_file(command.file, account);
  if (!row && !command.file.is_none()) {
    return refuse(row.error());
  }
  if (row && (!is_picture(row->file.label.media_type) || row->file.label.size_bytes == 0 ||
              row->file.label.size_bytes > base::kChunkBytes)) {
    return refuse(Verdict::no_picture);
  }
  store_.files.release(whose, now_ms());
  if (row) {
    store_.files.use(whose, 0, *row, {});
  }
  return is_own ? done(command, EventRecord::OfProfile{}) : done(command, EventRecord::OfRoom{command.room});
}

CommandResult Turn::apply(const SetFileLimits& command) {
  if (!may_administer(command.authority)) {
    return refuse(Verdict::not_admin);
  }
  const AccountId actor = command.authority.value_or(Authority{}).account;
  const FileLimits before = store_.files.space({}).limits;
  const FileLimits after{command.file_bytes.value_or(before.file_bytes),
                         command.account_bytes.value_or(before.account_bytes),
                         command.cluster_bytes.value_or(before.cluster_bytes)};
  if (after != before) {
    store_.files.set_limits(after);
    audit(Action::set_file_limits, actor, {});
  }
  return done(actor);
}

std::expected<FileRow, Verdict> Turn::own_file(FileId id, AccountId account) {
  auto row = store_.files.find(id);
  if (!row || row->owner != account) {
    return std::unexpected(Verdict::no_such_file);
  }
  return *std::move(row);
}

std::expected<FileRow, Verdict> Turn::usable_file(FileId id, AccountId account) {
  auto row = own_file(id, account);
  if (row && row->unstored_bytes > 0) {
    return std::unexpected(Verdict::file_incomplete);
  }
  return row && row->uses >= base::kMaxFileUses ? std::unexpected(Verdict::too_many_uses) : row;
}

std::string Turn::attach(const SendMessage& command, ConversationId conversation) {
  std::vector<File> files;
  for (std::size_t place = 0; place < command.files.size(); ++place) {
    FileRow row = *store_.files.find(command.files[place]);
    files.push_back(row.file);
    store_.files.use(holder(position_), place, std::move(row), conversation);
  }
  return list_of_names(files);
}

}  // namespace parley::chat
