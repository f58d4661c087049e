// Reads a backup from a file or a pipe, in a way that another thread can interrupt.
#pragma once

#include <expected>
#include <stop_token>
#include <string>

#include "backup/backup_format.h"

namespace parley::backup {

// Like unpack_file(), but fails soon after `stop` is requested, even while a pipe delivers no data.
[[nodiscard]] std::expected<Contents, std::string> unpack_file_until_stopped(const std::string& path,
                                                                             Unpacker::Sink sink,
                                                                             const std::stop_token& stop);

}  // namespace parley::backup
