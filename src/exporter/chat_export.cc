#include "exporter/chat_export.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/os/atomic_file.h"
#include "chat/query/whole_chat_reader.h"
#include "exporter/file_assembler.h"
#include "exporter/records.h"

namespace parley::exporter {
namespace {

std::unexpected<std::string> unreadable_state(const chat::StateError& error) {
  return std::unexpected("cannot read the chat's data: " + error.what +
                         (error.is_newer_format ? "; use a newer version of parley" : ""));
}

// Writes the JSON Lines files of an export, and the uploaded files that their records refer to.
class RecordWriter {
 public:
  RecordWriter(const std::string& folder, FileAssembler& files, std::stop_token stop)
      : folder_(folder), files_(files), stop_(std::move(stop)) {}

  // Writes one JSON Lines file, and adds the number of its records to `count`. `next(id)` must return the
  // account, conversation or message that follows `id`, or nullopt after the last one.
  template <class Id>
  Status write_all(const char* file_name, std::uint64_t& count, auto next) {
    auto output = OutputFile::create(folder_ + "/" + file_name);
    if (!output) {
      return std::unexpected(output.error());
    }
    for (Id previous; !stop_.stop_requested(); ++count) {
      const auto found = next(previous);
      if (!found) {
        return unreadable_state(found.error());
      }
      const auto& item = *found;
      if (!item) {
        return output->close();
      }
      const auto paths = assemble(files_of(*item));
      if (Status written = paths ? output->write(to_record(*item, *paths)) : std::unexpected(paths.error());
          !written) {
        return written;
      }
      previous = item->id;
    }
    return std::unexpected("interrupted");
  }

 private:
  Result<FilePaths> assemble(const std::vector<chat::File>& files) {
    FilePaths paths;
    for (const chat::File& file : files) {
      const auto assembled = files_.assemble(file);
      if (!assembled) {
        return std::unexpected(assembled.error());
      }
      if (const std::optional<std::string>& path = *assembled) {
        paths.emplace(file.id, *path);
      }
    }
    return paths;
  }

  const std::string& folder_;
  FileAssembler& files_;
  const std::stop_token stop_;
};

Result<RecordCounts> write_records(RecordWriter& writer, chat::WholeChatReader& reader,
                                   const ChatExport::ProgressListener& on_progress) {
  const auto next_account = [&](chat::AccountId after) { return reader.next_account(after); };
  const auto next_conversation = [&](chat::ConversationId after) { return reader.next_conversation(after); };
  const auto next_message = [&](chat::MessageId after) {
    on_progress(base::Position(after.value()));
    return reader.next_message(after);
  };
  RecordCounts counts;
  Status done = writer.write_all<chat::AccountId>("people.jsonl", counts.people, next_account);
  if (done) {
    done = writer.write_all<chat::ConversationId>("conversations.jsonl", counts.conversations,
                                                  next_conversation);
  }
  if (done) {
    done = writer.write_all<chat::MessageId>("messages.jsonl", counts.messages, next_message);
  }
  return done ? Result<RecordCounts>(counts) : std::unexpected(done.error());
}

Result<ExportSummary> write_export(const std::string& folder, UnpackedBackup& backup,
                                   const backup::Contents& contents, const std::stop_token& stop,
                                   const ChatExport::ProgressListener& on_progress) {
  const auto reader = chat::WholeChatReader::open({.path = backup.state_path()});
  const auto chat_name = reader ? (*reader)->chat_name() : std::unexpected(reader.error());
  if (!chat_name) {
    return unreadable_state(chat_name.error());
  }
  for (const std::string& path : {folder, folder + "/" + kFilesFolder}) {
    if (const Status made = make_private_folder(path); !made) {
      return std::unexpected(made.error());
    }
  }
  FileAssembler files(folder, backup, **reader, stop);
  RecordWriter writer(folder, files, stop);
  const auto counts = write_records(writer, **reader, on_progress);
  if (!counts) {
    return std::unexpected(counts.error());
  }
  // The manifest comes last, so that nobody can mistake the folder of a killed process for a whole export.
  const std::string manifest = to_manifest(contents, *chat_name, *counts);
  if (const Status written = write_whole_file(folder + "/parley-export.json", manifest); !written) {
    return std::unexpected(written.error());
  }
  ExportSummary summary{.people = counts->people,
                        .conversations = counts->conversations,
                        .messages = counts->messages,
                        .files = files.written_files(),
                        .file_bytes = files.written_bytes()};
  for (const auto& [id, name] : files.missing_files()) {
    summary.missing_files.push_back(fmt::format("{} (file {})", name, id.value()));
  }
  return summary;
}

Status sync_and_rename(const std::string& folder, const std::string& destination) {
  const base::FileDescriptor opened(::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  // One syncfs() is much faster than an fsync() for each of many small files.
  if (opened.fd() < 0 || ::syncfs(opened.fd()) != 0 || ::rename(folder.c_str(), destination.c_str()) != 0) {
    return base::file_error("write", destination);
  }
  // Sync again, so that the rename is durable.
  return ::syncfs(opened.fd()) == 0 ? Status() : base::file_error("sync", destination);
}

}  // namespace

ChatExport::ChatExport(std::string destination, base::TemporaryFolder work_folder, UnpackedBackup backup)
    : destination_(std::move(destination)),
      work_folder_(std::move(work_folder)),
      backup_(std::move(backup)) {}

Result<ChatExport> ChatExport::begin(const std::string& destination) {
  std::filesystem::path path(destination);
  if (!path.has_filename()) {
    path = path.parent_path();  // Removes a trailing slash.
  }
  std::error_code ignored;  // If the path cannot be examined, creating the temporary folder reports why.
  if (std::filesystem::exists(std::filesystem::symlink_status(path, ignored))) {
    return std::unexpected(destination +
                           " already exists and was not changed; name a folder that does not exist yet");
  }
  auto folder = base::TemporaryFolder::create(path.filename().string() + ".part",
                                              path.has_parent_path() ? path.parent_path().string() : ".");
  auto backup = folder ? UnpackedBackup::create(folder->path()) : std::unexpected(folder.error());
  if (!backup) {
    return std::unexpected(backup.error());
  }
  return ChatExport(path.string(), *std::move(folder), *std::move(backup));
}

Status ChatExport::add_backup_piece(std::string_view bytes, std::uint64_t offset_bytes,
                                    const backup::Contents& contents) {
  return backup_.add(bytes, offset_bytes, contents);
}

Result<ExportSummary> ChatExport::finish(const backup::Contents& contents, const std::stop_token& stop,
                                         const ProgressListener& on_progress) && {
  const std::string folder = work_folder_.path() + "/export";
  auto summary = write_export(folder, backup_, contents, stop, on_progress);
  if (!summary) {
    return summary;
  }
  const Status moved = sync_and_rename(folder, destination_);
  return moved ? summary : std::unexpected(moved.error());
}

}  // namespace parley::exporter
