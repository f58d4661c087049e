#include "cli/files/uploads.h"

#include <fmt/format.h>

#include "base/request_id.h"
#include "base/text/format_size.h"
#include "base/text/terminal_escaping.h"
#include "cli/files/local_file.h"
#include "client/file_transfer.h"

namespace parley::cli {
namespace {

// Given the request id of the write that uses the files, such as a SendMessage, returns the request id for
// creating file number `file_index`. A script may make its ids by counting up, so that they differ only at
// the very end. This function changes all of the last seven bytes, so the result does not collide with such
// ids.
//
// The function also works in reverse: given a file's request id, it returns the write's. upload_one() needs
// the reverse if there is no --request-id. The client library then generates the first file's request id, and
// upload_one() derives the write's request id from it.
std::string derive_request_id(const std::string& request_id, std::size_t file_index) {
  base::RequestId id = *base::parse_request_id(request_id);
  for (std::size_t at = 9; at < id.bytes.size(); ++at) {
    id.bytes.at(at) ^= static_cast<std::uint8_t>(0xa0 + file_index);
  }
  return base::to_string(id);
}

base::Result<void> upload_one(CliContext& context, const LocalFile& local, const UploadArgs& args,
                              UploadedFiles& uploaded) {
  Progress progress("uploading");
  const client::CallOptions call = context.call_options(progress);
  v1::CreateFileRequest request;
  request.set_name(args.name.value_or(base::escape_invalid_utf8(local.path)));
  const std::string type = local.image_media_type();
  request.set_media_type(type.empty() && args.is_picture ? "application/octet-stream" : type);
  request.set_size_bytes(local.size_bytes);
  request.set_request_id(
      uploaded.request_id.empty() ? "" : derive_request_id(uploaded.request_id, uploaded.ids.size()));
  v1::CreateFileResponse created;
  auto outcome = context.client().write_into(created, request, call);
  if (auto* const unknown = std::get_if<client::Unknown>(&outcome)) {
    // The outcome of CreateFile is unknown, but report a refusal: the write that was to use the file, such as
    // the message, was never sent. If the empty file was created, the cluster deletes it later.
    unknown->error.outcome = base::Outcome::refused;
    return std::unexpected(unknown->error);
  }
  if (const auto* const refused = std::get_if<client::Refused>(&outcome)) {
    return std::unexpected(refused->error);
  }
  uploaded.request_id = derive_request_id(request.request_id(), uploaded.ids.size());
  v1::File file;
  file.set_id(uploaded.ids.emplace_back(created.file_id()));
  file.set_name(request.name());
  file.set_size_bytes(local.size_bytes);
  client::Client transfer_client(client::with_transfer_timeouts(context.client_options()));
  const auto done = client::upload(transfer_client, file, {.stop = call.stop},
                                   [&](std::uint64_t offset_bytes, std::size_t size_bytes) {
                                     progress.set_text(format_transfer_progress(file, offset_bytes));
                                     return local.read(offset_bytes, size_bytes);
                                   });
  // NOT_FOUND means that the file has been deleted in the cluster. That does not prove that the CLI command
  // has failed. If this run is a retry, an earlier run may have uploaded the file and made the write that
  // uses it, such as a SendMessage, before the file was deleted. So continue, and let that write report the
  // outcome.
  return !done && done.error().code == base::Code::not_found ? base::Result<void>() : done;
}

// Opens the files and checks their sizes. On failure, prints the error and returns the exit code.
std::expected<std::vector<LocalFile>, ExitCode> open_upload_files(RpcHelper& rpc, const UploadArgs& args) {
  v1::GetFileLimitsRequest request;
  const auto limits = rpc.read<v1::GetFileLimitsResponse>(request);
  if (!limits) {
    return std::unexpected(limits.error());
  }
  // With --request-id, this run may be a retry. Do not check a retry against the chat's current limit on file
  // size. The first attempt may have succeeded, and an admin may have lowered the limit afterwards.
  const std::uint64_t limit_bytes = args.request_id.empty() ? limits->file_bytes() : base::kMaxFileBytes;
  std::vector<LocalFile> files;
  for (const std::string& path : args.paths) {
    auto file = LocalFile::open(path, args.is_picture ? base::kChunkBytes : limit_bytes);
    if (!file) {
      if (file.error().reason == "FILE_TOO_LARGE" && !args.is_picture && limit_bytes < base::kMaxFileBytes) {
        file.error().message += "; an admin can raise the limit with `parley admin limits --file SIZE`";
      }
      return std::unexpected(rpc.context().fail(file.error()));
    }
    files.push_back(*std::move(file));
  }
  return files;
}

}  // namespace

std::string format_transfer_progress(const v1::File& file, std::uint64_t done_bytes) {
  return fmt::format("{}: {}% of {}", base::escape_line(file.name()),
                     100 * done_bytes / std::max<std::uint64_t>(1, file.size_bytes()),
                     base::format_size(file.size_bytes()));
}

ExitCode with_uploads(RpcHelper& rpc, const UploadArgs& args,
                      const std::function<ExitCode(const UploadedFiles&)>& write) {
  CliContext& context = rpc.context();
  const auto files = open_upload_files(rpc, args);
  UploadedFiles uploaded{.request_id = args.request_id};
  ExitCode code = files ? ExitCode::done : files.error();
  for (std::size_t at = 0; code == ExitCode::done && at < files->size(); ++at) {
    const auto done = upload_one(context, files->at(at), args, uploaded);
    code = !done                             ? context.fail(done.error())
           : context.interrupt_signal() != 0 ? ExitCode::unavailable
                                             : code;
  }
  // A request id on the command line means that the user may be retrying an earlier run of this CLI command.
  // This run failed before it sent the write that uses the files, so the outcome of the earlier run is still
  // unknown.
  if (code == ExitCode::unavailable && !args.request_id.empty()) {
    return context.report_unknown_outcome(
        {base::outcome_unknown(base::Code::unavailable, "UPLOAD_UNFINISHED", "the upload did not finish"),
         args.request_id});
  }
  code = code == ExitCode::done ? write(uploaded) : code;
  if (code != ExitCode::done && code != ExitCode::unknown && args.request_id.empty()) {
    for (const std::uint64_t id : uploaded.ids) {
      v1::DeleteFileRequest request;
      request.set_file_id(id);
      if (context.client()
              .write<v1::DeleteFileResponse>(request, {.timeout = std::chrono::milliseconds(900)})
              .index() != 0) {
        break;  // Give up at the first failure. The cluster deletes unsent files within a day anyway.
      }
    }
  }
  return code;
}

ExitCode set_picture(RpcHelper& rpc, std::uint64_t room_id, const std::string& path,
                     const std::string& request_id) {
  const auto write = [&](const UploadedFiles& uploaded) {
    v1::SetPictureRequest request;
    request.set_room_id(room_id);
    request.set_file_id(uploaded.ids.empty() ? 0 : uploaded.ids.front());
    request.set_request_id(uploaded.request_id);
    return rpc.write<v1::SetPictureResponse>(request, path.empty() ? "picture removed" : "picture set");
  };
  return path.empty() ? write({{}, request_id}) : with_uploads(rpc, {{path}, {}, request_id, true}, write);
}

}  // namespace parley::cli
