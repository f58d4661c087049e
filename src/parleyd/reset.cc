#include "parleyd/reset.h"

#include <fmt/format.h>
#include <spdlog/spdlog.h>

#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "parleyd/data_folder.h"
#include "parleyd/member_probe.h"

namespace parley::parleyd {

std::expected<void, std::string> reset_data(wal::FileSystem& files, const Options& options) {
  const auto probe = probe_cluster(files, options);
  if (const ProbedMember* const copy = probe ? probe->find_complete_copy() : nullptr) {
    spdlog::info("--reset: deleting the data in {}; node {} has a complete copy", options.data_folder,
                 copy->member.id.value());
    const auto emptied = empty_data_folder(files, options.data_folder);
    return emptied ? emptied : std::unexpected("--reset: " + emptied.error());
  }
  const auto aside = set_data_folder_aside(files, options.data_folder);
  if (!aside) {
    return std::unexpected("--reset: " + aside.error());
  }
  if (!aside->empty()) {
    spdlog::warn(
        "--reset: no other node confirmed that it has a complete copy, so the data was moved to {}; delete "
        "that folder when you no longer need it",
        *aside);
  }
  return {};
}

int set_data_aside(const Options& options) {
  const auto aside = set_data_folder_aside(*wal::make_posix_file_system(), options.data_folder);
  if (!aside) {
    fmt::print(stderr, "--set-aside: {}\n", aside.error());
    return EXIT_FAILURE;
  }
  // Remove the empty log folder too, because --restore refuses to run while that folder exists.
  const std::filesystem::path log = options.data_folder + "/log";
  if (std::error_code ignored; !is_symlink(log, ignored)) {
    std::filesystem::remove(log / "lock", ignored);
    std::filesystem::remove(log, ignored);
  }
  if (aside->empty()) {
    fmt::print("{} contains no data, so nothing was moved. To name another folder, use --data or --config.\n",
               options.data_folder);
  } else {
    fmt::print("The data was moved to {}. Delete that folder when you no longer need it.\n", *aside);
  }
  return EXIT_SUCCESS;
}

}  // namespace parley::parleyd
