// The commands that upload, use and delete files. chat/commands/command.h explains the parts of a command.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "base/blob_hash.h"
#include "base/limits.h"
#include "chat/commands/command_validator.h"
#include "chat/commands/common_fields.h"
#include "chat/commands/field_list.h"
#include "chat/model/access_types.h"
#include "chat/model/file_types.h"
#include "chat/model/types.h"

namespace parley::chat {

// Begins an upload, and reserves space for the whole file.
struct CreateFile {
  static constexpr std::uint32_t kNumber = 28;
  static constexpr StateFormat kSinceFormat = StateFormat::v3_files;

  RequestKey request;
  Principal principal;
  FileMetadata metadata;

  using Fields = FieldList<Field<1, &CreateFile::request>, Field<2, &CreateFile::principal>,
                           Field<3, &CreateFile::metadata>>;
  bool operator==(const CreateFile&) const = default;
};

// Records the hash of a chunk. The command is proposed twice for each chunk (rule 20): before the bytes are
// written to any disk, and again with `is_stored` once they are on a majority of the voters or, if the file
// store is in use, in that store (rule 24). The command is idempotent, so it needs no request key.
struct NoteChunk {
  static constexpr std::uint32_t kNumber = 29;
  static constexpr StateFormat kSinceFormat = StateFormat::v3_files;

  Principal principal;
  FileId file;
  ChunkNumber number;
  std::uint32_t size_bytes = 0;
  base::BlobHash hash;
  bool is_stored = false;

  using Fields = FieldList<Field<1, &NoteChunk::principal>, Field<2, &NoteChunk::file>,
                           Field<3, &NoteChunk::number>, Field<4, &NoteChunk::size_bytes>,
                           Field<5, &NoteChunk::hash>, Field<6, &NoteChunk::is_stored>>;
  bool operator==(const NoteChunk&) const = default;
};

// Deletes one of the principal's files for everybody.
struct DeleteFile {
  static constexpr std::uint32_t kNumber = 30;
  static constexpr StateFormat kSinceFormat = StateFormat::v3_files;

  RequestKey request;
  Principal principal;
  FileId file;

  using Fields = FieldList<Field<1, &DeleteFile::request>, Field<2, &DeleteFile::principal>,
                           Field<3, &DeleteFile::file>>;
  bool operator==(const DeleteFile&) const = default;
};

// Sets or removes a profile picture or a room's picture.
struct SetPicture {
  static constexpr std::uint32_t kNumber = 31;
  static constexpr StateFormat kSinceFormat = StateFormat::v3_files;

  RequestKey request;
  Principal principal;
  RoomId room;  // The room whose picture is set, or none for the caller's profile picture.
  FileId file;  // The new picture, or none to remove the picture.

  using Fields = FieldList<Field<1, &SetPicture::request>, Field<2, &SetPicture::principal>,
                           Field<3, &SetPicture::room>, Field<4, &SetPicture::file>>;
  bool operator==(const SetPicture&) const = default;
};

// Changes the size limits for files. An absent limit stays unchanged. If `principal` is absent, the command
// comes from the operator.
struct SetFileLimits {
  static constexpr std::uint32_t kNumber = 32;
  static constexpr StateFormat kSinceFormat = StateFormat::v3_files;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  std::optional<std::uint64_t> file_bytes;
  std::optional<std::uint64_t> account_bytes;
  std::optional<std::uint64_t> cluster_bytes;

  using Fields = FieldList<Field<1, &SetFileLimits::request>, Field<2, &SetFileLimits::principal>,
                           Field<3, &SetFileLimits::origin>, Field<4, &SetFileLimits::file_bytes>,
                           Field<5, &SetFileLimits::account_bytes>, Field<6, &SetFileLimits::cluster_bytes>>;
  bool operator==(const SetFileLimits&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(file_bytes <= base::kMaxFileBytes &&
                          std::in_range<std::int64_t>(std::max(account_bytes, cluster_bytes).value_or(0)),
                      "a file size limit is out of range");
  }
};

// An admin or the operator deletes one file of an account, its unsent files, or all its files.
struct DeleteAccountFiles {
  static constexpr std::uint32_t kNumber = 34;
  static constexpr StateFormat kSinceFormat = StateFormat::v4_rule_changes;

  RequestKey request;
  std::optional<Principal> principal;
  Origin origin;
  AccountRef owner;            // If given by id, the owner may be a deleted account.
  FileId file;                 // If set, only this file is deleted.
  bool includes_sent = false;  // Whether to delete the files that messages and pictures use, too.

  using Fields = FieldList<Field<1, &DeleteAccountFiles::request>, Field<2, &DeleteAccountFiles::principal>,
                           Field<3, &DeleteAccountFiles::origin>, Field<4, &DeleteAccountFiles::owner>,
                           Field<5, &DeleteAccountFiles::file>, Field<6, &DeleteAccountFiles::includes_sent>>;
  bool operator==(const DeleteAccountFiles&) const = default;

  void validate(CommandValidator& validator) const {
    validator.require(file.is_none() || !includes_sent, "the command selects both one file and all files");
  }
};

}  // namespace parley::chat
