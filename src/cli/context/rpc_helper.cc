#include "cli/context/rpc_helper.h"

#include "cli/context/admin_socket.h"
#include "cli/terminal/terminal_escaping.h"

namespace parley::cli {

ExitCode Errand::run(Session& session, const std::string& data,
                     const std::function<ExitCode(Errand&)>& command) {
  Errand errand(session);
  if (data.empty()) {
    return session.is_logged_in() ? command(errand) : ExitCode::refused;
  }
  auto local = connect_to_local_node(session, data);
  if (!local) {
    return local.error();
  }
  errand.local_ = *std::move(local);
  return command(errand);
}

std::expected<v1::Room, ExitCode> Errand::room(const std::string& name, bool stale) {
  if (!is_utf8(name)) {
    return std::unexpected(session_.fail_usage("the room's name is not UTF-8"));
  }
  v1::GetRoomRequest request;
  request.set_name(name);
  request.set_stale(stale);
  const auto answer = read<v1::GetRoomResponse>(request);
  if (!answer) {
    return std::unexpected(answer.error());
  }
  return answer->room();
}

}  // namespace parley::cli
