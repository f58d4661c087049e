// LocalFile is a file on this machine that is open for an upload. Input from a pipe is first copied to a
// temporary file, because an upload must state its size in advance.
#pragma once

#include <cstdint>
#include <string>

#include "base/error.h"
#include "base/os/file_descriptor.h"

namespace parley::cli {

struct LocalFile {
  // Opens `path`, or standard input if `path` is "-". Fails if the content is larger than `max_bytes`.
  [[nodiscard]] static base::Result<LocalFile> open(const std::string& path, std::uint64_t max_bytes);
  [[nodiscard]] base::Result<std::string> read(std::uint64_t offset_bytes, std::size_t length_bytes) const;
  // Detects the media type from the first bytes. Returns an empty string if the file is not a PNG, JPEG, GIF,
  // WebP or AVIF image.
  [[nodiscard]] std::string image_media_type() const;

  std::string path;
  base::FileDescriptor descriptor;
  std::uint64_t size_bytes = 0;
};

// Makes the name of a downloaded file safe to use locally. The name cannot be trusted, because the sender
// chose it. The result contains no "/", and does not begin with "." (like a hidden file) or "-" (like an
// option).
[[nodiscard]] std::string sanitize_file_name(std::string name);

}  // namespace parley::cli
