// A write that needs files of this machine on the cluster first. Owned by: nobody. The main thread.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "parley/errand.h"

namespace parley::cli {

struct UploadWords {
  std::vector<std::string> paths;
  std::optional<std::string> name;  // instead of the only one's own
  std::string request_id;           // as typed
  bool is_portrait = false;         // of a person or a room
};
// The files' request ids follow from the write's: asked again by that, it names the same files.
struct Uploaded {
  std::vector<std::uint64_t> ids;
  std::string request_id;
};

// Where nothing comes of it, and nobody can ask again, the files are deleted.
ExitCode with_uploads(Errand& errand, const UploadWords& typed,
                      const std::function<ExitCode(const Uploaded&)>& write);

// `room_id` 0: one's own. An empty path: none.
ExitCode set_picture(Errand& errand, std::uint64_t room_id, const std::string& path,
                     const std::string& request_id);

// "report.pdf: 40% of 12 MB"
[[nodiscard]] std::string transfer_line(const v1::File& file, std::uint64_t done_bytes);

}  // namespace parley::cli
