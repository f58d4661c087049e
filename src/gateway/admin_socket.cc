#include "gateway/admin_socket.h"

#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "base/net/unix_socket.h"

namespace parley::gateway {

std::expected<std::unique_ptr<AdminSocket>, std::string> AdminSocket::listen(const std::string& data_folder,
                                                                             Gateway& gateway) {
  const std::string path = data_folder + "/" + base::kAdminSocketName;
  const auto listening = base::listen_on_unix_socket(data_folder, base::kAdminSocketName);
  if (!listening) {
    const int error = listening.error();
    return std::unexpected("cannot listen on " + path + ": " +
                           (error == EEXIST ? "a file that is not a socket has this name; move or delete it"
                                            : std::generic_category().message(error)));
  }
  gateway.open_admin(*listening);
  return std::unique_ptr<AdminSocket>(new AdminSocket(path, gateway));
}

AdminSocket::~AdminSocket() {
  gateway_.close_admin();
  ::unlink(path_.c_str());
}

}  // namespace parley::gateway
