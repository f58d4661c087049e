// The file commands: files, get and delete-file.
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <memory>

#include "base/os/atomic_file.h"
#include "base/text/format_size.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/files/local_file.h"
#include "cli/files/uploads.h"
#include "cli/terminal/terminal_escaping.h"
#include "client/file_transfer.h"

namespace parley::cli {
namespace {

struct FileWords {
  std::string whose;
  std::uint64_t id = 0;
  std::string output;
  std::uint64_t limit = UINT64_MAX;
  bool are_own = false;
  bool overwrites = false;
  bool stale = false;
  std::string request_id;
};

std::string file_row(const v1::File& file, const std::string& whence) {
  return terminal_line(fmt::format("{:>6}  {:>7}  {}{}", file.id(),
                                   file.gone() ? "deleted" : base::size_words(file.size_bytes()), whence,
                                   file.name()));
}

std::string file_rows(const v1::Message& message) {
  const std::string to = message.room_id() != 0 ? "#" + message.details().room() : message.recipient();
  std::string rows;
  for (const v1::File& file : message.details().files()) {
    rows +=
        (rows.empty() ? "" : "\n") +
        file_row(file, fmt::format("{}  {} -> {}  ", local_time(message.sent_at()), message.sender(), to));
  }
  return rows;
}

ExitCode list_uploads(Errand& errand, const FileWords& typed) {
  v1::GetFileLimitsRequest asked;
  asked.set_stale(typed.stale);
  const auto space = errand.read<v1::GetFileLimitsResponse>(asked);
  if (!space) {
    return space.error();
  }
  if (!errand.session().json()) {
    print_aside(fmt::format("{} of {} used", base::size_words(space->account_used_bytes()),
                            base::size_words(space->account_bytes())));
  }
  v1::ListUploadsRequest request;
  request.set_stale(typed.stale);
  return errand.list(
      request, &v1::ListUploadsResponse::files, [](const v1::File& file) { return file_row(file, ""); },
      typed.limit);
}

ExitCode list_files(Errand& errand, const FileWords& typed) {
  if (typed.are_own) {
    return typed.whose.empty() ? list_uploads(errand, typed)
                               : errand.session().fail_usage("--mine takes no NAME");
  }
  const auto room = typed.whose.starts_with('#') ? errand.room(typed.whose, typed.stale) : v1::Room();
  if (!room) {
    return room.error();
  }
  v1::ListFilesRequest request;
  request.set_conversation_id(room->id());
  request.set_peer(room->id() == 0 ? valid_utf8(typed.whose) : "");
  request.set_stale(typed.stale);
  return errand.list(request, &v1::ListFilesResponse::messages, file_rows, typed.limit);
}

ExitCode delete_file(Errand& errand, const FileWords& typed) {
  v1::DeleteFileRequest request;
  request.set_file_id(typed.id);
  request.set_request_id(typed.request_id);
  return errand.write<v1::DeleteFileResponse>(request, fmt::format("file {} is deleted", typed.id));
}

// Returns `output` if it names a file. If it is empty or a folder, appends the file's sanitized name.
std::string place_for(const v1::File& file, const std::string& output) {
  if (std::error_code ignored; !output.empty() && !std::filesystem::is_directory(output, ignored)) {
    return output;
  }
  return std::filesystem::path(output) / harmless_name(file.name());
}

// Downloads the file to `destination`, or to standard output if `destination` is null.
ExitCode fetch_file(Session& session, const v1::File& file, bool stale, base::NewFile* into) {
  Progress progress(transfer_line(file, 0));
  client::Client carrier(client::patient(session.client_options()));
  std::uint64_t done_bytes = 0;
  const auto done = client::download(
      carrier, file, stale, {.stop = session.call(progress).stop}, [&](const std::string& bytes) {
        progress.set(transfer_line(file, done_bytes += bytes.size()));
        std::expected<void, std::string> written;
        if (into != nullptr) {
          written = into->write(bytes);
        } else {
          progress.above([&] {
            if (std::fwrite(bytes.data(), 1, bytes.size(), stdout) != bytes.size() ||
                std::fflush(stdout) != 0) {
              written = base::file_trouble("write", "the output");
            }
          });
        }
        return written ? base::Result<void>() : std::unexpected(usage_error(written.error()));
      });
  progress.end();
  return done ? ExitCode::done : session.fail(done.error());
}

ExitCode save_file(Session& session, const v1::File& file, const FileWords& typed) {
  const std::string path = place_for(file, typed.output);
  if (struct stat about{}; !typed.overwrites && ::lstat(path.c_str(), &about) == 0) {
    return session.fail_usage(path + " is there already; name another with -o, or say --force");
  }
  const mode_t mask = ::umask(077);
  ::umask(mask);
  auto saved = base::NewFile::begin(path, 0666U & ~mask);
  if (const ExitCode code =
          saved ? fetch_file(session, file, typed.stale, &*saved) : session.fail_usage(saved.error());
      code != ExitCode::done) {
    return code;
  }
  if (const auto kept = typed.overwrites ? saved->keep() : saved->keep_if_new(); !kept) {
    return session.fail_usage(kept.error());
  }
  print_line(session.json()
                 ? fmt::format(R"({{"path":{},"file":{}}})", json_string(path), to_json(file))
                 : fmt::format("saved {} ({})", terminal_line(path), base::size_words(file.size_bytes())));
  return ExitCode::done;
}

ExitCode get_file(Errand& errand, const FileWords& typed) {
  Session& session = errand.session();
  if (typed.output == "-" && !typed.overwrites && ::isatty(STDOUT_FILENO) == 1) {
    return session.fail_usage("a terminal would obey what is in the file; pipe it, or say --force");
  }
  v1::GetFileRequest request;
  request.set_file_id(typed.id);
  request.set_stale(typed.stale);
  const auto found = errand.read<v1::GetFileResponse>(request);
  if (!found) {
    return found.error();
  }
  return typed.output == "-" ? fetch_file(session, found->file(), typed.stale, nullptr)
                             : save_file(session, found->file(), typed);
}

}  // namespace

void add_file_commands(Command& program) {
  const auto typed = std::make_shared<FileWords>();
  Command& listing = add_command(program, "files", "List the files of your conversations, newest first",
                                 "parley files '#general'");
  listing.arguments = {{.name = "NAME",
                        .arity = Arity::optional,
                        .about = "Only with this person, or in this '#room'",
                        .take = name_into(typed->whose)}};
  listing.options = {{.name = "--mine",
                      .value = {},
                      .about = "All that take your space instead",
                      .take = flag_into(typed->are_own)},
                     {.name = "--limit",
                      .value = "N",
                      .about = "Of so many messages (default: all)",
                      .take = count_into(typed->limit)},
                     stale_option(typed->stale)};
  listing.run = as_errand(typed, list_files);

  const Argument id{.name = "ID", .about = "The file's, not its message's", .take = count_into(typed->id)};
  Command& getting =
      add_command(program, "get", "Save a file", "parley get 17\n  parley get 17 -o - | tar x");
  getting.arguments = {id};
  getting.options = {
      {.name = "--output",
       .value = "PATH",
       .about = "Or -o: a file, a folder, or - for standard output (default: here, by its name)",
       .take = path_into(typed->output),
       .short_name = "-o"},
      {.name = "--force",
       .value = {},
       .about = "Overwrite what is there",
       .take = flag_into(typed->overwrites)},
      stale_option(typed->stale)};
  getting.run = as_errand(typed, get_file);

  Command& deleting =
      add_command(program, "delete-file", "Delete a file of yours, for everybody", "parley delete-file 17");
  deleting.arguments = {id};
  add_request_id(deleting, typed->request_id);
  deleting.run = as_errand(typed, delete_file);
}

}  // namespace parley::cli
