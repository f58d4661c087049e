#include "base/os/unnamed_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>

namespace parley::base {

// The file has a name until unlink(). mkostemp() fills in the "XXXXXX" to make that name unique. O_TMPFILE
// needs no name at all, but some file systems, such as NFS, do not support that flag.
std::expected<FileDescriptor, std::error_code> create_unnamed_file(const std::string& folder) {
  std::string path = folder + "/parley-XXXXXX";
  FileDescriptor file(::mkostemp(path.data(), O_CLOEXEC));
  if (file.fd() < 0 || ::unlink(path.c_str()) != 0) {
    return std::unexpected(std::error_code(errno, std::generic_category()));
  }
  return file;
}

}  // namespace parley::base
