// The fuzz target for everything that scheduled backups parse: stored objects, an S3 server's responses, the
// cluster record about backups, and the operator's settings and key files.
#pragma once

#include <string_view>

namespace parley {

void fuzz_backup_repository(std::string_view bytes);

}  // namespace parley
