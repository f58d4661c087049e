#include "cli/context/rpc_helper.h"

#include <fmt/format.h>

#include "base/net/web_address.h"
#include "base/text/terminal_escaping.h"
#include "cli/context/admin_socket.h"
#include "cli/context/conversation_lookup.h"

namespace parley::cli {

ExitCode RpcHelper::run(CliContext& context, const std::string& data,
                        const std::function<ExitCode(RpcHelper&)>& command) {
  RpcHelper rpc(context);
  if (data.empty()) {
    return context.require_login() ? command(rpc) : ExitCode::refused;
  }
  auto admin = connect_to_local_node(context, data);
  if (!admin) {
    return admin.error();
  }
  rpc.admin_ = *std::move(admin);
  return command(rpc);
}

std::expected<v1::Room, ExitCode> RpcHelper::find_room(const std::string& name, bool stale) {
  if (!base::is_utf8(name)) {
    return std::unexpected(context_.fail_usage("the room's name is not UTF-8"));
  }
  std::string error_prefix;
  if (!admin_ && is_group_name(name)) {
    const auto group = find_group(context_, name, stale);
    if (group) {
      return *group;
    }
    // `name` looks like a group's name, which is a comma-separated list of accounts. But a room's name may
    // also contain commas. So if there is no such group, continue and look for a room with that name.
    if (group.error().code != base::Code::not_found) {
      return std::unexpected(context_.fail(group.error()));
    }
    error_prefix = fmt::format("Cannot find that group ({}). Looking for a room with that name also failed: ",
                               group.error().message);
  }
  v1::GetRoomRequest request;
  request.set_name(name);
  request.set_stale(stale);
  const auto response = read<v1::GetRoomResponse>(request, error_prefix);
  if (!response) {
    return std::unexpected(response.error());
  }
  return response->room();
}

std::expected<std::string, ExitCode> RpcHelper::find_web_app_url() {
  auto status = read<v1::GetStatusResponse>(v1::GetStatusRequest());
  if (admin_ && status && status->cluster_id().empty()) {
    // A node that has not bootstrapped yet reports no addresses, and GetStatus does not wait for the
    // bootstrap. GetRegistration does wait, so call it only for that effect, and then read the status again.
    const auto waited = read<v1::GetRegistrationResponse>(v1::GetRegistrationRequest());
    status = waited ? read<v1::GetStatusResponse>(v1::GetStatusRequest()) : std::unexpected(waited.error());
  }
  if (!status) {
    return std::unexpected(status.error());
  }
  for (const v1::Node& node : status->nodes()) {
    if (const auto address = base::parse_web_address(node.http_addr());
        address && node.id() == status->node_id()) {
      return base::url_of(*address);
    }
  }
  return "";
}

}  // namespace parley::cli
