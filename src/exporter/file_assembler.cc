#include "exporter/file_assembler.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <utility>

#include "base/os/atomic_file.h"
#include "base/text/ascii.h"

namespace parley::exporter {
namespace {

// Returns a path such as "files/373.png". The uploader's name for the file is not used, because many names
// are invalid on some file systems, or are garbled by zip tools. A plain extension is kept, so that a double
// click opens the right program.
std::string exported_path(const chat::File& file) {
  constexpr std::size_t kMaxExtensionBytes = 10;
  const std::string_view name = file.metadata.name;
  const std::string_view extension = name.contains('.') ? name.substr(name.rfind('.') + 1) : "";
  const bool keeps_extension = !extension.empty() && extension.size() <= kMaxExtensionBytes &&
                               std::ranges::all_of(extension, base::is_ascii_alphanumeric);
  const std::string path = fmt::format("{}/{}", kFilesFolder, file.id.value());
  return keeps_extension ? fmt::format("{}.{}", path, extension) : path;
}

}  // namespace

FileAssembler::FileAssembler(std::string export_folder, UnpackedBackup& backup, chat::WholeChatReader& reader,
                             std::stop_token stop)
    : export_folder_(std::move(export_folder)), backup_(backup), reader_(reader), stop_(std::move(stop)) {}

Result<std::optional<std::string>> FileAssembler::assemble(const chat::File& file) {
  std::string relative_path = exported_path(file);
  const std::string path = export_folder_ + "/" + relative_path;
  if (missing_files_.contains(file.id)) {
    return std::nullopt;
  }
  if (::access(path.c_str(), F_OK) == 0) {
    return relative_path;
  }
  const auto chunks = reader_.chunks(file);
  const auto is_complete = chunks ? join_blobs(*chunks, path) : std::unexpected(chunks.error().what);
  if (!is_complete) {
    return std::unexpected(is_complete.error());
  }
  if (!*is_complete) {
    if (::unlink(path.c_str()) != 0) {
      return base::file_error("delete", path);
    }
    missing_files_.emplace(file.id, file.metadata.name);
    return std::nullopt;
  }
  // A file can contain the same blob several times, so delete its blobs only after the whole file has been
  // written.
  for (const chat::FileChunk& chunk : *chunks) {
    if (!chunk.is_in_other_files) {
      backup_.delete_blob(chunk.hash);
    }
  }
  ++written_files_;
  written_bytes_ += file.metadata.size_bytes;
  return relative_path;
}

Result<bool> FileAssembler::join_blobs(const std::vector<chat::FileChunk>& chunks, const std::string& path) {
  auto output = OutputFile::create(path);
  if (!output) {
    return std::unexpected(output.error());
  }
  for (const chat::FileChunk& chunk : chunks) {
    if (stop_.stop_requested()) {
      return std::unexpected("interrupted");
    }
    const auto blob = backup_.read_blob(chunk.hash);
    if (!blob) {
      return std::unexpected(blob.error());
    }
    const std::optional<std::string>& bytes = *blob;
    if (!bytes) {
      return false;
    }
    if (const Status written = output->write(*bytes); !written) {
      return std::unexpected(written.error());
    }
  }
  const Status closed = output->close();
  return closed ? Result<bool>(true) : std::unexpected(closed.error());
}

}  // namespace parley::exporter
