// The file commands: files, get and delete-file.
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <memory>

#include "base/os/atomic_file.h"
#include "base/text/format_size.h"
#include "base/text/terminal_escaping.h"
#include "cli/args/value_parsers.h"
#include "cli/commands/program.h"
#include "cli/files/local_file.h"
#include "cli/files/uploads.h"
#include "client/file_transfer.h"

namespace parley::cli {
namespace {

struct FileArgs {
  std::string conversation;
  std::uint64_t id = 0;
  std::string output;
  std::uint64_t limit = UINT64_MAX;
  bool lists_own_uploads = false;
  bool overwrites = false;
  bool stale = false;
  bool previews = false;
  std::string request_id;
};

std::string file_row(const v1::File& file, const std::string& origin) {
  return base::escape_line(fmt::format("{:>6}  {:>7}  {}{}", file.id(),
                                       file.gone() ? "deleted" : base::format_size(file.size_bytes()), origin,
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

ExitCode list_uploads(RpcHelper& rpc, const FileArgs& args) {
  v1::GetFileLimitsRequest limits_request;
  limits_request.set_stale(args.stale);
  const auto limits = rpc.read<v1::GetFileLimitsResponse>(limits_request);
  if (!limits) {
    return limits.error();
  }
  if (!rpc.context().json()) {
    print_stderr(fmt::format("{} of {} used", base::format_size(limits->account_used_bytes()),
                             base::format_size(limits->account_bytes())));
  }
  v1::ListUploadsRequest request;
  request.set_stale(args.stale);
  return rpc.list(
      request, &v1::ListUploadsResponse::files, [](const v1::File& file) { return file_row(file, ""); },
      args.limit);
}

ExitCode list_files(RpcHelper& rpc, const FileArgs& args) {
  if (args.lists_own_uploads) {
    return args.conversation.empty() ? list_uploads(rpc, args)
                                     : rpc.context().fail_usage("--mine cannot be combined with NAME");
  }
  const auto room =
      args.conversation.starts_with('#') ? rpc.find_room(args.conversation, args.stale) : v1::Room();
  if (!room) {
    return room.error();
  }
  v1::ListFilesRequest request;
  request.set_conversation_id(room->id());
  request.set_peer(room->id() == 0 ? base::escape_invalid_utf8(args.conversation) : "");
  request.set_stale(args.stale);
  return rpc.list(request, &v1::ListFilesResponse::messages, file_rows, args.limit);
}

ExitCode delete_file(RpcHelper& rpc, const FileArgs& args) {
  v1::DeleteFileRequest request;
  request.set_file_id(args.id);
  request.set_request_id(args.request_id);
  return rpc.write<v1::DeleteFileResponse>(request, fmt::format("deleted file {}", args.id));
}

// Returns the path at which to save `file`. If `output` is empty or is a folder, the path is `output` with
// the sanitized name of `file` appended. Otherwise the path is `output` itself.
std::string download_path(const v1::File& file, const std::string& output) {
  if (std::error_code ignored; !output.empty() && !std::filesystem::is_directory(output, ignored)) {
    return output;
  }
  return std::filesystem::path(output) / sanitize_file_name(file.name());
}

// Downloads the file to `destination`, or to standard output if `destination` is null.
ExitCode fetch_file(CliContext& context, const v1::File& file, bool stale,
                    base::AtomicFileWriter* destination) {
  Progress progress(format_transfer_progress(file, 0));
  client::Client transfer_client(client::with_transfer_timeouts(context.client_options()));
  std::uint64_t done_bytes = 0;
  const auto done = client::download(
      transfer_client, file, stale, {.stop = context.call_options(progress).stop},
      [&](const std::string& bytes) {
        progress.set_text(format_transfer_progress(file, done_bytes += bytes.size()));
        std::expected<void, std::string> written;
        if (destination != nullptr) {
          written = destination->write(bytes);
        } else {
          progress.print_above([&] {
            if (std::fwrite(bytes.data(), 1, bytes.size(), stdout) != bytes.size() ||
                std::fflush(stdout) != 0) {
              written = base::file_error("write", "the output");
            }
          });
        }
        return written ? base::Result<void>() : std::unexpected(usage_error(written.error()));
      });
  progress.end();
  return done ? ExitCode::done : context.fail(done.error());
}

ExitCode save_file(CliContext& context, const v1::File& file, const FileArgs& args) {
  const std::string path = download_path(file, args.output);
  if (struct stat file_status{}; !args.overwrites && ::lstat(path.c_str(), &file_status) == 0) {
    return context.fail_usage(path +
                              " already exists; choose another path with -o, or overwrite it with --force");
  }
  const mode_t mask = ::umask(077);
  ::umask(mask);
  auto saved = base::AtomicFileWriter::create(path, 0666U & ~mask);
  if (const ExitCode code =
          saved ? fetch_file(context, file, args.stale, &*saved) : context.fail_usage(saved.error());
      code != ExitCode::done) {
    return code;
  }
  if (const auto committed = args.overwrites ? saved->commit() : saved->commit_if_absent(); !committed) {
    return context.fail_usage(committed.error());
  }
  print_line(context.json() ? fmt::format(R"({{"path":{},"file":{}}})", json_string(path), to_json(file))
                            : fmt::format("saved {} ({})", base::escape_line(path),
                                          base::format_size(file.size_bytes())));
  return ExitCode::done;
}

ExitCode get_file(RpcHelper& rpc, const FileArgs& args) {
  CliContext& context = rpc.context();
  if (args.output == "-" && !args.overwrites && ::isatty(STDOUT_FILENO) == 1) {
    return context.fail_usage(
        "refusing to write a file to the terminal, which would interpret its control characters; use a pipe, "
        "or --force");
  }
  v1::GetFileRequest request;
  request.set_file_id(args.id);
  request.set_stale(args.stale);
  request.set_room_preview(args.previews);
  const auto found = rpc.read<v1::GetFileResponse>(request);
  if (!found) {
    return found.error();
  }
  return args.output == "-" ? fetch_file(context, found->file(), args.stale, nullptr)
                            : save_file(context, found->file(), args);
}

}  // namespace

void add_file_commands(Command& program) {
  const auto args = std::make_shared<FileArgs>();
  Command& listing = add_command(program, "files", "List the files in your conversations, newest first",
                                 "parley files '#general'");
  listing.arguments = {{.name = "NAME",
                        .arity = Arity::optional,
                        .help = "List only the conversation with this account, or this '#room'",
                        .parse = name_into(args->conversation)}};
  listing.options = {
      {.name = "--mine",
       .value_name = {},
       .help = "List your own uploads, which count towards your storage limit",
       .parse = flag_into(args->lists_own_uploads)},
      {.name = "--limit",
       .value_name = "N",
       .help = "List the files of at most N messages, or with --mine at most N files (default: all)",
       .parse = count_into(args->limit)},
      stale_option(args->stale)};
  set_handler(listing, with_rpc_helper(args, list_files));

  const Argument id{.name = "ID",
                    .help = "The file's id, as shown by parley files (not the message's id)",
                    .parse = count_into(args->id)};
  Command& getting =
      add_command(program, "get", "Download a file", "parley get 17\n  parley get 17 -o - | tar x");
  getting.arguments = {id};
  getting.options = {
      {.name = "--output",
       .value_name = "PATH",
       .help = "A file, a folder, or - for standard output (default: the current folder); short form: -o",
       .parse = path_into(args->output),
       .short_name = "-o"},
      {.name = "--force",
       .value_name = {},
       .help = "Overwrite an existing file, or write to a terminal",
       .parse = flag_into(args->overwrites)},
      stale_option(args->stale),
      preview_option(args->previews)};
  set_handler(getting, with_rpc_helper(args, get_file));

  Command& deleting =
      add_command(program, "delete-file", "Delete one of your files for everyone", "parley delete-file 17");
  deleting.arguments = {id};
  add_request_id_option(deleting, args->request_id);
  set_handler(deleting, with_rpc_helper(args, delete_file));
}

}  // namespace parley::cli
