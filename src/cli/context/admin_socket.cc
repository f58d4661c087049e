#include "cli/context/admin_socket.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "base/net/unix_socket.h"
#include "base/os/read_file.h"
#include "cli/args/value_parsers.h"
#include "cli/context/node_settings.h"

namespace parley::cli {
namespace {

// Returns a hint that names the installed node's data folder, if there is one and it differs from `folder`.
// The command does not switch to that node by itself, because the user may have meant a test cluster.
std::string installed_folder_hint(const std::string& folder) {
  const std::string installed = find_installed_data_folder();
  return installed.empty() || installed == folder ? ""
                                                  : fmt::format(" (the installed node's is {})", installed);
}

// Returns the installed node's data folder if this user may not enter it, and otherwise an empty string.
std::string find_inaccessible_installed_folder() {
  const auto settings = parse_node_settings(base::read_text_file(default_settings_file()).value_or(""));
  const std::string named = settings ? value_of(*settings, "data") : "";
  const std::string folder = named.empty() ? kPackagedDataFolder : named;
  return ::access(folder.c_str(), X_OK) != 0 && errno == EACCES ? folder : "";
}

// Explains why the admin socket in `folder` could not be opened. `error` is the errno value.
// `is_default` is true if the command line names no data folder.
ExitCode report_connect_error(const CliContext& context, const std::string& folder, bool is_default,
                              int error) {
  switch (error) {
    case ENOENT:
    case ENOTDIR:
      if (const std::string installed = is_default ? find_inaccessible_installed_folder() : "";
          !installed.empty()) {
        return context.fail_usage(
            fmt::format("no node is running with its data in {}, and you may not access the installed node's "
                        "data folder {}; run this command with sudo to use the installed node, or specify "
                        "another node's data folder with --data",
                        folder, installed));
      }
      return context.fail_usage(
          fmt::format("no node is running with its data in {}; run this command on a node's machine, check "
                      "that --data names that node's data folder{}, and start the node if it is stopped",
                      folder, installed_folder_hint(folder)));
    case ECONNREFUSED:
      return context.fail(base::refused(base::Code::unavailable, "NO_NODE",
                                        fmt::format("the node with its data in {} is not running; start it, "
                                                    "or run this command on another node's machine",
                                                    folder)));
    case EACCES:
    case EPERM:
      return context.fail_usage(
          fmt::format("the node with its data in {} belongs to another user; run this command as that user, "
                      "for example with sudo -u",
                      folder));
    default:
      return context.fail_usage(fmt::format("cannot open {}/{}: {}", folder, base::kAdminSocketName,
                                            std::generic_category().message(error)));
  }
}

}  // namespace

Option data_option(std::string& into) {
  return {.name = "--data",
          .value_name = "DIR",
          .help =
              "The local node's data folder (default: ./parley-data if it exists, or else the installed "
              "node's folder)",
          .parse = text_into(into)};
}

std::string local_data_folder(const std::string& data) {
  constexpr const char* kDefaultFolder = "parley-data";
  if (!data.empty()) {
    return data;
  }
  const std::string installed = ::access(kDefaultFolder, F_OK) == 0 ? "" : find_installed_data_folder();
  return installed.empty() ? kDefaultFolder : installed;
}

std::expected<client::AdminClient, ExitCode> connect_to_local_node(const CliContext& context,
                                                                   const std::string& data) {
  const std::string folder = local_data_folder(data);
  auto admin = client::AdminClient::connect(folder);
  if (!admin) {
    return std::unexpected(report_connect_error(context, folder, data.empty(), admin.error()));
  }
  return *std::move(admin);
}

}  // namespace parley::cli
