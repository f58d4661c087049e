#include "exporter/output_file.h"

#include <sys/stat.h>

#include <utility>

#include "base/os/atomic_file.h"

namespace parley::exporter {

OutputFile::OutputFile(std::string path) : path_(std::move(path)), stream_(path_, std::ios::binary) {}

Result<OutputFile> OutputFile::create(std::string path) {
  OutputFile file(std::move(path));
  if (const Status opened = file.check_stream(); !opened) {
    return std::unexpected(opened.error());
  }
  return file;
}

Status OutputFile::write(std::string_view bytes) {
  stream_ << bytes;
  return check_stream();
}

Status OutputFile::close() {
  stream_.close();
  return check_stream();
}

Status OutputFile::check_stream() const { return stream_ ? Status() : base::file_error("write", path_); }

Status write_whole_file(std::string path, std::string_view bytes) {
  auto file = OutputFile::create(std::move(path));
  if (!file) {
    return std::unexpected(file.error());
  }
  const Status written = file->write(bytes);
  return written ? file->close() : written;
}

Status make_private_folder(const std::string& path) {
  return ::mkdir(path.c_str(), 0700) == 0 ? Status() : base::file_error("create", path);
}

}  // namespace parley::exporter
