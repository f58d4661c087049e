#include "cli/context/admin_socket.h"

#include <fmt/format.h>

#include <cerrno>
#include <system_error>

#include "base/net/unix_socket.h"
#include "cli/args/value_parsers.h"

namespace parley::cli {
namespace {

// Explains why the admin socket in `folder` could not be opened. `error` is the errno value.
ExitCode tell_no_node(const Session& session, const std::string& folder, int error) {
  switch (error) {
    case ENOENT:
    case ENOTDIR:
      return session.fail_usage(fmt::format(
          "no node runs with its data in {}; run this on a node's machine, and name its folder with --data",
          folder));
    case ECONNREFUSED:
      return session.fail(base::refused(
          base::Code::unavailable, "NO_NODE",
          fmt::format(
              "the node with its data in {} does not run; start it, or run this on another node's machine",
              folder)));
    case EACCES:
    case EPERM:
      return session.fail_usage(fmt::format(
          "the node with its data in {} is another user's; run this as that user, as with sudo -u", folder));
    default:
      return session.fail_usage(fmt::format("cannot open {}/{}: {}", folder, base::kAdminSocketName,
                                            std::generic_category().message(error)));
  }
}

}  // namespace

Option data_option(std::string& into) {
  return {.name = "--data",
          .value = "DIR",
          .about = "The data folder of the node on this machine (default ./parley-data)",
          .take = text_into(into)};
}

std::expected<client::Admin, ExitCode> connect_to_local_node(const Session& session,
                                                             const std::string& data) {
  const std::string folder = data.empty() ? "parley-data" : data;
  auto admin = client::Admin::connect(folder);
  if (!admin) {
    return std::unexpected(tell_no_node(session, folder, admin.error()));
  }
  return *std::move(admin);
}

}  // namespace parley::cli
