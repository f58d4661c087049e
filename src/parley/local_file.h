// LocalFile: a file of this machine that is to be sent. What comes from a pipe is kept in a temporary file
// first: the cluster wants to know its size. Owned by: the command. The main thread.
#pragma once

#include <cstdint>
#include <string>

#include "base/descriptor.h"
#include "base/error.h"

namespace parley::cli {

struct LocalFile {
  // "-": standard input.
  [[nodiscard]] static base::Result<LocalFile> open(const std::string& path, std::uint64_t max_bytes);
  [[nodiscard]] base::Result<std::string> read(std::uint64_t offset_bytes, std::size_t wanted_bytes) const;
  // By its first bytes. Empty: no picture that browsers draw.
  [[nodiscard]] std::string picture_type() const;

  std::string path;
  base::Descriptor descriptor;
  std::uint64_t size_bytes = 0;
};

// For one that is to be saved. Its sender chose the name: it becomes no path, no hidden file and no option.
[[nodiscard]] std::string harmless_name(std::string name);

}  // namespace parley::cli
