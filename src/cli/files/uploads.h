// Runs a write that refers to local files, such as a message with attachments: uploads the files first, and
// cleans up after a failure.
//
// Used only on the main thread.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "cli/context/rpc_helper.h"

namespace parley::cli {

struct UploadArgs {
  std::vector<std::string> paths;
  std::optional<std::string> name;  // Overrides the file's name. Set only if there is one file.
  std::string request_id;           // The value of --request-id. Empty if the user gave none.
  bool is_picture = false;          // The file is the picture of an account or a room.
};
// The ids of the uploaded files, and the request id for the write that will use them, such as a SendMessage.
// Each upload has a request id of its own, which is derived from the write's request id. If the user runs the
// command again with the same --request-id, the cluster therefore recognizes the uploads as retries, and
// returns the same file ids.
struct UploadedFiles {
  std::vector<std::uint64_t> ids;
  std::string request_id;
};

// Uploads the files and then calls `write`. If an upload or the write fails, the uploaded files are deleted
// from the cluster, unless the write's outcome is unknown or the user gave a request id. In those cases a
// retry may still need the files.
ExitCode with_uploads(RpcHelper& rpc, const UploadArgs& args,
                      const std::function<ExitCode(const UploadedFiles&)>& write);

// Sets the picture of a room, or of the caller's account if `room_id` is zero. An empty `path` removes the
// picture.
ExitCode set_picture(RpcHelper& rpc, std::uint64_t room_id, const std::string& path,
                     const std::string& request_id);

// Returns a progress text such as "report.pdf: 40% of 12 MB".
[[nodiscard]] std::string format_transfer_progress(const v1::File& file, std::uint64_t done_bytes);

}  // namespace parley::cli
